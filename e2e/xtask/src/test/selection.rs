//! Finds the tests that `./dev test NAME` means by reading the sources, so that only their binaries
//! are built. It may select too much; the binaries apply the filter exactly.

use std::{
    collections::BTreeSet,
    fs, io,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, ensure};

use crate::{compile::TestTarget, workspace::Workspace};

/// The options of the test harness that are followed by a value.
const OPTIONS_WITH_VALUE: [&str; 4] = ["--skip", "--test-threads", "--format", "--color"];

#[derive(Debug, Default, PartialEq, Eq)]
pub struct Filters<'a> {
    /// Folders or files, relative to the workspace.
    paths: Vec<&'a Path>,
    names: Vec<&'a str>,
    /// The names and the options, for the test binaries.
    pub arguments: Vec<&'a str>,
}

/// The test targets with a matching test, and the files that have these tests.
#[derive(Debug, Default)]
pub struct Selection {
    pub targets: Vec<TestTarget>,
    pub files: BTreeSet<PathBuf>,
}

impl<'a> Filters<'a> {
    pub fn parse(arguments: &[&'a str]) -> Self {
        let mut filters = Self::default();
        let mut previous = "";
        for &argument in arguments {
            if argument.starts_with('-') || OPTIONS_WITH_VALUE.contains(&previous) {
                filters.arguments.push(argument);
            } else if argument.contains('/') {
                filters
                    .paths
                    .push(Path::new(argument.trim_start_matches("./")));
            } else {
                filters.names.push(argument);
                filters.arguments.push(argument);
            }
            previous = argument;
        }
        filters
    }

    /// `None` if all tests are meant.
    pub fn select(&self, workspace: &Workspace) -> anyhow::Result<Option<Selection>> {
        if self.paths.is_empty() && self.names.is_empty() {
            return Ok(None);
        }
        for path in &self.paths {
            ensure!(
                workspace.root.join(path).exists(),
                "{} does not exist; give a directory such as services/trip",
                path.display()
            );
        }
        let mut selection = Selection::default();
        for target in TestTarget::all()? {
            let files = self
                .matching_files(&workspace.root, &target)
                .with_context(|| format!("cannot read the sources of {}", target.package))?;
            if !files.is_empty() {
                selection.files.extend(files);
                selection.targets.push(target);
            }
        }
        ensure!(
            !selection.targets.is_empty(),
            "no test matches; give a part of a test's name, or a directory such as services/trip"
        );
        Ok(Some(selection))
    }

    fn matching_files(&self, root: &Path, target: &TestTarget) -> io::Result<Vec<PathBuf>> {
        let mut matching = Vec::new();
        for file in source_files(&target.source)? {
            let path = file.strip_prefix(root).unwrap_or(&file);
            if !self.paths.is_empty() && !self.paths.iter().any(|wanted| path.starts_with(wanted)) {
                continue;
            }
            let folder = target.source.parent().unwrap_or(root);
            let module = file.strip_prefix(folder).unwrap_or(&file);
            let text = fs::read_to_string(&file)?;
            if self.matches(&module.with_extension("").to_string_lossy(), &text) {
                matching.push(path.to_owned());
            }
        }
        Ok(matching)
    }

    /// Whether the file of a module such as `domain/offer` has a test with one of the names.
    fn matches(&self, module: &str, text: &str) -> bool {
        let tests = test_functions(text);
        if tests.is_empty() {
            return false;
        }
        let inline_modules = text.split("mod ").skip(1).filter_map(|rest| {
            let name = first_identifier(rest);
            rest[name.len()..].starts_with(" {").then_some(name)
        });
        let words: Vec<&str> = module
            .split('/')
            .chain(inline_modules)
            .chain(tests)
            .collect();
        let is_named = |part: &str| words.iter().any(|word| word.contains(part));
        self.names.is_empty() || self.names.iter().any(|name| name.split(':').all(is_named))
    }
}

/// The functions with a test attribute, and the scenarios, which take at most the shared city.
fn test_functions(text: &str) -> Vec<&str> {
    let mut tests = Vec::new();
    let mut is_test = false;
    for line in text.lines().map(str::trim) {
        is_test |= line.starts_with("#[test") || line.starts_with("#[tokio::test");
        if let Some((_, rest)) = line.split_once("fn ") {
            let is_scenario = line.starts_with("pub async fn ")
                && text.contains("hexcab_e2e")
                && (rest.ends_with('(') || rest.ends_with("() {") || rest.contains("Arc<"));
            if is_test || is_scenario {
                tests.push(first_identifier(rest));
            }
            is_test = false;
        }
    }
    tests
}

fn first_identifier(text: &str) -> &str {
    text.split(|c: char| !c.is_alphanumeric() && c != '_')
        .next()
        .unwrap_or_default()
}

/// The files of the crate with this root: `lib.rs` and `main.rs` own their folder.
fn source_files(root: &Path) -> io::Result<Vec<PathBuf>> {
    let owns_folder = root.ends_with("lib.rs") || root.ends_with("main.rs");
    let mut open = vec![
        root.parent()
            .filter(|_| owns_folder)
            .unwrap_or(root)
            .to_owned(),
    ];
    let mut files = Vec::new();
    while let Some(path) = open.pop() {
        if path.is_dir() {
            for entry in fs::read_dir(path)? {
                open.push(entry?.path());
            }
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            files.push(path);
        }
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_selects_sources_and_everything_else_goes_to_the_binaries() {
        let expected = Filters {
            paths: vec![Path::new("services/trip")],
            names: vec!["offer"],
            arguments: vec!["offer", "--skip", "slow", "--nocapture"],
        };
        let arguments = ["./services/trip", "offer", "--skip", "slow", "--nocapture"];
        assert_eq!(Filters::parse(&arguments), expected);
    }

    #[test]
    fn a_name_matches_modules_and_tests_but_no_other_function() {
        let text = "fn decide() {}\nmod other;\nmod tests {\n#[test]\nfn it_expires() {}\n}";
        let matches = |name| Filters::parse(&[name]).matches("domain/offer", text);
        for name in ["expires", "offer::", "domain::offer::tests::it_expires"] {
            assert!(matches(name), "{name}");
        }
        for name in ["decide", "other", "store::it_expires"] {
            assert!(!matches(name), "{name}");
        }
    }

    #[test]
    fn a_scenario_is_a_test_without_an_attribute() {
        let text = "use hexcab_e2e::City;\npub async fn is_paid(city: Arc<City>) {\n}\npub async fn pay(city: &City) {\n}";
        assert_eq!(test_functions(text), ["is_paid"]);
    }
}
