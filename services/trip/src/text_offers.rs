//! Gives drivers without the app more time for their offers, which they get as text messages.
//!
//! Every replica remembers who these drivers are, so an offer needs no further query. A change
//! reaches the other replicas within [`LOAD_EVERY`].

mod reload;

use std::{collections::BTreeSet, time::Duration};

use chrono::TimeDelta;
use hexcab_types::DriverId;
use parking_lot::RwLock;

pub(crate) use self::reload::start;
use crate::domain::{Command, Rules};

/// How often the drivers are read from the database, by the machine's clock.
const LOAD_EVERY: Duration = Duration::from_secs(3);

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
