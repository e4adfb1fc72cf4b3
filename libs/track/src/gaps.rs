//! Finds the parts of a track in which the route of the car is unknown.

use crate::TrackPoint;

/// A phone is silent after three of its usual intervals, within these limits. Milliseconds.
const SILENT_AFTER_MS: std::ops::RangeInclusive<i64> = 20_000..=180_000;
/// A car that is closer after a silence has stood, in metres, unless it may have driven somewhere
/// and back: the silence was long, or the car was in motion before and after it.
const STANDING_M: f64 = 100.0;
const ROUND_TRIP_MS: i64 = 300_000;
/// Longer steps can hide a detour even if the phone was not silent, in metres.
const STEP_MAX_M: f64 = 400.0;
/// A route counts at most this many times the straight line. A longer one often begins on the wrong
/// side of a divided road, which matters most across a short gap.
const DETOUR_MAX: f64 = 2.0;
const SHORT_DETOUR_MAX: f64 = 1.2;
const SHORT_M: f64 = 900.0;

/// A step of a track that may not have been straight. The track's distance has the straight line.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Gap {
    pub from: TrackPoint,
    pub to: TrackPoint,
    /// Whether positions are missing. Otherwise the phone always reports this seldom.
    pub is_silence: bool,
}

impl Gap {
    pub fn straight_m(&self) -> f64 {
        self.from.point.distance_m(self.to.point)
    }

    /// What a route of this length adds to the straight line.
    pub fn detour_m(&self, route_m: f64) -> f64 {
        let straight_m = self.straight_m();
        let factor = if straight_m < SHORT_M {
            SHORT_DETOUR_MAX
        } else {
            DETOUR_MAX
        };
        route_m.clamp(straight_m, straight_m * factor) - straight_m
    }

    pub const fn duration_ms(&self) -> i64 {
        self.to.recorded_ms - self.from.recorded_ms
    }
}

/// The gaps of a stretch, in the order of time.
pub(crate) fn find(points: &[TrackPoint]) -> Vec<Gap> {
    let silent_after_ms =
        (3 * usual_interval_ms(points)).clamp(*SILENT_AFTER_MS.start(), *SILENT_AFTER_MS.end());
    points
        .windows(2)
        .map(|step| Gap {
            from: step[0],
            to: step[1],
            is_silence: step[1].recorded_ms - step[0].recorded_ms > silent_after_ms,
        })
        .filter(|gap| {
            let least_m = if gap.is_silence {
                STANDING_M
            } else {
                STEP_MAX_M
            };
            let was_driving = gap.from.quality.is_driving() && gap.to.quality.is_driving();
            gap.duration_ms() >= ROUND_TRIP_MS
                || (gap.is_silence && was_driving)
                || gap.straight_m() > least_m
        })
        .collect()
}

/// 0 for a track that is too short to tell.
fn usual_interval_ms(points: &[TrackPoint]) -> i64 {
    let mut intervals_ms: Vec<i64> = points
        .windows(2)
        .map(|step| step[1].recorded_ms - step[0].recorded_ms)
        .collect();
    if intervals_ms.len() < 3 {
        return 0;
    }
    let middle = intervals_ms.len() / 2;
    *intervals_ms.select_nth_unstable(middle).1
}
