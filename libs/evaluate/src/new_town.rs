//! Simulates a town that starts from a map alone and learns night by night, beside a town that never
//! learns and a city with a fitted model.
//!
//! All three get the same recorded requests and cabs, and their cabs drive by the times of the
//! recording's street graph. Only the fitted city's dispatch knows these times. The learning town
//! sees nothing but its own trips, and its owner accepts the first offer of the console.

use chrono::{NaiveDate, TimeDelta};
use hexcab_cities::{City, forecast::day_time, replay::LastPositions};
use hexcab_road::{LearnedTimes, RoadGraph, graph::MappedStreet};
use serde::Serialize;

use crate::{
    EvaluateError, Evaluator,
    forecast::Forecast,
    night::{Night, PastRide, PastTrip, Service, with_suggestions},
    page::{Axis, Series, line_plot},
    run::{CityDay, in_parallel},
    scenario::{RoadNetwork, Scenario, Trip},
    sim::{RealTraffic, SimulatedDay},
};

/// The driving time of a street on a map, in seconds.
pub type MapTime = fn(MappedStreet<'_>) -> f64;

#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct TownSize {
    /// The share of the recorded cabs.
    pub fleet: f64,
    /// The requests as a multiple of the recorded ones.
    pub demand: f64,
}

#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct TownDay {
    pub day: NaiveDate,
    pub requests: usize,
    /// Whether the learning town gives suggestions.
    pub has_suggestions: bool,
    pub map_only: Service,
    pub learning: Service,
    pub fitted: Service,
}

/// What the learning town knows.
struct Town {
    city: City,
    network: RoadNetwork,
    times: Option<LearnedTimes>,
    forecast: Option<hexcab_cities::Forecast>,
    trips: Vec<PastTrip>,
}

impl Evaluator {
    /// Simulates these days for each size, and calls `progress` after each day.
    ///
    /// # Errors
    /// Fails if a day has no rides.
    pub fn new_towns(
        &self,
        sizes: &[TownSize],
        days: &[NaiveDate],
        map_time: MapTime,
        threads: usize,
        progress: &(dyn Fn(TownSize, &TownDay) + Sync),
    ) -> Result<Vec<Vec<TownDay>>, EvaluateError> {
        let simulate = |job: usize| self.new_town(sizes[job], days, map_time, progress);
        in_parallel(threads, sizes.len(), simulate, |_, _| {})
            .into_iter()
            .collect()
    }

    fn new_town(
        &self,
        size: TownSize,
        days: &[NaiveDate],
        map_time: MapTime,
        progress: &(dyn Fn(TownSize, &TownDay) + Sync),
    ) -> Result<Vec<TownDay>, EvaluateError> {
        let map = || self.network.graph.with_map_times(map_time);
        let map_only = RoadNetwork::new(map());
        let first_rules = City {
            reposition: None,
            ..self.city.clone()
        };
        let fitted_rules = with_suggestions(&self.city);
        let mut town = Town {
            city: first_rules.clone(),
            network: RoadNetwork::new(map()),
            times: None,
            forecast: None,
            trips: Vec::new(),
        };
        let mut results = Vec::new();
        for (position, &day) in days.iter().enumerate() {
            let (real, _) = self.scenario(day, None)?;
            let simulate = |city: &City, network: &RoadNetwork, forecast: Option<Forecast>| {
                let seed = position as u64;
                let scenario = self.scenario_on(network, day)?;
                let trips = scenario.trips_of(size.demand, seed);
                let simulated = CityDay {
                    network,
                    scenario: &scenario,
                    trips: &trips,
                    cabs: &scenario.cabs_of(size.fleet, seed),
                    forecast: forecast.as_ref(),
                    traffic: Some(RealTraffic {
                        network: &self.network,
                        scenario: &real,
                    }),
                    seed,
                };
                let simulated = simulated.simulate(city, self.assumptions.unwrap_or_default());
                Ok::<_, EvaluateError>((
                    past_trips(&scenario, &trips, &simulated),
                    simulated.result,
                ))
            };
            let earlier = &days[..position];
            let fitted_forecast =
                Forecast::new(&self.network, &self.city, &self.recording, day, earlier)
                    .ok()
                    .map(|forecast| forecast.times(size.demand));
            let (trips, learning) = simulate(&town.city, &town.network, town.forecast_for(day))?;
            let result = TownDay {
                day,
                requests: learning.request_results.len(),
                has_suggestions: town.city.reposition.is_some(),
                map_only: Service::new(&[simulate(&first_rules, &map_only, None)?.1]),
                learning: Service::new(&[learning]),
                fitted: Service::new(&[simulate(&fitted_rules, &self.network, fitted_forecast)?.1]),
            };
            progress(size, &result);
            results.push(result);
            town.trips.extend(trips);
            if let Some(&next) = days.get(position + 1) {
                town.learn(map, next);
            }
        }
        Ok(results)
    }

