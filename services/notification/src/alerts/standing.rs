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
/// For a booking without an announced drive: metres of the direct line per second. It is fast, so
/// that nobody is asked before they must leave.
const DIRECT_M_S: f64 = 20.0;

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
            let direct = TimeDelta::seconds((distance_m / DIRECT_M_S) as i64);
            let drive = announced.drive(city).filter(|_| !stop.has_set_out);
            stop.since = stop.since.max(booked_for - drive.unwrap_or(direct));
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
        if cars.iter().all(|car| car.driver == trip.driver) {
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
