//! What a town learns in a night, and what a town gains that learns every night.

use chrono::DateTime;
use hexcab_cities::{City, Forecast};
use hexcab_evaluate::{
    new_town::TownSize,
    night::{Choice, Learned, Night, PastRide, PastTrip},
};
use hexcab_road::RoadGraph;
use hexcab_types::{BasisPoints, Point};

use crate::town::{BLOCK_S, Corner, Town, coordinates, date, day_start};

const STATION: Corner = (2, 2);
const HOUR_S: i64 = 3_600;

fn place(corner: Corner) -> Point {
    let (lat, lon) = coordinates(corner);
    Point::from_degrees(lat, lon).unwrap()
}

/// From each of these corners, a cab reaches the station before its rider leaves.
fn somewhere(number: i64) -> Corner {
    let corner = (number * 11) as usize % 25;
    (4 + corner % 5, 4 + corner / 5)
}

fn drive_s(from: Corner, to: Corner) -> i64 {
    (from.0.abs_diff(to.0) + from.1.abs_diff(to.1)) as i64 * BLOCK_S
}

fn trip(day: u32, at_s: i64, from: Corner, to: Corner) -> PastTrip {
    let wanted_at = DateTime::from_timestamp(day_start(day) + at_s, 0).unwrap();
    PastTrip {
        wanted_at,
        pickup: place(from),
        dropoff: place(to),
        duration_s: drive_s(from, to) as u32,
        ride: Some(PastRide {
            driver: (at_s % 7) as u32,
            started_at: wanted_at,
            is_direct: false,
        }),
    }
}

/// A train brings 20 riders each morning.
fn commuters(days: std::ops::Range<u32>) -> Vec<PastTrip> {
    let of_day = |day| (0..20).map(move |n| trip(day, 4 * HOUR_S + n * 61, STATION, somewhere(n)));
    days.flat_map(of_day).collect()
}

fn learn(trips: Vec<PastTrip>, forecast: Option<&Forecast>, today: u32) -> Learned {
    let folder = tempfile::tempdir().unwrap();
    Town::default().write(folder.path());
    let night = Night {
        city: &City::built_in("sf").unwrap(),
        map: RoadGraph::read(folder.path()).unwrap(),
        times: None,
        forecast,
        today: date(today),
    };
    night.learn(trips)
}

#[test]
fn a_forecast_needs_two_complete_days_and_new_ones_to_be_replaced() {
    assert!(learn(commuters(19..21), None, 20).forecast.is_none());
    let forecast = learn(commuters(19..21), None, 21).forecast.unwrap();
    assert_eq!(forecast.days, [date(19), date(20)]);
    let rates = forecast.rates(date(21)).unwrap();
    let at_hour = |hour: i64| rates.at(hour * HOUR_S * 1_000).iter().sum::<f32>();
    assert!(at_hour(4) > 10.0 * at_hour(12));

    let next = learn(commuters(19..22), Some(&forecast), 22);
    assert_eq!(next.report.forecast, None);
    assert!(next.forecast.is_none());
}

#[test]
fn a_forecast_that_predicts_the_newest_days_worse_is_not_taken() {
    let forecast = learn(commuters(12..16), None, 16).forecast.unwrap();
    let fair = (0..300).map(|n| trip(19, 10 * HOUR_S + n * 20, (12, 12), STATION));
    let mut trips = commuters(12..17);
    trips.extend(commuters(19..24).into_iter().chain(fair));
    let learned = learn(trips, Some(&forecast), 24);
    assert!(!learned.report.forecast.unwrap().is_better());
    assert!(learned.forecast.is_none());
}

#[test]
fn a_forecast_has_neither_the_place_nor_the_time_of_a_single_ride() {
    let with_one_more = |at_s, from| {
        let mut trips = commuters(19..23);
        trips.push(trip(20, at_s, from, STATION));
        learn(trips, None, 23).forecast.unwrap()
    };
    let forecast = with_one_more(22 * HOUR_S, (15, 15));
    assert_eq!(forecast, with_one_more(15 * HOUR_S, (14, 0)));
}

#[test]
fn a_town_whose_map_is_too_fast_learns_and_then_uses_suggestions() {
    let mut town = Town::default();
    for day in 19..27 {
        for cab in 0..10 {
            town.cab(day, 0, 5 * HOUR_S, somewhere(cab));
        }
        for n in 0..100 {
            let from = if n % 10 == 0 { (7, 7) } else { STATION };
            let to = somewhere(n + i64::from(day));
            town.ride(day, HOUR_S + n * 120, from, to, drive_s(from, to) + 60);
        }
    }
    let size = TownSize {
        fleet: 1.0,
        demand: 1.0,
    };
    let days = Vec::from_iter((19..27).map(date));
    let simulated = town
        .evaluator()
        .new_towns(&[size], &days, |_| 12.0, 1, &|_, _| {});
    let days = simulated.unwrap().remove(0);
    assert_eq!(days[0].learning, days[0].map_only);
    let last = days.last().unwrap();
    assert!(last.has_suggestions, "{days:#?}");
    assert!(
        last.learning.wait_mean_s < last.map_only.wait_mean_s,
        "{last:#?}"
    );
}

#[test]
fn a_town_with_fixed_prices_sees_what_surge_would_cost_and_earn() {
    let folder = tempfile::tempdir().unwrap();
    Town::default().write(folder.path());
    let mut city = City::built_in("sf").unwrap();
    city.surge.cap = BasisPoints::ONE;
    let night = Night {
        city: &city,
        map: RoadGraph::read(folder.path()).unwrap(),
        times: None,
        forecast: None,
        today: date(25),
    };
    let rush = |day| (0..200).map(move |n| trip(day, 4 * HOUR_S + n * 10, STATION, (15, 15)));
    let choices = night
        .learn((19..25).flat_map(rush).collect())
        .estimate_choices(&city);
    let [effect] = choices[..] else {
        panic!("{choices:?}")
    };
    assert_eq!(effect.choice, Choice::Surge);
    let [fixed, surged] = [effect.present, effect.switched_on].map(|it| it.earnings);
    assert!(
        surged.fleet_keeps_minor > fixed.fleet_keeps_minor,
        "{effect:?}"
    );
    assert!(
        surged.drivers_get_minor > fixed.drivers_get_minor,
        "{effect:?}"
    );
}
