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
/// Metres of the direct line per second, out of town.
const SPEED_M_S: f64 = 12.0;
/// The end of a ride is an estimate. Waiting must save this much, and ends when the ride is this
/// late or the search has this long left.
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
            .is_some_and(|near| near.distance_m > NEAR_M)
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
        let request = &it.request;
        let distant_at = now + drive(it.nearby[0].distance_m);
        let soonest = rides
            .iter()
            .filter(|ride| !awaited.contains(&ride.driver) && suits(request, ride.driver))
            .filter_map(|ride| Some((arrival(ride, request, now)?, ride.driver)))
            .min();
        if let Some((at, driver)) = soonest
            && at + MARGIN < distant_at
        {
            awaited.insert(driver);
            it.nearby.clear();
        }
    }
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
    TimeDelta::seconds((distance_m / SPEED_M_S) as i64)
}
