//! Reads the elements of an extract that the address search and the map need, with their geometry.
//!
//! It takes three passes, because each kind of element refers to the next: relations, ways, nodes.

use std::collections::HashMap;

use hexcab_types::Point;

use crate::{
    ImportProgress, ProgressCallback,
    chains::{self, Directions},
    extract::{Extract, ExtractError, Item, Member, MemberKind, Node, NodeVisitor, Tags},
    map::Drawn,
    places::PlaceTags,
    region::{self, Region},
};

pub use crate::chains::Line;

/// What the tags of an element say.
#[derive(Debug, Default)]
pub struct Description {
    pub place: Option<Box<PlaceTags>>,
    pub drawn: Option<Drawn>,
}

impl Description {
    fn new(tags: Tags<'_>, kind: MemberKind, associated_street: Option<&str>) -> Option<Self> {
        let place = PlaceTags::new(tags, kind, associated_street).map(Box::new);
        let drawn = Drawn::new(tags).filter(|_| kind != MemberKind::Node);
        (place.is_some() || drawn.is_some()).then_some(Self { place, drawn })
    }
}

#[derive(Debug)]
pub struct Element {
    pub description: Description,
    /// A node has one line of one point. A way has several if the extract lacks nodes in its
    /// middle. A relation has its outer rings.
    pub lines: Vec<Line>,
    pub holes: Vec<Line>,
}

/// Reads all elements, or those with a node `inside` an area and the destinations of a region.
///
/// # Errors
/// Fails if the extract cannot be read.
pub fn read(
    extract: &Extract,
    inside: Option<&[i64]>,
    region: Option<Region>,
    report: ProgressCallback<'_>,
) -> Result<Vec<Element>, ExtractError> {
    let of = extract.bytes();
    let mut progress = |done| {
        let what = "places";
        report(ImportProgress::Read { what, done, of });
    };
    let inside = Inside {
        ids: inside,
        has_region: region.is_some(),
    };
    let relations = Relations::read(extract, inside, &mut progress)?;
    let mut member_refs: HashMap<i64, Vec<i64>> = relations
        .areas
        .iter()
        .flat_map(|area| area.outer.iter().chain(&area.inner))
        .map(|way| (*way, Vec::new()))
        .collect();
    let mut ways = Vec::new();
    let mut take = |item: Item<'_>| {
        let Item::Way { id, refs, tags } = item else {
            return;
        };
        if let Some(own) = member_refs.get_mut(&id) {
            refs.clone_into(own);
        }
        if inside.keeps(refs, tags) {
            let description = relations.describe(MemberKind::Way, id, tags);
            ways.extend(description.map(|description| (description, refs.to_vec())));
        }
    };
    extract.ways(&mut take, &mut progress)?;

    let all_refs = ways
        .iter()
        .map(|(_, refs)| refs)
        .chain(member_refs.values());
    let mut nodes = Nodes::new(all_refs.flatten().copied().collect(), inside, &relations);
    extract.nodes(&mut nodes, &mut progress)?;
    let mut elements = std::mem::take(&mut nodes.elements);
    elements.extend(ways.into_iter().map(|(description, refs)| Element {
        description,
        lines: nodes.lines(&refs),
        holes: Vec::new(),
    }));
    let rings = |ways: &[i64]| {
        let parts = ways.iter().flat_map(|way| nodes.lines(&member_refs[way]));
        chains::join(parts.collect(), Directions::Any)
    };
    let geometries: Vec<[Vec<Line>; 2]> = relations
        .areas
        .iter()
        .map(|area| [rings(&area.outer), rings(&area.inner)])
        .collect();
    let areas = relations.areas.into_iter().zip(geometries);
    elements.extend(areas.map(|(area, [lines, holes])| Element {
        description: area.description,
        lines,
        holes,
    }));
    elements.retain(|element| {
        element
            .lines
            .iter()
            .flatten()
            .any(|(_, at)| region.is_none_or(|region| region.contains(*at)))
    });
    Ok(elements)
}

#[derive(Clone, Copy)]
struct Inside<'a> {
    /// The sorted ids of the nodes within the area, if there is one.
    ids: Option<&'a [i64]>,
    has_region: bool,
}

impl Inside<'_> {
    fn keeps(self, nodes: &[i64], tags: Tags<'_>) -> bool {
        self.has_any(nodes) || self.has_region && region::is_destination(tags)
    }

    fn has_any(self, nodes: &[i64]) -> bool {
        self.ids
            .is_none_or(|inside| nodes.iter().any(|id| inside.binary_search(id).is_ok()))
    }
}

