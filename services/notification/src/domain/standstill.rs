//! Finds in a car's positions since when it has stood.

use chrono::TimeDelta;
use hexcab_track::Fix;
use hexcab_types::{Point, Timestamp};

/// A position from a radio mast stays the same while the car drives.
const ACCURATE_M: u16 = 50;
/// Accurate positions of a parked car stay within this distance of each other.
const SAME_PLACE_M: f64 = 100.0;
/// After a longer silence, the car can be anywhere.
const SILENCE_MAX: TimeDelta = TimeDelta::seconds(60);

#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Standstill {
    pub position: Point,
    pub since: Timestamp,
    /// Whether the car was elsewhere after the acceptance, or may have been.
    pub has_set_out: bool,
}

impl Standstill {
    /// `None` without a current, accurate position. A moving car has stood for some seconds.
    pub fn find(
        fixes: impl IntoIterator<Item = Fix>,
        accepted_at: Timestamp,
        now: Timestamp,
    ) -> Option<Self> {
        let mut fixes: Vec<Fix> = fixes
            .into_iter()
            .filter(|fix| fix.quality.accuracy_m <= ACCURATE_M)
            .collect();
        fixes.sort_by_key(|fix| fix.recorded_ms);
        let newest = fixes
            .last()
            .filter(|fix| fix.recorded_ms >= (now - SILENCE_MAX).timestamp_millis())?;
        let elsewhere = fixes
            .iter()
            .rposition(|fix| fix.point.distance_m(newest.point) > SAME_PLACE_M);
        let since =
            Timestamp::from_timestamp_millis(fixes[elsewhere.map_or(0, |at| at + 1)].recorded_ms)?;
        Some(Self {
            position: newest.point,
            since,
            has_set_out: elsewhere.is_some() || since - accepted_at > SILENCE_MAX,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_car_that_was_seen_in_one_place_all_along_has_not_set_out() {
        let at = |second| Timestamp::from_timestamp(second, 0).unwrap();
        for (what, track, expected) in [
            ("parked", [(5, 0), (100, 40), (195, -20)], Some((5, false))),
            (
                "a red light",
                [(5, 0), (60, 400), (195, 400)],
                Some((60, true)),
            ),
            ("in a dead spot", [(5, 0), (10, 0), (100, 0)], None),
            (
                "after a dead spot",
                [(90, 0), (100, 0), (195, 0)],
                Some((90, true)),
            ),
        ] {
            let fixes = track.map(|(second, north_m)| Fix {
                point: Point::from_degrees(50.0 + f64::from(north_m) / 111_000.0, 8.0).unwrap(),
                recorded_ms: second * 1_000,
                quality: hexcab_track::Quality::default(),
            });
            let found = Standstill::find(fixes, at(0), at(200));
            assert_eq!(
                found.map(|it| (it.since.timestamp(), it.has_set_out)),
                expected,
                "{what}"
            );
        }
    }
}
