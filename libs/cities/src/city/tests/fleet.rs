//! Tests of the country, the home area, extras, and of the rules that published tariffs need.

use crate::city::*;

const SF: &str = include_str!("../../../../../infra/cities/sf/city.toml");
const ZONE: &str = "[zones.town]\nlat = 37.78\nlon = -122.41\nradius_m = 2000\n";

/// San Francisco with a zone, and with more rules after the first line that begins with `after`.
fn city(after: &str, rules: &str) -> Result<City, String> {
    let line = SF.lines().find(|line| line.starts_with(after)).unwrap();
    let text = SF.replacen(line, &format!("{line}\n{rules}"), 1);
    City::parse("city.toml", &format!("{text}\n{ZONE}")).map_err(|error| error.to_string())
}

fn at(lat: f64, lon: f64) -> Point {
    Point::from_degrees(lat, lon).unwrap()
}

#[test]
fn the_country_is_that_of_the_file_or_else_that_of_the_time_zone() {
    for (written, zone, expected) in [
        (Some("CH"), "Europe/Berlin", Some("CH")),
        (None, "Europe/Vienna", Some("AT")),
        (None, "Europe/Oslo", Some("NO")),
        (None, "Asia/Calcutta", Some("IN")),
        (None, "UTC", None),
    ] {
        let city = City {
            country: written.map(str::to_owned),
            time_zone: zone.parse().unwrap(),
            ..City::built_in("sf").unwrap()
        };
        assert_eq!(city.country(), expected, "{zone}");
    }
    for wrong in ["us", "UK", "USA", ""] {
        let text = SF.replace("\"US\"", &format!("{wrong:?}"));
        let error = City::parse("city.toml", &text).unwrap_err().to_string();
        assert!(error.contains("country must be the two capital"), "{error}");
    }
}

#[test]
fn rides_begin_in_the_home_area_and_end_also_outside_of_the_service_area() {
    let downtown = at(37.78, -122.41);
    let beach = at(37.76, -122.5);
    let next_town = at(38.5, -122.4);
    let bounds = "{ south = 37.77, west = -122.43, north = 37.80, east = -122.39 }";
    for home in ["'town'", bounds] {
        let city = city("quote_ttl_s", &format!("pickup_area = {home}")).unwrap();
        assert!(city.picks_up_at(downtown) && !city.picks_up_at(beach));
        assert!(city.drives_to(downtown, beach) && city.drives_to(downtown, next_town));
        assert!(!city.drives_to(downtown, at(0.0, 0.0)));
        assert_eq!(City::parse("", &city.to_toml().unwrap()).unwrap(), city);
    }
    let without = City::built_in("sf").unwrap();
    assert!(without.picks_up_at(beach) && !without.picks_up_at(next_town));
    assert!(!without.drives_to(downtown, next_town));
}

#[test]
fn a_city_has_a_toll_unless_it_lists_its_own_extras() {
    assert_eq!(City::built_in("sf").unwrap().extras[0].id, "toll");
    let city = city("quote_ttl_s", "extras = []").unwrap();
    assert_eq!(
        City::parse("", &city.to_toml().unwrap()).unwrap().extras,
        []
    );
}

