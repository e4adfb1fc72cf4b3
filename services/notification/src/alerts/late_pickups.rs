//! Tells a rider when their car will be at the pickup much later than announced.
//!
//! Invariant: a rider is told once for each driver, however many replicas notice it.

use chrono::TimeDelta;
use hexcab_cities::City;
use hexcab_proto::{
    convert::{name, point},
    trip::v1::Trip,
};
use hexcab_types::{DriverId, Point, Timestamp};
use uuid::Uuid;

use super::pickup::{announced, news, occasion_id};
use crate::{
    domain::{
        message::{Kind, NewMessage},
        user::User,
    },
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
    late_after: Timestamp,
}

impl<'a> DuePickup<'a> {
    pub fn new(trip: &'a Trip, city: &City, now: Timestamp) -> Option<Self> {
        let late_after = announced(trip)?.late_after(city)?;
        if now < late_after - WATCHED_FOR {
            return None;
        }
        Some(Self {
            id: occasion_id(name(&trip.name, "").ok()?, trip.epoch),
            driver: name(&trip.driver, "").ok()?,
            trip,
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
        let message = NewMessage::new(rider, Kind::DriverLate);
        news(
            self.id,
            "hexcab.notification.v1.DriverLate",
            self.trip,
            message,
            now,
        )
    }
}
