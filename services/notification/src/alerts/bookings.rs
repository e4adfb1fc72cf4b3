//! Tells the office that a pre-booking will be late, as soon as that shows.

use std::collections::HashSet;

use chrono::TimeDelta;
use hexcab_cities::City;
use hexcab_proto::{
    convert::{name, point, timestamp},
    trip::v1::Trip,
};
use hexcab_types::{Point, Timestamp};

use super::{
    pickup::{announced, pickup_alert},
    watcher::RideWatcher,
};
use crate::domain::alert::AlertKind;

/// The time that a search gets after the departure time. It equals the departure's margin.
const SEARCH_USUAL: TimeDelta = TimeDelta::minutes(3);
const TOLERANCE: TimeDelta = TimeDelta::minutes(3);
/// Even on a motorway no car comes nearer faster, in metres of the direct line per second.
const APPROACH_MAX_M_S: f64 = 28.0;

/// The names of the trips whose alert this replica has raised.
#[derive(Default)]
pub(super) struct BookingsAtRisk(HashSet<String>);

impl BookingsAtRisk {
    /// `trips` are those that wait for a driver or for their car.
    pub async fn check(&mut self, watcher: &RideWatcher, city: &City, trips: &[Trip]) {
        let mut reported = std::mem::take(&mut self.0);
        for trip in trips.iter().filter(|trip| trip.pickup_time.is_some()) {
            if reported.remove(&trip.name) || report(watcher, city, trip).await {
                self.0.insert(trip.name.clone());
            }
        }
    }
}

/// Returns whether the trip has the alert.
async fn report(watcher: &RideWatcher, city: &City, trip: &Trip) -> bool {
    let car = match name(&trip.driver, "") {
        Ok(driver) => watcher.position(driver).await,
        Err(_) => None,
    };
    let now = watcher.city.now();
    is_at_risk(trip, car, city, now) == Some(true)
        && watcher
            .alerts
            .raise(&pickup_alert(AlertKind::BookingAtRisk, trip, now))
            .await
            .inspect_err(|error| tracing::warn!(trip.id = trip.name, %error, "cannot store an alert; retrying"))
            .is_ok()
}

/// `None` unless the trip is a pre-booking. The pickup time of a will-call is that of its call.
fn is_at_risk(
    trip: &Trip,
    car: Option<(Timestamp, Point)>,
    city: &City,
    now: Timestamp,
) -> Option<bool> {
    let departs_at = timestamp(trip.activate_time.or(trip.create_time), "").ok()?;
    let booked_for = timestamp(trip.pickup_time, "")
        .ok()
        .filter(|at| *at != departs_at)?;
    let Some(announced) = announced(trip) else {
        return Some(now >= booked_for.min(departs_at + SEARCH_USUAL));
    };
    let pickup = point(trip.pickup, "").ok()?;
    let by_offer = announced.accepted_at + announced.drive(city).unwrap_or_default();
    let by_position = car.map_or(now, |(seen_at, position)| {
        seen_at + TimeDelta::seconds((position.distance_m(pickup) / APPROACH_MAX_M_S) as i64)
    });
    Some(now.max(by_offer).max(by_position) > booked_for + TOLERANCE)
}

#[cfg(test)]
mod tests {
    use hexcab_proto::convert::to_timestamp;

    use super::*;

    #[test]
    fn a_booking_is_at_risk_as_soon_as_its_search_offer_or_car_shows_it() {
        let city = City::built_in("sf").unwrap();
        let at = |minute: i64| Timestamp::from_timestamp(minute * 60, 0).unwrap();
        let north = |km: u32| Point::from_degrees(37.0 + f64::from(km) * 0.009, -122.0).unwrap();
        for (minute, announced_minute, car_km, expected) in [
            (2, None, None, false),
            (3, None, None, true),
            (1, Some(16), Some(9), false),
            (1, Some(19), Some(9), true),
            (14, Some(16), Some(9), true),
            (17, Some(16), None, false),
            (19, Some(16), None, true),
        ] {
            let trip = Trip {
                pickup: Some(north(0).into()),
                activate_time: Some(to_timestamp(at(0))),
                pickup_time: Some(to_timestamp(at(15))),
                accept_time: announced_minute.map(|_| to_timestamp(at(1))),
                exchange_limit_time: announced_minute.map(at).map(to_timestamp),
                ..Trip::default()
            };
            let car = car_km.map(|km| (at(minute), north(km)));
            assert_eq!(
                is_at_risk(&trip, car, &city, at(minute)),
                Some(expected),
                "{minute} {announced_minute:?}"
            );
        }
    }
}
