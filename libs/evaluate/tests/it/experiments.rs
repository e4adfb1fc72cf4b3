//! Tests simulated experiments in the small town. A real effect is found, and two equal arms show
//! none.

use std::collections::HashSet;

use chrono::TimeDelta;
use hexcab_evaluate::{
    Evaluator, Switchback,
    experiment::{Analysis, AnalysisSettings, Blocks, LogLine, Trial, analyse},
};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use crate::town::{BLOCK_S, SIDE, Town, evaluation};

/// A town with busy cabs and requests everywhere for five hours.
fn busy_town() -> Evaluator {
    let mut random = ChaCha8Rng::seed_from_u64(4);
    let mut corner = || (random.random_range(0..SIDE), random.random_range(0..SIDE));
    let mut town = Town::default();
    for _ in 0..14 {
        town.cab(28, 0, 5 * 3_600, corner());
    }
    for ride in 0..700 {
        let from = corner();
        let to = corner();
        let blocks = from.0.abs_diff(to.0) + from.1.abs_diff(to.1);
        let drive_s = i64::try_from(blocks).unwrap() * BLOCK_S;
        town.ride(28, ride * 25, from, to, drive_s + 60);
    }
    town.evaluator()
}

/// Simulates an experiment that alternates every ten minutes, in cell groups of less than a
/// kilometre.
fn lines(evaluator: &Evaluator, arms: [&str; 2], seed: u64) -> Vec<LogLine> {
    let trial = Trial {
        arms: arms.map(|name| name.parse().unwrap()),
        switchback: Switchback::new("town", 600, 8, seed).unwrap(),
    };
    evaluator.experiment(&evaluation(28, &[]), &trial).unwrap()
}

fn analysed(lines: &[LogLine]) -> Analysis {
    let blocks = Blocks::from_log(lines, TimeDelta::zero()).unwrap();
    let quick = AnalysisSettings {
        bootstrap_samples: 200,
        permutations: 399,
        seed: 1,
    };
    analyse(&blocks, quick)
}

const WAIT: usize = 1;
const WITHIN_5_MIN: usize = 4;

#[test]
fn every_request_is_logged_with_its_arm() {
    let evaluator = busy_town();
    let lines = lines(&evaluator, ["nearest", "swaps"], 1);
    assert_eq!(lines.len(), 700);
    let trips: HashSet<&str> = lines.iter().map(|line| line.trip.as_str()).collect();
    assert_eq!(trips.len(), 700);
    let switchback = Switchback::new("town", 600, 8, 1).unwrap();
    for line in &lines {
        assert_eq!(line.arm, switchback.arm(line.group, line.period));
        let policy = ["nearest", "swaps"][line.arm.index()];
        assert_eq!(line.policy, policy);
        let into = line.asked_at - line.period_start;
        assert!((TimeDelta::zero()..TimeDelta::seconds(600)).contains(&into));
    }
}

#[test]
fn the_gain_of_swaps_over_nearest_is_found() {
    let evaluator = busy_town();
    for seed in 1..=3 {
        let analysis = analysed(&lines(&evaluator, ["nearest", "swaps"], seed));
        let wait = analysis.compared[WAIT];
        let soon = analysis.compared[WITHIN_5_MIN];
        println!("wait {wait:?}, within five minutes {soon:?}");
        assert!(
            wait.p_value < 0.05 && wait.difference.high < 0.0,
            "{wait:?}"
        );
        assert!(soon.difference.mean > 0.0, "{soon:?}");
    }
}

/// With a 5 % level, 3 ± 1.7 of 60 experiments are significant by chance.
#[test]
fn the_same_policy_in_both_arms_shows_no_effect() {
    let evaluator = busy_town();
    let significant = (0..60)
        .filter(|&seed| {
            let analysis = analysed(&lines(&evaluator, ["nearest", "nearest"], seed));
            analysis.compared[WAIT].p_value <= 0.05
        })
        .count();
    println!("{significant} of 60 are significant");
    assert!(significant <= 8, "{significant}");
}

#[test]
fn arms_that_reposition_differently_are_refused() {
    let trial = Trial {
        arms: ["swaps", "swaps+flow"].map(|name| name.parse().unwrap()),
        switchback: Switchback::new("town", 600, 8, 1).unwrap(),
    };
    let refused = busy_town().experiment(&evaluation(28, &[]), &trial);
    let message = refused.unwrap_err().to_string();
    assert!(
        message.starts_with("the arms of the experiment reposition idle cabs differently"),
        "{message}"
    );
}
