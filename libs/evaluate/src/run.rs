//! Runs an evaluation: several policies on the same days, fleet sizes and seeds. All policies get
//! the same requests, cabs and random events. A forecast uses only days before the simulated one.

mod city_day;
mod parallel;
mod parameters;
mod report;
mod sample;

use std::path::PathBuf;

use chrono::NaiveDate;
use hexcab_cities::{City, ForecastError, forecast::day_time, replay::LastPositions};
use hexcab_market::people::{Assumptions, BusyPlaces};
use hexcab_road::RoadGraph;
use rand::SeedableRng as _;
use rand_chacha::ChaCha8Rng;

use crate::{
    error::EvaluateError,
    forecast::Forecast,
    part::Part,
    recording::Recording,
    scenario::{RoadNetwork, Scenario},
    sim::Market,
};
use report::ResultTable;

pub use self::sample::PerfectKnowledge;
pub(crate) use city_day::CityDay;
pub(crate) use parallel::in_parallel;
pub use parameters::{Evaluation, Setting};
pub use report::{Report, ReportLine};
pub(crate) use sample::{DaySample, PreparedPolicy, policy_of};

/// A day with less than this share of the median number of rides is incomplete, such as the first
/// and the last day of a recording.
const WHOLE_DAY_SHARE: f64 = 0.25;

/// Runs evaluations for a city with its recordings and its street graph.
pub struct Evaluator {
    pub city: City,
    pub(crate) recording: Recording,
    pub(crate) network: RoadNetwork,
    pub(crate) assumptions: Option<Assumptions>,
    reveals_patience: bool,
}

impl Evaluator {
    /// Reads the recordings of all folders and the first street graph in them.
    ///
    /// # Errors
    /// Fails if a file is missing or invalid.
    pub fn read(city: City, folders: &[PathBuf]) -> Result<Self, EvaluateError> {
        let recording = Recording::read(folders)?;
        let names = || {
            folders
                .iter()
                .map(|folder| folder.display().to_string())
                .collect::<Vec<_>>()
                .join(", ")
        };
        let folder = folders
            .iter()
            .find(|folder| RoadGraph::is_in(folder))
            .ok_or_else(|| EvaluateError::NoGraph(names()))?;
        Ok(Self {
            city,
            recording,
            network: RoadNetwork::new(RoadGraph::read(folder)?),
            assumptions: None,
            reveals_patience: false,
        })
    }

    /// Simulates the city's market with these riders and drivers, as `hexcab evaluate` does. Without
    /// this, everybody orders, dispatch knows when they leave, and idle drivers never move by
    /// themselves.
    #[must_use]
    pub fn with_assumptions(mut self, assumptions: Assumptions) -> Self {
        let places: BusyPlaces = self
            .recording
            .rides
            .iter()
            .filter(|ride| ride.in_graph)
            .map(|ride| ride.pickup)
            .collect();
        let mut random = ChaCha8Rng::seed_from_u64(0);
        for shift in &mut self.recording.shifts {
            shift.start = places.shift_start(shift.start, &self.network.graph, &mut random);
        }
        self.assumptions = Some(assumptions);
        self
    }

    /// Tells dispatch when each rider will leave, to measure what that knowledge is worth.
    #[must_use]
    pub fn with_known_patience(mut self, is_known: bool) -> Self {
        self.reveals_patience = is_known;
        self
    }

