//! Knows the map of each city, and draws its tiles as small SVG images, for pages that must be quick on old phones
//! and cannot load a map library.
//!
//! - [`tile`]: selects the streets, parks and water of a tile
//! - [`drawing`]: writes them as SVG

mod drawing;
mod tile;

use std::{path::Path, sync::Arc};

use bytes::Bytes;
use hexcab_basemap::{MapFile, TileId};
use hexcab_cities::PerCity;
use moka::sync::Cache;
use tokio::sync::Semaphore;

use crate::cities::ShownCity;

/// Maximum number of images in the cache. One has some 20 kB.
const CACHED_MAX: u64 = 500;
/// How many images are drawn at the same time. Everybody can request any of them, and each takes
/// some milliseconds of a processor.
const DRAWN_AT_ONCE: usize = 2;

/// The maps of the cities.
pub struct StreetMap {
    /// The map of all cities. Without it, each city has its own.
    common: Option<MapFile>,
    own: PerCity<MapFile>,
    images: Cache<TileId, Bytes>,
    drawing: Arc<Semaphore>,
}

impl StreetMap {
    pub fn new(common: Option<&Path>) -> Self {
        Self {
            common: common.map(|path| MapFile::Disk(path.to_owned())),
            own: PerCity::default(),
            images: Cache::new(CACHED_MAX),
            drawing: Arc::new(Semaphore::new(DRAWN_AT_ONCE)),
        }
    }

    pub fn add_city(&self, city: &ShownCity) {
        if self.common.is_none()
            && let Some(file) = city.map()
        {
            self.own.add(city.id(), file);
        }
    }

    /// The map of a city, or the first one.
    pub fn file(&self, city: Option<&str>) -> Option<&MapFile> {
        let own = || city.map_or_else(|| self.own.values().next(), |id| self.own.get(id));
        self.common.as_ref().or_else(own)
    }

    /// The image of a tile. None if the map does not have it.
    ///
    /// # Errors
    /// If the file cannot be read or is no map with vector tiles.
    pub async fn image(self: &Arc<Self>, id: TileId) -> anyhow::Result<Option<Bytes>> {
        if let Some(image) = self.images.get(&id) {
            return Ok(Some(image));
        }
        let permit = self.drawing.clone().acquire_owned().await?;
        // Another request may have drawn it meanwhile.
        if let Some(image) = self.images.get(&id) {
            return Ok(Some(image));
        }
        let map = self.clone();
        let draw = move || {
            // The work continues if the client leaves, and so does its permit.
            let _permit = permit;
            map.draw(id)
        };
        let drawn = tokio::task::spawn_blocking(draw).await??;
        if let Some(image) = &drawn {
            self.images.insert(id, image.clone());
        }
        Ok(drawn)
    }

    fn draw(&self, id: TileId) -> anyhow::Result<Option<Bytes>> {
        for file in self.common.iter().chain(self.own.values()) {
            // The file is opened for every image, so the gateway also starts without it.
            if let Some(tile) = file.open()?.tile(id)? {
                return Ok(Some(drawing::draw(&tile::select(&tile), id.zoom).into()));
            }
        }
        Ok(None)
    }
}
