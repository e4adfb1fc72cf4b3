//! Simulates one day with one random sample of its cabs, once for each policy.

use std::time::Instant;

use hexcab_matching::{
    Policy, PolicyChoice, PolicyError, policy,
    reposition::{Reposition, reposition},
};
use serde::{Deserialize, Serialize};

use super::{CityDay, Evaluation, Evaluator};
use crate::{
    bound,
    earnings::DayEarnings,
    forecast::Forecast,
    measure::{Figures, figures},
    scenario::{Cab, Scenario, Trip},
    sim::{self, Moves, RequestResult, Setup},
};

pub(crate) fn policy_of(
    choice: &PolicyChoice,
    evaluation: &Evaluation,
) -> Result<Box<dyn Policy>, PolicyError> {
    policy(&choice.matching, evaluation.options)
}

/// A policy with everything that the simulation needs to know about it.
pub(crate) struct PreparedPolicy {
    pub(crate) matching: Box<dyn Policy>,
    moves: Option<Box<dyn Reposition>>,
    pub(crate) swaps: bool,
    pub(crate) chain_ms: Option<i64>,
}

impl PreparedPolicy {
    pub(crate) fn new(choice: &PolicyChoice, evaluation: &Evaluation) -> Result<Self, PolicyError> {
        let chains = choice.matching == hexcab_matching::Chained::NAME;
        Ok(Self {
            matching: policy_of(choice, evaluation)?,
            moves: match &choice.reposition {
                Some(name) => Some(reposition(name, evaluation.flow)?),
                None => None,
            },
            swaps: choice.swaps(),
            chain_ms: chains.then_some(CHAIN_MS),
        })
    }

    /// Whether the policy repositions idle cabs.
    pub(crate) fn needs_forecast(&self) -> bool {
        self.moves.is_some()
    }

    pub(super) fn setup<'a>(
        &'a self,
        evaluation: &Evaluation,
        forecast: Option<&'a Forecast>,
    ) -> Setup<'a> {
        Setup {
            matching: &*self.matching,
            swaps: self.swaps,
            swap_until_ms: evaluation.swap_until_ms,
            chain_ms: self.chain_ms,
            pace: evaluation.pace,
            candidates: evaluation.candidates,
            moves: self
                .moves
                .as_deref()
                .zip(forecast)
                .map(|(policy, forecast)| Moves {
                    policy,
                    forecast,
                    every_ms: evaluation.moves_every_ms,
                }),
        }
    }
}

/// The `chained` policy may use cabs whose ride is expected to end within this time.
const CHAIN_MS: i64 = 120_000;

pub(crate) struct DaySample<'a> {
    evaluator: &'a Evaluator,
    scenario: &'a Scenario,
    forecast: Option<&'a Forecast>,
    evaluation: &'a Evaluation,
    pub(super) seed: u64,
    pub(crate) trips: Vec<Trip>,
    cabs: Vec<Cab>,
}

pub(crate) struct SampleResult {
    pub(super) figures: Figures,
    pub(crate) request_results: Vec<RequestResult>,
    pub(super) earnings: DayEarnings,
    pub(super) seconds: f64,
}

impl<'a> DaySample<'a> {
    pub(crate) fn new(
        evaluator: &'a Evaluator,
        scenario: &'a Scenario,
        forecast: Option<&'a Forecast>,
        evaluation: &'a Evaluation,
        fleet: f64,
        seed: u64,
    ) -> Self {
        Self {
            evaluator,
            scenario,
            forecast,
            evaluation,
            seed,
            trips: scenario.trips_of(evaluation.demand, seed),
            cabs: scenario.cabs_of(fleet, seed),
        }
    }

    pub(crate) fn with_cabs(self, cabs: Vec<Cab>) -> Self {
        Self { cabs, ..self }
    }

    pub(crate) fn simulate(&self, prepared_policy: &PreparedPolicy) -> SampleResult {
        let start = Instant::now();
        let setup = prepared_policy.setup(self.evaluation, self.forecast);
        let day = CityDay {
            network: &self.evaluator.network,
            scenario: self.scenario,
            trips: &self.trips,
            cabs: &self.cabs,
            forecast: self.forecast,
            traffic: None,
            seed: self.seed,
        };
        let day_result =
            sim::run_day(day, self.evaluation.rules, &setup, self.evaluator.market()).result;
        let prices = self.evaluation.prices(&self.evaluator.city);
        SampleResult {
            earnings: DayEarnings::new(&prices, &day, &day_result),
            figures: figures(&prices, self.scenario.starts_at, &self.trips, &day_result),
            request_results: day_result.request_results,
            seconds: start.elapsed().as_secs_f64(),
        }
    }

    pub(super) fn perfect(&self, fleet: f64) -> PerfectKnowledge {
        let network = &self.evaluator.network;
        let share =
            |late_ms| bound::served_share(network, self.scenario, &self.trips, &self.cabs, late_ms);
        PerfectKnowledge {
            fleet,
            on_time_share: share(0),
            at_most_share: share(self.evaluation.rules.patience_ms),
        }
    }
}

/// The best possible result with perfect knowledge of the day.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PerfectKnowledge {
    /// The share of the cabs.
    pub fleet: f64,
    /// The share of requests that can be served if every pickup is on time; see
    /// [`bound`](crate::bound).
    pub on_time_share: f64,
    /// An upper limit for any plan that serves riders in the order of their requests; see
    /// [`bound`](crate::bound).
    pub at_most_share: f64,
}