#[derive(Default)]
struct Relations {
    areas: Vec<AreaRelation>,
    /// The street of houses that only have a number, as is usual in France.
    streets: HashMap<(MemberKind, i64), String>,
}

struct AreaRelation {
    description: Description,
    is_destination: bool,
    outer: Vec<i64>,
    inner: Vec<i64>,
}

impl Relations {
    fn read(
        extract: &Extract,
        inside: Inside<'_>,
        progress: &mut dyn FnMut(u64),
    ) -> Result<Self, ExtractError> {
        let mut relations = Self::default();
        let mut ways_inside = Vec::new();
        let mut take = |item: Item<'_>| match item {
            Item::Way { id, refs, .. } => ways_inside.extend(inside.has_any(refs).then_some(id)),
            Item::Relation { members, tags } => relations.add(members, tags),
        };
        extract.ways(&mut take, progress)?;
        ways_inside.sort_unstable();
        let is_inside = |way: &i64| ways_inside.binary_search(way).is_ok();
        relations
            .areas
            .retain(|it| inside.has_region && it.is_destination || it.outer.iter().any(is_inside));
        Ok(relations)
    }

    fn add(&mut self, members: &[Member<'_>], tags: Tags<'_>) {
        match (tags.get("type"), tags.get("name")) {
            (Some("associatedStreet"), Some(street)) => {
                let houses = members.iter().filter(|member| member.role != "street");
                let street_of = |house: &Member<'_>| ((house.kind, house.id), street.to_owned());
                self.streets.extend(houses.map(street_of));
            }
            (Some("multipolygon" | "site"), _) => {
                let ways = |is_inner: bool| {
                    members
                        .iter()
                        .filter(|it| it.kind == MemberKind::Way && (it.role == "inner") == is_inner)
                        .map(|member| member.id)
                        .collect()
                };
                let description = Description::new(tags, MemberKind::Relation, None);
                self.areas
                    .extend(description.map(|description| AreaRelation {
                        description,
                        is_destination: region::is_destination(tags),
                        outer: ways(false),
                        inner: ways(true),
                    }));
            }
            _ => {}
        }
    }

    fn describe(&self, kind: MemberKind, id: i64, tags: Tags<'_>) -> Option<Description> {
        if tags.0.is_empty() {
            return None;
        }
        let street = self.streets.get(&(kind, id));
        Description::new(tags, kind, street.map(String::as_str))
    }
}

/// Reads the nodes that are elements themselves, and the positions of the nodes of ways.
struct Nodes<'a> {
    /// Sorted.
    ids: Vec<i64>,
    positions: Vec<Option<Point>>,
    inside: Inside<'a>,
    relations: &'a Relations,
    elements: Vec<Element>,
}

impl<'a> Nodes<'a> {
    fn new(mut ids: Vec<i64>, inside: Inside<'a>, relations: &'a Relations) -> Self {
        ids.sort_unstable();
        ids.dedup();
        Self {
            positions: vec![None; ids.len()],
            ids,
            inside,
            relations,
            elements: Vec::new(),
        }
    }

    fn lines(&self, refs: &[i64]) -> Vec<Line> {
        let node = |id: &i64| Some((*id, self.positions[self.ids.binary_search(id).ok()?]?));
        let nodes: Vec<Option<(i64, Point)>> = refs.iter().map(node).collect();
        nodes
            .split(Option::is_none)
            .filter(|part| part.len() > 1)
            .map(|part| part.iter().flatten().copied().collect())
            .collect()
    }
}

impl NodeVisitor for Nodes<'_> {
    fn wants(&mut self, id: i64) -> bool {
        self.inside.has_region || self.inside.has_any(&[id]) || self.ids.binary_search(&id).is_ok()
    }

    fn take(&mut self, node: Node<'_>) {
        if let Ok(at) = self.ids.binary_search(&node.id) {
            self.positions[at] = Some(node.at);
        }
        if !node.tags.0.is_empty()
            && self.inside.keeps(&[node.id], node.tags)
            && let Some(description) = self
                .relations
                .describe(MemberKind::Node, node.id, node.tags)
        {
            self.elements.push(Element {
                description,
                lines: vec![vec![(node.id, node.at)]],
                holes: Vec::new(),
            });
        }
    }
}
