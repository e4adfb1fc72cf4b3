//! The riders and drivers of `hexcab evaluate`, for a simulation with `--market`.

use chrono::TimeDelta;
use hexcab_client::wire::{Amount, Quote};
use hexcab_market::people::{Assumptions, BusyPlaces, Rider};
use hexcab_types::Point;
use serde::Deserialize;

use crate::random::{SeededRandom, Stream};

/// The reason in the report for a rider whom the price or the wait has deterred.
pub(crate) const DETERRED: &str = "DETERRED";
/// The occasions of a person's other decisions have lower numbers.
const FIRST_OCCASION: u64 = 1 << 32;

pub(crate) struct Market {
    pub assumptions: Assumptions,
    pub places: BusyPlaces,
    pub random: SeededRandom,
}

#[derive(Deserialize)]
pub(crate) struct PricedQuote {
    #[serde(flatten)]
    pub quote: Quote,
    price: Option<Amount>,
    surge_amount: Option<Amount>,
}

impl PricedQuote {
    fn price_rise(&self) -> Option<f64> {
        let surge_minor = self.surge_amount.as_ref()?.amount_minor;
        let usual_minor = self.price.as_ref()?.amount_minor - surge_minor;
        Some(surge_minor as f64 / usual_minor.max(1) as f64)
    }
}

#[derive(Deserialize)]
pub(crate) struct NearbyCars {
    drivers: Vec<NearbyCar>,
}

#[derive(Deserialize)]
struct NearbyCar {
    eta_s: u32,
}

impl Market {
    pub fn orders(&self, rider: u64, quote: &PricedQuote, cars: &NearbyCars) -> bool {
        let announced_s = cars
            .drivers
            .iter()
            .map(|car| car.eta_s)
            .min()
            .map(f64::from);
        self.assumptions.orders(
            &self.rider(rider),
            quote.price_rise().unwrap_or(0.0),
            announced_s,
        )
    }

    pub fn patience(&self, rider: u64) -> Option<TimeDelta> {
        TimeDelta::from_std(self.rider(rider).patience).ok()
    }

    /// Where a driver goes who has stood idle for the `nth` time.
    pub fn busy_place(&self, driver: u64, nth: u64, from: Point) -> Option<Point> {
        let mut random = self
            .random
            .stream(Stream::Supply, driver, FIRST_OCCASION + nth);
        self.places.return_from(from, &mut random)
    }

    fn rider(&self, number: u64) -> Rider {
        self.assumptions
            .draw_rider(&mut self.random.stream(Stream::Rider, number, FIRST_OCCASION))
    }
}
