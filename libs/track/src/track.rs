//! Turns the positions of a phone into the track of its car.

use hexcab_types::Point;

use crate::{Fix, Gap, Line, Quality, distance, freezes, gaps, jumps, smoother};

/// Where the car was, as far as all positions together tell.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct TrackPoint {
    pub point: Point,
    /// Milliseconds since 1970.
    pub recorded_ms: i64,
    /// The standard deviation of `point` along one axis, in metres.
    pub deviation_m: f64,
    pub quality: Quality,
}

impl From<Fix> for TrackPoint {
    /// Takes a position as it is.
    fn from(fix: Fix) -> Self {
        Self {
            point: fix.point,
            recorded_ms: fix.recorded_ms,
            deviation_m: 0.0,
            quality: fix.quality,
        }
    }
}

#[derive(Debug, Clone, Default, PartialEq)]
pub struct Track {
    /// One for each position that is believed, in the order of time.
    pub points: Vec<TrackPoint>,
    /// The driven distance, with a straight line across each gap.
    pub distance_m: f64,
    /// In the order of time.
    pub gaps: Vec<Gap>,
    /// The points at which the car had moved.
    moves: Vec<Point>,
    breaks_m: f64,
}

impl Track {
    /// Filters positions. They can come in any order, and more than once.
    pub fn new(fixes: impl IntoIterator<Item = Fix>) -> Self {
        let mut fixes: Vec<Fix> = fixes
            .into_iter()
            .filter(|fix| fix.quality.is_usable())
            .collect();
        fixes.sort_by_key(|fix| fix.recorded_ms);
        fixes.dedup_by_key(|fix| fix.recorded_ms);
        let mut track = Self::default();
        for stretch in jumps::drivable_stretches(&freezes::thaw(&fixes)) {
            if let Some(last) = track.points.last() {
                track.breaks_m += last.point.distance_m(stretch[0].point);
            }
            let points = smoother::smooth(stretch);
            let (distance_m, moves) = distance::measure(&points);
            track.distance_m += distance_m;
            track.moves.extend(moves.iter().map(|it| it.point));
            track.gaps.extend(gaps::find(&points));
            track.points.extend(points);
        }
        track
    }

    /// The length of the impossible steps at which both sides are believed. They add no distance.
    pub const fn breaks_m(&self) -> f64 {
        self.breaks_m
    }

    /// The route to draw.
    pub fn line(&self) -> Line {
        Line::new(&self.moves)
    }
}
