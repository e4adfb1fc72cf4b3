//! Drivers who are away from the phone, or who accept a trip and stay. Dispatch sees only what the
//! services would: an offer without a response, and a cab that does not move. A driver who is
//! paused for it stays offline for the rest of the shift.

use std::cmp::Reverse;

use chrono::TimeDelta;
use hexcab_cities::absence::{MISSED_TRIPS_MAX, sooner_within_m};

use super::{Event, Sim, cabs::Activity};
use crate::scenario::plane_distance_m;

/// How often a standing cab is compared with the free ones.
const CHECK_EVERY: TimeDelta = TimeDelta::seconds(15);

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

    pub(super) fn count_missed_offer(&mut self, cab: usize) {
        if self.unanswered_ms(cab).is_some() {
            self.cabs[cab].missed_offers += 1;
            if self.cabs[cab].missed_offers >= MISSED_TRIPS_MAX {
                self.end(cab);
            }
        }
    }

    pub(super) fn schedule_stall(&mut self, cab: usize, after: TimeDelta) {
        let at = self.now + after.num_milliseconds();
        let plan_number = self.cabs[cab].plan_number;
        self.queue
            .push(Reverse((at, Event::Stall { cab, plan_number })));
    }

    pub(super) fn stall(&mut self, cab: usize, plan_number: u32) {
        if self.cabs[cab].plan_number != plan_number {
            return;
        }
        let Activity::Fetching(trip, ref mut drive) = self.cabs[cab].activity else {
            return;
        };
        let stood_ms = self.now - drive.start_ms;
        let least_ms = self
            .market
            .map_or(0, |market| i64::from(market.city.trip.stall_min_s) * 1_000);
        let is_overdue = stood_ms > least_ms.max(STALL_FACTOR * (drive.arrive_ms - drive.start_ms));
        let pickup = self.trips[trip].pickup.plane_point;
        let own_m = plane_distance_m(
            drive.position(self.network, self.now, 1.0).plane_point,
            pickup,
        );
        let within_m = sooner_within_m(own_m.into(), TimeDelta::milliseconds(stood_ms)) as f32;
        let is_replaced = self
            .free_cabs()
            .any(|(_, from)| plane_distance_m(from.plane_point, pickup) <= within_m);
        if self.trip_states[trip].has_offer || !(is_replaced || is_overdue) {
            return self.schedule_stall(cab, CHECK_EVERY);
        }
        self.cabs[cab].shift_over |= is_replaced;
        self.trip_states[trip].cab = None;
        self.release(cab);
        self.refused(cab, trip);
    }
}
