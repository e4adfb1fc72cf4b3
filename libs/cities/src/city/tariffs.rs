//! Tariffs: which price applies at which time, on which day, in which zone and for which needs.
//! `docs/fleet/tariffs.md` explains them to owners of a fleet.
//!
//! A tariff has conditions and one effect: other rates, a surcharge, or a fixed price. The fare of
//! the product applies to every ride for which no tariff has other rates.
//!
//! - [`dates`]: dates, holidays and days of the week
//! - [`hours`]: times of day, also over midnight
//! - [`zone`]: the named areas of a city
//! - [`changes`]: a product's fare that changes on a date
//! - [`plan`]: the tariffs of a day, for people
//! - [`check`](mod@check): which tariffs are refused
//!
//! Invariants:
//! - Exactly one set of rates applies to a ride: the first tariff in the file that fits, or else
//!   the fare of the product.
//! - Only the city's time zone matters, never the one of the machine.

use hexcab_types::{
    BasisPoints, Feature, FeatureSet, Journey as Details, Point, ProductId, Timestamp,
};
use serde::{Deserialize, Serialize};

use super::{City, DistanceStep, Product, percent};

pub mod changes;
pub(super) mod check;
pub mod dates;
pub mod hours;
pub mod plan;
mod text_list;
pub mod zone;

use dates::{Date, Day, LocalTime};
use hours::Hours;

/// A rule for the price of some rides. A condition that is left out always holds. If a condition
/// has several values, one of them must hold.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Tariff {
    /// The name, which is a line of the price.
    pub name: String,
    /// The first day on which the tariff is valid.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<Date>,
    /// The last day on which the tariff is valid.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<Date>,
    /// The days on which its hours begin: `mon` to `sun`, `holiday`, or dates such as `12-31`. A
    /// holiday is not a day of the week.
    #[serde(default, with = "text_list", skip_serializing_if = "Vec::is_empty")]
    pub days: Vec<Day>,
    /// The hours. `22:00-06:00` end on the next day.
    #[serde(default, with = "text_list", skip_serializing_if = "Vec::is_empty")]
    pub hours: Vec<Hours>,
    /// The zones in which the ride begins.
    #[serde(default, with = "text_list", skip_serializing_if = "Vec::is_empty")]
    pub pickup: Vec<String>,
    /// The zones in which the ride ends.
    #[serde(default, with = "text_list", skip_serializing_if = "Vec::is_empty")]
    pub dropoff: Vec<String>,
    /// Whether the tariff also applies from the zones of `dropoff` to those of `pickup`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub both_ways: bool,
    /// The vehicle types.
    #[serde(default, with = "text_list", skip_serializing_if = "Vec::is_empty")]
    pub products: Vec<ProductId>,
    /// The needs, such as `large_luggage`. The rider must have one of them.
    #[serde(default, with = "text_list", skip_serializing_if = "Vec::is_empty")]
    pub needs: Vec<Feature>,

    /// Another base fare.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub base_minor: Option<i64>,
    /// Another price per kilometre.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per_km_minor: Option<i64>,
    /// Other prices of later kilometres.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub steps: Option<Vec<DistanceStep>>,
    /// Another price per minute.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per_minute_minor: Option<i64>,
    /// Another minimum fare.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub minimum_minor: Option<i64>,
    /// An amount that is added.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub surcharge_minor: Option<i64>,
    /// A share of the fare that is added.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "percent::optional")]
    pub surcharge: Option<BasisPoints>,
    /// The price of the whole ride, tax included.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price_minor: Option<i64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Effect<'a> {
    /// Replaces amounts of the product's fare.
    Rates(Rates<'a>),
    /// Adds an amount to the fare.
    Surcharge(Surcharge),
    /// Replaces the fare by this price, in minor units, tax included.
    FixedPrice(i64),
}

