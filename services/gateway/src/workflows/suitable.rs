//! Compares what vehicles offer with what riders need. Features of vehicles must be needs of a
//! city, and a quote says whether a suitable vehicle is online.

use std::time::Duration;

use chrono::TimeDelta;
use futures::future::join_all;
use hexcab_cities::punctuality::reserved_time;
use hexcab_proto::{
    identity::v1::Vehicle,
    location::v1::{DriverStatus, FindNearbyRequest},
    trip::v1::ListBookingsRequest,
};
use hexcab_types::{Point, Timestamp};

use crate::{api::problem::Problem, cities::ShownCities, peers::Peers, views::instant};

/// The search radius in a city whose rules this gateway does not have, metres.
const RADIUS_M: u32 = 5_000;
/// A driver whose last position is older than this counts as offline, milliseconds of the city's
/// clock.
const MAX_AGE_MS: i32 = 60_000;

/// Pre-bookings are looked up only if at most this many cars are within reach.
const FEW_CARS: i32 = 2;

/// A price does not wait longer for location, or for the trip service.
const ANSWER_WITHIN: Duration = Duration::from_millis(300);

/// Checks that the features of vehicles are needs in one of the cities. Drivers do not belong to a
/// city.
///
/// # Errors
/// 400 FIELD_INVALID with the features that can be chosen.
pub fn check_features(cities: &ShownCities, vehicles: &[Vehicle]) -> Result<(), Problem> {
    match unknown_feature(cities, vehicles) {
        Some((field, error)) => Err(Problem::field(field, error)),
        None => Ok(()),
    }
}

/// The field of the first feature that no city has, and the features that can be chosen.
pub fn unknown_feature(cities: &ShownCities, vehicles: &[Vehicle]) -> Option<(String, String)> {
    for (at, vehicle) in vehicles.iter().enumerate() {
        for feature in &vehicle.features {
            let mut errors = cities.iter().map(|city| {
                let known = city.rules().parse_needs(std::slice::from_ref(feature));
                known.err().map(|error| error.to_string())
            });
            let Some(first) = errors.next() else { continue };
            if let Some(error) = first.filter(|_| errors.all(|error| error.is_some())) {
                return Some((format!("vehicles[{at}].features"), error));
            }
        }
    }
    None
}

/// The suitable cars near enough to a pickup, free or with another rider.
#[derive(Debug, Clone, Copy)]
pub(crate) enum CarsInReach {
    None,
    /// Each has accepted a pre-booking. This is the latest of their departure times.
    BookedFrom(Timestamp),
    Some,
}

impl CarsInReach {
    /// Dispatch gives a driver no ride that would end after their next departure time.
    pub(crate) fn can_drive(self, ride: TimeDelta, now: Timestamp) -> bool {
        match self {
            Self::None => false,
            Self::BookedFrom(departs_at) => now + reserved_time(ride) <= departs_at,
            Self::Some => true,
        }
    }
}

/// `None` if location does not answer. An empty `product` is any.
pub(crate) async fn find_cars(
    peers: &Peers,
    cities: &ShownCities,
    city: &str,
    pickup: Point,
    product: &str,
    needs: &[String],
) -> Option<CarsInReach> {
    let rules = cities.get(city);
    let radius_m = rules.map_or(RADIUS_M, |city| city.rules().dispatch.radius_m);
    let online = [
        DriverStatus::Available,
        DriverStatus::EnRoute,
        DriverStatus::OnTrip,
    ];
    let request = FindNearbyRequest {
        city: city.to_owned(),
        point: Some(pickup.into()),
        radius_m: i32::try_from(radius_m).unwrap_or_default(),
        limit: FEW_CARS + 1,
        max_age_ms: MAX_AGE_MS,
        statuses: online.map(i32::from).to_vec(),
        product: product.to_owned(),
        needs: needs.to_vec(),
        ..FindNearbyRequest::default()
    };
    let search = peers
        .location
        .call_once(|mut location| async move { location.find_nearby(request).await });
    let found = tokio::time::timeout(peers.patience(ANSWER_WITHIN), search).await;
    let cars = found.ok()?.ok()?.drivers;
    if cars.len() > FEW_CARS as usize {
        return Some(CarsInReach::Some);
    }
    let departures = join_all(
        cars.into_iter()
            .map(|car| next_departure(peers, car.driver)),
    )
    .await;
    if departures.contains(&None) {
        return Some(CarsInReach::Some);
    }
    let latest = departures.into_iter().flatten().max();
    Some(latest.map_or(CarsInReach::None, CarsInReach::BookedFrom))
}

/// `None` also if the trip service does not answer.
async fn next_departure(peers: &Peers, driver: String) -> Option<Timestamp> {
    let request = ListBookingsRequest {
        driver,
        page_size: 1,
        ..ListBookingsRequest::default()
    };
    let list = peers
        .bookings
        .call_once(|mut bookings| async move { bookings.list_bookings(request).await });
    let listed = tokio::time::timeout(peers.patience(ANSWER_WITHIN), list).await;
    instant(listed.ok()?.ok()?.trips.first()?.activate_time)
}
