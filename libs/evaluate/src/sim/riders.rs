//! What happens to a request until the pickup: drivers accept or decline its offers, and the rider
//! may give up.

use std::{cmp::Reverse, collections::BTreeSet, sync::Arc};

use hexcab_market::{patience::Wait, window::Request};
use hexcab_types::FeatureSet;

use super::{
    Event, Sim,
    cabs::Activity,
    window::{driver_id, trip_id},
};

/// The state of a request during the simulation.
#[derive(Debug, Clone, Default)]
pub(super) struct TripState {
    pub cab: Option<usize>,
    /// Whether a driver is deciding about an offer of this trip.
    pub has_offer: bool,
    /// What dispatch knows, while the rider waits.
    pub request: Option<Arc<Request>>,
    pub swaps: u32,
    pub leaves_at_ms: i64,
    /// Whether the rider was picked up or gave up.
    pub over: bool,
}

impl TripState {
    /// The cab does not get this trip again.
    pub fn exclude(&mut self, cab: usize) {
        if let Some(request) = &mut self.request {
            Arc::make_mut(request).excluded.insert(driver_id(cab));
        }
    }
}

impl Sim<'_> {
    pub(super) fn request(&mut self, trip: usize) {
        let Some(patience_ms) = self.look(trip) else {
            self.etas.forget(trip);
            return;
        };
        self.open.push(trip);
        self.waiting.insert(trip);
        let leaves_at_ms = self.now + patience_ms;
        let search_ms = self.market.map_or(patience_ms, |market| {
            i64::from(market.city.dispatch.request_ttl_s) * 1_000
        });
        self.trip_states[trip].leaves_at_ms = leaves_at_ms;
        self.trip_states[trip].request = Some(Arc::new(self.new_request(trip, search_ms)));
        self.queue
            .push(Reverse((leaves_at_ms, Event::Leave { trip })));
        if let Some(patience_ms) = self.rules.unassigned_ms {
            self.queue
                .push(Reverse((self.now + patience_ms, Event::GiveUp { trip })));
        }
        self.queue
            .push(Reverse((self.now + search_ms, Event::Expire { trip })));
        self.schedule_window();
    }

    fn new_request(&self, trip: usize, search_ms: i64) -> Request {
        let ride = &self.trips[trip];
        Request {
            trip: trip_id(trip),
            version: 1,
            product: "standard".parse().expect("the id is valid"),
            pickup: ride.pickup.street_point.at,
            dropoff: Some(ride.dropoff.street_point.at),
            needs: FeatureSet::default(),
            ride_s: (self.scenario.expected_ms(ride) / 1_000) as i32,
            created_at: self.time(self.now),
            expires_at: self.time(self.now + search_ms),
            pickup_time: None,
            excluded: BTreeSet::new(),
            missed: BTreeSet::new(),
            refused: BTreeSet::new(),
            context: None,
        }
    }

    pub(super) fn end_wait(&mut self, trip: usize, end: fn(f64) -> Wait) {
        self.trip_states[trip].over = true;
        self.trip_states[trip].request = None;
        self.etas.forget(trip);
        self.waiting.remove(&trip);
        self.waits.push(end(
            (self.now - self.trips[trip].request_ms) as f64 / 1_000.0
        ));
    }

    /// Ends a request, unless its rider was picked up.
    pub(super) fn leave(&mut self, trip: usize, end: fn(f64) -> Wait) {
        if self.trip_states[trip].over {
            return;
        }
        self.end_wait(trip, end);
        self.open.retain(|&open| open != trip);
        if let Some(cab) = self.trip_states[trip].cab.take() {
            self.unassign(cab);
        }
    }

    pub(super) fn refused(&mut self, cab: usize, trip: usize) {
        self.shares.record_refusal(driver_id(cab));
        self.count_missed_offer(cab);
        self.trip_states[trip].exclude(cab);
        self.trip_states[trip].has_offer = false;
        if !self.trip_states[trip].over {
            self.reopen(trip);
        }
        self.has_freed_cab = true;
        self.schedule_window();
    }

    /// While the driver decides, the rider may give up and the driver's shift may end.
    pub(super) fn accepted(&mut self, cab: usize, trip: usize) {
        self.trip_states[trip].has_offer = false;
        let is_there = match self.cabs[cab].activity {
            Activity::Standing(_) | Activity::Moving(_) => true,
            Activity::Riding(_) => self.cabs[cab].next.is_none() && !self.cabs[cab].shift_over,
            Activity::Fetching(..) | Activity::Off => false,
        };
        if is_there && !self.trip_states[trip].over {
            self.assign(trip, cab);
            return;
        }
        if !self.trip_states[trip].over {
            self.reopen(trip);
        }
        if is_there {
            self.has_freed_cab = true;
        }
        self.schedule_window();
    }

    pub(super) fn reopen(&mut self, trip: usize) {
        let at = self.open.partition_point(|&open| open < trip);
        self.open.insert(at, trip);
    }
}
