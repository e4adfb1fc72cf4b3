//! How many cars a city needs at a time of the week: the smallest number with which enough riders
//! are served on recorded days.
//!
//! All cars are on the road for the whole time. They start where recorded cabs were then. The
//! simulation begins half an hour before the time in question, so that as many cars have a rider as
//! usual. What happens until then does not count.
//!
//! Numbers are tried until the smallest one is found: first near the recorded number, then by
//! bisection. A larger number of cars contains the same cars as a smaller one, so chance hardly
//! matters between two numbers.

use std::collections::BTreeMap;

use chrono::{NaiveDate, NaiveTime, TimeDelta};
use serde::Serialize;

use crate::{
    error::EvaluateError,
    forecast::Forecast,
    part::Part,
    run::{DaySample, Evaluation, Evaluator, PreparedPolicy, in_parallel},
    scenario::Scenario,
};

/// The simulated time before the time in question.
const BEFORE: TimeDelta = TimeDelta::minutes(30);
const DAY_BEGINS: NaiveTime = match NaiveTime::from_hms_opt(4, 0, 0) {
    Some(time) => time,
    None => NaiveTime::MIN,
};
/// The numbers of cars in the answer, as shares of the number that is needed.
const SHOWN: [f64; 4] = [0.8, 0.9, 1.0, 1.1];
/// The number in the answer can be too high by this share. A smaller one would need more
/// simulations.
const PRECISION: f64 = 0.02;

/// The number of cars that a city needs, with the results of this and other numbers.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct CarsAnswer {
    /// The smallest number of cars with which enough riders are served, on the average of all days.
    /// `None` if no number is enough.
    pub cars: Option<usize>,
    /// The smallest sufficient number of each day.
    pub days: Vec<DayCars>,
    /// What happens with this number and with others, in ascending order.
    pub results: Vec<CarsResult>,
}

/// The cars that one recorded day would have needed.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct DayCars {
    pub day: NaiveDate,
    pub requests: usize,
    /// The number of cabs that were on the road at its beginning.
    pub recorded_cars: usize,
    /// The smallest number with which enough riders are served.
    pub cars: Option<usize>,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct CarsResult {
    pub cars: usize,
    pub served_share: f64,
    pub lowest_served_share: f64,
    pub highest_served_share: f64,
    /// The average time from request to pickup, in seconds.
    pub wait_mean_s: f64,
}

/// The riders of one day in the time in question, added up over all samples.
#[derive(Debug, Clone, Copy, Default)]
struct Riders {
    requests: usize,
    served: usize,
    wait_ms: i64,
}

impl Riders {
    fn served_share(&self) -> f64 {
        self.served as f64 / self.requests.max(1) as f64
    }

    fn plus(self, other: Self) -> Self {
        Self {
            requests: self.requests + other.requests,
            served: self.served + other.served,
            wait_ms: self.wait_ms + other.wait_ms,
        }
    }
}

/// A recorded day from half an hour before the time in question.
struct Evening {
    day: NaiveDate,
    scenario: Scenario,
    forecast: Option<Forecast>,
    /// Earlier requests do not count.
    counts_from_ms: i64,
}

impl Evening {
    fn requests(&self) -> usize {
        self.scenario
            .trips
            .iter()
            .filter(|trip| trip.request_ms >= self.counts_from_ms)
            .count()
    }
}

impl Evaluator {
    /// Finds the number of cars that `part` of a day needs, so that this share of the riders is
    /// served. The evaluation must have one policy.
    ///
    /// # Errors
    /// Fails if a day has no rides or no earlier day for the forecast, or if the part does not fit
    /// into a day.
    pub fn cars(
        &self,
        evaluation: &Evaluation,
        part: Part,
        served_share: f64,
        progress: &mut dyn FnMut(&str),
    ) -> Result<CarsAnswer, EvaluateError> {
        let mut search = Search {
            evaluator: self,
            evaluation,
            policy: match evaluation.policies.first() {
                Some(choice) => PreparedPolicy::new(choice, evaluation)?,
                None => return Err(EvaluateError::NoPolicy),
            },
            evenings: Vec::new(),
            tried: BTreeMap::new(),
            progress,
        };
        for &day in &evaluation.days {
            let evening = self.evening(day, part, &search)?;
            search.evenings.push(evening);
        }
        Ok(search.answer(served_share))
    }