#[test]
fn a_wrong_rule_is_refused_with_its_name() {
    let top = [
        (
            "pickup_area = 'moon'",
            "pickup_area must be zones of this file (town)",
        ),
        ("pickup_area = { south = 1.0 }", "`west` is missing"),
        (
            "pickup_area = { south = 2, west = 1, north = 1, east = 2 }",
            "pickup_area.north must",
        ),
        (
            "pickup_area = { south = 1, west = 1, north = 2, east = 2 }",
            "must be in the service area",
        ),
        (
            "extras = [{ id = 'Toll', name = 'T', max_minor = 1 }]",
            "extras.Toll.id must",
        ),
        (
            "extras = [{ id = 'toll', name = ' ', max_minor = 1 }]",
            "extras.toll.name must",
        ),
        (
            "extras = [{ id = 'toll', name = 'T', max_minor = 0 }]",
            "extras.toll.max_minor must",
        ),
        (
            "extras = [{ id = 'a', name = 'A', max_minor = 1 }, { id = 'a', name = 'B', max_minor = 1 }]",
            "must be unique",
        ),
    ];
    let fare = [
        (
            "steps = [{ from_m = 3, per_km_minor = 1 }]",
            "write 3000 for 3 km",
        ),
        (
            "steps = [{ from_m = 3000, per_km_minor = -1 }]",
            "steps.per_km_minor must",
        ),
        (
            "steps = [{ from_m = 900, per_km_minor = 1 }, { from_m = 900, per_km_minor = 2 }]",
            "sorted",
        ),
        (
            "tax_rates = [{ tax = 1900 }]",
            "needs `above_m` or `within`",
        ),
        (
            "tax_rates = [{ above_m = 50, tax = 1900 }]",
            "above_m is in metres",
        ),
        (
            "tax_rates = [{ above_m = 50000, tax = 19 }]",
            "Do you mean 19 %?",
        ),
        (
            "tax_rates = [{ above_m = 50000, tax = '101 %' }]",
            "tax_rates.tax must be 0 to",
        ),
        (
            "tax_rates = [{ within = 'moon', tax = 700 }]",
            "within must be zones",
        ),
        (
            "tax_rates = [{ above_m = 900, tax = 0 }, { above_m = 950, tax = 700 }]",
            "can never apply",
        ),
        (
            "included_passengers = 0",
            "included_passengers must be 1 to 100",
        ),
        ("per_luggage_minor = -1", "per_luggage_minor must"),
    ];
    let trip = [
        ("cash_step_minor = 0", "trip.cash_step_minor must"),
        (
            "start_code = 'phone'",
            "expected one of `always`, `app`, `never`",
        ),
    ];
    for (after, cases) in [
        ("quote_ttl_s", &top[..]),
        ("base_minor", &fare),
        ("cash", &trip),
    ] {
        for (rule, expected) in cases {
            let error = city(after, rule).unwrap_err();
            assert!(error.contains(expected), "{rule}: {error}");
        }
    }
}

#[test]
fn a_tariff_with_another_price_per_kilometre_names_its_steps_if_the_fare_has_some() {
    let night = |rates: &str| {
        let steps = "steps = [{ from_m = 3000, per_km_minor = 80 }]";
        city(
            "tax =",
            &format!("{steps}\n[[tariffs]]\nname = 'Night'\n{rates}"),
        )
    };
    let error = night("per_km_minor = 125").unwrap_err();
    assert!(error.contains("write steps = []"), "{error}");
    night("per_km_minor = 125\nsteps = []").unwrap();
    night("per_km_minor = 125\nproducts = 'xl'").unwrap();
    night("base_minor = 300").unwrap();
}

#[test]
fn steps_and_tax_rates_are_rules_that_are_described_and_can_be_changed() {
    let fare = "steps = [{ from_m = 3000, per_km_minor = 80 }]\nprices_include_tax = true\n\
                tax_rates = [{ within = 'town', tax = 700 }, { above_m = 50000, tax = 1900 }]\n\
                included_passengers = 2\nper_passenger_minor = 1\ngroup_minor = 1\n\
                included_luggage = 1\nper_luggage_minor = 1";
    let city = city("base_minor", fare).unwrap();
    for rule in city.rules().unwrap() {
        let is_of_product = rule.key.starts_with("products.");
        assert!(!is_of_product || !rule.description.is_empty(), "{rule:?}");
    }
    let changes = [
        ("steps.3000.per_km_minor", "70"),
        ("tax_rates.50000.tax", "20 %"),
    ]
    .map(|(key, value)| (format!("products.standard.fare.{key}"), value.to_owned()));
    let changed = city.with_changes(&changes).unwrap();
    let fare = &changed.products[0].fare;
    assert_eq!(fare.steps[0].per_km_minor, 70);
    assert_eq!(fare.tax_rates[1].tax.0, 2_000);
}
