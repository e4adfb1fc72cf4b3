//! Writes OpenStreetMap PBF files for the tests. It has its own complete message definitions, so
//! that an error in those of the reader is found.

use std::{collections::HashMap, io::Write as _, path::Path};

use flate2::{Compression, write::ZlibEncoder};
use prost::Message;

#[derive(Clone, PartialEq, Message)]
pub struct BlobHeader {
    #[prost(string, required, tag = "1")]
    pub r#type: String,
    #[prost(bytes = "vec", optional, tag = "2")]
    pub indexdata: Option<Vec<u8>>,
    #[prost(int32, required, tag = "3")]
    pub datasize: i32,
}

#[derive(Clone, PartialEq, Message)]
pub struct Blob {
    #[prost(bytes = "vec", optional, tag = "1")]
    pub raw: Option<Vec<u8>>,
    #[prost(int32, optional, tag = "2")]
    pub raw_size: Option<i32>,
    #[prost(bytes = "vec", optional, tag = "3")]
    pub zlib_data: Option<Vec<u8>>,
    #[prost(bytes = "vec", optional, tag = "7")]
    pub zstd_data: Option<Vec<u8>>,
}

#[derive(Clone, PartialEq, Message)]
struct HeaderBlock {
    #[prost(string, repeated, tag = "4")]
    required_features: Vec<String>,
    #[prost(string, optional, tag = "16")]
    writingprogram: Option<String>,
}

#[derive(Clone, PartialEq, Message)]
struct PrimitiveBlock {
    #[prost(message, required, tag = "1")]
    stringtable: StringTable,
    #[prost(message, repeated, tag = "2")]
    primitivegroup: Vec<PrimitiveGroup>,
    #[prost(int32, optional, tag = "17")]
    granularity: Option<i32>,
    #[prost(int64, optional, tag = "19")]
    lat_offset: Option<i64>,
    #[prost(int64, optional, tag = "20")]
    lon_offset: Option<i64>,
}

#[derive(Clone, PartialEq, Message)]
struct StringTable {
    #[prost(bytes = "vec", repeated, tag = "1")]
    s: Vec<Vec<u8>>,
}

#[derive(Clone, PartialEq, Message)]
struct PrimitiveGroup {
    #[prost(message, repeated, tag = "1")]
    nodes: Vec<PlainNode>,
    #[prost(message, optional, tag = "2")]
    dense: Option<DenseNodes>,
    #[prost(message, repeated, tag = "3")]
    ways: Vec<PlainWay>,
    #[prost(message, repeated, tag = "4")]
    relations: Vec<PlainRelation>,
}

#[derive(Clone, PartialEq, Message)]
struct PlainNode {
    #[prost(sint64, required, tag = "1")]
    id: i64,
    #[prost(uint32, repeated, tag = "2")]
    keys: Vec<u32>,
    #[prost(uint32, repeated, tag = "3")]
    vals: Vec<u32>,
    #[prost(sint64, required, tag = "8")]
    lat: i64,
    #[prost(sint64, required, tag = "9")]
    lon: i64,
}

#[derive(Clone, PartialEq, Message)]
struct DenseNodes {
    #[prost(sint64, repeated, tag = "1")]
    id: Vec<i64>,
    #[prost(message, optional, tag = "5")]
    denseinfo: Option<DenseInfo>,
    #[prost(sint64, repeated, tag = "8")]
    lat: Vec<i64>,
    #[prost(sint64, repeated, tag = "9")]
    lon: Vec<i64>,
    #[prost(int32, repeated, tag = "10")]
    keys_vals: Vec<i32>,
}

#[derive(Clone, PartialEq, Message)]
struct DenseInfo {
    #[prost(int32, repeated, tag = "1")]
    version: Vec<i32>,
    #[prost(sint64, repeated, tag = "2")]
    timestamp: Vec<i64>,
}

#[derive(Clone, PartialEq, Message)]
struct Info {
    #[prost(int32, optional, tag = "1")]
    version: Option<i32>,
}

#[derive(Clone, PartialEq, Message)]
struct PlainWay {
    #[prost(int64, required, tag = "1")]
    id: i64,
    #[prost(uint32, repeated, tag = "2")]
    keys: Vec<u32>,
    #[prost(uint32, repeated, tag = "3")]
    vals: Vec<u32>,
    #[prost(message, optional, tag = "4")]
    info: Option<Info>,
    #[prost(sint64, repeated, tag = "8")]
    refs: Vec<i64>,
}

#[derive(Clone, PartialEq, Message)]
struct PlainRelation {
    #[prost(int64, required, tag = "1")]
    id: i64,
    #[prost(uint32, repeated, tag = "2")]
    keys: Vec<u32>,
    #[prost(uint32, repeated, tag = "3")]
    vals: Vec<u32>,
    #[prost(int32, repeated, tag = "8")]
    roles_sid: Vec<i32>,
    #[prost(sint64, repeated, tag = "9")]
    memids: Vec<i64>,
    #[prost(int32, repeated, tag = "10")]
    types: Vec<i32>,
}

