//! Groups the lines of a log into pairs of blocks. A block has the requests of a cell group in one
//! period. Its partner is the same group in the other period of the pair, which has the other arm.
//!
//! These are left out:
//! - requests in the first minutes of a period, because drivers are still where the previous arm
//!   left them
//! - blocks with a request that has not ended yet, because slow requests would be missing in them
//! - blocks whose partner has no request or was left out
//!
//! Every pair has requests of both arms. Whether a block is left out depends on the arm only
//! through the duration of its requests. A log is refused if it has several experiments or does not
//! alternate.

use std::collections::{BTreeMap, BTreeSet};

use chrono::TimeDelta;
use hexcab_matching::{Arm, switchback::pair};
use hexcab_types::Cell;
use serde::Serialize;

use super::log::{LogLine, RequestEnd};

/// The minimum number of pairs of blocks. With fewer pairs the intervals are too short.
pub const PAIRS_WANTED: usize = 20;

/// A log that cannot be analysed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidLog {
    #[error("the log has no line that can be read; write it with `hexcab log`")]
    NoExperiment,
    /// The log has more than one experiment.
    #[error(
        "the log has several experiments: {}; write one of them with `hexcab log --experiment ID`",
        .0.join(", ")
    )]
    Several(Vec<String>),
    /// An arm changed its policy, but the experiment kept its id.
    #[error("arm {arm} had several policies: {}; use a new experiment id when you change a policy", policies.join(", "))]
    PolicyChanged { arm: Arm, policies: Vec<String> },
    /// A block has both arms, or both blocks of a pair have the same arm.
    #[error(
        "cell group {group} did not alternate: it had arm {arm} in both of the periods {} and {}, or both arms in one of them; check that all lines are from one city and experiment",
        pair * 2,
        pair * 2 + 1
    )]
    NotSwitched { group: Cell, pair: i64, arm: Arm },
    #[error(
        "the log has {pairs} pairs of blocks, but {PAIRS_WANTED} are needed; run the experiment longer (a pair is a cell group in two periods, \
         one of each arm); {left_out}"
    )]
    TooFew { pairs: usize, left_out: LeftOut },
}

/// The requests and blocks that are not compared.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct LeftOut {
    /// Requests in the first minutes of a period.
    pub burn_in: usize,
    /// Blocks with a request that has not ended yet.
    pub unfinished: usize,
    /// Blocks without a partner.
    pub alone: usize,
}

impl std::fmt::Display for LeftOut {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "left out: {} requests in the first minutes of a period, {} blocks with a request that is still open, {} blocks \
             without a partner",
            self.burn_in, self.unfinished, self.alone
        )
    }
}

#[derive(Debug, Clone, Default, PartialEq)]
pub struct Block {
    pub requests: usize,
    /// The waiting times of riders who were picked up, in seconds.
    pub waits_s: Vec<f64>,
}

/// The pairs of blocks that can be compared.
#[derive(Debug, Clone, PartialEq)]
pub struct Blocks {
    pub experiment: String,
    pub policies: [String; 2],
    /// The blocks of arm A and arm B, one pair for each cell group and pair of periods.
    pub pairs: Vec<[Block; 2]>,
    pub groups: usize,
    pub periods: usize,
    pub left_out: LeftOut,
}

