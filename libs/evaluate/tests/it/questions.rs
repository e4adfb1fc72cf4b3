//! Tests the answers for a fleet's owner in a small town: the number of cars, and the income with
//! other prices.

use chrono::{NaiveTime, TimeDelta};
use hexcab_cities::City;
use hexcab_evaluate::{EvaluateError, Evaluation, Part, cars::CarsAnswer, income::PriceList};

use crate::town::{Town, date, evaluation};

const MINUTE: i64 = 60;
/// Days begin at four.
const TEN_O_CLOCK: i64 = 18 * 60 * MINUTE;

/// Twelve riders request a ride after 22:00, and one before. Each ride takes almost an hour, so no
/// car can take two riders.
fn busy_evening() -> Town {
    let mut town = Town::default();
    town.cab(28, TEN_O_CLOCK - 3_600, TEN_O_CLOCK + 3_600, (0, 0));
    town.ride(28, TEN_O_CLOCK - 10 * MINUTE, (1, 1), (9, 9), 55 * MINUTE);
    for rider in 0..12 {
        let at = TEN_O_CLOCK + (rider + 1) * MINUTE;
        town.ride(28, at, (1, 1), (9, 9), 55 * MINUTE);
    }
    town
}

fn cars(town: &Town, from: &str, served_share: f64) -> Result<CarsAnswer, EvaluateError> {
    let part = Part {
        from: NaiveTime::parse_from_str(from, "%H:%M").unwrap(),
        length: TimeDelta::minutes(30),
    };
    let evaluation = Evaluation {
        seeds: 2,
        ..evaluation(28, &["batched"])
    };
    town.evaluator()
        .cars(&evaluation, part, served_share, &mut |_| {})
}

#[test]
fn a_car_for_each_long_ride_is_needed_and_riders_before_the_time_keep_theirs() {
    let town = busy_evening();
    for (served_share, needed) in [(1.0, 13), (0.5, 7)] {
        let found = cars(&town, "22:00", served_share).unwrap();
        assert_eq!(found.cars, Some(needed), "{found:?}");
        let [day] = found.days[..] else {
            panic!("{found:?}")
        };
        assert_eq!(
            (day.requests, day.recorded_cars, day.cars),
            (12, 1, Some(needed))
        );
        let enough = found.results.iter().find(|result| result.cars == needed);
        assert!(enough.unwrap().served_share >= served_share);
        assert!(found.results.is_sorted_by_key(|result| result.served_share));
    }
    let nobody = cars(&town, "12:00", 0.9).unwrap_err();
    assert!(
        matches!(
            nobody,
            EvaluateError::NobodyThen(_) | EvaluateError::NoRides { .. }
        ),
        "{nobody}"
    );
}

#[test]
fn recorded_rides_are_priced_with_the_prices_of_the_chosen_weeks() {
    let town = busy_evening();
    let city = City::built_in("sf").unwrap();
    let mut changed = city.clone();
    let change = serde_json::from_str(r#"{"from": "2009-01-01", "base_minor": 100000}"#);
    changed.products[0].changes.push(change.unwrap());
    let then = TimeDelta::zero();
    let later = TimeDelta::weeks(52);
    let lists = [
        PriceList::new(&city, then),
        PriceList::new(&changed, then),
        PriceList::new(&changed, later),
    ];
    let days = town.evaluator().incomes(&[date(28)], &lists, &mut |_| {});
    let [day] = &days.unwrap()[..] else {
        panic!("one day")
    };
    let paid: Vec<i64> = day
        .incomes
        .iter()
        .map(|income| income.riders_pay_minor)
        .collect();
    assert_eq!((day.rides, paid[0]), (13, paid[1]));
    assert!(paid[0] > 0 && paid[2] > 13 * 100_000, "{paid:?}");
}
