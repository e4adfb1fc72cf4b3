//! Reads and writes a city's map: a PMTiles archive with vector tiles. The import draws it or takes
//! named places from it, and the gateway serves it.
//!
//! - `archive`, `writer`: find tiles in the file, and write one, with the crate `pmtiles`
//! - `tile_id`: the position of a tile
//! - [`tile`], [`layer_builder`]: the content of a tile
//! - [`geometry`]: projects, clips and simplifies lines
//!
//! Invariant: [`Archive::for_each_detailed_tile`] fails for every file in which [`Archive::tile`]
//! fails for some tile, so the import does not accept a map that the gateway cannot draw.

mod archive;
pub mod geometry;
pub mod layer_builder;
pub mod tile;
mod tile_id;
mod writer;

use std::{io, path::PathBuf};

pub use self::{
    archive::{Archive, MapFile},
    tile::Tile,
    tile_id::TileId,
    writer::write,
};

/// A map that cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub enum BasemapError {
    #[error("cannot read {file}")]
    Read {
        file: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("cannot write {file}")]
    Write {
        file: PathBuf,
        #[source]
        source: pmtiles::PmtError,
    },
    /// The file has another format, or is damaged.
    #[error(
        "{file} is not a PMTiles archive with vector tiles: {problem}; extract the map again with `pmtiles extract`"
    )]
    Invalid { file: PathBuf, problem: String },
}