impl Blocks {
    /// Groups the lines of one experiment. If two lines are about the same request, the later one
    /// counts.
    ///
    /// # Errors
    /// Fails if the lines are not from one switchback experiment, or if there are too few.
    pub fn from_log(lines: &[LogLine], burn_in: TimeDelta) -> Result<Self, InvalidLog> {
        let (experiment, policies) = experiment(lines)?;
        let mut left_out = LeftOut::default();
        let mut blocks: BTreeMap<GroupAndPeriod, CollectedBlock> = BTreeMap::new();
        for line in newest(lines) {
            let block = blocks.entry((line.group, line.period)).or_default();
            block.arms.insert(line.arm);
            block.open |= line.end == RequestEnd::Open;
            if line.asked_at - line.period_start < burn_in {
                left_out.burn_in += 1;
                continue;
            }
            block.block.requests += 1;
            block.block.waits_s.extend(line.wait_s);
        }
        let mut all: BTreeMap<GroupAndPeriod, Vec<(i64, CollectedBlock)>> = BTreeMap::new();
        for ((group, period), block) in blocks {
            let both = all.entry((group, pair(period))).or_default();
            both.push((period, block));
        }
        let mut pairs = Vec::new();
        let mut groups = BTreeSet::new();
        let mut periods = BTreeSet::new();
        for ((group, pair), both) in all {
            check_alternates(group, pair, &both)?;
            left_out.unfinished += both.iter().filter(|(_, it)| it.open).count();
            let fit = |(_, it): &&(i64, CollectedBlock)| !it.open && it.block.requests > 0;
            let fit: Vec<_> = both.iter().filter(fit).collect();
            let [first, second] = fit.as_slice() else {
                left_out.alone += fit.len();
                continue;
            };
            groups.insert(group);
            periods.extend([first.0, second.0]);
            let first = &first.1;
            let second = &second.1;
            let is_a_first = first.arms.contains(&Arm::A);
            let (a, b) = if is_a_first {
                (first, second)
            } else {
                (second, first)
            };
            pairs.push([a.block.clone(), b.block.clone()]);
        }
        if pairs.len() < PAIRS_WANTED {
            return Err(InvalidLog::TooFew {
                pairs: pairs.len(),
                left_out,
            });
        }
        Ok(Self {
            experiment,
            policies,
            pairs,
            groups: groups.len(),
            periods: periods.len(),
            left_out,
        })
    }
}

/// A cell group, and the number of a period or of a pair.
type GroupAndPeriod = (Cell, i64);

#[derive(Default)]
struct CollectedBlock {
    arms: BTreeSet<Arm>,
    open: bool,
    block: Block,
}

fn experiment(lines: &[LogLine]) -> Result<(String, [String; 2]), InvalidLog> {
    let ids: BTreeSet<&str> = lines.iter().map(|line| line.experiment.as_str()).collect();
    let mut ids: Vec<String> = ids.into_iter().map(str::to_owned).collect();
    let id = match (ids.pop(), ids.is_empty()) {
        (None, _) => return Err(InvalidLog::NoExperiment),
        (Some(id), true) => id,
        (Some(last), false) => {
            ids.push(last);
            return Err(InvalidLog::Several(ids));
        }
    };
    let policy = |arm: Arm| {
        let names: BTreeSet<&str> = lines
            .iter()
            .filter(|line| line.arm == arm)
            .map(|line| line.policy.as_str())
            .collect();
        if names.len() > 1 {
            let policies = names.into_iter().map(str::to_owned).collect();
            return Err(InvalidLog::PolicyChanged { arm, policies });
        }
        Ok(names.into_iter().next().unwrap_or_default().to_owned())
    };
    Ok((id, [policy(Arm::A)?, policy(Arm::B)?]))
}

/// The last line of each request.
fn newest(lines: &[LogLine]) -> impl Iterator<Item = &LogLine> {
    let last: BTreeMap<&str, usize> = lines
        .iter()
        .enumerate()
        .map(|(at, line)| (line.trip.as_str(), at))
        .collect();
    let is_last = move |(at, line): &(usize, &LogLine)| last.get(line.trip.as_str()) == Some(at);
    lines
        .iter()
        .enumerate()
        .filter(is_last)
        .map(|(_, line)| line)
}

fn check_alternates(
    group: Cell,
    pair: i64,
    both: &[(i64, CollectedBlock)],
) -> Result<(), InvalidLog> {
    let arms: Vec<Arm> = both
        .iter()
        .flat_map(|(_, it)| it.arms.iter().copied())
        .collect();
    match arms.as_slice() {
        [] | [_] => Ok(()),
        [one, other] if one != other && both.len() == 2 => Ok(()),
        [arm, ..] => Err(InvalidLog::NotSwitched {
            group,
            pair,
            arm: *arm,
        }),
    }
}

#[cfg(test)]
mod tests;
