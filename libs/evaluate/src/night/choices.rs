//! Surge and swaps help some and cost others, so the owner decides. This shows what each would have
//! changed on the city's last days.

use hexcab_cities::{City, DispatchPolicy};
use hexcab_market::people::Assumptions;
use hexcab_types::BasisPoints;
use serde::{Deserialize, Serialize};

use super::{Service, gain::LastDays};
use crate::earnings::Earnings;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Choice {
    Surge,
    Swaps,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct ChoiceEffect {
    pub choice: Choice,
    pub days: usize,
    pub present: MarketFigures,
    pub switched_on: MarketFigures,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct MarketFigures {
    pub service: Service,
    pub earnings: Earnings,
}

impl Choice {
    /// The city's rules with this choice, and the values of docs/reference/dispatch-results.md.
    /// `None` if it is on already, or would have no effect.
    pub fn switch_on(self, city: &City) -> Option<City> {
        let mut changed = city.clone();
        match self {
            Self::Surge => {
                changed.surge.cap = BasisPoints(25_000);
                (!city.has_surge() && changed.has_surge()).then_some(changed)
            }
            Self::Swaps => {
                changed.dispatch.policy = DispatchPolicy::Swaps;
                let exchange = &mut changed.dispatch.exchange;
                if !exchange.on {
                    exchange.on = true;
                    exchange.takeover = true;
                    exchange.min_gain_s = 120;
                }
                (!city.has_swaps()).then_some(changed)
            }
        }
    }
}

pub(super) fn open(city: &City) -> impl Iterator<Item = (Choice, City)> {
    [Choice::Surge, Choice::Swaps]
        .into_iter()
        .filter_map(|choice| Some((choice, choice.switch_on(city)?)))
}

pub(super) fn estimate(city: &City, days: &LastDays) -> Vec<ChoiceEffect> {
    let assumptions = Assumptions::default();
    let mut present = None;
    open(city)
        .map(|(choice, changed)| ChoiceEffect {
            choice,
            days: days.count(),
            present: *present.get_or_insert_with(|| days.simulate(city, assumptions)),
            switched_on: days.simulate(&changed, assumptions),
        })
        .collect()
}
