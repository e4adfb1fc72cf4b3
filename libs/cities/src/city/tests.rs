//! Tests which rules are accepted, and that errors name the field.

mod fleet;
mod reference;

use std::error::Error as _;

use chrono::{TimeZone, Utc};

use super::*;

const SF: &str = include_str!("../../../../infra/cities/sf/city.toml");

fn refusal(from: &str, to: &str) -> String {
    assert!(SF.contains(from), "{from}");
    let error = City::parse("city.toml", &SF.replacen(from, to, 1)).expect_err(to);
    format!(
        "{error}: {}",
        error.source().map_or_else(String::new, ToString::to_string)
    )
}

#[test]
fn every_built_in_city_can_be_read() {
    for id in crate::BUILT_IN {
        assert_eq!(City::built_in(id).unwrap().id.as_str(), id);
        assert_eq!(City::load(id).unwrap(), City::built_in(id).unwrap());
    }
}

#[test]
fn a_city_that_is_not_built_in_is_refused_by_name() {
    let error = City::built_in("atlantis").unwrap_err().to_string();
    assert!(
        error.contains("atlantis") && error.contains("sf"),
        "{error}"
    );
    let error = City::load("/nowhere/atlantis").unwrap_err().to_string();
    assert!(error.contains("/nowhere/atlantis/city.toml"), "{error}");
}

#[test]
fn a_city_without_reposition_rules_gives_no_suggestions() {
    let (without, _) = SF.split_once("[reposition]").unwrap();
    let city = City::parse("city.toml", without).unwrap();
    assert_eq!(city.reposition, None);
}

#[test]
fn an_unknown_key_is_refused_by_name() {
    assert!(refusal("quote_ttl_s = 120", "quote_ttl_s = 120\nquote_tll = 1").contains("quote_tll"));
    assert!(refusal("cap = 25000", "cap = 25000\nceiling = 1").contains("ceiling"));
}

#[test]
fn the_error_for_an_invalid_rule_names_its_field() {
    for (from, to, field) in [
        ("name = \"San Francisco\"", "name = \" \"", "name"),
        ("quote_ttl_s = 120", "quote_ttl_s = 0", "quote_ttl_s"),
        ("south = 37.684", "south = 137.684", "area.south"),
        ("north = 37.840", "north = 37.0", "area.north"),
        ("east = -122.366", "east = -123.0", "area.east"),
        ("id = \"xl\"", "id = \"standard\"", "products.id"),
        ("seats = 6", "seats = 0", "products.xl.seats"),
        (
            "base_minor = 220",
            "base_minor = -1",
            "products.standard.fare.base_minor",
        ),
        ("tax = 325", "tax = 10001", "products.standard.fare.tax"),
        (
            "driver_share = 7500",
            "driver_share = 10001",
            "products.standard.fare.driver_share",
        ),
        ("interval_s = 15", "interval_s = 0", "surge.interval_s"),
        (
            "rider_worth_s = 5000",
            "rider_worth_s = 59",
            "reposition.rider_worth_s",
        ),
        ("near_s = 120", "near_s = 3601", "reposition.near_s"),
        ("every_s = 60", "every_s = 4", "reposition.every_s"),
        ("answer_s = 120", "answer_s = 9", "reposition.answer_s"),
        (
            "assumed_follow = 7500",
            "assumed_follow = 10001",
            "reposition.assumed_follow",
        ),
        ("cap = 25000", "cap = 9999", "surge.cap"),
        (
            "stale_after_s = 120",
            "stale_after_s = 14",
            "surge.stale_after_s",
        ),
        (
            "request_ttl_s = 480",
            "request_ttl_s = 14",
            "dispatch.request_ttl_s",
        ),
        (
            "max_candidates = 30",
            "max_candidates = 0",
            "dispatch.max_candidates",
        ),
        ("radius_m = 30000", "radius_m = 0", "dispatch.radius_m"),
        (
            "ride_weight = 2500",
            "ride_weight = 100001",
            "dispatch.ride_weight",
        ),
        (
            "pickup_geofence_m = 150",
            "pickup_geofence_m = 0",
            "trip.pickup_geofence_m",
        ),
        (
            "schedule_lead_s = 900",
            "schedule_lead_s = 86401",
            "trip.schedule_lead_s",
        ),
        (
            "schedule_ahead_s = 604800",
            "schedule_ahead_s = 899",
            "trip.schedule_ahead_s",
        ),
        (
            "schedule_ahead_s = 604800",
            "schedule_ahead_s = 2592001",
            "trip.schedule_ahead_s",
        ),
        (
            "no_show_after_s = 300",
            "no_show_after_s = 0",
            "trip.no_show_after_s",
        ),
        ("stall_min_s = 900", "stall_min_s = 0", "trip.stall_min_s"),
        (
            "stall_min_s = 900",
            "rider_open_max = 0",
            "trip.rider_open_max",
        ),
        (
            "time_zone = \"America/Los_Angeles\"",
            "time_zone = \"Mars/Olympus\"",
            "time_zone",
        ),
        ("currency = \"USD\"", "currency = \"XXX\"", "currency"),
        ("policy = \"swaps\"", "policy = \"psychic\"", "policy"),
    ] {
        let message = refusal(from, to);
        assert!(
            message.starts_with("city.toml") && message.contains(field),
            "{to}: {message}"
        );
    }
}

