//! Pauses a driver who is online but away from the phone: their positions are refused until they
//! return, so neither dispatch nor surge nor a rider's map counts on the car.
//!
//! Only a gateway knows whether an offer could reach a phone, so each replica counts for the
//! drivers who use it.
//!
//! Invariant: an outage pauses nobody. An offer counts only if its event came in time and the phone
//! sent a position while it was open. Any command counts as an answer, even one that fails.

use std::{sync::Arc, time::Duration};

use chrono::TimeDelta;
use hexcab_cities::absence::MISSED_TRIPS_MAX;
use hexcab_proto::{
    location::v1::DriverStatus,
    trip::v1::{ReleaseReason, Trip, TripEvent, trip_event::Event},
};
use hexcab_types::{DriverId, Timestamp};
use http::StatusCode;
use parking_lot::Mutex;

use super::per_driver::PerDriver;
use crate::{api::problem::Problem, views::instant};

/// Our app goes offline when it is paused. An app that does not know the reason gets another chance
/// after this time, and so does a driver who has returned through another replica.
const PAUSE: TimeDelta = TimeDelta::minutes(30);
/// By the wall clock.
const KEPT_IDLE: Duration = Duration::from_secs(3_600);

pub(crate) struct Attention(PerDriver<Arc<Mutex<Record>>>);

#[derive(Debug, Default)]
struct Record {
    /// The second half of the open offer.
    late_part: Option<(Timestamp, Timestamp)>,
    was_reachable: bool,
    missed_trips: Vec<String>,
    /// The deadline of the accepted trip. Only an absent driver stalls before it.
    stalls_at: Option<Timestamp>,
    paused_until: Option<Timestamp>,
}

impl Default for Attention {
    fn default() -> Self {
        Self(PerDriver::new(KEPT_IDLE))
    }
}

impl Attention {
    /// Returns whether this event has paused the driver that it names.
    pub fn observe(&self, driver: DriverId, event: &TripEvent, now: Timestamp) -> bool {
        let (Some(what), Some(trip)) = (&event.event, &event.after) else {
            return false;
        };
        let shared = self.0.get_or_default(driver);
        let mut record = shared.lock();
        let is_absent = record.shows_absence(what, trip, now);
        if is_absent {
            record.paused_until = Some(now + PAUSE);
        }
        is_absent
    }

    /// Going offline ends a pause.
    pub fn admit(
        &self,
        driver: DriverId,
        status: DriverStatus,
        now: Timestamp,
    ) -> Result<(), Problem> {
        let is_paused = self.0.read(driver, |record| {
            let mut record = record.lock();
            if status == DriverStatus::Offline {
                record.resume();
            }
            record.was_reachable |= record
                .late_part
                .is_some_and(|(from, until)| (from..=until).contains(&now));
            status == DriverStatus::Available && record.paused_until > Some(now)
        });
        if is_paused == Some(true) {
            Err(paused())
        } else {
            Ok(())
        }
    }

    pub fn note_command(&self, driver: DriverId) {
        self.0.read(driver, |record| record.lock().resume());
    }
}

impl Record {
    fn resume(&mut self) {
        *self = Self {
            stalls_at: self.stalls_at,
            ..Self::default()
        };
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the other events say nothing about attention"
    )]
    fn shows_absence(&mut self, event: &Event, trip: &Trip, now: Timestamp) -> bool {
        match event {
            Event::OfferMade(_) => {
                self.was_reachable = false;
                self.late_part = late_part(trip).filter(|(from, _)| now < *from);
            }
            Event::OfferExpired(expired) if self.was_reachable && expired.operator.is_empty() => {
                if !self.missed_trips.contains(&trip.name)
                    && self.missed_trips.len() < MISSED_TRIPS_MAX
                {
                    self.missed_trips.push(trip.name.clone());
                }
                return self.missed_trips.len() >= MISSED_TRIPS_MAX;
            }
            Event::OfferAccepted(_) | Event::OfferDeclined(_) | Event::Exchanged(_) => {
                *self = Self {
                    stalls_at: instant(trip.stall_time),
                    ..Self::default()
                };
            }
            Event::DriverArrived(_) => self.stalls_at = None,
            Event::Released(released) if released.reason() == ReleaseReason::Stalled => {
                return instant(trip.update_time) < self.stalls_at.take();
            }
            _ => {}
        }
        false
    }
}

fn late_part(trip: &Trip) -> Option<(Timestamp, Timestamp)> {
    let made_at = instant(trip.update_time)?;
    let expires_at = instant(trip.offer.as_ref()?.expire_time)?;
    Some((made_at + (expires_at - made_at) / 2, expires_at))
}

pub(crate) fn paused() -> Problem {
    Problem::new(
        StatusCode::FORBIDDEN,
        "DRIVER_PAUSED",
        "you get no offers, because you missed several or did not set out; go offline and online again",
    )
}

#[cfg(test)]
mod tests {
    use hexcab_proto::{
        convert::to_timestamp,
        trip::v1::{Offer, OfferExpired, OfferMade},
    };
    use uuid::Uuid;

    use super::*;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_timestamp(second, 0).unwrap()
    }

    fn event(trip: char, what: Event) -> TripEvent {
        TripEvent {
            event: Some(what),
            after: Some(Trip {
                name: trip.to_string(),
                update_time: Some(to_timestamp(at(0))),
                offer: Some(Offer {
                    expire_time: Some(to_timestamp(at(16))),
                    ..Offer::default()
                }),
                ..Trip::default()
            }),
            ..TripEvent::default()
        }
    }

    #[test]
    fn only_a_driver_who_could_have_answered_three_trips_is_paused() {
        let driver = Uuid::from_u128(1).into();
        for (what, trips, delivered_s, ping_s, taps, is_paused) in [
            ("away", "abc", 1, 12, false, true),
            ("one trip", "aaa", 1, 12, false, false),
            ("late events", "abc", 10, 12, false, false),
            ("dead spots", "abc", 1, 2, false, false),
            ("failed answers", "abc", 1, 12, true, false),
        ] {
            let attention = Attention::default();
            let ping = |status, second| attention.admit(driver, status, at(second));
            for trip in trips.chars() {
                attention.observe(
                    driver,
                    &event(trip, Event::OfferMade(OfferMade::default())),
                    at(delivered_s),
                );
                ping(DriverStatus::Available, ping_s).unwrap();
                if taps {
                    attention.note_command(driver);
                }
                attention.observe(
                    driver,
                    &event(trip, Event::OfferExpired(OfferExpired::default())),
                    at(17),
                );
            }
            assert_eq!(
                ping(DriverStatus::Available, 20).is_err(),
                is_paused,
                "{what}"
            );
            ping(DriverStatus::Offline, 21).unwrap();
            ping(DriverStatus::Available, 22).unwrap();
        }
    }
}
