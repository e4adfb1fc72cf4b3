//! Keeps the drivers' fair shares, as dispatch does from trip events and positions.

use std::cmp::Reverse;

use chrono::TimeDelta;
use hexcab_market::fair_share::DIVIDE_EVERY;

use super::{Event, Sim, cabs::Activity, window::driver_id};
use crate::income::PriceList;

impl Sim<'_> {
    pub(super) fn record_pay(&mut self, cab: usize, trip: usize) {
        let Some(market) = self.market else { return };
        let prices = PriceList::new(market.city, TimeDelta::zero());
        if let Some(fare) = prices.paid(self.scenario.starts_at, self.trips, &self.day_result, trip)
        {
            self.shares
                .record_pay(driver_id(cab), fare.driver_pay.minor);
        }
    }

    pub(super) fn divide_earnings(&mut self) {
        if self.shares.has_undivided() {
            let online: Vec<_> = (0..self.cabs.len())
                .filter(|&cab| !matches!(self.cabs[cab].activity, Activity::Off))
                .map(driver_id)
                .collect();
            self.shares.divide(&online, self.time(self.now));
        }
        let next = self.now + DIVIDE_EVERY.as_millis() as i64;
        if next < self.scenario.length_ms {
            self.queue.push(Reverse((next, Event::DivideEarnings)));
        }
    }
}
