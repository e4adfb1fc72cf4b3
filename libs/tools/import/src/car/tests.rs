//! Tests the rules of the OpenStreetMap wiki as tables.

use super::*;

fn with<T>(text: &str, ask: impl FnOnce(Tags<'_>) -> T) -> T {
    let pairs: Vec<(&str, &str)> = text
        .split_whitespace()
        .map(|pair| pair.split_once('=').unwrap())
        .collect();
    ask(Tags(&pairs))
}

/// The directions in which a car can drive, or the reason why it cannot.
fn ways(text: &str) -> Result<&'static str, WayExclusion> {
    with(text, way).map(|drive| match (drive.forward_kmh, drive.backward_kmh) {
        (Some(_), Some(_)) => "both",
        (Some(_), None) => "forward",
        (None, Some(_)) => "backward",
        (None, None) => "neither",
    })
}

#[test]
fn cars_use_streets_and_nothing_else() {
    for (tags, expected) in [
        ("highway=residential", Ok("both")),
        ("highway=living_street", Ok("both")),
        ("highway=road", Ok("both")),
        ("highway=service service=alley", Ok("both")),
        (
            "highway=service service=driveway",
            Err(WayExclusion::OwnGround),
        ),
        (
            "highway=service service=parking_aisle",
            Err(WayExclusion::OwnGround),
        ),
        ("highway=footway", Err(WayExclusion::NotForCars)),
        ("highway=track", Err(WayExclusion::NotForCars)),
        ("highway=pedestrian", Err(WayExclusion::NotForCars)),
        (
            "highway=construction construction=primary",
            Err(WayExclusion::NotForCars),
        ),
        ("highway=busway", Err(WayExclusion::NotForCars)),
        ("building=yes", Err(WayExclusion::NotForCars)),
        ("route=ferry", Err(WayExclusion::NotForCars)),
        ("highway=service area=yes", Err(WayExclusion::NoDirection)),
    ] {
        assert_eq!(ways(tags), expected, "{tags}");
    }
}

#[test]
fn the_most_specific_access_rule_applies() {
    for (tags, expected) in [
        ("highway=residential access=no", Err(WayExclusion::NoAccess)),
        (
            "highway=residential access=private",
            Err(WayExclusion::NoAccess),
        ),
        ("highway=residential access=permissive", Ok("both")),
        ("highway=residential access=destination", Ok("both")),
        (
            "highway=residential access=no motor_vehicle=yes",
            Ok("both"),
        ),
        (
            "highway=residential motor_vehicle=no",
            Err(WayExclusion::NoAccess),
        ),
        (
            "highway=residential vehicle=no motorcar=designated",
            Ok("both"),
        ),
        (
            "highway=residential motor_vehicle=yes motorcar=no",
            Err(WayExclusion::NoAccess),
        ),
        (
            "highway=service motor_vehicle=delivery",
            Err(WayExclusion::NoAccess),
        ),
        (
            "highway=unclassified motor_vehicle=agricultural;forestry",
            Err(WayExclusion::NoAccess),
        ),
        ("highway=residential access=psv", Ok("both")),
    ] {
        assert_eq!(ways(tags), expected, "{tags}");
    }
}

#[test]
fn taxis_use_streets_that_are_open_to_taxis() {
    for (tags, expected) in [
        ("highway=secondary motor_vehicle=no taxi=yes", Ok("both")),
        ("highway=service access=no psv=yes", Ok("both")),
        ("highway=service access=no psv=designated", Ok("both")),
        (
            "highway=service access=no bus=yes",
            Err(WayExclusion::NoAccess),
        ),
        (
            "highway=service psv=yes taxi=no",
            Err(WayExclusion::NoAccess),
        ),
        ("highway=busway psv=yes", Ok("both")),
        (
            "highway=busway bus=designated",
            Err(WayExclusion::NotForCars),
        ),
        ("highway=pedestrian taxi=yes", Ok("both")),
        ("highway=pedestrian", Err(WayExclusion::NotForCars)),
        ("highway=primary oneway=yes oneway:taxi=no", Ok("both")),
        ("highway=primary oneway=yes oneway:psv=no", Ok("both")),
        ("highway=primary oneway=yes oneway:bus=no", Ok("forward")),
        (
            "highway=primary oneway=yes lanes:psv:backward=1",
            Ok("both"),
        ),
        (
            "highway=primary oneway=yes lanes:bus:backward=1",
            Ok("forward"),
        ),
    ] {
        assert_eq!(ways(tags), expected, "{tags}");
    }
    assert!(!with("barrier=bollard psv=yes", closes));
    assert!(with("route=ferry motor_vehicle=yes", is_ferry));
    assert!(!with("route=ferry motor_vehicle=no", is_ferry));
}

#[test]
fn one_way_streets_are_tagged_or_implied() {
    for (tags, expected) in [
        ("highway=residential oneway=yes", Ok("forward")),
        ("highway=residential oneway=1", Ok("forward")),
        ("highway=residential oneway=-1", Ok("backward")),
        ("highway=residential oneway=reverse", Ok("backward")),
        ("highway=residential oneway=no", Ok("both")),
        ("highway=residential oneway=alternating", Ok("both")),
        (
            "highway=primary oneway=reversible",
            Err(WayExclusion::NoDirection),
        ),
        ("highway=motorway", Ok("forward")),
        ("highway=motorway oneway=no", Ok("both")),
        ("highway=motorway_link", Ok("both")),
        ("highway=tertiary junction=roundabout", Ok("forward")),
        ("highway=tertiary junction=circular", Ok("forward")),
        (
            "highway=tertiary junction=roundabout oneway=-1",
            Ok("backward"),
        ),
        (
            "highway=residential oneway=yes oneway:bicycle=no",
            Ok("forward"),
        ),
        (
            "highway=residential oneway=yes oneway:motor_vehicle=no",
            Ok("both"),
        ),
    ] {
        assert_eq!(ways(tags), expected, "{tags}");
    }
}

