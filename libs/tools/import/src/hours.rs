//! Computes the traffic factor of each hour of the week. It compares recorded rides with the
//! driving times of the street graph.
//!
//! The factor of an hour is the median of (duration - boarding) / driving time over its rides. If
//! an hour of the week has few rides, the factor is moved towards that of the same hour on all
//! days, and that one towards the median of all rides. The factors also correct the assumed speeds
//! of the streets: in a city where traffic is slower than the speed limits suggest, the average
//! factor is above 1.

use std::{io, path::Path};

use chrono::{Datelike as _, Timelike as _};
use hexcab_cities::Tz;
use hexcab_road::{HourOfWeek, RoadGraph, RoadTimes as _, graph::SPEED_FILE};
use hexcab_types::{Point, Timestamp};

/// The part of a recorded ride in which the rider boards and pays, in seconds.
pub const BOARDING_S: f64 = 60.0;

/// The minimum number of rides for computing the factors.
pub const RIDES_MIN: usize = 200;

/// The maximum number of rides that are used. If there are more, a sample is taken from the whole
/// recording.
const RIDES_MAX: usize = 100_000;

/// Rides with a shorter driving time on the street graph are left out, in seconds. They consist
/// mostly of boarding.
const DRIVE_MIN_S: f64 = 120.0;

/// The range of ratios that are used. Rides outside it have a detour, a stop or a wrong clock.
const RATIO_RANGE: std::ops::RangeInclusive<f64> = 0.25..=6.0;

/// The weight of the median of all rides for the factor of an hour of the day, as a number of
/// rides. It is low, because hours differ a lot.
const ALL_RIDES_WEIGHT: f64 = 6.0;
/// The weight of the same hour on all days for the factor of an hour of the week, as a number of
/// rides. It is higher, because days differ less.
const SAME_HOUR_WEIGHT: f64 = 20.0;

/// The factors of the 168 hours of a week, starting with Sunday 00:00.
pub type Factors = Vec<f64>;

#[derive(Debug, Clone, Copy)]
pub struct TimedRide {
    pub at: Timestamp,
    pub from: Point,
    pub to: Point,
    /// The recorded duration in seconds, including boarding and payment.
    pub seconds: f64,
}

#[derive(Debug, Clone, PartialEq)]
pub struct FittedFactors {
    pub factors: Factors,
    /// The number of rides that were used.
    pub rides: usize,
    /// The median error of the predicted durations with these factors: |predicted / recorded - 1|.
    pub median_error: f64,
}

/// There are too few rides to compute the factors.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct TooFewRides {
    /// The rides on the street graph that have a recorded duration.
    pub rides: usize,
    /// The rides with a driving time of less than two minutes. They consist mostly of boarding.
    pub short: usize,
    /// The rides that took much shorter or longer than their driving time.
    pub odd: usize,
}

/// The factor 1 for every hour.
pub fn flat() -> Factors {
    vec![1.0; 168]
}

/// The hour of the week at a given time.
pub fn hour_of(at: Timestamp, zone: Tz) -> HourOfWeek {
    let local = at.with_timezone(&zone);
    HourOfWeek::of_day(local.weekday().num_days_from_sunday(), local.hour())
}

/// Computes the factors from rides.
///
/// # Errors
/// Fails if there are too few usable rides.
pub fn fit(rides: &[TimedRide], graph: &RoadGraph, zone: Tz) -> Result<FittedFactors, TooFewRides> {
    let mut too_few = TooFewRides {
        rides: rides.len(),
        ..TooFewRides::default()
    };
    let step = rides.len().div_ceil(RIDES_MAX).max(1);
    let ratios: Vec<(usize, f64, f64)> = (rides.iter().step_by(step))
        .filter_map(|ride| {
            // The graph has the factor 1 for every hour at this point, so any hour gives the same
            // time.
            let drive = graph
                .leg(ride.from, ride.to, HourOfWeek::of_day(0, 0))?
                .seconds;
            let ratio = (ride.seconds - BOARDING_S) / drive;
            let is_long = drive >= DRIVE_MIN_S;
            let is_believed = RATIO_RANGE.contains(&ratio);
            too_few.short += usize::from(!is_long);
            too_few.odd += usize::from(is_long && !is_believed);
            (is_long && is_believed).then(|| (hour_of(ride.at, zone).index(), ratio, drive))
        })
        .collect();
    if ratios.len() < RIDES_MIN {
        return Err(too_few);
    }
    let all = median(ratios.iter().map(|(_, ratio, _)| *ratio).collect()).ok_or(too_few)?;
    let weighted = |wanted: &dyn Fn(usize) -> bool, to: f64, weight: f64| {
        let own_ratios: Vec<f64> = (ratios.iter())
            .filter(|(hour, ..)| wanted(*hour))
            .map(|(_, ratio, _)| *ratio)
            .collect();
        let count = own_ratios.len() as f64;
        median(own_ratios).map_or(to, |own| (own * count + to * weight) / (count + weight))
    };
    let days: Vec<f64> = (0..24)
        .map(|hour| weighted(&|index| index % 24 == hour, all, ALL_RIDES_WEIGHT))
        .collect();
    let factors: Factors = (0..168)
        .map(|hour| weighted(&|index| index == hour, days[hour % 24], SAME_HOUR_WEIGHT))
        .map(|factor| (factor * 1e3).round() / 1e3)
        .collect();
    let errors = (ratios.iter())
        .map(|(hour, ratio, drive)| {
            let said = drive * factors[*hour];
            let was = drive * ratio;
            ((said + BOARDING_S) / (was + BOARDING_S) - 1.0).abs()
        })
        .collect();
    Ok(FittedFactors {
        rides: ratios.len(),
        median_error: median(errors).ok_or(too_few)?,
        factors,
    })
}

fn median(mut figures: Vec<f64>) -> Option<f64> {
    let middle = figures.len().checked_sub(1)? / 2;
    let (_, median, _) = figures.select_nth_unstable_by(middle, f64::total_cmp);
    Some(*median)
}

/// Writes `speed-profile.csv` into a folder.
///
/// # Errors
/// Fails if the file cannot be written.
pub fn write(factors: &Factors, dir: &Path) -> io::Result<()> {
    const DAYS: [&str; 7] = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"];
    let mut text = "hour_of_week,day,hour,time_factor\n".to_owned();
    for (hour, factor) in factors.iter().enumerate() {
        text += &format!("{hour},{},{},{factor:.3}\n", DAYS[hour / 24], hour % 24);
    }
    std::fs::write(dir.join(SPEED_FILE), text)
}
