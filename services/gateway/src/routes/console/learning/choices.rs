//! What the owner can switch on, with its simulated effect.

use hexcab_cities::City;
use hexcab_evaluate::night::{Choice, ChoiceEffect, MarketFigures};
use schemars::JsonSchema;
use serde::Serialize;

use super::SimulatedServiceView;
use crate::console::rule_changes::edit::NewValue;

/// A simulation of the city's last days without and with a feature.
#[derive(Serialize, JsonSchema)]
pub(super) struct ChoiceView {
    /// SURGE or SWAPS.
    #[schemars(with = "String", example = &"SURGE")]
    choice: Choice,
    /// The number of simulated days.
    #[schemars(example = 3)]
    days: usize,
    /// With the rules of that night.
    before: SimulatedMarketView,
    /// With the feature.
    after: SimulatedMarketView,
    /// The values for `POST /v1/operator/rules/changes` that switch it on.
    values: Vec<NewValue>,
}

/// The service and the money of a simulated day.
#[derive(Serialize, JsonSchema)]
struct SimulatedMarketView {
    /// How well riders were served.
    service: SimulatedServiceView,
    /// What riders pay, in minor units.
    #[schemars(example = 1_412_300)]
    riders_pay_minor: i64,
    /// What drivers get, with compensations.
    #[schemars(example = 903_000)]
    drivers_get_minor: i64,
    /// What the fleet keeps after that and tax.
    #[schemars(example = 509_300)]
    fleet_keeps_minor: i64,
}

impl ChoiceView {
    /// `None` if the owner has switched it on since that night.
    pub fn new(effect: &ChoiceEffect, city: &City) -> Option<Self> {
        Some(Self {
            choice: effect.choice,
            days: effect.days,
            before: effect.present.into(),
            after: effect.switched_on.into(),
            values: changed_values(city, &effect.choice.switch_on(city)?)?,
        })
    }
}

impl From<MarketFigures> for SimulatedMarketView {
    fn from(figures: MarketFigures) -> Self {
        Self {
            service: figures.service.into(),
            riders_pay_minor: figures.earnings.riders_pay_minor,
            drivers_get_minor: figures.earnings.drivers_get_minor,
            fleet_keeps_minor: figures.earnings.fleet_keeps_minor,
        }
    }
}

pub(super) fn changed_values(city: &City, changed: &City) -> Option<Vec<NewValue>> {
    let present = city.rules().ok()?;
    let values = changed
        .rules()
        .ok()?
        .into_iter()
        .filter(|rule| {
            !present
                .iter()
                .any(|it| it.key == rule.key && it.value == rule.value)
        })
        .map(|rule| NewValue {
            key: rule.key,
            value: rule.value,
        });
    Some(values.collect())
}
