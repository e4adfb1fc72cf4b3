//! Cuts features into the tiles of a zoom.

use std::collections::BTreeMap;

use hexcab_basemap::{
    TileId,
    geometry::{Rectangle, Xy, area, ring_contains, simplify},
    layer_builder::{LayerBuilder, SIDE},
    tile::{Shape, Value},
};

use super::{DETAILED, ZOOMS};

/// How far lines and areas reach into the neighbours of a tile, as a share of its side. Without it,
/// wide streets would have a notch at each border.
const OVERLAP: f64 = 1.0 / 64.0;
/// An area that is smaller than this share of a tile is left out, except at the highest zoom.
const AREA_SIDE_MIN: f64 = 1.0 / 128.0;

pub(super) type Layers = BTreeMap<&'static str, LayerBuilder>;

pub(super) struct Feature {
    layer: &'static str,
    shape: Shape,
    /// Projected. For an area, each clockwise ring is followed by its holes.
    lines: Vec<Vec<Xy>>,
    min_zoom: u8,
    properties: Vec<(&'static str, Value)>,
}

impl Feature {
    pub fn point(layer: &'static str, at: Xy, min_zoom: u8) -> Self {
        Self {
            shape: Shape::Point,
            ..Self::line(layer, vec![vec![at]], min_zoom)
        }
    }

    pub const fn line(layer: &'static str, lines: Vec<Vec<Xy>>, min_zoom: u8) -> Self {
        Self {
            layer,
            shape: Shape::LineString,
            lines,
            min_zoom,
            properties: Vec::new(),
        }
    }

    pub fn area(layer: &'static str, kind: &str, rings: Vec<Vec<Xy>>, holes: &[Vec<Xy>]) -> Self {
        let turned = |mut ring: Vec<Xy>, is_clockwise: bool| {
            if (area(&ring) > 0.0) != is_clockwise {
                ring.reverse();
            }
            ring
        };
        let mut lines = Vec::new();
        for ring in rings {
            let own: Vec<_> = holes
                .iter()
                .filter(|it| ring_contains(&ring, it[0]))
                .collect();
            lines.push(turned(ring, true));
            lines.extend(own.into_iter().map(|hole| turned(hole.clone(), false)));
        }
        let min_zoom = if layer == "buildings" {
            DETAILED
        } else {
            *ZOOMS.start()
        };
        let feature = Self {
            shape: Shape::Polygon,
            ..Self::line(layer, lines, min_zoom)
        };
        feature.with("kind", kind)
    }

    /// Leaves out an empty text.
    pub fn with(mut self, key: &'static str, value: impl Into<Value>) -> Self {
        let value = value.into();
        if value != Value::default() {
            self.properties.push((key, value));
        }
        self
    }
}

/// The tiles that have a part of `bounds` and a feature.
pub(super) fn cut(features: &[Feature], bounds: Rectangle, zoom: u8) -> BTreeMap<TileId, Layers> {
    let side = 1.0 / f64::from(1_u32 << zoom);
    let mut tiles: BTreeMap<TileId, Layers> = BTreeMap::new();
    for feature in features.iter().filter(|feature| feature.min_zoom <= zoom) {
        let own = Rectangle::around(feature.lines.iter().flatten().copied());
        let is_small = feature.shape == Shape::Polygon && own.longer_side() < side * AREA_SIDE_MIN;
        if is_small && zoom < DETAILED {
            continue;
        }
        let overlap = if feature.shape == Shape::Point {
            0.0
        } else {
            side * OVERLAP
        };
        // A river or a border can be a thousand times as long as the town.
        let shown = Rectangle {
            min: [0, 1].map(|axis| (own.min[axis] - overlap).max(bounds.min[axis])),
            max: [0, 1].map(|axis| (own.max[axis] + overlap).min(bounds.max[axis])),
        };
        let unit = side / f64::from(SIDE);
        let lines: Vec<Vec<Xy>> = feature.lines.iter().map(|it| simplify(it, unit)).collect();
        for id in TileId::covering(shown, zoom) {
            let parts = clipped(feature.shape, &lines, id, overlap);
            if !parts.is_empty() {
                let layer = tiles.entry(id).or_default().entry(feature.layer);
                let properties = feature.properties.iter().map(|(key, value)| (*key, value));
                layer
                    .or_insert_with(|| LayerBuilder::new(feature.layer))
                    .add(feature.shape, &parts, properties);
            }
        }
    }
    tiles
}

/// The parts of the lines within a tile, in its units.
fn clipped(shape: Shape, lines: &[Vec<Xy>], id: TileId, overlap: f64) -> Vec<Vec<(i64, i64)>> {
    let tile = id.bounds();
    let window = tile.grown(overlap);
    let in_units = |line: Vec<Xy>| {
        let unit = |offset: f64| (offset / tile.longer_side() * f64::from(SIDE)).round() as i64;
        let point = |[x, y]: Xy| (unit(x - tile.min[0]), unit(y - tile.min[1]));
        let mut line: Vec<_> = line.into_iter().map(point).collect();
        line.dedup();
        line
    };
    match shape {
        Shape::Point | Shape::Unknown => lines
            .iter()
            .filter(|line| window.contains(line[0]))
            .map(|line| in_units(line.clone()))
            .collect(),
        Shape::LineString => lines
            .iter()
            .flat_map(|line| window.clip_line(line))
            .map(in_units)
            .filter(|line| line.len() > 1)
            .collect(),
        Shape::Polygon => lines
            .iter()
            .map(|ring| in_units(window.clip_ring(ring)))
            .map(|mut ring| {
                // The format closes a ring with a command, and not with its first point.
                ring.truncate(
                    ring.len() - usize::from(ring.len() > 1 && ring.first() == ring.last()),
                );
                ring
            })
            .filter(|ring| ring.len() > 2)
            .collect(),
    }
}
