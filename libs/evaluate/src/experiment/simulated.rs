//! Simulates a switchback experiment with recorded days. Each request is planned by the policy of
//! its arm, as in a running city. The log has the usual format.
//!
//! It shows what an experiment of a given length could find before a city runs it. It also shows
//! how much the arms affect each other: compare its result with simulations of whole days under
//! each policy.

use std::{collections::HashMap, sync::Arc};

use chrono::TimeDelta;
use hexcab_cities::forecast::day_time;
use hexcab_matching::{Arm, Policy, PolicyChoice, Slot, Switchback, TwoArms};
use hexcab_types::Timestamp;

use super::log::{LogLine, RequestEnd};
use crate::{
    error::EvaluateError,
    run::{DaySample, Evaluation, Evaluator, PreparedPolicy, policy_of},
    scenario::Trip as Request,
    sim::{RequestResult, trip_id},
};

#[derive(Debug, Clone)]
pub struct Trial {
    /// The policies of arm A and arm B. Both must reposition idle cabs in the same way, because
    /// idle cabs belong to both arms.
    pub arms: [PolicyChoice; 2],
    /// Assigns requests to the arms.
    pub switchback: Switchback,
}

impl Evaluator {
    /// Simulates the days of an evaluation as an experiment, with the first of its fleet sizes. The
    /// policies and seeds of the evaluation are ignored. Returns one line per request.
    ///
    /// # Errors
    /// Fails if a day has no rides, if a forecast would use later days, or if the arms reposition
    /// cabs differently.
    pub fn experiment(
        &self,
        evaluation: &Evaluation,
        trial: &Trial,
    ) -> Result<Vec<LogLine>, EvaluateError> {
        let [a, b] = &trial.arms;
        if a.reposition != b.reposition {
            return Err(EvaluateError::ArmsReposition);
        }
        let mut lines = Vec::new();
        for &day in &evaluation.days {
            let (scenario, _) = self.scenario(day, None)?;
            let start = day_time(&self.city, day)
                .ok_or(EvaluateError::NoDay(day))?
                .start;
            let (forecast, _) = self.forecast_for(day, evaluation, a.reposition.is_some())?;
            let fleet = evaluation.fleets.first().copied().unwrap_or(1.0);
            let sample = DaySample::new(self, &scenario, forecast.as_ref(), evaluation, fleet, 0);
            let slots: Vec<Slot> = sample
                .trips
                .iter()
                .map(|request| slot(&trial.switchback, start, request))
                .collect();
            let arms = slots
                .iter()
                .enumerate()
                .map(|(at, slot)| (trip_id(at), slot.arm))
                .collect();
            let sample_result = sample.simulate(&prepared_policy(trial, evaluation, arms)?);
            for (at, (slot, result)) in slots.iter().zip(&sample_result.request_results).enumerate()
            {
                let asked_at = start + TimeDelta::milliseconds(sample.trips[at].request_ms);
                lines.push(line(trial, format!("{day}/{at}"), asked_at, slot, result));
            }
        }
        Ok(lines)
    }
}

fn slot(switchback: &Switchback, start: Timestamp, request: &Request) -> Slot {
    let asked_at = start + TimeDelta::milliseconds(request.request_ms);
    switchback.slot(asked_at, request.pickup.street_point.at)
}

fn prepared_policy(
    trial: &Trial,
    evaluation: &Evaluation,
    arms: HashMap<hexcab_types::TripId, Arm>,
) -> Result<PreparedPolicy, EvaluateError> {
    let [a, b] = &trial.arms;
    let policies: [Arc<dyn Policy>; 2] = [
        policy_of(a, evaluation)?.into(),
        policy_of(b, evaluation)?.into(),
    ];
    let mut both = PreparedPolicy::new(a, evaluation)?;
    let other = PreparedPolicy::new(b, evaluation)?;
    both.matching = Box::new(TwoArms::new(policies, arms));
    both.swaps |= other.swaps;
    both.chain_ms = both.chain_ms.or(other.chain_ms);
    Ok(both)
}

fn line(
    trial: &Trial,
    trip: String,
    asked_at: Timestamp,
    slot: &Slot,
    result: &RequestResult,
) -> LogLine {
    LogLine {
        trip,
        experiment: trial.switchback.id().to_owned(),
        arm: slot.arm,
        policy: trial.arms[slot.arm.index()].to_string(),
        group: slot.group,
        period: slot.period,
        period_start: slot.period_start,
        asked_at,
        end: match result.wait_ms {
            Some(_) => RequestEnd::PickedUp,
            None => RequestEnd::Expired,
        },
        wait_s: result.wait_ms.map(|wait_ms| wait_ms as f64 / 1_000.0),
    }
}
