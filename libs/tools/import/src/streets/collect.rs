//! Reads the extract in several passes. If an area is given, the first pass finds the ids of the
//! nodes within it ([`nodes_inside`]). The next pass reads the ways for cars, and the last one the
//! coordinates of their nodes. Only data of streets is kept: eight bytes per node reference and
//! twenty bytes per node.

use std::collections::HashMap;

use hexcab_cities::Area;
use hexcab_road::graph::StreetRestriction;
use hexcab_types::Point;

use super::{DatedClosure, StreetStatistics, arc::Arc, turns::Restriction};
use crate::{
    ImportProgress, ProgressCallback,
    car::{self, Class, Drive, WayExclusion, ferry::Ferry},
    extract::{Extract, ExtractError, Item, Node, NodeVisitor},
    region::Region,
};

#[derive(Debug, Clone, Copy)]
pub(super) struct Street {
    pub drive: Drive,
    /// The index of the street's name, or 0 if it has none.
    pub name: u32,
    /// The id of its way in the extract.
    pub way: i64,
    /// Whether it is only for the beginning or end of a ride.
    pub is_private: bool,
    /// Forward and backward.
    restrictions: [Option<StreetRestriction>; 2],
}

/// A part of a street whose nodes are all within the area.
#[derive(Debug, Clone, Copy)]
struct Section {
    street: u32,
    /// The index of its first node reference. It ends where the next section begins.
    first: usize,
}

#[derive(Debug, Default)]
pub(super) struct Ways {
    pub streets: Vec<Street>,
    pub names: Vec<String>,
    pub restrictions: Vec<Restriction>,
    /// By street.
    pub ferries: HashMap<u32, Ferry>,
    region: Option<Region>,
    sections: Vec<Section>,
    refs: Vec<i64>,
    /// The ids of the nodes, sorted and without duplicates, followed by the copies of closed nodes.
    ids: Vec<i64>,
    /// The number of ids before the copies.
    original_count: usize,
    places: Vec<Option<Point>>,
    closed: Vec<bool>,
    /// Whether a closed node is closed to residents, too.
    blocked: Vec<bool>,
    /// Gates for residents or for certain hours, by vertex.
    restricted: HashMap<u32, StreetRestriction>,
}

impl Ways {
    /// The parts of all streets between neighbouring nodes, in the order of their nodes.
    pub(super) fn stretches(&self) -> impl Iterator<Item = Arc> {
        let ends = self.sections.iter().skip(1).map(|next| next.first);
        let sections = self.sections.iter().zip(ends.chain([self.refs.len()]));
        sections
            .flat_map(|(section, end)| {
                self.refs[section.first..end].windows(2).map(|pair| Arc {
                    from: self.vertex_of(pair[0]),
                    to: self.vertex_of(pair[1]),
                    street: section.street,
                    backward: false,
                    is_private: self.streets[section.street as usize].is_private,
                })
            })
            // A way can name a node twice in a row, or nodes that the extract does not contain.
            .filter(|arc| {
                arc.from != arc.to && self.has_location(arc.from) && self.has_location(arc.to)
            })
    }

    /// The class of an arc, with the restrictions of its direction and its two nodes.
    pub(super) fn class(&self, arc: &Arc) -> Class {
        let street = &self.streets[arc.street as usize];
        let [from, to] = [arc.from, arc.to].map(|vertex| self.restricted.get(&vertex).copied());
        let mut class = street.drive.class;
        class.restriction = street.restrictions[usize::from(arc.backward)]
            .max(from)
            .max(to);
        class
    }

    /// Whether an arc counts for the statistics, which describe the town's streets.
    pub(super) fn is_in_town(&self, arc: &Arc) -> bool {
        !self.streets[arc.street as usize].drive.class.is_ferry()
            && self
                .region
                .is_none_or(|region| region.town.contains(self.location(arc.from)))
    }

    fn vertex_of(&self, node: i64) -> u32 {
        // The copies of closed nodes at the end repeat ids, and are not sorted.
        let found = self.ids[..self.original_count].binary_search(&node);
        found.expect("`ids` has every referenced node") as u32
    }

    /// The vertex of which this one is a copy, or else itself.
    pub(super) fn original(&self, vertex: u32) -> u32 {
        self.vertex_of(self.id(vertex))
    }

    fn has_location(&self, vertex: u32) -> bool {
        self.places[vertex as usize].is_some()
    }

    /// The vertex must be no copy.
    pub(super) fn is_blocked(&self, vertex: u32) -> bool {
        self.blocked[vertex as usize]
    }

