//! Drives through small maps, and compares the turns with what a passenger would say.

use std::{collections::BTreeMap, fmt::Write as _};

use hexcab_types::Point;

use super::{Directions, TurnKind, length_m};
use crate::{
    Origin, RoadGraph, RoadTimes as _,
    graph::{BRANCHES_FILE, EDGES_FILE, NODES_FILE, OpenStreets, TURNS_FILE},
};

/// Metres east and north.
type Place = [i32; 2];

fn point([east, north]: Place) -> Point {
    Point::from_e7(north * 90, east * 90).unwrap()
}

#[derive(Default, Clone)]
struct Map {
    nodes: BTreeMap<Place, usize>,
    edges: String,
    forbidden: String,
    branches: String,
    lacks_roundabouts: bool,
}

impl Map {
    fn node(&mut self, place: Place) -> usize {
        let next = self.nodes.len();
        *self.nodes.entry(place).or_insert(next)
    }

    fn add(mut self, class: &str, name: &str, line: &[Place], is_roundabout: bool) -> Self {
        for [from, to] in line.array_windows() {
            let metres = point(*from).distance_m(point(*to));
            let [from, to] = [*from, *to].map(|place| self.node(place));
            let flag = u8::from(is_roundabout);
            writeln!(
                self.edges,
                "{from},{to},{metres},{metres},{class},{name},{flag}"
            )
            .unwrap();
        }
        self
    }

    fn oneway(self, class: &str, name: &str, line: &[Place]) -> Self {
        self.add(class, name, line, false)
    }

    fn road(self, class: &str, name: &str, line: &[Place]) -> Self {
        let back: Vec<Place> = line.iter().rev().copied().collect();
        self.oneway(class, name, line).oneway(class, name, &back)
    }

    fn street(self, name: &str, line: &[Place]) -> Self {
        self.road("residential", name, line)
    }

    fn forbid(mut self, turn: [Place; 3]) -> Self {
        let [from, via, to] = turn.map(|place| self.node(place));
        writeln!(self.forbidden, "{from} {via} {to}").unwrap();
        self
    }

    fn branch(mut self, at: Place, bearing_deg: u16, class: &str) -> Self {
        let at = point(at);
        writeln!(
            self.branches,
            "{},{},{bearing_deg},{class},,1",
            at.lat(),
            at.lon()
        )
        .unwrap();
        self
    }

    fn graph(&self) -> RoadGraph {
        let mut nodes = "node,lat,lon\n".to_owned();
        for (place, number) in &self.nodes {
            let at = point(*place);
            writeln!(nodes, "{number},{},{}", at.lat(), at.lon()).unwrap();
        }
        let flag = if self.lacks_roundabouts {
            "other"
        } else {
            "roundabout"
        };
        let dir = tempfile::tempdir().unwrap();
        for (file, text) in [
            (NODES_FILE, nodes),
            (
                EDGES_FILE,
                format!("from,to,length_m,time_s,class,name,{flag}\n{}", self.edges),
            ),
            (TURNS_FILE, format!("nodes\n{}", self.forbidden)),
            (
                BRANCHES_FILE,
                format!(
                    "lat,lon,bearing_deg,class,name,can_enter\n{}",
                    self.branches
                ),
            ),
        ] {
            std::fs::write(dir.path().join(file), text).unwrap();
        }
        RoadGraph::read(dir.path()).unwrap()
    }

    /// The turns between the departure and the arrival.
    fn turns(&self, from: Place, to: Place) -> Vec<String> {
        let from = Origin::car(point(from), None, 0);
        texts(&self.graph().directions(from, point(to)).unwrap())
    }
}

fn texts(directions: &Directions) -> Vec<String> {
    let turns = directions.turns.iter().filter_map(|turn| {
        let modifier = turn.modifier?.as_str();
        let detail = turn
            .exit
            .map_or_else(|| modifier.to_owned(), |exit| exit.to_string());
        Some(format!("{}, {detail}, {}", turn.kind.as_str(), turn.street))
    });
    turns.collect()
}

const SOUTH: Place = [0, -200];
const CENTRE: Place = [0, 0];
const NORTH: Place = [0, 200];
const EAST: Place = [200, 0];
const WEST: Place = [-200, 0];
const NOTHING: [&str; 0] = [];

fn crossing() -> Map {
    Map::default()
        .street("Main", &[SOUTH, CENTRE, NORTH])
        .street("Cross", &[WEST, CENTRE, EAST])
}

