//! Waits until all events between services have arrived, and publishes events again if the broker
//! lost some.
//!
//! The embedded broker keeps about 5 MB per partition. A consumer that falls further behind misses
//! events. Publishing the outboxes again, as `hexcab events republish` does, fills this gap;
//! consumers ignore events that they have already processed. Invariant: events are published again
//! only when deliveries are missing and their number has stopped decreasing, and at most
//! [`MAX_REPUBLISHES`] times. Everything that is still wrong afterwards is reported as a violation.

use std::time::Duration;

use anyhow::Context as _;
use hexcab_chassis::Clock;
use hexcab_stack::{folder::CityFile, outboxes, terminal};
use hexcab_types::Timestamp;
use hexcab_verify::{CheckResult, Databases, across, run_checks, violations};
use tokio::time::Instant;

/// Time without progress after which events are published again.
const NO_PROGRESS_TIME: Duration = Duration::from_secs(10);
/// How often events are published again at most.
const MAX_REPUBLISHES: u32 = 2;
/// Name prefixes of the checks that fail when an event did not arrive.
const DELIVERY_CHECKS: [&str; 2] = ["events ", "holds"];

/// Repeats the checks until they find nothing, or until `timeout` has passed since the start or
/// since the last republishing.
pub async fn settle(
    databases: &mut Databases,
    city: &CityFile,
    clock: &Clock,
    timeout: Duration,
) -> anyhow::Result<Vec<CheckResult>> {
    let mut results = run_checks(databases, clock, Duration::ZERO, |_, _| {}).await?;
    let mut deliveries = Deliveries::new(undelivered(&results));
    let mut deadline = Instant::now() + timeout;
    // With a short timeout the steps are shorter too, so that there is time to publish events
    // again.
    let step = NO_PROGRESS_TIME.min(timeout / 2);
    while violations(&results) > 0 && Instant::now() < deadline {
        results = run_checks(databases, clock, step, |_, _| {}).await?;
        if deliveries.need_republishing(undelivered(&results)) {
            republish(databases, city, undelivered(&results)).await?;
            deadline = Instant::now() + timeout;
        }
    }
    Ok(results)
}

async fn republish(
    databases: &mut Databases,
    city: &CityFile,
    missing: usize,
) -> anyhow::Result<()> {
    // All events of a long run would not fit into the broker, which would delete them again.
    let since = across::oldest_undelivered(databases).await?;
    let sent = outboxes::republish(&city.postgres, since.unwrap_or(Timestamp::UNIX_EPOCH))
        .await
        .context("cannot publish the outboxes again")?;
    terminal::warn(format_args!(
        "{missing} events or holds did not arrive (the embedded broker keeps only 5 MB per partition); \
         published events again: {}",
        outboxes::summary(&sent)
    ));
    Ok(())
}

fn undelivered(results: &[CheckResult]) -> usize {
    results
        .iter()
        .filter(|result| {
            DELIVERY_CHECKS
                .iter()
                .any(|name| result.name.starts_with(name))
        })
        .map(|result| result.violations)
        .sum()
}

/// Tracks whether the number of missing deliveries decreases.
#[derive(Debug)]
struct Deliveries {
    missing: usize,
    republishes: u32,
}

impl Deliveries {
    fn new(missing: usize) -> Self {
        Self {
            missing,
            republishes: 0,
        }
    }

    /// Returns true when events must be published again: at least as many are missing as in the
    /// previous step.
    fn need_republishing(&mut self, missing: usize) -> bool {
        let before = std::mem::replace(&mut self.missing, missing);
        let republish = missing > 0 && missing >= before && self.republishes < MAX_REPUBLISHES;
        self.republishes += u32::from(republish);
        republish
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(name: &'static str, violations: usize) -> CheckResult {
        CheckResult {
            violations,
            ..CheckResult::new(name, "", 10, Vec::new())
        }
    }

    #[test]
    fn only_delivery_checks_count_as_undelivered() {
        let results = [
            found("events trip→payment", 3),
            found("holds", 2),
            found("ledger sum", 40),
        ];
        assert_eq!(undelivered(&results), 5);
    }

    #[test]
    fn events_are_published_again_when_deliveries_make_no_progress_but_at_most_twice() {
        let mut deliveries = Deliveries::new(10);
        let counts = [7, 7, 3, 3, 3];
        let republished = counts.map(|missing| deliveries.need_republishing(missing));
        assert_eq!(republished, [false, true, false, true, false]);
        assert!(
            !Deliveries::new(0).need_republishing(0),
            "no delivery is missing; another check fails"
        );
    }
}