pub type Pairs = Vec<(String, String)>;

#[derive(Debug, Clone, Default)]
pub struct Map {
    /// The id, the latitude and longitude in 1e-7 degrees, and the tags of each node.
    pub nodes: Vec<(i64, i32, i32, Pairs)>,
    /// The id, the node ids and the tags of each way.
    pub ways: Vec<(i64, Vec<i64>, Pairs)>,
    /// Members as pairs of a role and `n5` for a node or `w5` for a way, and tags.
    pub relations: Vec<(Pairs, Pairs)>,
}

#[derive(Debug, Clone, Copy)]
pub struct Style {
    pub packed: bool,
    pub dense: bool,
    /// The unit of coordinates in billionths of a degree.
    pub granularity: i32,
    /// The number of elements per block.
    pub block: usize,
}

pub const DEFAULT_STYLE: Style = Style {
    packed: true,
    dense: true,
    granularity: 100,
    block: 8_000,
};

pub fn pairs(text: &str) -> Pairs {
    text.split_whitespace()
        .map(|pair| pair.split_once('=').unwrap())
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .collect()
}

impl Map {
    pub fn write(&self, path: &Path, style: Style) {
        std::fs::write(path, self.bytes(style)).unwrap();
    }

    pub fn bytes(&self, style: Style) -> Vec<u8> {
        let header = HeaderBlock {
            required_features: vec!["OsmSchema-V0.6".to_owned(), "DenseNodes".to_owned()],
            writingprogram: Some("hexcab's tests".to_owned()),
        };
        let mut bytes = blob("OSMHeader", &header.encode_to_vec(), style.packed);
        for nodes in self.nodes.chunks(style.block) {
            let mut table = Table::default();
            let offset = if style.granularity == 100 { 0 } else { 7_000 };
            let step = |e7: i32| (i64::from(e7) * 100 - offset) / i64::from(style.granularity);
            let group = if style.dense {
                PrimitiveGroup {
                    dense: Some(dense(nodes, &step, &mut table)),
                    ..Default::default()
                }
            } else {
                let plain = nodes.iter().map(|(id, lat, lon, tags)| {
                    let (keys, vals) = table.numbers(tags);
                    PlainNode {
                        id: *id,
                        keys,
                        vals,
                        lat: step(*lat),
                        lon: step(*lon),
                    }
                });
                PrimitiveGroup {
                    nodes: plain.collect(),
                    ..Default::default()
                }
            };
            let mut block = table.block(group);
            if style.granularity != 100 {
                block.granularity = Some(style.granularity);
                (block.lat_offset, block.lon_offset) = (Some(offset), Some(offset));
            }
            bytes.extend(blob("OSMData", &block.encode_to_vec(), style.packed));
        }
        for ways in self.ways.chunks(style.block) {
            let mut table = Table::default();
            let ways = ways.iter().map(|(id, refs, tags)| {
                let (keys, vals) = table.numbers(tags);
                let info = Some(Info { version: Some(3) });
                PlainWay {
                    id: *id,
                    keys,
                    vals,
                    info,
                    refs: steps(refs.iter().copied()),
                }
            });
            let group = PrimitiveGroup {
                ways: ways.collect(),
                ..Default::default()
            };
            bytes.extend(blob(
                "OSMData",
                &table.block(group).encode_to_vec(),
                style.packed,
            ));
        }
        if !self.relations.is_empty() {
            let mut table = Table::default();
            let relations = self.relations.iter().map(|(members, tags)| {
                let (keys, vals) = table.numbers(tags);
                let roles = table.numbers(members).0.into_iter();
                let ids = members
                    .iter()
                    .map(|(_, id)| id[1..].parse::<i64>().unwrap());
                let differences = ids.scan(0, |last, id| Some(id - std::mem::replace(last, id)));
                let is_way = |(_, id): &(String, String)| i32::from(id.starts_with('w'));
                PlainRelation {
                    id: 1,
                    keys,
                    vals,
                    roles_sid: roles.map(u32::cast_signed).collect(),
                    memids: differences.collect(),
                    types: members.iter().map(is_way).collect(),
                }
            });
            let group = PrimitiveGroup {
                relations: relations.collect(),
                ..Default::default()
            };
            bytes.extend(blob(
                "OSMData",
                &table.block(group).encode_to_vec(),
                style.packed,
            ));
        }
        bytes
    }

