//! Draws the map of a town, with the layers and properties of the Protomaps basemap that the apps
//! use. So one style shows this map and a downloaded one.
//!
//! - `tags`: what the tags of an element draw
//! - `sea`: closes the coastline to an area
//! - `tiles`: cuts the features into tiles

mod sea;
mod tags;
mod tiles;

use std::{collections::BTreeMap, ops::RangeInclusive, path::Path};

use hexcab_basemap::{
    Archive, BasemapError, Tile, TileId,
    geometry::{Rectangle, Xy, project},
    layer_builder::LayerBuilder,
    tile::{Layer, Shape, Value},
};
use hexcab_cities::{Area, map::bounds};
use hexcab_places::{category, list::PlaceList};
use hexcab_types::Point;

use crate::{
    chains::{self, Directions, Line},
    survey::Element,
};
pub(crate) use tags::Drawn;
use tiles::Feature;

/// At the lowest zoom a screen shows a region. The apps enlarge the tiles of the highest one.
const ZOOMS: RangeInclusive<u8> = 8..=14;
const DETAILED: u8 = *ZOOMS.end();
/// How much is drawn around the town, as a share of the world: 4 km at the equator.
const MARGIN: f64 = 1e-4;
/// Places of a lower importance get no name on the map.
const LABELLED_IMPORTANCE_MIN: u8 = 50;

/// What is kept of a downloaded map: the properties of each layer.
const USED: [(&str, &[&str]); 6] = [
    ("earth", &[]),
    ("landuse", &["kind"]),
    ("water", &[]),
    (
        "roads",
        &[
            "kind",
            "kind_detail",
            "name",
            "oneway",
            "access",
            "is_bridge",
            "is_tunnel",
        ],
    ),
    ("buildings", &["kind"]),
    ("places", &["name", "min_zoom", "sort_key"]),
];

/// Writes the map of an extract. Returns false, and writes nothing, if the file is a map from
/// elsewhere.
///
/// # Errors
/// Fails if the file cannot be written.
pub(crate) fn draw(
    elements: &[Element],
    places: &PlaceList,
    area: Area,
    out: &Path,
) -> Result<bool, BasemapError> {
    if Archive::open(out).is_ok_and(|existing| !existing.is_own()) {
        return Ok(false);
    }
    let bounds = bounds(area).grown(MARGIN);
    let earth = Feature::area("earth", "earth", vec![bounds.corners().to_vec()], &[]);
    let mut features = vec![earth];
    features.extend(drawn_features(elements, bounds));
    features.extend(places.areas.iter().map(|area| {
        let importance = category::importance(&area.category);
        // From zoom 8 for a city to 14 for a farm.
        let min_zoom = DETAILED.min(17 - importance / 9);
        Feature::point("places", projected(area.at), min_zoom)
            .with("name", area.name.as_str())
            .with("min_zoom", min_zoom)
            .with("sort_key", 100 - importance)
    }));
    features.extend(labels(places));
    let tiles = ZOOMS.flat_map(|zoom| {
        let mut tiles = Vec::from_iter(tiles::cut(&features, bounds, zoom));
        tiles.sort_by_cached_key(|(id, _)| id.number());
        tiles
            .into_iter()
            .map(|(id, layers)| Ok((id, finish(layers))))
    });
    hexcab_basemap::write(out, bounds, ZOOMS, tiles).map(|()| true)
}

/// Writes the part of a downloaded map that the apps show of an area, and adds the house numbers
/// and important places of the list.
///
/// # Errors
/// Fails if a file cannot be read or written.
pub fn cut(source: &Path, places: &PlaceList, area: Area, out: &Path) -> Result<(), BasemapError> {
    let source = &Archive::open(source)?;
    let bounds = bounds(area).grown(MARGIN);
    let labels: Vec<Feature> = labels(places).collect();
    let tiles = ZOOMS.flat_map(|zoom| {
        let mut added = tiles::cut(&labels, bounds, zoom);
        let mut ids = Vec::from_iter(TileId::covering(bounds, zoom));
        ids.sort_by_cached_key(|id| id.number());
        ids.into_iter().filter_map(move |id| {
            let tile = source.tile(id).transpose()?;
            Some(tile.map(|tile| {
                let mut layers = added.remove(&id).unwrap_or_default();
                for layer in &tile.layers {
                    copy_used(layer, &mut layers);
                }
                (id, finish(layers))
            }))
        })
    });
    hexcab_basemap::write(out, bounds, ZOOMS, tiles)
}

