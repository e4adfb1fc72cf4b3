//! The protobuf messages of the [Vector Tile Specification], with the fields that hexcab uses.
//!
//! [Vector Tile Specification]: https://github.com/mapbox/vector-tile-spec/tree/master/2.1

use prost::{Enumeration, Message};

use crate::{TileId, geometry::Xy};

/// The commands of a geometry.
pub(crate) const MOVE_TO: u32 = 1;
pub(crate) const LINE_TO: u32 = 2;
pub(crate) const CLOSE_PATH: u32 = 7;

#[derive(Clone, PartialEq, Message)]
pub struct Tile {
    #[prost(message, repeated, tag = "3")]
    pub layers: Vec<Layer>,
}

#[derive(Clone, PartialEq, Message)]
pub struct Layer {
    #[prost(string, tag = "1")]
    pub name: String,
    #[prost(message, repeated, tag = "2")]
    pub features: Vec<Feature>,
    #[prost(string, repeated, tag = "3")]
    pub keys: Vec<String>,
    #[prost(message, repeated, tag = "4")]
    pub values: Vec<Value>,
    #[prost(uint32, optional, tag = "5", default = "4096")]
    pub extent: Option<u32>,
    #[prost(uint32, tag = "15")]
    pub version: u32,
}

#[derive(Clone, PartialEq, Message)]
pub struct Feature {
    /// Pairs of a key and a value, as their indexes in the layer.
    #[prost(uint32, repeated, tag = "2")]
    pub tags: Vec<u32>,
    #[prost(enumeration = "Shape", tag = "3")]
    pub shape: i32,
    #[prost(uint32, repeated, tag = "4")]
    pub geometry: Vec<u32>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Enumeration)]
pub enum Shape {
    Unknown = 0,
    Point = 1,
    LineString = 2,
    Polygon = 3,
}

/// One of the fields is set.
#[derive(Clone, PartialEq, Message)]
pub struct Value {
    #[prost(string, tag = "1")]
    pub text: String,
    #[prost(float, optional, tag = "2")]
    pub float: Option<f32>,
    #[prost(double, optional, tag = "3")]
    pub double: Option<f64>,
    #[prost(int64, optional, tag = "4")]
    pub int: Option<i64>,
    #[prost(uint64, optional, tag = "5")]
    pub uint: Option<u64>,
    #[prost(sint64, optional, tag = "6")]
    pub sint: Option<i64>,
    #[prost(bool, optional, tag = "7")]
    pub flag: Option<bool>,
}

impl Value {
    pub fn number(&self) -> Option<f64> {
        let whole = self.int.or(self.sint).map(|value| value as f64);
        let unsigned = self.uint.map(|value| value as f64);
        whole
            .or(unsigned)
            .or(self.double)
            .or(self.float.map(f64::from))
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self {
            text: text.to_owned(),
            ..Self::default()
        }
    }
}

impl From<u8> for Value {
    fn from(number: u8) -> Self {
        Self {
            uint: Some(number.into()),
            ..Self::default()
        }
    }
}

impl Layer {
    /// The side of the tile in the units of [`Feature::lines`]. It is never 0.
    pub fn side(&self) -> i64 {
        i64::from(self.extent().max(1))
    }

    /// The text of a property; empty if the feature does not have it, or it is no text.
    pub fn text(&self, feature: &Feature, key: &str) -> &str {
        self.value(feature, key).map_or("", |value| &value.text)
    }

    pub fn value(&self, feature: &Feature, key: &str) -> Option<&Value> {
        let found = self.properties(feature).find(|(own, _)| *own == key);
        found.map(|(_, value)| value)
    }

    pub fn properties(&self, feature: &Feature) -> impl Iterator<Item = (&str, &Value)> {
        let (tags, _) = feature.tags.as_chunks();
        tags.iter().filter_map(|&[key, value]| {
            let key = self.keys.get(key as usize)?;
            Some((key.as_str(), self.values.get(value as usize)?))
        })
    }

    /// The lines of a feature in the world, if this layer is in the tile `id`.
    pub fn projected_lines(&self, id: TileId, feature: &Feature) -> Vec<Vec<Xy>> {
        let side = self.side() as f64;
        let project = |(x, y): (i64, i64)| id.to_world([x as f64 / side, y as f64 / side]);
        feature
            .lines()
            .into_iter()
            .map(|line| line.into_iter().map(project).collect())
            .collect()
    }
}

impl Feature {
    /// The geometry, from the north-west corner of the tile. It can reach beyond the tile. A
    /// polygon has a line for each ring, and a point is a line of its own. A damaged end is left
    /// out.
    pub fn lines(&self) -> Vec<Vec<(i64, i64)>> {
        let mut lines: Vec<Vec<_>> = Vec::new();
        let mut at = (0, 0);
        let mut numbers = self.geometry.iter().copied();
        while let Some(number) = numbers.next() {
            let command = number & 7;
            let count = number >> 3;
            if command == CLOSE_PATH {
                continue;
            }
            for _ in 0..count {
                let (Some(x), Some(y)) = (numbers.next(), numbers.next()) else {
                    return lines;
                };
                at = (at.0 + unzigzag(x), at.1 + unzigzag(y));
                match (command, lines.last_mut()) {
                    (MOVE_TO, _) => lines.push(vec![at]),
                    (LINE_TO, Some(line)) => line.push(at),
                    _ => {}
                }
            }
        }
        lines
    }
}

/// Small negative numbers are stored as small positive ones.
fn unzigzag(value: u32) -> i64 {
    i64::from(value >> 1) ^ -i64::from(value & 1)
}
