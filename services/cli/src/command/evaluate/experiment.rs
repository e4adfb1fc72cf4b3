//! `hexcab evaluate --from-log` and `--experiment`: compares the two arms of an experiment, from a
//! city's log or from a simulation of recorded days.

use std::{path::Path, process::ExitCode};

use anyhow::{Context as _, bail};
use chrono::TimeDelta;
use hexcab_evaluate::{
    Evaluation, Evaluator, Switchback,
    experiment::{
        Analysis, AnalysisSettings, Blocks, InvalidLine, LogLine, Trial, analyse, log, table,
    },
};
use hexcab_stack::terminal;

use crate::{
    cli::{Arms, ExperimentArguments},
    report::write_json,
    table::aligned,
};

/// How many unreadable lines are listed. The others are only counted.
const MAX_BAD_LINES_SHOWN: usize = 20;

/// Analyses the logs as one experiment.
///
/// # Errors
/// Fails when a log cannot be read, or when the logs do not contain enough data of one experiment.
pub(super) fn from_logs(
    arguments: &ExperimentArguments,
    json: Option<&Path>,
) -> anyhow::Result<ExitCode> {
    let mut lines = Vec::new();
    for file in &arguments.from_log {
        lines.extend(read(file)?);
    }
    analyse_and_print(&lines, arguments, json)
}

/// Simulates recorded days with an experiment, and analyses the result.
///
/// # Errors
/// Fails when the experiment is not valid, a day has no rides, or there is not enough data.
pub(super) fn simulated(
    evaluator: &Evaluator,
    evaluation: &Evaluation,
    arms: &Arms,
    arguments: &ExperimentArguments,
    json: Option<&Path>,
) -> anyhow::Result<ExitCode> {
    let period_s = u32::try_from(arguments.period.as_secs()).unwrap_or(u32::MAX);
    let resolution = arguments.cell_resolution;
    let coins = arguments.coins;
    let trial = Trial {
        arms: arms.0.clone(),
        switchback: Switchback::new("simulated", period_s, resolution, coins)?,
    };
    if evaluation.fleets.len() > 1 {
        bail!("an experiment needs exactly one --fleet value");
    }
    let lines = evaluator.experiment(evaluation, &trial)?;
    if let Some(file) = &arguments.log {
        let text: String = lines.iter().map(|line| log::write(line) + "\n").collect();
        std::fs::write(file, text).with_context(|| format!("cannot write {}", file.display()))?;
    }
    analyse_and_print(&lines, arguments, json)
}

/// Reads the lines of a log, and warns about those that cannot be read.
fn read(file: &Path) -> anyhow::Result<Vec<LogLine>> {
    let text =
        std::fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
    let (lines, bad) = log::read(&text);
    warn_bad_lines(file, &bad);
    Ok(lines)
}

fn warn_bad_lines(file: &Path, bad: &[InvalidLine]) {
    for line in bad.iter().take(MAX_BAD_LINES_SHOWN) {
        terminal::warn(format_args!("{}: {line}; skipped", file.display()));
    }
    if bad.len() > MAX_BAD_LINES_SHOWN {
        let more = bad.len() - MAX_BAD_LINES_SHOWN;
        terminal::warn(format_args!(
            "{}: {more} more lines cannot be read",
            file.display()
        ));
    }
}

fn analyse_and_print(
    lines: &[LogLine],
    arguments: &ExperimentArguments,
    json: Option<&Path>,
) -> anyhow::Result<ExitCode> {
    let burn_in = TimeDelta::from_std(arguments.burn_in)?;
    let blocks = Blocks::from_log(lines, burn_in)?;
    let analysis = analyse(&blocks, AnalysisSettings::default());
    print(&analysis);
    if let Some(file) = json {
        write_json(file, &analysis)?;
    }
    Ok(ExitCode::SUCCESS)
}

fn print(analysis: &Analysis) {
    println!("{}", table::summary(analysis));
    println!("{}", aligned(table::COLUMNS, table::rows(analysis), 2));
    println!(
        "waiting times are of riders who were picked up; intervals contain 95 % of the resampled pairs of blocks; p is the share of random assignments \
         that give a difference at least as large"
    );
}