#[test]
fn limits_are_converted_from_their_unit() {
    for (tags, expected) in [
        ("maxspeed=50", Some(50.0)),
        ("maxspeed=50km/h", Some(50.0)),
        ("maxspeed=30mph", Some(48.280_32)),
        ("maxspeed=none", Some(130.0)),
        ("maxspeed=walk", Some(7.0)),
        ("maxspeed=DE:urban", Some(50.0)),
        ("maxspeed=DE:rural", Some(100.0)),
        ("maxspeed=RU:urban", Some(60.0)),
        ("maxspeed=GB:nsl_dual", Some(112.654_08)),
        ("maxspeed=DE:zone:30", Some(30.0)),
        ("maxspeed=FR:zone30", Some(30.0)),
        ("maxspeed=zone:20", Some(20.0)),
        ("zone:maxspeed=30", Some(30.0)),
        ("zone:maxspeed=DE:30", Some(30.0)),
        ("zone:maxspeed=DE:30 maxspeed:type=DE:urban", Some(30.0)),
        ("zone:traffic=DE:urban", Some(50.0)),
        ("source:maxspeed=DE:zone:20", Some(20.0)),
        ("maxspeed:type=BE-VLG:urban", Some(50.0)),
        ("maxspeed=GB:20", Some(32.186_88)),
        ("maxspeed=GB:zone20", Some(32.186_88)),
        ("maxspeed=50;30", Some(30.0)),
        ("maxspeed=signals", None),
        ("maxspeed=fast", None),
        ("maxspeed=0", None),
        ("maxspeed=500", None),
        ("maxspeed=signals maxspeed:type=AT:motorway", Some(130.0)),
        ("source:maxspeed=sign", None),
        ("maxspeed:forward=30 maxspeed=50", Some(30.0)),
        ("maxspeed:backward=30 maxspeed=50", Some(50.0)),
        ("", None),
    ] {
        let limit = with(tags, |tags| speed::limit_kmh(tags, "forward"));
        let near = |expected: f64| limit.is_some_and(|limit| (limit - expected).abs() < 1e-9);
        assert!(expected.map_or(limit.is_none(), near), "{tags}: {limit:?}");
    }
}

#[test]
fn limits_depend_on_the_direction_and_default_to_the_class() {
    let tags = "highway=residential maxspeed:forward=30 maxspeed:backward=20";
    let drive = with(tags, way).unwrap();
    assert_eq!(
        drive.forward_kmh.zip(drive.backward_kmh),
        Some((30.0, 20.0))
    );
    let drive = with("highway=residential", way).unwrap();
    assert_eq!(drive.forward_kmh, Some(40.0));
}

#[test]
fn a_limit_that_cannot_be_parsed_is_reported() {
    assert!(with("maxspeed=fast", speed::is_unread));
    assert!(!with("maxspeed=signals", speed::is_unread));
    assert!(!with("maxspeed=50", speed::is_unread));
    assert!(!with("highway=road", speed::is_unread));
}

#[test]
fn bollards_close_a_way_and_gates_do_not() {
    for (tags, expected) in [
        ("barrier=bollard", true),
        ("barrier=kerb", true),
        ("barrier=kerb kerb=rolled", false),
        ("barrier=kerb highway=crossing", false),
        ("barrier=fence", true),
        ("barrier=fence sensory=audible", false),
        ("barrier=bollard bollard=rising", false),
        ("barrier=bollard motor_vehicle=yes", false),
        ("barrier=gate", false),
        ("barrier=gate access=private", true),
        ("barrier=lift_gate motor_vehicle=no", true),
        ("barrier=cycle_barrier", true),
        ("barrier=jersey_barrier", true),
        ("barrier=toll_booth", false),
        ("highway=traffic_signals", false),
        ("highway=crossing bicycle=no", false),
    ] {
        assert_eq!(with(tags, closes), expected, "{tags}");
    }
}

#[test]
fn bridges_and_tunnels_are_levels() {
    for (tags, expected) in [
        ("highway=primary bridge=yes", Level::Bridge),
        ("highway=primary bridge=viaduct", Level::Bridge),
        ("highway=primary tunnel=building_passage", Level::Tunnel),
        ("highway=primary bridge=no", Level::Ground),
    ] {
        assert_eq!(with(tags, way).unwrap().level, expected, "{tags}");
    }
}

#[test]
fn only_a_closure_with_a_year_is_dated() {
    let works = "no @ (2027 Mar 01-2027 Aug 31)";
    for (key, rule, expected) in [
        ("motor_vehicle:conditional", works, Some(works)),
        (
            "access:conditional",
            "delivery @ (06:00-11:00); no @ 2027 Mar 01",
            Some("no @ 2027 Mar 01"),
        ),
        ("access:conditional", "no @ (20:00-06:00)", None),
        (
            "access:conditional",
            "yes @ (2027 Mar 01-2027 Aug 31)",
            None,
        ),
        ("bicycle:conditional", works, None),
    ] {
        assert_eq!(
            dated_closure(Tags(&[(key, rule)])),
            expected,
            "{key}={rule}"
        );
    }
}
