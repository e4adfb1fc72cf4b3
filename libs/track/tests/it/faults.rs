//! One fault of a phone at a time, on a straight street.

use hexcab_track::{Fix, LINE_MAX, Presence, Quality, Track};
use hexcab_types::Point;

use crate::drive::shifted;

fn at(east_m: f64, north_m: f64) -> Point {
    shifted(
        Point::from_degrees(37.77, -122.42).unwrap(),
        east_m,
        north_m,
    )
}

/// 4 km to the north at 10 m/s, with a position every 4 s.
fn drive() -> Vec<Fix> {
    (0..=100)
        .map(|step| Fix::new(at(0.0, f64::from(step) * 40.0), i64::from(step) * 4_000))
        .collect()
}

/// The distance of [`drive`] with a change to each of these positions, to the nearest 10 m.
fn distance_m(changed: impl IntoIterator<Item = usize>, change: impl Fn(&mut Fix)) -> f64 {
    let mut fixes = drive();
    for step in changed {
        change(&mut fixes[step]);
    }
    (Track::new(fixes).distance_m / 10.0).round() * 10.0
}

#[test]
fn a_jump_adds_no_distance_however_far_and_long_it_is() {
    for east_m in [90.0, 250.0, 1_000.0, 5_000.0, 900_000.0] {
        let jump = |fix: &mut Fix| fix.point = shifted(fix.point, east_m, 0.0);
        assert_eq!(distance_m([20, 50, 80], jump), 4_000.0, "{east_m} m");
        assert_eq!(
            distance_m([0, 100], jump),
            3_920.0,
            "{east_m} m at the ends"
        );
    }
    // In two minutes, the car could have driven to the wrong place and back.
    let stuck = |fix: &mut Fix| fix.point = at(2_000.0, 2_000.0);
    assert_eq!(distance_m(35..65, stuck), 4_000.0);
}

#[test]
fn a_step_that_no_car_can_drive_is_not_counted_even_if_both_sides_stay() {
    let moved = |fix: &mut Fix| fix.point = shifted(fix.point, 700.0, 0.0);
    assert_eq!(distance_m(50..=100, moved), 3_960.0);
}

#[test]
fn positions_of_a_radio_mast_and_faked_ones_are_left_out() {
    for quality in [Quality::new(2_000, 0, false), Quality::new(1, 0, true)] {
        let mut fixes = drive();
        for fix in &mut fixes[50..] {
            fix.quality = quality;
        }
        assert_eq!(Track::new(fixes).points.len(), 50, "{quality:?}");
    }
}

#[test]
fn wrong_speeds_are_limited_by_the_positions() {
    let with_speed = |speed_cm_s| {
        distance_m(0..=100, |fix| {
            fix.quality = Quality::new(5, speed_cm_s, false)
        })
    };
    assert_eq!(with_speed(0), 4_000.0);
    assert_eq!(with_speed(u32::MAX), 4_000.0);
    assert!(with_speed(3_000) <= 4_300.0, "{}", with_speed(3_000));
}

#[test]
fn a_silence_is_a_gap_unless_the_car_has_only_stood() {
    let gaps = |fixes: Vec<Fix>| -> Vec<(i64, bool)> {
        let gaps = Track::new(fixes).gaps;
        gaps.iter()
            .map(|gap| (gap.duration_ms(), gap.is_silence))
            .collect()
    };
    let mut tunnel = drive();
    tunnel.drain(40..60);
    assert_eq!(gaps(tunnel), [(84_000, true)]);
    let once_a_minute: Vec<Fix> = drive().into_iter().step_by(15).collect();
    assert_eq!(gaps(once_a_minute), [(60_000, false); 6]);
    for (waited_ms, expected) in [(100_000, vec![]), (600_000, vec![(604_000, true)])] {
        let mut waiting = drive();
        for fix in &mut waiting[50..] {
            fix.recorded_ms += waited_ms;
        }
        assert_eq!(gaps(waiting), expected);
    }
}

#[test]
fn a_position_says_where_the_car_is_for_a_limited_time() {
    let track = Track::new(drive());
    let presence = |north_m| track.presence(at(0.0, north_m), 110.0, 0..1_000_000);
    let passed = Presence {
        there_ms: 20_000,
        away_ms: 470_000,
    };
    assert_eq!(presence(2_000.0), passed);
    assert_eq!(presence(4_000.0).there_ms, 98_000);
    assert!(track.current(490_000).is_some() && track.current(490_001).is_none());
}

#[test]
fn a_line_has_the_corners_and_a_limited_length() {
    assert_eq!(Track::new(drive()).line().points.len(), 2);
    assert_eq!(Track::new([]).line().points, []);
    let spiral: Vec<Fix> = (0..4_000)
        .map(|step| {
            let (east, north) = (f64::from(step) / 16.0).sin_cos();
            let point = at(east * 300.0 + f64::from(step), north * 300.0);
            Fix::new(point, i64::from(step) * 4_000)
        })
        .collect();
    let line = Track::new(spiral).line();
    assert!((50..=LINE_MAX).contains(&line.points.len()), "{line:?}");
}

#[test]
fn a_drive_across_the_180th_meridian_has_its_length() {
    let fixes = (0..100).map(|step| {
        let lon = (359.98 + f64::from(step) * 0.0004) % 360.0 - 180.0;
        Fix::new(
            Point::from_degrees(0.0, lon).unwrap(),
            i64::from(step) * 4_000,
        )
    });
    assert_eq!((Track::new(fixes).distance_m / 10.0).round(), 440.0);
}

#[test]
fn a_turn_between_sparse_positions_is_no_jump() {
    for step_m in [80.0, 150.0, 445.0] {
        let there_and_back = [(0, 0.0), (15, 1.0), (25, 2.0), (35, 1.0), (45, 0.0)];
        let fixes =
            there_and_back.map(|(second, steps)| Fix::new(at(0.0, steps * step_m), second * 1_000));
        let share = Track::new(fixes).distance_m / (4.0 * step_m);
        assert!((0.95..1.05).contains(&share), "{step_m} m: {share}");
    }
}