/// An octagon that is driven anticlockwise, with a street in each direction.
fn roundabout(name: &str, radius_m: i32) -> Map {
    let [far, near] = [radius_m, radius_m * 7 / 10];
    let ring = [
        [0, -far],
        [near, -near],
        [far, 0],
        [near, near],
        [0, far],
        [-near, near],
        [-far, 0],
        [-near, -near],
        [0, -far],
    ];
    Map::default()
        .add("residential", name, &ring, true)
        .street("Low", &[SOUTH, ring[0]])
        .street("Sunrise", &[EAST, ring[2]])
        .street("High", &[NORTH, ring[4]])
        .street("Sunset", &[WEST, ring[6]])
}

#[test]
fn a_turn_has_its_street_its_point_and_the_distance_to_the_next() {
    let from = Origin::standing(point(SOUTH));
    let Directions { line, turns } = crossing()
        .graph()
        .directions(from, point([100, 0]))
        .unwrap();
    let found: Vec<_> = turns
        .iter()
        .map(|turn| {
            (
                turn.kind,
                &*turn.street,
                line[turn.line_index],
                turn.distance_m.round(),
            )
        })
        .collect();
    let expected = [
        (TurnKind::Depart, "Main", point(SOUTH), 200.0),
        (TurnKind::Turn, "Cross", point(CENTRE), 100.0),
        (TurnKind::Arrive, "Cross", point([100, 0]), 0.0),
    ];
    assert_eq!(found, expected);
}

#[test]
fn a_car_at_its_destination_departs_and_arrives() {
    let here = point([0, -100]);
    let found = crossing()
        .graph()
        .directions(Origin::standing(here), here)
        .unwrap();
    let kinds: Vec<_> = found.turns.iter().map(|turn| turn.kind).collect();
    assert_eq!(kinds, [TurnKind::Depart, TurnKind::Arrive]);
    assert_eq!(found.line, [here, here]);
}

#[test]
fn a_crossing_is_announced_only_if_the_route_turns() {
    assert_eq!(crossing().turns(SOUTH, NORTH), NOTHING);
    assert_eq!(crossing().turns(SOUTH, WEST), ["turn, left, Cross"]);
    assert_eq!(crossing().turns(SOUTH, EAST), ["turn, right, Cross"]);
}

#[test]
fn the_angle_decides_the_modifier() {
    for (end, expected) in [
        ([100, 170], "turn, slight right, Side"),
        ([-200, 20], "turn, left, Side"),
        ([100, -170], "turn, sharp right, Side"),
    ] {
        let map = Map::default()
            .road("secondary", "Main", &[SOUTH, CENTRE, NORTH])
            .street("Side", &[CENTRE, end]);
        assert_eq!(map.turns(SOUTH, end), [expected]);
    }
}

#[test]
fn a_bend_is_a_turn_only_if_a_street_goes_straight_on() {
    let bend = Map::default().street("Main", &[SOUTH, CENTRE, [200, 30]]);
    assert_eq!(bend.turns(SOUTH, [200, 30]), NOTHING);
    let driveway = bend.clone().road("service", "", &[CENTRE, NORTH]);
    assert_eq!(driveway.turns(SOUTH, [200, 30]), NOTHING);
    let street = bend.street("Side", &[CENTRE, NORTH]);
    assert_eq!(street.turns(SOUTH, [200, 30]), ["continue, right, Main"]);
}

#[test]
fn a_main_road_is_followed_past_a_smaller_one_and_left_with_an_instruction() {
    let map = Map::default()
        .road("primary", "Main", &[SOUTH, CENTRE, [-100, 200]])
        .street("Side", &[CENTRE, [70, 200]]);
    assert_eq!(map.turns(SOUTH, [-100, 200]), NOTHING);
    assert_eq!(map.turns(SOUTH, [70, 200]), ["turn, straight, Side"]);
}

#[test]
fn equal_roads_fork_unless_one_is_forbidden() {
    let [left, right] = [[-50, 200], [50, 200]];
    let map = Map::default()
        .street("Main", &[SOUTH, CENTRE])
        .street("Elm", &[CENTRE, left, right])
        .street("Oak", &[CENTRE, right]);
    assert_eq!(map.turns(SOUTH, [-25, 100]), ["fork, slight left, Elm"]);
    assert_eq!(map.turns(SOUTH, [25, 100]), ["fork, slight right, Oak"]);
    let map = map.forbid([SOUTH, CENTRE, left]);
    assert_eq!(map.turns(SOUTH, [25, 100]), ["new name, straight, Oak"]);
}

