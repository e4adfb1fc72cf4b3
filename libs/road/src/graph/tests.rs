//! Tests fastest drives on small graphs against results that are easy to compute by hand.

use proptest::prelude::*;

use super::departure::DRIVER_SNAP_RADIUS_M;
use super::*;
use crate::{
    hours::HourOfWeek,
    route::{Leg, Movement, Origin, RoadTimes},
};

const HOUR: HourOfWeek = HourOfWeek::of_day(5, 17);
const STEP: f64 = 0.002;

fn point(lat: f64, lon: f64) -> Point {
    Point::from_degrees(lat, lon).unwrap()
}

/// Junction `(row, column)` of a grid of about 222 m by 178 m.
fn corner(row: usize, column: usize) -> Point {
    point(37.0 + row as f64 * STEP, -122.0 + column as f64 * STEP)
}

/// Reads a graph from the text of its two files.
fn graph_of(nodes: &str, edges: &str) -> RoadGraph {
    let dir = tempfile::tempdir().unwrap();
    for (name, text) in [(NODES_FILE, nodes), (EDGES_FILE, edges)] {
        std::fs::write(dir.path().join(name), text).unwrap();
    }
    RoadGraph::read(dir.path()).unwrap()
}

/// A grid of two-way streets with a speed of 10 m/s. The streets of row 0 are one-way to the east.
fn grid(size: usize) -> RoadGraph {
    let mut nodes = "node,lat,lon\n".to_owned();
    let mut edges = "from,to,length_m,time_s\n".to_owned();
    for (row, column) in (0..size * size).map(|i| (i / size, i % size)) {
        let here = corner(row, column);
        nodes += &format!("{},{},{}\n", row * size + column, here.lat(), here.lon());
        for (r, c) in [(row + 1, column), (row, column + 1)]
            .into_iter()
            .filter(|(r, c)| *r < size && *c < size)
        {
            let metres = here.distance_m(corner(r, c));
            let a = row * size + column;
            let b = r * size + c;
            edges += &format!("{a},{b},{metres},{}\n", metres / 10.0);
            if !(row == 0 && r == 0) {
                edges += &format!("{b},{a},{metres},{}\n", metres / 10.0);
            }
        }
    }
    let dir = tempfile::tempdir().unwrap();
    for (name, text) in [(NODES_FILE, nodes), (EDGES_FILE, edges)] {
        let file = std::fs::File::create(dir.path().join(name)).unwrap();
        let mut gz = flate2::write::GzEncoder::new(file, flate2::Compression::fast());
        std::io::Write::write_all(&mut gz, text.as_bytes()).unwrap();
        gz.finish().unwrap();
    }
    assert!(RoadGraph::is_in(dir.path()));
    RoadGraph::read(dir.path()).unwrap()
}

#[test]
fn a_drive_along_a_grid_is_as_long_as_its_streets() {
    let graph = grid(4);
    let leg = graph.leg(corner(0, 0), corner(2, 3), HOUR).unwrap();
    let metres =
        2.0 * corner(0, 0).distance_m(corner(1, 0)) + 3.0 * corner(1, 0).distance_m(corner(1, 1));
    assert!((leg.metres - metres).abs() < 1.0, "{leg:?}, {metres} m");
    assert!((leg.seconds - metres / 10.0).abs() < 0.1, "{leg:?}");
}

#[test]
fn a_one_way_street_is_driven_only_in_its_direction() {
    let graph = grid(4);
    let west = corner(0, 1).toward(corner(0, 2), 0.25);
    let east = corner(0, 1).toward(corner(0, 2), 0.75);
    let with = graph.leg(west, east, HOUR).unwrap();
    assert!(
        (with.metres - west.distance_m(east)).abs() < 0.5,
        "{with:?}"
    );
    let against = graph.leg(east, west, HOUR).unwrap();
    assert!(
        against.metres > 4.0 * corner(0, 1).distance_m(corner(1, 1)) / 2.0,
        "{against:?}"
    );
    let on_two_way_west = corner(1, 1).toward(corner(1, 2), 0.25);
    let on_two_way_east = corner(1, 1).toward(corner(1, 2), 0.75);
    let back = graph.leg(on_two_way_east, on_two_way_west, HOUR).unwrap();
    assert!((back.metres - with.metres).abs() < 0.5, "{back:?}");
}

