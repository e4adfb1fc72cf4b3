//! Tests the analysis with many synthetic experiments. It must find real effects, and must not find
//! false ones too often.

use chrono::TimeDelta;
use hexcab_matching::Arm;

use super::*;
use crate::experiment::{LogLine, synthetic::SyntheticExperiment};

/// A small number of samples, which is sufficient for tests.
const QUICK: AnalysisSettings = AnalysisSettings {
    bootstrap_samples: 400,
    permutations: 399,
    seed: 1,
};

/// The positions of two statistics in [`Figures::all`].
const SERVED: usize = 0;
const WAIT: usize = 1;

fn analysed(lines: &[LogLine]) -> Analysis {
    let blocks = Blocks::from_log(lines, TimeDelta::minutes(10)).unwrap();
    analyse(&blocks, QUICK)
}

/// A synthetic experiment with 25 pairs of blocks.
fn town(seed: u64, gain_s: f64) -> Vec<LogLine> {
    town_of(5, seed, gain_s)
}

fn town_of(groups: usize, seed: u64, gain_s: f64) -> Vec<LogLine> {
    let town = SyntheticExperiment {
        groups,
        periods: 10,
        requests: 16,
        gain_s,
        seed,
    };
    town.lines()
}

/// With a 5 % level, 20 ± 4.4 of 400 experiments without an effect should be significant.
#[test]
fn without_an_effect_one_experiment_in_twenty_is_significant() {
    let experiments = 400;
    let mut significant = [0; FIGURES];
    let mut intervals_without_0 = [0; FIGURES];
    for seed in 0..experiments {
        for (at, compared) in analysed(&town(seed, 0.0)).compared.iter().enumerate() {
            let difference = compared.difference;
            significant[at] += u32::from(compared.p_value <= 0.05);
            intervals_without_0[at] += u32::from(difference.low > 0.0 || difference.high < 0.0);
        }
    }
    println!(
        "significant {significant:?}, intervals without 0 {intervals_without_0:?}, of {experiments}"
    );
    for count in significant {
        assert!((8..=34).contains(&count), "{significant:?}");
    }
    // Bootstrap intervals are slightly too short with only 25 pairs.
    for count in intervals_without_0 {
        assert!((8..=38).contains(&count), "{intervals_without_0:?}");
    }
}

/// Requests of a block depend on each other. A test that treats them as independent finds false
/// effects.
#[test]
fn treating_requests_as_independent_finds_false_effects() {
    let experiments = 200;
    let significant = (0..experiments).filter(|&seed| {
        let waits = |arm: Arm| {
            town(seed, 0.0)
                .into_iter()
                .filter(move |line| line.arm == arm)
                .filter_map(|line| line.wait_s)
                .collect::<Vec<f64>>()
        };
        let moments = |waits: &[f64]| {
            let count = waits.len() as f64;
            let mean = waits.iter().sum::<f64>() / count;
            let squares = waits.iter().map(|it| (it - mean).powi(2)).sum::<f64>();
            (mean, squares / count / count)
        };
        let (a, of_a) = moments(&waits(Arm::A));
        let (b, of_b) = moments(&waits(Arm::B));
        (b - a).abs() > 1.96 * (of_a + of_b).sqrt()
    });
    let significant = significant.count();
    assert!(
        significant > experiments as usize / 5,
        "{significant} of {experiments}"
    );
}

#[test]
fn a_real_gain_is_found_with_its_size() {
    let experiments = 60;
    let mut found = 0;
    let mut within = 0;
    let mut sum_s = 0.0;
    for seed in 0..experiments {
        let analysis = analysed(&town_of(8, seed, 60.0));
        let [served, wait] = [SERVED, WAIT].map(|at| analysis.compared[at]);
        found += u32::from(wait.p_value <= 0.05 && wait.difference.high < 0.0);
        within += u32::from(served.p_value <= 0.05 && served.difference.low > 0.0);
        sum_s += wait.difference.mean;
    }
    println!("found in the wait {found}, in the share served {within} of {experiments}");
    assert!(found >= 54, "{found}");
    assert!(within >= 20, "{within}");
    // The gain is less than 60 s, because riders who would have given up are now served after a
    // long wait.
    let mean_s = sum_s / f64::from(u32::try_from(experiments).unwrap());
    assert!((-60.0..-40.0).contains(&mean_s), "{mean_s}");
}

