//! `./dev release-test`: runs the [long suites](crate::long_suites) one after the other, and prints
//! a table of their results.

use std::{
    fs::File,
    io::{self, Write as _},
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::{Duration, Instant},
};

use anyhow::{Context as _, ensure};

use crate::{
    environment,
    long_suites::{self, Suite},
    process::{self, Failed},
    terminal, upgrade,
    workspace::{Workspace, create_folder},
};

const LOGS: &str = "target/release-test";
/// Options of `timeout`. A cluster needs some minutes to stop, and Ctrl-C must reach the suite.
const TIME_LIMIT: [&str; 4] = ["--foreground", "--verbose", "--kill-after=10m", "3h"];

#[derive(Debug)]
struct Row<'a> {
    suite: &'static str,
    command: &'a str,
    has_passed: bool,
    took: Duration,
}

pub(crate) fn run(workspace: &Workspace, names: &[&str]) -> anyhow::Result<()> {
    if names.contains(&"--help") {
        return Ok(io::stdout().write_all(help().as_bytes())?);
    }
    let suites = select(names)?;
    let _lock = workspace.lock("release-test")?;
    create_folder(Path::new(LOGS))?;
    let mut rows = Vec::new();
    for suite in &suites {
        for command in &suite.commands {
            let log = log_file(command);
            terminal::step(format_args!("./dev {command} > {}", log.display()));
            let began = Instant::now();
            let mut dev = logged(Path::new("./dev"), command, &log)?;
            let row = Row {
                suite: suite.name,
                command,
                has_passed: has_passed(process::run(workspace, &mut dev))?,
                took: began.elapsed(),
            };
            terminal::line(format_args!("    {} after {}", row.result(), row.time()));
            rows.push(row);
        }
    }
    io::stdout().write_all(table(&rows).as_bytes())?;
    let failed = rows.iter().filter(|row| !row.has_passed).count();
    ensure!(
        failed == 0,
        "{failed} of {} commands failed, or cannot run on this machine; the end of each log says why",
        rows.len()
    );
    Ok(())
}

fn help() -> String {
    let suites: String = long_suites::all()
        .iter()
        .flat_map(|suite| {
            let line = |command| format!("  {:21}./dev {command}\n", suite.name);
            suite.commands.iter().map(line)
        })
        .collect();
    format!(
        "usage: ./dev release-test [SUITE…]\n\n\
         Runs these suites, by default all, and keeps their output in {LOGS}. Those for Compose,\n\
         packages and Kubernetes need root.\n\n{suites}"
    )
}

fn select(names: &[&str]) -> anyhow::Result<Vec<Suite>> {
    let mut suites = long_suites::all();
    for name in names {
        ensure!(
            suites.iter().any(|suite| suite.name == *name),
            "there is no suite {name}; ./dev release-test --help lists them"
        );
    }
    suites.retain(|suite| names.is_empty() || names.contains(&suite.name));
    Ok(suites)
}

fn log_file(command: &str) -> PathBuf {
    let name = command.replace("--", "").replace(' ', "-");
    Path::new(LOGS).join(format!("{name}.log"))
}

/// A command's exit code is a result. Any other error ends the run.
fn has_passed(run: anyhow::Result<()>) -> anyhow::Result<bool> {
    match run {
        Ok(()) => Ok(true),
        Err(error) if error.is::<Failed>() => Ok(false),
        Err(error) => Err(error),
    }
}

fn logged(dev: &Path, arguments: &str, log: &Path) -> anyhow::Result<Command> {
    let output = File::create(log).with_context(|| format!("cannot write {}", log.display()))?;
    let mut command = environment::command("timeout");
    command
        .args(TIME_LIMIT)
        .arg(dev)
        .args(arguments.split(' '))
        // With this variable, a test that lacks a tool fails instead of being skipped.
        .env("CI", "true")
        // It would stand in for every release.
        .env_remove(upgrade::OLD_RELEASE)
        .stdin(Stdio::null())
        .stdout(output.try_clone()?)
        .stderr(output);
    Ok(command)
}

impl Row<'_> {
    fn result(&self) -> &'static str {
        if self.has_passed { "passed" } else { "FAILED" }
    }

    fn time(&self) -> String {
        let seconds = self.took.as_secs();
        format!("{} min {:02} s", seconds / 60, seconds % 60)
    }
}

/// Markdown, so that it can go into a release's description.
fn table(rows: &[Row<'_>]) -> String {
    let lines = rows.iter().map(|row| {
        format!(
            "| {:19} | {:35} | {} | {:>12} | {} |\n",
            row.suite,
            row.command,
            row.result(),
            row.time(),
            log_file(row.command).display()
        )
    });
    let header = format!(
        "| {:19} | {:35} | result | {:>12} | log |\n|---|---|---|---:|---|\n",
        "suite", "./dev", "time"
    );
    [header].into_iter().chain(lines).collect()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::workspace::{temporary, unique_folder};

    #[test]
    fn suites_are_selected_by_their_whole_names() {
        let selected = select(&["compose", "month"]).unwrap();
        let names: Vec<_> = selected.iter().map(|suite| suite.name).collect();
        assert_eq!(names, ["month", "compose"]);
        assert_eq!(select(&[]).unwrap().len(), long_suites::all().len());
        assert_eq!(
            select(&["month", "helm"]).unwrap_err().to_string(),
            "there is no suite helm; ./dev release-test --help lists them"
        );
    }

    #[test]
    fn a_command_that_fails_or_is_missing_has_not_passed() {
        let folder = unique_folder(&temporary(), "release-test").unwrap();
        let log = folder.join("log");
        for (command, expected, output) in [
            ("false", false, ""),
            ("no-such-program", false, "no-such-program"),
            ("printenv CI", true, "true"),
        ] {
            // `env` runs its arguments.
            let mut env = logged(Path::new("env"), command, &log).unwrap();
            let run = match process::exit_code(env.status().unwrap()) {
                0 => Ok(()),
                exit_code => Err(anyhow::anyhow!(Failed { exit_code })),
            };
            assert_eq!(has_passed(run).unwrap(), expected, "{command}");
            assert!(fs::read_to_string(&log).unwrap().contains(output));
        }
        process::remove(&folder).unwrap();
    }
}
