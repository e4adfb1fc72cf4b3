//! A tariff as the API and the history have it.

use chrono::NaiveDate;
use hexcab_cities::city::{DistanceStep, tariffs::Tariff};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A tariff. An empty condition always holds. If a condition has several values, one of them must
/// hold.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TariffView {
    /// The name, which is a line of the price.
    #[schemars(example = &"Night")]
    pub name: String,
    /// The first day on which it is valid.
    pub from: Option<NaiveDate>,
    /// The last day on which it is valid.
    pub until: Option<NaiveDate>,
    /// The days on which its hours begin: mon to sun, holiday, or dates.
    #[schemars(example = ["fri", "sat"])]
    #[serde(default)]
    pub days: Vec<String>,
    /// The hours.
    #[schemars(example = ["22:00-06:00"])]
    #[serde(default)]
    pub hours: Vec<String>,
    /// The zones of the pickup.
    #[schemars(example = ["airport"])]
    #[serde(default)]
    pub pickup: Vec<String>,
    /// The zones of the destination.
    #[schemars(example = ["downtown"])]
    #[serde(default)]
    pub dropoff: Vec<String>,
    /// Whether it also applies to the return trip.
    #[serde(default)]
    pub both_ways: bool,
    /// The ids of the products.
    #[schemars(example = ["standard"])]
    #[serde(default)]
    pub products: Vec<String>,
    /// What the rider needs.
    #[schemars(example = ["large_luggage"])]
    #[serde(default)]
    pub needs: Vec<String>,
    /// Another base fare.
    pub base_minor: Option<i64>,
    /// Another price per kilometre.
    pub per_km_minor: Option<i64>,
    /// Other prices per kilometre from certain distances on.
    pub steps: Option<Vec<DistanceStepView>>,
    /// Another price per minute.
    pub per_minute_minor: Option<i64>,
    /// Another minimum fare.
    pub minimum_minor: Option<i64>,
    /// A surcharge.
    pub surcharge_minor: Option<i64>,
    /// A surcharge in hundredths of a percent of the fare.
    #[schemars(example = 2_000)]
    pub surcharge_bp: Option<u32>,
    /// A fixed price for the whole ride, with tax.
    pub price_minor: Option<i64>,
}

/// The price per kilometre from a distance up to the next step.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DistanceStepView {
    /// The distance from which it applies, metres.
    #[schemars(example = 3_000)]
    pub from_m: u32,
    /// The price per kilometre.
    #[schemars(example = 260)]
    pub per_km_minor: i64,
}

impl From<&DistanceStep> for DistanceStepView {
    fn from(step: &DistanceStep) -> Self {
        Self {
            from_m: step.from_m,
            per_km_minor: step.per_km_minor,
        }
    }
}

impl From<&Tariff> for TariffView {
    fn from(tariff: &Tariff) -> Self {
        fn texts<T: ToString>(all: &[T]) -> Vec<String> {
            all.iter().map(ToString::to_string).collect()
        }
        Self {
            name: tariff.name.clone(),
            from: tariff.from.map(|date| date.0),
            until: tariff.until.map(|date| date.0),
            days: texts(&tariff.days),
            hours: texts(&tariff.hours),
            pickup: tariff.pickup.clone(),
            dropoff: tariff.dropoff.clone(),
            both_ways: tariff.both_ways,
            products: texts(&tariff.products),
            needs: texts(&tariff.needs),
            base_minor: tariff.base_minor,
            per_km_minor: tariff.per_km_minor,
            steps: tariff
                .steps
                .as_ref()
                .map(|steps| steps.iter().map(Into::into).collect()),
            per_minute_minor: tariff.per_minute_minor,
            minimum_minor: tariff.minimum_minor,
            surcharge_minor: tariff.surcharge_minor,
            surcharge_bp: tariff.surcharge.map(|share| share.0),
            price_minor: tariff.price_minor,
        }
    }
}
