//! Metrics of pings and searches. They are recorded once per batch and per search, not per ping.
//! docs/reference/metrics.md lists all metrics.

use hexcab_telemetry::metrics::{Counter, Histogram, KeyValue};

use crate::domain::{BatchOutcome, NearbyDriver};

static PINGS: Counter = Counter::new(
    "hexcab.location.pings",
    "{ping}",
    "pings by outcome: accepted, stale (older than a known position), rejected",
);
static AGE: Histogram = Histogram::new(
    "hexcab.location.nearby.age",
    "s",
    "age of the oldest position in a search result",
);

pub fn record_batch(outcome: &BatchOutcome, rejected: usize) {
    for (label, count) in [
        ("accepted", u64::from(outcome.accepted)),
        ("stale", u64::from(outcome.stale)),
        ("rejected", rejected as u64),
    ] {
        if count > 0 {
            PINGS.add(count, &[KeyValue::new("outcome", label)]);
        }
    }
}

/// Records the age of the oldest position in a search result.
pub fn record_search(answers: &[NearbyDriver]) {
    let oldest = answers.iter().map(|answer| answer.age_ms).max();
    if let Some(oldest) = oldest {
        AGE.record(oldest as f64 / 1_000.0, &[]);
    }
}