#[test]
fn the_middle_of_a_long_block_is_on_the_map_but_a_field_beside_it_is_not() {
    let graph = grid(2);
    let middle = corner(0, 0).toward(corner(1, 0), 0.5);
    assert!(graph.snap(middle).unwrap().distance_m < 0.1);
    assert_eq!(graph.snap(point(37.0, -122.003)), None);
    assert_eq!(graph.leg(middle, point(36.9, -122.0), HOUR), None);
    assert_eq!(
        graph.legs_to(&[point(36.9, -122.0), middle], corner(1, 1), HOUR)[0],
        None
    );
}

#[test]
fn pickups_avoid_motorways_and_tunnels_if_a_street_is_near() {
    // The house is 33 m from its street, and 11 m from the road behind or under it.
    let nodes =
        "node,lat,lon\n1,37.0,-122.0\n2,37.0,-121.99\n3,37.0004,-122.0\n4,37.0004,-121.99\n";
    let house = point(37.0003, -121.995);
    let far = point(37.002, -121.995);
    for (class, level, expected) in [
        ("motorway", "g", 37.0),
        ("motorway_link", "g", 37.0),
        ("residential", "t", 37.0),
        ("trunk", "g", 37.0004),
        ("residential", "g", 37.0004),
    ] {
        let mut edges = "from,to,length_m,time_s,class,level\n".to_owned();
        for (a, b, class, level) in [(1, 2, "residential", "g"), (3, 4, class, level)] {
            edges += &format!("{a},{b},888,88,{class},{level}\n{b},{a},888,88,{class},{level}\n");
        }
        edges += "1,3,44,5,residential,g\n3,1,44,5,residential,g\n";
        let graph = graph_of(nodes, &edges);
        let lat = graph.snap(house).unwrap().point.lat();
        assert!((lat - expected).abs() < 1e-6, "{class} {level}: {lat}");
        // A driver who is on that road stays on it.
        let driver = driving(point(37.0004, -121.998), EAST, 0.0);
        let on = graph.departure(driver, 1.0).unwrap().on.point.lat();
        assert!((on - 37.0004).abs() < 1e-6, "{class} {level}: {on}");
        // If no other street is near, the motorway is the nearest street.
        let lat = graph.street_point(far).unwrap().at.lat();
        assert!((lat - 37.0004).abs() < 1e-6, "{class} {level}: {lat}");
    }
}

#[test]
fn a_point_at_the_kerb_is_on_the_street() {
    let graph = grid(4);
    for beside in [point(37.0031, -121.9972), point(36.99, -122.01)] {
        let kerb = graph.kerb(beside);
        let snapped = graph.snap(kerb).unwrap();
        assert!(snapped.distance_m < 0.05, "{snapped:?}");
        assert!(beside.distance_m(kerb) > 10.0);
    }
}

#[test]
fn a_drive_to_the_same_point_takes_no_time() {
    let graph = grid(2);
    let beside = point(37.001, -122.0005);
    assert_eq!(
        graph.leg(beside, beside, HOUR),
        Some(Leg {
            seconds: 0.0,
            metres: 0.0
        })
    );
    assert!(graph.leg(corner(0, 0), corner(0, 0), HOUR).unwrap().metres < 0.1);
}

#[test]
fn of_two_streets_between_the_same_junctions_the_faster_one_is_used() {
    let nodes =
        "node,lat,lon\n1,37.0,-122.0\n2,37.002,-122.0\n3,37.002,-122.002\n4,36.998,-122.0\n";
    let edges = "from,to,length_m,time_s,shape\n1,2,222,90,\n1,2,400,30,37.001 -121.999\n2,3,178,18,\n4,1,222,20,\n";
    let dir = tempfile::tempdir().unwrap();
    for (name, text) in [(NODES_FILE, nodes), (EDGES_FILE, edges)] {
        let mut gz = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        std::io::Write::write_all(&mut gz, text.as_bytes()).unwrap();
        std::fs::write(dir.path().join(name), gz.finish().unwrap()).unwrap();
    }
    let graph = RoadGraph::read(dir.path()).unwrap();
    let leg = graph
        .leg(point(36.998, -122.0), point(37.002, -122.002), HOUR)
        .unwrap();
    assert!(
        (leg.seconds - 68.0).abs() < 0.1 && (leg.metres - 800.0).abs() < 1.0,
        "{leg:?}"
    );
    let route = graph
        .route(point(36.998, -122.0), point(37.002, -122.002), HOUR)
        .unwrap();
    assert!(
        route
            .points()
            .iter()
            .any(|p| p.point == point(37.001, -121.999)),
        "{route:?}"
    );
}

