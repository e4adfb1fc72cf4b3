//! The commands and other code in the documentation, for tests that check them.
//!
//! bash itself reads the commands, so quotes, variables, loops and functions have their real
//! meaning. It finds no programs, so nothing is run: each call of a program is reported with its
//! arguments.

use std::{
    path::{Path, PathBuf},
    process::Command,
};

/// Programs that pages call by a path, with the names under which they are reported. bash would
/// look for these files.
const PROGRAMS_WITH_A_PATH: [(&str, &str); 5] = [
    ("./dev", "./dev"),
    ("./target/debug/hexcab", "hexcab"),
    ("../../../target/debug/hexcab", "hexcab"),
    ("venv/bin/pip", "python3"),
    ("venv/bin/python", "python3"),
];
/// Code in a sentence is a command if it begins with one of these words or with the name of a
/// service, `hexcab-…`.
const PROGRAMS_IN_TEXT: [&str; 8] = [
    "hexcab", "./dev", "docker", "cargo", "npm", "curl", "kubectl", "helm",
];
/// An id for the variables that contain one, such as `$TRIP`.
pub const ID: &str = "01a1fe12-5b0e-7c43-8a41-0d8e8f6c1f55";
/// Variables whose value decides which server or program a command uses, or which must be an id.
const VARIABLES: [(&str, &str); 10] = [
    ("GATEWAY", "https://gateway.test"),
    ("SIGN_IN", "https://sign-in.test"),
    ("SANDBOX", "https://sandbox.test"),
    ("EDITOR", "editor"),
    ("LC_ALL", "C"),
    ("DRIVER", ID),
    ("OPERATOR", ID),
    ("PAYMENT", ID),
    ("RIDER", ID),
    ("TRIP", ID),
];
/// Reports each call as the number of its words, and the words. `cd` and `kill` are reported too,
/// and have no effect.
///
/// The calls of a pipeline report at the same time, so each report must be one write. bash writes
/// line by line, so a line break in a word is reported as [`LINE_BREAK`].
const REPORT_CALLS: &str = r#"
exec 3>&1 >/dev/null
PATH=/no-programs
call() { printf '%s\0' "$#" "$mention" "${@//$'\n'/$'\x1e'}" >&3; }
command_not_found_handle() { call "$@"; }
cd() { call cd "$@"; }
kill() { call kill "$@"; }
source() { call source "$@"; }
"#;
const LINE_BREAK: char = '\x1e';

#[derive(Debug)]
pub struct Page {
    /// Its path in the repository, such as `docs/concepts/events.md`.
    pub name: String,
    pub text: String,
}

#[derive(Debug)]
pub struct Call {
    pub words: Vec<String>,
    /// Whether a sentence mentions the command. Such a command can be incomplete, and contain `…`
    /// and `[`optional parts`]`.
    pub is_mention: bool,
}

pub fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

/// ARCHITECTURE.md, the READMEs, and the pages in `docs` and `infra`. Those of the gRPC services
/// are left out: they are generated, and the scenario `api` runs their examples.
///
/// # Panics
/// If a page cannot be read.
pub fn pages() -> Vec<Page> {
    let root = repository();
    let mut open = [
        "README.md",
        "ARCHITECTURE.md",
        "docs",
        "infra",
        "libs/README.md",
        "libs/tools",
        "e2e/README.md",
    ]
    .map(|name| root.join(name))
    .to_vec();
    let services = std::fs::read_dir(root.join("services")).expect("read the folder of services");
    open.extend(services.map(|entry| entry.expect("read an entry").path().join("README.md")));
    let mut pages = Vec::new();
    while let Some(path) = open.pop() {
        if path.is_dir() {
            let entries = std::fs::read_dir(path).expect("read a folder of the documentation");
            open.extend(entries.map(|entry| entry.expect("read an entry").path()));
        } else if path.extension().is_some_and(|extension| extension == "md")
            && !path.to_string_lossy().ends_with("Service.md")
        {
            let text = std::fs::read_to_string(&path).expect("read a page");
            let name = path
                .strip_prefix(&root)
                .expect("the page is in the repository");
            pages.push(Page {
                name: name.display().to_string(),
                text,
            });
        }
    }
    pages.sort_by(|one, other| one.name.cmp(&other.name));
    pages
}

impl Page {
    pub fn blocks(&self) -> impl Iterator<Item = (&str, &str)> {
        let blocks = self.text.split("```").skip(1).step_by(2);
        blocks.filter_map(|block| block.split_once('\n'))
    }

    /// The code between backticks in the text. It can continue on the next line.
    pub fn spans(&self) -> impl Iterator<Item = String> {
        let text = self.text.split("```").step_by(2);
        text.flat_map(|text| text.split('`').skip(1).step_by(2))
            .map(|code| code.split_whitespace().collect::<Vec<_>>().join(" "))
    }

    /// The calls of programs in blocks with the language `sh`, and in the text.
    ///
    /// # Panics
    /// If bash does not understand a command.
    pub fn calls(&self) -> Vec<Call> {
        let mut script = String::from(REPORT_CALLS);
        for (path, name) in PROGRAMS_WITH_A_PATH {
            script += &format!("{path}() {{ call {name} \"$@\"; }}\n");
        }
        for (_, block) in self.blocks().filter(|(language, _)| *language == "sh") {
            script += block;
        }
        script += "\nmention=yes\n";
        let is_command = |code: &String| {
            // `HEXCAB_VERSION=… docker compose up` begins with a variable, and
            // `hexcab <no-reply@example.com>` is a sender.
            let mut words = code.split(' ').filter(|word| !word.contains('='));
            let program = words.next().unwrap_or_default();
            let has_arguments = words.next().is_some_and(|word| !word.starts_with('<'));
            has_arguments && (PROGRAMS_IN_TEXT.contains(&program) || program.starts_with("hexcab-"))
        };
        for code in self.spans().filter(is_command) {
            script += &format!("eval '{}'\n", code.replace('\'', r"'\''"));
        }
        let output = Command::new("bash")
            .args(["-c", &script])
            .env_clear()
            .envs(VARIABLES)
            .output()
            .expect("run bash");
        let problems = String::from_utf8_lossy(&output.stderr);
        assert!(problems.is_empty(), "{}: {problems}", self.name);
        let reported = String::from_utf8(output.stdout).expect("pages are UTF-8");
        let mut words = reported
            .split_terminator('\0')
            .map(|word| word.replace(LINE_BREAK, "\n"));
        let mut calls = Vec::new();
        while let Some(count) = words.next() {
            let is_mention = words.next().is_some_and(|mention| !mention.is_empty());
            let count = count.parse().expect("the number of words");
            calls.push(Call {
                words: words.by_ref().take(count).collect(),
                is_mention,
            });
        }
        calls
    }
}
