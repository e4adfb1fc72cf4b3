//! Matches the requests of a window with drivers: calculates driving times and costs, and lets the
//! policy choose.
//!
//! Invariants: a busy or excluded driver is never chosen. A driver is chosen at most once per
//! window. The cost of each choice is among the recorded ones.

use std::{
    collections::{HashMap, HashSet},
    num::NonZero,
    sync::Arc,
    thread,
};

use hexcab_cities::{City, Need};
use hexcab_matching::{Candidate, OpenRequest, Policy, Window};
use hexcab_road::{HourOfWeek, Origin, RoadTimes};
use hexcab_types::{DriverId, Point, Timestamp, TripId};

use super::{
    Considered, Request, Rival,
    reserved_vehicles::{NeedBits, Reservation, reservations},
};
use crate::{patience::Patience, zone_map::ZoneCosts};

/// Number of requests whose driving times one thread calculates. More requests use several threads.
const REQUESTS_PER_THREAD: usize = 64;

/// Minimum time by which a driver must be closer to count as a rival, seconds.
const SOONER_S: f64 = 1.0;
/// A pre-booking gets a car even if an order for now is this much nearer to it, seconds.
const BOOKING_PRIORITY_S: f64 = 1_800.0;
/// Maximum number of rivals that a decision records.
const RIVALS_MAX: usize = 5;

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct PickupCandidate {
    pub driver: DriverId,
    pub position: Point,
    /// Great-circle distance to the pickup, metres.
    pub distance_m: f64,
    pub age_ms: i32,
    /// The direction of travel in degrees clockwise from north; `None` when the driver stands
    /// still.
    pub heading_deg: Option<u16>,
    /// Whether the driver's app reports that they are on the way to a pickup.
    pub has_trip: bool,
    /// Which of the city's needs the vehicle satisfies.
    pub offers: NeedBits,
    pub trust: PositionTrust,
}

/// How sure it is that a car is where its phone says.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PositionTrust {
    Good,
    /// The car is within some blocks.
    Inaccurate,
    /// The position comes from a radio mast, or is a jump.
    Doubtful,
}

impl PositionTrust {
    /// How much longer another driver may need and still be preferred, seconds. A driver with a
    /// doubtful position still gets a ride for which there is nobody else.
    const fn surcharge_s(self) -> f64 {
        match self {
            Self::Good => 0.0,
            Self::Inaccurate => 30.0,
            Self::Doubtful => 900.0,
        }
    }
}

impl PickupCandidate {
    /// The start of the drive. A moving car cannot turn before the next junction, and has come
    /// closer to it since the position was recorded.
    pub fn start(&self) -> Origin {
        Origin::car(self.position, self.heading_deg.map(u32::from), self.age_ms)
    }
}

/// A request with the drivers near it, nearest first.
#[derive(Debug, Clone)]
pub struct RequestCandidates {
    pub request: Arc<Request>,
    /// The drivers. If a driver has the trip already, they are included.
    pub nearby: Vec<PickupCandidate>,
    /// The driver who has the trip; `None` for an open request.
    pub held: Option<DriverId>,
    /// The trace context of the search, if the search was in the trace of another ride.
    pub searched_in: Option<String>,
}

impl RequestCandidates {
    pub(super) fn held_candidate(&self) -> Option<&PickupCandidate> {
        let held = self.held?;
        self.nearby.iter().find(|near| near.driver == held)
    }
}

#[derive(Debug, Clone)]
pub struct RequestPlan {
    pub request: Arc<Request>,
    /// The drivers that were considered, with the lowest cost first.
    pub considered: Vec<Considered>,
    /// The driver who should get the offer, or who takes over the trip in an exchange.
    pub chosen: Option<ChosenDriver>,
    /// See [`RequestCandidates::held`].
    pub held: Option<DriverId>,
    /// See [`RequestCandidates::searched_in`].
    pub searched_in: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct ChosenDriver {
    pub driver: DriverId,
    /// Road ETA to the pickup, seconds.
    pub eta_s: f64,
    /// Great-circle distance, metres.
    pub distance_m: f64,
}

/// Removes busy and excluded drivers, and keeps at most `most` others.
pub fn narrow(found: &mut RequestCandidates, busy: &HashSet<DriverId>, most: usize) {
    let excluded = &found.request.excluded;
    found
        .nearby
        .retain(|near| !busy.contains(&near.driver) && !excluded.contains(&near.driver));
    found.nearby.truncate(most);
}

/// For each matched trip, the drivers who were closer, and the trips that they got.
pub fn rivals(planned: &[RequestPlan]) -> HashMap<TripId, Vec<Rival>> {
    let assigned: HashMap<DriverId, &RequestPlan> = planned
        .iter()
        .filter_map(|it| Some((it.chosen?.driver, it)))
        .collect();
    let mut all = HashMap::new();
    for it in planned {
        let Some(chosen) = it.chosen else { continue };
        let mut nearer: Vec<Rival> = it
            .considered
            .iter()
            .filter(|other| other.eta_s + SOONER_S < chosen.eta_s)
            .map(|other| describe_rival(other, assigned.get(&other.driver).copied()))
            .collect();
        nearer.sort_by(|a, b| a.eta_s.total_cmp(&b.eta_s).then(a.driver.cmp(&b.driver)));
        nearer.truncate(RIVALS_MAX);
        if !nearer.is_empty() {
            all.insert(it.request.trip, nearer);
        }
    }
    all
}

/// `other_trip` is the trip that the rival got instead, if any.
fn describe_rival(rival: &Considered, other_trip: Option<&RequestPlan>) -> Rival {
    let next_eta_s = |trip: &RequestPlan| {
        trip.considered
            .iter()
            .filter(|other| other.driver != rival.driver)
            .map(|other| other.eta_s)
            .min_by(f64::total_cmp)
    };
    Rival {
        driver: rival.driver,
        eta_s: rival.eta_s,
        trip: other_trip.and_then(|trip| Some((trip.request.trip, trip.chosen?.eta_s))),
        next_eta_s: other_trip.and_then(next_eta_s),
    }
}

/// The time and the limits that a plan depends on.
#[derive(Debug, Clone, Copy)]
pub struct PlanContext<'a> {
    /// The current time, city clock.
    pub now: Timestamp,
    /// The hour of the week, which determines the traffic.
    pub hour: HourOfWeek,
    /// How long riders wait before they cancel, seconds; infinite when unknown.
    pub patience_s: f64,
    /// What riders can ask for.
    pub needs: &'a [Need],
}

