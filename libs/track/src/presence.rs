//! Measures how long a car was at a place.

use std::ops::Range;

use hexcab_types::Point;

use crate::{Track, TrackPoint};

/// A position says where the car is until the next one, but for at most this long. Trackers report
/// once a minute. Milliseconds.
const VALID_MS: i64 = 90_000;

/// Where a car was during some time. The rest of the time has no positions.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Presence {
    pub there_ms: i64,
    pub away_ms: i64,
}

impl Track {
    /// For how long the car was within `radius_m` of a place, and for how long it was not.
    pub fn presence(&self, place: Point, radius_m: f64, during_ms: Range<i64>) -> Presence {
        let mut presence = Presence::default();
        for (at, point) in self.points.iter().enumerate() {
            let next_ms = self
                .points
                .get(at + 1)
                .map_or(i64::MAX, |it| it.recorded_ms);
            let until_ms = next_ms.min(point.recorded_ms + VALID_MS).min(during_ms.end);
            let valid_ms = (until_ms - point.recorded_ms.max(during_ms.start)).max(0);
            if point.is_near(place, radius_m) {
                presence.there_ms += valid_ms;
            } else {
                presence.away_ms += valid_ms;
            }
        }
        presence
    }

    /// The newest position, if it still says where the car is.
    pub fn current(&self, now_ms: i64) -> Option<&TrackPoint> {
        let last = self.points.last();
        last.filter(|last| now_ms - last.recorded_ms <= VALID_MS)
    }
}

impl TrackPoint {
    /// Whether the car can be within `radius_m` of a place, given the stated accuracy.
    pub fn is_near(&self, place: Point, radius_m: f64) -> bool {
        self.point.distance_m(place) <= radius_m + f64::from(self.quality.accuracy_m)
    }
}