    /// The location of a vertex. It must be known.
    pub(super) fn location(&self, vertex: u32) -> Point {
        self.places[vertex as usize].expect("arcs connect only vertices with known coordinates")
    }

    pub(super) fn is_closed(&self, vertex: u32) -> bool {
        self.closed[vertex as usize]
    }

    /// The node id of a vertex in the extract.
    pub(super) fn id(&self, vertex: u32) -> i64 {
        self.ids[vertex as usize]
    }

    pub(super) fn vertices(&self) -> usize {
        self.ids.len()
    }

    /// Adds another vertex at the same location. It is the end of a street that is closed there.
    pub(super) fn add_copy(&mut self, vertex: u32) -> u32 {
        let copy = self.ids.len() as u32;
        self.ids.push(self.id(vertex));
        self.places.push(self.places[vertex as usize]);
        self.closed.push(true);
        copy
    }
}

/// Reads the ways that cars can use. `inside` has the ids of the nodes within the area. With a
/// region, main roads are read beyond it, too.
pub(super) fn ways(
    extract: &Extract,
    inside: Option<&[i64]>,
    region: Option<Region>,
    found: &mut StreetStatistics,
    report: ProgressCallback<'_>,
) -> Result<Ways, ExtractError> {
    let mut ways = Ways {
        region,
        ..Ways::default()
    };
    let mut names = Names::default();
    let of = extract.bytes();
    let mut progress = |done| {
        report(ImportProgress::Read {
            what: "ways",
            done,
            of,
        })
    };
    let mut take = |item: Item<'_>| match item {
        Item::Relation { members, tags } => {
            ways.restrictions.extend(Restriction::new(members, tags));
        }
        Item::Way { id, refs, tags } => {
            let mut street = |drive, is_private| Street {
                drive,
                name: names.number(tags.first_of(&["name", "ref"]).unwrap_or_default()),
                way: id,
                is_private,
                restrictions: car::restrictions(tags),
            };
            if tags.get("highway").is_none() {
                if let Some(ferry) = Ferry::new(tags)
                    && ways.add(street(ferry.drive, false), refs, inside)
                {
                    ways.ferries.insert(ways.streets.len() as u32 - 1, ferry);
                }
                return;
            }
            found.highways += 1;
            match (car::way(tags), car::private_way(tags)) {
                (Err(WayExclusion::NoDirection), _) => found.skip(WayExclusion::NoDirection),
                (Err(refusal), None) => found.skip(refusal),
                (Err(_), Some(drive)) => {
                    found.private_ways += u64::from(ways.add(street(drive, true), refs, inside));
                }
                (Ok(drive), _) => {
                    let added = ways.add(street(drive, false), refs, inside);
                    let count = if added {
                        &mut found.streets
                    } else {
                        &mut found.outside
                    };
                    *count += 1;
                    found.limits_unread += u64::from(added && car::speed::is_unread(tags));
                    if let Some(rule) = car::dated_closure(tags).filter(|_| added) {
                        found.dated_closures.push(DatedClosure {
                            way: id,
                            name: tags.first_of(&["name", "ref"]).map(str::to_owned),
                            rule: rule.to_owned(),
                        });
                    }
                }
            }
        }
    };
    extract.ways(&mut take, &mut progress)?;
    ways.names = names.texts;
    ways.ids = ways.refs.clone();
    ways.ids.sort_unstable();
    ways.ids.dedup();
    ways.original_count = ways.ids.len();
    ways.places = vec![None; ways.ids.len()];
    ways.closed = vec![false; ways.ids.len()];
    ways.blocked = ways.closed.clone();
    Ok(ways)
}

impl Ways {
    /// Adds the sections of a street that are inside the area. Returns false if there are none.
    fn add(&mut self, street: Street, refs: &[i64], inside: Option<&[i64]>) -> bool {
        let is_regional =
            self.region.is_some() && street.drive.class.is_main_road() && !street.is_private;
        let inside = inside.filter(|_| !is_regional);
        let is_inside = |id: &i64| inside.is_none_or(|inside| inside.binary_search(id).is_ok());
        let number = self.streets.len() as u32;
        let mut added = false;
        for section in refs.chunk_by(|a, b| is_inside(a) && is_inside(b)) {
            if section.len() > 1 {
                let first = self.refs.len();
                self.sections.push(Section {
                    street: number,
                    first,
                });
                self.refs.extend(section);
                added = true;
            }
        }
        if added {
            self.streets.push(street);
        }
        added
    }
}

