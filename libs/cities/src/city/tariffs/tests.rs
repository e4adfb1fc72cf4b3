//! Tests of tariffs: the examples of `docs/fleet/tariffs.md`, properties over a whole year, and files
//! that are refused.

use std::process::Command;

use chrono::{NaiveDateTime, TimeDelta, TimeZone as _};
use hexcab_types::{BasisPoints, FeatureSet, Point, Timestamp};
use proptest::{prelude::*, test_runner::RngSeed};

use super::*;
use crate::fare::{Fare, Ride};

const SF: &str = include_str!("../../../../../infra/cities/sf/city.toml");
const PAGE: &str = include_str!("../../../../../docs/fleet/tariffs.md");

/// San Francisco with its airport and these rules. Rules for the first product are written below
/// its fare.
fn city(rules: &str) -> Result<City, String> {
    let sf = SF.replace("south = 37.684", "south = 37.6");
    let text = if rules.trim_start().starts_with("[[products.")
        || rules.trim_start().starts_with("[products.")
    {
        sf.replacen(
            "\n[[products]]\nid = \"xl\"",
            &format!("\n{rules}\n[[products]]\nid = \"xl\""),
            1,
        )
    } else {
        format!("{sf}\n{rules}")
    };
    City::parse("city.toml", &text).map_err(|error| {
        let source = std::error::Error::source(&error);
        format!(
            "{error} {}",
            source.map(ToString::to_string).unwrap_or_default()
        )
    })
}

fn at(city: &City, local: &str) -> Timestamp {
    let local = NaiveDateTime::parse_from_str(local, "%Y-%m-%d %H:%M").unwrap();
    city.time_zone
        .from_local_datetime(&local)
        .earliest()
        .unwrap()
        .to_utc()
}

const DOWNTOWN: (f64, f64) = (37.785, -122.405);
const AIRPORT: (f64, f64) = (37.6165, -122.386);

/// The fare of a ride of 10 km in 20 minutes with the first product. `ride` is like "airport to
/// downtown with large_luggage".
fn fare_of(city: &City, ride: &str, pickup_at: Timestamp) -> Fare {
    let (way, needs) = ride.split_once(" with ").unwrap_or((ride, ""));
    let point = |name: &str| {
        let (lat, lon) = if name == "airport" { AIRPORT } else { DOWNTOWN };
        Point::from_degrees(lat, lon).unwrap()
    };
    let (from, to) = way.split_once(" to ").unwrap_or(("", ""));
    let needs = FeatureSet::parse(needs.split_whitespace()).unwrap();
    let journey = Journey {
        pickup_at,
        pickup: point(from),
        dropoff: point(to),
        needs: &needs,
    };
    let ride = Ride {
        distance_m: 10_000,
        duration_s: 1_200,
        surge: BasisPoints::ONE,
    };
    city.fare(&city.products[0], &journey, &ride).unwrap()
}

fn lines(fare: &Fare) -> Vec<(&str, i64)> {
    fare.lines
        .iter()
        .map(|line| (line.label.as_str(), line.amount.minor))
        .collect()
}

/// Each example of the page has a table with prices, which were calculated by hand.
#[test]
fn the_examples_of_the_manual_have_the_prices_in_their_tables() {
    let examples: Vec<&str> = PAGE
        .split("```toml\n")
        .skip(1)
        .filter(|example| !example.starts_with("[products.fare]"))
        .collect();
    assert!(examples.len() >= 7);
    for example in examples {
        let (rules, after) = example.split_once("```").unwrap();
        let city = city(rules).unwrap();
        let table = after
            .lines()
            .skip_while(|line| !line.starts_with("|---"))
            .skip(1);
        let rows: Vec<Vec<&str>> = table
            .take_while(|line| line.starts_with('|'))
            .map(|row| row.trim_matches('|').split('|').map(str::trim).collect())
            .collect();
        assert!(!rows.is_empty(), "{rules}");
        for row in rows {
            let (ride, time, price) = match row[..] {
                [time, price] => ("", time, price),
                [ride, time, price] => (ride, time, price),
                _ => panic!("{row:?}"),
            };
            let fare = fare_of(&city, ride, at(&city, time));
            let price: i64 = price.replace('.', "").parse().unwrap();
            assert_eq!(fare.price.minor, price, "{row:?} {:?}", lines(&fare));
        }
    }
}

