//! The result of a run with faults, as JSON. [`tables`] shows it as text.
//!
//! A run passes when at least one ride was completed, the city recovered in time, a scheduled crash
//! point was reached, no ride is still open, no invariant is violated, and every message arrived
//! once and in order.

mod tables;

use std::{collections::BTreeMap, fmt::Display, path::Path};

use anyhow::{Context as _, ensure};
use hexcab_verify::{funnel::Funnel, rides::Traces, summary::CheckSummary};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{execution::ExecutedFault, office::OfficeReport, phones::Notified, schedule::Schedule};

/// The version of the format. It changes when a field is removed or changes its meaning.
pub const SCHEMA: u32 = 1;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Report {
    /// The version of the format, [`SCHEMA`].
    pub schema: u32,
    pub passed: bool,
    /// The reasons why the run failed.
    pub complaints: Vec<String>,
    /// The random seed, with which the run can be repeated.
    pub seed: u64,
    /// The commit of the source code, if it is known.
    pub commit: String,
    /// The kind of stores: `embedded` or `local`.
    pub stack: String,
    /// The speed of the city's clock, in city seconds per real second.
    pub speed: f64,
    /// How long faults were injected, in real seconds.
    pub for_s: f64,
    /// How long the whole run took, in real seconds.
    pub took_s: f64,
    /// The number of rides by result.
    pub rides: Rides,
    /// The number of injected faults by kind.
    pub faults: BTreeMap<String, usize>,
    /// The number of planned faults that could not be injected.
    pub missed: usize,
    pub points_reached: Vec<String>,
    /// The scheduled crash points that were not reached.
    pub points_missed: Vec<String>,
    /// The crash points for which the run was too short.
    pub points_left_out: Vec<String>,
    /// The number of restarts of each process that crashed.
    pub restarts: BTreeMap<String, u32>,
    /// How long the city needed to complete the open work after the last fault, or null if it did
    /// not complete it in time.
    pub convergence_s: Option<f64>,
    /// The remaining work at the end of that time.
    pub left: BTreeMap<String, usize>,
    /// Events that a consumer could not process.
    pub dead_letters: Vec<String>,
    pub verify: CheckSummary,
    /// How many rides are one connected trace. This does not affect the result, because a killed
    /// process loses its last spans.
    pub traces: Traces,
    /// What phones and a webhook got.
    #[serde(default)]
    pub notified: Notified,
    #[serde(default)]
    pub office: OfficeReport,
    /// All faults in the order in which they started.
    pub schedule: Vec<ExecutedFault>,
    /// The simulator's own report, or null when there is none.
    pub simulator: Value,
}

/// The number of rides by result, from the database.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rides {
    pub requested: i64,
    pub completed: i64,
    pub cancelled: i64,
    /// Requests for which no driver was found in time.
    pub expired: i64,
    pub open: i64,
    pub captured_minor: i64,
    pub currency: String,
}

impl Rides {
    pub fn new(funnel: Funnel) -> Self {
        Self {
            requested: funnel.requests,
            completed: funnel.completed,
            cancelled: funnel.cancelled,
            expired: funnel.expired,
            open: funnel.in_progress,
            captured_minor: funnel.money.captured_minor,
            currency: funnel.money.currency,
        }
    }
}

impl Report {
    pub fn of_faults(schedule: &Schedule, executed: Vec<ExecutedFault>) -> Self {
        let mut faults = BTreeMap::new();
        for injected in executed.iter().filter(|fault| fault.injected) {
            *faults.entry(injected.fault.clone()).or_default() += 1;
        }
        let points = |reached: bool| {
            let mut names: Vec<String> = executed
                .iter()
                .filter(|fault| fault.injected == reached)
                .filter_map(|fault| fault.point.clone())
                .collect();
            names.sort();
            names
        };
        Self {
            schema: SCHEMA,
            seed: schedule.seed,
            commit: commit(),
            for_s: schedule.length.as_secs_f64(),
            faults,
            missed: executed.iter().filter(|fault| !fault.injected).count(),
            points_reached: points(true),
            points_missed: points(false),
            points_left_out: schedule.left_out.clone(),
            schedule: executed,
            ..Self::default()
        }
    }

    /// Decides whether the run passed.
    pub fn judged(mut self) -> Self {
        self.complaints = self.failures();
        self.passed = self.complaints.is_empty();
        self
    }

    fn failures(&self) -> Vec<String> {
        let mut complaints = self.notified.problems.clone();
        complaints.extend_from_slice(&self.office.problems);
        if self.notified.messages == 0 {
            complaints.push("no phone got a message".to_owned());
        }
        if self.verify.violations > 0 {
            complaints.push(format!(
                "{} violations in the checks {}",
                self.verify.violations,
                self.verify.failed.join(", ")
            ));
        }
        if self.convergence_s.is_none() {
            let left = listed(&self.left);
            complaints.push(format!(
                "the city did not recover in time; remaining: {left}"
            ));
        }
        // A crash point that was not reached in this run can be reached with another seed. The run
        // fails only if it reached none of them.
        if self.points_reached.is_empty() && !self.points_missed.is_empty() {
            let missed = self.points_missed.join(", ");
            complaints.push(format!(
                "none of the scheduled crash points was reached: {missed}"
            ));
        }
        if !self.dead_letters.is_empty() {
            let count = self.dead_letters.len();
            complaints.push(format!(
                "{count} dead letters, although all events were valid"
            ));
        }
        if self.rides.completed == 0 {
            complaints.push("no ride was completed, so the run tests nothing".to_owned());
        }
        if self.rides.open > 0 {
            complaints.push(format!("{} rides are still open", self.rides.open));
        }
        complaints
    }

