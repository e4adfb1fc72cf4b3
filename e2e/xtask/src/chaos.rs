//! `./dev chaos`: runs a city with faults for each seed, and writes a report for each to
//! `target/chaos`. Fails after the last seed if one has failed.

use std::{
    fs,
    io::{self, BufRead as _, BufReader, Write as _},
    path::PathBuf,
    process::{Command, ExitStatus, Stdio},
};

use anyhow::{Context as _, ensure};

use crate::{
    compile, environment, parallel, process, terminal,
    workspace::{Workspace, create_folder},
};

const DEFAULT_SEEDS: &str = "1 2 3 4 5 6 7 8 9 10";
const DEFAULT_LENGTH: &str = "3m";

#[derive(Debug, PartialEq, Eq)]
struct Options<'a> {
    seeds: Option<&'a str>,
    length: Option<&'a str>,
    at_once: usize,
    is_release: bool,
    /// Options of `hexcab chaos`.
    others: Vec<&'a str>,
}

impl<'a> Options<'a> {
    fn parse(arguments: &[&'a str]) -> anyhow::Result<Self> {
        let mut options = Self {
            seeds: None,
            length: None,
            at_once: 1,
            is_release: false,
            others: Vec::new(),
        };
        let mut arguments = arguments.iter().copied();
        while let Some(argument) = arguments.next() {
            let (name, attached) = match argument.split_once('=') {
                Some((name, value)) => (name, Some(value)),
                None => (argument, None),
            };
            let mut value = |wanted| {
                attached
                    .or_else(|| arguments.next())
                    .filter(|value| !value.trim().is_empty())
                    .with_context(|| format!("{name} wants {wanted}"))
            };
            match name {
                "--seeds" => options.seeds = Some(value("a list")?),
                "--for" => options.length = Some(value("a time")?),
                "--release" => options.is_release = true,
                "--at-once" => {
                    let number = value("a number")?.parse();
                    options.at_once = match number.context("--at-once wants a number")? {
                        0 => usize::MAX,
                        limit => limit,
                    };
                }
                _ => options.others.push(argument),
            }
        }
        Ok(options)
    }

    fn seeds(&self) -> Vec<&'a str> {
        let seeds = self.seeds.unwrap_or(DEFAULT_SEEDS);
        seeds.split_whitespace().collect()
    }

    /// Ten seeds of three minutes reach every crash point. Fewer or shorter ones may not.
    fn must_reach_every_point(&self) -> bool {
        self.seeds.is_none() && self.length.is_none()
    }
}

pub fn run(workspace: &Workspace, arguments: &[&str]) -> anyhow::Result<()> {
    let options = Options::parse(arguments)?;
    let hexcab = if options.is_release {
        compile::release_with_crash_points(workspace)?
    } else {
        compile::binary(workspace, "hexcab")?
    };
    let runner = Runner {
        hexcab,
        reports: workspace.target().join("chaos"),
        options: &options,
    };
    let seeds = options.seeds();
    create_folder(&runner.reports)?;
    for seed in &seeds {
        let _did_not_exist = fs::remove_file(runner.report(seed));
        let _did_not_exist = fs::remove_file(runner.plan(seed));
    }

    let failed = parallel::failures(&seeds, options.at_once, |seed| {
        let status = runner.run(seed).inspect_err(terminal::error);
        status.is_ok_and(|status| status.success())
    });
    let failed: Vec<&str> = failed.into_iter().copied().collect();
    ensure!(
        failed.is_empty(),
        "chaos: these seeds failed: {} (reports in target/chaos)",
        failed.join(" ")
    );

    let reports = seeds.iter().map(|seed| runner.report(seed));
    let mut summary = environment::command(&runner.hexcab);
    summary
        .args(["chaos", "summary"])
        .args(options.must_reach_every_point().then_some("--every-point"))
        .args(reports.filter(|report| report.exists()));
    process::run(workspace, &mut summary)?;
    terminal::step("chaos: all seeds passed (reports in target/chaos)");
    Ok(())
}

struct Runner<'a> {
    hexcab: PathBuf,
    reports: PathBuf,
    options: &'a Options<'a>,
}

impl Runner<'_> {
    fn report(&self, seed: &str) -> PathBuf {
        self.reports.join(format!("{seed}.json"))
    }

    fn plan(&self, seed: &str) -> PathBuf {
        self.reports.join(format!("{seed}.plan.json"))
    }

    fn run(&self, seed: &str) -> anyhow::Result<ExitStatus> {
        terminal::step(format_args!("chaos: running seed {seed}"));
        let mut command = environment::command(&self.hexcab);
        command
            .args(["chaos", "--seed", seed])
            .args(["--for", self.options.length.unwrap_or(DEFAULT_LENGTH)])
            .arg("--report")
            .arg(self.report(seed))
            .arg("--plan")
            .arg(self.plan(seed))
            .args(&self.options.others)
            // No watchdog: its SIGTERM after Ctrl-C would be the second request to stop, which
            // skips the graceful stop.
            .env(
                environment::EXIT_WITH_PARENT,
                std::process::id().to_string(),
            )
            .stdin(Stdio::null());
        if self.options.at_once == 1 {
            Ok(process::spawn(&mut command)?.wait()?)
        } else {
            run_with_prefix(command, &format!("seed {seed}: "))
        }
    }
}

/// Runs a command, and prints each line of its stdout and stderr after the prefix.
fn run_with_prefix(mut command: Command, prefix: &str) -> anyhow::Result<ExitStatus> {
    let (reader, writer) = io::pipe()?;
    let mut child = process::spawn(command.stdout(writer.try_clone()?).stderr(writer))?;
    // The command holds the pipe open, so the reader would never reach its end.
    drop(command);
    let printed = BufReader::new(reader)
        .split(b'\n')
        .try_for_each(|line| io::stdout().write_all(&[prefix.as_bytes(), &line?, b"\n"].concat()));
    let status = child.wait()?;
    printed?;
    Ok(status)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_of_hexcab_chaos_are_passed_on() {
        let arguments = [
            "--seeds",
            "1 2",
            "--speed=10",
            "--at-once=2",
            "--release",
            "--for",
            "30s",
            "--drivers",
            "80",
        ];
        let expected = Options {
            seeds: Some("1 2"),
            length: Some("30s"),
            at_once: 2,
            is_release: true,
            others: vec!["--speed=10", "--drivers", "80"],
        };
        assert_eq!(Options::parse(&arguments).unwrap(), expected);
        assert_eq!(expected.seeds(), ["1", "2"]);
    }

    #[test]
    fn only_the_default_seeds_and_length_must_reach_every_crash_point() {
        let must = |argument| {
            Options::parse(&[argument])
                .unwrap()
                .must_reach_every_point()
        };
        assert!(must("--at-once=2"));
        assert!(!must("--seeds=1"));
        assert!(!must("--for=3m"));
    }

    #[test]
    fn an_option_without_a_usable_value_is_refused() {
        for (argument, message) in [
            ("--seeds", "--seeds wants a list"),
            ("--seeds= ", "--seeds wants a list"),
            ("--for=", "--for wants a time"),
            ("--at-once=two", "--at-once wants a number"),
        ] {
            assert_eq!(
                Options::parse(&[argument]).unwrap_err().to_string(),
                message
            );
        }
    }
}
