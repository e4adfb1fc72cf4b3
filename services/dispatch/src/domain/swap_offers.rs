//! The swaps that wait for their drivers' answers.
//!
//! Invariants: a swap is ready only when each new driver has accepted in time. Until then its trips
//! and drivers are in no window. A driver gets no other offer while their phone shows this one.

use std::collections::HashMap;

use chrono::TimeDelta;
use hexcab_market::window::exchanges::{PlannedExchange, REST_AFTER_REFUSAL};
use hexcab_types::{DriverId, ExchangeId, Timestamp, TripId};

use super::{Decision, WindowInput};

/// An answer can still be on its way at the deadline.
const GRACE: TimeDelta = TimeDelta::seconds(1);

pub(crate) struct Swap {
    pub exchange: PlannedExchange,
    /// In the order of the legs.
    pub decisions: Vec<Decision>,
}

pub(crate) enum SwapState {
    Ready(Swap),
    Pending,
    Over,
}

#[derive(Default)]
pub(crate) struct SwapOffers {
    open: HashMap<ExchangeId, Swap>,
    unanswered: HashMap<DriverId, (ExchangeId, Timestamp)>,
    resting_until: HashMap<DriverId, Timestamp>,
}

impl SwapOffers {
    pub fn add(&mut self, swap: Swap, expires_at: Timestamp) {
        let id = swap.exchange.id;
        for chosen in swap.exchange.legs.iter().filter_map(|leg| leg.chosen) {
            self.unanswered
                .insert(chosen.driver, (id, expires_at + GRACE));
        }
        self.open.insert(id, swap);
    }

    pub fn answer(
        &mut self,
        id: ExchangeId,
        driver: DriverId,
        accepts: bool,
        now: Timestamp,
    ) -> SwapState {
        self.expire(now);
        if self
            .unanswered
            .get(&driver)
            .is_some_and(|(asked, _)| *asked == id)
        {
            self.unanswered.remove(&driver);
            if !accepts {
                self.refuse(id, driver, now);
            }
        }
        if self.open.contains_key(&id) && self.unanswered.values().any(|(asked, _)| *asked == id) {
            return SwapState::Pending;
        }
        self.open
            .remove(&id)
            .map_or(SwapState::Over, SwapState::Ready)
    }

    pub fn is_resting(&self, driver: DriverId) -> bool {
        self.resting_until.contains_key(&driver)
    }

    /// Ends the swaps that are outdated, and takes the others out of a window.
    pub fn reserve(
        &mut self,
        input: &mut WindowInput,
        version: impl Fn(TripId) -> Option<i64>,
        now: Timestamp,
    ) {
        self.expire(now);
        self.open.retain(|_, swap| {
            swap.exchange
                .legs
                .iter()
                .all(|leg| version(leg.request.trip) == Some(leg.request.version))
        });
        let mut drivers: Vec<DriverId> = self.unanswered.keys().copied().collect();
        for leg in self.open.values().flat_map(|swap| &swap.exchange.legs) {
            input
                .requests
                .retain(|it| it.request.trip != leg.request.trip);
            drivers.extend(leg.held.into_iter().chain(leg.chosen.map(|it| it.driver)));
        }
        input
            .exchangeable
            .retain(|it| !drivers.contains(&it.driver));
        drivers.retain(|driver| input.busy.insert(*driver));
        input.recently_busy.extend(drivers);
    }

    fn expire(&mut self, now: Timestamp) {
        let missed: Vec<_> = self
            .unanswered
            .extract_if(|_, (_, until)| *until < now)
            .collect();
        for (driver, (id, until)) in missed {
            self.refuse(id, driver, until);
        }
        self.resting_until.retain(|_, until| *until > now);
    }

    fn refuse(&mut self, id: ExchangeId, driver: DriverId, at: Timestamp) {
        self.open.remove(&id);
        self.resting_until.insert(driver, at + REST_AFTER_REFUSAL);
    }
}
