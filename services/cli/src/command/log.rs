//! `hexcab log`: writes the log of a city's experiment, one line per request, for
//! `hexcab evaluate --from-log`.
//!
//! Dispatch publishes the arm of each request with its decisions on the topic `hexcab.dispatch.v1`.
//! The log reaches back as far as the broker stores them. The result of each request comes from
//! trip's database.

use std::{
    io::{BufWriter, Write as _},
    path::Path,
    process::ExitCode,
};

use anyhow::{Context as _, bail};
use hexcab_bus::topic;
use hexcab_evaluate::experiment::{LogLine, log::write};
use hexcab_events::kafka::{Record, fold_all};
use hexcab_stack::{folder::CityFile, terminal};
use hexcab_verify::open;

use crate::{
    cli::LogArguments,
    experiment_log::{ExperimentDecisions, request_results},
};

/// The `ce_type` header of a decision.
const DECISION: &str = "hexcab.dispatch.v1.DecisionMade";

/// Writes the log.
///
/// # Errors
/// Fails when no city is running, when its broker or database does not answer, or when the
/// experiment is not clear.
pub async fn run(arguments: LogArguments) -> anyhow::Result<ExitCode> {
    let (_, city) = CityFile::find(arguments.city.dir.as_deref())?;
    // The file contains the `--city` argument, which may be a folder, so the id is read from the
    // city's rules.
    let id = city.rules()?.id.to_string();
    let decisions = fold_all(
        &city.brokers_with_password(),
        vec![topic::DISPATCH.to_owned()],
        ExperimentDecisions::for_city(&id),
        add_decision,
    )
    .await?;
    let experiment = choose_experiment(&decisions, arguments.experiment.as_deref())?;
    let mut trip = open(&city.database("trip")).await?;
    let requests = request_results(&mut trip, &id)
        .await
        .context("cannot read trip's database")?;
    let log = decisions.log(&experiment, &requests);
    write_log(&arguments.out, &log.lines)?;
    let file = arguments.out.display();
    let count = log.lines.len();
    terminal::step(format_args!(
        "wrote {count} requests of experiment {experiment} to {file}"
    ));
    for (count, why) in [
        (decisions.undecodable, "decisions could not be read"),
        (
            log.without_decision,
            "requests were skipped: dispatch published no decision about them",
        ),
        (
            log.in_several,
            "requests were skipped: they were in two experiments",
        ),
        (
            log.unknown,
            "requests were skipped: trip's database does not contain them",
        ),
    ] {
        if count > 0 {
            terminal::warn(format_args!("{count} {why}"));
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn add_decision(decisions: &mut ExperimentDecisions, record: Record) {
    if record.header("ce_type") == DECISION {
        decisions.add(&record.payload);
    }
}

/// Returns the named experiment, or the only one if none is named.
fn choose_experiment(
    decisions: &ExperimentDecisions,
    named: Option<&str>,
) -> anyhow::Result<String> {
    let known: Vec<&str> = decisions.experiments().into_iter().collect();
    match (named, known.as_slice()) {
        (_, []) => bail!(
            "the topic {} contains no decision of an experiment; check that the city runs one: its city.toml \
             needs [dispatch.experiment], and the city must run without --policy",
            topic::DISPATCH
        ),
        (Some(named), known) if known.contains(&named) => Ok(named.to_owned()),
        (Some(named), known) => bail!(
            "there is no experiment {named:?}; the city has run {}",
            known.join(", ")
        ),
        (None, [only]) => Ok((*only).to_owned()),
        (None, several) => bail!(
            "the city has run several experiments; choose one with --experiment: {}",
            several.join(", ")
        ),
    }
}

fn write_log(file: &Path, lines: &[LogLine]) -> anyhow::Result<()> {
    let wrong = || format!("cannot write {}", file.display());
    let mut out = BufWriter::new(std::fs::File::create(file).with_context(wrong)?);
    for line in lines {
        writeln!(out, "{}", write(line)).with_context(wrong)?;
    }
    out.flush().with_context(wrong)
}
