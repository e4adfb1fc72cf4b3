//! Finds the lapses that only positions show: a free car that an expired order never reached, and a
//! driver who stands on the way to the pickup.
//!
//! Observations are kept in memory. After a restart, those of the last minutes are missing.

use std::collections::{HashMap, HashSet};

use chrono::TimeDelta;
use futures::{StreamExt as _, stream};
use hexcab_cities::{City, SafetyRules};
use hexcab_proto::{
    convert::{name, point, timestamp, to_timestamp},
    notification::v1::{BrokenPromise, BrokenPromiseKind as Kind},
    trip::v1::{GetTripRequest, State, Trip},
};
use hexcab_types::Timestamp;

use super::rules::lapse;
use crate::{
    alerts::{
        pickup::free_cars,
        watcher::{AT_ONCE, RideWatcher},
    },
    domain::ride_watch::{CarTrack, WatchedRide},
};

/// A car that is free at two successive checks had no other offer to answer all the time.
const CHECK_EVERY: TimeDelta = TimeDelta::seconds(45);
/// Free cars are looked for in this last part of a search.
const LAST_PART: TimeDelta = TimeDelta::minutes(5);
/// The largest radius that location searches.
const RADIUS_M: i32 = 200_000;
const STANDING_S: u32 = 300;

/// The riders of a city who wait for a car, by the name of their trip.
#[derive(Default)]
pub(crate) struct WaitingRiders(HashMap<String, Wait>);

#[derive(Default)]
struct Wait {
    trip: Trip,
    checked_at: Timestamp,
    /// The cars that were free at the last check.
    free: Vec<String>,
    /// Those that were free twice in a row, with their distance in metres.
    idle: HashMap<String, i32>,
    /// Of the driver who has accepted.
    track: Option<CarTrack>,
}

impl WaitingRiders {
    pub async fn check(&mut self, watcher: &RideWatcher, city: &City, trips: Vec<Trip>) {
        let open: HashSet<String> = trips.iter().map(|trip| trip.name.clone()).collect();
        let ended: Vec<_> = self.0.extract_if(|trip, _| !open.contains(trip)).collect();
        for (_, wait) in ended {
            record(watcher, city, wait.check_expiry(watcher).await).await;
        }
        for trip in trips {
            let wait = self.0.entry(trip.name.clone()).or_default();
            wait.track.take_if(|_| wait.trip.driver != trip.driver);
            wait.trip = trip;
        }
        stream::iter(self.0.values_mut())
            .for_each_concurrent(AT_ONCE, |wait| wait.check(watcher, city))
            .await;
    }
}

async fn record(watcher: &RideWatcher, city: &City, lapse: Option<BrokenPromise>) {
    if let Some(lapse) = lapse
        && let Err(error) = watcher
            .alerts
            .store
            .record_lapse(city.id.as_str(), &lapse)
            .await
    {
        tracing::warn!(trip.id = lapse.trip, %error, "cannot record a broken promise");
    }
}

impl Wait {
    async fn check(&mut self, watcher: &RideWatcher, city: &City) {
        let now = watcher.city.now();
        if now - self.checked_at < CHECK_EVERY {
            return;
        }
        if self.trip.state() == State::EnRoute {
            self.checked_at = now;
            record(watcher, city, self.check_driver(watcher, now).await).await;
        } else if timestamp(self.trip.request_expire_time, "")
            .is_ok_and(|end| end - now < LAST_PART)
        {
            self.checked_at = now;
            let Some(free) = self.find_free_cars(watcher, city).await else {
                return;
            };
            self.idle.extend(
                free.iter()
                    .filter(|(car, _)| self.free.contains(car))
                    .cloned(),
            );
            self.free = free.into_iter().map(|(car, _)| car).collect();
        }
    }

    async fn find_free_cars(
        &self,
        watcher: &RideWatcher,
        city: &City,
    ) -> Option<Vec<(String, i32)>> {
        let cars = free_cars(watcher, city, &self.trip, RADIUS_M).await?;
        let in_area = cars
            .into_iter()
            .filter(|car| point(car.position, "").is_ok_and(|at| city.area.contains(at)))
            .map(|car| (car.driver, car.distance_m as i32));
        Some(in_area.collect())
    }

    async fn check_expiry(self, watcher: &RideWatcher) -> Option<BrokenPromise> {
        if self.idle.is_empty() {
            return None;
        }
        let request = GetTripRequest {
            name: self.trip.name,
        };
        let found = watcher.peers.trips.clone().get_trip(request).await.ok()?;
        let trip = found
            .into_inner()
            .trip
            .filter(|trip| trip.state() == State::Expired)?;
        let nearest_m = self
            .idle
            .into_iter()
            .filter(|(car, _)| !trip.excluded_drivers.contains(car))
            .map(|(_, distance_m)| distance_m)
            .min()?;
        Some(BrokenPromise {
            distance_m: Some(nearest_m),
            ..lapse(Kind::CarNotAsked, &trip)
        })
    }

    async fn check_driver(
        &mut self,
        watcher: &RideWatcher,
        now: Timestamp,
    ) -> Option<BrokenPromise> {
        // The driver of a booking may wait until it is time to leave.
        if timestamp(self.trip.pickup_time, "").is_ok_and(|booked_for| now < booked_for) {
            return None;
        }
        let driver = name(&self.trip.driver, "").ok()?;
        let pickup = point(self.trip.pickup, "").ok()?;
        let (at, position) = watcher.position(driver).await?;
        let track = self.track.get_or_insert(CarTrack::new(at, position, 0.0));
        track.see(at, position);
        let approach = WatchedRide {
            waiting_places: Vec::new(),
            dropoff: Some(pickup),
            expected_m: 0.0,
        };
        track.long_stop(
            &approach,
            &SafetyRules {
                stop_s: STANDING_S,
                ..SafetyRules::default()
            },
        )?;
        let is_in_jam = watcher.is_in_jam(&self.trip.city, driver, position).await?;
        (!is_in_jam).then(|| BrokenPromise {
            occur_time: Some(to_timestamp(now)),
            distance_m: Some(position.distance_m(pickup) as i32),
            ..lapse(Kind::DriverStood, &self.trip)
        })
    }
}
