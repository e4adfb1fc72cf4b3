//! Fits the factors of hours and streets to the durations of routed rides.
//!
//! It adjusts one [`Level`] of groups at a time, with the others fixed. A ride counts for a group
//! with the share of its time that the group's factor affects.

use std::collections::BTreeMap;

use super::{
    FinishedRide,
    level::{Evidence, FACTOR_MAX, Level},
    quantile,
};
use crate::{
    HourFactors, HourOfWeek, RoadGraph,
    graph::LinkDrive,
    learned::{Group, LEVELS},
};

/// How often each level is adjusted before the rides are routed again.
const ROUNDS: usize = 20;
/// The pull of a factor towards 1, as a number of rides that spend all their time in its group. In
/// the order of `Link::group`.
const STREET_PENALTIES: [f64; LEVELS] = [0.0, 1.0, 1.0, 1.0, 1.0, 0.3];
/// The same for an hour of the day, and for an hour of the week.
const HOUR_PENALTIES: [f64; 2] = [3.0, 8.0];

pub(super) struct Fit {
    boarding_s: f64,
    /// The seconds on the map, by link.
    map_s: Vec<f64>,
    map_hours: HourFactors,
    streets: [Level<Group>; LEVELS],
    hours: [Level<u8>; 2],
    rides: Vec<RoutedRide>,
}

struct RoutedRide {
    hour: HourOfWeek,
    duration_s: f64,
    drive: LinkDrive,
}

impl Fit {
    /// A fit in which all factors are 1.
    pub fn new(map: &RoadGraph, boarding_s: f64) -> Self {
        let links = map.links();
        // No ride uses the spare number of a one-way street, so its group does not matter.
        let group_at = |level: usize| {
            links
                .iter()
                .map(move |link| link.map_or(Group::City, |(link, _)| link.group(level)))
        };
        let hours = || HourOfWeek::all().map(HourOfWeek::get);
        Self {
            boarding_s,
            map_s: links
                .iter()
                .map(|link| link.map_or(0.0, |(_, seconds)| seconds))
                .collect(),
            map_hours: map.factors().clone(),
            streets: std::array::from_fn(|level| {
                Level::new(group_at(level), STREET_PENALTIES[level])
            }),
            hours: [
                Level::new(hours().map(|hour| hour % 24), HOUR_PENALTIES[0]),
                Level::new(hours(), HOUR_PENALTIES[1]),
            ],
            rides: Vec::new(),
        }
    }

    /// Routes the rides with the times of `graph`, and fits all factors to them.
    pub fn adjust(&mut self, graph: &RoadGraph, rides: &[FinishedRide]) {
        self.route(graph, rides);
        self.centre();
        for _ in 0..ROUNDS {
            for level in 0..self.hours.len() {
                let evidence = self.evidence_by_hour();
                self.hours[level].adjust(&evidence);
            }
            for level in 0..LEVELS {
                let evidence = self.evidence_by_link();
                self.streets[level].adjust(&evidence);
            }
        }
    }

    /// Real divided by expected duration, for rides that it was not fitted to.
    pub fn into_ratios(mut self, graph: &RoadGraph, rides: &[FinishedRide]) -> Vec<f64> {
        self.route(graph, rides);
        self.ratios().collect()
    }

    /// Real divided by expected duration, for each ride.
    fn ratios(&self) -> impl Iterator<Item = f64> {
        let times = self.times();
        self.rides
            .iter()
            .map(move |ride| ride.duration_s / times.expected_s(ride))
    }

    pub fn street_factors(&self) -> BTreeMap<Group, f64> {
        self.streets.iter().flat_map(Level::factors).collect()
    }

    pub fn hour_factors(&self) -> HourFactors {
        HourFactors::from_fn(|hour| {
            let learned: f64 = self
                .hours
                .iter()
                .map(|it| it.factor(hour.index()))
                .product();
            (self.map_hours.at(hour) * learned).clamp(1.0 / FACTOR_MAX, FACTOR_MAX)
        })
    }

    fn route(&mut self, graph: &RoadGraph, rides: &[FinishedRide]) {
        // The earlier routes are freed first, because they are most of the memory.
        self.rides.clear();
        self.rides.extend(rides.iter().filter_map(|ride| {
            Some(RoutedRide {
                hour: ride.hour,
                duration_s: ride.duration_s,
                drive: graph.link_drive(ride.from, ride.to)?,
            })
        }));
        for level in &mut self.streets {
            let rides = self.rides.iter();
            level.count_rides(rides.map(|ride| ride.drive.links.iter().map(|it| it.0 as usize)));
        }
        for level in &mut self.hours {
            level.count_rides(self.rides.iter().map(|ride| [ride.hour.index()]));
        }
    }

    /// Scales the whole city by the median ratio. Otherwise most rides could look implausible on a
    /// map whose times are far too short.
    fn centre(&mut self) {
        if let Some(median) = quantile(self.ratios().collect(), 0.5) {
            self.streets[0].scale(median);
        }
    }

    fn times(&self) -> Times {
        let factor = |link| {
            self.streets
                .iter()
                .map(|it| it.factor(link))
                .product::<f64>()
        };
        Times {
            boarding_s: self.boarding_s,
            link_s: self
                .map_s
                .iter()
                .enumerate()
                .map(|(link, seconds)| seconds * factor(link))
                .collect(),
            hours: self.hour_factors(),
        }
    }

    fn evidence_by_hour(&self) -> Vec<Evidence> {
        let times = self.times();
        let mut hours = vec![Evidence::default(); HourOfWeek::all().count()];
        for ride in &self.rides {
            let expected_s = times.expected_s(ride);
            let evidence = Evidence::of_ride(ride.duration_s, expected_s);
            hours[ride.hour.index()].add(evidence, 1.0 - self.boarding_s / expected_s);
        }
        hours
    }

    fn evidence_by_link(&self) -> Vec<Evidence> {
        let times = self.times();
        let mut links = vec![Evidence::default(); self.map_s.len()];
        for ride in &self.rides {
            let expected_s = times.expected_s(ride);
            let evidence = Evidence::of_ride(ride.duration_s, expected_s);
            let share_per_s = times.hours.at(ride.hour) / expected_s;
            for &(link, driven) in &ride.drive.links {
                let seconds = times.link_s[link as usize] * f64::from(driven);
                links[link as usize].add(evidence, seconds * share_per_s);
            }
        }
        links
    }
}

/// The times that follow from the factors at one moment of the fit.
struct Times {
    boarding_s: f64,
    link_s: Vec<f64>,
    hours: HourFactors,
}

impl Times {
    fn expected_s(&self, ride: &RoutedRide) -> f64 {
        let streets_s: f64 = ride
            .drive
            .links
            .iter()
            .map(|&(link, driven)| self.link_s[link as usize] * f64::from(driven))
            .sum();
        self.boarding_s + (ride.drive.access_s + streets_s) * self.hours.at(ride.hour)
    }
}