impl<'a> PlanContext<'a> {
    pub fn new(city: &'a City, now: Timestamp) -> Self {
        Self {
            now,
            hour: city.hour_of_week(now),
            patience_s: city.dispatch.patience_s.map_or(f64::INFINITY, f64::from),
            needs: &city.needs,
        }
    }
}

/// Whether the policy allows this driver for an open request: they have a route to the pickup and
/// arrive before the rider gives up.
pub fn arrives_in_time(
    request: &Arc<Request>,
    near: PickupCandidate,
    policy: &dyn Policy,
    road: &dyn RoadTimes,
    context: PlanContext<'_>,
) -> bool {
    let found = RequestCandidates {
        request: request.clone(),
        nearby: vec![near],
        held: None,
        searched_in: None,
    };
    let request = open_request(&found, context);
    let candidates = candidates(&found, &etas_s(&found, road, context.hour), &[]);
    candidates
        .iter()
        .map(|it| policy.cost_ms(&request, it))
        .any(|cost| cost.is_some())
}

/// What a policy may know. `etas_s` has the driving time of each candidate of each request, which
/// is infinite without a route. The learned `patience` applies unless the context has a fixed one.
pub fn policy_input(
    found: &[RequestCandidates],
    etas_s: &[Vec<f64>],
    context: PlanContext<'_>,
    costs: Option<&ZoneCosts>,
    patience: &Patience,
) -> Window {
    let rows = found.iter().zip(etas_s).map(|(found, etas_s)| {
        (
            open_request(found, context),
            candidates(found, etas_s, context.needs),
        )
    });
    let mut window = Window {
        requests: rows.collect(),
    };
    if context.patience_s.is_infinite() {
        limit_drives(found, &mut window, patience);
    }
    prefer_bookings(found, &mut window);
    if let Some(costs) = costs {
        weigh_places(found, &mut window, costs);
    }
    window
}

/// Lets the policy choose. `window` is the [`policy_input`] of `found`.
pub fn choose(
    found: Vec<RequestCandidates>,
    window: &Window,
    policy: &dyn Policy,
    needs: &[Need],
) -> Vec<RequestPlan> {
    let drivers: HashMap<TripId, DriverId> = policy
        .plan(window)
        .pairs
        .iter()
        .map(|pair| (pair.trip, pair.driver))
        .collect();
    found
        .into_iter()
        .zip(&window.requests)
        .map(|(found, (request, candidates))| {
            let reserved = reservations(&found, needs);
            let considered = rank_by_cost(policy, request, candidates, &reserved, &found.nearby);
            let chosen = drivers
                .get(&request.trip)
                .and_then(|driver| considered.iter().find(|it| it.driver == *driver))
                .map(|it| ChosenDriver {
                    driver: it.driver,
                    eta_s: it.eta_s,
                    distance_m: it.distance_m,
                });
            RequestPlan {
                request: found.request,
                considered,
                chosen,
                held: found.held,
                searched_in: found.searched_in,
            }
        })
        .collect()
}

/// The candidates that the policy allows, with the lowest cost first.
fn rank_by_cost(
    policy: &dyn Policy,
    request: &OpenRequest,
    candidates: &[Candidate],
    reserved: &[Option<Reservation>],
    nearby: &[PickupCandidate],
) -> Vec<Considered> {
    let mut ranked: Vec<_> = candidates
        .iter()
        .zip(reserved)
        .zip(nearby)
        .filter_map(|((candidate, reservation), near)| {
            Some(Considered {
                driver: candidate.driver,
                eta_s: candidate.eta_s,
                distance_m: candidate.distance_m,
                position_age_ms: (candidate.position_age_s * 1_000.0) as i32,
                cost_ms: policy.cost_ms(request, candidate)?,
                reserved_for: reservation.map(|it| it.need),
                is_position_unsure: near.trust != PositionTrust::Good,
            })
        })
        .collect();
    // The id decides between equal costs, so the order is the same in every run.
    ranked.sort_unstable_by_key(|it| (it.cost_ms, it.driver));
    ranked
}

