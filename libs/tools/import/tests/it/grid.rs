//! Tests street graphs of small maps: directions, junctions, driving times, and what is left out.

use hexcab_cities::{Area, Tz};
use hexcab_import::{
    Extract, WayExclusion, import,
    streets::{self, Times},
};
use hexcab_road::{HourOfWeek, Leg, RoadGraph, RoadTimes as _};

use crate::{
    pbf::{DEFAULT_STYLE, Style},
    town::{EAST, LAT, LON, NORTH, SPEED_LIMIT_ONLY, at, empty, graph, grid, request},
};

const NOON: HourOfWeek = HourOfWeek::of_day(3, 12);

fn leg(graph: &RoadGraph, from: (f64, f64), to: (f64, f64)) -> Leg {
    graph.leg(at(from.0, from.1), at(to.0, to.1), NOON).unwrap()
}

#[track_caller]
fn near(found: f64, expected: f64) {
    let off = (found - expected).abs();
    assert!(off <= 0.2, "{found}, expected {expected}");
}

fn metres(from: (f64, f64), to: (f64, f64)) -> f64 {
    at(from.0, from.1).distance_m(at(to.0, to.1))
}

#[test]
fn the_driving_time_is_the_length_divided_by_the_limit() {
    let graph = grid().graph();
    let east = leg(&graph, (0.0, 0.0), (2.0, 0.0));
    near(east.metres, metres((0.0, 0.0), (1.0, 0.0)) * 2.0);
    near(east.seconds, east.metres / 10.0);
    let across = leg(&graph, (0.0, 0.0), (2.0, 2.0));
    near(across.metres, east.metres + metres((0.0, 0.0), (0.0, 2.0)));
}

#[test]
fn a_one_way_street_is_used_in_one_direction() {
    for (oneway, forward) in [("yes", true), ("-1", false), ("reverse", false)] {
        let map = grid().node(90, 1.0, -0.5, "").way(
            &[0, 90, 2],
            &format!("highway=primary maxspeed=72 oneway={oneway}"),
        );
        let graph = map.graph();
        let short = (0.0, 0.0);
        let long = (2.0, 0.0);
        let (there, back) = if forward {
            (short, long)
        } else {
            (long, short)
        };
        let by_primary = metres(short, (1.0, -0.5)) * 2.0 / 20.0;
        near(leg(&graph, there, back).seconds, by_primary);
        near(leg(&graph, back, there).seconds, metres(short, long) / 10.0);
    }
}

#[test]
fn a_roundabout_is_used_in_one_direction() {
    // Replaces corner 11 in the middle of the town by a roundabout.
    let mut map = grid();
    for (_, refs, _) in &mut map.ways {
        if let Some(middle) = refs.iter().position(|&id| id == 11) {
            let before = refs[middle - 1];
            let after = refs[middle + 1];
            let arms = if after - before == 2 {
                (34, 32)
            } else {
                (33, 31)
            };
            *refs = vec![before, arms.0, -1, arms.1, after];
        }
    }
    let split: Vec<_> = (map.ways.iter())
        .flat_map(|(id, refs, tags)| {
            refs.split(|&id| id == -1)
                .map(|refs| (*id, refs.to_vec(), tags.clone()))
                .collect::<Vec<_>>()
        })
        .collect();
    map.ways = split;
    let map = map
        .node(31, 1.0, 1.1, "")
        .node(32, 1.1, 1.0, "")
        .node(33, 1.0, 0.9, "")
        .node(34, 0.9, 1.0, "")
        .way(
            &[33, 32, 31, 34, 33],
            "highway=residential maxspeed=36 junction=roundabout",
        );
    let graph = map.graph();
    let quarter = metres((1.0, 0.9), (1.1, 1.0));
    near(leg(&graph, (1.0, 0.9), (1.1, 1.0)).metres, quarter);
    near(leg(&graph, (1.1, 1.0), (1.0, 0.9)).metres, quarter * 3.0);
}

#[test]
fn streets_on_different_levels_are_not_connected() {
    let map = grid()
        .node(40, -0.5, 0.5, "")
        .node(41, 2.5, 0.5, "")
        .way(&[40, 41], "highway=secondary maxspeed=36 bridge=yes")
        .way(&[0, 40], "highway=secondary maxspeed=36")
        .way(&[41, 2], "highway=secondary maxspeed=36");
    let graph = map.graph();
    // The drive from below the bridge onto it goes to one of its ends.
    let up = leg(&graph, (1.0, 0.4), (1.5, 0.5));
    assert!(up.metres > metres((0.0, 0.0), (1.5, 0.0)), "{up:?}");
    let bridge = map
        .network()
        .edges
        .iter()
        .filter(|edge| edge.level == hexcab_import::Level::Bridge)
        .count();
    assert_eq!(bridge, 2);
}

