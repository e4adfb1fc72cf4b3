//! Offers an exchange to its drivers, and makes it when all have accepted.

use std::cmp::Reverse;

use hexcab_market::window::exchanges::{PlannedExchange, REST_AFTER_REFUSAL};

use super::{
    Event, Sim,
    window::{chosen_pair, driver_id, index_of},
};

impl Sim<'_> {
    /// Its trips and drivers are in no other plan until the last answer.
    pub(super) fn offer_swap(&mut self, exchange: PlannedExchange) {
        let pairs = pairs(&exchange);
        let mut answered_ms = self.now;
        let mut is_accepted = true;
        for &(_, cab) in &pairs {
            let answer = self.draw_answer(cab);
            answered_ms = answered_ms.max(self.now + answer.delay_ms);
            if !answer.accepts {
                is_accepted = false;
                self.cabs[cab].no_swap_until_ms = self.now + REST_AFTER_REFUSAL.num_milliseconds();
            }
        }
        if is_accepted && answered_ms == self.now {
            return self.exchange(&pairs);
        }
        for &(trip, cab) in &pairs {
            self.trip_states[trip].has_offer = true;
            for cab in self.trip_states[trip].cab.into_iter().chain([cab]) {
                self.cabs[cab].thinking_until_ms = answered_ms;
            }
        }
        let (swap, _) = pairs[0];
        self.offered_swaps.insert(swap, exchange);
        self.queue.push(Reverse((
            answered_ms,
            Event::SwapAnswered { swap, is_accepted },
        )));
    }

    pub(super) fn end_swap(&mut self, swap: usize, is_accepted: bool) {
        let Some(exchange) = self.offered_swaps.remove(&swap) else {
            return;
        };
        let pairs = pairs(&exchange);
        let is_unchanged = exchange.legs.iter().all(|leg| {
            let state = &self.trip_states[index_of(leg.request.trip.uuid())];
            !state.over && state.cab.map(driver_id) == leg.held
        });
        if is_accepted && is_unchanged && pairs.iter().all(|&(_, cab)| !self.cabs[cab].shift_over) {
            self.exchange(&pairs);
        }
        for (trip, _) in pairs {
            let state = &mut self.trip_states[trip];
            state.has_offer = false;
            if !state.over && state.cab.is_none() {
                self.reopen(trip);
            }
        }
        self.schedule_window();
    }

    fn exchange(&mut self, pairs: &[(usize, usize)]) {
        let mut replaced = Vec::new();
        for &(trip, cab) in pairs {
            let state = &mut self.trip_states[trip];
            if let Some(before) = state.cab.take() {
                state.exclude(before);
                state.swaps += 1;
                replaced.push(before);
            }
            self.assign(trip, cab);
        }
        let rules = self
            .market
            .map(|market| market.city.dispatch.exchange)
            .unwrap_or_default();
        for cab in replaced {
            let compensation_minor = if pairs.iter().any(|&(_, taker)| taker == cab) {
                self.day_result.trips_turned += 1;
                rules.turned_minor
            } else {
                self.day_result.trips_lost += 1;
                self.unassign(cab);
                rules.lost_minor
            };
            *self.day_result.compensations_minor.entry(cab).or_default() += compensation_minor;
        }
    }
}

fn pairs(exchange: &PlannedExchange) -> Vec<(usize, usize)> {
    exchange.legs.iter().filter_map(chosen_pair).collect()
}
