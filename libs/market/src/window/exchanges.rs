//! Finds the exchanges in a plan: trips whose driver is still on the way and that other drivers
//! take over. Trips that depend on each other form one exchange, which succeeds or fails as a
//! whole.
//!
//! Invariants: a trip and a driver are in at most one exchange. An exchange has at least one trip
//! that already had a driver. A driver who is almost at the pickup keeps the trip.

use std::collections::{BTreeMap, HashMap, HashSet};

use chrono::TimeDelta;
use hexcab_road::{HourOfWeek, RoadTimes};
use hexcab_types::{DriverId, ExchangeId, TripId};

use super::{
    Request,
    plan::{PickupCandidate, RequestCandidates, RequestPlan},
};

/// A driver who has not accepted a swap is offered no other for this long.
pub const REST_AFTER_REFUSAL: TimeDelta = TimeDelta::minutes(5);

/// Trips that change drivers together.
#[derive(Debug, Clone)]
pub struct PlannedExchange {
    pub id: ExchangeId,
    /// The trips, each with its new driver.
    pub legs: Vec<RequestPlan>,
    /// Driving time that the exchange saves in total, milliseconds. A trip with a driver is
    /// compared with that driver, and an open request with the nearest driver without a trip, if
    /// there is one.
    pub saved_ms: i64,
}

/// Removes trips whose driver is closer to the pickup than `until_s`, and removes these drivers
/// from all other trips.
pub fn keep_close_drivers(
    found: &mut Vec<RequestCandidates>,
    road: &dyn RoadTimes,
    hour: HourOfWeek,
    until_s: f64,
) {
    keep_drivers_within(found, until_s, |request, own| {
        let leg = road
            .legs_from(&[own.start()], request.pickup, hour)
            .pop()??;
        Some(leg.seconds)
    });
}

/// Like [`keep_close_drivers`], with any source of driving times.
pub fn keep_drivers_within(
    found: &mut Vec<RequestCandidates>,
    until_s: f64,
    mut eta_s: impl FnMut(&Request, &PickupCandidate) -> Option<f64>,
) {
    let mut stays: HashSet<DriverId> = HashSet::new();
    found.retain(|it| {
        let Some(driver) = it.held else { return true };
        let moves = it
            .held_candidate()
            .and_then(|own| eta_s(&it.request, own))
            .is_some_and(|eta_s| eta_s >= until_s);
        if !moves {
            stays.insert(driver);
        }
        moves
    });
    let holders: HashSet<DriverId> = found.iter().filter_map(|it| it.held).collect();
    for it in found {
        it.nearby.retain(|near| {
            !stays.contains(&near.driver) && (!near.has_trip || holders.contains(&near.driver))
        });
    }
}

/// Removes resting drivers from the trips that only an exchange could give them.
pub fn leave_out(found: &mut [RequestCandidates], is_resting: impl Fn(DriverId) -> bool) {
    let holders: HashSet<DriverId> = found.iter().filter_map(|it| it.held).collect();
    for it in found {
        it.nearby.retain(|near| {
            let is_exchange = it.held.map_or_else(
                || holders.contains(&near.driver),
                |held| held != near.driver,
            );
            !(is_exchange && is_resting(near.driver))
        });
    }
}

/// Splits a plan into offers (including requests without a driver) and exchanges. `new_id` creates
/// the ids of the exchanges.
pub fn split(
    planned: Vec<RequestPlan>,
    mut new_id: impl FnMut() -> ExchangeId,
) -> (Vec<RequestPlan>, Vec<PlannedExchange>) {
    let holds: HashMap<DriverId, TripId> = planned
        .iter()
        .filter_map(|it| Some((it.held?, it.request.trip)))
        .collect();
    let (mut offers, mut moved): (Vec<RequestPlan>, BTreeMap<TripId, RequestPlan>) =
        Default::default();
    for it in planned {
        let chosen = it.chosen.map(|chosen| chosen.driver);
        match (it.held, chosen) {
            (Some(held), Some(driver)) if held != driver => {
                moved.insert(it.request.trip, it);
            }
            (Some(_), _) => {}
            (None, Some(driver)) if holds.contains_key(&driver) => {
                moved.insert(it.request.trip, it);
            }
            (None, _) => offers.push(it),
        }
    }
    let mut exchanges = Vec::new();
    while let Some(trip) = moved.keys().next().copied() {
        let together = linked_trips(trip, &moved, &holds);
        let legs: Vec<RequestPlan> = together
            .iter()
            .filter_map(|trip| moved.remove(trip))
            .collect();
        // Every trip that its driver leaves must get another driver.
        let left = |leg: &RequestPlan| {
            let driver = leg.chosen.map(|chosen| chosen.driver);
            driver
                .and_then(|driver| holds.get(&driver))
                .is_none_or(|trip| together.contains(trip))
        };
        if legs.iter().all(left) {
            let saved_ms = saved_ms(&legs, &holds);
            exchanges.push(PlannedExchange {
                id: new_id(),
                legs,
                saved_ms,
            });
        }
    }
    (offers, exchanges)
}

/// All trips that depend on `first`: the new driver of one is the current driver of the next.
fn linked_trips(
    first: TripId,
    moved: &BTreeMap<TripId, RequestPlan>,
    holds: &HashMap<DriverId, TripId>,
) -> Vec<TripId> {
    let leaves = |trip: &TripId| -> Option<TripId> {
        let driver = moved.get(trip)?.chosen?.driver;
        holds
            .get(&driver)
            .copied()
            .filter(|left| moved.contains_key(left))
    };
    let mut all = vec![first];
    let mut grown = true;
    while grown {
        let more: Vec<TripId> = moved
            .keys()
            .filter(|trip| !all.contains(trip))
            .filter(|trip| {
                all.iter().any(|it| leaves(it).as_ref() == Some(*trip))
                    || leaves(trip).is_some_and(|left| all.contains(&left))
            })
            .copied()
            .collect();
        grown = !more.is_empty();
        all.extend(more);
    }
    all.sort_unstable();
    all
}

fn saved_ms(legs: &[RequestPlan], holds: &HashMap<DriverId, TripId>) -> i64 {
    let saved_s = |leg: &RequestPlan| {
        let now = leg.chosen.map_or(0.0, |chosen| chosen.eta_s);
        let considered = |driver: DriverId| leg.considered.iter().find(|it| it.driver == driver);
        let before = match leg.held {
            Some(held) => considered(held).map(|it| it.eta_s),
            None => leg
                .considered
                .iter()
                .filter(|it| !holds.contains_key(&it.driver))
                .map(|it| it.eta_s)
                .min_by(f64::total_cmp),
        };
        before.map_or(0.0, |before| before - now)
    };
    (legs.iter().map(saved_s).sum::<f64>() * 1_000.0).round() as i64
}

pub fn exchanges_trips(policy: &str) -> bool {
    policy == hexcab_matching::Swaps::NAME
}

#[cfg(test)]
mod tests;
