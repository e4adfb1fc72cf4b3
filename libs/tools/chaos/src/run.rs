//! Runs a city with simulated riders and injected faults, and checks whether it recovers.
//!
//! The steps of a run: start the simulator, inject the planned faults, remove them all, wait until
//! the city has completed the older work, let the open rides end, and check the invariants.
//!
//! Invariants: faults are removed and the city is stopped whatever happens. The same seed, length
//! and build give the same schedule.

use std::{
    path::{Path, PathBuf},
    process::ExitCode,
    time::{Duration, Instant},
};

use anyhow::{Context as _, ensure};
use clap::Args;
use hexcab_chassis::{ClockConfig, crash};
use hexcab_events::dead_letters;
use hexcab_pg::embedded::Durability;
use hexcab_stack::{
    Options, Stack, load::Load, services, settings::duration, stop::Stop, terminal,
};
use hexcab_verify::{
    Databases, funnel, rides, run_checks,
    summary::{self, CheckSummary},
};

use crate::{
    backlog::{self, Recovery},
    execution::{self, ExecutedFault},
    inject,
    office::{Office, OfficeReport},
    phones::{Notified, Phones},
    points::POINTS,
    report::{Report, Rides, commit},
    schedule::{Schedule, Targets},
};

/// How long open rides may continue after the recovery, in city time. A ride that started late may
/// take long.
const DRAIN_TIME: Duration = Duration::from_secs(2 * 3_600);
/// The longest time to wait for spans. Killed processes never send their last ones.
const TRACES_TIMEOUT: Duration = Duration::from_secs(2);
/// Phones and webhooks get `--converge-within` to receive everything after the last ride, but at
/// least this time. A delivery whose answer was lost is repeated after half a minute.
const NOTIFIED_TIMEOUT_MIN: Duration = Duration::from_secs(90);
/// A shorter run has no time for a fault and the recovery.
const MIN_LENGTH: Duration = Duration::from_secs(20);

/// Arguments of a run with faults.
#[derive(Debug, Clone, Args)]
pub struct RunArguments {
    /// Random seed for the faults and for the riders' requests. The same seed and length give the
    /// same schedule of faults
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u64,
    /// How long faults are injected, in real time (unlike `hexcab city --for`), such as 90s or 10m.
    /// Starting the city and completing the open rides take some more minutes
    #[arg(long = "for", value_name = "TIME", default_value = "3m", value_parser = duration)]
    pub window: Duration,
    /// How long the city may take to complete the open work after the last fault. Use a higher
    /// value on a busy machine
    #[arg(long, value_name = "TIME", default_value = "60s", value_parser = duration)]
    pub converge_within: Duration,
    /// Number of drivers at the start, at most 200000 [default: the usual number at that hour; with
    /// --data, the recorded shifts]
    #[arg(long, value_name = "N")]
    pub drivers: Option<usize>,
    /// Demand as a multiple of the usual demand, or of the recorded demand with --data, at most 100
    #[arg(long, value_name = "X", default_value_t = 1.0)]
    pub demand_scale: f64,
    /// Write the report as JSON to this file
    #[arg(long, value_name = "FILE")]
    pub report: Option<PathBuf>,
    /// Run this schedule, which --plan wrote and which you may have edited. The seed and the length
    /// are taken from it
    #[arg(long, value_name = "FILE", conflicts_with_all = ["seed", "window"])]
    pub schedule: Option<PathBuf>,
    /// Write the schedule as JSON to this file before the run, so that you can edit or repeat it
    #[arg(long, value_name = "FILE")]
    pub plan: Option<PathBuf>,
}

/// Runs the city with faults. `from` is the start time of the simulated evening in the city's time
/// zone. A run that fails has the exit code 1.
///
/// # Errors
/// Fails when the build has no crash points, the city does not start, or its databases cannot be
/// read at the end.
pub async fn run(
    arguments: RunArguments,
    city: Options,
    from: &str,
    stop: Stop,
) -> anyhow::Result<ExitCode> {
    let started_at = Instant::now();
    ensure!(
        crash::compiled_in(),
        "this build has no crash points; use `./dev chaos`, or build with \
         `cargo build --bins --features hexcab-chassis/crash-points`"
    );
    ensure!(
        city.durability == Durability::Durable,
        "--no-fsync cannot be used here: a killed Postgres could lose committed data, which the checks would report as violations"
    );
    let edited = arguments
        .schedule
        .as_deref()
        .map(Schedule::read)
        .transpose()?;
    let length = edited.as_ref().map_or(arguments.window, |read| read.length);
    ensure!(
        length >= MIN_LENGTH,
        "--for must be at least {} s",
        MIN_LENGTH.as_secs()
    );
    let speed = city.clock.clock().speed();
    let data = city.data.clone();
    // The user's own settings come last, so that they take precedence.
    let mut settings = HOLD_INCREASES
        .map(|setting| setting.parse().expect("these settings are valid"))
        .to_vec();
    settings.extend(city.settings.iter().cloned());
    let city = Options {
        faults: true,
        settings,
        ..city
    };
    let stack = Stack::start(city, &stop).await?;
    let schedule =
        edited.unwrap_or_else(|| Schedule::new(arguments.seed, length, &targets(&stack)));
    announce(&schedule);
    if let Some(file) = &arguments.plan {
        schedule.write(file)?;
    }
    let run = Run {
        arguments: &arguments,
        schedule: &schedule,
        stack: &stack,
        from,
        data,
        speed,
        started_at,
        stop: &stop,
    };
    // The future is large; boxing it keeps the stack small.
    let ended = Box::pin(run.execute()).await;
    stack.stop().await;
    ended
}