#[test]
fn omitted_trip_rules_have_defaults_and_cash_is_off() {
    let kept = SF.lines().filter(|line| {
        ![
            "schedule_",
            "no_show_",
            "stall_",
            "cash",
            "terminal",
            "direct_calls",
        ]
        .iter()
        .any(|rule| line.starts_with(rule))
    });
    let city = City::parse("city.toml", &kept.collect::<Vec<_>>().join("\n")).unwrap();
    let usual = City::built_in("sf").unwrap();
    assert_eq!(
        city.trip,
        TripRules {
            cash: false,
            terminal: false,
            direct_calls: false,
            ..usual.trip
        }
    );
}

/// The rules of San Francisco with the example experiment enabled and one of its rules changed.
fn with_experiment(from: &str, to: &str) -> String {
    let (before, after) = SF.split_once("# [dispatch.experiment]").unwrap();
    let (rules, after) = after.split_once("[trip]").unwrap();
    let rules = rules.replace("\n# ", "\n");
    assert!(rules.contains(from), "{from}");
    let rules = rules.replacen(from, to, 1);
    format!("{before}[dispatch.experiment]{rules}[trip]{after}")
}

#[test]
fn the_example_experiment_is_off_and_valid() {
    assert_eq!(City::built_in("sf").unwrap().dispatch.experiment, None);
    let city = City::parse("city.toml", &with_experiment("seed = 1", "seed = 7")).unwrap();
    let expected = ExperimentRules {
        id: "swaps-2026-11".to_owned(),
        arms: [DispatchPolicy::Batched, DispatchPolicy::Swaps],
        period_s: 3_600,
        cell_resolution: 6,
        seed: 7,
    };
    assert_eq!(city.dispatch.experiment, Some(expected));
    let written = toml::to_string(&city).unwrap();
    assert_eq!(City::parse("city.toml", &written).unwrap(), city);
}

#[test]
fn the_error_for_an_invalid_experiment_names_its_field() {
    for (from, to, field) in [
        ("swaps-2026-11", "", "dispatch.experiment.id"),
        ("swaps-2026-11", "Swaps 1", "dispatch.experiment.id"),
        (
            "period_s = 3600",
            "period_s = 59",
            "dispatch.experiment.period_s",
        ),
        (
            "cell_resolution = 6",
            "cell_resolution = 10",
            "dispatch.experiment.cell_resolution",
        ),
        ("\"swaps\"]", "\"psychic\"]", "arms"),
        ("[\"batched\", \"swaps\"]", "[\"swaps\"]", "arms"),
    ] {
        let error = City::parse("city.toml", &with_experiment(from, to)).expect_err(to);
        let source = error.source().map_or_else(String::new, ToString::to_string);
        assert!(
            format!("{error}: {source}").contains(field),
            "{to}: {error}"
        );
    }
    let idle = with_experiment("seed = 1", "seed = 1").replacen("on = true", "on = false", 1);
    let error = City::parse("city.toml", &idle).unwrap_err().to_string();
    assert!(error.contains("dispatch.experiment.arms"), "{error}");
}

#[test]
fn a_city_without_products_is_refused() {
    let mut city = City::built_in("sf").unwrap();
    city.products.clear();
    let error = City::parse("city.toml", &toml::to_string(&city).unwrap()).unwrap_err();
    assert!(error.to_string().contains("products"), "{error}");
}

#[test]
fn a_written_city_can_be_read_again() {
    let city = City::built_in("sf").unwrap();
    assert_eq!(
        City::parse("city.toml", &toml::to_string(&city).unwrap()).unwrap(),
        city
    );
}

#[test]
fn policies_have_the_same_name_in_code_and_in_city_toml() {
    for policy in [
        DispatchPolicy::Nearest,
        DispatchPolicy::Batched,
        DispatchPolicy::Swaps,
        DispatchPolicy::Chained,
    ] {
        let mut city = City::built_in("sf").unwrap();
        city.dispatch.policy = policy;
        assert!(
            toml::to_string(&city)
                .unwrap()
                .contains(&format!("policy = \"{}\"", policy.as_str()))
        );
    }
}

