//! Decodes a block of a PBF file into nodes, ways and relations. Ids and coordinates are stored as
//! differences, so their sums are checked for overflow. References to strings are checked, too. The
//! caller adds the position in the file to an error.

use bytes::Bytes;
use hexcab_types::Point;
use prost::Message as _;

use super::{Item, Member, MemberKind, Node, NodeVisitor, Tags, wire};

pub(super) fn nodes(block: Bytes, to: &mut dyn NodeVisitor) -> Result<(), String> {
    let block = wire::NodesBlock::decode(block).map_err(decode_error)?;
    let strings = StringTable(&block.strings.s);
    let coordinates = Coordinates {
        granularity: i64::from(block.granularity()),
        lat: block.lat_offset(),
        lon: block.lon_offset(),
    };
    let mut tags = Vec::new();
    for group in &block.groups {
        for node in &group.nodes {
            if to.wants(node.id) {
                strings.pairs(&node.keys, &node.vals, &mut tags)?;
                to.take(Node {
                    id: node.id,
                    at: coordinates.point(node.id, node.lat, node.lon)?,
                    tags: Tags(&tags),
                });
            }
        }
        if let Some(dense) = &group.dense {
            dense_nodes(dense, &strings, &coordinates, to)?;
        }
    }
    Ok(())
}

pub(super) fn ways(block: Bytes, to: &mut dyn FnMut(Item<'_>)) -> Result<(), String> {
    let block = wire::WaysBlock::decode(block).map_err(decode_error)?;
    let strings = StringTable(&block.strings.s);
    let mut tags = Vec::new();
    let mut refs = Vec::new();
    for group in &block.groups {
        for way in &group.ways {
            strings.pairs(&way.keys, &way.vals, &mut tags)?;
            refs.clear();
            let mut sum = CheckedSum(0);
            for &step in &way.refs {
                refs.push(sum.add(step)?);
            }
            let tags = Tags(&tags);
            to(Item::Way {
                id: way.id,
                refs: &refs,
                tags,
            });
        }
        for relation in &group.relations {
            strings.pairs(&relation.keys, &relation.vals, &mut tags)?;
            to(Item::Relation {
                members: &members(relation, &strings)?,
                tags: Tags(&tags),
            });
        }
    }
    Ok(())
}

fn members<'a>(
    relation: &wire::Relation,
    strings: &StringTable<'a>,
) -> Result<Vec<Member<'a>>, String> {
    let mut id = CheckedSum(0);
    let ids_and_kinds = relation.member_ids.iter().zip(&relation.member_kinds);
    ids_and_kinds
        .zip(&relation.roles)
        .map(|((&step, kind), &role)| {
            Ok(Member {
                kind: match kind {
                    0 => MemberKind::Node,
                    1 => MemberKind::Way,
                    _ => MemberKind::Relation,
                },
                id: id.add(step)?,
                role: strings.string(role)?,
            })
        })
        .collect()
}

fn dense_nodes(
    dense: &wire::DenseNodes,
    strings: &StringTable<'_>,
    coordinates: &Coordinates,
    to: &mut dyn NodeVisitor,
) -> Result<(), String> {
    if dense.id.len() != dense.lat.len() || dense.id.len() != dense.lon.len() {
        return Err("the number of node ids differs from the number of coordinates".to_owned());
    }
    let mut id = CheckedSum(0);
    let mut lat = CheckedSum(0);
    let mut lon = CheckedSum(0);
    let mut words = dense.keys_vals.iter();
    let mut tags = Vec::new();
    let steps = dense.id.iter().zip(&dense.lat).zip(&dense.lon);
    for ((&id_step, &lat_step), &lon_step) in steps {
        // Each value is a difference to the previous node, so unwanted nodes are added up, too.
        let id = id.add(id_step)?;
        let lat = lat.add(lat_step)?;
        let lon = lon.add(lon_step)?;
        let wanted = to.wants(id);
        tags.clear();
        // Each node has pairs of key and value up to a zero. If no node of the group has tags, the
        // list is empty.
        while let Some(&key) = words.next().filter(|key| **key != 0) {
            let value = words.next().ok_or("a tag has a key but no value")?;
            if wanted {
                tags.push((strings.string(key)?, strings.string(*value)?));
            }
        }
        if wanted {
            to.take(Node {
                id,
                at: coordinates.point(id, lat, lon)?,
                tags: Tags(&tags),
            });
        }
    }
    Ok(())
}

fn decode_error(error: prost::DecodeError) -> String {
    format!("the block cannot be decoded ({error})")
}

struct CheckedSum(i64);

impl CheckedSum {
    fn add(&mut self, step: i64) -> Result<i64, String> {
        let sum = self.0.checked_add(step).ok_or("a number exceeds 64 bits")?;
        self.0 = sum;
        Ok(sum)
    }
}

/// Converts stored coordinates. They are multiples of `granularity` billionths of a degree, plus an
/// offset.
struct Coordinates {
    granularity: i64,
    lat: i64,
    lon: i64,
}

impl Coordinates {
    fn point(&self, id: i64, lat: i64, lon: i64) -> Result<Point, String> {
        let e7 = |offset: i64, steps: i64| {
            let nano = steps.checked_mul(self.granularity)?.checked_add(offset)?;
            // Rounds to the nearest 1e-7 degree. Plain division would round towards 0 in the south
            // and west.
            i32::try_from(nano.checked_add(50)?.div_euclid(100)).ok()
        };
        e7(self.lat, lat)
            .zip(e7(self.lon, lon))
            .and_then(|(lat, lon)| Point::from_e7(lat, lon).ok())
            .ok_or_else(|| format!("the coordinates of node {id} are out of range"))
    }
}

struct StringTable<'a>(&'a [Bytes]);

impl<'a> StringTable<'a> {
    fn string(&self, number: impl TryInto<usize>) -> Result<&'a str, String> {
        let bytes = (number.try_into().ok())
            .and_then(|number| self.0.get(number))
            .ok_or("a tag refers to a string that the block does not have")?;
        std::str::from_utf8(bytes).map_err(|_| "a tag is not valid UTF-8".to_owned())
    }

    fn pairs(
        &self,
        keys: &[u32],
        values: &[u32],
        into: &mut Vec<(&'a str, &'a str)>,
    ) -> Result<(), String> {
        if keys.len() != values.len() {
            return Err("an element has different numbers of keys and values".to_owned());
        }
        into.clear();
        for (&key, &value) in keys.iter().zip(values) {
            into.push((self.string(key)?, self.string(value)?));
        }
        Ok(())
    }
}
