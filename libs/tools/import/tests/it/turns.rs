//! Routes obey the turn restrictions of the extract.

use hexcab_road::{HourOfWeek, Movement, Origin, RoadGraph, RoadTimes as _};
use hexcab_types::Point;

use crate::{
    pbf::Map,
    town::{at, empty},
};

/// A street from the west to a crossing (ways 1 and 2), with arms to the north (3), the east (4)
/// and the south (5). A longer street (6) joins the ends of the eastern and the northern arm.
fn crossing() -> Map {
    let street = "highway=residential maxspeed=36";
    let one_way = "highway=residential maxspeed=36 oneway=yes";
    [
        (-2.0, 0.0),
        (-1.0, 0.0),
        (0.0, 0.0),
        (0.0, 1.0),
        (1.0, 0.0),
        (0.0, -1.0),
        (-1.0, -1.0),
    ]
    .into_iter()
    .zip(0..)
    .fold(empty(), |map, ((x, y), id)| map.node(id, x, y, ""))
    .way(&[0, 1], street)
    .way(&[1, 2], street)
    .way(&[2, 3], street)
    .way(&[2, 4], one_way)
    .way(&[2, 5], one_way)
    .way(&[4, 3], one_way)
    .way(&[5, 6, 1], one_way)
}

/// The length in blocks for a car that comes from the west. Leg and route must agree.
fn blocks_to(graph: &RoadGraph, to: Point) -> f64 {
    let from = Origin {
        at: at(-1.5, 0.0),
        movement: Some(Movement {
            heading_deg: 90,
            age_s: 0.0,
        }),
    };
    let hour = HourOfWeek::of_day(0, 0);
    let route = graph.route_from(from, to, hour).unwrap();
    let leg = graph.legs_from(&[from], to, hour)[0].unwrap();
    assert!((leg.metres - route.leg().metres).abs() < 0.1);
    (leg.metres / 210.0 * 2.0).round() / 2.0
}

#[test]
fn a_forbidden_turn_makes_a_route_longer() {
    let north = at(0.0, 0.5);
    assert_eq!(blocks_to(&crossing().graph(), north), 2.0);
    for (members, rule, blocks) in [
        ("from=w2 via=n2 to=w3", "restriction=no_left_turn", 4.5),
        ("from=w2 via=n2 to=w4", "restriction=only_straight_on", 4.5),
        ("from=w1 via=w2 to=w3", "restriction=no_left_turn", 4.5),
        ("from=w2 via=n2 to=w5", "restriction=no_right_turn", 2.0),
        (
            "from=w2 via=n2 to=w3",
            "restriction=no_left_turn except=psv",
            2.0,
        ),
        ("from=w2 via=n2 to=w3", "restriction:hgv=no_left_turn", 2.0),
        // The only allowed way is not in the extract.
        ("from=w2 via=n2 to=w99", "restriction=only_straight_on", 2.0),
    ] {
        let map = crossing().relation(members, &format!("type=restriction {rule}"));
        assert_eq!(blocks_to(&map.graph(), north), blocks, "{members} {rule}");
    }
}

#[test]
fn no_street_becomes_unreachable() {
    let forbidden = "type=restriction restriction=no_entry";
    let map = crossing().relation("from=w2 from=w3 via=n2 to=w5", forbidden);
    assert_eq!(blocks_to(&map.graph(), at(0.0, -0.5)), 2.0);
}
