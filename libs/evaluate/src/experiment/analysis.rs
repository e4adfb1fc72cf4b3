//! Compares the two arms of an experiment.
//!
//! - **Statistics** use all requests of an arm together. Shares refer to all requests, and waiting
//!   times to riders who were picked up.
//! - **Intervals** come from resampling the pairs of blocks with replacement (bootstrap). An
//!   interval contains 95 % of the samples and is widened slightly to correct for a small number of
//!   pairs. Both blocks of a pair are always drawn together, because conditions in one hour and
//!   part of the city are similar to those in the next hour.
//! - **p-values** come from a randomisation test. The order of the arms in each pair was random, so
//!   it is randomised again many times. The p-value is the share of random orders that give at
//!   least the observed difference. The test assumes nothing but the random order.
//!
//! Requests are never resampled individually, because requests of the same block depend on each
//! other. The same seed always gives the same result. The analysis does not correct for six
//! comparisons at once, so choose the most important statistic before the experiment. It also does
//! not correct for effects of one arm on the other.

use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use serde::Serialize;

use super::blocks::{Blocks, LeftOut};
use crate::compare::Difference;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AnalysisSettings {
    pub bootstrap_samples: usize,
    /// The number of random orders for the p-values.
    pub permutations: usize,
    /// The seed for both.
    pub seed: u64,
}

impl Default for AnalysisSettings {
    fn default() -> Self {
        Self {
            bootstrap_samples: 2_000,
            permutations: 4_999,
            seed: 1,
        }
    }
}

/// The statistics of an arm. A value is NaN if there is nothing to measure.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct Figures {
    pub served_share: f64,
    /// The mean time from request to pickup, in seconds.
    pub wait_mean_s: f64,
    /// The median time from request to pickup, in seconds.
    pub wait_median_s: f64,
    /// The 95th percentile of the time from request to pickup, in seconds.
    pub wait_p95_s: f64,
    /// The share of all requests with a pickup within five minutes.
    pub within_5_min_share: f64,
    /// The share of all requests with a pickup within eight minutes.
    pub within_8_min_share: f64,
}

pub const FIGURES: usize = 6;

impl Figures {
    /// All values, in the order in which they are declared.
    pub const fn all(&self) -> [f64; FIGURES] {
        [
            self.served_share,
            self.wait_mean_s,
            self.wait_median_s,
            self.wait_p95_s,
            self.within_5_min_share,
            self.within_8_min_share,
        ]
    }
}

#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct ArmFigures {
    pub policy: String,
    pub requests: usize,
    pub figures: Figures,
}

/// The difference between the arms for one statistic: B minus A.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct Compared {
    pub difference: Difference,
    /// The probability of at least this difference if both arms had the same effect.
    pub p_value: f64,
}

#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Analysis {
    pub experiment: String,
    pub arms: [ArmFigures; 2],
    /// The differences (B minus A), in the order of [`Figures::all`].
    pub compared: [Compared; FIGURES],
    pub pairs: usize,
    pub groups: usize,
    pub periods: usize,
    /// The requests and blocks that were left out.
    pub left_out: LeftOut,
}

/// Compares the two arms.
pub fn analyse(blocks: &Blocks, settings: AnalysisSettings) -> Analysis {
    let sample = Sample::new(blocks);
    let pairs = blocks.pairs.len();
    let once = vec![1; pairs];
    let not_swapped = vec![false; pairs];
    let [a, b] = sample.figures(&once, &not_swapped);
    let observed = differences(&a, &b);
    let mut random = ChaCha8Rng::seed_from_u64(settings.seed);
    let resampled = (0..settings.bootstrap_samples).map(|_| {
        let mut weights = vec![0; pairs];
        for _ in 0..pairs {
            weights[random.random_range(0..pairs)] += 1;
        }
        let [a, b] = sample.figures(&weights, &not_swapped);
        differences(&a, &b)
    });
    let resampled: Vec<_> = resampled.collect();
    let permuted: Vec<_> = (0..settings.permutations)
        .map(|_| {
            let swapped: Vec<bool> = (0..pairs).map(|_| random.random_bool(0.5)).collect();
            let [a, b] = sample.figures(&once, &swapped);
            differences(&a, &b)
        })
        .collect();
    let compared = |at: usize| Compared {
        difference: interval(
            observed[at],
            pairs,
            resampled.iter().map(|differences| differences[at]),
        ),
        p_value: p_value(
            observed[at],
            permuted.iter().map(|differences| differences[at]),
        ),
    };
    let requests = |arm: usize| blocks.pairs.iter().map(|pair| pair[arm].requests).sum();
    let arm = |at: usize, figures| ArmFigures {
        policy: blocks.policies[at].clone(),
        requests: requests(at),
        figures,
    };
    Analysis {
        experiment: blocks.experiment.clone(),
        arms: [arm(0, a), arm(1, b)],
        compared: std::array::from_fn(compared),
        pairs,
        groups: blocks.groups,
        periods: blocks.periods,
        left_out: blocks.left_out,
    }
}

fn differences(a: &Figures, b: &Figures) -> [f64; FIGURES] {
    let a = a.all();
    let b = b.all();
    std::array::from_fn(|at| b[at] - a[at])
}

/// Samples in which nobody was picked up have no waiting times and are left out.
fn interval(observed: f64, pairs: usize, resampled: impl Iterator<Item = f64>) -> Difference {
    let mut resampled: Vec<f64> = resampled.filter(|it| it.is_finite()).collect();
    resampled.sort_by(f64::total_cmp);
    let at = |share: f64| {
        resampled
            .get((resampled.len() as f64 * share) as usize)
            .copied()
    };
    let widened =
        |end: Option<f64>| observed + (end.unwrap_or(f64::NAN) - observed) * widening(pairs);
    Difference {
        mean: observed,
        low: widened(at(0.025)),
        high: widened(at(0.975)),
    }
}

