//! Private roads and farm tracks count at the ends of a ride, and a rider far from all streets
//! gets a meeting point.

use hexcab_road::{HourOfWeek, RoadGraph, RoadTimes as _};
use hexcab_types::Point;

use crate::town::{at, grid};

fn metres(graph: &RoadGraph, from: Point, to: Point) -> Option<f64> {
    let leg = graph.leg(from, to, HourOfWeek::of_day(0, 0))?;
    Some((leg.metres / 10.0).round() * 10.0)
}

#[test]
fn a_house_behind_a_gate_or_at_a_track_can_be_reached() {
    for (barrier, way, is_reached) in [
        ("", "highway=track", true),
        ("", "highway=service service=driveway", true),
        (
            "barrier=gate access=private",
            "highway=residential access=private",
            true,
        ),
        ("barrier=gate access=private", "highway=residential", true),
        ("barrier=bollard", "highway=track", false),
        ("", "highway=track tracktype=grade5", false),
        ("", "highway=service access=no", false),
        ("", "highway=footway", false),
    ] {
        let map = grid().node(70, -0.2, 0.0, barrier).node(71, -3.0, 0.0, "");
        let graph = map.way(&[0, 70, 71], way).graph();
        let house = at(-3.0, 0.0);
        let expected = is_reached.then_some(810.0);
        assert_eq!(
            metres(&graph, house, at(1.0, 0.0)),
            expected,
            "{barrier} {way}"
        );
        assert_eq!(
            metres(&graph, at(1.0, 0.0), house),
            expected,
            "{barrier} {way}"
        );
        assert_eq!(graph.meeting_point(house).is_none(), is_reached);
    }
}

#[test]
fn a_private_road_is_no_short_cut() {
    let map = grid().node(70, 0.5, 0.5, "");
    let graph = map
        .way(&[0, 70, 11], "highway=primary access=private")
        .graph();
    assert_eq!(metres(&graph, at(0.0, 0.0), at(1.0, 1.0)), Some(430.0));
    assert_eq!(
        metres(&graph, at(0.0, 0.0), at(0.5, 0.5)).map(|it| it < 200.0),
        Some(true)
    );
}

#[test]
fn the_meeting_point_is_the_nearest_street_within_walking_distance() {
    let graph = grid().graph();
    let meeting = graph.meeting_point(at(-4.0, 0.5)).unwrap();
    assert!(meeting.distance_m(at(0.0, 0.5)) < 1.0);
    let line = graph.street_line(at(-4.0, 0.5), at(2.0, 0.0)).unwrap();
    assert_eq!(line[0], meeting);
    assert!(line.contains(&at(0.0, 0.0)) && line.contains(&at(1.0, 0.0)));
    assert_eq!(graph.meeting_point(at(-40.0, 0.5)), None);
}