    fn market(&self) -> Option<Market<'_>> {
        Some(Market {
            city: &self.city,
            assumptions: self.assumptions?,
            reveals_patience: self.reveals_patience,
        })
    }

    /// Counts the pickups of these days for a city's `forecast.json`.
    ///
    /// # Errors
    /// Fails if the days have no rides.
    pub fn forecast(&self, days: &[NaiveDate]) -> Result<hexcab_cities::Forecast, ForecastError> {
        crate::forecast::count(&self.network, &self.city, &self.recording, days)
    }

    pub fn days(&self) -> Vec<NaiveDate> {
        let counted: Vec<(NaiveDate, usize)> = self
            .recording
            .days(&self.city)
            .into_iter()
            .filter_map(|day| {
                Some((
                    day,
                    self.recording
                        .rides_within(&day_time(&self.city, day)?)
                        .len(),
                ))
            })
            .collect();
        let mut counts: Vec<usize> = counted.iter().map(|&(_, count)| count).collect();
        counts.sort_unstable();
        let usual = counts.get(counts.len() / 2).copied().unwrap_or(0);
        let whole =
            |&(_, count): &(NaiveDate, usize)| count as f64 >= usual as f64 * WHOLE_DAY_SHARE;
        counted
            .into_iter()
            .filter(whole)
            .map(|(day, _)| day)
            .collect()
    }

    /// The rides of these days without a route by road, because an end is not on the street map.
    /// They are left out. Also returns the number of all rides.
    pub fn rides_off_the_map(&self, days: &[NaiveDate]) -> (usize, usize) {
        let times = days.iter().filter_map(|&day| day_time(&self.city, day));
        times.fold((0, 0), |(off, all), time| {
            let rides = self.recording.rides_within(&time);
            let off_now = rides.iter().filter(|ride| !ride.in_graph).count();
            (off + off_now, all + rides.len())
        })
    }

    /// Runs an evaluation and calls `progress` after each simulation.
    ///
    /// # Errors
    /// Fails if a day has no rides, if a policy does not exist, or if a forecast would use later
    /// days.
    pub fn run(
        &self,
        evaluation: &Evaluation,
        progress: &mut dyn FnMut(&str),
    ) -> Result<Report, EvaluateError> {
        let prepared_policies = evaluation
            .policies
            .iter()
            .map(|choice| PreparedPolicy::new(choice, evaluation))
            .collect::<Result<Vec<_>, _>>()?;
        let mut results = ResultTable::new(evaluation);
        let mut forecast_from = None;
        for &day in &evaluation.days {
            let (scenario, after_ms) = self.scenario(day, evaluation.part)?;
            let wanted = prepared_policies.iter().any(PreparedPolicy::needs_forecast);
            let (forecast, from) = self.forecast_for(day, evaluation, wanted)?;
            let forecast = forecast.map(|forecast| forecast.later(after_ms));
            forecast_from = from.or(forecast_from);
            for (at, &fleet) in evaluation.fleets.iter().enumerate() {
                let samples: Vec<DaySample<'_>> = (0..evaluation
                    .samples(fleet, self.assumptions.is_some()))
                    .map(|seed| {
                        DaySample::new(self, &scenario, forecast.as_ref(), evaluation, fleet, seed)
                    })
                    .collect();
                let all = in_parallel(
                    evaluation.threads,
                    samples.len() * prepared_policies.len(),
                    |job| {
                        samples[job / prepared_policies.len()]
                            .simulate(&prepared_policies[job % prepared_policies.len()])
                    },
                    |job, sample_result| {
                        progress(&format!(
                            "{day} fleet {:.0} % seed {} {}: {:.1} % served, {:.0} s",
                            fleet * 100.0,
                            job / prepared_policies.len(),
                            evaluation.policies[job % prepared_policies.len()],
                            sample_result.figures.served_share * 100.0,
                            sample_result.figures.wait_mean_s
                        ));
                    },
                );
                for (sample, sample_result) in samples
                    .iter()
                    .zip(all.chunks(prepared_policies.len().max(1)))
                {
                    results.add(at, day, sample, sample_result);
                }
                if let Some(sample) = samples.first().filter(|_| evaluation.bound) {
                    let perfect = sample.perfect(fleet);
                    progress(&format!(
                        "{day} fleet {:.0} %: perfect knowledge serves {:.1} % on time, {:.1} % at most",
                        fleet * 100.0,
                        perfect.on_time_share * 100.0,
                        perfect.at_most_share * 100.0
                    ));
                    results.perfect[at].push(perfect);
                }
            }
        }
        Ok(results.report(evaluation, forecast_from))
    }

    /// The forecast for a day and the days that it uses, if a policy needs one.
    pub(crate) fn forecast_for(
        &self,
        day: NaiveDate,
        evaluation: &Evaluation,
        wanted: bool,
    ) -> Result<(Option<Forecast>, Option<Span>), EvaluateError> {
        if !wanted {
            return Ok((None, None));
        }
        let from = self.forecast_days(day, evaluation);
        let network = &self.network;
        let recording = &self.recording;
        let forecast = Forecast::new(network, &self.city, recording, day, &from)?;
        let span = from
            .first()
            .zip(from.last())
            .map(|(&a, &b)| (a, b, from.len()));
        Ok((Some(forecast.times(evaluation.demand)), span))
    }

    /// The scenario of a day or a part of it, with the milliseconds between the beginning of the
    /// day and of the part.
    pub(crate) fn scenario(
        &self,
        day: NaiveDate,
        part: Option<Part>,
    ) -> Result<(Scenario, i64), EvaluateError> {
        let whole = day_time(&self.city, day).ok_or(EvaluateError::NoDay(day))?;
        let (time, seen) = match part {
            None => (whole.clone(), LastPositions::default()),
            Some(part) => {
                let time = part.time_on(&whole, self.city.time_zone)?;
                let before = self.recording.rides_before(time.start);
                (time.clone(), LastPositions::new(before, time.start))
            }
        };
        let rides = self.recording.rides_within(&time);
        let shifts = &self.recording.shifts;
        let scenario = Scenario::new(&self.network, &self.city, &time, rides, shifts, &seen);
        if scenario.trips.is_empty() && !rides.is_empty() {
            let rides = rides.len();
            return Err(EvaluateError::OffTheMap { day, rides });
        }
        if scenario.trips.is_empty() {
            let days = self.recording.days(&self.city);
            return Err(EvaluateError::NoRides {
                day,
                first: days.first().copied().unwrap_or(day),
                last: days.last().copied().unwrap_or(day),
            });
        }
        Ok((scenario, (time.start - whole.start).num_milliseconds()))
    }

    fn forecast_days(&self, judged: NaiveDate, evaluation: &Evaluation) -> Vec<NaiveDate> {
        match &evaluation.forecast_from {
            Some(days) => days.clone(),
            None => self
                .days()
                .into_iter()
                .filter(|&day| day < judged)
                .collect(),
        }
    }
}

/// The first and last day that a forecast uses, and the number of days.
pub(crate) type Span = (NaiveDate, NaiveDate, usize);