/// The factor by which an interval from this number of pairs is widened. It combines Student's t
/// instead of the normal distribution with n - 1 instead of n. It is 1.10 for 20 pairs and 1.02 for
/// 100.
fn widening(pairs: usize) -> f64 {
    /// 95 % of a normal distribution are within this number of standard deviations.
    const Z: f64 = 1.959_964;
    let pairs = (pairs as f64).max(2.0);
    let free = pairs - 1.0;
    // The expansion of t by Cornish and Fisher. Its error is below 0.002 from ten degrees of
    // freedom.
    let t = Z
        + (Z.powi(3) + Z) / (4.0 * free)
        + (5.0 * Z.powi(5) + 16.0 * Z.powi(3) + 3.0 * Z) / (96.0 * free * free);
    t / Z * (pairs / free).sqrt()
}

/// The observed order counts as one of the random orders, so the result is never 0.
fn p_value(observed: f64, permuted: impl Iterator<Item = f64>) -> f64 {
    // Adding the same numbers in another order may change the last digit.
    let as_large = |it: &f64| it.abs() >= observed.abs() - 1e-9 || !it.is_finite();
    let mut all = 1.0;
    let mut large = 1.0;
    for it in permuted {
        all += 1.0;
        large += f64::from(u8::from(as_large(&it)));
    }
    if observed.is_finite() {
        large / all
    } else {
        1.0
    }
}

#[derive(Clone, Copy, Default)]
struct BlockSums {
    requests: f64,
    served: f64,
    wait_s: f64,
    within_5_min: f64,
    within_8_min: f64,
}

/// The waiting time of a rider, with the rider's pair and arm.
struct Wait {
    wait_s: f64,
    pair: usize,
    arm: usize,
}

/// The pairs in a form that can be summed quickly many times.
struct Sample {
    sums: Vec<[BlockSums; 2]>,
    /// The waiting times, shortest first.
    waits: Vec<Wait>,
}

impl Sample {
    fn new(blocks: &Blocks) -> Self {
        let sums = blocks.pairs.iter().map(|pair| {
            pair.each_ref().map(|block| {
                let within = |limit_s: f64| {
                    block
                        .waits_s
                        .iter()
                        .filter(|wait_s| **wait_s <= limit_s)
                        .count() as f64
                };
                BlockSums {
                    requests: block.requests as f64,
                    served: block.waits_s.len() as f64,
                    wait_s: block.waits_s.iter().sum(),
                    within_5_min: within(300.0),
                    within_8_min: within(480.0),
                }
            })
        });
        let waits = blocks.pairs.iter().enumerate().flat_map(|(at, pair)| {
            pair.iter().enumerate().flat_map(move |(arm, block)| {
                block.waits_s.iter().map(move |&wait_s| Wait {
                    wait_s,
                    pair: at,
                    arm,
                })
            })
        });
        let mut waits: Vec<Wait> = waits.collect();
        waits.sort_by(|one, other| one.wait_s.total_cmp(&other.wait_s));
        Self {
            sums: sums.collect(),
            waits,
        }
    }

    /// The statistics of both arms. `weights` says how often each pair counts, and `swapped` in
    /// which pairs the arms are exchanged.
    fn figures(&self, weights: &[u32], swapped: &[bool]) -> [Figures; 2] {
        let mut all = [BlockSums::default(); 2];
        for ((pair, &weight), &swapped) in self.sums.iter().zip(weights).zip(swapped) {
            for (arm, block) in pair.iter().enumerate() {
                let sum = &mut all[arm ^ usize::from(swapped)];
                let weight = f64::from(weight);
                sum.requests += weight * block.requests;
                sum.served += weight * block.served;
                sum.wait_s += weight * block.wait_s;
                sum.within_5_min += weight * block.within_5_min;
                sum.within_8_min += weight * block.within_8_min;
            }
        }
        let quantiles = self.quantiles(weights, swapped, all.map(|sum| sum.served));
        std::array::from_fn(|arm| {
            let sum = all[arm];
            let [wait_median_s, wait_p95_s] = quantiles[arm];
            Figures {
                served_share: sum.served / sum.requests,
                wait_mean_s: sum.wait_s / sum.served,
                wait_median_s,
                wait_p95_s,
                within_5_min_share: sum.within_5_min / sum.requests,
                within_8_min_share: sum.within_8_min / sum.requests,
            }
        })
    }

    /// The median and the 95th percentile of both arms, defined as in [`measure`](crate::measure).
    fn quantiles(&self, weights: &[u32], swapped: &[bool], served: [f64; 2]) -> [[f64; 2]; 2] {
        let places = served.map(|served| [0.5, 0.95].map(|share| (served * share).floor()));
        let mut passed = [0.0; 2];
        let mut found = [[f64::NAN; 2]; 2];
        for wait in &self.waits {
            let weight = weights[wait.pair];
            if weight == 0 {
                continue;
            }
            let arm = wait.arm ^ usize::from(swapped[wait.pair]);
            passed[arm] += f64::from(weight);
            for (place, found) in places[arm].iter().zip(&mut found[arm]) {
                if found.is_nan() && passed[arm] > *place {
                    *found = wait.wait_s;
                }
            }
        }
        found
    }
}

#[cfg(test)]
mod tests;