#[test]
fn drives_from_many_points_are_the_same_as_single_drives() {
    let graph = grid(5);
    let from: Vec<Point> = (0..25).map(|i| corner(i / 5, i % 5)).collect();
    let to = point(37.003, -121.9965);
    let each: Vec<_> = from
        .iter()
        .map(|&start| graph.leg(start, to, HOUR))
        .collect();
    assert_eq!(graph.legs_to(&from, to, HOUR), each);
    std::thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| assert_eq!(graph.legs_to(&from, to, HOUR), each));
        }
    });
}

const NORTH: u16 = 0;
const EAST: u16 = 90;
const SOUTH: u16 = 180;
const WEST: u16 = 270;

fn driving(at: Point, heading_deg: u16, age_s: f64) -> Origin {
    let movement = Movement { heading_deg, age_s };
    Origin {
        at,
        movement: Some(movement),
    }
}

/// The drive from this origin. The route must have the same time.
fn departure_leg(graph: &RoadGraph, from: Origin, to: Point) -> Leg {
    let leg = graph.legs_from(&[from], to, HOUR)[0].unwrap();
    let route = graph.route_from(from, to, HOUR).unwrap();
    assert!((route.leg().seconds - leg.seconds).abs() < 1e-6);
    leg
}

/// A point on the block between two corners.
fn block(from: (usize, usize), to: (usize, usize), share: f64) -> Point {
    corner(from.0, from.1).toward(corner(to.0, to.1), share)
}

#[test]
fn a_driver_who_has_passed_the_pickup_drives_around_the_block() {
    let graph = grid(4);
    // Row 0 is a one-way street to the east, and row 1 is a two-way street.
    for row in [0, 1] {
        let place = block((row, 1), (row, 2), 0.5);
        let before = block((row, 1), (row, 2), 0.4);
        let past = block((row, 1), (row, 2), 0.6);
        let long_m = corner(0, 0).distance_m(corner(1, 0));
        let wide_m = corner(0, 1).distance_m(corner(0, 2));
        let step_m = 0.1 * wide_m;

        let coming = departure_leg(&graph, driving(before, EAST, 0.0), place);
        assert!((coming.metres - step_m).abs() < 0.5, "{row}: {coming:?}");
        let gone = departure_leg(&graph, driving(past, EAST, 0.0), place);
        let round_m = match row {
            // The driver goes to the next corner, up, back on the next street, down, and forward
            // again.
            0 => 2.0 * wide_m + 2.0 * long_m - step_m,
            // The driver turns at the next corner and comes back.
            _ => 0.4 * wide_m + 0.5 * wide_m,
        };
        assert!((gone.metres - round_m).abs() < 1.0, "{row}: {gone:?}");

        let stood = departure_leg(&graph, Origin::standing(past), place);
        if row == 0 {
            assert!((stood.metres - round_m).abs() < 1.0, "{stood:?}");
        } else {
            assert!((stood.metres - step_m).abs() < 0.5, "{stood:?}");
        }
        let other_way = graph.leg(past, place, HOUR).unwrap();
        assert_eq!(stood, other_way);
    }
}

#[test]
fn a_moving_driver_reaches_a_point_ahead_directly() {
    let graph = grid(4);
    let place = block((1, 1), (1, 2), 0.5);
    for (share, heading_deg) in [(0.3, EAST), (0.7, WEST)] {
        let from = block((1, 1), (1, 2), share);
        let leg = departure_leg(&graph, driving(from, heading_deg, 0.0), place);
        assert!((leg.metres - from.distance_m(place)).abs() < 0.5, "{leg:?}");
    }
}