    fn evening(
        &self,
        day: NaiveDate,
        part: Part,
        search: &Search<'_>,
    ) -> Result<Evening, EvaluateError> {
        // The day begins at four, so nothing can be simulated before.
        let since_begin = part.from.signed_duration_since(DAY_BEGINS);
        let since_begin = if since_begin < TimeDelta::zero() {
            since_begin + TimeDelta::days(1)
        } else {
            since_begin
        };
        let before = BEFORE.min(since_begin);
        let longer = Part {
            from: part.from - before,
            length: part.length + before,
        };
        let (scenario, after_ms) = self.scenario(day, Some(longer))?;
        let needs_forecast = search.policy.needs_forecast();
        let (forecast, _) = self.forecast_for(day, search.evaluation, needs_forecast)?;
        let evening = Evening {
            day,
            scenario,
            forecast: forecast.map(|forecast| forecast.later(after_ms)),
            counts_from_ms: before.num_milliseconds(),
        };
        if evening.requests() == 0 {
            return Err(EvaluateError::NobodyThen(day));
        }
        Ok(evening)
    }
}

/// The numbers that were tried.
struct Search<'a> {
    evaluator: &'a Evaluator,
    evaluation: &'a Evaluation,
    policy: PreparedPolicy,
    evenings: Vec<Evening>,
    /// The results by evening and number of cars.
    tried: BTreeMap<(usize, usize), Riders>,
    progress: &'a mut dyn FnMut(&str),
}

impl Search<'_> {
    fn answer(mut self, served_share: f64) -> CarsAnswer {
        let recorded: Vec<usize> = self.each(|evening| evening.scenario.cabs_at_begin());
        let requests: Vec<usize> = self.each(Evening::requests);
        let guess = recorded.iter().sum::<usize>() / recorded.len().max(1);
        // With a car for each request, more cars change nothing.
        let all = self.each(|evening| evening.scenario.trips.len());
        let most = all.into_iter().chain([guess, 1]).max().unwrap_or(1);
        let cars = fewest(Known::default(), guess.clamp(1, most), most, |cars| {
            self.all(cars).served_share() >= served_share
        });
        let near = cars.unwrap_or(most);
        let mut days = Vec::with_capacity(self.evenings.len());
        for (at, (recorded_cars, requests)) in recorded.into_iter().zip(requests).enumerate() {
            let known = self.known(at, served_share);
            let needed = fewest(known, near, most, |cars| {
                self.riders(at, cars).served_share() >= served_share
            });
            days.push(DayCars {
                day: self.evenings[at].day,
                requests,
                recorded_cars,
                cars: needed,
            });
        }
        let mut shown = SHOWN.map(|share| ((near as f64 * share).round() as usize).clamp(1, most));
        shown.sort_unstable();
        let mut results: Vec<CarsResult> = Vec::new();
        for cars in shown {
            if results.last().is_none_or(|last| last.cars < cars) {
                results.push(self.result(cars));
            }
        }
        CarsAnswer {
            cars,
            days,
            results,
        }
    }

    /// What the numbers that were tried show about an evening.
    fn known(&self, at: usize, served_share: f64) -> Known {
        let tried = self
            .tried
            .range((at, 0)..(at + 1, 0))
            .map(|((_, cars), riders)| (*cars, riders.served_share() >= served_share));
        let enough = tried
            .clone()
            .find(|(_, is_enough)| *is_enough)
            .map(|(cars, _)| cars);
        // Chance can make a larger number worse.
        let mut below = tried.filter(|(cars, _)| enough.is_none_or(|enough| *cars < enough));
        Known {
            too_few: below.next_back().map_or(0, |(cars, _)| cars),
            enough,
        }
    }

    fn each<T>(&self, of: impl Fn(&Evening) -> T) -> Vec<T> {
        self.evenings.iter().map(of).collect()
    }

    fn result(&mut self, cars: usize) -> CarsResult {
        let riders = self.all(cars);
        let shares: Vec<f64> = (0..self.evenings.len())
            .map(|at| self.riders(at, cars).served_share())
            .collect();
        CarsResult {
            cars,
            served_share: riders.served_share(),
            lowest_served_share: shares.iter().copied().fold(1.0, f64::min),
            highest_served_share: shares.iter().copied().fold(0.0, f64::max),
            wait_mean_s: riders.wait_ms as f64 / riders.served.max(1) as f64 / 1_000.0,
        }
    }

    fn all(&mut self, cars: usize) -> Riders {
        let evenings = 0..self.evenings.len();
        evenings.fold(Riders::default(), |sum, at| sum.plus(self.riders(at, cars)))
    }

    /// The riders of an evening with this number of cars.
    fn riders(&mut self, at: usize, cars: usize) -> Riders {
        if let Some(riders) = self.tried.get(&(at, cars)) {
            return *riders;
        }
        let evening = &self.evenings[at];
        let evaluation = self.evaluation;
        let evaluator = self.evaluator;
        let policy = &self.policy;
        let samples = usize::try_from(evaluation.seeds.max(1)).unwrap_or(1);
        let simulate =
            |seed: usize| evening.simulate(evaluator, evaluation, policy, cars, seed as u64);
        let all = in_parallel(evaluation.threads, samples, simulate, |_, _| {});
        let riders = all.into_iter().fold(Riders::default(), Riders::plus);
        (self.progress)(&format!(
            "{} with {cars} cars: {:.1} % served",
            evening.day,
            riders.served_share() * 100.0
        ));
        self.tried.insert((at, cars), riders);
        riders
    }
}

