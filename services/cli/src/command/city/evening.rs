//! Simulates an evening: starts a city, runs the simulator, waits for outstanding events, checks
//! the invariants, and reports.
//!
//! Invariants: the simulator is a separate process that uses only the public API. The city is
//! always stopped at the end. The command fails if an invariant is violated, a ride is not one
//! connected trace, or the simulator fails.

use std::{
    collections::BTreeMap,
    path::Path,
    process::ExitCode,
    time::{Duration, Instant},
};

use anyhow::Context as _;
use hexcab_chassis::ClockConfig;
use hexcab_cities::Profile;
use hexcab_simulator::config::CityDuration;
use hexcab_stack::{
    Options, Stack, load::Load, open_files, rules, settings::settings_for_accounts, stop::Stop,
    terminal,
};
use hexcab_verify::{CheckResult, Databases, funnel, rides, summary};

use super::{next_steps, result, settle::settle};
use crate::{
    cli::{EveningArguments, UpArguments},
    command::{self, up},
    report::{Report, SCHEMA, simulated, write_json},
};

/// Default speed of the city's clock, in city seconds per real second.
pub const DEFAULT_SPEED: f64 = 20.0;
/// Default start time: a Friday evening in San Francisco that both the recorded data and the
/// built-in profile cover.
pub const DEFAULT_FROM: &str = "2008-05-30T17:00";
/// The city's clock starts this much real time before the evening, so that all services are ready
/// when it begins.
const HEAD_START: Duration = Duration::from_secs(10);
/// The longest time to wait for the last spans.
const TRACES_TIMEOUT: Duration = Duration::from_secs(20);

/// Runs the evening.
///
/// # Errors
/// Fails when the city does not start, the simulator fails, or the databases cannot be read.
pub async fn run(arguments: EveningArguments, stop: Stop) -> anyhow::Result<ExitCode> {
    let started = Instant::now();
    let speed = arguments.up.speed.unwrap_or(DEFAULT_SPEED);
    let needed = || open_files::gateways_needed(arguments.drivers.unwrap_or_default());
    let options = Options {
        gateways: arguments.gateways.unwrap_or_else(needed),
        ..city_options(&arguments.up, speed)?
    };
    let from = local_start(&options)?;
    let stack = Stack::start(options, &stop).await?;
    let result = evening(&arguments, &stack, &from, speed, started, &stop).await;
    if arguments.stay && result.is_ok() && !stop.is_cancelled() {
        stack.fix_clock()?;
        print_ready_lines(&stack).await;
        terminal::title("hexcab: the city keeps running; press Ctrl-C to stop it");
        stop.cancelled().await;
    }
    stack.stop().await;
    result
}

/// Simulator arguments that make people behave as in `hexcab evaluate`. The time to answer an offer
/// is the only difference; `hexcab evaluate --answer 1..6` uses the same time.
const AS_EVALUATED: [&str; 17] = [
    "--accept-rate",
    "1",
    "--decline-rate",
    "0",
    "--ignore-rate",
    "0",
    "--follow",
    "1",
    "--cancel-rate",
    "0",
    "--late-rate",
    "0",
    "--no-show-rate",
    "0",
    "--cash-rate",
    "0",
    "--market",
];

/// Returns the options of a city for simulated people, whose clock starts [`HEAD_START`] before the
/// evening.
///
/// # Errors
/// Fails when an argument cannot be used, or when the city has no profile for the simulation.
pub fn city_options(arguments: &UpArguments, speed: f64) -> anyhow::Result<Options> {
    let options = up::options(arguments, speed, Some(DEFAULT_FROM))?;
    Profile::load(&options.city).with_context(|| format!("--city {}", options.city))?;
    let head_start = chrono::TimeDelta::from_std(HEAD_START.mul_f64(speed))?;
    let start = options.clock.clock().now() - head_start;
    Ok(Options {
        clock: ClockConfig::starting_now(start, speed)?,
        // The user's own settings come last, so that they count.
        settings: [settings_for_accounts(), options.settings].concat(),
        keeps_pace: true,
        ..options
    })
}

/// The start of the evening as the simulator takes it, in the city's time zone.
///
/// # Errors
/// Fails when the city's rules cannot be read.
pub fn local_start(options: &Options) -> anyhow::Result<String> {
    let city = rules::load(&options.city, options.dir.as_deref())?.city;
    let from = options.from.context("an evening has a start time")?;
    let local = from.with_timezone(&city.time_zone);
    Ok(local.format("%Y-%m-%dT%H:%M:%S").to_string())
}

/// The length of a simulation that takes this much real time, as the simulator takes it.
///
/// # Errors
/// Fails when the simulator would refuse it. `flags` names what the length follows from.
pub fn city_window(flags: &str, real: Duration, speed: f64) -> anyhow::Result<String> {
    let window = format!("{}s", real.mul_f64(speed).as_secs());
    window
        .parse::<CityDuration>()
        .with_context(|| format!("{flags} and --speed give {window} of city time"))?;
    Ok(window)
}