#[test]
fn disconnected_streets_are_left_out_and_counted() {
    let map = grid()
        .node(50, 10.0, 10.0, "")
        .node(51, 11.0, 10.0, "")
        .node(52, 11.0, 11.0, "")
        .way(&[50, 51, 52], "highway=residential")
        .node(60, 3.0, 0.0, "")
        .way(&[2, 60], "highway=residential oneway=yes");
    let network = map.network();
    assert_eq!(
        network.junctions.len(),
        8 + 1,
        "corner 2 and the eight other corners are ends of edges"
    );
    assert_eq!(network.found.parts_cut, 2);
    let island = 2.0 * (metres((10.0, 10.0), (11.0, 10.0)) + metres((11.0, 10.0), (11.0, 11.0)));
    near(
        network.found.metres_cut,
        island + metres((2.0, 0.0), (3.0, 0.0)),
    );
    assert!(graph(&network).snap(at(11.0, 10.0)).is_none());
}

#[test]
fn a_long_island_without_a_car_ferry_is_reported() {
    let map = grid()
        .node(50, 10.0, 0.0, "")
        .node(51, 14.0, 0.0, "")
        .way(&[50, 51], "highway=residential name=Jetty")
        .way(&[2, 50], "route=ferry motorcar=no");
    let found = map.network().found;
    assert_eq!(found.ferries, 0);
    let [island] = &found.islands[..] else {
        panic!("{:?}", found.islands)
    };
    assert_eq!(island.street.as_deref(), Some("Jetty"));
    near(island.metres, 2.0 * metres((10.0, 0.0), (14.0, 0.0)));
    assert!([at(10.0, 0.0), at(14.0, 0.0)].contains(&island.at));
}

#[test]
fn a_taxi_can_use_a_street_that_is_closed_to_other_cars() {
    let map = grid().node(90, 1.0, 0.5, "").way(
        &[1, 90, 12],
        "highway=secondary maxspeed=36 motor_vehicle=no taxi=yes",
    );
    let direct = metres((1.0, 0.0), (1.0, 0.5)) + metres((1.0, 0.5), (2.0, 1.0));
    near(leg(&map.graph(), (1.0, 0.0), (2.0, 1.0)).metres, direct);
}

#[test]
fn streets_that_reach_the_180th_meridian_are_refused() {
    for (west, east) in [
        (1_799_900_000, 1_800_000_000),
        (1_799_900_000, -1_799_900_000),
    ] {
        let dir = tempfile::tempdir().unwrap();
        let mut map = empty().way(&[1, 2], "highway=residential");
        map.nodes = vec![
            (1, -168_000_000, west, Vec::new()),
            (2, -168_000_000, east, Vec::new()),
        ];
        map.write(&dir.path().join("town.osm.pbf"), DEFAULT_STYLE);
        let request = request(dir.path(), Tz::named("Pacific/Fiji"));
        let error = import(&request, &mut |_| {}).unwrap_err().to_string();
        assert!(error.contains("reach the 180th meridian"), "{error}");
    }
}

#[test]
fn nodes_between_junctions_become_part_of_an_edge() {
    let map = empty()
        .node(1, 0.0, 0.0, "")
        .node(2, 0.5, 0.3, "")
        .node(3, 1.0, 0.0, "")
        .node(4, 1.5, 0.3, "")
        .node(5, 2.0, 0.0, "")
        .node(6, 1.0, 1.0, "")
        .node(7, 1.0, -1.0, "")
        .way(&[1, 2, 3], "highway=residential maxspeed=36")
        .way(&[3, 4, 5], "highway=residential maxspeed=36")
        .way(&[6, 3, 7], "highway=residential maxspeed=36");
    let network = map.network();
    assert_eq!((network.junctions.len(), network.edges.len()), (5, 8));
    let edge = network
        .edges
        .iter()
        .find(|edge| edge.shape == [at(0.5, 0.3)])
        .unwrap();
    let leg = metres((0.0, 0.0), (0.5, 0.3));
    near(edge.metres, leg * 2.0);
    near(edge.seconds, leg * 2.0 / 10.0);
}

