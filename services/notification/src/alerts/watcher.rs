//! Watches the rides of all cities, and raises an alert about a car that stands still for long or a
//! ride with a large detour. It also finds the cars that are late for a pickup.
//!
//! This runs in the service and not in the console, so that nothing is missed while no console is
//! open. All replicas watch, and the database keeps the first alert of a ride. So there is no gap
//! when a replica ends.

use std::{
    collections::{HashMap, HashSet, hash_map::Entry},
    time::Duration,
};

use futures::{StreamExt as _, future::join_all, stream};
use hexcab_chassis::Clock;
use hexcab_cities::{City, SafetyRules};
use hexcab_proto::{
    convert::{FieldError, name, point, timestamp},
    location::v1::{
        DriverStatus, FindNearbyRequest, GetDriverPositionRequest, GetDriverTrackRequest,
        ListTrackPositionsRequest,
    },
    track::fixes,
    trip::v1::{ListTripsRequest, State, Trip},
};
use hexcab_track::Track;
use hexcab_types::{DriverId, Point, RiderId, Timestamp, TripId};
use tokio_util::sync::CancellationToken;
use tonic::Status;
use uuid::Uuid;

use super::{Alerts, bookings::BookingsAtRisk, late_pickups::DuePickup, standing::Approaches};
use crate::{
    consumer::TripEvents,
    domain::{
        alert::{AlertKind, Measured, NewAlert},
        ride_watch::{CarTrack, WatchedRide, is_jam},
    },
    peers::RidePeers,
    promises::watch::WaitingRiders,
};

/// Interval between two checks of a ride, by the city's clock.
const LOOK_EVERY: Duration = Duration::from_secs(15);
/// The shortest interval by the machine's clock, for simulations that run faster.
const PAUSE_MIN: Duration = Duration::from_secs(1);
/// Number of positions that are requested at the same time.
pub(crate) const AT_ONCE: usize = 32;
/// Maximum number of trips in a page of the trip service.
const PAGE: i32 = 1_000;
/// Cars within this distance of a standing one show whether there is a traffic jam.
const JAM_RADIUS_M: i32 = 700;
const JAM_CARS_MAX: i32 = 30;
/// A track that begins later in its ride is incomplete.
const TRACK_LATE_MS: i64 = 120_000;

pub struct RideWatcher {
    pub alerts: Alerts,
    /// The city's clock.
    pub city: Clock,
    /// Knows the rides and the positions of the cars.
    pub peers: RidePeers,
}

/// A ride with what is known about its car.
struct Watched {
    driver: DriverId,
    rider: Option<RiderId>,
    /// The name of the quote, which changes with the destination.
    quote: String,
    ride: WatchedRide,
    /// When the ride began, in milliseconds since 1970.
    start_ms: i64,
    track: Option<CarTrack>,
    reported: HashSet<&'static str>,
}

impl Watched {
    /// What is not reported yet.
    fn findings(&self, track: &CarTrack, rules: &SafetyRules) -> Vec<(AlertKind, Measured)> {
        let stop = track.long_stop(&self.ride, rules);
        let detour = track.detour(&self.ride, rules);
        [(AlertKind::LongStop, stop), (AlertKind::Detour, detour)]
            .into_iter()
            .filter(|(kind, _)| !self.reported.contains(kind.as_str()))
            .filter_map(|(kind, found)| Some((kind, found?)))
            .collect()
    }

    fn update(&mut self, new: Self) {
        if new.quote != self.quote {
            self.quote = new.quote;
            self.ride.redirect(new.ride, self.track.as_mut());
        }
    }
}

#[derive(Default)]
struct WatchedCity {
    rides: HashMap<TripId, Watched>,
    /// The late pickups whose riders were told.
    told: HashSet<Uuid>,
    approaches: Approaches,
    bookings: BookingsAtRisk,
    waiting: WaitingRiders,
}

impl RideWatcher {
    /// Watches until shutdown. `messages` tells riders about late cars.
    pub async fn run(
        self,
        messages: TripEvents,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let mut rides: HashMap<String, WatchedCity> = HashMap::new();
        loop {
            for (city, rules) in self.alerts.rules.iter() {
                let watched = rides.entry(city.to_owned()).or_default();
                let rules = rules.get();
                let look = self.look(&rules, watched, &messages);
                match shutdown.run_until_cancelled(look).await {
                    None => return Ok(()),
                    Some(Ok(())) => {}
                    Some(Err(error)) => {
                        tracing::warn!(city, %error, "cannot watch the rides of a city now; retrying");
                    }
                }
            }
            let pause =
                async { tokio::join!(self.city.sleep(LOOK_EVERY), tokio::time::sleep(PAUSE_MIN)) };
            if shutdown.run_until_cancelled(pause).await.is_none() {
                return Ok(());
            }
        }
    }

