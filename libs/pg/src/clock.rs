//! Keeps a clock at the database's time.
//!
//! One process writes when work is due, and another one, or the same one after its clock was set,
//! compares that time. Both must use one clock, and the database's is the one that they share. A
//! statement gets it from `now()`. A service that computes such times itself uses a
//! [`Clock::steady`] that follows the database.

use std::time::Duration;

use hexcab_chassis::{Clock, Schedule, Tasks};

use crate::{Pg, PgError};

/// Limits how long the clock is wrong after the database's clock was set, or after a failover.
const SYNCHRONIZE_INTERVAL: Duration = Duration::from_secs(1);

impl Pg {
    /// Sets a [`Clock::steady`] to the database's time. Other clocks stay as they are.
    ///
    /// # Errors
    /// If Postgres is unavailable.
    pub async fn synchronize(&self, clock: &Clock) -> Result<(), PgError> {
        let read = sqlx::query_scalar("SELECT clock_timestamp()").fetch_one(self.pool());
        Ok(clock.synchronize(read).await?)
    }

    /// Repeats [`Pg::synchronize`] at intervals.
    pub fn keep_synchronized(self, clock: Clock, tasks: &Tasks) {
        let schedule = Schedule::every(SYNCHRONIZE_INTERVAL).delayed();
        tasks.every("clock", schedule, move || {
            self.clone().try_synchronize(clock.clone())
        });
    }

    async fn try_synchronize(self, clock: Clock) {
        // The clock keeps running during an outage, which `Pg::watch` reports.
        if let Err(error) = self.synchronize(&clock).await {
            tracing::debug!(%error, "cannot read the database's clock");
        }
    }
}