#[test]
fn the_end_of_a_road_is_named_after_other_junctions() {
    let map = Map::default()
        .street("Main", &[SOUTH, [0, -100], CENTRE])
        .street("Side", &[[0, -100], [100, -100]])
        .street("Cross", &[WEST, CENTRE, EAST]);
    assert_eq!(map.turns(SOUTH, WEST), ["end of road, left, Cross"]);
    assert_eq!(map.turns([0, -50], WEST), ["turn, left, Cross"]);
}

#[test]
fn only_a_really_new_name_is_announced() {
    for (names, expected) in [
        (["Main", "Main", "Elm"], &["new name, straight, Elm"][..]),
        (["Main", "", "Main"], &[]),
        (["North Main", "Main", "Main South"], &[]),
        (["Main", "B 85", "Main"], &[]),
    ] {
        let map = Map::default()
            .street(names[0], &[SOUTH, CENTRE])
            .street(names[1], &[CENTRE, [0, 100]])
            .street(names[2], &[[0, 100], NORTH]);
        assert_eq!(map.turns(SOUTH, NORTH), expected, "{names:?}");
    }
}

#[test]
fn a_name_that_changes_just_after_a_corner_makes_it_a_turn() {
    let map = Map::default()
        .street("Main", &[SOUTH, CENTRE, [10, 10]])
        .street("Elm", &[[10, 10], [200, 200]])
        .street("Side", &[CENTRE, [-200, -50]]);
    assert_eq!(map.turns(SOUTH, [200, 200]), ["turn, right, Elm"]);
}

#[test]
fn joining_a_street_that_passes_through_is_a_turn_even_without_a_new_name() {
    let map = Map::default()
        .street("Main", &[SOUTH, CENTRE, [200, 150]])
        .street("Side", &[CENTRE, [-200, -150]]);
    assert_eq!(map.turns(SOUTH, [200, 150]), ["continue, right, Main"]);
}

#[test]
fn a_bend_into_a_street_and_a_turn_out_of_it_are_one_turn() {
    let map = Map::default()
        .street("Low", &[SOUTH, CENTRE])
        .street("Main", &[[-100, -200], CENTRE, [10, 20], [100, 200]])
        .street("Side", &[[10, 20], [200, 20]]);
    assert_eq!(map.turns(SOUTH, [200, 20]), ["turn, right, Side"]);
}

#[test]
fn the_sharp_end_of_a_dual_carriageway_allows_a_u_turn() {
    let map = Map::default()
        .oneway("primary", "Main", &[SOUTH, CENTRE, [-20, -200]])
        .road("primary", "Main", &[CENTRE, NORTH]);
    assert_eq!(map.turns(SOUTH, [-20, -200]), ["continue, uturn, Main"]);
}

#[test]
fn crossing_a_median_after_a_turn_is_no_second_turn() {
    let map = Map::default()
        .oneway("primary", "Main", &[SOUTH, CENTRE, NORTH])
        .oneway("primary", "Main", &[[-15, 200], [-15, 0], [-15, -200]])
        .street("", &[CENTRE, [-15, 0]])
        .street("Cross", &[[-15, 0], WEST]);
    assert_eq!(map.turns(SOUTH, WEST), ["turn, left, Cross"]);
}

#[test]
fn a_motorway_is_joined_and_left_by_ramps() {
    let map = Map::default()
        .oneway(
            "motorway",
            "A 1",
            &[[0, -900], [0, -400], [0, 400], [0, 900]],
        )
        .street("Low", &[[400, -700], [50, -700], [-400, -700]])
        .oneway("motorway_link", "", &[[50, -700], [0, -400]])
        .oneway("motorway_link", "", &[[0, 400], [50, 700]])
        .street("High", &[[400, 700], [50, 700], [-400, 700]]);
    let expected = [
        "on ramp, right, ",
        "merge, slight left, A 1",
        "off ramp, slight right, ",
        "turn, right, High",
    ];
    assert_eq!(map.turns([400, -700], [400, 700]), expected);
}

#[test]
fn a_ramp_is_announced_even_if_the_motorway_leaves_the_map() {
    let map = Map::default()
        .oneway("trunk", "B 3", &[SOUTH, CENTRE])
        .oneway("trunk_link", "", &[CENTRE, [30, 200]])
        .branch(CENTRE, 0, "trunk");
    assert_eq!(map.turns(SOUTH, [30, 200]), ["off ramp, slight right, "]);
}

