//! Tests which requests are compared, which are left out, and which logs are refused.

use super::*;
use crate::experiment::synthetic::SyntheticExperiment;

fn lines() -> Vec<LogLine> {
    let town = SyntheticExperiment {
        groups: 5,
        periods: 10,
        requests: 12,
        gain_s: 0.0,
        seed: 1,
    };
    town.lines()
}

fn read_blocks(lines: &[LogLine]) -> Result<Blocks, InvalidLog> {
    Blocks::from_log(lines, TimeDelta::minutes(10))
}

fn block(lines: &mut [LogLine]) -> impl Iterator<Item = &mut LogLine> {
    let group = lines[0].group;
    let period = lines[0].period;
    lines
        .iter_mut()
        .filter(move |line| (line.group, line.period) == (group, period))
}

#[test]
fn a_pair_has_two_periods_of_a_group_with_one_arm_each() {
    let lines = lines();
    let blocks = read_blocks(&lines).unwrap();
    assert_eq!(
        (blocks.pairs.len(), blocks.groups, blocks.periods),
        (25, 5, 10)
    );
    let kept = |line: &&LogLine| line.asked_at - line.period_start >= TimeDelta::minutes(10);
    for arm in Arm::ALL {
        let own = lines.iter().filter(|line| line.arm == arm).filter(kept);
        let in_blocks = blocks.pairs.iter().map(|pair| pair[arm.index()].requests);
        assert_eq!(own.count(), in_blocks.sum::<usize>(), "{arm}");
    }
}

#[test]
fn the_first_minutes_of_a_period_are_left_out() {
    let lines = lines();
    let early = lines
        .iter()
        .filter(|line| line.asked_at - line.period_start < TimeDelta::minutes(10))
        .count();
    assert!(early > 50);
    assert_eq!(read_blocks(&lines).unwrap().left_out.burn_in, early);
    let all = Blocks::from_log(&lines, TimeDelta::zero()).unwrap();
    assert_eq!(all.left_out.burn_in, 0);
}

#[test]
fn a_block_with_an_open_request_is_left_out_with_its_partner() {
    let mut lines = lines();
    for line in block(&mut lines).take(1) {
        (line.end, line.wait_s) = (RequestEnd::Open, None);
    }
    let blocks = read_blocks(&lines).unwrap();
    assert_eq!(blocks.pairs.len(), 24);
    let left_out = blocks.left_out;
    assert_eq!((left_out.unfinished, left_out.alone), (1, 1));
}

#[test]
fn the_last_line_about_a_request_counts() {
    let mut lines = lines();
    let newer = lines.clone();
    for line in &mut lines {
        (line.end, line.wait_s) = (RequestEnd::Open, None);
    }
    assert!(matches!(
        read_blocks(&lines),
        Err(InvalidLog::TooFew { pairs: 0, .. })
    ));
    lines.extend(newer.clone());
    assert_eq!(read_blocks(&lines), read_blocks(&newer));
}

#[test]
fn the_error_for_too_few_pairs_says_how_many_are_needed() {
    let few: Vec<LogLine> = lines()
        .into_iter()
        .filter(|line| line.period < 340_006)
        .collect();
    let refusal = read_blocks(&few).unwrap_err();
    assert!(matches!(refusal, InvalidLog::TooFew { pairs: 15, .. }));
    let message = refusal.to_string();
    assert!(
        message.starts_with("the log has 15 pairs of blocks, but 20 are needed"),
        "{message}"
    );
}

#[test]
fn a_log_that_is_not_of_one_experiment_is_refused() {
    assert_eq!(read_blocks(&[]), Err(InvalidLog::NoExperiment));
    let mut lines = lines();
    lines[7].experiment = "another".to_owned();
    let several = ["another", "made-up"].map(str::to_owned).to_vec();
    assert_eq!(read_blocks(&lines), Err(InvalidLog::Several(several)));
}

#[test]
fn an_arm_that_changed_its_policy_is_refused() {
    let mut lines = lines();
    let arm = lines[7].arm;
    lines[7].policy = "other".to_owned();
    let policies = ["any", "other"].map(str::to_owned).to_vec();
    assert_eq!(
        read_blocks(&lines),
        Err(InvalidLog::PolicyChanged { arm, policies })
    );
}

#[test]
fn arms_that_do_not_alternate_are_refused() {
    let mut both_in_one = lines();
    for line in block(&mut both_in_one).take(1) {
        line.arm = line.arm.other();
    }
    assert!(matches!(
        read_blocks(&both_in_one),
        Err(InvalidLog::NotSwitched { .. })
    ));
    let mut same_in_both = lines();
    for line in block(&mut same_in_both) {
        line.arm = line.arm.other();
    }
    let refusal = read_blocks(&same_in_both).unwrap_err().to_string();
    assert!(refusal.contains("did not alternate"), "{refusal}");
}
