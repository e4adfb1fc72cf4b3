//! Learns driving times from the two ends and the duration of finished rides.
//!
//! The rides are routed, and [`fit`] adjusts the factors of hours and streets to their durations.
//! Other times give other routes, so this is done again.
//!
//! A street's time is its map time, multiplied by factors for the city, its class, its H3 cells of
//! resolution 7 to 9, the street itself, and the hour of the week (after Bertsimas and others,
//! "Travel Time Estimation in the Age of Big Data", 2019). The fit has a penalty towards 1, caps
//! errors at 15 %, and ignores rides that are off by a factor of four. Times are then scaled so
//! that half of the rides take longer. The promised duration comes from rides that the fit has not
//! seen: the newest ones, or with fewer than 10,000 rides each fifth in turn.
//!
//! Invariant: new times are returned only if they predict the newest rides better than the present
//! times. Neither of the two has been fitted to these rides when they are compared.

mod fit;
mod level;
#[cfg(test)]
mod tests;

use std::ops::RangeInclusive;

use hexcab_types::{Point, Timestamp};

use crate::{
    HourFactors, HourOfWeek, LearnedTimes, RoadGraph, RoadTimes as _, learned::USUAL_PROMISE_FACTOR,
};
use fit::Fit;

/// The minimum number of rides on the map.
pub const RIDES_MIN: usize = 400;
/// The minimum number of rides that the present times were not learned from.
pub(crate) const NEW_RIDES_MIN: usize = 100;
/// The share of the rides on which new times are tested.
const TESTED_SHARE: f64 = 0.15;
/// The share of the rides for which the promised time holds.
const PROMISED_SHARE: f64 = 0.9;
/// With fewer rides, the tested ones alone are too few for the promise.
const CROSS_VALIDATED_BELOW: usize = 10_000;
const FOLDS: usize = 5;
/// Rides of the same hours share their traffic, so they are withheld together.
const PERIODS: usize = 40;
/// More rides do not make a quantile more exact.
const CALIBRATION_RIDES_MAX: usize = 20_000;
/// The ratios of real to expected duration that are believed. Outside of them, a driver forgot to
/// end the ride, or started it only at the destination.
const PLAUSIBLE: RangeInclusive<f64> = 0.25..=4.0;

#[derive(Debug, Clone, Copy)]
pub struct FinishedRide {
    pub started_at: Timestamp,
    /// The local hour of `started_at`.
    pub hour: HourOfWeek,
    pub from: Point,
    pub to: Point,
    /// Includes boarding and payment.
    pub duration_s: f64,
}

/// What a city knows before it learns.
#[derive(Clone, Copy)]
pub struct Learner<'a> {
    /// The street graph without learned times.
    pub map: &'a RoadGraph,
    pub present: Option<&'a LearnedTimes>,
    /// The part of each ride in which the car stands.
    pub boarding_s: f64,
}

/// What [`Learner::learn`] does next.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LearningStep {
    FitOlder { rides: usize },
    TestOnNewest { rides: usize },
    FitAll { rides: usize },
}

#[derive(Debug, Clone, PartialEq)]
pub struct LearningResult {
    /// The mean absolute error of the present times on the newest rides.
    pub present_error_s: f64,
    /// The same for the new times.
    pub new_error_s: f64,
    /// `None` if the present times are at least as good.
    pub better: Option<LearnedTimes>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TooFewRides {
    #[error("{0} rides begin and end on the street graph, and learning needs {RIDES_MIN}")]
    OnMap(usize),
    #[error("{0} rides are newer than the learned times, and learning again needs {NEW_RIDES_MIN}")]
    New(usize),
}

impl Learner<'_> {
    /// Rides can be in any order. Those that are not on the map are left out.
    ///
    /// # Errors
    /// Fails if there are too few rides to learn from, or to test the result.
    pub fn learn(
        &self,
        mut rides: Vec<FinishedRide>,
        mut report: impl FnMut(LearningStep),
    ) -> Result<LearningResult, TooFewRides> {
        rides.retain(|ride| {
            self.map
                .snap(ride.from)
                .and(self.map.snap(ride.to))
                .is_some()
        });
        rides.sort_by_key(|ride| ride.started_at);
        let (older, newest) = rides.split_at(rides.len() - self.tested_count(&rides)?);

        report(LearningStep::FitOlder { rides: older.len() });
        let mut fit = Fit::new(self.map, self.boarding_s);
        fit.adjust(self.map, older);
        fit.adjust(&self.map.with_times(&fitted_times(&fit, older)), older);
        let candidate = self.map.with_times(&self.calibrated_times(&fit, older));

        report(LearningStep::TestOnNewest {
            rides: newest.len(),
        });
        let mut result = self.compare(&candidate, newest);
        if result.new_error_s < result.present_error_s {
            report(LearningStep::FitAll { rides: rides.len() });
            fit.adjust(&candidate, &rides);
            let ratios = if rides.len() < CROSS_VALIDATED_BELOW {
                self.cross_validated_ratios(&candidate, &rides)
            } else {
                self.ratios(&candidate, newest)
            };
            result.better = Some(LearnedTimes {
                promise_factor: quantile(ratios, PROMISED_SHARE)
                    .map_or(USUAL_PROMISE_FACTOR, |factor| factor.max(1.0)),
                ..self.calibrated_times(&fit, &rides)
            });
        }
        Ok(result)
    }

