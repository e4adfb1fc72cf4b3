//! A product's fare that changes on a date, such as new prices from 1 January.

use chrono::{NaiveDate, NaiveTime, TimeDelta, TimeZone as _};
use hexcab_types::{BasisPoints, Timestamp};
use serde::{Deserialize, Serialize};

use super::dates::Date;
use crate::{
    City, FarePolicy, Product,
    city::{DistanceStep, TaxRate, percent},
};

macro_rules! fare_change {
    ($($(#[$read:meta])? $field:ident: $type:ty),+ $(,)?) => {
        /// The amounts of a product's fare that change on a date. Everything else stays as it was
        /// before.
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(deny_unknown_fields)]
        pub struct FareChange {
            /// The first day of the change.
            pub from: Date,
            $(
                #[doc = concat!("The new value of [`FarePolicy::", stringify!($field), "`].")]
                #[serde(default, skip_serializing_if = "Option::is_none")]
                $(#[$read])?
                pub $field: Option<$type>,
            )+
        }

        impl FareChange {
            pub fn apply(&self, fare: &FarePolicy) -> FarePolicy {
                let mut changed = fare.clone();
                $(if let Some(value) = &self.$field {
                    changed.$field.clone_from(value);
                })+
                changed
            }
        }
    };
}

fare_change! {
    base_minor: i64,
    per_km_minor: i64,
    per_minute_minor: i64,
    minimum_minor: i64,
    booking_fee_minor: i64,
    cancellation_minor: i64,
    free_cancellation_s: u32,
    waiting_free_s: u32,
    waiting_per_minute_minor: i64,
    #[serde(deserialize_with = "percent::optional")]
    driver_share: BasisPoints,
    #[serde(deserialize_with = "percent::optional")]
    tax: BasisPoints,
    steps: Vec<DistanceStep>,
    tax_rates: Vec<TaxRate>,
    prices_include_tax: bool,
    included_passengers: u8,
    per_passenger_minor: i64,
    group_minor: i64,
    included_luggage: u8,
    per_luggage_minor: i64,
}

impl FareChange {
    /// The changed numbers by their names. A step is named by its distance:
    /// `steps.3000.per_km_minor`.
    pub fn fields(&self) -> Vec<(String, i64)> {
        let steps = self.steps.iter().flatten().map(|step| {
            let name = format!("steps.{}.per_km_minor", step.from_m);
            (name, step.per_km_minor)
        });
        toml::Table::try_from(self)
            .unwrap_or_default()
            .into_iter()
            .filter_map(|(name, value)| Some((name, value.as_integer()?)))
            .chain(steps)
            .collect()
    }
}

impl Product {
    pub fn fare_on(&self, date: NaiveDate) -> FarePolicy {
        self.changes
            .iter()
            .take_while(|change| change.from.0 <= date)
            .fold(self.fare.clone(), |fare, change| change.apply(&fare))
    }
}

impl City {
    /// A product's fares in the order of time. Each one is valid from the time beside it; the first
    /// one always was.
    pub fn fares_over_time(&self, product: &Product) -> Vec<(Timestamp, FarePolicy)> {
        let first = (Timestamp::MIN_UTC, product.fare.clone());
        let changes = product
            .changes
            .iter()
            .map(|change| (self.begin_of(change.from.0), product.fare_on(change.from.0)));
        std::iter::once(first).chain(changes).collect()
    }

    /// The first moment of a date.
    pub(crate) fn begin_of(&self, date: NaiveDate) -> Timestamp {
        let midnight = date.and_time(NaiveTime::MIN);
        // Where clocks are set forward at midnight, the day begins later. No change is longer than
        // a day.
        let quarters = (0..96).map(|quarter| midnight + TimeDelta::minutes(15 * quarter));
        let mut begins =
            quarters.filter_map(|at| self.time_zone.from_local_datetime(&at).earliest());
        begins
            .next()
            .map_or_else(|| midnight.and_utc(), |begin| begin.to_utc())
    }
}
