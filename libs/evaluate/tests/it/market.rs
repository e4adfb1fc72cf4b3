//! Tests riders who respond to prices and hide their patience, and drivers who move by themselves.

use std::time::Duration;

use hexcab_evaluate::{Assumptions, Evaluator, Figures, new_town::TownSize};

use crate::town::{Town, date, evaluation};

fn with_patience(town: &Town, seconds: u64) -> Evaluator {
    let assumptions = Assumptions::default()
        .with_everybody_ordering()
        .with_fixed_patience(Duration::from_secs(seconds));
    town.evaluator().with_assumptions(assumptions)
}

fn figures(evaluator: &Evaluator) -> Figures {
    evaluator
        .run(&evaluation(28, &["nearest"]), &mut |_| {})
        .unwrap()
        .lines[0]
        .figures
}

#[test]
fn dispatch_does_not_know_when_a_rider_will_leave() {
    let mut town = Town::default();
    town.cab(28, 0, 500, (0, 0))
        .ride(28, 10, (12, 0), (1, 1), 300);
    let evaluator = with_patience(&town, 120);
    assert!(figures(&evaluator).empty_m_a_ride > 900.0);
    assert!(figures(&evaluator.with_known_patience(true)).empty_m_a_ride < 1.0);
}

#[test]
fn drivers_get_to_town_without_a_suggestion() {
    let off_the_map = (60, 60);
    for (start, at_s) in [((15, 15), 1_800), (off_the_map, 10)] {
        let mut town = Town::default();
        town.cab(28, 0, 3_600, start)
            .ride(28, at_s, (1, 1), (5, 5), 300);
        assert!(figures(&with_patience(&town, 120)).served_share > 0.99);
    }
}

#[test]
fn surge_deters_riders_only_when_cabs_are_scarce() {
    let mut town = Town::default();
    for n in 0..400 {
        town.ride(
            28,
            n as i64 * 30,
            (n * 7 % 16, n % 5),
            (n % 16, 15 - n % 3),
            900,
        );
    }
    for n in 0..500 {
        town.cab(28, 0, 15_000, (n % 16, n % 5));
    }
    let mut evaluator = town.evaluator();
    evaluator.city.reposition = None;
    let [plenty, scarce] = [1.0, 0.05].map(|fleet| {
        evaluator
            .surge_effect(TownSize { fleet, demand: 1.0 }, &[date(28)], 1)
            .unwrap()
    });
    assert_eq!(plenty.with_surge, plenty.without_surge);
    assert!(
        scarce.with_surge.unserved_percent() < 0.8 * scarce.without_surge.unserved_percent(),
        "{scarce:?}"
    );
}

#[test]
fn an_inattentive_driver_delays_a_rider_until_the_next_cab_is_asked() {
    let mut town = Town::default();
    // With half of the drivers inattentive, the second cab is one of them.
    town.cab(28, 0, 3_600, (6, 1))
        .cab(28, 1, 3_600, (2, 1))
        .ride(28, 10, (1, 1), (5, 5), 300);
    for (away_share, stay_share, patience_s, is_served) in [
        (0.0, 0.0, 60, true),
        (0.5, 0.0, 60, false),
        (0.5, 0.0, 300, true),
        (0.0, 0.5, 300, false),
        (0.0, 0.5, 1_500, true),
    ] {
        let mut assumptions = Assumptions::default()
            .with_everybody_ordering()
            .with_fixed_patience(Duration::from_secs(patience_s));
        assumptions.away_share = away_share;
        assumptions.stay_share = stay_share;
        let served = figures(&town.evaluator().with_assumptions(assumptions)).served_share;
        assert_eq!(served > 0.5, is_served, "{assumptions:?}");
    }
}
