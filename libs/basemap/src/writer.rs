//! Writes a PMTiles archive. The same tiles always give the same bytes.

use std::{
    fs::{self, File},
    ops::RangeInclusive,
    path::Path,
};

use pmtiles::{PmTilesWriter, PmtError, TileType};
use prost::Message as _;

use crate::{
    BasemapError, Tile, TileId,
    geometry::{Rectangle, unproject},
};

/// The metadata of every map that hexcab writes.
pub(crate) const METADATA: &str = concat!(
    r#"{"generator":"hexcab","attribution":"© OpenStreetMap contributors","vector_layers":["#,
    r#"{"id":"earth","fields":{}},{"id":"landuse","fields":{}},{"id":"water","fields":{}},"#,
    r#"{"id":"roads","fields":{}},{"id":"buildings","fields":{}},{"id":"places","fields":{}},"#,
    r#"{"id":"pois","fields":{}}]}"#,
);

/// Writes the file, completely or not at all. `bounds` is the projected area of the map. The tiles
/// should come in the order of [`TileId::number`], which `pmtiles extract` requires of its source.
/// Empty ones, and those outside of the world, are left out.
///
/// # Errors
/// Fails if the file cannot be written, or with the first error among the tiles.
pub fn write(
    path: &Path,
    bounds: Rectangle,
    zooms: RangeInclusive<u8>,
    tiles: impl Iterator<Item = Result<(TileId, Tile), BasemapError>>,
) -> Result<(), BasemapError> {
    let unwritten = |source: PmtError| BasemapError::Write {
        file: path.to_owned(),
        source,
    };
    let partial = path.with_extension("partial");
    let write_and_rename = || {
        let file = File::create(&partial).map_err(|error| unwritten(error.into()))?;
        let mut writer = header(bounds, zooms).create(&file).map_err(unwritten)?;
        for tile in tiles {
            let (id, tile) = tile?;
            if let Some(coordinates) = id.coordinates() {
                let content = tile.encode_to_vec();
                writer.add_tile(coordinates, &content).map_err(unwritten)?;
            }
        }
        writer.finalize().map_err(unwritten)?;
        file.sync_all()
            .and_then(|()| fs::rename(&partial, path))
            .map_err(|error| unwritten(error.into()))
    };
    write_and_rename().inspect_err(|_| drop(fs::remove_file(&partial)))
}

fn header(bounds: Rectangle, zooms: RangeInclusive<u8>) -> PmTilesWriter {
    let [north, west] = unproject(bounds.min);
    let [south, east] = unproject(bounds.max);
    PmTilesWriter::new(TileType::Mvt)
        .metadata(METADATA)
        .min_zoom(*zooms.start())
        .max_zoom(*zooms.end())
        .bounds(west, south, east, north)
        .center(f64::midpoint(west, east), f64::midpoint(south, north))
        .center_zoom(*zooms.start())
}