async fn evening(
    arguments: &EveningArguments,
    stack: &Stack,
    from: &str,
    speed: f64,
    started: Instant,
    stop: &Stop,
) -> anyhow::Result<ExitCode> {
    let simulator_report = tempfile::NamedTempFile::new()
        .context("cannot create a file for the simulator's report")?;
    let follow = arguments.follow.map(|share| share.to_string());
    let extra_arguments: Vec<&str> = follow
        .iter()
        .flat_map(|share| ["--follow", share.as_str()])
        .chain(
            arguments
                .as_evaluated
                .then_some(AS_EVALUATED)
                .into_iter()
                .flatten(),
        )
        .collect();
    let load = Load {
        from,
        window: &arguments.window,
        drain: None,
        seed: arguments.seed,
        demand_scale: arguments.demand_scale,
        drivers: arguments.drivers,
        data: arguments.up.data.clone(),
        accounts: !arguments.no_accounts,
        extra_arguments: &extra_arguments,
    };
    load.run(&stack.file(), simulator_report.path(), stop)
        .await?;
    let checked = check(arguments, stack, simulator_report.path(), speed, started);
    // The future is large; boxing it keeps the stack small.
    stop.or("all checks were done", Box::pin(checked)).await
}

/// Waits for outstanding events, then counts, checks and reports.
async fn check(
    arguments: &EveningArguments,
    stack: &Stack,
    simulator_report: &Path,
    speed: f64,
    started: Instant,
) -> anyhow::Result<ExitCode> {
    let mut databases = Databases::open(&stack.file().postgres).await?;
    terminal::title("hexcab: checking the result; waiting for outstanding events");
    let clock: ClockConfig = stack.file().clock.parse()?;
    let results = settle(
        &mut databases,
        &stack.file(),
        &clock.clock(),
        arguments.settle,
    )
    .await?;
    let traces =
        rides::check_traces(&mut databases.trip, &stack.trace_index(), TRACES_TIMEOUT).await?;
    let simulator = std::fs::read(simulator_report)
        .ok()
        .and_then(|text| serde_json::from_slice(&text).ok())
        .unwrap_or_default();
    let report = Report {
        schema: SCHEMA,
        city: stack.file().city,
        from: arguments
            .up
            .from
            .clone()
            .unwrap_or_else(|| DEFAULT_FROM.to_owned()),
        window: arguments.window.clone(),
        speed,
        seed: arguments.seed,
        took_s: started.elapsed().as_secs_f64(),
        funnel: funnel::count(&mut databases).await?,
        suggestions: simulated(&simulator, "suggestions"),
        driven_km: simulated(&simulator, "driven_km"),
        traces,
        verify: summary::CheckSummary::new(&results),
        restarts: restarts(stack),
        simulator,
    };
    print(&report, &results);
    if let Some(file) = &arguments.report {
        write_json(file, &report)?;
        terminal::step(format_args!("wrote the report to {}", file.display()));
    }
    if !arguments.stay {
        println!("\n{}\n", next_steps::after_stop());
    }
    Ok(command::exit_code(succeeded(&report)))
}

/// A killed process loses its last spans, so traces may have gaps after a restart, but only then.
fn succeeded(report: &Report) -> bool {
    let whole = report.traces.connected == report.traces.rides || !report.restarts.is_empty();
    report.verify.violations == 0 && whole && simulator_failures(report).is_empty()
}

/// Failures of the simulator itself. They take riders or drivers away, and so falsify the figures.
fn simulator_failures(report: &Report) -> Vec<String> {
    simulated::<BTreeMap<String, u64>>(&report.simulator, "errors")
        .keys()
        .filter_map(|error| error.strip_prefix("simulator: "))
        .map(str::to_owned)
        .collect()
}

fn print(report: &Report, results: &[CheckResult]) {
    println!("\n{}", result::text(report));
    summary::print_violations(results);
    let traces = &report.traces;
    if traces.connected < traces.rides {
        terminal::warn(format_args!(
            "{} of {} rides are not one connected trace, for example:",
            traces.rides - traces.connected,
            traces.rides
        ));
    }
    for ride in &traces.broken {
        terminal::warn(ride);
    }
    for failure in simulator_failures(report) {
        terminal::warn(format_args!(
            "a part of the simulator failed ({failure}), so riders or drivers are missing from these figures; its output above says why"
        ));
    }
}

fn restarts(stack: &Stack) -> BTreeMap<String, u32> {
    stack
        .restarts()
        .into_iter()
        .filter(|(_, restarts)| *restarts > 0)
        .collect()
}

async fn print_ready_lines(stack: &Stack) {
    match next_steps::ready_lines(&stack.file()).await {
        Ok(lines) => println!("{lines}"),
        Err(error) => terminal::warn(format_args!("{error:#}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_of_the_simulator_fails_the_evening_and_a_retried_call_does_not() {
        let with_error = |error: &str| Report {
            simulator: serde_json::json!({"errors": {error: 1}}),
            ..Report::default()
        };
        assert!(succeeded(&with_error("driver.connect: CONNECT")));
        assert!(!succeeded(&with_error("simulator: PROCESS_ENDED")));
    }

    #[test]
    fn a_violation_or_a_disconnected_trace_fails_the_evening() {
        let mut report = Report::default();
        assert!(succeeded(&report));
        report.traces.rides = 1;
        assert!(!succeeded(&report));
        report.restarts.insert("trip".into(), 1);
        assert!(succeeded(&report));
        report.restarts.clear();
        report.traces.connected = 1;
        assert!(succeeded(&report));
        report.verify.violations = 1;
        assert!(!succeeded(&report));
    }
}
