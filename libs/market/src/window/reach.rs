//! Decides when a distant car is considered: if few are nearer, and no busy one will be there sooner.
//!
//! Invariant: no search expires because it has waited for a busy car.

use std::collections::HashSet;

use chrono::TimeDelta;
use hexcab_types::{DriverId, Timestamp};

use super::{Request, plan::RequestCandidates};
use crate::rides::{Phase, Ride};

/// Routing a car from farther away searches much of a city's graph.
const NEAR_M: f64 = 6_000.0;
/// The nearest one in a direct line can be across a river.
const DISTANT_CARS: usize = 3;
/// No request waits for a ride while a car is this near.
const REMOTE_M: f64 = 1_200.0;
/// The first part of a drive is on a town's streets. Speeds are metres of the direct line per second.
const TOWN_M: f64 = 3_000.0;
const TOWN_M_S: f64 = 6.0;
const COUNTRY_M_S: f64 = 16.0;
/// The end of a ride is an estimate, so waiting for it must save this much.
const GAIN_MIN: TimeDelta = TimeDelta::seconds(90);
/// Waiting ends when the ride is this late, or the search has this long left.
const MARGIN: TimeDelta = TimeDelta::minutes(3);

/// Removes the distant cars that are not needed. The candidates are sorted by distance.
pub fn drop_distant(found: &mut RequestCandidates) {
    let farthest = found.held_candidate().or_else(|| {
        found
            .nearby
            .iter()
            .filter(|near| !near.has_trip)
            .take(DISTANT_CARS)
            .last()
    });
    let limit_m = farthest.map_or(NEAR_M, |near| near.distance_m.max(NEAR_M));
    found.nearby.retain(|near| near.distance_m <= limit_m);
}

/// Whether an open request has cars, but only distant ones.
pub fn is_remote(found: &RequestCandidates) -> bool {
    found.held.is_none()
        && found
            .nearby
            .first()
            .is_some_and(|near| near.distance_m > REMOTE_M)
}

/// Whether [`wait_for_rides`] would hold this request back if every car suited it.
pub fn could_wait(found: &RequestCandidates, rides: &[Ride], now: Timestamp) -> bool {
    is_remote(found) && sooner_rides(found, rides, now).next().is_some()
}

/// Removes all candidates of the remote requests that should wait for the end of a ride. Each ride
/// holds back one request.
pub fn wait_for_rides(
    found: &mut [RequestCandidates],
    rides: &[Ride],
    now: Timestamp,
    suits: impl Fn(&Request, DriverId) -> bool,
) {
    let mut awaited = HashSet::new();
    for it in found.iter_mut().filter(|it| is_remote(it)) {
        let soonest = sooner_rides(it, rides, now)
            .filter(|(_, driver)| !awaited.contains(driver) && suits(&it.request, *driver))
            .min();
        if let Some((_, driver)) = soonest {
            awaited.insert(driver);
            it.nearby.clear();
        }
    }
}

/// The busy drivers who would arrive well before the nearest candidate, and when.
fn sooner_rides(
    found: &RequestCandidates,
    rides: &[Ride],
    now: Timestamp,
) -> impl Iterator<Item = (Timestamp, DriverId)> {
    let before = now + drive(found.nearby[0].distance_m) - GAIN_MIN;
    rides
        .iter()
        // Most rides end too late, which shows without a distance.
        .filter(move |ride| ride.free_at < before)
        .filter_map(move |ride| Some((arrival(ride, &found.request, now)?, ride.driver)))
        .filter(move |(at, _)| *at < before)
}

fn arrival(ride: &Ride, request: &Request, now: Timestamp) -> Option<Timestamp> {
    let free_at = ride.free_at.max(now);
    let is_reliable = ride.phase == Phase::Riding
        && now < ride.free_at + MARGIN
        && free_at + MARGIN < request.expires_at
        && !request.excluded.contains(&ride.driver);
    is_reliable.then_some(free_at + drive(ride.end?.distance_m(request.pickup)))
}

fn drive(distance_m: f64) -> TimeDelta {
    let town_m = distance_m.min(TOWN_M);
    TimeDelta::seconds((town_m / TOWN_M_S + (distance_m - town_m) / COUNTRY_M_S) as i64)
}
