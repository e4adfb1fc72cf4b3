//! Gives drivers without the app more time for their offers, which they get as text messages.
//!
//! Every replica remembers who these drivers are, so an offer needs no further query. A change
//! reaches the other replicas within [`LOAD_EVERY`].

use std::{collections::BTreeSet, time::Duration};

use chrono::TimeDelta;
use hexcab_chassis::Schedule;
use hexcab_types::DriverId;
use parking_lot::RwLock;
use tokio_util::sync::CancellationToken;

use crate::{
    domain::{Command, Rules},
    store::TripStore,
};

/// How often the drivers are read from the database, by the machine's clock.
const LOAD_EVERY: Duration = Duration::from_secs(3);
/// How often old links are deleted, in rounds of [`LOAD_EVERY`]: about once an hour.
const ROUNDS_BETWEEN_CLEANUPS: u32 = 1_200;

/// The drivers who get offers as text messages.
#[derive(Debug, Default)]
pub struct TextOffers {
    drivers: RwLock<BTreeSet<DriverId>>,
}

impl TextOffers {
    pub fn set_drivers(&self, drivers: BTreeSet<DriverId>) {
        *self.drivers.write() = drivers;
    }

    pub fn drivers(&self) -> Vec<DriverId> {
        self.drivers.read().iter().copied().collect()
    }

    /// The rules for a command in a city where offers by text message are open for at least `ttl`.
    pub fn rules_for(&self, command: &Command, ttl: TimeDelta, rules: Rules) -> Rules {
        let driver = if let Command::Offer(offer) = command {
            offer.driver
        } else if let Command::Assign(assignment) = command {
            assignment.offer.driver
        } else {
            return rules;
        };
        if self.drivers.read().contains(&driver) {
            Rules {
                offer_ttl: rules.offer_ttl.max(ttl),
                ..rules
            }
        } else {
            rules
        }
    }
}

/// Reads the drivers at intervals until shutdown, and deletes old links.
pub async fn run(trips: TripStore, shutdown: CancellationToken) -> anyhow::Result<()> {
    let mut round = 0_u32;
    Schedule::every(LOAD_EVERY).until_mut(&shutdown, async move || {
        if let Err(error) = trips.load_text_offers().await {
            tracing::warn!(%error, "cannot read which drivers get offers as text messages; retrying");
        }
        if round.is_multiple_of(ROUNDS_BETWEEN_CLEANUPS)
            && let Err(error) = trips.delete_old_links().await
        {
            tracing::warn!(%error, "cannot delete old links; retrying in an hour");
        }
round += 1;
}).await;
    Ok(())
}