#[test]
fn intervals_are_widened_by_students_t() {
    for (pairs, t) in [(11, 2.228_f64), (20, 2.093), (25, 2.064), (101, 1.984)] {
        let free = f64::from(pairs - 1);
        let expected = t / 1.96 * ((free + 1.0) / free).sqrt();
        let widened = widening(usize::try_from(pairs).unwrap());
        assert!((widened - expected).abs() < 0.002, "{pairs} {widened}");
    }
}

#[test]
fn exchanging_the_arms_changes_the_sign_of_the_difference() {
    let lines = town(5, 30.0);
    let mut turned = lines.clone();
    for line in &mut turned {
        line.arm = line.arm.other();
    }
    let one = analysed(&lines);
    let other = analysed(&turned);
    for (one, other) in one.compared.iter().zip(&other.compared) {
        assert!((one.difference.mean + other.difference.mean).abs() < 1e-9);
        assert!((one.p_value - other.p_value).abs() < 1e-9);
    }
    assert_eq!(one.arms[0].figures, other.arms[1].figures);
}

#[test]
fn the_order_of_the_lines_does_not_matter() {
    let lines = town(6, 30.0);
    let mut reversed = lines.clone();
    reversed.reverse();
    let one = analysed(&lines);
    let other = analysed(&reversed);
    for (one, other) in one.compared.iter().zip(&other.compared) {
        assert!((one.difference.low - other.difference.low).abs() < 1e-9);
        assert!((one.p_value - other.p_value).abs() < 1e-9);
    }
}

#[test]
fn statistics_use_all_requests_of_an_arm() {
    let lines = town(7, 0.0);
    let blocks = Blocks::from_log(&lines, TimeDelta::zero()).unwrap();
    let analysis = analyse(&blocks, QUICK);
    for (at, arm) in Arm::ALL.into_iter().enumerate() {
        let own: Vec<&LogLine> = lines.iter().filter(|line| line.arm == arm).collect();
        let mut waits: Vec<f64> = own.iter().filter_map(|line| line.wait_s).collect();
        waits.sort_by(f64::total_cmp);
        let all = own.len() as f64;
        let served = waits.len() as f64;
        let within = |limit_s: f64| waits.iter().filter(|it| **it <= limit_s).count() as f64 / all;
        let quantile = |share: f64| waits[(served * share) as usize];
        let expected = [
            served / all,
            waits.iter().sum::<f64>() / served,
            quantile(0.5),
            quantile(0.95),
            within(300.0),
            within(480.0),
        ];
        assert_eq!(analysis.arms[at].requests, own.len());
        for (figure, expected) in analysis.arms[at].figures.all().iter().zip(expected) {
            assert!((figure - expected).abs() < 1e-9, "{figure} {expected}");
        }
    }
}

#[test]
fn an_arm_that_serves_nobody_has_no_waiting_times() {
    let mut lines = town(8, 0.0);
    for line in lines.iter_mut().filter(|line| line.arm == Arm::B) {
        (line.end, line.wait_s) = (crate::experiment::RequestEnd::Expired, None);
    }
    let analysis = analysed(&lines);
    assert!(analysis.arms[1].figures.wait_mean_s.is_nan());
    assert!((analysis.compared[WAIT].p_value - 1.0).abs() < 1e-9);
    assert!(analysis.compared[SERVED].p_value < 0.01);
    assert!(serde_json::to_string(&analysis).unwrap().contains("null"));
}
