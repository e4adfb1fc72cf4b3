//! Compares what vehicles offer with what riders need. Features of vehicles must be needs of a
//! city, and a quote says whether a suitable vehicle is online.

use std::time::Duration;

use hexcab_proto::{
    identity::v1::Vehicle,
    location::v1::{DriverStatus, FindNearbyRequest},
};
use hexcab_types::Point;

use crate::{api::problem::Problem, cities::ShownCities, peers::Peers};

/// The search radius in a city whose rules this gateway does not have, metres.
const RADIUS_M: u32 = 5_000;
/// A driver whose last position is older than this counts as offline, milliseconds of the city's
/// clock.
const MAX_AGE_MS: i32 = 60_000;

/// A price does not wait longer for location.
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

/// Whether a suitable driver is near enough to the pickup, free or with another rider. None if
/// location does not answer: the rider then gets the price without this.
/// An empty `product` is any.
pub async fn is_suitable_online(
    peers: &Peers,
    cities: &ShownCities,
    city: &str,
    pickup: Point,
    product: &str,
    needs: &[String],
) -> Option<bool> {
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
        limit: 1,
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
    Some(!found.ok()?.ok()?.drivers.is_empty())
}
