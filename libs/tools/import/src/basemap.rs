//! Reads the named places of a map with the schema of the Protomaps basemap.

use std::path::Path;

use hexcab_basemap::{
    Archive, BasemapError, Tile, TileId,
    geometry::unproject,
    tile::{Feature, Layer, Shape},
};
use hexcab_places::list::NamedPlace;
use hexcab_types::Point;

const LAYERS: [&str; 2] = ["places", "pois"];

/// The named places of a map. Their categories are the `kind`s of the map.
///
/// # Errors
/// Fails if the file cannot be read, or is no such map.
pub fn places(path: &Path) -> Result<Vec<NamedPlace>, BasemapError> {
    let mut places = Vec::new();
    Archive::open(path)?.for_each_detailed_tile(|tile, run| {
        let points = named_points(tile);
        // The long runs are sea or empty land, and counting through them would find nothing.
        if points.is_empty() {
            return;
        }
        for id in run {
            places.extend(points.iter().filter_map(|point| point.place(id)));
        }
    })?;
    Ok(places)
}

/// A place in a tile. `x` and `y` are fractions of the tile's side.
struct NamedPoint<'a> {
    name: &'a str,
    kind: &'a str,
    size_m: u32,
    x: f64,
    y: f64,
}

fn named_points(tile: &Tile) -> Vec<NamedPoint<'_>> {
    tile.layers
        .iter()
        .filter(|layer| LAYERS.contains(&layer.name.as_str()))
        .flat_map(|layer| layer.features.iter().map(move |feature| (layer, feature)))
        .filter_map(|(layer, feature)| NamedPoint::new(layer, feature))
        .collect()
}

impl<'a> NamedPoint<'a> {
    fn new(layer: &'a Layer, feature: &Feature) -> Option<Self> {
        let name = layer.text(feature, "name").trim();
        if name.is_empty() || feature.shape() != Shape::Point {
            return None;
        }
        let (x, y) = *feature.lines().first()?.first()?;
        let side = layer.side();
        // A point in the margin of a tile is also in the neighbour that it belongs to.
        let is_inside = (0..side).contains(&x) && (0..side).contains(&y);
        is_inside.then(|| Self {
            name,
            kind: match layer.text(feature, "kind").trim() {
                "locality" => match layer.text(feature, "kind_detail") {
                    detail @ ("city" | "town" | "village" | "hamlet") => detail,
                    _ => "isolated_dwelling",
                },
                kind => kind,
            },
            size_m: layer
                .value(feature, "min_zoom")
                .and_then(|zoom| zoom.number())
                .map_or(0, size_m),
            x: x as f64 / side as f64,
            y: y as f64 / side as f64,
        })
    }

    fn place(&self, tile: TileId) -> Option<NamedPlace> {
        let [lat, lon] = unproject(tile.to_world([self.x, self.y]));
        let at = Point::from_degrees(lat, lon).ok()?;
        Some(NamedPlace {
            size_m: self.size_m,
            ..NamedPlace::new(self.name, self.kind, at)
        })
    }
}

/// The basemap shows larger places from a lower zoom on, and has no other hint of their size.
fn size_m(min_zoom: f64) -> u32 {
    (50.0 * (16.0 - min_zoom).clamp(0.0, 5.0).exp2()) as u32
}
