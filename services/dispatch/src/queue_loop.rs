//! Updates the queues at ranks and airports with the positions of free drivers, and stores them at
//! the trip service.
//!
//! Invariants: the queues are read from the trip service before the first update, so that a new
//! owner of the city continues with them. While location is unavailable, no driver loses a place.

use std::{sync::Arc, time::Duration};

use hexcab_chassis::{Clock, Periodic, Schedule, Tasks};
use hexcab_cities::QueueRules;
use hexcab_proto::location::v1::FindNearbyRequest;
use hexcab_types::{ProductId, Timestamp};
use tonic::Status;

use crate::{
    city_state::{CityRules, CityState},
    domain::queues::{MARGIN_M, Queues},
    peers::{Location, Trips},
    wire::queue as wire,
};

/// Interval between two updates, city clock.
const UPDATE_INTERVAL: Duration = Duration::from_secs(5);
/// Interval between two saves, city clock. After a crash, drivers have their places of this long
/// ago.
const SAVE_INTERVAL: chrono::TimeDelta = chrono::TimeDelta::seconds(15);
/// Maximum number of drivers of a product that are found at one queue. Location returns no more.
/// The largest airports have some hundred waiting taxis.
const DRIVERS_MAX: usize = 1_000;

pub struct QueueLoop {
    state: Arc<CityState>,
    clock: Clock,
    trips: Trips,
    location: Location,
    /// Whether the log says that a queue has too many drivers.
    is_full: bool,
    saved_at: Timestamp,
}

impl QueueLoop {
    pub fn new(state: Arc<CityState>, clock: Clock, trips: Trips, location: Location) -> Self {
        Self {
            state,
            clock,
            trips,
            location,
            is_full: false,
            saved_at: Timestamp::MIN_UTC,
        }
    }

    /// Updates the queues at intervals.
    pub fn start(self, tasks: &Tasks) {
        let schedule = Schedule::every(UPDATE_INTERVAL).on(&self.clock).delayed();
        tasks.every("queues", schedule, self);
    }

    async fn update(&mut self) -> Result<(), Status> {
        let state = self.state.clone();
        let now = self.clock.now();
        let rules = state.rules();
        let city = &rules.city;
        let queues = &rules.city.queues;
        // Before the active trips are loaded, it is not known which drivers are busy.
        if !state.is_rebuilt() || queues.is_empty() {
            return Ok(());
        }
        if state.with_queues(queues, |_| ()).is_none() {
            let stored = self.trips.queues(state.id.as_str()).await?;
            state.load_queues(queues, Queues::new(wire::places(&stored, queues)));
        }
        let found = self
            .location
            .find_waiting(queries(&rules), &city.needs)
            .await?;
        let is_full = found.iter().any(|drivers| drivers.len() >= DRIVERS_MAX);
        if is_full && !std::mem::replace(&mut self.is_full, is_full) {
            tracing::warn!(city = %state.id, most = DRIVERS_MAX, "more drivers of a product wait at a queue than can be found; the farthest ones have no place");
        }
        self.is_full = is_full;
        // The answers are in the order of `queries`: for each queue, one per product.
        let mut found = found.into_iter();
        let products = city.products.len();
        let found = queues
            .iter()
            .map(|_| found.by_ref().take(products).flatten().collect())
            .collect();
        let busy = state
            .with_trips(|trips| trips.busy(now))
            .unwrap_or_default();
        let places = state.with_queues(queues, |places| {
            places.update(queues, found, &busy, now);
            wire::to_places(places.places(), queues)
        });
        if let Some(places) = places.filter(|_| now - self.saved_at >= SAVE_INTERVAL) {
            let city = state.id.as_str();
            self.trips.save_queues(city, places, now).await?;
            self.saved_at = now;
        }
        Ok(())
    }
}

impl Periodic for QueueLoop {
    async fn run_once(&mut self) {
        if let Err(status) = self.update().await {
            tracing::warn!(city = %self.state.id, code = ?status.code(), error = status.message(), "cannot update the queues of drivers");
        }
    }
}

/// The searches for the free drivers near each zone: for each queue one search per product.
fn queries(rules: &CityRules) -> Vec<(ProductId, FindNearbyRequest)> {
    let city = &rules.city;
    let max_age_ms = rules.max_position_age_ms();
    let query = |rules: &QueueRules, product: &ProductId| FindNearbyRequest {
        city: city.id.to_string(),
        point: rules.waiting.centre().map(Into::into),
        radius_m: i32::try_from(rules.waiting.radius_m).unwrap_or(i32::MAX) + MARGIN_M as i32,
        limit: i32::try_from(DRIVERS_MAX).unwrap_or(i32::MAX),
        max_age_ms,
        product: product.to_string(),
        ..FindNearbyRequest::default()
    };
    let of_queue = |rules| {
        city.products
            .iter()
            .map(|product| &product.id)
            .map(move |product| (product.clone(), query(rules, product)))
    };
    city.queues.iter().flat_map(of_queue).collect()
}

#[cfg(test)]
mod tests {
    use hexcab_cities::{Circle, City};

    use super::*;
    use crate::domain::Policies;

    /// Otherwise a driver whose phone reports once per minute would get rides, but lose the place
    /// in a queue again and again.
    #[test]
    fn a_position_counts_for_a_queue_as_long_as_for_a_ride() {
        let mut city = City::load("sf").unwrap();
        city.dispatch.max_position_age_s = 75;
        city.queues = vec![QueueRules {
            id: "station".to_owned(),
            name: "Station".to_owned(),
            away_s: 600,
            short_ride_s: 1_800,
            waiting: Circle {
                lat: 37.7764,
                lon: -122.3943,
                radius_m: 100,
            },
            pickups: None,
        }];
        let policy = hexcab_matching::policy("batched", Default::default()).unwrap();
        let policies = Policies::One(policy.into());
        let queries = queries(&CityRules { city, policies });
        assert!(!queries.is_empty());
        assert!(queries.iter().all(|(_, query)| query.max_age_ms == 75_000));
    }
}
