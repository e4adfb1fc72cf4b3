//! Checks that read the events of each trip in order and derive its state from them.
//!
//! - I4: an acceptance belongs to the open offer, comes from its driver, and arrives before the
//!   deadline plus one second.
//! - I5: an offer has one outcome.
//! - I8: a driver who declined, gave back or lost a trip is not offered it again. A driver who
//!   missed an offer may get another one, but does not get the trip by an exchange.
//!
//! The checks do not use the trip's row.

use std::collections::HashSet;

use anyhow::Context as _;
use chrono::TimeDelta;
use futures::TryStreamExt as _;
use hexcab_proto::trip::v1::{TripCompleted, TripStarted};
use hexcab_proto::{
    convert,
    trip::v1::{TripEvent, TripExchanged, trip_event::Event},
};
use hexcab_types::Timestamp;
use prost::Message as _;
use sqlx::PgConnection;
use uuid::Uuid;

use super::{CheckResult, Finding};

/// An acceptance counts for this long after the deadline (rule I4).
const GRACE: TimeDelta = TimeDelta::seconds(1);

pub async fn run(trip: &mut PgConnection) -> anyhow::Result<Vec<CheckResult>> {
    let mut checks = HistoryChecks::default();
    {
        let sql = "SELECT trip, payload FROM trip_events ORDER BY trip, version";
        let mut events = sqlx::query_as::<_, (Uuid, Vec<u8>)>(sql).fetch(trip);
        while let Some((trip, payload)) =
            events.try_next().await.context("cannot read trip events")?
        {
            checks.add_event(trip, &payload);
        }
    }
    Ok(checks.results())
}

/// The state of the current trip, and the violations in all trips.
#[derive(Debug, Default)]
struct HistoryChecks {
    trip: Uuid,
    open: Option<Offer>,
    accepted: Option<String>,
    /// Drivers who declined, gave back or lost the current trip.
    refused: HashSet<String>,
    /// Those of `refused` from whom an operator took the trip. An operator can give it back.
    reassigned: HashSet<String>,
    /// Drivers who let an offer of the current trip expire.
    missed: HashSet<String>,
    offers: usize,
    acceptances: usize,
    events: usize,
    unreadable_findings: Vec<Finding>,
    acceptance_findings: Vec<Finding>,
    outcome_findings: Vec<Finding>,
    exclusion_findings: Vec<Finding>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Offer {
    driver: String,
    epoch: i32,
    until: Option<Timestamp>,
}

impl HistoryChecks {
    fn add_event(&mut self, trip: Uuid, payload: &[u8]) {
        if trip != self.trip {
            self.trip = trip;
            self.open = None;
            self.accepted = None;
            self.refused.clear();
            self.reassigned.clear();
            self.missed.clear();
        }
        self.events += 1;
        let message = match TripEvent::decode(payload) {
            Ok(message) => message,
            Err(error) => {
                return self
                    .unreadable_findings
                    .push(self.finding(format!("cannot decode the payload: {error}")));
            }
        };
        match &message.event {
            Some(event) => self.apply(&message, event),
            None => self
                .unreadable_findings
                .push(self.finding(format!("event {} is empty", message.version))),
        }
    }

    fn apply(&mut self, message: &TripEvent, event: &Event) {
        match event {
            Event::OfferMade(made) => {
                if !made.operator.is_empty() && self.reassigned.remove(&made.driver) {
                    self.refused.remove(&made.driver);
                }
                self.offer(message, &made.driver, made.epoch);
            }
            Event::OfferAccepted(by) => {
                self.accept(message, &by.driver, by.epoch);
                self.accepted = Some(by.driver.clone());
            }
            Event::OfferDeclined(by) => {
                self.end_offer(message, &by.driver, by.epoch);
                self.refused.insert(by.driver.clone());
            }
            Event::OfferExpired(by) => {
                self.end_offer(message, &by.driver, by.epoch);
                self.missed.insert(by.driver.clone());
            }
            Event::Released(by) => {
                if self.accepted.take().as_ref() != Some(&by.driver) {
                    let text = format!(
                        "event {}: {} gave back the trip without having it",
                        message.version, by.driver
                    );
                    self.outcome_findings.push(self.finding(text));
                }
                self.refused.insert(by.driver.clone());
                if !by.operator.is_empty() {
                    self.reassigned.insert(by.driver.clone());
                }
            }
            Event::Exchanged(by) => self.exchange(message, by),
            Event::Cancelled(_) => self.open = None,
            Event::PaymentUnconfirmed(_)
            | Event::PaymentMethodChanged(_)
            | Event::Doubted(_)
            | Event::StopReached(_)
            | Event::StopLeft(_) => {}
            // The ride was recorded afterwards, whoever had the trip or its offer.
            Event::Started(TripStarted { former_state, .. })
            | Event::Completed(TripCompleted { former_state, .. })
                if *former_state != 0 =>
            {
                self.open = None;
                self.accepted = message.after.as_ref().map(|after| after.driver.clone());
            }
            Event::Edited(edited) => self.lose_driver(message, &edited.former_driver),
            Event::Overdue(overdue) => self.lose_driver(message, &overdue.former_driver),
            Event::Moved(moved)
                if self
                    .open
                    .as_ref()
                    .is_some_and(|open| open.driver == moved.offered_driver) =>
            {
                self.open = None;
            }
            Event::Requested(_)
            | Event::Scheduled(_)
            | Event::Promised(_)
            | Event::PromiseConfirmed(_)
            | Event::PromiseEnded(_)
            | Event::PickupReminded(_)
            | Event::HandedOver(_)
            | Event::Moved(_)
            | Event::DestinationChanged(_)
            | Event::DriverKept(_)
            | Event::Activated(_)
            | Event::DriverArrived(_)
            | Event::Started(_)
            | Event::Completed(_)
            | Event::Expired(_) => {
                if let Some(open) = self.open.take() {
                    let text = format!(
                        "event {}: offer {} ended without an outcome",
                        message.version, open.epoch
                    );
                    self.outcome_findings.push(self.finding(text));
                }
            }
        }
    }

