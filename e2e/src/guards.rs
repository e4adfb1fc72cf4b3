//! The rules listed in docs/internals/guards.md, and `./dev guards`, which removes their guards and expects
//! tests to fail.
//!
//! - this module: the tables of the page, the selection of guards, and where functions are defined
//! - [`code`]: changes Rust functions
//! - [`database`]: removes constraints, indexes and triggers
//! - [`snapshot`]: the copy of the sources in which functions are changed, and its differences from
//!   a commit

pub mod code;
pub mod database;
pub mod snapshot;

use std::path::{Path, PathBuf};

use anyhow::Context as _;

/// A rule, the guards that enforce it, and the tests that fail without them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rule {
    /// The ID, such as `I1`.
    pub id: String,
    /// The folder of the package that contains everything below.
    pub folder: String,
    /// The functions that enforce the rule, as `module::function` or `Type::function`.
    pub functions: Vec<String>,
    /// Constraints, indexes, triggers, and errors that database functions raise by name.
    pub constraints: Vec<String>,
    pub tests: Vec<String>,
}

/// Reads the rules from docs/internals/guards.md.
///
/// # Errors
/// If the page cannot be read.
pub fn rules(root: &Path) -> anyhow::Result<Vec<Rule>> {
    let path = root.join("docs/internals/guards.md");
    let page = std::fs::read_to_string(&path).with_context(|| path.display().to_string())?;
    let names = |cell: &str| -> Vec<String> {
        let quoted = cell.split('`').skip(1).step_by(2);
        quoted.map(str::to_owned).collect()
    };
    let mut rules = Vec::new();
    let mut folder = String::new();
    for line in page.lines() {
        if let Some(heading) = line.strip_prefix("## ") {
            folder = names(heading).concat();
        }
        let cells: Vec<&str> = line.split('|').map(str::trim).collect();
        if let ["", id, _, functions, constraints, tests, ""] = cells[..]
            && id.ends_with(|last: char| last.is_ascii_digit())
        {
            rules.push(Rule {
                id: id.to_owned(),
                folder: folder.clone(),
                functions: names(functions),
                constraints: names(constraints),
                tests: names(tests),
            });
        }
    }
    Ok(rules)
}

/// Reads all source files with this extension in a folder. Returns none if the folder does not
/// exist.
///
/// # Errors
/// If a file cannot be read.
pub fn sources(folder: &Path, ending: &str) -> anyhow::Result<Vec<(PathBuf, String)>> {
    let mut found = Vec::new();
    let mut open = vec![folder.to_owned()];
    while let Some(path) = open.pop() {
        if path.is_dir() {
            for entry in std::fs::read_dir(&path)? {
                open.push(entry?.path());
            }
        } else if path.extension().is_some_and(|own| own == ending) {
            found.push((path.clone(), std::fs::read_to_string(&path)?));
        }
    }
    found.sort();
    Ok(found)
}

/// The files of a package that define `owner::function`, where the owner is a module or a type.
///
/// # Errors
/// If a source file cannot be read.
pub fn defined_in(root: &Path, folder: &str, function: &str) -> anyhow::Result<Vec<PathBuf>> {
    let (owner, name) = function.rsplit_once("::").unwrap_or(("", function));
    let is_owner = |path: &Path, text: &str| {
        let mut impls = text.lines().filter(|line| line.starts_with("impl"));
        path.file_stem().is_some_and(|stem| stem == owner)
            || impls.any(|line| has_word(line, owner))
    };
    let mut found = sources(&root.join(folder).join("src"), "rs")?;
    found.retain(|(path, text)| {
        (text.contains(&format!("fn {name}(")) || text.contains(&format!("fn {name}<")))
            && is_owner(path, text)
    });
    Ok(found.into_iter().map(|(path, _)| path).collect())
}

pub fn has_word(text: &str, name: &str) -> bool {
    let is_part = |letter: char| letter.is_alphanumeric() || letter == '_';
    text.split(|letter| !is_part(letter))
        .any(|word| word == name)
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Choice {
    All,
    /// The guards named by one of these words: a rule, a file, a function, or a name in the
    /// database.
    Named(Vec<String>),
    /// The guards in code that differs from this commit.
    ChangedSince(String),
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Tally {
    /// The number of guards whose removal made a test fail.
    pub caught: usize,
    /// The number of guards whose removal no test noticed, and of test runs that failed with every
    /// guard in place.
    pub failed: usize,
}

impl Tally {
    fn one(is_caught: bool) -> Self {
        Self {
            caught: is_caught.into(),
            failed: (!is_caught).into(),
        }
    }
}

impl std::ops::AddAssign for Tally {
    fn add_assign(&mut self, more: Self) {
        self.caught += more.caught;
        self.failed += more.failed;
    }
}
