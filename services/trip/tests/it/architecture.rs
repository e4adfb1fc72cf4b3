//! Keeps two sections of README.md up to date: the diagram of the states, and how to add a
//! command.

use std::{fmt::Write as _, path::PathBuf};

use crate::transitions;

/// The diagram is between these lines.
const BEGIN: &str = "<!-- drawn by the tests of services/trip from domain/decide.rs -->\n";
const END: &str = "<!-- end of the drawing -->\n";

fn repository() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../..")
}

/// Draws the transitions. One arrow stands for all causes of an event.
fn diagram() -> String {
    let mut arrows: Vec<String> = Vec::new();
    let mut left = Vec::new();
    let mut reached = Vec::new();
    for transition in transitions::all() {
        let from = match transition.from.as_str() {
            "" => "[*]".to_owned(),
            from => from.to_owned(),
        };
        let arrow = format!("{from} --> {}: {}", transition.to, transition.event);
        if !arrows.contains(&arrow) {
            arrows.push(arrow);
        }
        if !reached.contains(&transition.to) {
            reached.push(transition.to);
        }
        left.push(from);
    }
    reached.retain(|state| !left.contains(state));
    arrows.extend(reached.iter().map(|terminal| format!("{terminal} --> [*]")));
    let mut diagram = String::from("```mermaid\nstateDiagram-v2\n");
    for arrow in arrows {
        writeln!(diagram, "    {arrow}").unwrap();
    }
    diagram + "```\n"
}

/// If the diagram is out of date, the test replaces it and fails.
#[test]
fn the_readme_shows_the_transitions_of_decide() {
    let path = repository().join("services/trip/README.md");
    let text = std::fs::read_to_string(&path).unwrap();
    let (before, rest) = text.split_once(BEGIN).unwrap();
    let (_, after) = rest.split_once(END).unwrap();
    let expected = format!("{before}{BEGIN}{}{END}{after}", diagram());
    if text != expected {
        std::fs::write(&path, expected).unwrap();
        panic!(
            "The diagram in README.md showed other transitions than src/domain/decide.rs allows. This test has \
             replaced it: commit the file."
        );
    }
}

#[test]
fn the_files_of_a_new_command_exist() {
    let text = std::fs::read_to_string(repository().join("services/trip/README.md")).unwrap();
    let (_, section) = text.split_once("\n## How to add a trip command\n").unwrap();
    let quoted = section.split('`').skip(1).step_by(2);
    let files: Vec<_> = quoted.filter(|quoted| quoted.contains('/')).collect();
    assert!(!files.is_empty(), "the section names no files");
    for file in files {
        assert!(
            repository().join(file).exists(),
            "README.md names {file}, which does not exist"
        );
    }
}