/// The driving times for [`policy_input`].
pub fn all_etas_s(
    found: &[RequestCandidates],
    road: &dyn RoadTimes,
    hour: HourOfWeek,
) -> Vec<Vec<f64>> {
    let row = |found: &RequestCandidates| etas_s(found, road, hour);
    if found.len() <= REQUESTS_PER_THREAD {
        return found.iter().map(row).collect();
    }
    let threads = thread::available_parallelism().map_or(1, NonZero::get);
    let share = found.len().div_ceil(threads);
    thread::scope(|scope| {
        let parts: Vec<_> = found
            .chunks(share)
            .map(|part| scope.spawn(move || part.iter().map(row).collect::<Vec<_>>()))
            .collect();
        parts
            .into_iter()
            .flat_map(|part| {
                part.join()
                    .expect("the calculation of driving times does not panic")
            })
            .collect()
    })
}

/// Riders who have booked ahead or need a special vehicle cannot simply take another cab, so what
/// other riders do says nothing about them.
fn limit_drives(found: &[RequestCandidates], window: &mut Window, patience: &Patience) {
    for (found, (open, _)) in found.iter().zip(&mut window.requests) {
        let request = &found.request;
        if found.held.is_none() && request.pickup_time.is_none() && request.needs.is_empty() {
            let search_s =
                open.waiting_s..(request.expires_at - request.created_at).as_seconds_f64();
            let free_cars = found.nearby.iter().filter(|near| !near.has_trip).count();
            open.leaves_in_s = patience.longest_drive_s(search_s, free_cars);
        }
    }
}

/// A pre-booking was promised, so it gets a scarce car before an order for now does.
fn prefer_bookings(found: &[RequestCandidates], window: &mut Window) {
    let is_booked = |it: &RequestCandidates| it.request.pickup_time > Some(it.request.created_at);
    if !found.iter().any(|it| it.held.is_none() && is_booked(it)) {
        return;
    }
    for (found, (_, candidates)) in found.iter().zip(&mut window.requests) {
        if found.held.is_none() && !is_booked(found) {
            for candidate in candidates {
                candidate.reserve_s += BOOKING_PRIORITY_S;
            }
        }
    }
}

/// Adds the costs of the zones where rides end and where drivers are.
fn weigh_places(found: &[RequestCandidates], window: &mut Window, costs: &ZoneCosts) {
    // A driver is a candidate of many requests.
    let mut here_cost_s = HashMap::new();
    for (found, (request, candidates)) in found.iter().zip(&mut window.requests) {
        request.end_cost_s = found.request.dropoff.map_or(0.0, |end| costs.at(end));
        for (near, candidate) in found.nearby.iter().zip(candidates) {
            candidate.here_cost_s = *here_cost_s
                .entry(near.driver)
                .or_insert_with(|| costs.at(near.position));
        }
    }
}

fn open_request(found: &RequestCandidates, context: PlanContext<'_>) -> OpenRequest {
    let request = &found.request;
    let waiting_s = (context.now - request.created_at).as_seconds_f64();
    // The search for a booked ride begins before its rider waits.
    let ready_at = request.not_before_pickup_time(request.created_at);
    let leaves_in_s = context.patience_s - (context.now - ready_at).as_seconds_f64();
    OpenRequest {
        trip: request.trip,
        pickup: request.pickup,
        waiting_s,
        excluded: request.excluded.clone(),
        held: found.held,
        leaves_in_s,
        end_cost_s: 0.0,
        ride_s: request.ride_s.into(),
    }
}

fn etas_s(found: &RequestCandidates, road: &dyn RoadTimes, hour: HourOfWeek) -> Vec<f64> {
    let from: Vec<Origin> = found.nearby.iter().map(PickupCandidate::start).collect();
    road.legs_from(&from, found.request.pickup, hour)
        .iter()
        .map(|leg| leg.map_or(f64::INFINITY, |leg| leg.seconds))
        .collect()
}

/// A driver without a route stays in the list, because callers zip it with `found.nearby`.
fn candidates(found: &RequestCandidates, etas_s: &[f64], needs: &[Need]) -> Vec<Candidate> {
    found
        .nearby
        .iter()
        .zip(etas_s)
        .zip(reservations(found, needs))
        .map(|((near, &eta_s), reservation)| Candidate {
            driver: near.driver,
            eta_s,
            distance_m: near.distance_m,
            position_age_s: f64::from(near.age_ms) / 1_000.0,
            free_in_s: 0.0,
            here_cost_s: 0.0,
            // No driver loses their trip because of a bad position.
            reserve_s: if found.held == Some(near.driver) {
                0.0
            } else {
                near.trust.surcharge_s() + reservation.map_or(0.0, |it| it.wait_s.into())
            },
        })
        .collect()
}

#[cfg(test)]
pub(super) mod tests;