    async fn look(
        &self,
        city: &City,
        watched: &mut WatchedCity,
        messages: &TripEvents,
    ) -> Result<(), Status> {
        let id = city.id.as_str();
        let (pickups, rides): (Vec<Trip>, Vec<Trip>) = self
            .rides(id)
            .await?
            .into_iter()
            .partition(|trip| trip.state() != State::InProgress);
        self.check_rides(id, &city.safety, rides, &mut watched.rides)
            .await;
        self.check_pickups(city, &pickups, &mut watched.told, messages)
            .await;
        watched
            .approaches
            .check(self, messages, city, &pickups)
            .await;
        watched.bookings.check(self, city, &pickups).await;
        watched.waiting.check(self, city, pickups).await;
        Ok(())
    }

    async fn check_pickups(
        &self,
        city: &City,
        trips: &[Trip],
        told: &mut HashSet<Uuid>,
        messages: &TripEvents,
    ) {
        let now = self.city.now();
        let (known, due): (Vec<_>, Vec<_>) = trips
            .iter()
            .filter_map(|trip| DuePickup::new(trip, city, now))
            .partition(|pickup| told.contains(&pickup.id));
        *told = known.iter().map(|pickup| pickup.id).collect();
        let mut late = Vec::new();
        for some in due.chunks(AT_ONCE) {
            let cars = join_all(some.iter().map(|pickup| self.position(pickup.driver))).await;
            for (pickup, car) in some.iter().zip(cars) {
                if pickup.is_late(car.map(|(_, position)| position), city, now) {
                    late.extend(pickup.news(now));
                }
            }
        }
        match messages.record(&late).await {
            Ok(()) => told.extend(late.iter().map(|news| news.event_id)),
            Err(error) => tracing::warn!(%error, "cannot tell riders about late cars; retrying"),
        }
    }

    async fn check_rides(
        &self,
        city: &str,
        rules: &SafetyRules,
        trips: Vec<Trip>,
        watched: &mut HashMap<TripId, Watched>,
    ) {
        let mut open = HashSet::new();
        for trip in trips {
            match read(&trip) {
                Ok((id, ride)) => {
                    open.insert(id);
                    match watched.entry(id) {
                        Entry::Occupied(known) => known.into_mut().update(ride),
                        Entry::Vacant(new) => {
                            new.insert(ride);
                        }
                    }
                }
                Err(error) => tracing::warn!(trip = trip.name, %error, "a ride cannot be watched"),
            }
        }
        watched.retain(|id, _| open.contains(id));
        stream::iter(watched.iter_mut())
            .for_each_concurrent(AT_ONCE, |(id, ride)| self.check(city, rules, *id, ride))
            .await;
    }

    async fn rides(&self, city: &str) -> Result<Vec<Trip>, Status> {
        let mut trips = Vec::new();
        let mut request = ListTripsRequest {
            city: city.to_owned(),
            states: [
                State::Requested,
                State::Offered,
                State::EnRoute,
                State::InProgress,
            ]
            .map(i32::from)
            .to_vec(),
            page_size: PAGE,
            ..ListTripsRequest::default()
        };
        loop {
            let page = self
                .peers
                .trips
                .clone()
                .list_trips(request.clone())
                .await?
                .into_inner();
            trips.extend(page.trips);
            if page.next_page_token.is_empty() {
                return Ok(trips);
            }
            request.page_token = page.next_page_token;
        }
    }

    async fn check(&self, city: &str, rules: &SafetyRules, id: TripId, watched: &mut Watched) {
        // A phone without a network sends no position, and an old one says nothing.
        let Some((at, position)) = self.position(watched.driver).await else {
            return;
        };
        let mut track = match &mut watched.track {
            Some(track) => {
                track.see(at, position);
                *track
            }
            None => {
                let driven_m = self.driven_m(watched.driver).await;
                *watched.track.insert(CarTrack::new(at, position, driven_m))
            }
        };
        if watched.findings(&track, rules).is_empty() {
            return;
        }
        if let Some(filtered) = self.whole_track(watched).await {
            track.correct(&filtered);
            watched.track = Some(track);
        }
        let position = track.position();
        for (kind, measured) in watched.findings(&track, rules) {
            // Without the other cars it is unknown whether there is a traffic jam. The next check
            // decides.
            if kind == AlertKind::LongStop
                && self.is_in_jam(city, watched.driver, position).await != Some(false)
            {
                continue;
            }
            let new = self.alert(city, id, watched, kind, measured, position);
            match self.alerts.raise(&new).await {
                Ok(_) => {
                    watched.reported.insert(kind.as_str());
                }
                Err(error) => {
                    tracing::warn!(trip.id = %id, %error, "cannot store an alert; retrying")
                }
            }
        }
    }