/// The amounts that replace those of the product's fare. The others stay.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Rates<'a> {
    pub base_minor: Option<i64>,
    /// The price per kilometre.
    pub per_km_minor: Option<i64>,
    pub steps: Option<&'a [DistanceStep]>,
    /// The price per minute.
    pub per_minute_minor: Option<i64>,
    pub minimum_minor: Option<i64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Surcharge {
    /// An amount in minor units.
    Amount(i64),
    /// A share of the fare without surcharges.
    Share(BasisPoints),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Journey<'a> {
    /// When the ride begins.
    pub pickup_at: Timestamp,
    pub pickup: Point,
    pub dropoff: Point,
    /// What the vehicle must offer.
    pub needs: &'a FeatureSet,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Applied<'a> {
    /// The fixed price. If there is one, other rates do not matter.
    pub fixed_price: Option<(&'a str, i64)>,
    /// The rates. Without them, the fare of the product applies.
    pub rates: Option<(&'a str, Rates<'a>)>,
    pub surcharges: Vec<(&'a str, Surcharge)>,
}

impl Tariff {
    /// What the tariff does. [`City::parse`] refuses tariffs with several effects.
    pub fn effect(&self) -> Effect<'_> {
        match (self.price_minor, self.surcharge_minor, self.surcharge) {
            (Some(price), _, _) => Effect::FixedPrice(price),
            (None, Some(amount), _) => Effect::Surcharge(Surcharge::Amount(amount)),
            (None, None, Some(share)) => Effect::Surcharge(Surcharge::Share(share)),
            (None, None, None) => Effect::Rates(Rates {
                base_minor: self.base_minor,
                per_km_minor: self.per_km_minor,
                steps: self.steps.as_deref(),
                per_minute_minor: self.per_minute_minor,
                minimum_minor: self.minimum_minor,
            }),
        }
    }

    fn holds_at(&self, at: LocalTime, city: &City) -> bool {
        let is_valid = self.from.is_none_or(|from| from.0 <= at.date)
            && self.until.is_none_or(|until| at.date <= until.0);
        let is_day = |date| {
            self.days.is_empty() || self.days.iter().any(|day| day.is_on(date, &city.holidays))
        };
        let all_day = [Hours::ALL_DAY];
        let hours: &[Hours] = if self.hours.is_empty() {
            &all_day[..]
        } else {
            &self.hours
        };
        is_valid
            && hours
                .iter()
                .any(|hours| hours.begun_on(at).is_some_and(is_day))
    }

    /// Whether the pickup and the destination are in the tariff's zones. A destination that is not
    /// known is in no zone.
    fn holds_between(&self, pickup: Point, dropoff: Option<Point>, city: &City) -> bool {
        let is_in = |zones: &[String], point: Option<Point>| {
            point.is_some_and(|point| zones.iter().any(|name| city.zone_contains(name, point)))
        };
        let fits = |from, to| {
            (self.pickup.is_empty() || is_in(&self.pickup, from))
                && (self.dropoff.is_empty() || is_in(&self.dropoff, to))
        };
        fits(Some(pickup), dropoff) || (self.both_ways && fits(dropoff, Some(pickup)))
    }

    pub(super) fn is_for(&self, product: &ProductId) -> bool {
        self.products.is_empty() || self.products.contains(product)
    }

    fn is_for_needs(&self, needs: &FeatureSet) -> bool {
        self.needs.is_empty() || self.needs.iter().any(|need| needs.contains(need))
    }
}

impl City {
    /// A time as the clocks of the city show it.
    pub fn local_time(&self, at: Timestamp) -> LocalTime {
        LocalTime::new(at.with_timezone(&self.time_zone).naive_local())
    }

    pub fn tariffs_of(
        &self,
        product: &Product,
        journey: &Journey<'_>,
        details: &Details,
    ) -> Applied<'_> {
        let dropoff = (!details.has_no_destination).then_some(journey.dropoff);
        let at = self.local_time(journey.pickup_at);
        let fits = |tariff: &&Tariff| {
            tariff.is_for(&product.id)
                && tariff.is_for_needs(journey.needs)
                && tariff.holds_at(at, self)
                && tariff.holds_between(journey.pickup, dropoff, self)
                // A fixed price is for the direct way. Stops can make a ride as long as the rider
                // likes.
                && (tariff.price_minor.is_none() || details.stops.is_empty())
        };
        let tariffs: Vec<&Tariff> = self.tariffs.iter().filter(fits).collect();
        let is_fixed = tariffs
            .iter()
            .map(|tariff| tariff.effect())
            .any(|effect| matches!(effect, Effect::FixedPrice(_)));
        let mut applied = Applied::default();
        for tariff in tariffs {
            let name = tariff.name.as_str();
            match tariff.effect() {
                Effect::FixedPrice(price) => {
                    applied.fixed_price.get_or_insert((name, price));
                }
                Effect::Rates(rates) => {
                    applied.rates.get_or_insert((name, rates));
                }
                // A fixed price includes everything that depends on time and place, but not what
                // this rider needs.
                Effect::Surcharge(_) if is_fixed && tariff.needs.is_empty() => {}
                Effect::Surcharge(surcharge) => applied.surcharges.push((name, surcharge)),
            }
        }
        applied
    }

    /// How long waiting is free for a rider who is picked up here, seconds. `None` if no zone has a
    /// rule for it.
    pub fn zone_waiting_free_s(&self, pickup: Point) -> Option<u32> {
        self.zones
            .values()
            .filter(|zone| zone.contains(pickup))
            .filter_map(|zone| zone.waiting_free_s)
            .max()
    }
}

#[cfg(test)]
mod tests;
