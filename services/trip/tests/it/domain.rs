//! Small rules of the domain, each as a table.

use std::collections::HashSet;

use hexcab_trip::domain::{
    Refusal, reassignment::handover::split_needs, records::erasure, tax_in_fee,
};
use hexcab_types::{Currency, FeatureSet, Money, Point, id::FleetId};

#[test]
fn the_reasons_of_refusals_are_distinct_and_read_back() {
    let reasons: HashSet<_> = Refusal::ALL
        .iter()
        .map(|refusal| refusal.reason())
        .collect();
    assert_eq!(reasons.len(), Refusal::ALL.len());
    for refusal in Refusal::ALL {
        assert_eq!(Refusal::from_reason(refusal.reason()), Some(*refusal));
    }
}

#[test]
fn the_fleet_is_one_of_the_needs_of_a_quote() {
    let set = |needs: &[&str]| FeatureSet::parse(needs.iter().copied()).unwrap();
    let acme = FleetId::new("acme").unwrap();
    assert_eq!(split_needs(&set(&["pets"])), (None, set(&["pets"])));
    let both = set(&["fleet:acme", "pets"]);
    assert_eq!(split_needs(&both), (Some(acme), set(&["pets"])));
}

#[test]
fn a_place_is_rounded_to_a_tenth_of_a_degree() {
    for (place, left) in [
        ((37.7749, -122.4194), (37.8, -122.4)),
        ((-33.86, 151.25), (-33.9, 151.3)),
        ((89.99, 179.99), (90.0, 180.0)),
        ((-89.99, -179.99), (-90.0, -180.0)),
        ((0.0, 0.04), (0.0, 0.0)),
    ] {
        let point = |(lat, lon)| Point::from_degrees(lat, lon).unwrap();
        assert_eq!(erasure::rounded(point(place)), point(left), "{place:?}");
        assert_eq!(
            erasure::rounded(point(left)),
            point(left),
            "{place:?} again"
        );
    }
}

#[test]
fn a_waiting_fee_includes_tax_at_the_rate_of_the_fare() {
    let eur = |minor| Money::new(minor, Currency::Eur);
    for (fee, tax, fare, expected) in [
        (500, 399, 2_499, 80), // 19 %: 5.00 = 4.20 + 0.80
        (500, 0, 2_100, 0),
        (0, 399, 2_499, 0),
        (500, 0, 0, 0),
    ] {
        assert_eq!(tax_in_fee(eur(fee), eur(tax), eur(fare)), Ok(eur(expected)));
    }
}
