//! `hexcab overload`: measures how many rides a city completes while riders want more than it can
//! serve, and afterwards. The clock keeps its speed, whatever the machine can follow: that is the
//! overload.

mod curve;

use std::{collections::BTreeMap, process::ExitCode, time::Duration};

use anyhow::{Context as _, ensure};
use hexcab_chassis::ClockConfig;
use hexcab_stack::{Options, Stack, load::Load, stop::Stop, terminal};
use hexcab_types::Timestamp;
use hexcab_verify::{Databases, summary, violations};
use serde_json::Value;
use sqlx::FromRow;

use super::city::{
    evening::{DEFAULT_SPEED, city_options, city_window, local_start},
    settle::settle,
};
use crate::{cli::OverloadArguments, report::simulated};
use curve::Phase;

/// How long to wait for events between services at the end.
const SETTLE: Duration = Duration::from_secs(60);

const COUNTS: &str = "
    SELECT count(*) FILTER (WHERE created_at >= $1 AND created_at < $2) AS requested,
           count(*) FILTER (WHERE state = 'COMPLETED' AND updated_at >= $1 AND updated_at < $2) AS completed,
           count(*) FILTER (WHERE state = 'EXPIRED' AND created_at >= $1 AND created_at < $2) AS expired,
           percentile_cont(0.5) WITHIN GROUP (ORDER BY extract(epoch FROM accepted_at - created_at)::float8)
               FILTER (WHERE created_at >= $1 AND created_at < $2) AS match_s
    FROM trips";

#[derive(Debug, FromRow)]
struct Counts {
    requested: i64,
    completed: i64,
    expired: i64,
    /// The median time from a request of this phase to the first accepted offer, city seconds.
    match_s: Option<f64>,
}

/// Runs the phases and prints what happened in each.
///
/// # Errors
/// Fails when the city or a simulation does not start, or when the databases cannot be read.
pub async fn run(arguments: OverloadArguments, stop: Stop) -> anyhow::Result<ExitCode> {
    ensure!(!arguments.demand.is_empty(), "--demand needs a number");
    let speed = arguments.up.speed.unwrap_or(DEFAULT_SPEED);
    let options = Options {
        keeps_pace: false,
        ..city_options(&arguments.up, speed)?
    };
    let length = arguments.phase * u32::try_from(arguments.demand.len())?;
    let window = city_window("--phase, --demand", length, speed)?;
    let from = local_start(&options)?;
    let stack = Stack::start(options, &stop).await?;
    let measured = measure(&arguments, &stack, &from, &window, speed, &stop).await;
    stack.stop().await;
    measured
}

async fn measure(
    arguments: &OverloadArguments,
    stack: &Stack,
    from: &str,
    window: &str,
    speed: f64,
    stop: &Stop,
) -> anyhow::Result<ExitCode> {
    let phase = arguments.phase.mul_f64(speed);
    let steps: Vec<String> = arguments.demand.iter().map(ToString::to_string).collect();
    let report = tempfile::NamedTempFile::new().context("cannot create a file for a report")?;
    let load = Load {
        from,
        window,
        drain: None,
        seed: arguments.seed,
        demand_scale: 1.0,
        drivers: Some(arguments.drivers),
        data: None,
        accounts: false,
        extra_arguments: &["--demand-steps", &steps.join(",")],
    };
    load.run(&stack.file(), report.path(), stop).await?;
    let simulator: Value = serde_json::from_slice(&std::fs::read(report.path())?)?;

    terminal::title("hexcab: checking the result; waiting for outstanding events");
    let clock = stack.file().clock.parse::<ClockConfig>()?.clock();
    let mut databases = Databases::open(&stack.file().postgres).await?;
    let results = settle(&mut databases, &stack.file(), &clock, SETTLE).await?;
    let mut from: Timestamp = sqlx::query_scalar("SELECT min(created_at) FROM trips")
        .fetch_one(&mut databases.trip)
        .await
        .context("nobody has requested a trip")?;
    let wanted: Vec<u32> = simulated(&simulator, "wanted_by_step");
    let per_minute = |count: i64| count as f64 / arguments.phase.as_secs_f64() * 60.0;
    let mut phases = Vec::new();
    for (&demand, wanted) in arguments.demand.iter().zip(wanted) {
        let counts: Counts = sqlx::query_as(COUNTS)
            .bind(from)
            .bind(from + phase)
            .fetch_one(&mut databases.trip)
            .await
            .context("cannot count the trips of a phase")?;
        phases.push(Phase {
            demand,
            riders_per_min: per_minute(wanted.into()),
            requested_per_min: per_minute(counts.requested),
            completed_per_min: per_minute(counts.completed),
            expired: counts.expired,
            match_s: counts.match_s,
        });
        from += phase;
    }
    summary::print(&results);
    println!("{}", curve::table(&phases));
    let refused: BTreeMap<String, u64> = simulated(&simulator, "requests_refused");
    for (reason, count) in refused {
        println!("{count} riders could not order: {reason}");
    }
    if let Some(peak) = curve::at_peak(&phases) {
        println!("{peak}");
    }
    Ok(super::exit_code(violations(&results) == 0))
}