    fn scenario_on(
        &self,
        network: &RoadNetwork,
        day: NaiveDate,
    ) -> Result<Scenario, EvaluateError> {
        let time = day_time(&self.city, day).ok_or(EvaluateError::NoDay(day))?;
        let rides = self.recording.rides_within(&time);
        let shifts = &self.recording.shifts;
        Ok(Scenario::new(
            network,
            &self.city,
            &time,
            rides,
            shifts,
            &LastPositions::default(),
        ))
    }
}

impl Town {
    fn forecast_for(&self, day: NaiveDate) -> Option<Forecast> {
        Forecast::from_counts(&self.network, self.forecast.as_ref()?, day).ok()
    }

    fn learn(&mut self, map: impl Fn() -> RoadGraph, today: NaiveDate) {
        let night = Night {
            city: &self.city,
            map: map(),
            times: self.times.as_ref(),
            forecast: self.forecast.as_ref(),
            today,
        };
        let learned = night.learn(self.trips.clone());
        if let Some(times) = learned.times {
            self.network = RoadNetwork::new(map().with_times(&times));
            self.times = Some(times);
        }
        self.forecast = learned.forecast.or(self.forecast.take());
        if learned.report.gain.is_some_and(|gain| gain.is_worthwhile()) {
            self.city = with_suggestions(&self.city);
        }
    }
}

/// What the trip service would have stored of a simulated day.
fn past_trips(scenario: &Scenario, trips: &[Trip], day: &SimulatedDay) -> Vec<PastTrip> {
    let result = &day.result;
    let at = |ms| scenario.starts_at + TimeDelta::milliseconds(ms);
    let past = |(position, trip): (usize, &Trip)| {
        let wait_ms = result.request_results[position].wait_ms;
        let ride = wait_ms
            .zip(result.cabs.get(&position))
            .map(|(wait_ms, cab)| PastRide {
                driver: *cab as u32,
                started_at: at(trip.request_ms + wait_ms),
                is_direct: true,
            });
        let duration_ms = ride.map_or_else(|| scenario.expected_ms(trip), |_| trip.ride_ms);
        PastTrip {
            wanted_at: at(trip.request_ms),
            pickup: trip.pickup.street_point.at,
            dropoff: trip.dropoff.street_point.at,
            duration_s: (duration_ms / 1_000) as u32,
            ride,
        }
    };
    trips
        .iter()
        .enumerate()
        .filter(|(position, _)| day.looks[*position].ordered)
        .map(past)
        .collect()
}

/// Picks the figures of one town.
pub type OfTown = fn(&TownDay) -> Service;

/// The three towns with their names.
pub const TOWNS: [(&str, OfTown); 3] = [
    ("map alone", |day| day.map_only),
    ("learning", |day| day.learning),
    ("fitted model", |day| day.fitted),
];

/// The riders served on each day, as SVG.
pub fn plot(size: TownSize, days: &[TownDay]) -> String {
    let series = TOWNS.map(|(name, service)| Series {
        name: name.to_owned(),
        points: (1..)
            .zip(days)
            .map(|(number, day)| (f64::from(number), service(day).served_share * 100.0))
            .collect(),
    });
    let title = format!(
        "Riders served, %: {:.0} % of the cabs, {:.0} % of the requests",
        size.fleet * 100.0,
        size.demand * 100.0
    );
    let axis = Axis {
        name: "day",
        unit: "",
    };
    line_plot(&title, axis, &series)
}
