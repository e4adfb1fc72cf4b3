//! Tests of the reader and the writer with small maps.
#![allow(clippy::unwrap_used, reason = "a test's helpers fail as the test does")]

use std::{fs, path::Path};

use hexcab_basemap::{
    Archive, BasemapError, Tile, TileId,
    tile::{Feature, Layer},
};
use pmtiles::{PmTilesWriter, TileCoord, TileType};

const WORLD: TileId = id(0, 0, 0);

const fn id(zoom: u8, x: u32, y: u32) -> TileId {
    TileId { zoom, x, y }
}

fn tile(layer: &str) -> Tile {
    let layers = vec![Layer {
        name: layer.to_owned(),
        ..Layer::default()
    }];
    Tile { layers }
}

/// Writes a map of the zooms 0 and 1, in which these tiles have the same content.
fn write(path: &Path, ids: &[TileId]) {
    let tiles = ids.iter().map(|id| Ok((*id, tile("roads"))));
    hexcab_basemap::write(path, WORLD.bounds(), 0..=1, tiles).unwrap();
}

fn detailed_tiles(archive: &Archive) -> Result<Vec<TileId>, BasemapError> {
    let mut ids = Vec::new();
    archive.for_each_detailed_tile(|_, run| ids.extend(run))?;
    Ok(ids)
}

/// Checks that the search for one tile and the walk over all tiles report the same problem.
#[track_caller]
fn assert_refused(path: &Path, problem: &str) {
    let one = Archive::open(path).and_then(|archive| archive.tile(WORLD).map(drop));
    let all = Archive::open(path).and_then(|archive| detailed_tiles(&archive).map(drop));
    for result in [one, all] {
        let error = result.expect_err(problem).to_string();
        assert!(error.contains(problem), "{problem}: {error}");
        assert!(error.ends_with("again with `pmtiles extract`"), "{error}");
    }
}

#[test]
fn written_tiles_are_found_and_a_walk_visits_those_of_the_highest_zoom() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("map.pmtiles");
    let present = [WORLD, id(1, 0, 0), id(1, 0, 1), id(1, 1, 0)];
    write(&path, &present);
    let archive = Archive::open(&path).unwrap();
    assert!(archive.is_own());
    for id in present {
        assert_eq!(archive.tile(id).unwrap(), Some(tile("roads")));
    }
    for absent in [id(1, 1, 1), id(0, 7, 0), id(200, 0, 0)] {
        assert_eq!(archive.tile(absent).unwrap(), None);
    }
    assert_eq!(detailed_tiles(&archive).unwrap(), present[1..]);
}

/// Its root directory directly follows the header, which the writer of `pmtiles` does not do.
#[test]
fn the_map_of_san_francisco_is_read_completely() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../infra/cities/sf/basemap.pmtiles");
    let archive = Archive::open(&path).unwrap();
    assert!(archive.is_own());
    assert!(detailed_tiles(&archive).unwrap().len() > 50);
}

#[test]
fn a_failed_write_leaves_the_present_map_and_no_other_file() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("map.pmtiles");
    write(&path, &[WORLD]);
    let before = fs::read(&path).unwrap();
    let unread = Archive::open(&dir.path().join("missing")).map(|_| (WORLD, tile("water")));
    let written = hexcab_basemap::write(&path, WORLD.bounds(), 0..=1, [unread].into_iter());
    assert!(matches!(written, Err(BasemapError::Read { .. })));
    assert_eq!(fs::read(&path).unwrap(), before);
    assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
}

#[test]
fn a_walk_finds_a_damaged_tile_of_a_lower_zoom() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let header = PmTilesWriter::new(TileType::Mvt).max_zoom(2);
    let mut writer = header.create(file.as_file()).unwrap();
    let world = TileCoord::new(0, 0, 0).unwrap();
    writer.add_tile(world, b"no tile").unwrap();
    writer.finalize().unwrap();
    assert_refused(file.path(), "a tile cannot be decoded");
}

#[test]
fn a_damaged_map_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("map.pmtiles");
    write(&path, &[WORLD]);
    let valid = fs::read(&path).unwrap();
    let changed = |at: usize, new: &[u8]| {
        let mut bytes = valid.clone();
        bytes[at..at + new.len()].copy_from_slice(new);
        bytes
    };
    for (bytes, problem) in [
        (Vec::new(), "is damaged"),
        (vec![0; 200], "has another format"),
        (changed(99, &[2]), "its tiles are images"),
        (changed(98, &[3]), "not with gzip"),
        (changed(8, &[0xff; 8]), "is damaged"),
        (changed(56, &[0xff; 8]), "is damaged"),
        (changed(16, &[0xff; 8]), "is damaged"),
        (changed(127, &[0; 4]), "is damaged"),
        (changed(valid.len() - 8, &[0; 4]), "is damaged"),
        (valid[..valid.len() - 1].to_vec(), "is damaged"),
    ] {
        fs::write(&path, bytes).unwrap();
        assert_refused(&path, problem);
    }
}

#[test]
fn what_is_damaged_in_a_feature_is_left_out() {
    let layer = Layer::default();
    let cut = Feature {
        tags: vec![7, 9, 1],
        geometry: vec![18, 2, 2, 9, 4],
        ..Feature::default()
    };
    assert_eq!(layer.text(&cut, "kind"), "");
    assert_eq!(layer.side(), 4_096);
    assert!(cut.lines().is_empty());
}
