//! Acts on a car that stands on its way to a pickup. A driver who has never set out is asked, and
//! loses the trip if they stay silent and another car would be sooner. Otherwise the office is told.
//!
//! Invariant: only current, accurate positions count. A driver keeps the trip in a dead spot or a
//! jam, once they have driven off, and once they have answered.

use std::collections::HashMap;

use chrono::TimeDelta;
use futures::{StreamExt as _, stream};
use hexcab_cities::{
    City,
    absence::{ANSWER_WITHIN, ASK_AFTER, sooner_within_m},
};
use hexcab_proto::{
    convert::{name, point, timestamp},
    location::v1::ListTrackPositionsRequest,
    track::fixes,
    trip::v1::{ReleaseAbsentDriverRequest, State, Trip},
};
use hexcab_types::{DriverId, Timestamp, TripId};
use uuid::Uuid;

use super::{
    pickup::{announced, free_cars, news, occasion_id, pickup_alert},
    watcher::{AT_ONCE, RideWatcher},
};
use crate::{
    consumer::TripEvents,
    domain::{
        alert::AlertKind,
        message::{Kind, NewMessage},
        standstill::Standstill,
        user::User,
    },
};

const ALERT_AFTER: TimeDelta = TimeDelta::minutes(4);
/// The limits of the speed with which a drive is estimated, in metres of the direct line per
/// second. They are fast, so that nobody is asked before they must leave.
const DIRECT_MIN_M_S: f64 = 10.0;
const DIRECT_MAX_M_S: f64 = 20.0;

/// The drivers of a city who are on their way, by trip and offer number.
#[derive(Default)]
pub(super) struct Approaches(HashMap<(String, i32), Approach>);

#[derive(Default)]
struct Approach {
    trip: Trip,
    /// A car that has just moved cannot have stood for long before this time.
    next_check: Timestamp,
    /// Since when the driver has had both the question and a network.
    asked_at: Option<Timestamp>,
    is_reported: bool,
}

impl Approaches {
    pub async fn check(
        &mut self,
        watcher: &RideWatcher,
        messages: &TripEvents,
        city: &City,
        trips: &[Trip],
    ) {
        let mut known = std::mem::take(&mut self.0);
        for trip in trips.iter().filter(|trip| trip.state() == State::EnRoute) {
            let key = (trip.name.clone(), trip.epoch);
            let approach = Approach {
                trip: trip.clone(),
                ..known.remove(&key).unwrap_or_default()
            };
            self.0.insert(key, approach);
        }
        stream::iter(self.0.values_mut())
            .for_each_concurrent(AT_ONCE, |approach| approach.check(watcher, messages, city))
            .await;
    }
}

impl Approach {
    async fn check(&mut self, watcher: &RideWatcher, messages: &TripEvents, city: &City) {
        let Some(stop) = self.find_standstill(watcher, city).await else {
            self.asked_at = None;
            return;
        };
        if let Err(error) = self.act(stop, watcher, messages, city).await {
            tracing::warn!(trip.id = self.trip.name, %error, "cannot act on a car that stands; retrying");
        }
    }

    /// A standstill that has lasted long enough to ask, away from the pickup and outside a jam.
    async fn find_standstill(&mut self, watcher: &RideWatcher, city: &City) -> Option<Standstill> {
        let now = watcher.city.now();
        let announced = announced(&self.trip)?;
        if now < self.next_check.max(announced.accepted_at + ASK_AFTER) {
            return None;
        }
        let request = ListTrackPositionsRequest {
            driver: self.trip.driver.clone(),
            start_time_ms: announced.accepted_at.timestamp_millis(),
            includes_earlier_trips: true,
        };
        let listed = watcher
            .peers
            .location
            .clone()
            .list_track_positions(request)
            .await
            .ok()?;
        let mut stop = Standstill::find(
            fixes(listed.into_inner().positions),
            announced.accepted_at,
            now,
        )?;
        let distance_m = stop.position.distance_m(point(self.trip.pickup, "").ok()?);
        if let Some(booked_for) = announced.booked_for {
            let leaves_at = match announced.drive(city).filter(|_| !stop.has_set_out) {
                Some(drive) => booked_for - drive,
                None => estimate_departure(&self.trip, booked_for, distance_m),
            };
            stop.since = stop.since.max(leaves_at);
        }
        self.next_check = stop.since + ASK_AFTER;
        if now < self.next_check || distance_m <= f64::from(city.trip.pickup_geofence_m) {
            return None;
        }
        let driver = name(&self.trip.driver, "").ok()?;
        (!watcher
            .is_in_jam(&self.trip.city, driver, stop.position)
            .await?)
            .then_some(stop)
    }

