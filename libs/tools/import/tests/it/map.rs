//! An import draws a map of the town.

use std::{collections::BTreeSet, path::Path};

use hexcab_basemap::Archive;
use hexcab_cities::{City, Tz, map};
use hexcab_import::{ImportError, import};

use crate::{
    pbf::{DEFAULT_STYLE, Map},
    town::{at, grid, request},
};

fn run(town: &Map, dir: &Path) -> Result<String, ImportError> {
    town.write(&dir.join("town.osm.pbf"), DEFAULT_STYLE);
    import(&request(dir, Tz::named("Europe/Berlin")), &mut |_| {})
        .map(|summary| summary.to_string())
}

#[test]
fn the_map_has_streets_areas_and_house_numbers() {
    let dir = tempfile::tempdir().unwrap();
    let town = grid()
        .node(90, 0.1, 1.1, "addr:street=Second addr:housenumber=7")
        .node(91, 1.5, 1.5, "place=suburb name=Mitte")
        .way(&[0, 1, 11], "")
        .way(&[0, 10, 11], "")
        .relation("outer=w7 outer=w8", "type=multipolygon leisure=park");
    run(&town, dir.path()).unwrap();
    let out = dir.path().join("out");
    let mut found = BTreeSet::new();
    let archive = Archive::open(&out.join(map::MAP_FILE)).unwrap();
    let collect = |tile: &hexcab_basemap::Tile, _: &mut dyn Iterator<Item = _>| {
        for layer in &tile.layers {
            for feature in &layer.features {
                let texts =
                    ["kind", "name", "addr_housenumber"].map(|key| layer.text(feature, key));
                found.insert(format!("{}: {}", layer.name, texts.join(" ").trim()));
            }
        }
    };
    archive.for_each_detailed_tile(collect).unwrap();
    for expected in [
        "roads: minor_road Second",
        "landuse: park",
        "buildings: address  7",
        "places: Mitte",
    ] {
        assert!(found.contains(expected), "{expected}: {found:#?}");
    }

    // The drawn streets are where the real ones are, and meet there.
    let file = map::find(out.to_str().unwrap()).unwrap();
    let area = City::read(&out).unwrap().area;
    let streets = map::streets(&file, area).unwrap().unwrap();
    let line = streets.street_line(at(0.5, 1.0), at(1.0, 1.5)).unwrap();
    let corners = [at(0.5, 1.0), at(1.0, 1.0), at(1.0, 1.5)];
    let is_passed = |corner: &_| line.iter().any(|point| point.distance_m(*corner) < 1.0);
    assert!(corners.iter().all(is_passed), "{line:?}");
}

#[test]
fn an_import_replaces_only_a_map_of_its_own() {
    let dir = tempfile::tempdir().unwrap();
    run(&grid(), dir.path()).unwrap();
    let file = dir.path().join("out").join(map::MAP_FILE);
    let first = std::fs::read(&file).unwrap();
    assert!(run(&grid(), dir.path()).unwrap().contains("map      drawn"));
    assert_eq!(std::fs::read(&file).unwrap(), first);

    let mut foreign = first;
    // The length of the metadata.
    foreign[32] = 0;
    std::fs::write(&file, &foreign).unwrap();
    assert!(
        run(&grid(), dir.path())
            .unwrap()
            .contains("a map from elsewhere")
    );
    assert_eq!(std::fs::read(&file).unwrap(), foreign);
}

#[test]
fn an_import_that_loses_many_streets_advises_a_margin_or_fails() {
    let with_islands = |count: i32| {
        (0..count).fold(grid(), |town, island| {
            let id = i64::from(100 + 2 * island);
            let y = f64::from(5 + island);
            let ends = town.node(id, 0.0, y, "").node(id + 1, 5.0, y, "");
            ends.way(&[id, id + 1], "highway=residential")
        })
    };
    let dir = tempfile::tempdir().unwrap();
    let advice = "reaches 2 km beyond the town";
    assert!(!run(&grid(), dir.path()).unwrap().contains(advice));
    assert!(run(&with_islands(1), dir.path()).unwrap().contains(advice));
    let error = run(&with_islands(3), dir.path()).unwrap_err().to_string();
    assert!(
        error.contains("most streets") && error.contains(advice),
        "{error}"
    );
}
