//! Simulates the last days of a city with its own rules, and with those that the console offers.
//!
//! Each day has the requests that really came, and a forecast from the days before it. Shifts are
//! estimated from the rides of each driver.

use std::collections::BTreeMap;

use chrono::{NaiveDate, TimeDelta};
use hexcab_cities::{
    City, RepositionPolicy, RepositionRules,
    forecast::day_time,
    replay::{LastPositions, Ride, Shift},
};
use hexcab_market::people::Assumptions;
use hexcab_road::RoadGraph;
use hexcab_types::BasisPoints;
use serde::{Deserialize, Serialize};

use super::{MarketFigures, PastTrip, choices, demand::History};
use crate::{
    earnings::Earnings,
    forecast::Forecast,
    run::CityDay,
    scenario::{RoadNetwork, Scenario},
    sim::DayResult,
};

const HISTORY_DAYS_MIN: usize = 5;
const SIMULATED_DAYS_MAX: usize = 3;
/// No further day is simulated after this many requests.
const REQUESTS_ENOUGH: usize = 20_000;
/// The indexes of the simulation need about 2 kB for each edge.
const EDGES_MAX: usize = 100_000;
/// A driver without a ride for this long has ended their shift.
const SHIFT_GAP: TimeDelta = TimeDelta::hours(2);

pub(crate) const USUAL_REPOSITIONING: RepositionRules = RepositionRules {
    policy: RepositionPolicy::Flow,
    suggestions: true,
    place_values: true,
    rider_worth_s: 5_000,
    near_s: 120,
    every_s: 60,
    answer_s: 120,
    dismissed_rest_s: 900,
    assumed_follow: BasisPoints(5_000),
    measured_from: 200,
};

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Gain {
    pub days: usize,
    pub requests: usize,
    pub present: Service,
    pub switched_on: Service,
}

/// How well the riders of some days were served.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Service {
    pub served_share: f64,
    pub wait_mean_s: f64,
    pub empty_m_a_ride: f64,
}

impl Gain {
    /// Whether one more rider of a hundred is served, or as many wait a tenth less.
    pub fn is_worthwhile(&self) -> bool {
        let more_served = self.switched_on.served_share - self.present.served_share;
        let waits_less = self.switched_on.wait_mean_s <= 0.9 * self.present.wait_mean_s;
        more_served >= 0.01 || (more_served >= 0.0 && waits_less)
    }
}

impl Service {
    pub(crate) fn new(days: &[DayResult]) -> Self {
        let requests = days.iter().flat_map(|day| &day.request_results);
        let waits_ms: Vec<i64> = requests.clone().filter_map(|it| it.wait_ms).collect();
        let rides = waits_ms.len().max(1) as f64;
        Self {
            served_share: waits_ms.len() as f64 / requests.count().max(1) as f64,
            wait_mean_s: waits_ms.iter().sum::<i64>() as f64 / rides / 1_000.0,
            empty_m_a_ride: days.iter().map(|day| day.empty_m).sum::<f64>() / rides,
        }
    }
}

/// The repositioning that the console offers. Values that the city has chosen stay, and the others
/// are those of docs/reference/dispatch-results.md.
pub fn with_suggestions(city: &City) -> City {
    let mut city = city.clone();
    city.reposition
        .get_or_insert(USUAL_REPOSITIONING)
        .suggestions = true;
    city
}

pub(super) fn estimate(city: &City, days: &LastDays) -> Option<Gain> {
    let offered = with_suggestions(city);
    let assumptions = Assumptions::default().with_everybody_ordering();
    (offered != *city).then(|| Gain {
        days: days.count(),
        requests: days.requests,
        present: days.simulate(city, assumptions).service,
        switched_on: days.simulate(&offered, assumptions).service,
    })
}

pub(super) struct LastDays {
    network: RoadNetwork,
    days: Vec<PastDay>,
    requests: usize,
}

struct PastDay {
    scenario: Scenario,
    forecast: Forecast,
    seed: u64,
}

impl LastDays {
    /// `None` with too few days, too large a map, or nothing left to offer.
    pub(super) fn new(history: &History<'_>, graph: RoadGraph) -> Option<Self> {
        let city = history.city;
        let has_offer = with_suggestions(city) != *city || choices::open(city).next().is_some();
        if !has_offer || history.days.len() < HISTORY_DAYS_MIN || graph.edge_count() > EDGES_MAX {
            return None;
        }
        let network = RoadNetwork::new(graph);
        let mut days = Vec::new();
        let mut requests = 0;
        for (position, &day) in history
            .days
            .iter()
            .enumerate()
            .rev()
            .take(SIMULATED_DAYS_MAX)
        {
            let counted = history.forecast(&network.graph, &history.days[..position])?;
            let scenario = scenario(&network, history, day)?;
            requests += scenario.trips.len();
            days.push(PastDay {
                scenario,
                forecast: Forecast::from_counts(&network, &counted, day).ok()?,
                seed: position as u64,
            });
            if requests >= REQUESTS_ENOUGH {
                break;
            }
        }
        (requests > 0).then_some(Self {
            network,
            days,
            requests,
        })
    }

    pub(super) fn count(&self) -> usize {
        self.days.len()
    }

    pub(super) fn simulate(&self, city: &City, assumptions: Assumptions) -> MarketFigures {
        let mut results = Vec::new();
        let mut earnings = Vec::new();
        for past in &self.days {
            let day = CityDay {
                network: &self.network,
                scenario: &past.scenario,
                trips: &past.scenario.trips,
                cabs: &past.scenario.cabs,
                forecast: Some(&past.forecast),
                traffic: None,
                seed: past.seed,
            };
            let simulated = day.simulate(city, assumptions);
            earnings.push(day.earnings(city, &simulated));
            results.push(simulated.result);
        }
        MarketFigures {
            service: Service::new(&results),
            earnings: Earnings::new(&earnings),
        }
    }
}

fn scenario(network: &RoadNetwork, history: &History<'_>, day: NaiveDate) -> Option<Scenario> {
    let trips = history.trips_on(day);
    let request = |(trip, past): (u64, &PastTrip)| Ride {
        trip,
        driver: 0,
        pickup_at: past.wanted_at,
        pickup: past.pickup,
        dropoff: past.dropoff,
        duration_s: past.duration_s,
        in_graph: true,
    };
    let rides: Vec<Ride> = (0..).zip(trips).map(request).collect();
    let time = day_time(history.city, day)?;
    let seen = LastPositions::default();
    Some(Scenario::new(
        network,
        history.city,
        &time,
        &rides,
        &shifts(trips),
        &seen,
    ))
}

/// Sorted by their start.
fn shifts(trips: &[PastTrip]) -> Vec<Shift> {
    let mut shifts: Vec<Shift> = Vec::new();
    let mut newest_of_driver: BTreeMap<u32, usize> = BTreeMap::new();
    for (trip, ride) in trips.iter().filter_map(|trip| Some((trip, trip.ride?))) {
        let end_at = ride.started_at + TimeDelta::seconds(trip.duration_s.into());
        let newest = newest_of_driver
            .get(&ride.driver)
            .map(|at| &mut shifts[*at]);
        if let Some(shift) = newest.filter(|shift| trip.wanted_at - shift.end_at <= SHIFT_GAP) {
            shift.end_at = shift.end_at.max(end_at);
            shift.end = trip.dropoff;
        } else {
            newest_of_driver.insert(ride.driver, shifts.len());
            shifts.push(Shift {
                driver: ride.driver,
                start_at: trip.wanted_at,
                start: trip.pickup,
                end_at,
                end: trip.dropoff,
            });
        }
    }
    shifts
}
