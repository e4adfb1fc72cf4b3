//! Runs the checks in steps, and repeats them while events between services are on their way.

use std::{collections::HashSet, time::Duration};

use hexcab_chassis::Clock;
use hexcab_types::Timestamp;
use tokio::time::Instant;

use crate::{
    CheckResult, Databases, SqlCheck, across, credit, history, invoices, messages, money, receipts,
    rows, violations,
};

/// Time between two rounds while events are still outstanding.
const SETTLE_POLL: Duration = Duration::from_millis(500);
/// If the first round takes longer, only the steps with violations are repeated.
const SLOW_ROUND: Duration = Duration::from_secs(30);

/// One or several checks that read the same rows.
#[derive(Clone, Copy)]
pub(crate) enum Step {
    OfTrip(&'static SqlCheck),
    OfPayment(&'static SqlCheck),
    History,
    Deadlines,
    Receipts,
    Invoices,
    Credit,
    Money,
    Events,
    Messages,
}

#[derive(Clone, Copy)]
pub(crate) struct Times {
    /// The time of the city's clock.
    pub now: Timestamp,
    /// A deadline may have passed for this many city seconds.
    pub slack_s: f64,
    /// Events that were written after this time (real time) may still be on their way.
    pub by: Timestamp,
}

impl Step {
    pub(crate) fn all() -> Vec<Self> {
        let mut steps: Vec<Self> = rows::TRIP.iter().map(Self::OfTrip).collect();
        steps.extend([Self::History, Self::Deadlines]);
        steps.extend(rows::MONEY.iter().map(Self::OfPayment));
        steps.extend([Self::Receipts, Self::Invoices, Self::Credit]);
        steps.extend([Self::Money, Self::Events, Self::Messages]);
        steps
    }

    const fn holds_at_rest(self) -> bool {
        match self {
            Self::OfTrip(_)
            | Self::OfPayment(_)
            | Self::History
            | Self::Receipts
            | Self::Credit => true,
            Self::Deadlines | Self::Invoices | Self::Money | Self::Events | Self::Messages => false,
        }
    }

    async fn run(self, databases: &mut Databases, at: Times) -> anyhow::Result<Vec<CheckResult>> {
        match self {
            Self::OfTrip(check) => Ok(vec![check.run(&mut databases.trip).await?]),
            Self::OfPayment(check) => Ok(vec![check.run(&mut databases.payment).await?]),
            Self::History => history::run(&mut databases.trip).await,
            Self::Deadlines => {
                let kept = rows::deadlines_are_kept(&mut databases.trip, at.now, at.slack_s);
                Ok(vec![kept.await?])
            }
            Self::Receipts => receipts::run(&mut databases.payment, at.by).await,
            Self::Invoices => invoices::run(databases, at.now).await,
            Self::Credit => credit::run(&mut databases.payment).await,
            Self::Money => money::run(databases).await,
            Self::Events => across::events(databases, at.by).await,
            Self::Messages => messages::run(databases).await,
        }
    }
}

pub(crate) async fn run_once(
    databases: &mut Databases,
    steps: Vec<Step>,
    at: Times,
) -> anyhow::Result<Vec<CheckResult>> {
    let mut results = Vec::new();
    for step in steps {
        results.push(step.run(databases, at).await?);
    }
    Ok(sorted(results))
}

/// Runs the checks that hold at every moment, for the copy of a city whose services do not run. The
/// others compare services between which an event can have been on its way, or need a clock.
pub async fn run_checks_at_rest(databases: &mut Databases) -> anyhow::Result<Vec<CheckResult>> {
    let never = Times {
        now: Timestamp::UNIX_EPOCH,
        slack_s: 0.0,
        by: Timestamp::UNIX_EPOCH,
    };
    let mut steps = Step::all();
    steps.retain(|step| step.holds_at_rest());
    run_once(databases, steps, never).await
}

/// Repeats the checks until none finds a violation or until `settle` has passed after the first
/// round, because events between services may still be on their way. A busy city always has
/// payments in progress, so if the last round has new findings, they get `settle` to disappear.
///
/// During the first round, `progress` gets the number of finished steps and that of all steps.
pub async fn run_checks(
    databases: &mut Databases,
    clock: &Clock,
    settle: Duration,
    mut progress: impl FnMut(usize, usize),
) -> anyhow::Result<Vec<CheckResult>> {
    let started = Instant::now();
    // Read once. If it moved with each round, a city with rides would always have events on their
    // way.
    let by = Clock::system().now();
    let times = || Times {
        now: clock.now(),
        // A deadline may be late by the sweeper's interval and by the grace period of an acceptance.
        slack_s: 5.0 * clock.speed().max(1.0),
        by,
    };
    let steps = Step::all();
    let mut results = Vec::new();
    for step in &steps {
        results.push(step.run(databases, times()).await?);
        progress(results.len(), steps.len());
    }
    let repeats_all = started.elapsed() < SLOW_ROUND;
    let first = found(&results);
    let deadline = Instant::now() + settle;
    while next_round(&results, deadline).await {
        for (step, of_step) in steps.iter().zip(&mut results) {
            if repeats_all || violations(of_step) > 0 {
                *of_step = step.run(databases, times()).await?;
            }
        }
    }
    if !found(&results).is_subset(&first) {
        let deadline = Instant::now() + settle;
        while next_round(&results, deadline).await {
            for (step, of_step) in steps.iter().zip(&mut results) {
                if violations(of_step) > 0 {
                    let later = step.run(databases, times()).await?;
                    for (result, later) in of_step.iter_mut().zip(later) {
                        keep_lasting(result, later);
                    }
                }
            }
        }
    }
    Ok(sorted(results))
}

/// Returns whether another round is needed and allowed, when it is due.
async fn next_round(by_step: &[Vec<CheckResult>], deadline: Instant) -> bool {
    let is_due = by_step.iter().any(|of_step| violations(of_step) > 0) && Instant::now() < deadline;
    if is_due {
        tokio::time::sleep(SETTLE_POLL).await;
    }
    is_due
}

/// The check and the id of each finding.
fn found(by_step: &[Vec<CheckResult>]) -> HashSet<(&'static str, String)> {
    let results = by_step.iter().flatten();
    results
        .flat_map(|result| {
            result
                .findings
                .iter()
                .map(|it| (result.name, it.id.clone()))
        })
        .collect()
}

/// Keeps the findings that a later round has, too. A list that was cut off clears nothing.
fn keep_lasting(result: &mut CheckResult, mut later: CheckResult) {
    let is_complete = |result: &CheckResult| result.findings.len() == result.violations;
    if !is_complete(result) {
        *result = later;
    } else if is_complete(&later) {
        let ids: HashSet<&String> = result.findings.iter().map(|it| &it.id).collect();
        later.findings.retain(|it| ids.contains(&it.id));
        later.violations = later.findings.len();
        *result = later;
    }
}

fn sorted(by_step: Vec<Vec<CheckResult>>) -> Vec<CheckResult> {
    let results = by_step.into_iter().flatten();
    let mut results: Vec<CheckResult> = results.map(CheckResult::shortened).collect();
    results.sort_by_key(|result| result.name);
    results
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Finding;

    #[test]
    fn a_finding_is_cleared_only_by_a_complete_list() {
        let result = |ids: std::ops::Range<u32>| {
            let findings = ids.map(|id| Finding {
                id: id.to_string(),
                detail: String::new(),
            });
            CheckResult::new("", "", 0, findings.collect())
        };
        for (earlier, later, lasting) in [
            (0..5, 3..9, 3..5),
            (0..5, 5..9, 0..0),
            (25..27, 0..30, 25..27),
            (0..30, 25..27, 25..27),
        ] {
            let mut kept = result(earlier);
            keep_lasting(&mut kept, result(later));
            assert_eq!(kept, result(lasting));
        }
    }
}