    /// An edit ends only the offer or the trip of the driver whom it names.
    fn lose_driver(&mut self, message: &TripEvent, driver: &str) {
        self.open.take_if(|open| open.driver == driver);
        self.accepted.take_if(|accepted| accepted == driver);
        let agrees = message.after.as_ref().is_some_and(|after| {
            after.offer.is_some() == self.open.is_some()
                && after.driver == self.accepted.as_deref().unwrap_or_default()
        });
        if !agrees {
            let text = format!(
                "event {}: the driver changed without being told",
                message.version
            );
            self.outcome_findings.push(self.finding(text));
        }
    }

    /// Applies an exchange. The previous driver may not get the trip again, and the new driver must
    /// not be excluded.
    fn exchange(&mut self, message: &TripEvent, by: &TripExchanged) {
        let version = message.version;
        let former = Some(by.former_driver.clone()).filter(|driver| !driver.is_empty());
        let had = self.accepted.replace(by.driver.clone());
        if had != former || self.open.is_some() {
            let text = format!(
                "event {version}: the exchange took the trip from {former:?}, but {had:?} had it"
            );
            self.outcome_findings.push(self.finding(text));
        }
        self.refused.extend(former);
        if self.refused.contains(&by.driver) || self.missed.contains(&by.driver) {
            let text = format!(
                "event {version}: the exchange gave the trip to {}, who was excluded",
                by.driver
            );
            self.exclusion_findings.push(self.finding(text));
        }
    }

    fn offer(&mut self, message: &TripEvent, driver: &str, epoch: i32) {
        self.offers += 1;
        if self.refused.contains(driver) {
            self.exclusion_findings.push(self.finding(format!(
                "event {}: {driver} was offered the trip although they were excluded",
                message.version
            )));
        }
        let until = message
            .after
            .as_ref()
            .and_then(|after| after.offer.as_ref())
            .and_then(|offer| offer.expire_time)
            .and_then(|until| convert::timestamp(Some(until), "offer.expire_time").ok());
        if let Some(open) = self.open.replace(Offer {
            driver: driver.to_owned(),
            epoch,
            until,
        }) {
            let text = format!(
                "event {}: offer {epoch} was made while offer {} was open",
                message.version, open.epoch
            );
            self.outcome_findings.push(self.finding(text));
        }
    }

    fn accept(&mut self, message: &TripEvent, driver: &str, epoch: i32) {
        self.acceptances += 1;
        let version = message.version;
        let Some(open) = self.open.take() else {
            return self
                .acceptance_findings
                .push(self.finding(format!("event {version}: no offer was open")));
        };
        if (open.driver.as_str(), open.epoch) != (driver, epoch) {
            let text = format!(
                "event {version}: {driver} accepted offer {epoch}, but offer {} to {} was open",
                open.epoch, open.driver
            );
            return self.acceptance_findings.push(self.finding(text));
        }
        let at = convert::timestamp(message.occur_time, "occur_time").ok();
        match (at, open.until) {
            (Some(at), Some(until)) if at <= until + GRACE => {}
            (Some(at), Some(until)) => {
                self.acceptance_findings.push(self.finding(format!(
                    "event {version}: accepted at {at}, after the deadline {until}"
                )));
            }
            (None, _) | (_, None) => {
                self.acceptance_findings
                    .push(self.finding(format!("event {version}: has no time or no deadline")));
            }
        }
    }

    fn end_offer(&mut self, message: &TripEvent, driver: &str, epoch: i32) {
        let was = self.open.take().map(|open| (open.driver, open.epoch));
        if was != Some((driver.to_owned(), epoch)) {
            let text = format!(
                "event {}: offer {epoch} to {driver} ended, but was not open",
                message.version
            );
            self.outcome_findings.push(self.finding(text));
        }
    }

    fn finding(&self, detail: String) -> Finding {
        Finding {
            id: self.trip.to_string(),
            detail,
        }
    }

    fn results(self) -> Vec<CheckResult> {
        let accepted = "an acceptance belongs to the open offer and is in time";
        let excluded = "a driver who declined, gave back or lost a trip is not offered it again";
        vec![
            CheckResult::new(
                "I2 readable",
                "every event can be decoded",
                self.events,
                self.unreadable_findings,
            ),
            CheckResult::new(
                "I4 acceptances",
                accepted,
                self.acceptances,
                self.acceptance_findings,
            ),
            CheckResult::new(
                "I5 outcomes",
                "an offer has exactly one outcome",
                self.offers,
                self.outcome_findings,
            ),
            CheckResult::new(
                "I8 exclusions",
                excluded,
                self.offers,
                self.exclusion_findings,
            ),
        ]
    }
}

#[cfg(test)]
mod tests;
