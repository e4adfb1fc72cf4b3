//! Drops positions that no car can have reached.
//!
//! A single step does not tell which of its two ends is wrong. So the positions are cut into runs
//! at each impossible step, and the runs are kept that together have the most positions. A run is
//! kept or dropped as a whole: if its ends could be trimmed, any long jump would become drivable.

use std::ops::Range;

use crate::Fix;

/// 200 km/h, in metres per second.
const SPEED_MAX_M_S: f64 = 55.0;
/// Within a track, a step can be this much faster than the steps around it, in metres per second,
/// and a long one faster still, by this for each second.
const FASTER_M_S: f64 = 12.0;
const ACCELERATION_M_S2: f64 = 0.6;
/// How many steps on each side give the speed around a position.
const STEPS_AROUND: usize = 5;
/// The error of two positions whose phone states no accuracy, in metres.
const ERROR_MIN_M: f64 = 100.0;
/// Runs also end at a longer silence, because the first position after one is often wrong.
const SILENCE_MS: i64 = 20_000;
/// An impossible step stays in the track if dropping it would cost more positions than this, or
/// than one for each [`BREAK_M`]. It then separates two stretches, and adds no distance.
const BREAK_COST_MAX: usize = 60;
const BREAK_M: f64 = 50.0;
/// At most this many runs in a row are dropped.
const SKIPPED_RUNS_MAX: usize = 64;

/// Whether a car can have been at both positions.
pub fn can_drive(from: &Fix, to: &Fix) -> bool {
    is_within(from, to, SPEED_MAX_M_S)
}

fn is_within(from: &Fix, to: &Fix, speed_m_s: f64) -> bool {
    /// The length of 10⁻⁷ degrees of latitude. Those of longitude are no longer.
    const E7_M: f64 = 0.011_12;
    let stated_m = f64::from(from.quality.accuracy_m) + f64::from(to.quality.accuracy_m);
    let reach_m = speed_m_s * to.seconds_since(from).abs() + ERROR_MIN_M.max(1.3 * stated_m);
    // Location calls this for every ping, and an upper bound without trigonometry decides most.
    let north_e7 = from.point.lat_e7().abs_diff(to.point.lat_e7());
    let east_e7 = from.point.lon_e7().abs_diff(to.point.lon_e7());
    (f64::from(north_e7) + f64::from(east_e7)) * E7_M <= reach_m
        || from.point.distance_m(to.point) <= reach_m
}

/// Whether the car of this track can have been at two of its positions.
pub(crate) fn follows(fixes: &[Fix], from: usize, to: usize) -> bool {
    let gained_m_s = FASTER_M_S + ACCELERATION_M_S2 * fixes[to].seconds_since(&fixes[from]);
    let is_within = |around_m_s: f64| {
        let speed_m_s = (around_m_s + gained_m_s).min(SPEED_MAX_M_S);
        is_within(&fixes[from], &fixes[to], speed_m_s)
    };
    is_within(0.0) || is_within(speed_around_m_s(fixes, from).max(speed_around_m_s(fixes, to)))
}

/// The median, which the two steps of a jump do not change.
pub fn speed_around_m_s(fixes: &[Fix], at: usize) -> f64 {
    let around = &fixes[at.saturating_sub(STEPS_AROUND)..fixes.len().min(at + STEPS_AROUND + 1)];
    let mut speeds_m_s: Vec<f64> = around
        .windows(2)
        .map(|step| step[0].point.distance_m(step[1].point) / step[1].seconds_since(&step[0]))
        .collect();
    speeds_m_s.sort_by(f64::total_cmp);
    speeds_m_s[(speeds_m_s.len() - 1) / 2]
}

/// The stretches in which a car can drive from each position to the next. Most tracks have one.
/// `fixes` are sorted by time, and no two have the same.
pub(crate) fn drivable_stretches(fixes: &[Fix]) -> Vec<Vec<Fix>> {
    best_runs(fixes, &runs(fixes))
        .chunk_by(|a, b| follows(fixes, a.end - 1, b.start))
        .map(|runs| runs.iter().cloned().flatten().map(|at| fixes[at]).collect())
        .collect()
}

fn runs(fixes: &[Fix]) -> Vec<Range<usize>> {
    let mut runs: Vec<Range<usize>> = Vec::new();
    for at in 0..fixes.len() {
        match runs.last_mut() {
            Some(run)
                if fixes[at].recorded_ms - fixes[at - 1].recorded_ms <= SILENCE_MS
                    && follows(fixes, at - 1, at) =>
            {
                run.end += 1;
            }
            Some(_) | None => runs.push(at..at + 1),
        }
    }
    runs
}

/// The best choice of runs that ends with some run.
#[derive(Clone, Copy)]
struct Chain {
    /// Its positions, less the cost of its breaks.
    score: usize,
    previous: Option<usize>,
}

fn best_runs(fixes: &[Fix], runs: &[Range<usize>]) -> Vec<Range<usize>> {
    let mut chains: Vec<Chain> = Vec::with_capacity(runs.len());
    for (at, run) in runs.iter().enumerate() {
        let mut best = Chain {
            score: 0,
            previous: None,
        };
        for before in (at.saturating_sub(SKIPPED_RUNS_MAX)..at).rev() {
            let mut score = chains[before].score;
            let last = runs[before].end - 1;
            if score > best.score && !follows(fixes, last, run.start) {
                let step_m = fixes[last].point.distance_m(fixes[run.start].point);
                score = score.saturating_sub(BREAK_COST_MAX.min((step_m / BREAK_M) as usize));
            }
            if score > best.score {
                let previous = Some(before);
                best = Chain { score, previous };
            }
        }
        best.score += run.len();
        chains.push(best);
    }
    // Of two equal chains the earlier one wins, so one more position does not replace the track.
    let last = (0..runs.len()).rev().max_by_key(|at| chains[*at].score);
    let mut chosen: Vec<Range<usize>> = std::iter::successors(last, |at| chains[*at].previous)
        .map(|at| runs[at].clone())
        .collect();
    chosen.reverse();
    chosen
}