#[test]
fn at_a_corner_a_driver_is_on_the_street_that_matches_their_heading() {
    let graph = grid(4);
    let up = corner(2, 1);
    let along = corner(1, 2);
    let here = corner(1, 1);
    let up_m = here.distance_m(up);
    let along_m = here.distance_m(along);
    for (heading_deg, target, metres) in [
        (NORTH, up, up_m),
        (NORTH + 20, up, up_m),
        (EAST, along, along_m),
        // The driver goes to the next corner in their direction and comes back.
        (SOUTH, up, 3.0 * up_m),
        (WEST, along, 3.0 * along_m),
    ] {
        // The start is a little past the corner and beside the street.
        let from = here.toward(
            match heading_deg {
                EAST => along,
                SOUTH => corner(0, 1),
                WEST => corner(1, 0),
                _ => up,
            },
            0.02,
        );
        let leg = departure_leg(&graph, driving(from, heading_deg, 0.0), target);
        assert!(
            (leg.metres - metres).abs() < 12.0,
            "{heading_deg}: {leg:?}, {metres} m"
        );
    }
}

#[test]
fn an_old_position_moves_forward_but_not_past_the_next_corner() {
    let graph = grid(4);
    let wide_m = corner(1, 1).distance_m(corner(1, 2));
    let from = block((1, 1), (1, 2), 0.2);
    let seconds = |age_s, to| departure_leg(&graph, driving(from, EAST, age_s), to).seconds;
    // The speed is 10 m/s.
    let left_s = 0.8 * wide_m / 10.0;
    for age_s in [0.0, 2.0, 4.0] {
        let took = seconds(age_s, corner(1, 2));
        assert!((took - (left_s - age_s)).abs() < 0.05, "{age_s}: {took}");
    }
    assert!(
        seconds(60.0, corner(1, 2)) < 0.05,
        "the driver must stop at the corner"
    );
    // With an old position, the driver has already passed a point that was ahead of them.
    let place = block((1, 1), (1, 2), 0.3);
    let fresh = seconds(0.0, place);
    let old = seconds(4.0, place);
    assert!(
        fresh < 2.0 && old > (0.5 + 0.7) * wide_m / 10.0,
        "{fresh}, {old}"
    );
}

#[test]
fn a_driver_whose_heading_matches_no_street_counts_as_standing() {
    let graph = grid(4);
    // The driver goes against the one-way street, in the middle of a block.
    let from = block((0, 1), (0, 2), 0.5);
    let to = corner(2, 2);
    let stood = graph.leg(from, to, HOUR).unwrap();
    assert_eq!(departure_leg(&graph, driving(from, WEST, 3.0), to), stood);
    // This point is too far from every street that matches the heading.
    let yard = point(37.001, -121.999);
    let stood = graph.leg(yard, to, HOUR).unwrap();
    assert_eq!(departure_leg(&graph, driving(yard, EAST, 3.0), to), stood);
    assert_eq!(
        graph.legs_from(&[driving(point(36.9, -122.0), EAST, 0.0)], to, HOUR),
        [None]
    );
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]
    #[test]
    fn a_moving_driver_never_arrives_before_a_standing_one(
        a in (0.0_f64..0.006, 0.0_f64..0.006), b in (0.0_f64..0.006, 0.0_f64..0.006), heading_deg in 0..360_u16,
    ) {
        let graph = grid(4);
        let from = point(37.0 + a.0, -122.0 + a.1);
        let to = point(37.0 + b.0, -122.0 + b.1);
        let Some(on) = graph.snap(from) else { return Ok(()) };
        let start = driving(on.point, heading_deg, 0.0);
        let stood = graph.leg(on.point, to, HOUR);
        let drives = graph.legs_from(&[start], to, HOUR)[0];
        prop_assert_eq!(stood.is_some(), drives.is_some());
        if let (Some(stood), Some(drives)) = (stood, drives) {
            // Another street within 40 m may match the heading better. If the first street is
            // one-way, the driver may be able to turn there.
            let same_street = graph.departure(start, 1.0).unwrap().on.street == on.street;
            prop_assert!(!same_street || drives.seconds > stood.seconds - 0.05, "{:?} driving, {:?} standing", drives, stood);
            prop_assert!(drives.metres > on.point.distance_m(to) - DRIVER_SNAP_RADIUS_M - 1.0, "{:?}", drives);
        }
    }

    #[test]
    fn routes_and_legs_have_the_same_time_and_length(a in (0.0_f64..0.008, 0.0_f64..0.008), b in (0.0_f64..0.008, 0.0_f64..0.008)) {
        let graph = grid(5);
        let from = point(37.0 + a.0, -122.0 + a.1);
        let to = point(37.0 + b.0, -122.0 + b.1);
        let leg = graph.leg(from, to, HOUR).unwrap();
        let route = graph.route(from, to, HOUR).unwrap();
        prop_assert!((route.leg().seconds - leg.seconds).abs() < 1e-6 && (route.leg().metres - leg.metres).abs() < 1e-6);
        prop_assert_eq!((route.points()[0].point, route.points().last().unwrap().point), (from, to));
        let drawn: f64 = route.points().windows(2).map(|pair| pair[0].point.distance_m(pair[1].point)).sum();
        prop_assert!((drawn - leg.metres).abs() < 2.0, "drawn {} m, driven {} m", drawn, leg.metres);
        prop_assert!(leg.metres >= from.distance_m(to) - 1.0);
        graph.labels();
        let labelled = graph.leg(from, to, HOUR).unwrap();
        let route = graph.route(from, to, HOUR).unwrap();
        prop_assert!((labelled.seconds - leg.seconds).abs() < 0.02, "{:?} by labels, {:?} by the hierarchy", labelled, leg);
        prop_assert!((route.leg().seconds - labelled.seconds).abs() < 1e-6);
    }
}

