//! Learns the forecast of demand from the requests of a city, also from those that got no car.
//!
//! Invariant: the forecast reveals no single ride. Only groups of at least [`GROUP_MIN`] requests
//! are counted, and their times are replaced by those of the whole city.

use std::collections::{BTreeMap, BTreeSet};

use chrono::{Datelike as _, NaiveDate};
use hexcab_cities::{
    City, Forecast, Zone,
    forecast::{day_of, day_time},
};
use hexcab_road::{RoadGraph, RoadTimes as _};
use hexcab_types::{Cell, Point};

use super::{Comparison, PastTrip};
use crate::forecast::{COARSE, FINE, OWN_ZONE_RIDES};

const GROUP_MIN: usize = 5;
/// Dispatch needs the driving time between each two zones.
const ZONES_MAX: usize = 1_000;
const TESTED_DAYS_MAX: usize = 7;
const HOUR_MS: i64 = 3_600_000;
const BLOCK_MS: i64 = 2 * HOUR_MS;

/// The weekday and the block of a request, each 0 if it is not kept.
type TimeKey = fn(&Request) -> (u32, i64);

/// How much of its time a request keeps: the weekday and the block of two hours, only the block, or
/// nothing. It keeps the most that it shares with enough requests of its zone.
const TIME_KEYS: [TimeKey; 3] = [
    |request| (request.weekday(), request.at_ms / BLOCK_MS),
    |request| (0, request.at_ms / BLOCK_MS),
    |_| (0, 0),
];

/// The trips of the complete days.
pub(super) struct History<'a> {
    pub city: &'a City,
    /// Sorted by time.
    pub trips: &'a [PastTrip],
    /// All days from the first trip until yesterday, also those without trips.
    pub days: Vec<NaiveDate>,
}

#[derive(Debug, Clone, Copy)]
struct Request {
    day: NaiveDate,
    /// The time since the beginning of the day.
    at_ms: i64,
    pickup: Point,
    cell: Cell,
}

impl Request {
    fn weekday(&self) -> u32 {
        self.day.weekday().num_days_from_monday()
    }
}

/// Requests by coarse cell and hour of the day.
type HourlyCounts = BTreeMap<(Cell, i64), f64>;

impl<'a> History<'a> {
    pub fn new(city: &'a City, trips: &'a [PastTrip], today: NaiveDate) -> Self {
        let first = trips
            .first()
            .map_or(today, |trip| day_of(city, trip.wanted_at));
        Self {
            city,
            trips,
            days: first.iter_days().take_while(|day| *day < today).collect(),
        }
    }

    pub fn trips_on(&self, day: NaiveDate) -> &'a [PastTrip] {
        let before = |at| self.trips.partition_point(|trip| trip.wanted_at < at);
        day_time(self.city, day).map_or(&[], |time| {
            &self.trips[before(time.start)..before(time.end)]
        })
    }

    /// Tests a new forecast on the newer half of the days that the present one does not know. If it
    /// is better, returns one from all days. `None` if there is too little to test.
    pub fn learn(
        &self,
        graph: &RoadGraph,
        present: Option<&Forecast>,
    ) -> Option<(Comparison, Option<Forecast>)> {
        let known_until = present.and_then(|forecast| forecast.days.last());
        let new_days = self
            .days
            .iter()
            .filter(|day| Some(*day) > known_until)
            .count();
        let tested_days = (new_days / 2).min(TESTED_DAYS_MAX);
        if tested_days == 0 {
            return None;
        }
        let (older, tested) = self.days.split_at(self.days.len() - tested_days);
        let comparison = self.compare(present, &self.forecast(graph, older)?, tested)?;
        let better = comparison
            .is_better()
            .then(|| self.forecast(graph, &self.days));
        Some((comparison, better.flatten()))
    }

    /// `None` if no place has enough requests.
    pub fn forecast(&self, graph: &RoadGraph, days: &[NaiveDate]) -> Option<Forecast> {
        let mut requests: Vec<Request> = days.iter().flat_map(|day| self.requests(*day)).collect();
        requests.sort_by_key(|request| (request.weekday(), request.at_ms));
        let zones = zones(graph, &requests, days.len());
        let mut zone_of_cell = BTreeMap::new();
        let mut left = Vec::new();
        for request in &requests {
            let zone = zone_of_cell
                .entry(request.cell)
                .or_insert_with(|| nearest_zone(&zones, request.cell));
            left.push(((*zone)?, request));
        }
        let source = "the city's own trips".to_owned();
        let mut forecast = Forecast::new(self.city.id.clone(), source, days.to_vec(), zones);
        for key in TIME_KEYS {
            let of_city = grouped(requests.iter().map(|request| (key(request), request)));
            let groups = grouped(left.drain(..).map(|it| ((it.0, key(it.1)), it)));
            for ((zone, time), group) in groups {
                if group.len() < GROUP_MIN {
                    left.extend(group);
                    continue;
                }
                let alike = &of_city[&time];
                for rank in 0..group.len() {
                    let typical = alike[(2 * rank + 1) * alike.len() / (2 * group.len())];
                    forecast.count(typical.day, typical.at_ms, zone);
                }
            }
        }
        (!requests.is_empty()).then_some(forecast)
    }

    fn requests(&self, day: NaiveDate) -> impl Iterator<Item = Request> {
        let start = day_time(self.city, day).map(|time| time.start);
        self.trips_on(day).iter().filter_map(move |trip| {
            Some(Request {
                day,
                at_ms: (trip.wanted_at - start?).num_milliseconds(),
                pickup: trip.pickup,
                cell: trip.pickup.cell(FINE).ok()?,
            })
        })
    }

    /// A city without a forecast expects as many requests in each place and hour.
    fn compare(
        &self,
        present: Option<&Forecast>,
        new: &Forecast,
        days: &[NaiveDate],
    ) -> Option<Comparison> {
        let mut squares = [0.0; 2];
        let mut count = 0.0;
        for &day in days {
            let mut real = HourlyCounts::new();
            for request in self.requests(day) {
                let key = (request.cell.parent(COARSE)?, request.at_ms / HOUR_MS);
                *real.entry(key).or_default() += 1.0;
            }
            let by_new = expected(new, day)?;
            let by_present = match present {
                Some(present) => expected(present, day)?,
                None => evened(&by_new),
            };
            let keys: BTreeSet<_> = [&real, &by_new, &by_present]
                .into_iter()
                .flat_map(BTreeMap::keys)
                .collect();
            let at = |counts: &HourlyCounts, key| counts.get(key).copied().unwrap_or(0.0);
            for key in keys {
                squares[0] += (at(&by_present, key) - at(&real, key)).powi(2);
                squares[1] += (at(&by_new, key) - at(&real, key)).powi(2);
                count += 1.0;
            }
        }
        let [present_error, new_error] = squares.map(|sum: f64| (sum / count).sqrt());
        Some(Comparison {
            present_error,
            new_error,
        })
    }
}

