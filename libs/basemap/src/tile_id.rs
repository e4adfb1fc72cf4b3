//! The position of a tile.

use pmtiles::TileCoord;

use crate::geometry::{Rectangle, Xy};

/// The position of a tile. Columns (`x`) and rows (`y`) are counted from the north-west.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TileId {
    pub zoom: u8,
    pub x: u32,
    pub y: u32,
}

impl TileId {
    /// The tiles of a zoom that have a part of a projected area.
    pub fn covering(area: Rectangle, zoom: u8) -> impl Iterator<Item = Self> {
        let across = f64::from(1_u32 << zoom);
        let tile = |world: f64| (world * across).clamp(0.0, across - 1.0) as u32;
        let [west, north] = area.min.map(tile);
        let [east, south] = area.max.map(tile);
        (west..=east).flat_map(move |x| (north..=south).map(move |y| Self { zoom, x, y }))
    }

    /// The projected point for one that is given in fractions of the tile's side.
    pub fn to_world(self, [x, y]: Xy) -> Xy {
        let across = f64::from(1_u32 << self.zoom);
        [f64::from(self.x) + x, f64::from(self.y) + y].map(|tiles| tiles / across)
    }

    pub fn bounds(self) -> Rectangle {
        Rectangle {
            min: self.to_world([0.0; 2]),
            max: self.to_world([1.0; 2]),
        }
    }

    /// The place of the tile in an archive: those of lower zooms come first, and those of one zoom
    /// follow a Hilbert curve. Returns `None` if the position is outside of the world.
    pub fn number(self) -> Option<u64> {
        Some(pmtiles::TileId::from(self.coordinates()?).value())
    }

    pub(crate) fn coordinates(self) -> Option<TileCoord> {
        TileCoord::new(self.zoom, self.x, self.y).ok()
    }
}

impl From<pmtiles::TileId> for TileId {
    fn from(number: pmtiles::TileId) -> Self {
        let coordinates = TileCoord::from(number);
        Self {
            zoom: coordinates.z(),
            x: coordinates.x(),
            y: coordinates.y(),
        }
    }
}
