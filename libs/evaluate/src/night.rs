//! What a city learns in one night from its own trips. The gateway runs this for a real city, and
//! [`crate::new_town`] for a simulated one.
//!
//! - driving times, with `hexcab_road::learning`
//! - [`demand`]: the forecast of requests
//! - [`gain`]: what suggestions would have gained on the city's last days; `choices`: surge and swaps
//!
//! Invariant: a new model is returned only if it predicts the newest trips better than the present
//! one.

mod choices;
mod demand;
mod gain;

use chrono::NaiveDate;
use hexcab_cities::{City, Forecast, Journey, fare::Ride};
use hexcab_road::{
    LearnedTimes, RoadGraph, RoadTimes as _,
    learning::{FinishedRide, Learner},
};
use hexcab_types::{BasisPoints, FeatureSet, Point, Timestamp};
use serde::{Deserialize, Serialize};

pub use choices::{Choice, ChoiceEffect, MarketFigures};
pub(crate) use gain::USUAL_REPOSITIONING;
pub use gain::{Gain, Service, with_suggestions};

/// More rides gain about a second, and need more memory than the worker has.
const RIDES_MAX: usize = 100_000;
/// The number of rides that are priced with the old and the new times.
const PRICED_MAX: usize = 2_000;

/// A ride, or a request that got no car.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct PastTrip {
    /// When the rider wanted to be picked up.
    pub wanted_at: Timestamp,
    pub pickup: Point,
    pub dropoff: Point,
    /// The real duration of a ride, or the expected one of an unserved request.
    pub duration_s: u32,
    pub ride: Option<PastRide>,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct PastRide {
    /// Any number that differs between drivers.
    pub driver: u32,
    pub started_at: Timestamp,
    /// Whether the duration is that of a drive from the pickup to the destination.
    pub is_direct: bool,
}

/// What a city knows before it learns.
pub struct Night<'a> {
    pub city: &'a City,
    /// The street graph without learned times.
    pub map: RoadGraph,
    pub times: Option<&'a LearnedTimes>,
    pub forecast: Option<&'a Forecast>,
    /// The day that has begun, and is not complete.
    pub today: NaiveDate,
}

pub struct Learned {
    /// `None` if the present times stay.
    pub times: Option<LearnedTimes>,
    pub forecast: Option<Forecast>,
    pub report: NightReport,
    days: Option<gain::LastDays>,
}

impl Learned {
    /// Simulates the last days with each choice that the owner has not switched on.
    pub fn estimate_choices(&self, city: &City) -> Vec<ChoiceEffect> {
        self.days
            .as_ref()
            .map_or_else(Vec::new, |days| choices::estimate(city, days))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct NightReport {
    pub trips: usize,
    /// The mean absolute errors in seconds. `None` with too few rides.
    pub times: Option<Comparison>,
    /// By which share the new times change the fares of the newest rides.
    pub fare_change: Option<f64>,
    /// The root mean square errors, in requests per hour and H3 cell of resolution 8. `None` with
    /// too few days.
    pub forecast: Option<Comparison>,
    /// `None` if the city already uses suggestions, or has too few days.
    pub gain: Option<Gain>,
}

/// The errors of two models on trips that neither was learned from.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Comparison {
    pub present_error: f64,
    pub new_error: f64,
}

impl Comparison {
    pub fn is_better(&self) -> bool {
        self.new_error < self.present_error
    }
}

impl Night<'_> {
    /// The trips can be in any order.
    pub fn learn(self, mut trips: Vec<PastTrip>) -> Learned {
        trips.sort_by_key(|trip| trip.wanted_at);
        let city = self.city;
        let rides = direct_rides(city, &trips);
        let learner = Learner {
            map: &self.map,
            present: self.times,
            boarding_s: city.trip.boarding_s.into(),
        };
        let priced = rides[rides.len().saturating_sub(PRICED_MAX)..].to_vec();
        let result = learner.learn(rides, |_| {}).ok();
        let compared_times = result.as_ref().map(|result| Comparison {
            present_error: result.present_error_s,
            new_error: result.new_error_s,
        });
        let times = result.and_then(|result| result.better);

        let new_graph = times.as_ref().map(|times| self.map.with_times(times));
        let present_graph = match self.times {
            Some(times) => self.map.with_times(times),
            None => self.map,
        };
        let fare_change = new_graph
            .as_ref()
            .and_then(|new| fare_change(city, &present_graph, new, &priced));
        let graph = new_graph.unwrap_or(present_graph);

        let history = demand::History::new(city, &trips, self.today);
        let (compared_forecasts, forecast) = history.learn(&graph, self.forecast).unzip();
        let forecast = forecast.flatten();
        let has_forecast = forecast.is_some() || self.forecast.is_some();
        let days = gain::LastDays::new(&history, graph);
        Learned {
            times,
            forecast,
            report: NightReport {
                trips: trips.len(),
                times: compared_times,
                fare_change,
                forecast: compared_forecasts,
                gain: days
                    .as_ref()
                    .filter(|_| has_forecast)
                    .and_then(|days| gain::estimate(city, days)),
            },
            days,
        }
    }
}

/// The newest ones, in the order of the trips.
fn direct_rides(city: &City, trips: &[PastTrip]) -> Vec<FinishedRide> {
    let finished = |trip: &PastTrip| {
        let started_at = trip.ride.filter(|ride| ride.is_direct)?.started_at;
        Some(FinishedRide {
            started_at,
            hour: city.hour_of_week(started_at),
            from: trip.pickup,
            to: trip.dropoff,
            duration_s: trip.duration_s.into(),
        })
    };
    let mut rides: Vec<_> = trips
        .iter()
        .rev()
        .filter_map(finished)
        .take(RIDES_MAX)
        .collect();
    rides.reverse();
    rides
}

/// `None` if the rides have no price.
fn fare_change(
    city: &City,
    present: &RoadGraph,
    new: &RoadGraph,
    rides: &[FinishedRide],
) -> Option<f64> {
    let (present_minor, new_minor) = rides
        .iter()
        .filter_map(|ride| price_minor(city, present, ride).zip(price_minor(city, new, ride)))
        .fold((0, 0), |sums, prices| {
            (sums.0 + prices.0, sums.1 + prices.1)
        });
    (present_minor > 0).then(|| new_minor as f64 / present_minor as f64 - 1.0)
}

/// The quote for the first product, without surge.
fn price_minor(city: &City, graph: &RoadGraph, ride: &FinishedRide) -> Option<i64> {
    let leg = graph.leg(ride.from, ride.to, ride.hour)?;
    let journey = Journey {
        pickup_at: ride.started_at,
        pickup: ride.from,
        dropoff: ride.to,
        needs: &FeatureSet::EMPTY,
    };
    let quoted = Ride {
        distance_m: leg.metres.round() as i32,
        duration_s: (leg.seconds + f64::from(city.trip.boarding_s)).round() as i32,
        surge: BasisPoints::ONE,
    };
    let fare = city.fare(city.products.first()?, &journey, &quoted).ok()?;
    Some(fare.price.minor)
}