    async fn act(
        &mut self,
        stop: Standstill,
        watcher: &RideWatcher,
        messages: &TripEvents,
        city: &City,
    ) -> anyhow::Result<()> {
        let now = watcher.city.now();
        if !stop.has_set_out && self.asked_at.is_none() {
            self.ask(messages, now).await?;
        }
        let is_overdue = self.asked_at.is_some_and(|at| now - at >= ANSWER_WITHIN);
        if is_overdue && !stop.has_set_out && self.should_release(stop, watcher, city).await? {
            let request = ReleaseAbsentDriverRequest {
                name: self.trip.name.clone(),
                request_id: Uuid::now_v7().to_string(),
                epoch: self.trip.epoch,
            };
            match watcher
                .peers
                .trips
                .clone()
                .release_absent_driver(request)
                .await
            {
                Ok(_) => return Ok(()),
                Err(error) => {
                    tracing::info!(trip.id = self.trip.name, %error, "an absent driver was not released")
                }
            }
        }
        if now - stop.since >= ALERT_AFTER && !self.is_reported {
            let mut alert = pickup_alert(AlertKind::DriverStanding, &self.trip, now);
            alert.position = Some(stop.position);
            watcher.alerts.raise(&alert).await?;
            self.is_reported = true;
        }
        Ok(())
    }

    async fn ask(&mut self, messages: &TripEvents, now: Timestamp) -> anyhow::Result<()> {
        let trip: TripId = name(&self.trip.name, "name")?;
        let question = NewMessage::new(
            User::Driver(name(&self.trip.driver, "driver")?),
            Kind::DepartureCheck,
        );
        // The negative number keeps it apart from the message about a late car.
        let id = occasion_id(trip, -self.trip.epoch);
        let kind = "hexcab.notification.v1.DepartureCheck";
        messages
            .record(news(id, kind, &self.trip, question, now).as_slice())
            .await?;
        self.asked_at = Some(now);
        Ok(())
    }

    async fn should_release(
        &self,
        stop: Standstill,
        watcher: &RideWatcher,
        city: &City,
    ) -> anyhow::Result<bool> {
        let trip = &self.trip;
        let distance_m = stop.position.distance_m(point(trip.pickup, "pickup")?);
        let radius_m = sooner_within_m(distance_m, watcher.city.now() - stop.since)
            .min(city.dispatch.radius_m.into());
        let cars = free_cars(watcher, city, trip, radius_m as i32).await;
        // After a failed search the driver keeps the trip, and the office still gets its alert.
        if cars.is_none_or(|cars| cars.iter().all(|car| car.driver == trip.driver)) {
            return Ok(false);
        }
        let driver: DriverId = name(&trip.driver, "driver")?;
        // A line at the acceptance says nothing about the minutes after it.
        let since = timestamp(trip.accept_time, "accept_time")? + ASK_AFTER / 2;
        Ok(!watcher
            .alerts
            .store
            .has_driver_written(name(&trip.name, "name")?, driver, since)
            .await?)
    }
}

/// When a car at this distance must leave. A driver who accepts a booking in advance has no
/// announced drive, so the ride itself shows how fast the roads around the pickup are.
fn estimate_departure(trip: &Trip, booked_for: Timestamp, distance_m: f64) -> Timestamp {
    let leaves_at =
        |speed_m_s: f64| booked_for - TimeDelta::seconds((distance_m / speed_m_s) as i64);
    let latest = leaves_at(DIRECT_MAX_M_S);
    let (Ok(pickup), Ok(dropoff), Ok(departs_at)) = (
        point(trip.pickup, ""),
        point(trip.dropoff, ""),
        timestamp(trip.activate_time, ""),
    ) else {
        return latest;
    };
    let ride_m_s = pickup.distance_m(dropoff) / f64::from(trip.trip_duration_s.max(1));
    leaves_at(ride_m_s.max(DIRECT_MIN_M_S))
        .max(departs_at)
        .min(latest)
}

#[cfg(test)]
mod tests {
    use hexcab_proto::convert::to_timestamp;
    use hexcab_types::Point;

    use super::*;

    #[test]
    fn a_car_must_leave_at_the_speed_of_the_ride_and_seldom_before_the_departure_time() {
        let at = |seconds: i64| Timestamp::from_timestamp(seconds, 0).unwrap();
        let north = |degrees: f64| Point::from_degrees(37.0 + degrees, -122.0).unwrap();
        // The ride is 12 km long, and the departure time is 20 minutes before the pickup.
        for (ride_s, car_m, before_s) in [
            (1_000, 6_000.0, 499),
            (4_000, 6_000.0, 600),
            (100, 6_000.0, 300),
            (1_000, 18_000.0, 1_200),
            (1_000, 40_000.0, 2_000),
        ] {
            let trip = Trip {
                pickup: Some(north(0.0).into()),
                dropoff: Some(north(0.108).into()),
                trip_duration_s: ride_s,
                activate_time: Some(to_timestamp(at(8_800))),
                ..Trip::default()
            };
            let leaves_at = estimate_departure(&trip, at(10_000), car_m);
            assert_eq!(leaves_at, at(10_000 - before_s), "{ride_s} s, {car_m} m");
        }
    }
}