    pub fn xml(&self) -> String {
        let degrees = |e7: i32| format!("{:.7}", f64::from(e7) / 1e7);
        let escaped = |text: &str| {
            text.replace('&', "&amp;")
                .replace('"', "&quot;")
                .replace('<', "&lt;")
        };
        let tags = |tags: &Pairs| -> String {
            let tag = |(k, v): &(String, String)| {
                format!("<tag k=\"{}\" v=\"{}\"/>", escaped(k), escaped(v))
            };
            tags.iter().map(tag).collect()
        };
        let mut xml = "<?xml version='1.0' encoding='UTF-8'?>\n<osm version=\"0.6\">\n".to_owned();
        for (id, lat, lon, own) in &self.nodes {
            let lat = degrees(*lat);
            let lon = degrees(*lon);
            let own = tags(own);
            xml += &format!("<node id=\"{id}\" lat=\"{lat}\" lon=\"{lon}\">{own}</node>\n");
        }
        for (id, refs, own) in &self.ways {
            let refs: String = refs
                .iter()
                .map(|id| format!("<nd ref=\"{id}\"/>"))
                .collect();
            xml += &format!("<way id=\"{id}\">{refs}{}</way>\n", tags(own));
        }
        for (members, own) in &self.relations {
            let member = |(role, id): &(String, String)| {
                let kind = if id.starts_with('w') { "way" } else { "node" };
                format!(
                    "<member type=\"{kind}\" ref=\"{}\" role=\"{role}\"/>",
                    &id[1..]
                )
            };
            let members: String = members.iter().map(member).collect();
            xml += &format!("<relation id=\"1\">{members}{}</relation>\n", tags(own));
        }
        xml + "</osm>\n"
    }
}

fn dense(
    nodes: &[(i64, i32, i32, Pairs)],
    step: &dyn Fn(i32) -> i64,
    table: &mut Table,
) -> DenseNodes {
    let mut keys_vals = Vec::new();
    if nodes.iter().any(|(.., tags)| !tags.is_empty()) {
        for (.., tags) in nodes {
            let (keys, vals) = table.numbers(tags);
            keys_vals.extend(
                keys.iter()
                    .zip(&vals)
                    .flat_map(|(k, v)| [*k as i32, *v as i32]),
            );
            keys_vals.push(0);
        }
    }
    DenseNodes {
        id: steps(nodes.iter().map(|(id, ..)| *id)),
        denseinfo: Some(DenseInfo {
            version: vec![1; nodes.len()],
            timestamp: vec![1; nodes.len()],
        }),
        lat: steps(nodes.iter().map(|(_, lat, ..)| step(*lat))),
        lon: steps(nodes.iter().map(|(_, _, lon, _)| step(*lon))),
        keys_vals,
    }
}

fn steps(figures: impl Iterator<Item = i64>) -> Vec<i64> {
    let mut last = 0;
    figures
        .map(|figure| figure - std::mem::replace(&mut last, figure))
        .collect()
}

pub fn blob(kind: &str, block: &[u8], packed: bool) -> Vec<u8> {
    let blob = if packed {
        let mut zlib = ZlibEncoder::new(Vec::new(), Compression::fast());
        zlib.write_all(block).unwrap();
        Blob {
            zlib_data: Some(zlib.finish().unwrap()),
            raw_size: Some(block.len() as i32),
            ..Default::default()
        }
    } else {
        Blob {
            raw: Some(block.to_vec()),
            ..Default::default()
        }
    };
    framed(kind, &blob)
}

pub fn framed(kind: &str, blob: &Blob) -> Vec<u8> {
    let blob = blob.encode_to_vec();
    let header = BlobHeader {
        r#type: kind.to_owned(),
        indexdata: None,
        datasize: blob.len() as i32,
    }
    .encode_to_vec();
    [&(header.len() as u32).to_be_bytes()[..], &header, &blob].concat()
}

#[derive(Default)]
struct Table {
    words: Vec<String>,
    numbers: HashMap<String, u32>,
}

impl Table {
    fn number(&mut self, text: &str) -> u32 {
        if let Some(number) = self.numbers.get(text) {
            return *number;
        }
        // The first string of a table must be empty.
        self.words.push(text.to_owned());
        let number = self.words.len() as u32;
        self.numbers.insert(text.to_owned(), number);
        number
    }

    fn numbers(&mut self, tags: &Pairs) -> (Vec<u32>, Vec<u32>) {
        tags.iter()
            .map(|(key, value)| (self.number(key), self.number(value)))
            .unzip()
    }

    fn block(self, group: PrimitiveGroup) -> PrimitiveBlock {
        let words = self.words.into_iter().map(String::into_bytes);
        PrimitiveBlock {
            stringtable: StringTable {
                s: [Vec::new()].into_iter().chain(words).collect(),
            },
            primitivegroup: vec![group],
            ..Default::default()
        }
    }
}