/// Returns the possible targets for faults in this city.
fn targets(stack: &Stack) -> Targets {
    Targets {
        nodes: stack.nodes(),
        links: stack.links().all(),
        clocks: services::Service::ALL.to_vec(),
        processor: PROCESSOR.to_vec(),
        points: POINTS.to_vec(),
    }
}

/// Simulator arguments for more tips, cancellations, late riders and missed offers, so that
/// payments take more steps and deadlines pass.
#[rustfmt::skip]
const EVENTFUL_RIDES: [&str; 12] = [
    "--late-rate", "0.25", "--tip-rate", "0.4", "--cancel-rate", "0.1",
    "--accept-rate", "0.8", "--decline-rate", "0.1", "--ignore-rate", "0.1",
];

/// Settings with which payment increases holds, so that the crash points of this step are reached.
const HOLD_INCREASES: [&str; 2] = [
    "payment.processor.incremental_authorization=true",
    "sandbox.account.incremental_authorization=true",
];

/// The faults that the payment processor's sandbox can simulate.
const PROCESSOR: [&str; 11] = [
    "decline",
    "error_500",
    "error_500_kept",
    "timeout_before",
    "timeout_after",
    "slow",
    "webhook_duplicate",
    "webhook_reorder",
    "webhook_wrong_signature",
    "webhook_stale",
    "webhook_lost",
];

fn announce(schedule: &Schedule) {
    terminal::title(format_args!(
        "hexcab chaos: seed {}, commit {}, {} faults in {} s",
        schedule.seed,
        commit(),
        schedule.faults.len(),
        schedule.length.as_secs_f64()
    ));
    for planned in &schedule.faults {
        let at = planned.at.as_secs_f64();
        let lasts = planned.lasts.as_secs_f64();
        terminal::step(format_args!(
            "plan {at:>6.1} s  {}, {lasts:.1} s",
            planned.fault
        ));
    }
    if !schedule.left_out.is_empty() {
        terminal::warn(format_args!(
            "the run is too short for these crash points: {}",
            schedule.left_out.join(", ")
        ));
    }
}

struct Run<'a> {
    arguments: &'a RunArguments,
    schedule: &'a Schedule,
    stack: &'a Stack,
    from: &'a str,
    data: Option<PathBuf>,
    speed: f64,
    started_at: Instant,
    stop: &'a Stop,
}

struct FaultsResult {
    injected: Vec<ExecutedFault>,
    recovery: Recovery,
}

