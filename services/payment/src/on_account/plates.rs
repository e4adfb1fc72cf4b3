//! Adds the plate of the car to rides on account, for the books. Events of trips do not have it,
//! and these rides get no receipt that would ask identity for it.
//!
//! There are no leases: if several replicas look up the same ride, the first answer counts. No
//! invoice waits for a plate.

use std::{sync::Arc, time::Duration};

use hexcab_chassis::{Periodic, Schedule, Tasks};

use super::store::OnAccountStore;
use crate::{
    database::{Database, StoreError},
    receipts::rides::Rides,
};

const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// How many rides are looked up in one round.
const BATCH: i64 = 100;

pub struct PlateReader {
    pub store: Database,
    pub rides: Arc<dyn Rides>,
}

impl PlateReader {
    fn store(&self) -> OnAccountStore {
        OnAccountStore::new(self.store.clone())
    }

    /// Reads missing plates at intervals.
    pub fn start(self, tasks: &Tasks) {
        let schedule = Schedule::every(POLL_INTERVAL).delayed();
        tasks.every("plates", schedule, self);
    }

    /// Looks up the plates of rides that have just ended.
    pub async fn read_missing(&self) -> Result<(), StoreError> {
        for trip in self.store().rides_without_plate(BATCH).await? {
            match self.rides.ride(trip, true).await {
                Ok(ride) => {
                    let driver = ride.route.and_then(|route| route.driver);
                    let plate = driver.map(|driver| driver.plate).unwrap_or_default();
                    self.store().save_plate(trip, &plate).await?;
                }
                Err(error) => {
                    let error = format!("{error:#}");
                    tracing::warn!(trip.id = %trip, error, "cannot read the plate of a ride; retrying");
                }
            }
        }
        Ok(())
    }
}

impl Periodic for PlateReader {
    async fn run_once(&mut self) {
        if let Err(error) = self.read_missing().await {
            tracing::warn!(%error, "cannot store the plates of rides on account; retrying");
        }
    }
}
