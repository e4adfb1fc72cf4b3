//! What the documentation says can be typed exists: commands, files, settings and names.
//!
//! The requests with curl are compared with the API by the gateway's test `documentation`.

mod commands;
mod contents;
mod names;
mod programs;
mod settings;

use std::collections::BTreeSet;

use hexcab_testkit::documentation::{Call, Page, pages, repository};

use programs::{NOT_CHECKED, problem};

#[track_caller]
fn assert_none(problems: Vec<String>) {
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

#[test]
fn the_parser_of_each_program_accepts_the_documented_commands() {
    let mut checked = 0;
    let mut problems = Vec::new();
    let mut not_checked = BTreeSet::new();
    for page in pages() {
        for mut call in page.calls() {
            checked += 1;
            if call.words[0] == "sudo" && call.words.get(1).is_some_and(|word| word == "hexcab") {
                call.words.remove(0);
            }
            if let Some((program, reason)) =
                NOT_CHECKED.iter().find(|(name, _)| *name == call.words[0])
            {
                not_checked.insert(format!("{program}: {reason}"));
            } else if let Err(problem) = problem(&call) {
                let command = call.words.join(" ");
                problems.push(format!("{}: {command}\n    {problem}", page.name));
            }
        }
        // Commands in another block would not be checked.
        let unchecked = page
            .blocks()
            .filter(|(language, _)| *language != "sh")
            .flat_map(|(_, block)| block.lines())
            .map(|line| line.trim_start_matches([' ', '$']))
            .filter(|line| line.starts_with("hexcab ") || line.starts_with("./dev "));
        problems.extend(
            unchecked
                .map(|line| format!("{}: the block needs the language `sh`: {line}", page.name)),
        );
    }
    assert!(checked > 300, "only {checked} commands were found");
    assert_none(problems);
    assert_eq!(
        not_checked.len(),
        NOT_CHECKED.len(),
        "only these are in a page: {not_checked:?}"
    );
}

#[test]
fn the_readme_begins_with_the_commands_for_a_fresh_clone() {
    const FIRST_SCREEN_LINES: usize = 20;
    let readme = std::fs::read_to_string(repository().join("README.md")).unwrap();
    let lines: Vec<&str> = readme.lines().take(FIRST_SCREEN_LINES).collect();
    let first_screen = Page {
        name: "README.md".to_owned(),
        text: lines.join("\n"),
    };
    let mut calls = first_screen.calls();
    calls.retain(|call| !call.is_mention);
    let commands: Vec<String> = calls.iter().map(|call| call.words.join(" ")).collect();
    assert_eq!(commands, ["./dev city", "./dev test", "./dev test --core"]);
    for call in &calls {
        assert_eq!(problem(call), Ok(()), "{call:?}");
    }
}

#[test]
fn the_calls_of_a_pipeline_keep_their_arguments_of_several_lines() {
    let lines = "line\n".repeat(50);
    let page = Page {
        name: "pipeline.md".to_owned(),
        text: format!("```sh\nfor _ in {{1..200}}; do jq '{lines}' | jq '{lines}'; done\n```"),
    };
    let calls = page.calls();
    assert_eq!(calls.len(), 400);
    for call in calls {
        assert_eq!(call.words, ["jq", &lines]);
    }
}

#[test]
fn a_wrong_command_is_found() {
    let check = |command: &str, is_mention| {
        let words = command.split(' ').map(str::to_owned).collect();
        problem(&Call { words, is_mention })
    };
    for right in [
        "hexcab events dlq show LETTER",
        "hexcab backup --to=/backups --list",
        "./dev city --policy nearest",
        "./dev setup local",
        "docker compose --profile replicas up --wait trip-2",
        "docker compose run --rm hexcab backup --to /backups",
    ] {
        assert_eq!(check(right, false), Ok(()), "{right}");
    }
    for wrong in [
        "hexcab events dlq forget LETTER",
        "hexcab backup --into /backups",
        "hexcab usage --for soon",
        "hexcab explain",
        "./dev city --polite",
        "./dev install",
        "./dev setup remote",
        "./dev bench trips",
        "docker compose up --wait trips",
        "docker compose run --rm hexcab backup --into /backups",
        "docker compose run --rm import --map berlin.osm.pbf",
        "cargo run -p hexcab-e2e --bin apis",
        "npm run develop",
        "hexcab-trip migrate",
        "hexcab service trip migrates",
        "helm install city infra/helm --set kafka.broker=kafka.example:9092",
        "curl https://sign-in.test/v1/code/+14155550100",
        "cd infrastructure",
        "git push",
    ] {
        assert!(check(wrong, false).is_err(), "{wrong}");
    }
    // In a sentence, a command can be incomplete, but not wrong.
    assert_eq!(check("hexcab explain", true), Ok(()));
    assert_eq!(check("hexcab evaluate --changed", true), Ok(()));
    assert!(check("hexcab explain --every", true).is_err());
}
