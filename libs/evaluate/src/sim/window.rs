//! Plans a window: collects the open requests, the trips that may be exchanged and the available
//! cabs, calls the policy, and applies its plan.
//!
//! A trip that has a driver is included only if something has changed near it: its driver is a
//! candidate for an open request, or a cab that became free would arrive sooner. Candidates are the
//! nearest cabs by road. They are examined in the order of a lower bound for their driving time.
//! The number of candidates grows with the number of requests, so that riders in remote areas still
//! have a candidate when their neighbours take the nearest cabs.

use std::{
    cmp::Reverse,
    collections::{BTreeSet, HashMap, HashSet},
};

use hexcab_matching::{Candidate, OpenRequest, Window};
use hexcab_types::{DriverId, TripId};
use rand::RngExt as _;
use uuid::Uuid;

use super::{Event, Rules, Sim, cabs::Activity, drive::CabPosition};
use crate::{
    landmarks::{LandmarkTimes, lower_bound_ms},
    scenario::plane_distance_m,
};

/// The number of candidates that is sufficient if the last of them arrives within [`DENSE_MS`].
const DENSE_CANDIDATES: usize = 12;
/// See [`DENSE_CANDIDATES`].
const DENSE_MS: f64 = 240_000.0;

/// A window has all open requests after a cab became free, and at least at this interval.
const WHOLE_EVERY_MS: i64 = 10_000;

/// The maximum number of candidates for a trip that already has a cab.
const SWAP_CANDIDATES: usize = 10;

struct AvailableCab {
    cab: usize,
    from: CabPosition,
    landmark_times: LandmarkTimes,
    /// The trip to whose pickup the cab is driving.
    assigned_trip: Option<usize>,
    /// The milliseconds until the cab is free, if it has a rider.
    free_in_ms: i64,
}

/// A candidate: its index in the list of available cabs, and the real milliseconds until the
/// pickup.
type Eta = (usize, f64);

pub(super) fn driver_id(cab: usize) -> DriverId {
    DriverId::from(Uuid::from_u128(cab as u128 + 1))
}

/// The id of a request for the policies: its index plus one.
pub(crate) fn trip_id(trip: usize) -> TripId {
    TripId::from(Uuid::from_u128(trip as u128 + 1))
}

pub(super) fn index_of(id: Uuid) -> usize {
    usize::try_from(id.as_u128()).unwrap_or(usize::MAX) - 1
}

/// Sorts the next part of the list, which is enough for most requests. Returns the length of the
/// sorted part.
fn sort_some(bounds: &mut [(f32, usize)], sorted: usize) -> usize {
    const AT_ONCE: usize = 32;
    let rest = &mut bounds[sorted..];
    let order = |a: &(f32, usize), b: &(f32, usize)| a.0.total_cmp(&b.0).then(a.1.cmp(&b.1));
    if sorted > 0 || rest.len() <= AT_ONCE {
        rest.sort_unstable_by(order);
        return bounds.len();
    }
    rest.select_nth_unstable_by(AT_ONCE, order);
    rest[..AT_ONCE].sort_unstable_by(order);
    AT_ONCE
}

