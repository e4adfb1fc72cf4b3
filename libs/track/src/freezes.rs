//! Drops frozen positions. Some phones repeat their last position with new times while they have no
//! fix. Without the repetitions, the freeze is a silence, across which the distance is estimated.

use crate::{Fix, jumps::follows};

/// A car that is back within this many positions has stood, and the step away was a jump.
const RETURN_POSITIONS: usize = 30;
const RETURN_M: f64 = 100.0;

/// `fixes` are sorted by time, and no two have the same.
pub(crate) fn thaw(fixes: &[Fix]) -> Vec<Fix> {
    let mut kept = Vec::with_capacity(fixes.len());
    let mut end = 0;
    for same in fixes.chunk_by(|a, b| a.point == b.point) {
        end += same.len();
        kept.push(same[0]);
        if same.len() > 1 && !goes_on_elsewhere(fixes, end) {
            kept.extend(same[1..].iter().filter(|fix| !fix.quality.is_driving()));
        }
    }
    kept
}

/// Whether the step to `next` is impossible, and the positions after it confirm the new place.
fn goes_on_elsewhere(fixes: &[Fix], next: usize) -> bool {
    next + 1 < fixes.len()
        && !follows(fixes, next - 1, next)
        && follows(fixes, next, next + 1)
        && fixes[next..]
            .iter()
            .take(RETURN_POSITIONS)
            .all(|fix| fix.point.distance_m(fixes[next - 1].point) > RETURN_M)
}

#[cfg(test)]
mod tests {
    use hexcab_types::Point;

    use crate::{Fix, Track};

    /// A position every 4 s of 400, at this many metres to the north.
    fn track(metres: impl Fn(i32) -> i32) -> Track {
        Track::new((0..=400).step_by(4).map(|second| {
            let lat = 37.75 + f64::from(metres(second)) / 111_195.0;
            Fix::new(
                Point::from_degrees(lat, -122.4).unwrap(),
                i64::from(second) * 1_000,
            )
        }))
    }

    #[test]
    fn a_freeze_is_a_silence() {
        for frozen in [0..120, 160..280, 260..392] {
            let track = track(|s| 15 * if frozen.contains(&s) { frozen.start } else { s });
            assert!((track.distance_m - 6_000.0).abs() < 60.0, "{frozen:?}");
            assert_eq!(track.gaps.iter().filter(|gap| gap.is_silence).count(), 1);
        }
    }

    #[test]
    fn a_jump_from_a_parked_car_is_no_freeze() {
        let track = track(|s| if (200..212).contains(&s) { 3_000 } else { 0 });
        assert!(track.distance_m < 1.0 && track.gaps.is_empty());
    }

    #[test]
    fn a_lasting_jump_is_a_break() {
        let track = track(|s| 15 * s + if s > 200 { 1_000 } else { 0 });
        assert!((track.breaks_m() - 1_060.0).abs() < 20.0);
    }
}
