//! Checks the invariants of all trips of a history, event by event.

use std::collections::{HashMap, HashSet};

use chrono::TimeDelta;
use hexcab_trip::domain::{Event, ExclusionReason, ReleasedBy, Trip};
use hexcab_types::{DriverId, Timestamp, TripId};

use crate::in_memory::{InMemoryStore, engaged_driver, is_only_trip};

/// Checks I1: no driver has two trips, and no rider two immediate ones for themselves.
pub fn check_engagements(store: &InMemoryStore) {
    let mut riders = HashSet::new();
    let mut drivers = HashSet::new();
    for trip in store.trips.values() {
        assert!(!is_only_trip(trip) || riders.insert(trip.order.rider));
        if let Some(driver) = engaged_driver(trip) {
            assert!(drivers.insert(driver), "{driver} has two trips");
        }
    }
}

#[derive(Default)]
struct EventChecker {
    version: i64,
    offers: HashMap<i32, (DriverId, Timestamp)>,
    open: Option<i32>,
    promised: bool,
    accepted: Option<(DriverId, i32)>,
    excluded: HashSet<DriverId>,
    /// The excluded drivers who only missed an offer.
    missed: HashSet<DriverId>,
    ended: bool,
}

impl EventChecker {
    fn step(&mut self, event: &Event, after: &Trip) {
        let at = after.updated_at;
        assert!(!self.ended, "I3: {event:?} after the end");
        self.version += 1;
        assert_eq!(after.version, self.version, "I2");
        match event {
            Event::Requested { .. } | Event::Scheduled { .. } => assert_eq!(self.version, 1),
            Event::Promised { booking, .. } => {
                assert!(booking.promise.is_some() && !std::mem::replace(&mut self.promised, true));
            }
            Event::PromiseConfirmed { .. } => assert!(self.promised),
            Event::PromiseEnded { .. } => assert!(std::mem::take(&mut self.promised)),
            Event::Reminded { booking } => {
                assert!(booking.is_reminded && booking.promise.is_some() == self.promised);
            }
            Event::Moved(moved) => {
                assert_eq!(moved.booking.promise.is_some(), self.promised);
                let offered = self.open.take().map(|number| self.offers[&number].0);
                assert_eq!(moved.offered_driver, offered, "I5");
            }
            Event::Edited(edited) if edited.former_driver().is_none() => {
                assert_eq!(after.driver(), self.accepted.map(|(driver, _)| driver));
            }
            Event::Edited(_) | Event::Overdue { .. } => {
                assert_eq!(after.driver(), None);
                self.promised = false;
                self.open = None;
                self.accepted = None;
            }
            Event::Called { .. } => {
                assert_eq!(after.order.pickup_time, Some(at));
                self.promised = false;
            }
            Event::HandedOver { .. } => assert!(!self.promised),
            Event::Doubted { .. } => assert!(after.is_in_doubt()),
            Event::PaymentUnconfirmed => assert!(after.is_payment_unconfirmed),
            Event::PaymentMethodChanged { .. } => assert!(after.order.payment_method.is_in_car()),
            Event::Activated { .. } => {
                // Only a driver who has promised the trip gets it before the search for others.
                let activates_at = after.order.activates_at.unwrap();
                let is_early = at <= activates_at;
                assert!(!is_early || self.promised && at > activates_at - TimeDelta::minutes(5));
                assert!(!after.order.waits_for_call);
                self.promised = false;
            }
            Event::OfferMade { offer, .. } => {
                let driver = &offer.driver;
                let is_allowed = !self.excluded.contains(driver) || self.missed.remove(driver);
                assert!(is_allowed, "I8");
                assert_eq!(offer.offer_number as usize, self.offers.len() + 1, "I4");
                assert_eq!(self.open.replace(offer.offer_number), None, "I5");
                let last = offer.expires_at + TimeDelta::seconds(1);
                self.offers.insert(offer.offer_number, (offer.driver, last));
            }
            Event::OfferAccepted {
                driver,
                offer_number,
                ..
            } => {
                self.close_offer(*driver, *offer_number);
                assert!(at <= self.offers[offer_number].1, "I4");
                self.accepted = Some((*driver, *offer_number));
            }
            Event::OfferDeclined {
                driver,
                offer_number,
            } => {
                self.close_offer(*driver, *offer_number);
                self.excluded.insert(*driver);
            }
            Event::OfferExpired {
                driver,
                offer_number,
                withdrawn_by,
            } => {
                self.close_offer(*driver, *offer_number);
                assert!(
                    withdrawn_by.is_some() || at > self.offers[offer_number].1,
                    "I5: the offer expired too early"
                );
                self.excluded.insert(*driver);
                self.missed.insert(*driver);
            }
            Event::Released {
                driver,
                offer_number,
                by,
                ..
            } => {
                assert_eq!(self.accepted.take(), Some((*driver, *offer_number)));
                let last = after.excluded.last().unwrap();
                let reason = match by {
                    ReleasedBy::Driver => ExclusionReason::Released,
                    ReleasedBy::PickupTimeout => ExclusionReason::PickupTimeout,
                    ReleasedBy::Operator { .. } => ExclusionReason::Reassigned,
                };
                assert_eq!((last.driver, last.reason), (*driver, reason));
                self.excluded.insert(*driver);
            }
            Event::Exchanged(by) => {
                let former = by.former.map(|former| (former.driver, former.offer_number));
                assert_eq!(self.accepted.take(), former, "I4");
                assert!(after.exchanges() <= 1, "X2");
                self.excluded.extend(former.map(|(driver, _)| driver));
                let acceptance = &by.acceptance;
                assert!(!self.excluded.contains(&acceptance.driver), "I8");
                assert_eq!(self.open, None, "I5");
                assert_eq!(
                    acceptance.offer_number as usize,
                    self.offers.len() + 1,
                    "I4"
                );
                self.offers
                    .insert(acceptance.offer_number, (acceptance.driver, at));
                self.accepted = Some((acceptance.driver, acceptance.offer_number));
            }
            Event::Started {
                arrival,
                former_state: Some(_),
                ..
            } => {
                let by = &arrival.acceptance;
                assert_eq!(
                    self.accepted.replace((by.driver, by.offer_number)),
                    None,
                    "I4"
                );
                assert!(self.offers.values().any(|(asked, _)| *asked == by.driver));
                self.open = None;
            }
            Event::Arrived { .. }
            | Event::StopReached { .. }
            | Event::StopLeft { .. }
            | Event::Started { .. }
            | Event::DriverKept { .. }
            | Event::DestinationChanged(_) => assert!(self.accepted.is_some()),
            Event::Completed { .. } | Event::Cancelled { .. } | Event::Expired => {
                self.ended = true;
                self.open = None;
            }
        }
        let excluded: HashSet<DriverId> = after.excluded.iter().map(|it| it.driver).collect();
        assert_eq!(excluded, self.excluded, "I8");
        check_money(event, after);
    }

