//! Simulates the same riders and cabs with a city's surge and without any. A city without surge
//! is compared with the one that the console offers.

use std::iter::Sum;

use chrono::{NaiveDate, NaiveDateTime, TimeDelta};
use hexcab_types::BasisPoints;
use serde::Serialize;

use crate::{
    EvaluateError, Evaluation, Evaluator,
    earnings::{DayEarnings, Earnings},
    new_town::TownSize,
    night::Choice,
    page::{Axis, Series, line_plot},
    run::{CityDay, in_parallel},
    sim::SimulatedDay,
};

const HOUR_MS: i64 = 3_600_000;
/// The number of hours in the plot.
const RUSH_HOURS: usize = 12;

/// What became of the riders who looked at a price.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize)]
pub struct Funnel {
    pub looks: usize,
    pub orders: usize,
    pub rides: usize,
    /// The sum over all rides.
    pub wait_s: f64,
    /// The share that surge added to the fare, summed over all looks.
    pub price_rise: f64,
}

impl Funnel {
    pub fn rides_per_100_looks(&self) -> f64 {
        100.0 * self.rides as f64 / self.looks.max(1) as f64
    }

    pub fn unserved_percent(&self) -> f64 {
        100.0 * (self.orders - self.rides) as f64 / self.orders.max(1) as f64
    }

    pub fn price_rise_percent(&self) -> f64 {
        100.0 * self.price_rise / self.looks.max(1) as f64
    }

    pub fn mean_wait_s(&self) -> f64 {
        self.wait_s / self.rides.max(1) as f64
    }
}

impl Sum for Funnel {
    fn sum<I: Iterator<Item = Self>>(parts: I) -> Self {
        parts.fold(Self::default(), |sum, part| Self {
            looks: sum.looks + part.looks,
            orders: sum.orders + part.orders,
            rides: sum.rides + part.rides,
            wait_s: sum.wait_s + part.wait_s,
            price_rise: sum.price_rise + part.price_rise,
        })
    }
}

#[derive(Debug, Clone, Serialize)]
pub struct SurgeEffect {
    pub size: TownSize,
    pub without_surge: Funnel,
    pub with_surge: Funnel,
    pub earnings_without_surge: Earnings,
    pub earnings_with_surge: Earnings,
    #[serde(skip)]
    hours: Vec<Hour>,
}

#[derive(Debug, Clone)]
struct Hour {
    local_start: NaiveDateTime,
    without_surge: Funnel,
    with_surge: Funnel,
}

struct SurgeDay {
    hours: Vec<Hour>,
    without_surge: DayEarnings,
    with_surge: DayEarnings,
}

impl Evaluator {
    /// # Errors
    /// Fails if a day has no rides, or no earlier day for the forecast of a city that repositions.
    pub fn surge_effect(
        &self,
        size: TownSize,
        days: &[NaiveDate],
        threads: usize,
    ) -> Result<SurgeEffect, EvaluateError> {
        let simulate = |job: usize| self.surge_day(size, days[job], job as u64);
        let mut hours = Vec::new();
        let mut without_surge = Vec::new();
        let mut with_surge = Vec::new();
        for day in in_parallel(threads, days.len(), simulate, |_, _| {}) {
            let day = day?;
            hours.extend(day.hours);
            without_surge.push(day.without_surge);
            with_surge.push(day.with_surge);
        }
        Ok(SurgeEffect {
            earnings_without_surge: Earnings::new(&without_surge),
            earnings_with_surge: Earnings::new(&with_surge),
            size,
            without_surge: hours.iter().map(|hour| hour.without_surge).sum(),
            with_surge: hours.iter().map(|hour| hour.with_surge).sum(),
            hours,
        })
    }

    fn surge_day(
        &self,
        size: TownSize,
        date: NaiveDate,
        seed: u64,
    ) -> Result<SurgeDay, EvaluateError> {
        let (scenario, _) = self.scenario(date, None)?;
        let evaluation = Evaluation {
            demand: size.demand,
            ..Evaluation::default()
        };
        let (forecast, _) = self.forecast_for(date, &evaluation, self.city.reposition.is_some())?;
        let day = CityDay {
            network: &self.network,
            scenario: &scenario,
            trips: &scenario.trips_of(size.demand, seed),
            cabs: &scenario.cabs_of(size.fleet, seed),
            forecast: forecast.as_ref(),
            traffic: None,
            seed,
        };
        let mut fixed_prices = self.city.clone();
        fixed_prices.surge.cap = BasisPoints::ONE;
        let assumptions = self.assumptions.unwrap_or_default();
        let surging = Choice::Surge
            .switch_on(&self.city)
            .unwrap_or_else(|| self.city.clone());
        let with_surge = day.simulate(&surging, assumptions);
        let without_surge = day.simulate(&fixed_prices, assumptions);
        let hours = (0..=(scenario.length_ms - 1) / HOUR_MS).map(|hour| {
            let [first, end] = [hour, hour + 1].map(|hour| {
                day.trips
                    .partition_point(|trip| trip.request_ms < hour * HOUR_MS)
            });
            let start = scenario.starts_at + TimeDelta::hours(hour);
            Hour {
                local_start: start.with_timezone(&self.city.time_zone).naive_local(),
                without_surge: (first..end).map(|trip| funnel(&without_surge, trip)).sum(),
                with_surge: (first..end).map(|trip| funnel(&with_surge, trip)).sum(),
            }
        });
        Ok(SurgeDay {
            hours: hours.collect(),
            without_surge: day.earnings(&fixed_prices, &without_surge),
            with_surge: day.earnings(&surging, &with_surge),
        })
    }
}

fn funnel(day: &SimulatedDay, trip: usize) -> Funnel {
    let wait_ms = day.result.request_results[trip].wait_ms;
    Funnel {
        looks: 1,
        orders: day.looks[trip].ordered.into(),
        rides: wait_ms.is_some().into(),
        wait_s: wait_ms.unwrap_or(0) as f64 / 1_000.0,
        price_rise: day.looks[trip].price_rise,
    }
}

impl SurgeEffect {
    /// The hours in which most orders get no car without surge, as SVG.
    pub fn plot(&self) -> Option<String> {
        let rush = self.hours.windows(RUSH_HOURS).max_by_key(|hours| {
            let sum: Funnel = hours.iter().map(|hour| hour.without_surge).sum();
            sum.orders - sum.rides
        })?;
        let series = |name: &str, value: fn(&Hour) -> f64| Series {
            name: name.to_owned(),
            points: (0..).map(f64::from).zip(rush.iter().map(value)).collect(),
        };
        let title = format!(
            "Orders that get no car, %: {:.0} % of the cabs, from {}",
            self.size.fleet * 100.0,
            rush[0].local_start.format("%A %H:%M")
        );
        Some(line_plot(
            &title,
            Axis {
                name: "hours",
                unit: "",
            },
            &[
                series("without surge", |hour| {
                    hour.without_surge.unserved_percent()
                }),
                series("with surge", |hour| hour.with_surge.unserved_percent()),
            ],
        ))
    }
}
