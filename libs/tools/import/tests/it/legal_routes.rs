//! Routes avoid what a taxi may not or cannot use, and still reach the people who live there.

use hexcab_road::{HourOfWeek, RoadGraph, RoadTimes as _};

use crate::{
    pbf::Map,
    town::{at, empty},
};

const STREET: &str = "highway=secondary maxspeed=36";

/// A street from west to east (ways 1 to 3), and a detour of ten more blocks around its middle.
fn short_cut(way_tags: &str, node_tags: &str) -> Map {
    (0..5_u8)
        .fold(empty(), |map, x| {
            map.node(x.into(), x.into(), 0.0, if x == 2 { node_tags } else { "" })
        })
        .node(5, 1.0, 5.0, "")
        .node(6, 3.0, 5.0, "")
        .way(&[0, 1], STREET)
        .way(&[1, 2, 3], &format!("{way_tags} {STREET}"))
        .way(&[3, 4], STREET)
        .way(&[1, 5, 6, 3], STREET)
}

fn seconds(graph: &RoadGraph, from: [f64; 2], to: [f64; 2]) -> f64 {
    let [from, to] = [from, to].map(|[x, y]| at(x, y));
    graph
        .leg(from, to, HourOfWeek::of_day(0, 12))
        .unwrap()
        .seconds
}

/// Whether routes to the east and to the west take the short cut.
fn is_taken(map: &Map) -> [bool; 2] {
    let graph = map.graph();
    [[0.5, 3.5], [3.5, 0.5]].map(|[from, to]| seconds(&graph, [from, 0.0], [to, 0.0]) < 200.0)
}

#[test]
fn the_tags_of_a_way_decide_whether_it_is_a_short_cut() {
    for (expected, all_tags) in [
        (
            [true, true],
            &[
                "",
                "access=forestry;yes",
                "motor_vehicle=destination taxi=yes",
                "vehicle:conditional=no@(07:00-19:00) psv=yes",
                "vehicle:conditional=no@(weight>7.5)",
                "hgv:conditional=no@(22:00-06:00)",
                "maxwidth=6'6\" maxheight=default maxweight=6,000lbs width=2,5",
                "highway=pedestrian motorcar=yes",
            ][..],
        ),
        (
            [false, true],
            &[
                "motor_vehicle:forward=no",
                "vehicle:forward=destination",
                "access=no taxi:backward=yes",
            ],
        ),
        (
            [true, false],
            &[
                "oneway:conditional=yes@Mo-Fr",
                "access:backward:conditional=no@(sunset-sunrise)",
            ],
        ),
        (
            [false, false],
            &[
                "access=customers",
                "motorcar=agricultural;destination",
                "access:conditional=yes@wet;no@(Sa;Su)",
                "motor_vehicle=no motor_vehicle:conditional=yes@(06:00-11:00)",
                "smoothness=impassable",
                "4wd_only=yes",
                "maxwidth=180cm",
                "maxheight:forward=1.7",
                "maxweight=1500kg",
                "highway=footway access=yes",
            ],
        ),
    ] {
        for tags in all_tags {
            assert_eq!(is_taken(&short_cut(tags, "")), expected, "{tags}");
        }
    }
}

#[test]
fn the_tags_of_a_gate_decide_whether_routes_pass_it() {
    for (tags, expected) in [
        ("barrier=gate locked=no opening_hours=24/7", true),
        ("barrier=gate opening_hours=06:00-09:00", false),
        ("barrier=gate locked:conditional=yes@Su", false),
        ("barrier=gate locked=yes access=yes", false),
        ("barrier=gate access=destination", false),
        ("barrier=gate access:conditional=no@(22:00-06:00)", false),
        ("barrier=height_restrictor maxheight=2.1", true),
        ("barrier=height_restrictor maxheight=1.6", false),
    ] {
        assert_eq!(is_taken(&short_cut("", tags)), [expected; 2], "{tags}");
    }
}

#[test]
fn a_ride_into_a_restricted_street_takes_the_direct_way_and_its_true_time() {
    for tags in ["access=destination", "access:conditional=no@Su"] {
        let graph = short_cut(tags, "").graph();
        for [from, to] in [[0.5, 2.5], [2.5, 0.5]] {
            assert!(
                (40.0..41.0).contains(&seconds(&graph, [from, 0.0], [to, 0.0])),
                "{tags}"
            );
        }
    }
}

#[test]
fn a_turn_that_is_forbidden_at_some_hours_is_not_defeated_by_a_u_turn() {
    let mut map = short_cut("", "").node(7, 1.0, 0.1, "");
    map.ways[3].1 = vec![7, 5, 6, 3];
    let map = map.way(&[1, 7], &format!("{STREET} bridge=yes")).relation(
        "from=w1 via=n1 to=w2",
        "type=restriction restriction:conditional=no_straight_on@Mo-Fr",
    );
    assert_eq!(is_taken(&map), [false, true]);
}

#[test]
fn workdays_decide_where_weekends_prescribe_another_turn() {
    let map = ["only_straight_on@Sa,Su", "no_straight_on@Mo-Fr"]
        .iter()
        .fold(short_cut("", ""), |map, rule| {
            map.relation(
                "from=w1 via=n1 to=w2",
                &format!("type=restriction restriction:conditional={rule}"),
            )
        });
    assert_eq!(is_taken(&map), [false, true]);
}

#[test]
fn a_ride_can_end_on_the_via_way_of_a_restriction() {
    let map = short_cut("", "").relation(
        "from=w1 via=w2 to=w3",
        "type=restriction restriction=no_straight_on",
    );
    assert!(seconds(&map.graph(), [0.5, 0.0], [2.5, 0.0]) < 41.0);
}

#[test]
fn a_ferry_takes_its_duration_and_a_wait_and_nobody_boards_on_it() {
    for (tags, crossing_s) in [
        ("duration=00:10", 900.0),
        ("duration=PT1H5M interval=20", 4_500.0),
        ("duration=7 interval=24:00", 2_220.0),
    ] {
        let graph = short_cut("", "")
            .node(7, 9.0, 0.0, "")
            .node(8, 10.0, 0.0, "")
            .way(&[4, 7], &format!("route=ferry {tags}"))
            .way(&[7, 8], STREET)
            .graph();
        let on_land_s = seconds(&graph, [3.5, 0.0], [9.5, 0.0]) - crossing_s;
        assert!((20.0..21.0).contains(&on_land_s), "{tags}: {on_land_s}");
        assert_eq!(graph.snap(at(7.5, 0.0)), None);
        assert_eq!(graph.meeting_point(at(7.5, 0.0)), Some(at(9.0, 0.0)));
    }
}

#[test]
fn nobody_boards_on_a_viaduct() {
    for (tags, expected) in [
        ("bridge=yes", true),
        ("bridge=viaduct", false),
        ("motorroad=yes", false),
        ("highway=trunk bridge=yes", false),
    ] {
        let kerb = short_cut(tags, "").graph().kerb(at(1.3, 0.05));
        assert_eq!(kerb.distance_m(at(1.3, 0.0)) < 1.0, expected, "{tags}");
    }
}
