//! Deletes old messages, deliveries, streams and push notifications, and maintains the partitions
//! of the messages and of the inbox.

use std::time::Duration;

use hexcab_bus::{
    BusConfig,
    retention::{self, RetentionPeriods},
};
use hexcab_chassis::{Clock, Periodic, Schedule, Tasks};
use hexcab_pg::{Pg, PgError};

use crate::{config::KeepConfig, store::Store};

/// Pause between two runs.
const INTERVAL: Duration = Duration::from_secs(600);

pub struct Cleanup {
    pub store: Store,
    /// The same database, for the inbox.
    pub pg: Pg,
    /// The machine's time.
    pub clock: Clock,
    /// How long messages and deliveries are kept.
    pub keep: KeepConfig,
    /// How long the inbox remembers events.
    pub bus: BusConfig,
}

impl Cleanup {
    /// Deletes old rows at intervals.
    pub fn start(self, tasks: &Tasks) {
        let schedule = Schedule::every(INTERVAL).on(&self.clock);
        tasks.every("cleanup", schedule, self);
    }

    async fn clean(&self) -> Result<(), PgError> {
        let now = self.clock.now();
        self.store.prepare_months(now).await;
        self.store.delete_expired(now, &self.keep).await?;
        retention::maintain(&self.pg, RetentionPeriods::new(&self.bus), now).await?;
        Ok(())
    }
}

impl Periodic for Cleanup {
    async fn run_once(&mut self) {
        if let Err(error) = self.clean().await {
            let error = format!("{:#}", anyhow::Error::new(error));
            tracing::warn!(error, "cannot delete old rows; they are deleted later");
        }
    }
}
