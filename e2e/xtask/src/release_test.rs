//! `./dev release-test`: runs the [long suites](crate::long_suites) one after the other, and prints
//! a table of their results.

use std::{
    fs::File,
    io::{self, Write as _},
    path::{Path, PathBuf},
    process::Stdio,
    time::{Duration, Instant},
};

use anyhow::{Context as _, ensure};

use crate::{
    cleanup::Session,
    long_suites::{self, Suite},
    process, terminal,
    workspace::{Workspace, create_folder},
};

const LOGS: &str = "target/release-test";
const TIME_LIMIT: Duration = Duration::from_hours(3);
/// A cluster needs some minutes to stop.
const STOP_TIMEOUT: Duration = Duration::from_mins(10);

#[derive(Debug)]
struct Row {
    suite: &'static str,
    command: &'static str,
    has_passed: bool,
    took: Duration,
}

pub(crate) fn run(workspace: &Workspace, names: &[&str]) -> anyhow::Result<()> {
    if names.iter().any(|name| matches!(*name, "--help" | "-h")) {
        return Ok(io::stdout().write_all(help().as_bytes())?);
    }
    let suites = select(names)?;
    let _lock = workspace.lock("release-test")?;
    create_folder(Path::new(LOGS))?;
    let mut rows = Vec::new();
    for suite in &suites {
        for &command in suite.commands {
            let log = log_file(command);
            terminal::step(format_args!("./dev {command} > {}", log.display()));
            let began = Instant::now();
            let row = Row {
                suite: suite.name,
                command,
                has_passed: passes(workspace, command, &log, TIME_LIMIT)?,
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
         packages and Kubernetes need root. A suite has no terminal, so sudo cannot ask for a password.\n\n{suites}"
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

/// Runs a command of `./dev`. In a session of its own, it gets one signal to stop, together with all
/// that it has started. A second signal, such as the terminal's, would abort its cleanup.
fn passes(
    workspace: &Workspace,
    arguments: &str,
    log: &Path,
    limit: Duration,
) -> anyhow::Result<bool> {
    let mut output =
        File::create(log).with_context(|| format!("cannot write {}", log.display()))?;
    let mut command = Session::command(&workspace.root.join("dev"));
    command
        .args(arguments.split(' '))
        // With this variable, a test that lacks a tool fails instead of being skipped.
        .env("CI", "true")
        .stdin(Stdio::null())
        .stdout(output.try_clone()?)
        .stderr(output.try_clone()?);
    let mut dev = Session::with_stop_timeout(workspace, &mut command, STOP_TIMEOUT)?;
    match process::wait_for(&mut dev.leader, limit)? {
        Some(status) if status.success() => return Ok(true),
        Some(status) => writeln!(output, "./dev {arguments} ended with {status}")?,
        None => {
            dev.stop()?;
            let minutes = limit.as_secs() / 60;
            writeln!(
                output,
                "./dev {arguments} was stopped after {minutes} minutes"
            )?;
        }
    }
    Ok(false)
}

impl Row {
    fn result(&self) -> &'static str {
        if self.has_passed { "passed" } else { "FAILED" }
    }

    fn time(&self) -> String {
        let seconds = self.took.as_secs();
        format!("{} min {:02} s", seconds / 60, seconds % 60)
    }
}

/// Markdown, so that it can go into a release's description.
fn table(rows: &[Row]) -> String {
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
    fn a_command_that_is_too_slow_is_stopped_with_its_children() {
        let root = unique_folder(&temporary(), "release-test").unwrap();
        // The shell runs its trap only after the child has ended.
        let dev = root.join("dev");
        fs::write(
            root.join("slow"),
            "trap 'echo cleaned up' TERM; sleep 1000; true",
        )
        .unwrap();
        std::os::unix::fs::symlink("/bin/sh", dev).unwrap();
        let log = root.join("log");
        let workspace = Workspace {
            root: root.clone(),
            cache: root.clone(),
            xtask: "true".into(),
        };
        let slow = root.join("slow").display().to_string();
        assert!(!passes(&workspace, &slow, &log, Duration::from_secs(5)).unwrap());
        let output = fs::read_to_string(&log).unwrap();
        assert!(output.contains("cleaned up\n./dev "), "{output}");
        assert!(
            output.ends_with("was stopped after 0 minutes\n"),
            "{output}"
        );
        process::remove(&root).unwrap();
    }
}