fn between(a: Point, b: Point) -> Point {
    a.toward(b, 0.5)
}

#[test]
fn a_drive_goes_around_a_closed_street() {
    let graph = std::sync::Arc::new(grid(4));
    let from = corner(1, 0);
    let to = corner(1, 3);
    let direct = graph.leg(from, to, HOUR).unwrap();
    let open = OpenStreets::new(graph.clone(), [between(corner(1, 1), corner(1, 2))]);
    let detour = open.leg(from, to, HOUR).unwrap();
    let longer_m = 2.0 * corner(1, 0).distance_m(corner(2, 0));
    assert!(
        (detour.metres - direct.metres - longer_m).abs() < 2.0,
        "{detour:?}"
    );
    assert!(
        (detour.seconds - detour.metres / 10.0).abs() < 0.1,
        "{detour:?}"
    );
    let route = open.route(from, to, HOUR).unwrap();
    assert!((route.leg().metres - detour.metres).abs() < 0.1);
    let elsewhere = |roads: &dyn RoadTimes| roads.leg(corner(3, 0), corner(3, 3), HOUR);
    assert_eq!(elsewhere(&open), elsewhere(&*graph));
}

#[test]
fn places_in_and_behind_a_closure_stay_reachable() {
    let graph = std::sync::Arc::new(grid(4));
    let closed = [corner(3, 2), corner(2, 3)].map(|next| between(corner(3, 3), next));
    let open = OpenStreets::new(graph.clone(), closed);
    for place in [corner(3, 3), closed[0]] {
        for (from, to) in [(corner(3, 0), place), (place, corner(3, 0))] {
            let expected = graph.leg(from, to, HOUR).unwrap().metres;
            let leg = open.leg(from, to, HOUR).unwrap();
            assert!((leg.metres - expected).abs() < 2.0, "{leg:?}, {expected} m");
        }
    }
}

#[test]
fn a_section_is_named_by_a_point_near_it() {
    let graph = grid(4);
    let section = graph
        .section_at(corner(1, 1).toward(corner(1, 2), 0.2))
        .unwrap();
    assert!(
        section
            .middle
            .distance_m(between(corner(1, 1), corner(1, 2)))
            < 1.0
    );
    assert_eq!(graph.section_at(between(corner(1, 1), corner(2, 2))), None);
}

#[test]
fn a_car_in_a_yard_drives_to_the_street() {
    let yard = point(37.001, -122.003);
    let street = point(37.001, -122.0);
    let leg = grid(2).legs_from(&[Origin::standing(yard)], corner(1, 0), HOUR)[0].unwrap();
    let expected_s =
        yard.distance_m(street) / ACCESS_SPEED_M_S + street.distance_m(corner(1, 0)) / 10.0;
    assert!((leg.seconds - expected_s).abs() < 0.1, "{leg:?}");
}