impl Evening {
    fn simulate(
        &self,
        evaluator: &Evaluator,
        evaluation: &Evaluation,
        policy: &PreparedPolicy,
        cars: usize,
        seed: u64,
    ) -> Riders {
        let forecast = self.forecast.as_ref();
        let sample = DaySample::new(evaluator, &self.scenario, forecast, evaluation, 1.0, seed)
            .with_cabs(self.scenario.cabs_all_the_time(cars, seed));
        let results = sample.simulate(policy).request_results;
        let mut riders = Riders::default();
        for (trip, result) in sample.trips.iter().zip(results) {
            if trip.request_ms >= self.counts_from_ms {
                riders.requests += 1;
                riders.served += usize::from(result.wait_ms.is_some());
                riders.wait_ms += result.wait_ms.unwrap_or(0);
            }
        }
        riders
    }
}

/// What earlier attempts have shown.
#[derive(Debug, Clone, Copy, Default)]
struct Known {
    /// A number that is not enough.
    too_few: usize,
    /// A larger number that is enough.
    enough: Option<usize>,
}

/// Finds the smallest number from 1 to `most` that is enough, with the error of [`PRECISION`]. If a
/// number is enough, all larger ones must be, too. Numbers near `guess` are tried first. Returns
/// `None` if `most` is not enough.
fn fewest(
    known: Known,
    guess: usize,
    most: usize,
    mut is_enough: impl FnMut(usize) -> bool,
) -> Option<usize> {
    let Known {
        mut too_few,
        mut enough,
    } = known;
    let mut step = guess.div_ceil(8);
    loop {
        let next = match (too_few, enough) {
            (_, Some(enough)) if enough - too_few <= allowed_error(enough) => return Some(enough),
            (0, None) => guess,
            // The steps grow until one number is not enough and another one is.
            (0, Some(enough)) => enough.saturating_sub(step).max(enough / 2),
            (_, None) if too_few == most => return None,
            (_, None) => (too_few + step).min(most),
            (_, Some(enough)) => usize::midpoint(too_few, enough),
        };
        step *= 2;
        if is_enough(next) {
            enough = Some(next);
        } else {
            too_few = next;
        }
    }
}

fn allowed_error(number: usize) -> usize {
    ((number as f64 * PRECISION) as usize).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_smallest_number_that_is_enough_is_found_with_few_attempts() {
        for needed in [1, 2, 7, 60, 99, 100, 1_234] {
            for guess in [1, 3, 50, 900, 2_000] {
                let mut attempts = 0;
                let found = fewest(Known::default(), guess, 2_000, |number| {
                    attempts += 1;
                    number >= needed
                })
                .unwrap();
                let right = needed..=needed + needed / 50;
                assert!(right.contains(&found), "{found} for {needed} from {guess}");
                assert!(attempts <= 18, "{attempts} for {needed} from {guess}");
            }
        }
        assert_eq!(fewest(Known::default(), 5, 100, |_| false), None);
        let known = Known {
            too_few: 99,
            enough: Some(100),
        };
        let found = fewest(known, 5, 200, |_| panic!("nothing must be tried"));
        assert_eq!(found, Some(100));
    }
}