/// Cells with enough requests, the busiest first. Busy places get smaller cells.
fn zones(graph: &RoadGraph, requests: &[Request], days: usize) -> Vec<Zone> {
    let fine = grouped(
        requests
            .iter()
            .map(|request| (request.cell, request.pickup)),
    );
    let by_zone = grouped(fine.into_iter().flat_map(|(cell, pickups)| {
        let is_busy = pickups.len() as f64 >= OWN_ZONE_RIDES * days as f64;
        let zone = cell.parent(COARSE).filter(|_| !is_busy).unwrap_or(cell);
        pickups.into_iter().map(move |pickup| (zone, pickup))
    }));
    let mut busiest: Vec<_> = by_zone
        .into_iter()
        .filter(|(_, pickups)| pickups.len() >= GROUP_MIN.max(days))
        .collect();
    busiest.sort_by_key(|(_, pickups)| std::cmp::Reverse(pickups.len()));
    let zone = |(cell, pickups): (Cell, Vec<Point>)| {
        let mean = |degrees: fn(Point) -> f64| {
            pickups.iter().copied().map(degrees).sum::<f64>() / pickups.len() as f64
        };
        let middle = Point::from_degrees(mean(Point::lat), mean(Point::lon)).ok()?;
        let at = graph.kerb(middle);
        Some(Zone { cell, at })
    };
    busiest
        .into_iter()
        .take(ZONES_MAX)
        .filter_map(zone)
        .collect()
}

fn nearest_zone(zones: &[Zone], cell: Cell) -> Option<usize> {
    let position = |cell| zones.iter().position(|zone| zone.cell == cell);
    position(cell)
        .or_else(|| position(cell.parent(COARSE)?))
        .or_else(|| {
            let centre = cell.center();
            let distances = zones.iter().map(|zone| zone.at.distance_m(centre));
            Some(distances.enumerate().min_by(|a, b| a.1.total_cmp(&b.1))?.0)
        })
}

fn expected(forecast: &Forecast, day: NaiveDate) -> Option<HourlyCounts> {
    const BIN_MS: i64 = HOUR_MS / 4;
    let rates = forecast.rates(day).ok()?;
    let mut counts = HourlyCounts::new();
    for at_ms in (0..24 * HOUR_MS).step_by(BIN_MS as usize) {
        for (zone, per_second) in forecast.zones.iter().zip(rates.at(at_ms)) {
            let key = (
                zone.cell.parent(COARSE).unwrap_or(zone.cell),
                at_ms / HOUR_MS,
            );
            *counts.entry(key).or_default() += f64::from(*per_second) * (BIN_MS / 1_000) as f64;
        }
    }
    Some(counts)
}

fn evened(counts: &HourlyCounts) -> HourlyCounts {
    let mean = counts.values().sum::<f64>() / counts.len() as f64;
    counts.keys().map(|key| (*key, mean)).collect()
}

fn grouped<K: Ord, V>(pairs: impl Iterator<Item = (K, V)>) -> BTreeMap<K, Vec<V>> {
    let mut groups: BTreeMap<K, Vec<V>> = BTreeMap::new();
    for (key, value) in pairs {
        groups.entry(key).or_default().push(value);
    }
    groups
}
