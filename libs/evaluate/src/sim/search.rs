//! Stands in for the location service and the router: the cabs near each pickup, and their drives.

use std::collections::HashSet;

use hexcab_market::window::{
    plan::{PickupCandidate, PositionTrust, RequestCandidates},
    reach,
    reserved_vehicles::NeedBits,
    shortlist::{self, ASSIGNED_EXTRA},
};
use hexcab_road::labels::NO_ROUTE;
use hexcab_types::{DriverId, TripId};

use super::{
    Sim,
    cabs::Activity,
    drive::CabPosition,
    window::{driver_id, index_of},
};
use crate::scenario::plane_distance_m;

/// The cabs that a window can use, in the order of their indices.
pub(super) struct Fleet(Vec<AvailableCab>);

pub(super) struct AvailableCab {
    cab: usize,
    from: CabPosition,
    /// The trip to whose pickup the cab is driving. It may be exchanged.
    trip: Option<usize>,
    /// The rest of the present ride.
    pub free_in_s: f64,
}

/// A cab with its distance from a pickup in metres.
type NearbyCab<'a> = (f32, &'a AvailableCab);

impl Fleet {
    pub fn get(&self, driver: DriverId) -> &AvailableCab {
        let cab = index_of(driver.uuid());
        &self.0[self.0.partition_point(|available| available.cab < cab)]
    }
}

impl Sim<'_> {
    pub(super) fn fleet(&mut self) -> Fleet {
        let factor = self.scenario.factor(self.now);
        Fleet(
            (0..self.cabs.len())
                .filter_map(|cab| self.available(cab, factor))
                .collect(),
        )
    }

    fn available(&mut self, cab: usize, factor: f64) -> Option<AvailableCab> {
        let state = &mut self.cabs[cab];
        if state.shift_over || state.thinking_until_ms > self.now {
            return None;
        }
        let (from, trip, free_in_ms) = match &mut state.activity {
            Activity::Standing(target) => (target.position(self.network), None, 0),
            Activity::Moving(drive) => (drive.position(self.network, self.now, factor), None, 0),
            Activity::Fetching(trip, drive) => (
                drive.position(self.network, self.now, factor),
                Some(*trip),
                0,
            ),
            Activity::Riding(trip) => {
                let left_ms = (state.free_at_ms - self.now).max(0);
                self.setup.chain_ms.filter(|most_ms| left_ms <= *most_ms)?;
                (
                    CabPosition::standing(&self.trips[*trip].dropoff),
                    state.next,
                    left_ms,
                )
            }
            Activity::Off => return None,
        };
        // As in the trip service, a trip is taken from a driver once at most.
        trip.is_none_or(|trip| self.setup.swaps && self.trip_states[trip].swaps == 0)
            .then_some(AvailableCab {
                cab,
                from,
                trip,
                free_in_s: free_in_ms as f64 / 1_000.0,
            })
    }

    /// The shortlists of the open requests, and of the trips that may be exchanged.
    pub(super) fn search(&self, fleet: &Fleet) -> Vec<RequestCandidates> {
        let mut trips: Vec<usize> = fleet.0.iter().filter_map(|cab| cab.trip).collect();
        let has_exchanges = !trips.is_empty();
        trips.extend(&self.open);
        trips.sort_unstable();
        trips
            .into_iter()
            .filter_map(|trip| self.shortlist(trip, fleet, has_exchanges))
            .collect()
    }

    fn shortlist(
        &self,
        trip: usize,
        fleet: &Fleet,
        has_exchanges: bool,
    ) -> Option<RequestCandidates> {
        let state = &self.trip_states[trip];
        let request = state.request.clone()?;
        let held = state.cab.map(driver_id);
        let limit = shortlist::limit(held, self.setup.candidates, has_exchanges);
        let nearby = self.find_nearby(trip, fleet, limit.saturating_add(request.excluded.len()));
        let mut found = RequestCandidates {
            request,
            nearby: nearby
                .into_iter()
                .map(|near| self.candidate(near))
                .collect(),
            held,
            searched_in: None,
        };
        shortlist::keep_nearest(&mut found, &HashSet::new(), limit);
        reach::drop_distant(&mut found);
        Some(found)
    }

    /// The nearest cabs, and the trip's own one. Cabs with a trip do not crowd out the free ones.
    fn find_nearby<'f>(&self, trip: usize, fleet: &'f Fleet, limit: usize) -> Vec<NearbyCab<'f>> {
        let pickup = self.trips[trip].pickup.plane_point;
        let radius_m = self
            .market
            .map_or(f32::INFINITY, |market| market.city.dispatch.radius_m as f32);
        let mut own = None;
        let mut nearby = Vec::with_capacity(fleet.0.len());
        let mut on_their_way = Vec::with_capacity(fleet.0.len());
        for cab in &fleet.0 {
            let distance_m = plane_distance_m(cab.from.plane_point, pickup);
            match cab.trip {
                Some(held) if held == trip => own = Some((distance_m, cab)),
                Some(_) if distance_m <= radius_m => on_their_way.push((distance_m, cab)),
                None if distance_m <= radius_m => nearby.push((distance_m, cab)),
                Some(_) | None => {}
            }
        }
        truncate_to_nearest(&mut on_their_way, ASSIGNED_EXTRA);
        nearby.append(&mut on_their_way);
        truncate_to_nearest(&mut nearby, limit);
        nearby.extend(own);
        nearby
    }

    fn candidate(&self, (distance_m, cab): NearbyCab<'_>) -> PickupCandidate {
        PickupCandidate {
            driver: driver_id(cab.cab),
            position: self.network.graph.nodes()[cab.from.starts()[0].node as usize].point,
            distance_m: distance_m.into(),
            age_ms: 0,
            heading_deg: None,
            has_trip: cab.trip.is_some(),
            offers: NeedBits::default(),
            trust: PositionTrust::Good,
        }
    }

    /// The time until a cab can be at a pickup. It is infinite without a route.
    pub(super) fn eta_s(&mut self, trip: TripId, cab: &AvailableCab) -> f64 {
        let trip = index_of(trip.uuid());
        let factor = self.scenario.factor(self.now);
        let pickup = &self.trips[trip].pickup.street_point;
        let along_street_ms = match &self.cabs[cab.cab].activity {
            Activity::Standing(target) => {
                target.street_point().and_then(|at| at.along_street(pickup))
            }
            Activity::Riding(ride) => self.trips[*ride].dropoff.street_point.along_street(pickup),
            Activity::Fetching(own, drive) if *own == trip && drive.is_on_last_street(self.now) => {
                return (drive.arrive_ms - self.now) as f64 / 1_000.0;
            }
            Activity::Off | Activity::Moving(_) | Activity::Fetching(..) => None,
        };
        let drive_ms = cab
            .from
            .starts()
            .iter()
            .filter_map(|start| {
                let ms = self.etas.ms(trip, start.node);
                (ms != NO_ROUTE).then_some(start.ms + ms as f32)
            })
            .chain(along_street_ms.map(|(ms, _)| ms as f32))
            .fold(f32::INFINITY, f32::min);
        f64::from(drive_ms) * factor / 1_000.0 + cab.free_in_s
    }
}

fn truncate_to_nearest(cabs: &mut Vec<NearbyCab<'_>>, limit: usize) {
    if cabs.len() > limit {
        // The bits of positive floats have the same order as their values.
        cabs.select_nth_unstable_by_key(limit, |(distance_m, _)| distance_m.to_bits());
        cabs.truncate(limit);
    }
}
