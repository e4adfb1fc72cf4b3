//! Drivers who are away from the phone, or who accept a trip and stay. Dispatch sees only what the
//! services would: an offer without a response, and a cab that does not move.

use std::cmp::Reverse;

use super::{Event, Sim, cabs::Activity, drive::Drive};

/// The trip service waits for this multiple of the estimated drive, and at least `stall_min_s`.
const STALL_FACTOR: i64 = 3;

impl Sim<'_> {
    /// How long an offer stays open, if this driver does not answer it.
    pub(super) fn unanswered_ms(&self, cab: usize) -> Option<i64> {
        let market = self.market?;
        market
            .assumptions
            .is_away(cab as u64)
            .then(|| i64::from(market.city.dispatch.offer_ttl_s) * 1_000)
    }

    pub(super) fn stays(&self, cab: usize) -> bool {
        self.market
            .is_some_and(|market| market.assumptions.stays(cab as u64))
    }

    pub(super) fn schedule_stall(&mut self, cab: usize, drive: &Drive) {
        let least_ms = self
            .market
            .map_or(0, |market| i64::from(market.city.trip.stall_min_s) * 1_000);
        let at = self.now + least_ms.max(STALL_FACTOR * (drive.arrive_ms - self.now));
        let plan_number = self.cabs[cab].plan_number;
        self.queue
            .push(Reverse((at, Event::Stall { cab, plan_number })));
    }

    pub(super) fn stall(&mut self, cab: usize, plan_number: u32) {
        if let Activity::Fetching(trip, _) = self.cabs[cab].activity
            && self.cabs[cab].plan_number == plan_number
        {
            self.trip_states[trip].cab = None;
            self.release(cab);
            self.refused(cab, trip);
        }
    }
}
