//! Tests of the prices of orders: published tariffs, steps, tax, stops, passengers, luggage, and
//! orders without a destination.

use chrono::{NaiveDateTime, TimeZone as _};
use hexcab_types::{FeatureSet, Point, Stop};

use super::*;
use crate::{City, Journey};

const SF: &str = include_str!("../../../../infra/cities/sf/city.toml");
const PAGE: &str = include_str!("../../../../docs/fleet/tariffs.md");

/// San Francisco with one product that has this fare, and with the zone `town`.
fn city_with_fare(fare: &str) -> City {
    let (before, _) = SF.split_once("[products.fare]").unwrap();
    let (_, after) = SF.split_once("[surge]").unwrap();
    let zone = "[zones.town]\nlat = 37.78\nlon = -122.41\nradius_m = 2000";
    let text = format!("{before}{fare}\n{zone}\n[surge]{after}");
    City::parse("city.toml", &text).unwrap()
}

/// A kilometre costs 2.00, a minute of waiting 0.55, and the tax is 10 %.
fn city(more: &str) -> City {
    city_with_fare(&format!(
        "[products.fare]\nbase_minor = 400\nper_km_minor = 200\nper_minute_minor = 0\nminimum_minor = 0\n\
         booking_fee_minor = 0\ncancellation_minor = 0\nfree_cancellation_s = 0\nwaiting_free_s = 0\n\
         waiting_per_minute_minor = 55\ndriver_share = '50 %'\ntax = '10 %'\n{more}"
    ))
}

fn in_town() -> Point {
    Point::from_degrees(37.78, -122.41).unwrap()
}

fn out_of_town() -> Point {
    Point::from_degrees(37.70, -122.48).unwrap()
}

fn prices<'a>(city: &'a City, at: &str, dropoff: Point, details: &'a Details) -> Prices<'a> {
    static NO_NEEDS: FeatureSet = FeatureSet::EMPTY;
    let local = NaiveDateTime::parse_from_str(at, "%Y-%m-%d %H:%M").unwrap();
    let journey = Journey {
        pickup_at: city.time_zone.from_local_datetime(&local).unwrap().to_utc(),
        pickup: in_town(),
        dropoff,
        needs: &NO_NEEDS,
    };
    city.prices(&city.products[0], &journey, details)
}

const NOON: &str = "2027-03-01 12:00";

fn ride(distance_m: i32) -> Ride {
    Ride {
        distance_m,
        duration_s: 600,
        surge: BasisPoints::ONE,
    }
}

fn fare_in_town(city: &City, distance_m: i32, details: &Details) -> Fare {
    prices(city, NOON, in_town(), details)
        .fare(&ride(distance_m))
        .unwrap()
}

fn lines(fare: &Fare) -> Vec<(&str, i64)> {
    fare.lines
        .iter()
        .map(|line| (line.label.as_str(), line.amount.minor))
        .collect()
}

fn stop(point: Point, wait_s: i32) -> Details {
    Details {
        stops: vec![Stop { point, wait_s }],
        ..Details::default()
    }
}

fn open_order() -> Details {
    Details {
        has_no_destination: true,
        ..Details::default()
    }
}

/// Each example of the page that is a whole fare has a table of rides with their price and tax.
#[test]
fn the_official_tariffs_of_the_manual_have_the_prices_in_their_tables() {
    let examples: Vec<&str> = PAGE
        .split("```toml\n")
        .filter(|example| example.starts_with("[products.fare]"))
        .collect();
    assert!(examples.len() >= 2);
    for example in examples {
        let (rules, after) = example.split_once("```").unwrap();
        let city = city_with_fare(rules);
        let rows: Vec<Vec<&str>> = after
            .lines()
            .skip_while(|line| !line.starts_with("|---"))
            .skip(1)
            .take_while(|line| line.starts_with('|'))
            .map(|row| row.trim_matches('|').split('|').map(str::trim).collect())
            .collect();
        assert!(!rows.is_empty(), "{rules}");
        for row in rows {
            let [at, km, waiting_min, passengers, price, tax] = row[..] else {
                panic!("{row:?}");
            };
            let details = Details {
                passenger_count: passengers.parse().unwrap(),
                ..stop(in_town(), 60 * waiting_min.parse::<i32>().unwrap())
            };
            let fare = prices(&city, at, out_of_town(), &details)
                .fare(&ride(1_000 * km.parse::<i32>().unwrap()))
                .unwrap();
            let expected = [price, tax].map(|it| it.replace('.', "").parse::<i64>().unwrap());
            assert_eq!([fare.price.minor, fare.tax.minor], expected, "{row:?}");
        }
    }
}

const STEPS: &str = "prices_include_tax = true
    steps = [{ from_m = 3000, per_km_minor = 150 }, { from_m = 7000, per_km_minor = 100 }]";

