//! The folders of a service are its capabilities, and they import each other only in a few ways.

use std::{collections::BTreeSet, fs};

use crate::{assert_no_violations, files, name, root};

const FOLDER_ENTRIES_MAX: usize = 30;

/// A module that names something else in its crate. Both paths begin at the crate's root.
struct Import {
    module: Vec<String>,
    target: Vec<String>,
}

impl Import {
    fn describe(&self) -> String {
        format!(
            "{} imports {}",
            self.module.join("::"),
            self.target.join("::")
        )
    }
}

/// The paths of the tree at the start of a text: `a::{b, c::d}` has `a::b` and `a::c::d`.
fn paths(tree: &str) -> Vec<Vec<String>> {
    let mut paths = Vec::new();
    let mut path = vec![String::new()];
    let mut open = Vec::new();
    for letter in tree.chars() {
        match letter {
            '{' if path.last().is_some_and(String::is_empty) => open.push(path.clone()),
            ',' | '}' if !open.is_empty() => {
                paths.push(path);
                path = open.last().unwrap().clone();
                if letter == '}' {
                    open.pop();
                    path.clear();
                }
            }
            ':' => path.push(String::new()),
            _ if letter.is_whitespace() && !open.is_empty() => {}
            _ if letter.is_alphanumeric() || letter == '_' || letter == '*' => {
                path.last_mut()
                    .into_iter()
                    .for_each(|last| last.push(letter));
            }
            _ => break,
        }
    }
    paths.push(path);
    paths.retain(|path| path.last().is_some_and(|last| !last.is_empty()));
    for path in &mut paths {
        path.retain(|part| !part.is_empty());
    }
    paths
}

/// The imports of a service's product code.
fn imports(service: &str) -> Vec<Import> {
    let src = format!("services/{service}/src");
    let mut imports = Vec::new();
    for (file, text) in files(&[&src], "rs") {
        let file = name(&file.with_extension(""));
        let module: Vec<String> = file[src.len() + 1..].split('/').map(String::from).collect();
        if module.iter().any(|part| part == "tests") {
            continue;
        }
        let code: Vec<&str> = text
            .lines()
            .take_while(|line| *line != "mod tests {")
            .filter(|line| !line.trim_start().starts_with("//"))
            .collect();
        let code = code.join("\n").replace("super::super::", "super:: super::");
        for (start, base) in [
            ("crate::", &[][..]),
            ("super::", &module[..module.len() - 1]),
        ] {
            for (at, _) in code.match_indices(start) {
                let base = if code[..at].ends_with("super:: ") {
                    &base[..base.len() - 1]
                } else {
                    base
                };
                imports.extend(
                    paths(&code[at + start.len()..])
                        .into_iter()
                        .map(|path| Import {
                            module: module.clone(),
                            target: [base, &path].concat(),
                        }),
                );
            }
        }
    }
    imports
}

/// The imports of one capability from another. A capability is a module with a function `start`.
fn between_capabilities(service: &str) -> Vec<Import> {
    let is_capability = |module: &String| {
        let file = root().join(format!("services/{service}/src/{module}.rs"));
        fs::read_to_string(file).is_ok_and(|text| {
            text.contains("fn start(\n    context") || text.contains("fn start(context")
        })
    };
    let mut imports = imports(service);
    imports.retain(|Import { module, target }| {
        module[0] != target[0] && is_capability(&module[0]) && is_capability(&target[0])
    });
    assert!(!imports.is_empty(), "{service} has no capabilities");
    imports
}

#[test]
fn a_tree_of_imports_is_read_whole() {
    let found = paths("{a::{b, c::d},\n    e,\n}; f::g");
    assert_eq!(found, [vec!["a", "b"], vec!["a", "c", "d"], vec!["e"]]);
    assert_eq!(paths("a::b(c::d)"), [["a", "b"]]);
}

#[test]
fn no_capability_imports_the_store_of_another() {
    let violations = ["payment", "identity"]
        .into_iter()
        .flat_map(between_capabilities)
        .filter(|import| import.target.get(1).is_some_and(|part| part == "store"))
        .map(|import| import.describe());
    assert_no_violations(violations.collect());
}

#[test]
fn the_ride_imports_the_back_office_only_through_hooks() {
    for (service, ride) in [
        ("payment", &["intents", "cards"][..]),
        ("identity", &["sign_in"]),
    ] {
        let is_ride = |path: &[String]| ride.contains(&path[0].as_str());
        let violations = between_capabilities(service)
            .into_iter()
            .filter(|import| is_ride(&import.module) && !is_ride(&import.target))
            .filter(|import| import.target.get(1).is_none_or(|part| part != "hooks"))
            .map(|import| import.describe());
        assert_no_violations(violations.collect());
    }
}

#[test]
fn no_handler_of_the_gateway_imports_another() {
    let is_handler = |path: &[String]| {
        path.len() > 2 && path[0] == "routes" && !["reference", "web"].contains(&path[1].as_str())
    };
    let mut imports = imports("gateway");
    imports.retain(|import| is_handler(&import.module) && is_handler(&import.target));
    assert!(!imports.is_empty(), "some handlers have several files");
    let violations = imports
        .iter()
        .filter(|import| import.module[..3] != import.target[..3])
        .map(Import::describe);
    assert_no_violations(violations.collect());
}

#[test]
fn a_source_folder_has_few_entries() {
    let sources = ["rs", "ts", "tsx"]
        .into_iter()
        .flat_map(|ending| files(&["services", "libs"], ending));
    let folders: BTreeSet<_> = sources
        .filter(|(file, _)| name(file).contains("/src/"))
        .map(|(file, _)| file.parent().unwrap().to_owned())
        .collect();
    let mut violations = Vec::new();
    for folder in folders {
        // A Rust module is one entry, even if it has a file and a folder.
        let entries: BTreeSet<_> = fs::read_dir(&folder)
            .unwrap()
            .map(|entry| {
                entry
                    .unwrap()
                    .file_name()
                    .display()
                    .to_string()
                    .replace(".rs", "")
            })
            .collect();
        if entries.len() > FOLDER_ENTRIES_MAX {
            violations.push(format!(
                "{} has {} entries; sort them by capability",
                name(&folder),
                entries.len()
            ));
        }
    }
    assert_no_violations(violations);
}