impl Run<'_> {
    /// Runs the simulator and the faults in parallel, and then checks the city.
    async fn execute(&self) -> anyhow::Result<ExitCode> {
        let simulator_report = tempfile::NamedTempFile::new()
            .context("cannot create a file for the simulator's report")?;
        let phones = Phones::new(self.stack.file()).await?;
        let office = Office::new(self.stack.file())?;
        let work = async {
            let faults = Box::pin(self.inject_all(&office));
            let ((), faults_result) = tokio::try_join!(
                self.simulate(simulator_report.path()),
                self.stop.or("the last fault ended", faults)
            )?;
            terminal::title("hexcab chaos: all rides have ended; checking the result");
            let closing = office.close(self.arguments.converge_within);
            let office = self.stop.or("the office had closed", closing).await?;
            let notified = phones.check(self.arguments.converge_within.max(NOTIFIED_TIMEOUT_MIN));
            let notified = self.stop.or("all messages arrived", notified).await?;
            let checked =
                Box::pin(self.check(faults_result, notified, office, simulator_report.path()));
            self.stop.or("all checks were done", checked).await
        };
        let report = tokio::select! {
            report = Box::pin(work) => report?,
            // The phones stay connected during the checks, because late messages still count.
            never = Box::pin(phones.run()) => match never {},
        };
        Ok(self.print_report(&report))
    }

    /// Runs the simulator. Riders send requests as long as faults are injected, and the open rides
    /// then end.
    async fn simulate(&self, simulator_report: &Path) -> anyhow::Result<()> {
        // The schedule is in real time, and the simulator counts city time.
        let window_s = (self.schedule.length.as_secs_f64() * self.speed).ceil();
        let recovery = self.arguments.converge_within.mul_f64(self.speed);
        let drain = format!("{}s", (recovery + DRAIN_TIME).as_secs());
        let load = Load {
            from: self.from,
            window: &format!("{window_s:.0}s"),
            drain: Some(&drain),
            seed: self.schedule.seed,
            demand_scale: self.arguments.demand_scale,
            drivers: self.arguments.drivers,
            data: self.data.clone(),
            accounts: true,
            extra_arguments: &EVENTFUL_RIDES,
        };
        load.run(&self.stack.file(), simulator_report, self.stop)
            .await
    }

    async fn inject_all(&self, office: &Office) -> anyhow::Result<FaultsResult> {
        let began = tokio::time::Instant::now();
        let end = began + self.schedule.length;
        // An operator may still wait for a response at the end. That must not delay the recovery.
        let (injected, recovery, ..) = tokio::join!(
            execution::execute(self.schedule, self.stack, began),
            self.wait_for_recovery(end),
            tokio::time::timeout_at(end, office.work()),
            tokio::time::timeout_at(end, inject::increases::refuse_some(self.stack)),
        );
        Ok(FaultsResult {
            injected,
            recovery: recovery?,
        })
    }

    async fn wait_for_recovery(&self, end: tokio::time::Instant) -> anyhow::Result<Recovery> {
        tokio::time::sleep_until(end).await;
        let timeout = self.arguments.converge_within;
        terminal::title(format_args!(
            "hexcab chaos: all faults are removed; the city must complete the older work within {} s",
            timeout.as_secs()
        ));
        let clock: ClockConfig = self.stack.file().clock.parse()?;
        let clock = clock.clock();
        let (removed, recovery) = tokio::join!(
            inject::remove_all_faults(self.stack, timeout),
            backlog::wait_for_recovery(self.stack, &clock, timeout)
        );
        removed?;
        let recovery = recovery?;
        match recovery.took {
            Some(took) => terminal::step(format_args!(
                "the city recovered after {:.1} s",
                took.as_secs_f64()
            )),
            None => terminal::warn("the city did not recover in time; waiting for the open rides"),
        }
        Ok(recovery)
    }

    async fn check(
        &self,
        faults_result: FaultsResult,
        notified: Notified,
        office: OfficeReport,
        simulator_report: &Path,
    ) -> anyhow::Result<Report> {
        let file = self.stack.file();
        let clock: ClockConfig = file.clock.parse()?;
        let mut databases = Databases::open(&file.postgres).await?;
        // Events are not published again here. An event that did not arrive by itself is a
        // violation.
        let results = run_checks(
            &mut databases,
            &clock.clock(),
            self.arguments.converge_within,
            |_, _| {},
        )
        .await?;
        summary::print(&results);
        let trace_index = self.stack.trace_index();
        let traces = rides::check_traces(&mut databases.trip, &trace_index, TRACES_TIMEOUT).await?;
        let recovery = faults_result.recovery;
        let simulator = std::fs::read(simulator_report)
            .ok()
            .and_then(|text| serde_json::from_slice(&text).ok());
        let report = Report {
            stack: self.stack.kind().to_owned(),
            speed: self.speed,
            took_s: self.started_at.elapsed().as_secs_f64().round(),
            rides: Rides::new(funnel::count(&mut databases).await?),
            restarts: self.stack.restarts(),
            convergence_s: recovery.took.map(|took| took.as_secs_f64()),
            left: recovery.left,
            dead_letters: dead_letters::summaries(
                &file.brokers_with_password(),
                inject::events::INVALID_SUBJECT,
            )
            .await?,
            verify: CheckSummary::new(&results),
            traces,
            notified,
            office,
            simulator: simulator.unwrap_or_default(),
            ..Report::of_faults(self.schedule, faults_result.injected)
        };
        Ok(report.judged())
    }

    fn print_report(&self, report: &Report) -> ExitCode {
        println!("{}", report.schedule_table());
        println!("{}", report.table());
        for letter in &report.dead_letters {
            println!("dead letter: {letter}");
        }
        for failure in &report.complaints {
            println!("failed: {failure}");
        }
        if let Some(file) = &self.arguments.report {
            match report.write(file) {
                Ok(()) => terminal::step(format_args!("wrote the report to {}", file.display())),
                Err(error) => terminal::warn(format_args!("{error:#}")),
            }
        }
        if report.passed {
            println!("seed {} passed", report.seed);
            return ExitCode::SUCCESS;
        }
        self.stack.keep_folder();
        println!(
            "seed {} FAILED; repeat the run with: hexcab chaos --seed {} --for {:.0}s --speed {}",
            report.seed, report.seed, report.for_s, report.speed
        );
        ExitCode::FAILURE
    }
}