/// Reads the coordinates of all street nodes, and whether they close the street.
pub(super) fn places(
    extract: &Extract,
    ways: &mut Ways,
    found: &mut StreetStatistics,
    report: ProgressCallback<'_>,
) -> Result<(), ExtractError> {
    let of = extract.bytes();
    let mut progress = |done| {
        report(ImportProgress::Read {
            what: "nodes",
            done,
            of,
        })
    };
    let mut places = LocationReader {
        ways,
        next: 0,
        beyond_region: 0,
    };
    extract.nodes(&mut places, &mut progress)?;
    let beyond_region = places.beyond_region;
    found.nodes = ways.places.iter().flatten().count() as u64;
    found.nodes_missing = (ways.places.len() as u64).saturating_sub(found.nodes + beyond_region);
    found.closed = ways.closed.iter().filter(|closed| **closed).count() as u64;
    Ok(())
}

struct LocationReader<'a> {
    ways: &'a mut Ways,
    /// The index after the last node that was found. Files are usually sorted by id, so the next
    /// node is likely there.
    next: usize,
    beyond_region: u64,
}

impl NodeVisitor for LocationReader<'_> {
    fn wants(&mut self, id: i64) -> bool {
        let ids = &self.ways.ids;
        // Most nodes are between the last one that was found and the next one that is needed. This
        // check avoids a search for them.
        let before = self.next.checked_sub(1);
        let after = ids.get(self.next);
        if before.is_none_or(|at| ids[at] < id) && after.is_none_or(|next| id < *next) {
            return false;
        }
        match ids.binary_search(&id) {
            Ok(at) => {
                self.next = at + 1;
                true
            }
            Err(at) => {
                self.next = at;
                false
            }
        }
    }

    fn take(&mut self, node: Node<'_>) {
        // `wants` has just found this node, and has set `next` to the index after it.
        let at = self.next - 1;
        if self
            .ways
            .region
            .is_some_and(|region| !region.contains(node.at))
        {
            self.beyond_region += 1;
            return;
        }
        self.ways.places[at] = Some(node.at);
        if node.tags.0.is_empty() {
            return;
        }
        if let [Some(restriction), _] = car::restrictions(node.tags) {
            self.ways.restricted.insert(at as u32, restriction);
        }
        self.ways.closed[at] = car::closes(node.tags);
        self.ways.blocked[at] = car::blocks(node.tags);
    }
}

/// The ids of the nodes within an area, sorted.
///
/// # Errors
/// Fails if the extract cannot be read.
pub fn nodes_inside(
    extract: &Extract,
    area: Area,
    report: ProgressCallback<'_>,
) -> Result<Vec<i64>, ExtractError> {
    nodes_where(extract, &|point| area.contains(point), report)
}

pub(crate) fn nodes_where(
    extract: &Extract,
    is_wanted: &dyn Fn(Point) -> bool,
    report: ProgressCallback<'_>,
) -> Result<Vec<i64>, ExtractError> {
    struct Inside<'a> {
        is_wanted: &'a dyn Fn(Point) -> bool,
        ids: Vec<i64>,
    }
    impl NodeVisitor for Inside<'_> {
        fn wants(&mut self, _: i64) -> bool {
            true
        }
        fn take(&mut self, node: Node<'_>) {
            if (self.is_wanted)(node.at) {
                self.ids.push(node.id);
            }
        }
    }
    let mut inside = Inside {
        is_wanted,
        ids: Vec::new(),
    };
    let of = extract.bytes();
    let mut progress = |done| {
        report(ImportProgress::Read {
            what: "area",
            done,
            of,
        })
    };
    extract.nodes(&mut inside, &mut progress)?;
    inside.ids.sort_unstable();
    report(ImportProgress::Step(&format!(
        "found {} nodes within the area",
        inside.ids.len()
    )));
    Ok(inside.ids)
}

/// Street names without duplicates. The first one is empty.
struct Names {
    texts: Vec<String>,
    numbers: HashMap<String, u32>,
}

impl Default for Names {
    fn default() -> Self {
        Self {
            texts: vec![String::new()],
            numbers: HashMap::from([(String::new(), 0)]),
        }
    }
}

impl Names {
    fn number(&mut self, text: &str) -> u32 {
        if let Some(number) = self.numbers.get(text) {
            return *number;
        }
        let number = self.texts.len() as u32;
        self.texts.push(text.to_owned());
        self.numbers.insert(text.to_owned(), number);
        number
    }
}