#[test]
fn an_edge_ends_where_its_limit_changes() {
    let map = empty()
        .node(1, 0.0, 0.0, "")
        .node(2, 1.0, 0.0, "")
        .node(3, 2.0, 0.0, "")
        .way(
            &[1, 2],
            "highway=residential maxspeed=36 maxspeed:backward=18",
        )
        .way(&[2, 3], "highway=residential maxspeed=72");
    let network = map.network();
    assert_eq!(network.edges.len(), 4);
    let graph = graph(&network);
    let block = metres((0.0, 0.0), (1.0, 0.0));
    near(
        leg(&graph, (0.0, 0.0), (2.0, 0.0)).seconds,
        block / 10.0 + block / 20.0,
    );
    near(
        leg(&graph, (0.0, 0.0), (1.5, 0.0)).seconds,
        block / 10.0 + block / 40.0,
    );
    near(
        leg(&graph, (2.0, 0.0), (0.0, 0.0)).seconds,
        block / 5.0 + block / 20.0,
    );
}

#[test]
fn a_crescent_stays_on_the_map() {
    let map = grid()
        .node(70, 3.0, 0.0, "")
        .node(71, 4.0, 0.5, "")
        .node(72, 4.0, -0.5, "")
        .way(&[2, 70], "highway=residential maxspeed=36")
        .way(&[70, 71, 72, 70], "highway=residential maxspeed=36");
    let graph = map.graph();
    let far = at(4.0, 0.0);
    let snapped = graph.snap(far).unwrap();
    assert!(snapped.distance_m < 1.0, "{snapped:?}");
    let out = graph.leg(far, at(3.0, 0.0), NOON).unwrap();
    near(
        out.metres,
        metres((4.0, 0.0), (4.0, 0.5)) + metres((4.0, 0.5), (3.0, 0.0)),
    );
}

#[test]
fn a_street_that_is_mapped_twice_has_the_faster_limit() {
    let map = grid().way(&[0, 1], "highway=residential maxspeed=72");
    let network = map.network();
    assert_eq!(network.found.doubles, 2);
    near(
        leg(&graph(&network), (0.0, 0.0), (1.0, 0.0)).seconds,
        metres((0.0, 0.0), (1.0, 0.0)) / 20.0,
    );
}

#[test]
fn a_bollard_ends_a_street_on_both_sides() {
    let bollard = |tags: &str| {
        empty()
            .node(1, 0.0, 0.0, "")
            .node(2, 1.0, 0.0, tags)
            .node(3, 2.0, 0.0, "")
            .node(4, 1.0, 1.0, "")
            .way(&[1, 2, 3], "highway=residential maxspeed=36")
            .way(&[1, 4, 3], "highway=residential maxspeed=36")
    };
    let through = leg(&bollard("barrier=gate").graph(), (0.9, 0.0), (1.1, 0.0));
    near(through.metres, metres((0.9, 0.0), (1.1, 0.0)));
    let closed = bollard("barrier=bollard").network();
    assert_eq!(closed.found.closed, 1);
    let round = leg(&graph(&closed), (0.9, 0.0), (1.1, 0.0));
    let detour = metres((0.0, 0.0), (1.0, 1.0)) * 2.0 + metres((0.0, 0.0), (0.9, 0.0)) * 2.0;
    near(round.metres, detour);
}

#[test]
fn junctions_cost_a_wait_and_bends_do_not() {
    let times = Times {
        junction_s: 5.0,
        ..SPEED_LIMIT_ONLY
    };
    let graph = graph(&grid().network_with(&times));
    let bend = (0.0, 0.0);
    let middle = (1.0, 1.0);
    // From the middle of one street to the middle of another. Corner 0 between them is not a
    // junction.
    let round = leg(&graph, (0.5, bend.1), (bend.0, 0.5));
    // Half of the wait at the end of the second street remains.
    near(round.seconds - round.metres / 10.0, 2.5);
    // This drive crosses the junction in the middle.
    let over = leg(&graph, (0.5, middle.1), (1.5, middle.1));
    near(over.seconds - over.metres / 10.0, 2.5 + 2.5);
}