fn finish(layers: tiles::Layers) -> Tile {
    let layers = layers.into_values().map(LayerBuilder::finish).collect();
    Tile { layers }
}

fn copy_used(source: &Layer, layers: &mut tiles::Layers) {
    let Some(&(name, keys)) = USED.iter().find(|(name, _)| *name == source.name) else {
        return;
    };
    let scaled =
        |value: i64| value * i64::from(hexcab_basemap::layer_builder::SIDE) / source.side();
    for feature in &source.features {
        let is_shown = match name {
            "roads" => feature.shape() == Shape::LineString,
            "places" => feature.shape() == Shape::Point,
            _ => feature.shape() == Shape::Polygon,
        };
        if is_shown {
            let lines: Vec<Vec<_>> = feature
                .lines()
                .iter()
                .map(|line| line.iter().map(|&(x, y)| (scaled(x), scaled(y))).collect())
                .collect();
            let used =
                |(key, value): &(&str, &Value)| keys.contains(key) && **value != Value::default();
            let layer = layers
                .entry(name)
                .or_insert_with(|| LayerBuilder::new(name));
            layer.add(
                feature.shape(),
                &lines,
                source.properties(feature).filter(used),
            );
        }
    }
}

fn drawn_features(elements: &[Element], bounds: Rectangle) -> Vec<Feature> {
    let mut features = Vec::new();
    let mut coast = Vec::new();
    let mut roads: BTreeMap<&tags::Road, Vec<Line>> = BTreeMap::new();
    for element in elements {
        match &element.description.drawn {
            Some(Drawn::Coast) => coast.extend(element.lines.iter().cloned()),
            Some(Drawn::Road(road)) => roads.entry(road).or_default().extend(element.lines.clone()),
            Some(Drawn::River) => {
                let lines = projected_lines(&element.lines);
                features.push(Feature::line("water", lines, 11).with("kind", "river"));
            }
            Some(Drawn::Area { layer, kind }) => {
                let holes = projected_lines(&element.holes);
                let rings = projected_lines(&element.lines);
                features.push(Feature::area(layer, kind, rings, &holes));
            }
            None => {}
        }
    }
    // A name is only shown along a line that is long enough for it.
    for (road, lines) in roads {
        for line in chains::join(lines, Directions::Any) {
            let feature = Feature::line("roads", projected_lines(&[line]), road.min_zoom);
            features.push(
                feature
                    .with("kind", road.kind)
                    .with("name", road.name.as_str()),
            );
        }
    }
    let coast = projected_lines(&chains::join(coast, Directions::Kept));
    let (water, islands) = sea::rings(&coast, bounds);
    features.push(Feature::area("water", "ocean", water, &islands));
    features
}

/// House numbers, and the names of stations, hotels and other important places.
fn labels(places: &PlaceList) -> impl Iterator<Item = Feature> {
    let important = places
        .places
        .iter()
        .filter(|it| category::importance(&it.category) >= LABELLED_IMPORTANCE_MIN)
        .filter(|place| !place.name.is_empty())
        .map(|place| {
            Feature::point("pois", projected(place.at), DETAILED)
                .with("kind", place.category.as_str())
                .with("name", place.name.as_str())
        });
    let houses = places.streets.iter().flat_map(|street| &street.addresses);
    important.chain(houses.map(|(number, at)| {
        Feature::point("buildings", projected(*at), DETAILED)
            .with("kind", "address")
            .with("addr_housenumber", &**number)
    }))
}

fn projected(at: Point) -> Xy {
    project(at.lat(), at.lon())
}

fn projected_lines(lines: &[Line]) -> Vec<Vec<Xy>> {
    let points = |line: &Line| line.iter().map(|(_, at)| projected(*at)).collect();
    lines.iter().map(points).collect()
}
