//! An import keeps the roads and places of the region, and the town stays as large as its box.

use hexcab_cities::{Area, City, CurrentRoads, Tz};
use hexcab_import::{ImportRequest, import};
use hexcab_places::list::PLACES_FILE;
use hexcab_road::{HourOfWeek, RoadGraph, RoadTimes as _, graph::ORDER_FILE};
use tempfile::TempDir;

use crate::{
    pbf::DEFAULT_STYLE,
    town::{at, grid, request},
};

/// A main road leads 40 km east, past a village, to an airport, and on beyond the region.
fn imported() -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    grid()
        .node(30, 100.0, 0.0, "")
        .node(31, 100.0, 5.0, "place=village name=Dorf")
        .node(32, 200.0, 0.0, "")
        .node(33, 200.0, 4.0, "aeroway=aerodrome name=Flughafen")
        .node(34, 400.0, 0.0, "place=town name=Fernstadt")
        .node(35, 100.0, 0.1, "shop=bakery name=Backstube")
        .way(&[2, 30, 32, 34], "highway=primary")
        .way(&[30, 31], "highway=residential")
        .way(&[32, 33], "highway=service")
        .write(&dir.path().join("town.osm.pbf"), DEFAULT_STYLE);
    let request = ImportRequest {
        area: Some(Area {
            south: 52.49,
            west: 13.39,
            north: 52.51,
            east: 13.41,
        }),
        region_km: 50,
        out: dir.path().to_owned(),
        ..request(dir.path(), Tz::named("Europe/Berlin"))
    };
    let summary = import(&request, &mut |_| {}).unwrap();
    assert_eq!(
        (summary.found.parts_cut, summary.found.nodes_missing),
        (0, 0)
    );
    dir
}

#[test]
fn the_region_has_its_destinations_and_the_roads_to_them() {
    let dir = imported();
    let places = std::fs::read_to_string(dir.path().join(PLACES_FILE)).unwrap();
    let listed = ["Dorf", "Flughafen", "Fernstadt", "Backstube"].map(|name| places.contains(name));
    assert_eq!(listed, [true, true, false, false]);

    let [home, village, airport, far] =
        [at(1.0, 1.0), at(100.0, 5.0), at(200.0, 4.0), at(400.0, 0.0)];
    let city = City::read(dir.path()).unwrap();
    assert!(!city.serves(village) && !city.drives_to(home, far));
    assert!(city.drives_to(home, airport) && city.brings_home(airport, home));
    assert!(!city.brings_home(airport, village));

    let roads = CurrentRoads::find(dir.path().to_str().unwrap(), None)
        .unwrap()
        .unwrap();
    assert!(roads.graph().snap(airport).is_some() && roads.graph().snap(village).is_none());
    assert_eq!(
        roads.meeting_point(village),
        None,
        "the car drives to the door"
    );
    for (place, km, is_unmapped) in [
        (village, 20.0..23.0, false),
        (airport, 41.0..42.0, false),
        (far, 85.0..95.0, true),
    ] {
        let leg = roads.leg(home, place, HourOfWeek::of_day(0, 0)).unwrap();
        assert!(km.contains(&(leg.metres / 1e3)), "{leg:?}");
        assert_eq!(roads.is_unmapped(place), is_unmapped);
    }
}

#[test]
fn a_damaged_or_missing_order_of_junctions_is_rebuilt() {
    let dir = imported();
    let file = dir.path().join(ORDER_FILE);
    let written = std::fs::read(&file).unwrap();
    std::fs::write(&file, "damaged").unwrap();
    RoadGraph::read(dir.path()).unwrap();
    assert_eq!(std::fs::read(&file).unwrap(), written);
    std::fs::remove_file(&file).unwrap();
    RoadGraph::read(dir.path()).unwrap();
    assert!(file.exists());
}

#[test]
fn an_estimate_ends_slowly_and_takes_no_road_that_hardly_helps() {
    let dir = imported();
    let roads = CurrentRoads::find(dir.path().to_str().unwrap(), None)
        .unwrap()
        .unwrap();
    let leg = |to| {
        roads
            .leg(at(0.0, 0.0), to, HourOfWeek::of_day(0, 0))
            .unwrap()
    };
    assert!((220.0..225.0).contains(&leg(at(0.0, -5.0)).seconds));
    // The airport is the nearest street to this place, which is 114 km from the town.
    assert!(leg(at(110.0, 500.0)).metres < 140_000.0);
}