#[test]
fn left_out_ways_are_counted_by_reason() {
    let map = grid()
        .way(&[0, 11], "highway=footway")
        .way(&[0, 12], "highway=residential access=no")
        .way(&[0, 21], "highway=service service=slipway")
        .way(&[0, 20], "highway=service service=driveway")
        .way(&[0, 22], "highway=primary oneway=reversible")
        .way(&[10, 1], "building=yes")
        .way(&[20, 21], "highway=residential maxspeed=slow")
        .relation(
            "from=w2 via=n11 to=w5",
            "type=restriction restriction=no_left_turn",
        )
        .relation("stop=n1", "type=route route=bus");
    let found = map.network().found;
    let skipped: Vec<_> = found.skipped.into_iter().collect();
    assert_eq!(
        skipped,
        [
            (WayExclusion::NotForCars, 1),
            (WayExclusion::OwnGround, 1),
            (WayExclusion::NoAccess, 1),
            (WayExclusion::NoDirection, 1)
        ]
    );
    assert_eq!(
        (found.highways, found.streets, found.private_ways),
        (12, 7, 1)
    );
    assert_eq!((found.turn_restrictions, found.limits_unread), (1, 1));
}

#[test]
fn all_encodings_give_the_same_streets() {
    let map = grid()
        .node(70, 3.0, 0.0, "barrier=bollard")
        .node(71, 3.0, 1.0, "highway=traffic_signals")
        .way(&[2, 70, 71, 12], "highway=tertiary name=A&B\"<")
        .relation(
            "from=w2 via=n11 to=w5",
            "type=restriction restriction=no_left_turn",
        );
    let dir = tempfile::tempdir().unwrap();
    let expected = map.network();
    assert!(
        expected.names.contains(&"A&B\"<".to_owned()),
        "{:?}",
        expected.names
    );
    for (packed, dense, granularity, block) in [
        (true, true, 1_000, 3),
        (false, true, 100, 1),
        (true, false, 100, 4),
        (false, false, 1_000, 100),
    ] {
        let path = dir.path().join("a.pbf");
        map.write(
            &path,
            Style {
                packed,
                dense,
                granularity,
                block,
            },
        );
        let read = streets::read(
            &Extract::open(&path).unwrap(),
            None,
            None,
            &SPEED_LIMIT_ONLY,
            &mut |_| {},
        )
        .unwrap();
        assert_eq!(read.found.nodes, expected.found.nodes);
        assert_eq!(read.edges.len(), expected.edges.len());
        if granularity == 100 {
            assert_eq!(read, expected);
        }
    }
    let path = dir.path().join("a.xml");
    std::fs::write(&path, map.xml()).unwrap();
    let read = streets::read(
        &Extract::open(&path).unwrap(),
        None,
        None,
        &SPEED_LIMIT_ONLY,
        &mut |_| {},
    )
    .unwrap();
    assert_eq!(read, expected);
}

#[test]
fn streets_end_at_the_border_of_the_area() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("a.pbf");
    grid()
        .way(&[0, 1], "highway=residential")
        .write(&path, DEFAULT_STYLE);
    let side = |e7: i32, steps: f64, step: i32| (f64::from(e7) + steps * f64::from(step)) / 1e7;
    let area = Area {
        south: side(LAT, -0.5, NORTH),
        west: side(LON, -0.5, EAST),
        north: side(LAT, 1.5, NORTH),
        east: side(LON, 1.5, EAST),
    };
    let extract = Extract::open(&path).unwrap();
    let inside = streets::nodes_inside(&extract, area, &mut |_| {}).unwrap();
    let network = streets::read(
        &extract,
        Some(&inside),
        None,
        &SPEED_LIMIT_ONLY,
        &mut |_| {},
    )
    .unwrap();
    assert!(
        network
            .junctions
            .iter()
            .all(|(point, _)| area.contains(*point))
    );
    near(
        network.metres(),
        2.0 * 2.0 * (metres((0.0, 0.0), (1.0, 0.0)) + metres((0.0, 0.0), (0.0, 1.0))),
    );
    assert_eq!(network.found.outside, 2);
}

#[test]
fn a_street_ends_before_a_missing_node() {
    let mut map = grid();
    map.nodes.retain(|(id, ..)| *id != 1);
    let network = map.network();
    assert_eq!(network.found.nodes_missing, 1);
    let round = leg(&graph(&network), (0.0, 0.0), (2.0, 0.0));
    near(
        round.metres,
        2.0 * (metres((0.0, 0.0), (1.0, 0.0)) + metres((0.0, 0.0), (0.0, 1.0))),
    );
}