    /// Withholds a part of the rides in turn, and predicts it from the others. All parts take the
    /// routes of `graph`, because preparing a graph for each would triple the time to learn.
    fn cross_validated_ratios(&self, graph: &RoadGraph, rides: &[FinishedRide]) -> Vec<f64> {
        let mut ratios = Vec::new();
        for fold in 0..FOLDS {
            let mut withheld = Vec::new();
            let mut others = Vec::new();
            for (number, period) in rides.chunks(rides.len().div_ceil(PERIODS)).enumerate() {
                let part = if number % FOLDS == fold {
                    &mut withheld
                } else {
                    &mut others
                };
                part.extend_from_slice(period);
            }
            let mut fit = Fit::new(self.map, self.boarding_s);
            fit.adjust(graph, &others);
            ratios.extend(fit.into_ratios(graph, &withheld));
        }
        ratios.retain(|ratio| PLAUSIBLE.contains(ratio));
        ratios
    }

    /// Real divided by expected duration. Times predict the rides that they were fitted to better
    /// than later ones, so a promise must come from other rides.
    fn ratios(&self, graph: &RoadGraph, withheld: &[FinishedRide]) -> Vec<f64> {
        withheld
            .iter()
            .filter_map(|ride| {
                let drive_s = graph.leg(ride.from, ride.to, ride.hour)?.seconds;
                Some(ride.duration_s / (self.boarding_s + drive_s))
            })
            .filter(|ratio| PLAUSIBLE.contains(ratio))
            .collect()
    }

    /// At most half of the new rides are tested. Without the other half, the new times would know
    /// no more than the present ones.
    fn tested_count(&self, rides: &[FinishedRide]) -> Result<usize, TooFewRides> {
        if rides.len() < RIDES_MIN {
            return Err(TooFewRides::OnMap(rides.len()));
        }
        let known = self.present.map_or(0, |present| {
            rides.partition_point(|ride| ride.started_at <= present.until)
        });
        let new = rides.len() - known;
        if new < NEW_RIDES_MIN {
            return Err(TooFewRides::New(new));
        }
        Ok((new / 2).min((rides.len() as f64 * TESTED_SHARE) as usize))
    }

    /// The fastest route prefers the streets whose fitted times happen to be too short, so the
    /// fitted times predict too little. This corrects that.
    fn calibrated_times(&self, fit: &Fit, rides: &[FinishedRide]) -> LearnedTimes {
        let times = fitted_times(fit, rides);
        let graph = self.map.with_times(&times);
        let sample: Vec<(f64, f64)> = rides
            .iter()
            .step_by(rides.len().div_ceil(CALIBRATION_RIDES_MAX))
            .filter_map(|ride| {
                Some((
                    ride.duration_s,
                    graph.leg(ride.from, ride.to, ride.hour)?.seconds,
                ))
            })
            .filter(|(real_s, drive_s)| {
                *drive_s > 0.0 && PLAUSIBLE.contains(&(real_s / (self.boarding_s + drive_s)))
            })
            .collect();
        let drive_ratios = sample
            .iter()
            .map(|(real_s, drive_s)| (real_s - self.boarding_s) / drive_s);
        let scale = quantile(drive_ratios.collect(), 0.5)
            .filter(|scale| PLAUSIBLE.contains(scale))
            .unwrap_or(1.0);
        LearnedTimes {
            hours: HourFactors::from_fn(|hour| times.hours.at(hour) * scale),
            ..times
        }
    }

    fn compare(&self, candidate: &RoadGraph, rides: &[FinishedRide]) -> LearningResult {
        let learned = self.present.map(|present| self.map.with_times(present));
        let present = learned.as_ref().unwrap_or(self.map);
        let expected_s = |graph: &RoadGraph, ride: &FinishedRide| {
            Some(graph.leg(ride.from, ride.to, ride.hour)?.seconds + self.boarding_s)
        };
        let (present_errors, new_errors): (Vec<f64>, Vec<f64>) = rides
            .iter()
            .filter_map(|ride| {
                let expected = [expected_s(present, ride)?, expected_s(candidate, ride)?];
                expected
                    .iter()
                    .any(|seconds| PLAUSIBLE.contains(&(ride.duration_s / seconds)))
                    .then(|| expected.map(|seconds| (seconds - ride.duration_s).abs()))
            })
            .map(|[present, new]| (present, new))
            .unzip();
        LearningResult {
            present_error_s: mean(&present_errors),
            new_error_s: mean(&new_errors),
            better: None,
        }
    }
}

/// The times of a fit that was last adjusted to these rides.
fn fitted_times(fit: &Fit, rides: &[FinishedRide]) -> LearnedTimes {
    LearnedTimes {
        streets: fit.street_factors(),
        hours: fit.hour_factors(),
        promise_factor: USUAL_PROMISE_FACTOR,
        until: rides
            .last()
            .map_or(Timestamp::UNIX_EPOCH, |ride| ride.started_at),
    }
}

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len().max(1) as f64
}

fn quantile(mut values: Vec<f64>, share: f64) -> Option<f64> {
    let rank = (values.len().checked_sub(1)? as f64 * share).round() as usize;
    Some(*values.select_nth_unstable_by(rank, f64::total_cmp).1)
}