#[test]
fn each_metre_costs_the_price_of_its_step() {
    let stepped = city(STEPS);
    for (distance_m, price) in [
        (0, 400),
        (3_000, 1_000),
        (3_100, 1_015),
        (7_000, 1_600),
        (7_500, 1_650),
    ] {
        let fare = fare_in_town(&stepped, distance_m, &Details::default());
        assert_eq!(fare.price.minor, price, "{distance_m}");
    }
    let other = "steps = [{ from_m = 5000, per_km_minor = 0 }]";
    for table in [
        "[[tariffs]]\nname = 'Other'",
        "[[products.changes]]\nfrom = 2027-01-01",
    ] {
        let city = city(&format!("{STEPS}\n{table}\n{other}"));
        assert_eq!(
            fare_in_town(&city, 7_500, &Details::default()).price.minor,
            1_400
        );
    }
}

#[test]
fn the_tax_is_taken_out_of_prices_that_include_it() {
    let mut city = city("prices_include_tax = true");
    city.products[0].fare.booking_fee_minor = 110;
    let fare = fare_in_town(&city, 3_500, &Details::default());
    let expected = [
        ("base", 364),
        ("distance", 636),
        ("booking", 100),
        ("tax", 110),
    ];
    assert_eq!(lines(&fare), expected);
    assert_eq!((fare.price.minor, fare.driver_pay.minor), (1_210, 500));
}

#[test]
fn the_first_tax_rate_that_fits_applies_to_the_price_and_to_the_taximeter() {
    let city = city(
        "tax_rates = [{ within = 'town', tax = '7 %' }, { above_m = 50000, tax = '19 %' }]\n[products.meter]",
    );
    for (dropoff, details, distance_m, rate) in [
        (out_of_town(), Details::default(), 50_000, 1_000),
        (out_of_town(), Details::default(), 50_001, 1_900),
        (in_town(), Details::default(), 60_000, 700),
        (in_town(), stop(out_of_town(), 0), 60_000, 1_900),
        (in_town(), open_order(), 0, 1_000),
    ] {
        let prices = prices(&city, NOON, dropoff, &details);
        let fare = prices.fare(&ride(distance_m)).unwrap();
        let without_tax = fare.price.minus(fare.tax).unwrap();
        assert_eq!(fare.tax, without_tax.times(BasisPoints(rate)).unwrap());
        let meter = prices.meter_terms(&ride(distance_m)).unwrap().unwrap();
        assert_eq!(meter.tax.0, rate, "{distance_m} {details:?}");
    }
}

#[test]
fn waiting_at_a_stop_costs_what_it_does_at_the_pickup() {
    for more in ["", "prices_include_tax = true"] {
        let city = city(more);
        let direct = fare_in_town(&city, 5_000, &Details::default());
        let fare = fare_in_town(&city, 5_000, &stop(in_town(), 600));
        assert_eq!(fare.price.minor - direct.price.minor, 550);
        assert!(lines(&fare).contains(&("stops", 500)), "{fare:?}");
    }
}

#[test]
fn passengers_and_luggage_beyond_the_included_ones_are_charged_also_on_a_fixed_price() {
    let load = "prices_include_tax = true\nincluded_passengers = 2\nper_passenger_minor = 100\n\
                group_minor = 30\nincluded_luggage = 1\nper_luggage_minor = 7";
    for more in ["", "[[tariffs]]\nname = 'Flat'\nprice_minor = 400"] {
        let city = city(&format!("{load}\n{more}"));
        for (passenger_count, luggage_count, price) in
            [(0, 0, 400), (2, 1, 400), (3, 0, 530), (4, 3, 644)]
        {
            let details = Details {
                passenger_count,
                luggage_count,
                ..Details::default()
            };
            assert_eq!(
                fare_in_town(&city, 0, &details).price.minor,
                price,
                "{details:?}"
            );
        }
    }
}

#[test]
fn a_fixed_price_between_zones_needs_a_destination_and_no_stops() {
    let city =
        city("[[tariffs]]\nname = 'Town'\npickup = 'town'\ndropoff = 'town'\nprice_minor = 900");
    for (details, price) in [
        (Details::default(), 900),
        (stop(in_town(), 0), 1_540),
        (open_order(), 1_540),
    ] {
        assert_eq!(
            fare_in_town(&city, 5_000, &details).price.minor,
            price,
            "{details:?}"
        );
    }
}

#[test]
fn an_order_without_a_destination_has_the_terms_of_a_taximeter() {
    for (more, is_by_way) in [("", true), ("[products.meter]", false)] {
        let city = city(&format!("prices_include_tax = true\n{more}"));
        let details = open_order();
        let prices = prices(&city, NOON, in_town(), &details);
        let terms = prices.meter_terms(&ride(0)).unwrap().unwrap();
        // 15 km cost 34.00, and 100 km 204.00.
        assert_eq!((terms.hold.minor, terms.limit.minor), (4_420, 40_800));
        assert_eq!(terms.is_by_way, is_by_way);
    }
}
