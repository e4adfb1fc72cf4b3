//! Computes how many riders could be served if everything were known in advance.
//!
//! The day of each cab is a chain: its start, its rides in order, and its end. A link connects a
//! ride with another one that the cab can reach in time. The highest number of served riders is a
//! minimum-cost flow over all links, which is solved as an assignment. Each start and each ride
//! gets a successor, and each ride and each end gets a predecessor. A ride that is its own
//! successor is not served.
//!
//! The real maximum is between two results. *On time* picks up every rider at the moment of the
//! request. This plan would be possible, except that cabs may exchange the ends of their shifts.
//! *At most* lets every pickup use the rider's whole patience, as if the previous pickup had not
//! been late. No plan that serves riders in the order of their requests can do better. Only the
//! [`LINKS`] soonest links of each ride are considered.

use hexcab_matching::assignment::{Problem, solve};

use crate::scenario::{Cab, Location, RoadNetwork, Scenario, Trip, plane_distance_m};

/// The number of links for each start and ride.
const LINKS: usize = 60;

/// A ride is linked to requests within this time after its end, in milliseconds, and to later ones
/// only if there are few.
const AHEAD_MS: i64 = 2_700_000;

/// The cost of a rider who is not served, in seconds of driving. It is higher than the drive to any
/// rider.
const UNSERVED: i64 = 1 << 26;

/// The cost of a chain without an end. It is higher than all riders that a cab could serve. There
/// is always a chain with an end.
const NEVER: i64 = 1 << 39;

/// The number of soonest shift ends that are considered for each ride.
const ENDS: usize = 12;

/// The share of requests that could be served with perfect knowledge. Each pickup may be up to
/// `late_ms` after the request, and the next one is planned as if the cab had been on time.
pub fn served_share(
    network: &RoadNetwork,
    scenario: &Scenario,
    trips: &[Trip],
    cabs: &[Cab],
    late_ms: i64,
) -> f64 {
    if trips.is_empty() {
        return 0.0;
    }
    let mut ends: Vec<(i64, usize)> = cabs
        .iter()
        .map(|cab| cab.end_ms)
        .zip(trips.len()..)
        .collect();
    ends.sort_unstable();
    let mut links = Links {
        network,
        scenario,
        trips,
        late_ms,
        one_to_many: network.one_to_many(),
    };
    let mut problem = Problem::new(trips.len() + cabs.len());
    for (at, trip) in trips.iter().enumerate() {
        let mut row = links.from(&trip.dropoff, trip.request_ms + trip.ride_ms);
        // Riders are served in the order of their requests. Otherwise two patient riders could
        // follow each other in a circle.
        row.retain(|&(next, _)| next > at);
        row.push((at, UNSERVED));
        row.extend(ends_after(&ends, trip.request_ms));
        problem.push_row(NEVER, row);
    }
    for (at, cab) in cabs.iter().enumerate() {
        let mut row = links.from(&cab.start, cab.start_ms);
        // A cab may have no rides all day.
        row.push((trips.len() + at, 0));
        problem.push_row(NEVER, row);
    }
    let solution = solve(&problem);
    let unserved = solution.chosen[..trips.len()]
        .iter()
        .enumerate()
        .filter(|(at, chosen)| chosen.is_none_or(|edge| edge.column() == *at))
        .count();
    1.0 - unserved as f64 / trips.len() as f64
}

/// The shifts that end after a ride has begun: the next ones, and some later ones so that late
/// shift ends are also used.
fn ends_after(ends: &[(i64, usize)], from_ms: i64) -> Vec<(usize, i64)> {
    let after = &ends[ends.partition_point(|&(end_ms, _)| end_ms < from_ms)..];
    let stride = (after.len() / ENDS).max(1);
    let near = after.iter().take(ENDS);
    let far = after.iter().skip(ENDS).step_by(stride);
    near.chain(far).map(|&(_, column)| (column, 0)).collect()
}

struct Links<'a> {
    network: &'a RoadNetwork,
    scenario: &'a Scenario,
    trips: &'a [Trip],
    late_ms: i64,
    one_to_many: hexcab_road::OneToMany<'a>,
}

impl Links<'_> {
    /// The rides that a cab can reach in time if it is free at this place and time, with the cost
    /// of the drive.
    fn from(&mut self, location: &Location, free_ms: i64) -> Vec<(usize, i64)> {
        let patience_ms = self.late_ms;
        let first = self
            .trips
            .partition_point(|trip| trip.request_ms < free_ms - patience_ms);
        let factor = self.scenario.factor(free_ms);
        let pace = factor / f64::from(self.network.fastest_m_ms);
        let leave = location.street_point.leave.iter().flatten();
        self.one_to_many
            .set_origin(leave.map(|end| (end.node, end.ms)));
        let mut soonest: Vec<(i64, usize, i64)> = Vec::new();
        for (at, trip) in self.trips.iter().enumerate().skip(first) {
            if trip.request_ms > free_ms + AHEAD_MS && soonest.len() >= LINKS {
                break;
            }
            let slack_ms = trip.request_ms + patience_ms - free_ms;
            if f64::from(plane_distance_m(
                location.plane_point,
                trip.pickup.plane_point,
            )) * pace
                > slack_ms as f64
            {
                continue;
            }
            let Some(ms) = trip
                .pickup
                .street_point
                .enter
                .iter()
                .flatten()
                .map(|end| self.one_to_many.ms(end.node).saturating_add(end.ms))
                .min()
                .filter(|&ms| ms < hexcab_road::labels::NO_ROUTE)
            else {
                continue;
            };
            let drive_ms = (f64::from(ms) * factor) as i64;
            if drive_ms <= slack_ms {
                soonest.push((trip.request_ms.max(free_ms + drive_ms), at, drive_ms));
            }
        }
        soonest.sort_unstable();
        soonest.truncate(LINKS);
        soonest
            .into_iter()
            .map(|(_, at, drive_ms)| (at, drive_ms / 1_000))
            .collect()
    }
}
