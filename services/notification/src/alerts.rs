//! Alerts operators about the safety of riders and drivers.
//!
//! - [`watcher`]: watches all rides, also when no console is open
//! - `late_pickups`: tells riders that their car is late; `bookings`: tells the office
//! - `standing`: asks and releases a driver who does not set out; `pickup`: what these three share
//! - [`contacts`]: sends each SOS to the phones and e-mail addresses of its city
//! - [`not_reached`]: riders who have not got a text message
//! - `reviews`: fees, prices and payments about which an operator should decide
//!
//! An operator sees alerts in the console, because the gateway reads them from here.

mod bookings;
pub mod contacts;
mod late_pickups;
pub mod not_reached;
pub(crate) mod pickup;
pub(crate) mod reviews;
mod standing;
pub mod watcher;

use std::sync::Arc;

use hexcab_chassis::Clock;
use hexcab_cities::{City, CurrentRules, PerCity, SafetyRules};
use hexcab_pg::PgError;
use hexcab_telemetry::metrics::{Counter, KeyValue};
use tokio::sync::Notify;

use crate::{
    domain::{
        alert::{Alert, AlertKind, NewAlert},
        channel::Channel,
    },
    store::{Store, alerts::NewContact},
};

static ALERTS: Counter = Counter::new(
    "hexcab.notification.alerts",
    "{alert}",
    "alerts for operators, by kind, such as SOS, DETOUR or ENDED_FAR",
);

/// Raises alerts. Clones share everything.
#[derive(Clone)]
pub struct Alerts {
    pub store: Store,
    /// The machine's time.
    pub clock: Clock,
    pub rules: PerCity<CurrentRules<City>>,
    /// Wakes the sender of messages to contacts.
    pub contacts: Arc<Notify>,
    /// Wakes the sender of webhooks.
    pub deliveries: Arc<Notify>,
}

impl Alerts {
    /// Writes an alert, and returns it, or the one that exists.
    pub async fn raise(&self, new: &NewAlert) -> Result<Alert, PgError> {
        let contacts = if new.kind == AlertKind::Sos {
            self.contacts_of(&new.city)
        } else {
            Vec::new()
        };
        let now = self.clock.now();
        let (alert, is_new) = self.store.raise_alert(new, &contacts, now).await?;
        if is_new {
            let kind = new.kind.as_str();
            let id = new.id;
            ALERTS.add(1, &[KeyValue::new("hexcab.alert.kind", kind)]);
            tracing::warn!(alert.id = %id, kind, city = new.city, "an alert for the operators");
            self.contacts.notify_one();
            self.deliveries.notify_one();
        }
        Ok(alert)
    }

    /// The contacts of a city. An SOS without a known city goes to all.
    fn contacts_of(&self, city: &str) -> Vec<NewContact> {
        let rules = match self.rules.get(city) {
            Some(rules) => vec![rules.get()],
            None => self.rules.values().map(CurrentRules::get).collect(),
        };
        let mut contacts: Vec<NewContact> = Vec::new();
        for (channel, addresses) in rules.iter().flat_map(|rules| {
            [
                (Channel::Sms, &rules.safety.phones),
                (Channel::Email, &rules.safety.emails),
            ]
        }) {
            let all = addresses.iter().map(|address| NewContact {
                channel,
                address: address.clone(),
            });
            for contact in all {
                if !contacts.contains(&contact) {
                    contacts.push(contact);
                }
            }
        }
        contacts
    }
}

/// Which messages the service can send.
#[derive(Debug, Clone, Copy)]
pub struct Reach {
    pub has_sms: bool,
    pub has_mail: bool,
}

impl Reach {
    /// Tells the operators if nobody gets a message about an SOS.
    pub fn check(self, rules: &SafetyRules) {
        if !rules.phones.is_empty() && !self.has_sms {
            tracing::error!(
                "nobody in safety.phones gets a message about an SOS, because sms.kind is not set"
            );
        }
        if !rules.emails.is_empty() && !self.has_mail {
            tracing::error!(
                "nobody in safety.emails gets a message about an SOS, because mail.url is not set"
            );
        }
    }
}
