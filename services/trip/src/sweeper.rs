//! Executes the commands of deadlines that have passed, so that no trip stays in a state forever
//! (I9).
//!
//! The deadlines are stored in the trips' rows, so a crash does not lose them. Several replicas can
//! sweep at the same time: each trip is a transaction of its own, and a trip that is locked is
//! skipped. The city's clock says what is due, and how often to poll.
//!
//! If a command fails, its trip is retried after a delay that grows with each failure, so that it
//! does not block other trips. A trip that waits, because the driver who promised it still has
//! another one, is retried every few seconds.

use std::{collections::HashMap, time::Duration};

use backon::{BackoffBuilder as _, ExponentialBackoff, ExponentialBuilder};
use hexcab_chassis::{Clock, crash};
use hexcab_types::TripId;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::Instrument as _;

use crate::store::{DueTrip, ExecuteError, TripStore};

/// The time between two polls, by the city's clock, and its limits by the machine's clock.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const POLL_INTERVAL_MIN: Duration = Duration::from_millis(50);
const POLL_INTERVAL_MAX: Duration = Duration::from_millis(500);
/// The time to wait after the query for due trips failed, by the machine's clock.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// The maximum number of trips in one sweep.
const BATCH_MAX: u32 = 64;
/// The delay before a failed trip is retried, by the machine's clock. It doubles with each failure.
const BACKOFF: ExponentialBuilder = ExponentialBuilder::new()
    .with_min_delay(Duration::from_millis(100))
    .with_max_delay(BACKOFF_MAX)
    .without_max_times();
/// The maximum delay. A trip that does not fail again within this time after its last delay starts
/// with the minimum again.
const BACKOFF_MAX: Duration = Duration::from_secs(30);
/// The maximum delay of a trip that did not fail, but waits until its promised driver has no other
/// trip, or until another transaction has unlocked it. `hexcab verify` reports deadlines that are
/// missed by five seconds.
const WAIT_MAX: Duration = Duration::from_secs(3);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SweepResult {
    /// How many trips were due and not delayed.
    pub due: usize,
    /// How many of them were changed.
    pub executed: usize,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Attempt {
    Executed,
    /// Nothing changed: the trip waits, or is locked.
    Waits,
    Failed,
}

/// A trip that failed or waits.
struct Delayed {
    until: Instant,
    delays: ExponentialBackoff,
}

/// Finds trips that are due, and delays those that fail.
pub struct Sweeper {
    trips: TripStore,
    delayed: HashMap<TripId, Delayed>,
}

/// Sweeps until shutdown. Failures are logged and retried.
pub async fn run(
    trips: TripStore,
    clock: Clock,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let mut sweeper = Sweeper::new(trips);
    loop {
        let swept = sweeper.sweep(Instant::now()).await;
        if let Err(error) = &swept {
            tracing::warn!(%error, "cannot read the due trips; the sweeper retries");
        }
        tokio::select! {
            () = tokio::time::sleep(pause(&swept, &clock)) => {}
            () = shutdown.cancelled() => return Ok(()),
        }
    }
}

/// The time until the next sweep.
pub fn pause(swept: &Result<SweepResult, ExecuteError>, clock: &Clock) -> Duration {
    match swept {
        // More trips are probably due. Without `executed`, a full batch that only fails would be
        // followed by the next one without a pause.
        Ok(swept) if swept.due >= BATCH_MAX as usize && swept.executed > 0 => Duration::ZERO,
        Ok(_) => clock
            .to_real(POLL_INTERVAL)
            .clamp(POLL_INTERVAL_MIN, POLL_INTERVAL_MAX),
        Err(_) => RETRY_INTERVAL,
    }
}

impl Sweeper {
    pub fn new(trips: TripStore) -> Self {
        Self {
            trips,
            delayed: HashMap::new(),
        }
    }

    /// Executes the deadlines of one batch of trips. `now` is the machine's time.
    ///
    /// # Errors
    /// Returns an error if the query for due trips fails. If a single trip fails, it is logged and
    /// delayed.
    pub async fn sweep(&mut self, now: Instant) -> Result<SweepResult, ExecuteError> {
        self.delayed
            .retain(|_, delayed| delayed.until + BACKOFF_MAX > now);
        // The query leaves them out. They are the longest overdue, and would fill every batch.
        let waiting: Vec<TripId> = self
            .delayed
            .iter()
            .filter(|(_, delayed)| delayed.until > now)
            .map(|(trip, _)| *trip)
            .collect();
        let due = self.trips.due(BATCH_MAX, &waiting).await?;
        let mut executed = 0;
        for due_trip in &due {
            crash::point("trip.sweep.due");
            match execute_deadline(&self.trips, due_trip).await {
                Attempt::Executed => {
                    crash::point("trip.sweep.carried_out");
                    self.delayed.remove(&due_trip.trip);
                    executed += 1;
                }
                Attempt::Waits => self.back_off(due_trip.trip, now, WAIT_MAX),
                Attempt::Failed => self.back_off(due_trip.trip, now, BACKOFF_MAX),
            }
        }
        Ok(SweepResult {
            due: due.len(),
            executed,
        })
    }

    fn back_off(&mut self, trip: TripId, now: Instant, delay_max: Duration) {
        let delayed = self.delayed.entry(trip).or_insert_with(|| Delayed {
            until: now,
            delays: BACKOFF.build(),
        });
        let delay = delayed.delays.next().unwrap_or(delay_max);
        delayed.until = now + delay.min(delay_max);
    }
}

async fn execute_deadline(trips: &TripStore, due: &DueTrip) -> Attempt {
    // No request causes a deadline, so its span joins the trace of the ride.
    let span = tracing::info_span!(parent: None, "trip.deadline", hexcab.trip.id = %due.trip);
    if let Some(traceparent) = &due.traceparent {
        hexcab_telemetry::set_parent(&span, traceparent);
    }
    async {
        match trips.execute_due_deadline(due.trip).await {
            Ok(Some(trip)) => {
                tracing::info!(trip.id = %trip.id, trip.state = trip.state.name(), trip.version = trip.version, "executed a deadline");
                Attempt::Executed
            }
            Ok(None) => Attempt::Waits,
            Err(error) => {
                tracing::warn!(trip.id = %due.trip, %error, "cannot execute a deadline; the sweeper retries");
                Attempt::Failed
            }
        }
    }
    .instrument(span)
    .await
}