    /// Checks I5: an offer has one outcome.
    fn close_offer(&mut self, driver: DriverId, offer_number: i32) {
        assert_eq!(self.open.take(), Some(offer_number), "I5");
        assert_eq!(self.offers[&offer_number].0, driver, "I4");
    }
}

/// Checks the charge and the driver's part of it.
fn check_money(event: &Event, after: &Trip) {
    let ended = after.state.ended_at().is_some();
    assert_eq!(after.charge().is_some(), ended);
    assert_eq!(after.driver_due().is_some(), ended);
    let (Some(charge), Some(due)) = (after.charge(), after.driver_due()) else {
        return;
    };
    let waiting = after.state.progress().ride().map(|ride| ride.waiting_fee);
    if let Event::Completed { .. } = event {
        let waiting = waiting.unwrap();
        assert!(waiting.minor >= 0);
        assert_eq!(charge, after.order.fare.plus(waiting).unwrap());
        assert!(due.minor >= after.order.driver_pay.minor);
    } else {
        assert!([0, after.order.cancellation_fee.minor].contains(&charge.minor));
    }
    assert!((0..=charge.minor).contains(&due.minor));
}

/// Checks I2, I3, I4, I5, I8 and the money of every trip.
pub fn check_histories(store: &InMemoryStore) {
    let mut seen: HashMap<TripId, EventChecker> = HashMap::new();
    let mut folded: HashMap<TripId, Trip> = HashMap::new();
    for (id, event, after) in &store.history {
        seen.entry(*id).or_default().step(event, after);
        let before = folded
            .remove(id)
            .unwrap_or_else(|| Trip::new(*id, after.order.clone(), after.created_at));
        folded.insert(*id, before.apply(event, after.updated_at));
    }
    for (id, trip) in &store.trips {
        assert_eq!(
            folded[id], *trip,
            "I2: the state is what the events fold to"
        );
    }
}
