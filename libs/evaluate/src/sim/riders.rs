//! What happens to a request until the pickup: drivers accept or decline its offers, and the rider
//! may give up.

use std::cmp::Reverse;

use super::{Event, Sim, cabs::Activity};

/// The state of a request during the simulation.
#[derive(Debug, Clone, Default)]
pub(super) struct TripState {
    pub cab: Option<usize>,
    /// Whether a driver is deciding about an offer of this trip.
    pub has_offer: bool,
    pub excluded_cabs: Vec<usize>,
    pub swaps: u32,
    /// Whether the rider was picked up or gave up.
    pub over: bool,
}

impl Sim<'_> {
    pub(super) fn request(&mut self, trip: usize) {
        self.open.push(trip);
        self.new_open.push(trip);
        let at = self.trips[trip].request_ms;
        self.queue.push(Reverse((
            at + self.rules.patience_ms,
            Event::Leave { trip },
        )));
        if let Some(patience_ms) = self.rules.unassigned_ms {
            self.queue
                .push(Reverse((at + patience_ms, Event::GiveUp { trip })));
        }
        self.schedule_window();
    }

    /// The rider gives up, unless they were picked up.
    pub(super) fn leave(&mut self, trip: usize) {
        if self.trip_states[trip].over {
            return;
        }
        self.trip_states[trip].over = true;
        self.etas.forget(trip);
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
