//! Riders who look at a price and decide, and what dispatch learns of their patience.

use std::cmp::Reverse;

use chrono::TimeDelta;
use hexcab_cities::City;
use hexcab_market::{
    patience::{LEARNING_INTERVAL, Patience, WAITS_MAX},
    people::Assumptions,
};
use hexcab_types::BasisPoints;

use super::{Event, Sim};
use crate::{income::PriceList, scenario::plane_distance_m};

/// A city's rules, and the people who live under them. Without a market, everybody orders, dispatch
/// knows when they leave, and idle drivers stay where they are.
#[derive(Clone, Copy)]
pub(crate) struct Market<'a> {
    pub city: &'a City,
    pub assumptions: Assumptions,
    /// Whether dispatch is told when each rider will leave, which no real one knows.
    pub reveals_patience: bool,
}

/// What a rider saw and decided.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Look {
    /// The share that surge added to the fare.
    pub price_rise: f64,
    pub ordered: bool,
}

impl Default for Look {
    fn default() -> Self {
        Self {
            price_rise: 0.0,
            ordered: true,
        }
    }
}

impl Sim<'_> {
    /// Returns the rider's patience in milliseconds, or `None` if they do not order.
    pub(super) fn look(&mut self, trip: usize) -> Option<i64> {
        let Some(Market {
            city, assumptions, ..
        }) = self.market
        else {
            return Some(self.rules.patience_ms);
        };
        let rider = assumptions.draw_rider(&mut self.rider_random);
        let price_rise = self.price_rise(city, trip).unwrap_or(0.0);
        // Most riders order whatever the wait, which saves the search.
        let ordered = assumptions.orders(&rider, price_rise, None)
            || assumptions.orders(&rider, price_rise, self.announced_s(trip));
        self.looks[trip] = Look {
            price_rise,
            ordered,
        };
        ordered.then_some(rider.patience.as_millis() as i64)
    }

    fn price_rise(&mut self, city: &City, trip: usize) -> Option<f64> {
        let surge = self.surge.as_ref()?.multiplier(trip);
        if surge == BasisPoints::ONE {
            return None;
        }
        self.day_result.surges.insert(trip, surge);
        let prices = PriceList::new(city, TimeDelta::zero());
        let now = self.time(self.now);
        let usual = prices.fare(now, &self.trips[trip])?.price.minor;
        let surged = prices
            .surged_fare(now, &self.trips[trip], surge)?
            .price
            .minor;
        Some((surged - usual) as f64 / usual.max(1) as f64)
    }

    /// The drive of the nearest free cab.
    fn announced_s(&mut self, trip: usize) -> Option<f64> {
        let pickup = self.trips[trip].pickup.plane_point;
        let (_, from) = self
            .free_cabs()
            .min_by_key(|(_, from)| plane_distance_m(from.plane_point, pickup) as u32)?;
        let drive_ms = self.etas.ms(trip, from.starts()[0].node);
        Some(f64::from(drive_ms) * self.scenario.factor(self.now) / 1_000.0)
    }

    /// The number of riders who have looked at a price until this time.
    pub(super) fn looks_until(&self, ms: i64) -> usize {
        self.trips.partition_point(|trip| trip.request_ms <= ms)
    }

    pub(super) fn learn_patience(&mut self) {
        let last_hour = self.looks_until(self.now - 3_600_000)..self.looks_until(self.now);
        let orders = self.looks[last_hour]
            .iter()
            .filter(|look| look.ordered)
            .count();
        let newest = &self.waits[self.waits.len().saturating_sub(WAITS_MAX)..];
        self.patience = Patience::learn(newest, orders);
        let next = self.now + LEARNING_INTERVAL.as_millis() as i64;
        if next < self.scenario.length_ms {
            self.queue.push(Reverse((next, Event::LearnPatience)));
        }
    }
}
