//! `./dev lint`: runs rustfmt, clippy and oxlint on the files that were added after [`BASELINE`].
//! A file that was only moved does not count as added. `./dev check` judges all files.

use std::{
    collections::BTreeSet,
    fs,
    path::Path,
    process::{Command, Stdio},
};

use anyhow::{Context as _, ensure};
use serde_json::Value;

use crate::{compile, crate_cache, environment, process, terminal, workspace::Workspace};

/// Files that this commit already has are checked only by `./dev check`.
const BASELINE: &str = "ac4a85da";
const SCRIPT_EXTENSIONS: [&str; 5] = ["ts", "tsx", "js", "jsx", "mjs"];

pub fn run(workspace: &Workspace) -> anyhow::Result<()> {
    let added = added_files()?;
    let with_extension = |extensions: &[&str]| -> Vec<&str> {
        added
            .lines()
            .filter(|file| {
                file.rsplit_once('.')
                    .is_some_and(|(_, extension)| extensions.contains(&extension))
            })
            .collect()
    };
    let rust = with_extension(&["rs"]);
    let scripts = with_extension(&SCRIPT_EXTENSIONS);
    terminal::step(format_args!(
        "linting {} Rust files and {} scripts that were added after commit {BASELINE}",
        rust.len(),
        scripts.len()
    ));
    // Without a file, rustfmt reads its standard input, and oxlint the whole folder.
    if !scripts.is_empty() {
        process::run(workspace, &mut oxlint(&workspace.root, &scripts))?;
    }
    if !rust.is_empty() {
        process::run(workspace, &mut rustfmt(&rust))?;
        clippy(workspace, &rust)?;
    }
    Ok(())
}

/// One file per line, including those that are not committed yet.
fn added_files() -> anyhow::Result<String> {
    let git = |arguments: &[&str]| {
        process::stdout(
            environment::command("git")
                .args(["-c", "core.quotePath=false"])
                .args(arguments),
        )
    };
    let committed = git(&[
        "diff",
        "--name-only",
        "--diff-filter=A",
        "-M",
        "-l0",
        BASELINE,
    ])
    .with_context(|| format!("this clone needs commit {BASELINE}; fetch the whole history"))?;
    Ok(committed + &git(&["ls-files", "--others", "--exclude-standard"])?)
}

fn rustfmt(files: &[&str]) -> Command {
    let mut rustfmt = environment::command("rustfmt");
    rustfmt
        .args(["--check", "--edition", "2024"])
        .args(["--config", "skip_children=true"])
        .args(files);
    rustfmt
}

fn oxlint(root: &Path, files: &[&str]) -> Command {
    let web = root.join("services/web");
    let mut oxlint = environment::command(web.join("node_modules/.bin/oxlint"));
    oxlint
        .current_dir(web)
        .arg("--deny-warnings")
        .args(files.iter().map(|file| root.join(file)));
    oxlint
}

/// Clippy checks whole crates, so this keeps the warnings in the given files.
fn clippy(workspace: &Workspace, files: &[&str]) -> anyhow::Result<()> {
    crate_cache::restore(workspace, &workspace.target())?;
    let mut cargo = environment::command("cargo");
    cargo
        .args(["clippy", "--locked", "--workspace", "--all-targets"])
        .args(["--features", compile::FEATURES])
        .args(["--message-format", "json", "--", "--cap-lints", "warn"])
        .stdout(Stdio::piped());
    let output = process::spawn(&mut cargo)?.wait_with_output()?;
    let list = workspace.target().join(crate_cache::CHECKED);
    fs::write(&list, &output.stdout).with_context(|| format!("cannot write {list:?}"))?;
    let findings = findings(&String::from_utf8_lossy(&output.stdout), files);
    findings.iter().for_each(terminal::line);
    ensure!(output.status.success(), "the workspace does not compile");
    ensure!(
        findings.is_empty(),
        "clippy has warnings in new files: {}",
        findings.len()
    );
    Ok(())
}

/// The compiler's errors, and its warnings in these files. A file that is part of a library and of
/// its tests has each warning twice.
fn findings(messages: &str, files: &[&str]) -> BTreeSet<String> {
    messages
        .lines()
        .filter_map(|line| serde_json::from_str::<Value>(line).ok())
        .filter_map(|mut line| {
            let message = line.get_mut("message")?.take();
            let is_in_files = message["spans"].as_array()?.iter().any(|span| {
                span["is_primary"] == true && files.iter().any(|file| span["file_name"] == *file)
            });
            let text = message["rendered"].as_str()?;
            (is_in_files || message["level"] == "error").then(|| text.to_owned())
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_warning_counts_once_and_only_in_a_new_file_and_an_error_everywhere() {
        let messages = [
            ("warning", "new.rs"),
            ("warning", "new.rs"),
            ("warning", "old.rs"),
            ("error", "old.rs"),
        ]
        .map(|(level, file)| {
            let spans = serde_json::json!([{"is_primary": true, "file_name": file}]);
            let rendered = format!("{level} in {file}");
            serde_json::json!({"message": {"level": level, "spans": spans, "rendered": rendered}})
                .to_string()
        });
        assert_eq!(
            Vec::from_iter(findings(&messages.join("\n"), &["new.rs"])),
            ["error in old.rs", "warning in new.rs"]
        );
    }
}
