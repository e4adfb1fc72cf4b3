//! The metrics of the store connection. docs/reference/metrics.md lists all metrics.

use hexcab_telemetry::metrics::{Counter, Gauge};

/// Counts reads and writes that failed or timed out.
pub static STORE_FAILURES: Counter = Counter::new(
    "hexcab.location.store.failures",
    "{failure}",
    "requests to the store that failed or timed out",
);
/// Counts cells that a query needed and that were not read, because too many are active.
pub static STORE_SKIPPED_CELLS: Counter = Counter::new(
    "hexcab.location.store.skipped_cells",
    "{cell}",
    "H3 cells outside of the cities that were not read from the store, because too many are active",
);
/// Seconds since the store became unavailable; 0 while it works.
pub static STORE_AWAY: Gauge = Gauge::new(
    "hexcab.location.store.away",
    "s",
    "time since the store became unavailable; 0 while it works",
);