    /// The number of riders who gave up without a trip. Only the simulator knows them.
    pub(crate) fn riders_without_trip(&self) -> u64 {
        let by_reason = self.simulator["requests_refused"].as_object();
        by_reason.map_or(0, |counts| counts.values().filter_map(Value::as_u64).sum())
    }

    /// The share of completed rides among all riders, including those who could not order.
    pub(crate) fn served_percent(&self) -> u64 {
        // The database also has the office's bookings, most of which are cancelled on purpose.
        let count = |name: &str, of_all: i64| {
            self.simulator[name]
                .as_u64()
                .unwrap_or(of_all.unsigned_abs())
        };
        let riders = count("requests", self.rides.requested) + self.riders_without_trip();
        count("completed", self.rides.completed) * 100 / riders.max(1)
    }

    /// Writes the report as JSON.
    ///
    /// # Errors
    /// Fails when the file cannot be written.
    pub fn write(&self, file: &Path) -> anyhow::Result<()> {
        std::fs::write(file, serde_json::to_string_pretty(self)?)
            .with_context(|| format!("--report {}", file.display()))
    }

    /// Reads a report from a file.
    ///
    /// # Errors
    /// Fails when the file cannot be read or has another format version.
    pub fn read(file: &Path) -> anyhow::Result<Self> {
        let read = || -> anyhow::Result<Self> {
            let report: Self = serde_json::from_str(&std::fs::read_to_string(file)?)?;
            ensure!(
                report.schema == SCHEMA,
                "the format version is {}, but this hexcab reads only {SCHEMA}",
                report.schema
            );
            Ok(report)
        };
        read().with_context(|| format!("cannot read the report {}", file.display()))
    }
}

/// Writes counts as a text, such as `2 trip, 1 payment`.
fn listed(counts: &BTreeMap<String, impl Display>) -> String {
    counts
        .iter()
        .map(|(what, count)| format!("{count} {what}"))
        .collect::<Vec<_>>()
        .join(", ")
}

/// Returns the commit from which this binary was built, or the commit of the source folder around
/// it. A `+` marks uncommitted changes.
pub fn commit() -> String {
    if let Some(built) = option_env!("HEXCAB_COMMIT") {
        return built.to_owned();
    }
    let git = |arguments: &[&str]| {
        let own = std::env::current_exe().ok()?;
        let output = std::process::Command::new("git")
            .arg("-C")
            .arg(own.parent()?)
            .args(arguments)
            .output()
            .ok()?;
        let text = String::from_utf8(output.stdout).ok()?;
        output.status.success().then(|| text.trim().to_owned())
    };
    let changed = git(&["status", "--porcelain", "--untracked-files=no"]);
    let mark = if changed.is_some_and(|changed| !changed.is_empty()) {
        "+"
    } else {
        ""
    };
    git(&["rev-parse", "--short=12", "HEAD"])
        .map_or_else(|| "unknown".to_owned(), |commit| format!("{commit}{mark}"))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::schedule::Targets;

    fn good() -> Report {
        let schedule = Schedule::new(1, Duration::from_secs(60), &Targets::default());
        let injected = ExecutedFault {
            at_s: 5.0,
            fault: "crash point".into(),
            target: "trip at trip.committed, arrival 1".into(),
            lasted_s: 10.0,
            injected: true,
            observed: "the process exited there".into(),
            point: Some("trip.committed".into()),
        };
        Report {
            rides: Rides {
                completed: 10,
                ..Rides::default()
            },
            convergence_s: Some(3.0),
            notified: Notified {
                messages: 9,
                ..Notified::default()
            },
            ..Report::of_faults(&schedule, vec![injected])
        }
        .judged()
    }

    #[test]
    fn a_run_without_failures_passes() {
        let report = good();
        assert!(report.passed, "{:?}", report.complaints);
        assert_eq!(report.points_reached, ["trip.committed"]);
        assert_eq!(report.faults["crash point"], 1);
    }

    #[test]
    fn one_missed_crash_point_does_not_fail_a_run() {
        let mut report = good();
        report.points_missed.push("payment.refund.claimed".into());
        assert!(report.failures().is_empty());
    }

    #[test]
    fn each_condition_fails_a_run_when_it_is_not_met() {
        type BreakReport = fn(&mut Report);
        let broken: [(&str, BreakReport); 8] = [
            ("no phone", |report| report.notified.messages = 0),
            ("riders/1", |report| {
                let problem = "riders/1 got 1 of 2 messages".to_owned();
                report.notified.problems.push(problem);
            }),
            ("violations", |report| report.verify.violations = 1),
            ("did not recover", |report| report.convergence_s = None),
            ("none of the scheduled crash points", |report| {
                report.points_missed.append(&mut report.points_reached)
            }),
            ("dead letters", |report| {
                report.dead_letters.push("x".into())
            }),
            ("tests nothing", |report| report.rides.completed = 0),
            ("still open", |report| report.rides.open = 1),
        ];
        for (failure, break_report) in broken {
            let mut report = good();
            break_report(&mut report);
            let complaints = report.failures();
            assert!(
                complaints.len() == 1 && complaints[0].contains(failure),
                "{failure}: {complaints:?}"
            );
        }
    }

    #[test]
    fn a_fault_that_was_not_injected_is_not_counted() {
        let schedule = Schedule::new(1, Duration::from_secs(60), &Targets::default());
        let mut report = good();
        report.schedule[0].injected = false;
        let again = Report::of_faults(&schedule, report.schedule);
        assert!(again.faults.is_empty() && again.missed == 1);
        assert_eq!(again.points_missed, ["trip.committed"]);
    }
}