impl Sim<'_> {
    pub(super) fn plan_window(&mut self) {
        let factor = self.scenario.factor(self.now);
        let available = self.available(factor);
        let newly_free = std::mem::take(&mut self.newly_free);
        // Old requests had no driver in the last window. They are included again if a cab became
        // free since then, or after some time, because another cab may now be near.
        let new = std::mem::take(&mut self.new_open);
        let is_due = self.now - self.last_whole >= WHOLE_EVERY_MS;
        let trips_to_plan = if newly_free.is_empty() && !is_due {
            new
        } else {
            self.last_whole = self.now;
            self.open.clone()
        };
        let limit = self.setup.candidates.max(trips_to_plan.len());
        let mut rows: Vec<(usize, Vec<Eta>)> = Vec::new();
        for trip in trips_to_plan {
            let left_ms = self.trip_states[trip].deadline_ms - self.now;
            let etas = self.etas(trip, left_ms as f64, limit, &available, factor, |_| true);
            if !etas.is_empty() {
                rows.push((trip, etas));
            }
        }
        if self.setup.swaps {
            self.add_assigned_trips(&mut rows, &available, &newly_free, factor);
        }
        if rows.is_empty() {
            return;
        }
        let window = Window {
            requests: rows
                .iter()
                .map(|(trip, etas)| self.request_row(*trip, etas, &available))
                .collect(),
        };
        let plan = self.setup.matching.plan(&window);
        let changed = plan.pairs.iter().filter_map(|pair| {
            let trip = index_of(pair.trip.uuid());
            let cab = index_of(pair.driver.uuid());
            (self.trip_states[trip].cab != Some(cab)).then_some((trip, cab))
        });
        let changed = self.send_offers(changed.collect(), &available);
        let mut released = Vec::new();
        for &(trip, _) in &changed {
            if let Some(before) = self.trip_states[trip].cab.take() {
                released.push(before);
                self.trip_states[trip].excluded_cabs.push(before);
                self.trip_states[trip].swaps += 1;
            }
        }
        for &(trip, cab) in &changed {
            self.assign(trip, cab);
        }
        let exchanged = released.len();
        released.retain(|&cab| !changed.iter().any(|&(_, taker)| taker == cab));
        self.day_result.trips_lost += released.len();
        self.day_result.trips_turned += exchanged - released.len();
        for cab in released {
            match self.cabs[cab].activity {
                Activity::Fetching(..) => self.release(cab),
                Activity::Riding(_) => self.cabs[cab].next = None,
                Activity::Off | Activity::Standing(_) | Activity::Moving(_) => {}
            }
        }
        let trip_states = &self.trip_states;
        self.open
            .retain(|&trip| trip_states[trip].cab.is_none() && !trip_states[trip].has_offer);
    }

    fn available(&mut self, factor: f64) -> Vec<AvailableCab> {
        let now = self.now;
        let network = self.network;
        let swaps = self.setup.swaps;
        let swap_until_ms = self.setup.swap_until_ms;
        let chain_ms = self.setup.chain_ms;
        let mut available = Vec::new();
        for (at, cab) in self.cabs.iter_mut().enumerate() {
            if cab.thinking_until_ms > now {
                continue;
            }
            let (from, assigned_trip, free_in_ms) = match &mut cab.activity {
                Activity::Standing(target) => (target.position(network), None, 0),
                Activity::Moving(drive) => (drive.position(network, now, factor), None, 0),
                Activity::Fetching(trip, drive) => {
                    // As in the trip service, a trip is taken from a driver once at most.
                    let is_kept = !swaps || self.trip_states[*trip].swaps > 0;
                    if is_kept || drive.arrive_ms - now < swap_until_ms || cab.shift_over {
                        continue;
                    }
                    (drive.position(network, now, factor), Some(*trip), 0)
                }
                Activity::Riding(trip) => {
                    let left_ms = (cab.free_at_ms - now).max(0);
                    if chain_ms.is_none_or(|most| left_ms > most) || cab.shift_over {
                        continue;
                    }
                    (
                        CabPosition::standing(&self.trips[*trip].dropoff),
                        cab.next,
                        left_ms,
                    )
                }
                Activity::Off => continue,
            };
            available.push(AvailableCab {
                cab: at,
                landmark_times: network
                    .landmarks
                    .times_from(from.starts().iter().map(|start| (start.node, start.ms))),
                from,
                assigned_trip,
                free_in_ms,
            });
        }
        available
    }

    /// The nearest cabs of a trip by road that arrive within `limit_ms`, nearest first.
    fn etas(
        &mut self,
        trip: usize,
        limit_ms: f64,
        most: usize,
        available: &[AvailableCab],
        factor: f64,
        wanted: impl Fn(usize) -> bool,
    ) -> Vec<Eta> {
        let pickup = &self.trips[trip].pickup;
        let landmark_times = self.pickups[trip];
        let excluded_cabs = &self.trip_states[trip].excluded_cabs;
        let radius_m = self
            .market
            .map_or(f32::INFINITY, |market| market.city.dispatch.radius_m as f32);
        let mut bounds = std::mem::take(&mut self.bounds);
        bounds.clear();
        for (at, candidate) in available.iter().enumerate() {
            let drive_ms =
                f64::from(lower_bound_ms(&candidate.landmark_times, &landmark_times)) * factor;
            let least_ms = drive_ms + candidate.free_in_ms as f64;
            if least_ms <= limit_ms
                && wanted(at)
                && plane_distance_m(candidate.from.plane_point, pickup.plane_point) <= radius_m
                && !excluded_cabs.contains(&candidate.cab)
            {
                bounds.push((least_ms as f32, at));
            }
        }
        let mut sorted = 0;
        let mut etas: Vec<Eta> = Vec::new();
        // A few candidates are enough where there are many cabs.
        let enough = |etas: &[Eta]| {
            let is_dense =
                etas.len() >= DENSE_CANDIDATES && etas[DENSE_CANDIDATES - 1].1 <= DENSE_MS;
            if is_dense {
                DENSE_CANDIDATES.min(most)
            } else {
                most
            }
        };
        for next in 0..bounds.len() {
            if next == sorted {
                sorted = sort_some(&mut bounds, sorted);
            }
            let (least_ms, at) = bounds[next];
            let enough = enough(&etas);
            if etas.len() >= enough && f64::from(least_ms) >= etas[enough - 1].1 {
                break;
            }
            let from = &available[at].from;
            let mut ms = f32::INFINITY;
            for start in from.starts() {
                let drive = self.etas.ms(trip, start.node);
                if drive != hexcab_road::labels::NO_ROUTE {
                    ms = ms.min(start.ms + drive as f32);
                }
            }
            let street_point = match &self.cabs[available[at].cab].activity {
                Activity::Standing(target) => target.street_point(),
                Activity::Riding(trip) => Some(&self.trips[*trip].dropoff.street_point),
                Activity::Off | Activity::Moving(_) | Activity::Fetching(..) => None,
            };
            if let Some((along, _)) = street_point
                .and_then(|street_point| street_point.along_street(&pickup.street_point))
            {
                ms = ms.min(along as f32);
            }
            let eta_ms = f64::from(ms) * factor + available[at].free_in_ms as f64;
            if eta_ms <= limit_ms {
                let index = etas.partition_point(|&(_, other)| other <= eta_ms);
                if index < most {
                    etas.insert(index, (at, eta_ms));
                    etas.truncate(most);
                }
            }
        }
        self.bounds = bounds;
        etas.truncate(enough(&etas));
        etas
    }

    /// Adds the trips with a driver that this window may exchange, and removes the cabs of all
    /// other such trips.
    fn add_assigned_trips(
        &mut self,
        rows: &mut Vec<(usize, Vec<Eta>)>,
        available: &[AvailableCab],
        newly_free: &[usize],
        factor: f64,
    ) {
        let mut holders: HashMap<usize, usize> = HashMap::new();
        for (at, candidate) in available.iter().enumerate() {
            if let Some(trip) = candidate.assigned_trip {
                holders.insert(trip, at);
            }
        }
        let mut chosen: Vec<usize> = Vec::new();
        let mut seen: HashSet<usize> = HashSet::new();
        for (_, etas) in rows.iter() {
            for &(at, _) in etas {
                if let Some(trip) = available[at].assigned_trip
                    && seen.insert(trip)
                {
                    chosen.push(trip);
                }
            }
        }
        self.add_exchangeable_trips(
            available,
            newly_free,
            &holders,
            &mut seen,
            &mut chosen,
            factor,
        );
        let in_play: Vec<bool> = available
            .iter()
            .map(|candidate| {
                candidate
                    .assigned_trip
                    .is_none_or(|held| seen.contains(&held))
            })
            .collect();
        for trip in chosen {
            let own = holders[&trip];
            let patience_ms = self.trip_states[trip].deadline_ms - self.now;
            let mut etas = self.etas(
                trip,
                patience_ms as f64,
                SWAP_CANDIDATES,
                available,
                factor,
                |at| in_play[at],
            );
            if !etas.iter().any(|&(at, _)| at == own) {
                let arrive_ms = match &self.cabs[available[own].cab].activity {
                    Activity::Fetching(_, drive) => drive.arrive_ms,
                    Activity::Off
                    | Activity::Standing(_)
                    | Activity::Moving(_)
                    | Activity::Riding(_) => self.cabs[available[own].cab].free_at_ms,
                };
                etas.push((own, (arrive_ms - self.now).max(0) as f64));
            }
            rows.push((trip, etas));
        }
    }

    /// Adds trips whose pickup a newly free cab could reach before their present cab.
    fn add_exchangeable_trips(
        &self,
        available: &[AvailableCab],
        newly_free: &[usize],
        holders: &HashMap<usize, usize>,
        seen: &mut HashSet<usize>,
        chosen: &mut Vec<usize>,
        factor: f64,
    ) {
        let pace = factor / f64::from(self.network.fastest_m_ms);
        for candidate in available
            .iter()
            .filter(|available| newly_free.contains(&available.cab))
        {
            let mut trips: Vec<usize> = holders
                .iter()
                .filter(|&(trip, &holder)| {
                    let Activity::Fetching(_, drive) = &self.cabs[available[holder].cab].activity
                    else {
                        return false;
                    };
                    let pickup = self.trips[*trip].pickup.plane_point;
                    let least_ms =
                        f64::from(plane_distance_m(candidate.from.plane_point, pickup)) * pace;
                    least_ms * 1.3 < (drive.arrive_ms - self.now) as f64
                })
                .map(|(&trip, _)| trip)
                .collect();
            trips.sort_unstable();
            chosen.extend(trips.into_iter().filter(|trip| seen.insert(*trip)));
        }
    }

    fn request_row(
        &self,
        trip: usize,
        etas: &[Eta],
        available: &[AvailableCab],
    ) -> (OpenRequest, Vec<Candidate>) {
        let ride = &self.trips[trip];
        let ride_ms = f64::from(ride.drive_ms) * self.scenario.factor(self.now);
        let waited_ms = self.now - ride.request_ms;
        let free_cabs = etas
            .iter()
            .filter(|(at, _)| available[*at].assigned_trip.is_none())
            .count();
        let request = OpenRequest {
            trip: trip_id(trip),
            pickup: ride.pickup.street_point.at,
            waiting_s: waited_ms as f64 / 1_000.0,
            excluded: BTreeSet::new(),
            held: self.trip_states[trip].cab.map(driver_id),
            end_cost_s: self.place_cost_s(ride.end_node()),
            ride_s: ride_ms / 1_000.0,
            leaves_in_s: self.longest_drive_s(trip, free_cabs),
        };
        let candidate = |&(at, eta_ms): &Eta| Candidate {
            driver: driver_id(available[at].cab),
            eta_s: eta_ms / 1_000.0,
            free_in_s: available[at].free_in_ms as f64 / 1_000.0,
            distance_m: f64::from(plane_distance_m(
                available[at].from.plane_point,
                ride.pickup.plane_point,
            )),
            position_age_s: 0.0,
            here_cost_s: self.place_cost_s(available[at].from.starts()[0].node),
            reserve_s: 0.0,
        };
        (request, etas.iter().map(candidate).collect())
    }

    /// The cost of being free at a junction, from the last repositioning plan. It is 0 without
    /// repositioning.
    fn place_cost_s(&self, node: u32) -> f64 {
        let Some(moves) = self.setup.moves else {
            return 0.0;
        };
        let zone = moves.forecast.zone_of_node[node as usize] as usize;
        self.place_cost_s
            .get(zone)
            .map_or(0.0, |&cost_s| f64::from(cost_s))
    }

    /// Sends offers for the new pairs and returns those that are accepted immediately. If a free
    /// driver declines, the trip is planned again. If a driver in an exchange declines, no trip is
    /// exchanged.
    fn send_offers(
        &mut self,
        mut pairs: Vec<(usize, usize)>,
        available: &[AvailableCab],
    ) -> Vec<(usize, usize)> {
        let thinks = self.rules.answer_ms.1 > 0;
        if self.rules.refusals <= 0.0 && !thinks {
            return pairs;
        }
        let holders: HashSet<usize> = available
            .iter()
            .filter(|available| available.assigned_trip.is_some())
            .map(|available| available.cab)
            .collect();
        let mut broken = false;
        let mut later = HashSet::new();
        for &(trip, cab) in &pairs {
            let is_exchange = self.trip_states[trip].cab.is_some() || holders.contains(&cab);
            let refuses = self.random.random_bool(self.rules.refusals);
            if refuses {
                self.trip_states[trip].excluded_cabs.push(cab);
                broken |= is_exchange;
            }
            if refuses || !is_exchange && thinks {
                later.insert(trip);
            }
            if !is_exchange && (refuses || thinks) {
                self.send_offer(trip, cab, refuses);
            }
        }
        let is_exchange = |trip: usize, cab: usize| {
            self.trip_states[trip].cab.is_some() || holders.contains(&cab)
        };
        pairs.retain(|&(trip, cab)| !(later.contains(&trip) || broken && is_exchange(trip, cab)));
        pairs
    }

    /// Sends an offer. The driver and the trip are not part of other plans until the driver
    /// answers.
    fn send_offer(&mut self, trip: usize, cab: usize, refuses: bool) {
        let Rules {
            answer_ms: (least_ms, most_ms),
            refusal_ms,
            ..
        } = self.rules;
        let answer_ms = self.now
            + if refuses && most_ms == 0 {
                refusal_ms
            } else {
                self.random.random_range(least_ms..=most_ms)
            };
        self.trip_states[trip].has_offer = true;
        self.cabs[cab].thinking_until_ms = answer_ms;
        let event = if refuses {
            Event::Refused { cab, trip }
        } else {
            Event::Accepted { cab, trip }
        };
        self.queue.push(Reverse((answer_ms, event)));
    }

    /// Applies one pair of a plan.
    pub(super) fn assign(&mut self, trip: usize, cab: usize) {
        let now = self.time(self.now);
        self.suggestions
            .registry
            .driver_engaged(driver_id(cab), now);
        if matches!(self.cabs[cab].activity, Activity::Riding(_)) {
            self.cabs[cab].next = Some(trip);
            self.trip_states[trip].cab = Some(cab);
            return;
        }
        let (from, street_point) = self.end_drive(cab);
        self.send_to_pickup(cab, trip, &from, street_point.as_ref());
    }
}
