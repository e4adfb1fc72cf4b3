//! Computes the statistics of a simulated day. Shares refer to all requests, and waiting times only
//! to riders who were served.

use hexcab_types::Timestamp;
use serde::{Deserialize, Serialize};

use crate::{income::PriceList, scenario::Trip, sim::DayResult};

/// The statistics of one day or the mean of several days.
#[derive(Debug, Clone, Copy, PartialEq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Figures {
    pub requests: u64,
    pub served_share: f64,
    /// The mean time from request to pickup, in seconds.
    pub wait_mean_s: f64,
    /// The median time from request to pickup, in seconds.
    pub wait_median_s: f64,
    /// The 95th percentile of the time from request to pickup, in seconds.
    pub wait_p95_s: f64,
    /// The share of all requests with a pickup within five minutes.
    pub within_5_min_share: f64,
    /// The share of all requests with a pickup within eight minutes.
    pub within_8_min_share: f64,
    /// The metres driven without a rider, per ride.
    pub empty_m_a_ride: f64,
    /// The part of these metres that was driven to better places, with or without a suggestion.
    pub moves_m_a_ride: f64,
    /// The share of the driven distance that was with a rider.
    pub occupied_distance_share: f64,
    /// The share of the cabs' online time that was with a rider.
    pub occupied_time_share: f64,
    pub ride_time_served_share: f64,
    /// The number of times that a rider got another driver, per ride.
    pub swaps_a_ride: f64,
    /// What riders paid, in minor units, at the standard fare with its tariffs and surge.
    #[serde(default)]
    pub fares_minor: f64,
    /// The drivers' part of it.
    #[serde(default)]
    pub driver_pay_minor: f64,
    /// What the house paid to drivers who lost a trip in an exchange, in minor units.
    #[serde(default)]
    pub compensations_minor: f64,
    /// The 99th percentile of the time to plan a window, including the ETA lookups, in
    /// milliseconds.
    pub window_p99_ms: f64,
}

/// The statistics of one simulated day, which began at `start`.
pub fn figures(
    prices: &PriceList<'_>,
    start: Timestamp,
    trips: &[Trip],
    day_result: &DayResult,
) -> Figures {
    let mut waits: Vec<i64> = day_result
        .request_results
        .iter()
        .filter_map(|result| result.wait_ms)
        .collect();
    waits.sort_unstable();
    let requests = trips.len().max(1) as f64;
    let rides = waits.len().max(1) as f64;
    let within = |limit_ms: i64| waits.partition_point(|&wait| wait <= limit_ms) as f64 / requests;
    let ride_ms = |trip: &Trip| trip.ride_ms as f64;
    let served = trips
        .iter()
        .zip(&day_result.request_results)
        .filter(|(_, result)| result.wait_ms.is_some())
        .map(|(trip, _)| trip);
    let served_ms: f64 = served.map(ride_ms).sum();
    let fares: Vec<_> = (0..trips.len())
        .filter_map(|trip| prices.paid(start, trips, day_result, trip))
        .collect();
    let swaps: u32 = day_result
        .request_results
        .iter()
        .map(|result| result.swaps)
        .sum();
    let mut windows = day_result.window_us.clone();
    windows.sort_unstable();
    Figures {
        requests: trips.len() as u64,
        served_share: waits.len() as f64 / requests,
        wait_mean_s: waits.iter().sum::<i64>() as f64 / rides / 1_000.0,
        wait_median_s: seconds(quantile(&waits, 0.5)),
        wait_p95_s: seconds(quantile(&waits, 0.95)),
        within_5_min_share: within(300_000),
        within_8_min_share: within(480_000),
        empty_m_a_ride: day_result.empty_m / rides,
        moves_m_a_ride: day_result.moves_m / rides,
        occupied_distance_share: share(
            day_result.occupied_m,
            day_result.occupied_m + day_result.empty_m,
        ),
        occupied_time_share: share(day_result.occupied_ms as f64, day_result.online_ms as f64),
        ride_time_served_share: share(served_ms, trips.iter().map(ride_ms).sum()),
        swaps_a_ride: f64::from(swaps) / rides,
        fares_minor: fares.iter().map(|fare| fare.price.minor as f64).sum(),
        driver_pay_minor: fares.iter().map(|fare| fare.driver_pay.minor as f64).sum(),
        compensations_minor: prices.compensations_minor(day_result),
        window_p99_ms: f64::from(quantile(&windows, 0.99).unwrap_or(0)) / 1_000.0,
    }
}

/// The mean over several days. Each day has the same weight.
pub fn mean(all: &[Figures]) -> Figures {
    let count = all.len().max(1) as f64;
    let average = |value: fn(&Figures) -> f64| all.iter().map(value).sum::<f64>() / count;
    Figures {
        requests: all.iter().map(|figures| figures.requests).sum(),
        served_share: average(|it| it.served_share),
        wait_mean_s: average(|it| it.wait_mean_s),
        wait_median_s: average(|it| it.wait_median_s),
        wait_p95_s: average(|it| it.wait_p95_s),
        within_5_min_share: average(|it| it.within_5_min_share),
        within_8_min_share: average(|it| it.within_8_min_share),
        empty_m_a_ride: average(|it| it.empty_m_a_ride),
        moves_m_a_ride: average(|it| it.moves_m_a_ride),
        occupied_distance_share: average(|it| it.occupied_distance_share),
        occupied_time_share: average(|it| it.occupied_time_share),
        ride_time_served_share: average(|it| it.ride_time_served_share),
        swaps_a_ride: average(|it| it.swaps_a_ride),
        fares_minor: average(|it| it.fares_minor),
        driver_pay_minor: average(|it| it.driver_pay_minor),
        compensations_minor: average(|it| it.compensations_minor),
        window_p99_ms: average(|it| it.window_p99_ms),
    }
}

pub(crate) fn quantile<T: Copy>(sorted: &[T], share: f64) -> Option<T> {
    let at = (sorted.len() as f64 * share) as usize;
    sorted.get(at.min(sorted.len().checked_sub(1)?)).copied()
}

fn seconds(ms: Option<i64>) -> f64 {
    ms.unwrap_or(0) as f64 / 1_000.0
}

fn share(part: f64, whole: f64) -> f64 {
    if whole > 0.0 { part / whole } else { 0.0 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantiles_are_defined_for_short_lists() {
        assert_eq!(quantile::<i64>(&[], 0.95), None);
        assert_eq!(quantile(&[7], 0.95), Some(7));
        let hundred: Vec<u32> = (1..=100).collect();
        assert_eq!(
            (quantile(&hundred, 0.5), quantile(&hundred, 0.95)),
            (Some(51), Some(96))
        );
    }

    #[test]
    fn the_mean_gives_each_day_the_same_weight_and_adds_up_requests() {
        let day = |requests, served_share| Figures {
            requests,
            served_share,
            ..Figures::default()
        };
        let both = mean(&[day(10, 1.0), day(1_000, 0.5)]);
        assert_eq!((both.requests, both.served_share), (1_010, 0.75));
    }
}
