//! Tells a rider when their car will be at the pickup much later than announced.
//!
//! Invariant: a rider is told once for each driver, however many replicas notice it.

use chrono::TimeDelta;
use hexcab_cities::{City, punctuality::AnnouncedPickup};
use hexcab_proto::{
    convert::{name, point, timestamp},
    trip::v1::Trip,
};
use hexcab_types::{DriverId, Point, Timestamp, TripId};
use uuid::Uuid;

use crate::{
    domain::{
        message::{Kind, NewMessage},
        user::User,
    },
    events::{TripNews, tells_passenger},
    store::record::EventNews,
};

/// No car comes nearer to a pickup faster, in metres of the direct line per second.
const APPROACH_MAX_M_S: f64 = 15.0;
/// How long before a car is late its position is read.
const WATCHED_FOR: TimeDelta = TimeDelta::minutes(3);

/// A trip whose car is due, and has not arrived.
pub struct DuePickup<'a> {
    /// The same for all replicas, and another one for the trip's next driver.
    pub id: Uuid,
    pub driver: DriverId,
    trip: &'a Trip,
    trip_id: TripId,
    late_after: Timestamp,
}

impl<'a> DuePickup<'a> {
    pub fn new(trip: &'a Trip, city: &City, now: Timestamp) -> Option<Self> {
        let announced = AnnouncedPickup {
            accepted_at: timestamp(trip.accept_time, "").ok()?,
            exchange_limit: timestamp(trip.exchange_limit_time, "").ok()?,
            booked_for: timestamp(trip.pickup_time, "").ok(),
        };
        let late_after = announced.late_after(city)?;
        if now < late_after - WATCHED_FOR {
            return None;
        }
        let trip_id: TripId = name(&trip.name, "").ok()?;
        let bits = trip_id.uuid().as_u128() ^ u128::from(trip.epoch.unsigned_abs());
        Some(Self {
            // The inbox would take a UUID of version 7 for an event from the time of the booking.
            id: uuid::Builder::from_custom_bytes(bits.to_be_bytes()).into_uuid(),
            driver: name(&trip.driver, "").ok()?,
            trip,
            trip_id,
            late_after,
        })
    }

    /// A car at the pickup is not late, even if its driver has not reported the arrival.
    pub fn is_late(&self, car: Option<Point>, city: &City, now: Timestamp) -> bool {
        let pickup = point(self.trip.pickup, "").ok();
        let Some((car, pickup)) = car.zip(pickup) else {
            return now > self.late_after;
        };
        let distance_m = car.distance_m(pickup);
        let soonest = now + TimeDelta::seconds((distance_m / APPROACH_MAX_M_S) as i64);
        distance_m > f64::from(city.trip.pickup_geofence_m) && soonest > self.late_after
    }

    pub fn news(&self, now: Timestamp) -> Option<EventNews<'a>> {
        let rider = User::Rider(name(&self.trip.rider, "").ok()?);
        Some(EventNews {
            event_id: self.id,
            kind: "hexcab.notification.v1.DriverLate",
            subject: &self.trip.name,
            news: TripNews {
                trip: self.trip_id,
                at: now,
                messages: vec![NewMessage::new(rider, Kind::DriverLate)],
                ends_offer: false,
                webhook_event: None,
                body: serde_json::Value::Null,
                city: self.trip.city.clone(),
                about: self.trip.driver.clone(),
                tells_passenger: tells_passenger(self.trip),
                pickup_eta_s: 0,
            },
        })
    }
}
