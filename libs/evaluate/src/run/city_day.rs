//! Simulates one day with the rules of a city, and with drivers who decline offers, answer late and
//! ignore suggestions.

use chrono::TimeDelta;
use hexcab_cities::{City, DispatchPolicy};
use hexcab_market::people::Assumptions;

use super::{Evaluation, PreparedPolicy};
use crate::{
    earnings::DayEarnings,
    forecast::Forecast,
    income::PriceList,
    scenario::{Cab, RoadNetwork, Scenario, Trip},
    sim::{self, Market, RealTraffic, Rules, SimulatedDay},
};

#[derive(Clone, Copy)]
pub(crate) struct CityDay<'a> {
    /// The driving times that dispatch expects.
    pub network: &'a RoadNetwork,
    pub scenario: &'a Scenario,
    pub trips: &'a [Trip],
    pub cabs: &'a [Cab],
    pub forecast: Option<&'a Forecast>,
    /// The times by which cabs drive, if they are others.
    pub traffic: Option<RealTraffic<'a>>,
    pub seed: u64,
}

impl CityDay<'_> {
    pub fn earnings(&self, city: &City, simulated: &SimulatedDay) -> DayEarnings {
        DayEarnings::new(
            &PriceList::new(city, TimeDelta::zero()),
            self,
            &simulated.result,
        )
    }

    pub fn simulate(&self, city: &City, assumptions: Assumptions) -> SimulatedDay {
        let mut evaluation = Evaluation::of_city(city);
        let mut choice = evaluation.policies.remove(0);
        if city.dispatch.policy == DispatchPolicy::Swaps && !city.dispatch.exchange.on {
            DispatchPolicy::Batched
                .as_str()
                .clone_into(&mut choice.matching);
        }
        let policy = PreparedPolicy::new(&choice, &evaluation)
            .expect("the rules of a city name only policies that exist");
        let rules = Rules {
            refusals: 0.1,
            answer_ms: (2_000, 10_000),
            eta_error: 0.2,
            follow: 0.5,
            ..Rules::default()
        };
        let market = Market {
            city,
            assumptions,
            reveals_patience: false,
        };
        sim::run_day(
            *self,
            rules,
            &policy.setup(&evaluation, self.forecast),
            Some(market),
        )
    }
}
