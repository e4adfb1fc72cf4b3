//! What happens to a request until the pickup: drivers accept or decline its offers, and the rider
//! may give up.

use std::cmp::Reverse;

use hexcab_market::patience::Wait;

use super::{Event, Sim, cabs::Activity};

/// The state of a request during the simulation.
#[derive(Debug, Clone, Default)]
pub(super) struct TripState {
    pub cab: Option<usize>,
    /// Whether a driver is deciding about an offer of this trip.
    pub has_offer: bool,
    pub excluded_cabs: Vec<usize>,
    pub swaps: u32,
    /// Dispatch sends no cab that would arrive later. It is `i64::MAX` if dispatch must estimate it.
    pub deadline_ms: i64,
    /// Whether the rider was picked up or gave up.
    pub over: bool,
}

impl Sim<'_> {
    pub(super) fn request(&mut self, trip: usize) {
        let Some(patience_ms) = self.look(trip) else {
            self.etas.forget(trip);
            return;
        };
        self.open.push(trip);
        self.new_open.push(trip);
        self.waiting.insert(trip);
        let leaves_at_ms = self.now + patience_ms;
        self.trip_states[trip].deadline_ms = match self.market.filter(|it| !it.reveals_patience) {
            Some(market) => market
                .city
                .dispatch
                .patience_s
                .map_or(i64::MAX, |limit_s| self.now + i64::from(limit_s) * 1_000),
            None => leaves_at_ms,
        };
        self.queue
            .push(Reverse((leaves_at_ms, Event::Leave { trip })));
        if let Some(patience_ms) = self.rules.unassigned_ms {
            self.queue
                .push(Reverse((self.now + patience_ms, Event::GiveUp { trip })));
        }
        if let Some(market) = self.market {
            let search_ms = i64::from(market.city.dispatch.request_ttl_s) * 1_000;
            self.queue
                .push(Reverse((self.now + search_ms, Event::Expire { trip })));
        }
        self.schedule_window();
    }

    pub(super) fn end_wait(&mut self, trip: usize, end: fn(f64) -> Wait) {
        self.trip_states[trip].over = true;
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
        self.new_open.retain(|&open| open != trip);
        let Some(cab) = self.trip_states[trip].cab.take() else {
            return;
        };
        match &self.cabs[cab].activity {
            Activity::Fetching(fetched, _) if *fetched == trip => self.release(cab),
            Activity::Riding(_) => self.cabs[cab].next = None,
            Activity::Off
            | Activity::Standing(_)
            | Activity::Moving(_)
            | Activity::Fetching(..) => {}
        }
    }

    pub(super) fn refused(&mut self, cab: usize, trip: usize) {
        self.trip_states[trip].has_offer = false;
        if !self.trip_states[trip].over {
            self.reopen(trip);
        }
        self.newly_free.push(cab);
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
            self.newly_free.push(cab);
        }
        self.schedule_window();
    }

    pub(super) fn reopen(&mut self, trip: usize) {
        let at = self.open.partition_point(|&open| open < trip);
        self.open.insert(at, trip);
        self.new_open.push(trip);
    }
}