const RULES: &str = r#"
[holidays]
Christmas = ["12-25", "12-26"]

[zones.airport]
lat = 37.6161
lon = -122.3859
radius_m = 2500

[[tariffs]]
name = "Airport"
pickup = "airport"
price_minor = 5000

[[tariffs]]
name = "Christmas night"
days = "holiday"
hours = "22:00-06:00"
base_minor = 900

[[tariffs]]
name = "Night"
hours = ["22:00-06:00"]
per_km_minor = 125
minimum_minor = 3000

[[tariffs]]
name = "Sunday"
days = "sun"
surcharge = 1000

[[tariffs]]
name = "Pets"
needs = "pets"
surcharge_minor = 250
"#;

/// Rows of (ride, time, lines). The amounts were calculated by hand.
#[test]
fn each_tariff_that_applies_is_a_line() {
    type Row<'a> = (&'a str, &'a str, &'a [(&'a str, i64)]);
    let city = city(RULES).unwrap();
    let day = [("base", 220), ("distance", 950), ("time", 780)];
    let with = |more: &[(&'static str, i64)]| [&day[..], more].concat();
    // Night: 220 + 1250 + 780 = 2250, at least 3000: 1050 more than 1950 by day. (3000 + 295) ×
    // 3.25 % = 107.09.
    let night = with(&[("Night", 1_050), ("booking", 295), ("tax", 107)]);
    // Sunday night: 10 % of 3000. (3300 + 295) × 3.25 % = 116.84.
    let sunday_night = with(&[
        ("Night", 1_050),
        ("Sunday", 300),
        ("booking", 295),
        ("tax", 117),
    ]);
    // The base is 900 instead of 220. (2630 + 295) × 3.25 % = 95.06.
    let christmas_night = with(&[("Christmas night", 680), ("booking", 295), ("tax", 95)]);
    // (1950 + 250 + 295) × 3.25 % = 81.09.
    let pets = with(&[("Pets", 250), ("booking", 295), ("tax", 81)]);
    // 5000 / 1.0325 = 4842.6, so 4843 and 157 tax; 4843 - 295 = 4548. 250 × 3.25 % = 8.1.
    let airport = [
        ("Airport", 4_548),
        ("Pets", 250),
        ("booking", 295),
        ("tax", 165),
    ];
    let table: [Row<'_>; 5] = [
        ("", "2027-03-02 23:00", &night),
        ("", "2027-03-07 23:00", &sunday_night),
        ("", "2027-12-26 23:00", &christmas_night),
        ("downtown to downtown with pets", "2027-03-02 12:00", &pets),
        (
            "airport to downtown with pets",
            "2027-03-07 23:00",
            &airport,
        ),
    ];
    for (ride, time, expected) in table {
        let fare = fare_of(&city, ride, at(&city, time));
        assert_eq!(lines(&fare), expected, "{ride} {time}");
        let sum: i64 = expected.iter().map(|(_, amount)| amount).sum();
        assert_eq!(fare.price.minor, sum);
    }
}

#[test]
fn exactly_one_set_of_rates_applies_at_each_minute_of_a_year() {
    let city = city(RULES).unwrap();
    let product = &city.products[0];
    let mut time = at(&city, "2027-01-01 00:00");
    let end = at(&city, "2028-01-01 00:00");
    let mut found = std::collections::BTreeMap::new();
    let mut plan = city.day_plan(product, city.local_time(time).date);
    let mut planned = city.local_time(time).date;
    while time < end {
        let local = city.local_time(time);
        let mut holding = city.tariffs.iter().filter(|tariff| {
            matches!(tariff.effect(), Effect::Rates(_)) && tariff.holds_at(local, &city)
        });
        let first = holding.next().map(|tariff| tariff.name.as_str());
        if planned != local.date {
            (plan, planned) = (city.day_plan(product, local.date), local.date);
        }
        let mut periods = plan
            .periods
            .iter()
            .filter(|period| (period.from_min..period.until_min).contains(&local.minute));
        assert_eq!(
            periods.next().map(|period| period.rates),
            Some(first),
            "{local:?}"
        );
        assert_eq!(periods.next(), None, "{local:?}");
        *found.entry(first).or_insert(0) += 1;
        time += TimeDelta::minutes(1);
    }
    // A night is 8 hours. The one in which clocks are set forward has 7, the one in which they are
    // set back has 9.
    let night = found[&Some("Night")];
    let christmas = found[&Some("Christmas night")];
    assert_eq!((night + christmas, christmas), (365 * 480, 2 * 480));
    assert_eq!(found[&None], 365 * 960);
}

#[test]
fn a_fixed_price_for_all_rides_is_in_the_plan_of_the_day() {
    let flat = "[[tariffs]]\nname = \"Shared taxi\"\nhours = \"20:00-24:00\"\nprice_minor = 800\n";
    let city = city(&format!("{RULES}\n{flat}")).unwrap();
    let sunday = "2027-03-07".parse().unwrap();
    let plan = city.day_plan(&city.products[0], sunday);
    let periods: Vec<_> = plan
        .periods
        .iter()
        .map(|period| (period.from_min / 60, period.rates, &period.surcharges[..]))
        .collect();
    let expected: [(_, _, &[&str]); 3] = [
        (0, Some("Night"), &["Sunday"]),
        (6, None, &["Sunday"]),
        (20, Some("Shared taxi"), &[]),
    ];
    assert_eq!(periods, expected);
}

#[test]
fn a_driver_can_enter_at_least_what_is_on_hold() {
    for (reserve, limit) in [(3_000, 13_000), (5_000, 15_000), (0, 10_000)] {
        let rules = format!("[products.meter]\nreserve = {reserve}\nlimit = {limit}\n");
        let city = city(&rules).unwrap();
        let pickup_at = at(&city, "2027-03-01 12:00");
        let place = Point::from_degrees(DOWNTOWN.0, DOWNTOWN.1).unwrap();
        let journey = Journey {
            pickup_at,
            pickup: place,
            dropoff: place,
            needs: &FeatureSet::EMPTY,
        };
        let details = Details::default();
        let prices = city.prices(&city.products[0], &journey, &details);
        for tens in 0..=100 {
            let ride = Ride {
                distance_m: 10_000 + 10 * tens,
                duration_s: 1_200,
                surge: BasisPoints::ONE,
            };
            let terms = prices.meter_terms(&ride).unwrap().unwrap();
            assert!(terms.hold.minor <= terms.limit.minor, "{ride:?}: {terms:?}");
        }
    }
}

/// The test runs itself again with other time zones of the machine.
#[test]
fn a_price_does_not_depend_on_the_time_zone_of_the_machine() {
    const PRINTS: &str = "HEXCAB_TEST_PRINTS_PRICES";
    let city = city(RULES).unwrap();
    let begin = at(&city, "2027-03-13 00:00");
    let hours = (0..72).map(|hour| begin + TimeDelta::hours(hour));
    let prices = hours.map(|time| fare_of(&city, "", time).price.minor.to_string());
    let prices = format!("prices {}", prices.collect::<Vec<_>>().join(" "));
    if std::env::var_os(PRINTS).is_some() {
        println!("{prices}");
        return;
    }
    let name = std::thread::current().name().unwrap().to_owned();
    for zone in ["Asia/Tokyo", "America/St_Johns"] {
        let mut test = Command::new(std::env::current_exe().unwrap());
        test.args(["--exact", &name, "--nocapture"])
            .env("TZ", zone)
            .env(PRINTS, "1");
        let output = String::from_utf8(test.output().unwrap().stdout).unwrap();
        assert!(output.contains(&prices), "{zone}: {output}");
    }
}

#[test]
fn clocks_that_change_do_not_shift_the_hours() {
    let city = city(RULES).unwrap();
    let is_night = |utc: &str| {
        let fare = fare_of(&city, "", utc.parse().unwrap());
        lines(&fare).iter().any(|(label, _)| *label == "Night")
    };
    // On 14 March 2027 clocks are set forward, so 6 o'clock is 13:00 UTC instead of 14:00. On 7
    // November they are set back.
    assert!(is_night("2027-03-13T13:59:00Z") && !is_night("2027-03-13T14:00:00Z"));
    assert!(is_night("2027-03-14T12:59:00Z") && !is_night("2027-03-14T13:00:00Z"));
    assert!(is_night("2027-11-07T13:59:00Z") && !is_night("2027-11-07T14:00:00Z"));
}

#[test]
fn a_change_begins_at_midnight_of_the_city() {
    let city = city("[[products.changes]]\nfrom = \"2027-01-01\"\nwaiting_per_minute_minor = 60\n")
        .unwrap();
    let fares = city.fares_over_time(&city.products[0]);
    let begins: Vec<_> = fares
        .iter()
        .map(|(from, fare)| (*from, fare.waiting_per_minute_minor))
        .collect();
    let new_year = "2027-01-01T08:00:00Z".parse().unwrap();
    assert_eq!(begins, [(Timestamp::MIN_UTC, 45), (new_year, 60)]);
}

#[test]
fn a_file_with_tariffs_can_be_written_and_read_again() {
    let city = city(RULES).unwrap();
    assert_eq!(City::parse("", &city.to_toml().unwrap()).unwrap(), city);
    let changes = [("tariffs.Night.per_km_minor".to_owned(), "140".to_owned())];
    assert_eq!(
        city.with_changes(&changes).unwrap().tariffs[2].per_km_minor,
        Some(140)
    );
}

/// Rows of (rules, a part of the error).
#[test]
fn the_error_for_a_wrong_tariff_says_what_to_do() {
    let tariff = |rules: &str| format!("[[tariffs]]\nname = \"New\"\n{rules}\n");
    let two = |one: &str, other: &str| tariff(one) + &tariff(other);
    for (rules, problem) in [
        (tariff(""), "tariffs.New.effect must be one of"),
        (tariff("per_km_minor = 1\nsurcharge = 1"), "several of them"),
        (
            tariff("per_km_minor = -1"),
            "tariffs.New.per_km_minor must be 0 to",
        ),
        (
            tariff("hours = \"22-6\"\nsurcharge = 1"),
            "write them as 22:00-06:00",
        ),
        (
            tariff("days = \"weekend\"\nsurcharge = 1"),
            "write mon, tue",
        ),
        (tariff("days = \"holiday\"\nsurcharge = 1"), "[holidays]"),
        (
            tariff("from = \"1.1.2027\"\nsurcharge = 1"),
            "write from = 2027-01-01",
        ),
        (
            tariff("from = 2027-02-01\nuntil = 2027-01-01\nsurcharge = 1"),
            "tariffs.New.until must not be before",
        ),
        (
            tariff("pickup = \"moon\"\nprice_minor = 1"),
            "needs a table [zones.NAME]",
        ),
        (
            tariff("products = \"limo\"\nsurcharge = 1"),
            "must be ids of products, but it is limo",
        ),
        (tariff("both_ways = true\nprice_minor = 1"), "needs zones"),
        (
            tariff("surcharge = 1").replace("New", "tax"),
            "capital letter",
        ),
        (tariff("surcharg = 1"), "surcharg"),
        (
            tariff("needs = \"piano\"\nsurcharge = 1"),
            "\"piano\" is not offered in this city",
        ),
        (
            two("surcharge = 1", "surcharge_minor = 100"),
            "give them different names",
        ),
        (
            two(
                "per_km_minor = 1",
                "hours = \"22:00-06:00\"\nper_km_minor = 2",
            ),
            "can never apply",
        ),
        (
            two(
                "days = [\"sat\", \"sun\"]\nbase_minor = 1",
                "days = \"sun\"\nhours = \"07:00-09:00\"\nbase_minor = 2",
            ),
            "can never apply",
        ),
        (
            "[zones.moon]\nlat = 0.0\nlon = 0.0\nradius_m = 100".to_owned(),
            "zones.moon must be in the service area",
        ),
        (
            "[zones.line]\ncorners = [[37.7, -122.4], [37.8, -122.4]]".to_owned(),
            "at least 3 corners",
        ),
        (
            format!(
                "[zones.coast]\ncorners = {:?}",
                vec![[37.7, -122.4]; 20_001]
            ),
            "at most 20000 corners",
        ),
        (
            "[holidays]\nChristmas = \"25.12.\"".to_owned(),
            "write 12-25",
        ),
        (
            "[[products.changes]]\nfrom = 2027-01-01\ntax = 10001\n".to_owned(),
            "changes.2027-01-01.tax must be",
        ),
        (
            "[[products.changes]]\nfrom = 2027-02-01\n[[products.changes]]\nfrom = 2027-01-01\n"
                .to_owned(),
            "must be sorted",
        ),
        (
            "[products.meter]\nlimit = 12000\n".to_owned(),
            "products.standard.meter.limit must be 13000",
        ),
    ] {
        let error = city(&rules).unwrap_err();
        assert!(error.contains(problem), "{rules}\n{error}");
    }
}

#[test]
fn tariffs_that_only_meet_in_part_are_accepted() {
    let tariff = |rules: &str| format!("[[tariffs]]\nname = \"New\"\n{rules}\n");
    for (one, other) in [
        (
            "products = \"xl\"\nsurcharge = 100",
            "products = \"standard\"\nsurcharge = 200",
        ),
        (
            "until = 2026-12-31\nsurcharge = 100",
            "from = 2027-01-01\nsurcharge = 200",
        ),
        (
            "hours = \"07:00-09:00\"\nsurcharge = 100",
            "hours = \"16:00-19:00\"\nsurcharge = 200",
        ),
        ("days = \"sun\"\nbase_minor = 1", "base_minor = 2"),
        (
            "days = \"sat\"\nhours = \"22:00-06:00\"\nbase_minor = 1",
            "days = \"sat\"\nhours = \"21:00-06:00\"\nbase_minor = 2",
        ),
    ] {
        city(&(tariff(one) + &tariff(other))).unwrap();
    }
}

#[test]
fn a_city_without_tariffs_has_the_prices_of_its_products() {
    let city = City::built_in("sf").unwrap();
    let ride = Ride {
        distance_m: 10_000,
        duration_s: 1_200,
        surge: BasisPoints::ONE,
    };
    let expected = crate::fare::fare(&city.products[0].fare, city.currency, &ride).unwrap();
    assert_eq!(fare_of(&city, "", at(&city, "2027-12-25 23:00")), expected);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, rng_seed: RngSeed::Fixed(7), ..ProptestConfig::default() })]

    #[test]
    fn the_lines_add_up_to_the_price_at_any_time(
        minute in 0..525_600_i64, metres in 0..100_000_i32, seconds in 0..20_000_i32, surge in 10_000..30_000_u32,
        from_airport: bool, has_pets: bool,
    ) {
        let city = city(RULES).unwrap();
        let needs = FeatureSet::parse(has_pets.then_some("pets")).unwrap();
        let [airport, downtown] = [AIRPORT, DOWNTOWN].map(|(lat, lon)| Point::from_degrees(lat, lon).unwrap());
        let journey = Journey {
            pickup_at: at(&city, "2027-01-01 00:00") + TimeDelta::minutes(minute),
            pickup: if from_airport { airport } else { downtown },
            dropoff: downtown,
            needs: &needs,
        };
        let ride = Ride { distance_m: metres, duration_s: seconds, surge: BasisPoints(surge) };
        let fare = city.fare(&city.products[0], &journey, &ride).unwrap();
        prop_assert_eq!(fare.lines.iter().map(|line| line.amount.minor).sum::<i64>(), fare.price.minor);
        prop_assert!(fare.driver_pay.minor >= 0 && fare.driver_pay.minor + fare.tax.minor <= fare.price.minor);
        if from_airport && !has_pets {
            prop_assert_eq!(fare.price.minor, 5_000);
        }
    }
}
