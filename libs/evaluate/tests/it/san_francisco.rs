//! Tests a recorded day in San Francisco, in the suite `recorded`.

use std::path::PathBuf;

use hexcab_cities::{City, Forecast};
use hexcab_evaluate::{Evaluation, Evaluator, sim::Pace};

pub fn data() -> Option<PathBuf> {
    hexcab_fixtures::san_francisco(&["road-edges.csv.gz"])
}

/// The expected values come from an independent simulation of 28 May: 96.9 % and 278 s, 100 % and
/// 64 s. It exchanges a trip any number of times, so it says nothing about `swaps` alone. With
/// repositioning, exchanges are too rare to matter.
#[test]
fn a_recorded_day_matches_an_independent_simulation() {
    let Some(dir) = data() else { return };
    let evaluator = Evaluator::read(City::built_in("sf").unwrap(), &[dir]).unwrap();
    let mut evaluation = Evaluation {
        days: vec!["2008-05-28".parse().unwrap()],
        policies: ["nearest", "swaps+flow"]
            .map(|name| name.parse().unwrap())
            .into(),
        ..Evaluation::default()
    };
    evaluation.pace = Pace::Every(10_000);
    let report = evaluator
        .run(&evaluation, &mut |text| println!("{text}"))
        .unwrap();
    let expected = [(0.969, 278.0), (0.998, 64.0)];
    for (line, (served_share, wait_s)) in report.lines.iter().zip(expected) {
        assert!(
            (line.figures.served_share - served_share).abs() < 0.01,
            "{line:?}"
        );
        assert!(line.figures.wait_mean_s < wait_s * 1.1, "{line:?}");
    }
}

/// The built-in forecast was made with `hexcab city forecast --days 2008-05-17..2008-05-24`.
#[test]
fn the_built_in_forecast_matches_a_new_one() {
    let Some(dir) = data() else { return };
    let city = City::built_in("sf").unwrap();
    let built_in = Forecast::load("sf", &city).unwrap().unwrap();
    let evaluator = Evaluator::read(city, &[dir]).unwrap();
    let counted = evaluator.forecast(&built_in.days).unwrap();
    assert!(
        counted == built_in,
        "the built-in forecast is outdated; run `hexcab city forecast`"
    );
    assert_eq!(counted.days.len(), 8);
}
