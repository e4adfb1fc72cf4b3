//! The results of an evaluation, and how they are collected while it runs.

use chrono::NaiveDate;
use hexcab_matching::PolicyChoice;
use serde::{Deserialize, Serialize};

use super::{
    parameters::Evaluation,
    sample::{DaySample, PerfectKnowledge, SampleResult},
};
use crate::{
    Setting,
    compare::{self, Block, Gain},
    earnings::{DayEarnings, Earnings},
    measure::{Figures, mean},
};

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DayFigures {
    pub day: NaiveDate,
    pub seed: u64,
    pub figures: Figures,
}

/// The results of one policy with one fleet size.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReportLine {
    /// The share of the cabs.
    pub fleet: f64,
    pub policy: PolicyChoice,
    /// The mean over all days and samples.
    pub figures: Figures,
    /// The results of each day and sample.
    pub days: Vec<DayFigures>,
    /// The comparison with the first policy.
    pub gain: Option<Gain>,
    /// The number of rides simulated per second on one core.
    pub rides_a_second: f64,
    /// Printed, but no part of the JSON.
    #[serde(skip)]
    pub earnings: Earnings,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Report {
    pub days: Vec<NaiveDate>,
    /// The first and last day that the forecasts used, and the number of days for the last
    /// simulated day.
    pub forecast_from: Option<(NaiveDate, NaiveDate, usize)>,
    /// The demand as a multiple of the recorded demand.
    pub demand: f64,
    pub seeds: u64,
    /// The share of offers that drivers declined.
    pub refusals: f64,
    /// The standard deviation of driving times, as a share of the ETA.
    pub eta_error: f64,
    /// The time after which riders without a driver give up, in seconds.
    pub leave_unassigned_s: Option<f64>,
    /// The share of suggestions that drivers followed.
    pub follow: f64,
    /// The options that were changed for this evaluation.
    #[serde(default)]
    pub set: Vec<Setting>,
    /// The results by fleet size and policy.
    pub lines: Vec<ReportLine>,
    /// The best possible result by fleet size, if it was computed.
    pub perfect: Vec<PerfectKnowledge>,
}

/// The results so far, by fleet size and policy.
pub(super) struct ResultTable {
    cells: Vec<Vec<PolicyResults>>,
    pub(super) perfect: Vec<Vec<PerfectKnowledge>>,
}

#[derive(Default)]
struct PolicyResults {
    days: Vec<DayFigures>,
    earnings: Vec<DayEarnings>,
    blocks: Vec<Block>,
    seconds: f64,
}

impl ResultTable {
    pub(super) fn new(evaluation: &Evaluation) -> Self {
        let row = || {
            evaluation
                .policies
                .iter()
                .map(|_| PolicyResults::default())
                .collect()
        };
        Self {
            cells: evaluation.fleets.iter().map(|_| row()).collect(),
            perfect: vec![Vec::new(); evaluation.fleets.len()],
        }
    }

    /// Adds the results of all policies for one sample. The others are compared with the first
    /// policy.
    pub(super) fn add(
        &mut self,
        fleet: usize,
        day: NaiveDate,
        sample: &DaySample<'_>,
        all: &[SampleResult],
    ) {
        for (cell, sample_result) in self.cells[fleet].iter_mut().zip(all) {
            cell.days.push(DayFigures {
                day,
                seed: sample.seed,
                figures: sample_result.figures,
            });
            cell.earnings.push(sample_result.earnings.clone());
            cell.seconds += sample_result.seconds;
            cell.blocks.extend(compare::blocks(
                &sample.trips,
                &all[0].request_results,
                &sample_result.request_results,
            ));
        }
    }

    pub(super) fn report(
        self,
        evaluation: &Evaluation,
        forecast_from: Option<(NaiveDate, NaiveDate, usize)>,
    ) -> Report {
        let perfect = evaluation
            .fleets
            .iter()
            .zip(&self.perfect)
            .filter(|(_, shares)| !shares.is_empty())
            .map(|(&fleet, days)| {
                let mean = |share: fn(&PerfectKnowledge) -> f64| {
                    days.iter().map(share).sum::<f64>() / days.len() as f64
                };
                PerfectKnowledge {
                    fleet,
                    on_time_share: mean(|it| it.on_time_share),
                    at_most_share: mean(|it| it.at_most_share),
                }
            })
            .collect();
        let mut lines = Vec::new();
        for (&fleet, cells) in evaluation.fleets.iter().zip(self.cells) {
            for (at, (policy, cell)) in evaluation.policies.iter().zip(cells).enumerate() {
                let all: Vec<Figures> = cell.days.iter().map(|day| day.figures).collect();
                let figures = mean(&all);
                lines.push(ReportLine {
                    fleet,
                    policy: policy.clone(),
                    figures,
                    gain: (at > 0).then(|| compare::gain(&cell.blocks, evaluation.seeds)),
                    rides_a_second: figures.requests as f64 / cell.seconds.max(1e-9),
                    earnings: Earnings::new(&cell.earnings),
                    days: cell.days,
                });
            }
        }
        Report {
            days: evaluation.days.clone(),
            forecast_from,
            demand: evaluation.demand,
            seeds: evaluation.seeds,
            refusals: evaluation.rules.refusals,
            eta_error: evaluation.rules.eta_error,
            leave_unassigned_s: evaluation.rules.unassigned_ms.map(|ms| ms as f64 / 1_000.0),
            follow: evaluation.rules.follow,
            set: evaluation.set.clone(),
            lines,
            perfect,
        }
    }
}
