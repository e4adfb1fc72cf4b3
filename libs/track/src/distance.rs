//! Measures the length of a smoothed stretch.
//!
//! Positions alone have two errors: scatter adds distance, most of all while the car stands, and
//! smoothing cuts corners. A phone's speed comes from the Doppler shift and has neither. So the
//! speeds count where there are some, as far as the positions confirm them.
//!
//! The factors are fitted to the generated drives of `tests/it`.

use crate::TrackPoint;

/// A step is a move and no scatter if it has this many metres, stated accuracies and standard
/// deviations.
const MOVE_MIN_M: f64 = 15.0;
const MOVE_ACCURACIES: f64 = 1.5;
const MOVE_DEVIATIONS: f64 = 5.0;
/// A car stands if it is within two such steps this long before and after a position.
const STANDING_MS: i64 = 25_000;
/// The straight steps around a corner miss about this share of what they add to the direct line.
const CORNER_SHARE: f64 = 0.5;
/// A corner between long steps is sharp, so this much of it counts at most, or one step. Metres.
const CORNER_M: f64 = 30.0;
/// Speeds that are further apart miss too many stops and starts.
const SPEED_STEP_MAX_MS: i64 = 10_000;
/// Phones that stand still report speeds up to this, in metres per second.
const STANDING_M_S: f64 = 0.7;

/// The length in metres, and the positions at which the car had moved.
pub fn measure(points: &[TrackPoint]) -> (f64, Vec<TrackPoint>) {
    let moves = thin(points, |point| {
        let standing_m = 2.0 * move_m(point);
        if stays_within(points, point, standing_m) {
            standing_m
        } else {
            move_m(point)
        }
    });
    let by_positions_m = length_m(&moves) + moves.windows(3).map(cut_corner_m).sum::<f64>();
    let distance_m = by_speeds_m(points, by_positions_m).unwrap_or(by_positions_m);
    (distance_m, moves)
}

fn move_m(point: &TrackPoint) -> f64 {
    let stated_m = MOVE_ACCURACIES * f64::from(point.quality.accuracy_m);
    MOVE_MIN_M
        .max(stated_m)
        .max(MOVE_DEVIATIONS * point.deviation_m)
}

fn stays_within(points: &[TrackPoint], point: &TrackPoint, radius_m: f64) -> bool {
    let from = points.partition_point(|it| it.recorded_ms < point.recorded_ms - STANDING_MS);
    let until = points.partition_point(|it| it.recorded_ms <= point.recorded_ms + STANDING_MS);
    [from, until - 1]
        .into_iter()
        .all(|at| points[at].point.distance_m(point.point) < radius_m)
}

/// The first position, each that is `step_m` from the last one taken, and the end of a drive.
fn thin(points: &[TrackPoint], step_m: impl Fn(&TrackPoint) -> f64) -> Vec<TrackPoint> {
    let mut taken = points.to_vec();
    taken.dedup_by(|next, last| last.point.distance_m(next.point) < step_m(next));
    if taken.len() > 1 && taken.last() != points.last() {
        taken.extend(points.last());
    }
    taken
}

fn length_m(points: &[TrackPoint]) -> f64 {
    points
        .windows(2)
        .map(|step| step[0].point.distance_m(step[1].point))
        .sum()
}

fn cut_corner_m(bend: &[TrackPoint]) -> f64 {
    let added_m = length_m(bend) - bend[0].point.distance_m(bend[2].point);
    CORNER_SHARE * added_m.min(move_m(&bend[1]).max(CORNER_M))
}

/// `None` if most steps have no speed, or if the car has come further than its speeds say. Speeds
/// that are too high add at most what the positions can have missed.
fn by_speeds_m(points: &[TrackPoint], by_positions_m: f64) -> Option<f64> {
    let mut distance_m = 0.0;
    let mut with_speed = 0;
    for step in points.windows(2) {
        let driven_m = driven_m(&step[0], &step[1]);
        with_speed += usize::from(driven_m.is_some());
        distance_m += driven_m.unwrap_or_else(|| length_m(step));
    }
    if 2 * with_speed < points.len() {
        return None;
    }
    // No scatter makes steps of this length.
    let least_m = 0.95 * length_m(&thin(points, |point| 3.0 * move_m(point)));
    // From 7 % more for a good phone to 25 % for one with a scatter of 50 m.
    let step_m = points.iter().map(move_m).sum::<f64>() / points.len() as f64;
    let most_m = by_positions_m * (1.04 + step_m / 450.0);
    (distance_m >= least_m).then_some(distance_m.min(most_m))
}

fn driven_m(from: &TrackPoint, to: &TrackPoint) -> Option<f64> {
    let step_ms = to.recorded_ms - from.recorded_ms;
    let mean_m_s = f64::midpoint(speed_m_s(from)?, speed_m_s(to)?);
    (step_ms <= SPEED_STEP_MAX_MS).then_some(mean_m_s * step_ms as f64 / 1_000.0)
}

fn speed_m_s(point: &TrackPoint) -> Option<f64> {
    let speed_m_s = f64::from(point.quality.speed_cm_s?) / 100.0;
    Some(if speed_m_s < STANDING_M_S {
        0.0
    } else {
        speed_m_s
    })
}
