//! Tests the places for the address search: those of an extract, and those of the built-in San
//! Francisco.

use std::path::PathBuf;

use hexcab_cities::{Area, Tz};
use hexcab_import::{import, places};
use hexcab_places::Places;

use crate::{
    pbf::{DEFAULT_STYLE, pairs},
    town::{at, grid, request},
};

#[test]
fn an_import_writes_streets_house_numbers_and_places() {
    let dir = tempfile::tempdir().unwrap();
    let mut map = grid();
    let middle = map
        .ways
        .iter_mut()
        .find(|(_, refs, _)| *refs == [1, 11, 21])
        .unwrap();
    middle.2.extend(pairs("name=Müllerstraße"));
    let map = map
        .node(90, 0.1, 1.1, "addr:street=Second addr:housenumber=7")
        // The same house again, at its entrance.
        .node(91, 0.1, 1.1, "addr:street=Second addr:housenumber=7")
        .node(92, 1.0, 0.4, "")
        .node(93, 1.2, 0.4, "")
        .node(94, 1.2, 0.6, "")
        .node(95, 1.0, 0.6, "")
        .way(
            &[92, 93, 94, 95, 92],
            "building=yes name=Adler tourism=hotel addr:street=Müllerstraße addr:housenumber=3;5",
        )
        .node(96, 1.5, 1.5, "place=suburb name=Mitte")
        .node(97, 1.5, 1.5, "amenity=bench name=Adlerbank")
        // There is no street for cars with this name.
        .node(98, 1.9, 1.9, "addr:place=Markt addr:housenumber=1")
        .node(99, 0.5, 2.1, "addr:housenumber=9")
        .relation("street=w3 house=n99", "type=associatedStreet name=Third")
        .way(&[11, 12, 22, 21, 11], "")
        .relation(
            "outer=w8",
            "type=multipolygon amenity=hospital name=Charité short_name=CCM",
        )
        .way(&[0, 11], "highway=pedestrian name=Marktgasse")
        .node(100, 30.0, 1.0, "tourism=hotel name=Abroad");
    map.write(&dir.path().join("town.osm.pbf"), DEFAULT_STYLE);
    let request = request(dir.path(), Tz::named("Europe/Berlin"));
    let summary = import(&request, &mut |_| {}).unwrap().to_string();
    assert!(
        summary.contains("5 house numbers and 3 other places"),
        "{summary}"
    );
    assert!(
        summary.contains("left out 1 that are more than 2000 m"),
        "{summary}"
    );
    let own = format!(
        "kind,lat,lon,name,category,length_m\nplace,{},{},Depot\n",
        at(0.3, 0.3).lat(),
        at(0.3, 0.3).lon()
    );
    std::fs::write(request.out.join("own-places.csv"), own).unwrap();

    let places = Places::load(request.out.to_str().unwrap())
        .unwrap()
        .0
        .unwrap();
    for (query, name, (x, y)) in [
        ("second 7", "Second 7", (0.1, 1.1)),
        ("muellerstr 5", "Müllerstraße 5", (1.1, 0.5)),
        ("adler", "Adler", (1.1, 0.5)),
        ("markt 1", "Markt 1", (1.9, 1.9)),
        ("third 9", "Third 9", (0.5, 2.1)),
        ("CCM", "Charité", (1.5, 1.5)),
        ("marktgasse & first", "First & Marktgasse", (0.0, 0.0)),
        ("depot", "Depot", (0.3, 0.3)),
        ("second & müller", "Müllerstraße & Second", (1.0, 1.0)),
    ] {
        let found = places.search(query, None, 1).remove(0);
        assert!(
            found.name == name || name.contains('&'),
            "{query}: {found:?}"
        );
        assert!(found.at.distance_m(at(x, y)) < 3.0, "{query}: {found:?}");
        assert_eq!(found.area.as_deref(), Some("Mitte"));
    }
    assert!(places.search("adlerbank", None, 1).is_empty());
    assert!(places.search("abroad", None, 1).is_empty());

    // A box leaves out what is outside of it.
    let west = Area {
        east: at(0.6, 0.0).lon(),
        west: at(-1.0, 0.0).lon(),
        south: at(0.0, -1.0).lat(),
        north: at(0.0, 3.0).lat(),
    };
    let request = hexcab_import::ImportRequest {
        area: Some(west),
        out: dir.path().join("west"),
        ..request
    };
    import(&request, &mut |_| {}).unwrap();
    let places = Places::load(request.out.to_str().unwrap())
        .unwrap()
        .0
        .unwrap();
    assert!(places.search("adler", None, 1).is_empty());
    assert_eq!(places.search("second 7", None, 1)[0].name, "Second 7");
}

/// It belongs to the suite `recorded`.
#[test]
fn the_built_in_places_match_the_data() {
    let repository = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let files = ["road-edges.csv.gz", places::BASEMAP_FILE];
    let Some(data) = hexcab_fixtures::san_francisco(&files) else {
        return;
    };
    let dir = tempfile::tempdir().unwrap();
    let written = dir.path().join("places.csv");
    places::from_data(&data).unwrap().write(&written).unwrap();
    let committed = repository.join("infra/cities/sf/places.csv");
    let is_equal = std::fs::read(written).unwrap() == std::fs::read(committed).unwrap();
    assert!(is_equal, "write the file again with `hexcab city places`");
}