    fn alert(
        &self,
        city: &str,
        trip: TripId,
        watched: &Watched,
        kind: AlertKind,
        measured: Measured,
        position: Point,
    ) -> NewAlert {
        NewAlert {
            trip: Some(trip),
            driver: Some(watched.driver),
            rider: watched.rider,
            position: Some(position),
            measured,
            ..NewAlert::new(
                Uuid::now_v7().into(),
                kind,
                city.to_owned(),
                self.city.now(),
            )
        }
    }

    pub(crate) async fn position(&self, driver: DriverId) -> Option<(Timestamp, Point)> {
        let request = GetDriverPositionRequest {
            driver: driver.name(),
        };
        let mut location = self.peers.location.clone();
        let found = location
            .get_driver_position(request)
            .await
            .ok()?
            .into_inner();
        let at = timestamp(found.record_time, "record_time").ok()?;
        Some((at, point(found.position, "position").ok()?))
    }

    /// The filtered track of a ride, unless location has lost its beginning.
    async fn whole_track(&self, watched: &Watched) -> Option<Track> {
        let request = ListTrackPositionsRequest {
            driver: watched.driver.name(),
            start_time_ms: watched.start_ms,
            includes_earlier_trips: true,
        };
        let listed = self
            .peers
            .location
            .clone()
            .list_track_positions(request)
            .await;
        let track = Track::new(fixes(listed.ok()?.into_inner().positions));
        (track.points.first()?.recorded_ms - watched.start_ms < TRACK_LATE_MS).then_some(track)
    }

    /// The distance that a ride had when this process saw it for the first time. Without an answer,
    /// the ride counts from here, and a detour is found later or not at all.
    async fn driven_m(&self, driver: DriverId) -> f64 {
        let request = GetDriverTrackRequest {
            driver: driver.name(),
        };
        let found = self.peers.location.clone().get_driver_track(request).await;
        let legs = found.map_or_else(|_| Vec::new(), |found| found.into_inner().legs);
        let ride = legs
            .iter()
            .rfind(|leg| leg.status() == DriverStatus::OnTrip);
        ride.map_or(0.0, |leg| leg.distance_m)
    }

    /// Whether the cars around a standing one stand, too; `None` if location does not answer.
    pub(crate) async fn is_in_jam(
        &self,
        city: &str,
        driver: DriverId,
        position: Point,
    ) -> Option<bool> {
        let request = FindNearbyRequest {
            city: city.to_owned(),
            point: Some(position.into()),
            radius_m: JAM_RADIUS_M,
            limit: JAM_CARS_MAX,
            statuses: vec![DriverStatus::EnRoute.into(), DriverStatus::OnTrip.into()],
            excluded_drivers: vec![driver.name()],
            ..FindNearbyRequest::default()
        };
        let found = self
            .peers
            .location
            .clone()
            .find_nearby(request)
            .await
            .ok()?;
        let cars = found.into_inner().drivers;
        let moving: Vec<bool> = cars.iter().map(|car| car.moving).collect();
        Some(is_jam(&moving))
    }
}

fn read(trip: &Trip) -> Result<(TripId, Watched), FieldError> {
    let mut waiting_places = vec![point(trip.pickup, "pickup")?];
    for stop in &trip.stops {
        waiting_places.push(point(stop.point, "stops.point")?);
    }
    let ride = WatchedRide {
        waiting_places,
        dropoff: (!trip.has_no_destination).then_some(point(trip.dropoff, "dropoff")?),
        expected_m: trip.trip_distance_m.into(),
    };
    let watched = Watched {
        driver: name(&trip.driver, "driver")?,
        rider: name(&trip.rider, "rider").ok(),
        quote: trip.quote.clone(),
        ride,
        start_ms: trip.start_time.map_or(0, |at| at.seconds * 1_000),
        track: None,
        reported: HashSet::new(),
    };
    Ok((name(&trip.name, "name")?, watched))
}