#[test]
fn the_hour_of_the_week_is_local_and_follows_summer_time() {
    let city = City::built_in("sf").unwrap();
    // Friday 30 May 2008 17:30 PDT is Saturday 00:30 UTC. In winter, PST is one hour behind PDT.
    let summer = Utc.with_ymd_and_hms(2008, 5, 31, 0, 30, 0).unwrap();
    assert_eq!(city.hour_of_week(summer), HourOfWeek::of_day(5, 17));
    let winter = Utc.with_ymd_and_hms(2008, 12, 6, 0, 30, 0).unwrap();
    assert_eq!(city.hour_of_week(winter), HourOfWeek::of_day(5, 16));
}

#[test]
fn the_area_contains_the_city_but_not_the_airport() {
    let area = City::built_in("sf").unwrap().area;
    let point = |lat, lon| Point::from_degrees(lat, lon).unwrap();
    assert!(area.contains(point(37.7749, -122.4194)));
    assert!(area.contains(point(37.684, -122.512)));
    assert!(!area.contains(point(37.6165, -122.3860)));
    assert!(!area.contains(point(37.7749, -122.27)));
}

#[test]
fn products_are_found_by_id() {
    let city = City::built_in("sf").unwrap();
    assert_eq!(
        city.product(&ProductId::new("xl").unwrap()).unwrap().seats,
        6
    );
    assert!(
        city.product(&ProductId::new("helicopter").unwrap())
            .is_none()
    );
}

#[test]
fn a_city_without_a_company_uses_its_own_name_and_id_on_receipts() {
    let company = City::built_in("sf").unwrap().company();
    let shown = (&*company.name, &*company.receipt_prefix);
    assert_eq!(shown, ("San Francisco", "SF"));

    let table = "[company]\nname = \"Golden Gate Cabs\"\naddress = [\"1 Main St\"]\nreceipt_prefix = \"GG-\"\n";
    let company = City::parse("city.toml", &format!("{SF}\n{table}"))
        .unwrap()
        .company();
    assert_eq!(company.name, "Golden Gate Cabs");
    assert_eq!(company.address, ["1 Main St"]);
    assert_eq!(company.receipt_prefix, "GG-");
}

#[test]
fn the_data_of_a_company_fits_on_a_receipt() {
    let long = "x".repeat(101);
    for (line, field) in [
        (format!("name = \"{long}\""), "company.name"),
        ("tax_id = \"a\\nb\"".to_owned(), "company.tax_id"),
        (
            "address = [\"1\", \"2\", \"3\", \"4\", \"5\", \"6\", \"7\"]".to_owned(),
            "company.address",
        ),
        (
            "receipt_prefix = \"gg\"".to_owned(),
            "company.receipt_prefix",
        ),
        ("country = \"de\"".to_owned(), "company.country"),
        ("email = \"office\"".to_owned(), "company.email"),
        (
            "iban = \"DE88370400440532013000\"".to_owned(),
            "company.iban",
        ),
        ("bic = \"COBADE\"".to_owned(), "company.bic"),
    ] {
        let text = format!("{SF}\n[company]\n{line}\n");
        let error = City::parse("city.toml", &text).unwrap_err().to_string();
        assert!(error.contains(&format!("{field} must")), "{error}");
    }
}

#[test]
fn a_company_has_defaults_for_its_invoices() {
    let table = "[company]\naddress = ['1 Main St', 'Town']\niban = 'DE89 3704 0044 0532 0130 00'";
    let city = City::parse("city.toml", &format!("{SF}\n{table}\n")).unwrap();
    let company = city.company();
    assert_eq!(
        [company.street, company.country, company.iban],
        ["1 Main St", "US", "DE89370400440532013000"]
    );
}

#[test]
fn the_books_have_only_known_accounts() {
    for (line, is_valid) in [
        (
            "datev_accounts = { bank = 1210, sales_7 = 8301, 'sales_3.25' = 8250 }",
            true,
        ),
        (
            "quickbooks_accounts = { drivers = 'Owed to drivers' }",
            true,
        ),
        ("datev_accounts = { banks = 1210 }", false),
        ("datev_accounts = { sales_07 = 8300 }", false),
        ("datev_accounts = { bank = 0 }", false),
        ("quickbooks_accounts = { bank = '' }", false),
        ("datev_consultant = 1000", false),
        ("first_month = 13", false),
    ] {
        let city = City::parse("city.toml", &format!("{SF}\n[books]\n{line}\n"));
        assert_eq!(city.is_ok(), is_valid, "{line}");
    }
}
