//! Finds tiles in a PMTiles archive. Its directories and tiles are compressed with gzip, or not at
//! all.

use std::{
    fmt,
    fs::File,
    path::{Path, PathBuf},
};

use bytes::Bytes;
use pmtiles::{
    BackendResponse, HashMapCache, PmTilesReader, PmtError, PmtResult, SyncBackend, TileType,
};
use prost::Message as _;

use crate::{BasemapError, Tile, TileId, writer::METADATA};

/// Where a map is.
#[derive(Clone)]
pub enum MapFile {
    Disk(PathBuf),
    /// In the program.
    BuiltIn(&'static [u8]),
}

impl MapFile {
    /// # Errors
    /// Fails for the same reasons as [`Archive::open`].
    pub fn open(&self) -> Result<Archive, BasemapError> {
        match self {
            Self::Disk(path) => Archive::open(path),
            Self::BuiltIn(bytes) => Archive::new(Bytes::from_static(bytes), Path::new(BUILT_IN)),
        }
    }
}

const BUILT_IN: &str = "the built-in map";

impl fmt::Debug for MapFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Disk(path) => path.fmt(f),
            Self::BuiltIn(_) => f.write_str(BUILT_IN),
        }
    }
}

/// An open map. It reads only the parts of the file that are asked for.
pub struct Archive {
    reader: PmTilesReader<Source, HashMapCache>,
    path: PathBuf,
}

struct Source(Box<dyn SyncBackend + Send + Sync>);

impl SyncBackend for Source {
    fn read(&self, offset: u64, length: usize) -> PmtResult<BackendResponse> {
        self.0.read(offset, length)
    }
}

impl Archive {
    /// # Errors
    /// Fails if the file cannot be read, or is no archive with vector tiles.
    pub fn open(path: &Path) -> Result<Self, BasemapError> {
        let file = File::open(path).map_err(|error| explain(path, error.into()))?;
        Self::new(file, path)
    }

    fn new(
        source: impl SyncBackend + Send + Sync + 'static,
        path: &Path,
    ) -> Result<Self, BasemapError> {
        let source = Source(Box::new(source));
        let reader = PmTilesReader::try_from_source_and_cache(source, HashMapCache::default())
            .map_err(|error| explain(path, error))?;
        if reader.get_header().tile_type != TileType::Mvt {
            return Err(invalid(
                path,
                "its tiles are images, or have another format",
            ));
        }
        Ok(Self {
            reader,
            path: path.to_owned(),
        })
    }

    /// Whether [`write`](crate::write) wrote it, and not another program.
    pub fn is_own(&self) -> bool {
        self.reader
            .get_metadata()
            .is_ok_and(|metadata| metadata == METADATA)
    }

    /// Returns `None` if the map does not have the tile.
    ///
    /// # Errors
    /// Fails if the tile or a directory that leads to it cannot be read.
    pub fn tile(&self, id: TileId) -> Result<Option<Tile>, BasemapError> {
        let Some(coordinates) = id.coordinates() else {
            return Ok(None);
        };
        self.reader
            .get_tile_decompressed(coordinates)
            .map_err(|error| explain(&self.path, error))?
            .map(Tile::decode)
            .transpose()
            .map_err(|_| invalid(&self.path, "a tile cannot be decoded"))
    }

    /// Passes the tiles of the highest zoom to `visit`, each with the positions that have this
    /// content. On the open sea there are millions.
    ///
    /// # Errors
    /// Fails if any directory or tile cannot be read, also one of a lower zoom.
    pub fn for_each_detailed_tile(
        &self,
        mut visit: impl FnMut(&Tile, &mut dyn Iterator<Item = TileId>),
    ) -> Result<(), BasemapError> {
        let zoom = self.reader.get_header().max_zoom;
        for entry in self.reader.entries() {
            let entry = entry.map_err(|error| explain(&self.path, error))?;
            let mut run = entry.iter_coords().map(TileId::from).peekable();
            // Tiles of lower zooms are decoded only to find damage, because the gateway draws them.
            let tile = run.peek().map(|first| self.tile(*first)).transpose()?;
            let mut detailed = run.filter(|id| id.zoom == zoom).peekable();
            if let Some(tile) = tile.flatten()
                && detailed.peek().is_some()
            {
                visit(&tile, &mut detailed);
            }
        }
        Ok(())
    }
}

/// The library reports a part that cannot be decompressed as an I/O error, too.
fn explain(path: &Path, error: PmtError) -> BasemapError {
    let problem = if matches!(error, PmtError::UnsupportedCompression(_)) {
        "it is compressed, but not with gzip".to_owned()
    } else {
        format!("it is damaged or has another format ({error})")
    };
    if let PmtError::Reading(source) = error
        && source.raw_os_error().is_some()
    {
        let file = path.to_owned();
        return BasemapError::Read { file, source };
    }
    invalid(path, &problem)
}

fn invalid(path: &Path, problem: &str) -> BasemapError {
    BasemapError::Invalid {
        file: path.to_owned(),
        problem: problem.to_owned(),
    }
}