#[test]
fn a_slip_road_is_one_turn() {
    let map = Map::default()
        .road("primary", "Main", &[SOUTH, [0, -40], CENTRE, NORTH])
        .road("primary", "Cross", &[WEST, CENTRE, [40, 0], EAST])
        .oneway("primary_link", "", &[[0, -40], [40, 0]]);
    assert_eq!(map.turns(SOUTH, EAST), ["turn, right, Cross"]);
}

#[test]
fn two_turns_across_a_median_are_a_u_turn() {
    let map = Map::default()
        .oneway("primary", "Main", &[SOUTH, CENTRE, NORTH])
        .oneway("primary", "Main", &[[-20, 200], [-20, 0], [-20, -200]])
        .street("Cross", &[WEST, [-20, 0], CENTRE, EAST]);
    assert_eq!(map.turns(SOUTH, [-20, -200]), ["continue, uturn, Main"]);
}

#[test]
fn a_moving_car_drives_on_before_it_turns_round() {
    let graph = crossing().graph();
    let from = |heading_deg| Origin::car(point([0, -100]), heading_deg, 0);
    let northward = graph.directions(from(Some(360)), point(SOUTH)).unwrap();
    assert_eq!(texts(&northward), ["continue, uturn, Main"]);
    assert_eq!(length_m(&northward.line).round(), 300.0);
    assert_eq!(
        texts(&graph.directions(from(None), point(SOUTH)).unwrap()),
        NOTHING
    );
}

#[test]
fn turns_lead_around_a_closed_street() {
    let graph = crossing().street("Bypass", &[EAST, NORTH]).graph();
    let open = OpenStreets::new(graph.into(), [point([0, 100])]);
    let found = open.directions(Origin::standing(point(SOUTH)), point([20, 180]));
    assert_eq!(texts(&found.unwrap())[0], "turn, right, Cross");
}

#[test]
fn boarding_and_leaving_a_ferry_are_notifications() {
    let map = Map::default()
        .street("Quay", &[SOUTH, CENTRE])
        .road("ferry", "Ferry", &[CENTRE, NORTH])
        .street("Pier", &[NORTH, [0, 400]]);
    let expected = [
        "notification, straight, Ferry",
        "notification, straight, Pier",
    ];
    assert_eq!(map.turns(SOUTH, [0, 400]), expected);
}

#[test]
fn the_exits_of_a_roundabout_are_counted_with_and_without_its_mark() {
    for lacks_roundabouts in [false, true] {
        let map = Map {
            lacks_roundabouts,
            ..roundabout("", 30)
        };
        for (to, exit) in [
            (EAST, "1, Sunrise"),
            (NORTH, "2, High"),
            (WEST, "3, Sunset"),
        ] {
            let expected = [
                format!("roundabout, {exit}"),
                format!("exit roundabout, {exit}"),
            ];
            assert_eq!(map.turns(SOUTH, to), expected);
        }
    }
}

#[test]
fn a_block_of_one_way_streets_is_no_roundabout() {
    let block = [CENTRE, [50, 0], [50, 50], [0, 50], CENTRE];
    let map = Map {
        lacks_roundabouts: true,
        ..Map::default()
    };
    let map = map
        .oneway("residential", "Square", &block)
        .street("Main", &[SOUTH, CENTRE]);
    assert_eq!(map.turns(SOUTH, [50, 25]), ["turn, right, Square"]);
}

#[test]
fn driveways_and_entries_are_no_exits_but_a_street_off_the_map_is() {
    let corner = [21, -21];
    let map = roundabout("", 30);
    for (map, exit) in [
        (map.clone().road("service", "", &[corner, [100, -100]]), 2),
        (
            map.clone()
                .oneway("residential", "In", &[[100, -100], corner]),
            2,
        ),
        (map.branch(corner, 135, "residential"), 3),
    ] {
        assert_eq!(
            map.turns(SOUTH, NORTH)[0],
            format!("roundabout, {exit}, High")
        );
    }
}

#[test]
fn size_and_name_decide_the_kind_of_a_roundabout() {
    assert_eq!(
        roundabout("", 10).turns(SOUTH, WEST),
        ["roundabout turn, 3, Sunset"]
    );
    let expected = ["rotary, 3, Sunset", "exit rotary, 3, Sunset"];
    assert_eq!(roundabout("Circus", 30).turns(SOUTH, WEST), expected);
}

#[test]
fn a_route_can_begin_or_end_in_a_roundabout() {
    let map = roundabout("", 30);
    assert_eq!(map.turns([25, 11], WEST), ["exit roundabout, 2, Sunset"]);
    assert_eq!(map.turns(SOUTH, [25, 11]), ["roundabout, right, "]);
}
