//! Orders nodes by nested dissection: a few nodes that separate the map get the highest ranks, and
//! both sides are ordered in the same way.
//!
//! Separators come from inertial flow (Schild and Sommer 2015): a minimum cut between two opposite
//! ends of the map. It finds rivers and railways, which few streets cross.

use super::cut::FlowNetwork;

/// The lines along which opposite ends are sought, as east and north.
const DIRECTIONS: [[f32; 2]; 4] = [[1.0, 0.0], [0.0, 1.0], [1.0, 1.0], [1.0, -1.0]];
/// Each end has one in so many nodes, so no side of a cut is smaller.
const END_DIVISOR: usize = 4;

/// Returns the nodes, least important first. `positions` are metres east and north.
pub(crate) fn dissect(positions: &[[f32; 2]], edges: &[[u32; 2]]) -> Vec<u32> {
    let mut links: Vec<[u32; 2]> = edges.iter().map(|&[a, b]| [a.min(b), a.max(b)]).collect();
    links.sort_unstable();
    links.dedup();
    let mut parts = vec![Part {
        nodes: (0..positions.len() as u32).collect(),
        links,
    }];
    let mut order = Vec::with_capacity(positions.len());
    while let Some(part) = parts.pop() {
        if part.links.len() <= 1 {
            order.extend(part.nodes);
            continue;
        }
        let components = part.components();
        if components.len() > 1 {
            parts.extend(components);
            continue;
        }
        let is_separator = part.separator(positions);
        order.extend(
            part.nodes
                .iter()
                .zip(&is_separator)
                .filter_map(|(node, is)| is.then_some(node)),
        );
        parts.extend(part.split(|node| (!is_separator[node]).then_some(0)));
    }
    order.reverse();
    order
}

#[derive(Default)]
struct Part {
    nodes: Vec<u32>,
    /// Pairs of indices into `nodes`.
    links: Vec<[u32; 2]>,
}

impl Part {
    fn components(&self) -> Vec<Self> {
        let components = FlowNetwork::new(self.nodes.len(), &self.links).components();
        self.split(|node| Some(components[node] as usize))
    }

    /// Marks the nodes that end the smallest cut on its larger side.
    fn separator(&self, positions: &[[f32; 2]]) -> Vec<bool> {
        let mut network = FlowNetwork::new(self.nodes.len(), &self.links);
        let mut sorted: Vec<u32> = (0..self.nodes.len() as u32).collect();
        let end = self.nodes.len().div_ceil(END_DIVISOR);
        let mut size = usize::MAX;
        let mut sides = Vec::new();
        for [east, north] in DIRECTIONS {
            sorted.sort_by_cached_key(|&node| {
                let [x, y] = positions[self.nodes[node as usize] as usize];
                (x * east + y * north) as i32
            });
            if let Some(cut) =
                network.cut_below(size, &sorted[..end], &sorted[sorted.len() - end..])
            {
                (size, sides) = cut;
            }
        }
        let larger = 2 * sides.iter().filter(|side| **side).count() > sides.len();
        let mut is_separator = vec![false; sides.len()];
        for link in &self.links {
            let [a, b] = link.map(|node| node as usize);
            if sides[a] != sides[b] {
                is_separator[if sides[a] == larger { a } else { b }] = true;
            }
        }
        is_separator
    }

    /// Distributes the nodes to numbered parts, and drops those without a number.
    fn split(&self, part_of: impl Fn(usize) -> Option<usize>) -> Vec<Self> {
        let mut parts: Vec<Self> = Vec::new();
        let mut indices = vec![0; self.nodes.len()];
        for (index, &node) in self.nodes.iter().enumerate() {
            if let Some(part) = part_of(index) {
                parts.resize_with(parts.len().max(part + 1), Self::default);
                indices[index] = parts[part].nodes.len() as u32;
                parts[part].nodes.push(node);
            }
        }
        for link in &self.links {
            if let [Some(part), Some(_)] = link.map(|node| part_of(node as usize)) {
                parts[part]
                    .links
                    .push(link.map(|node| indices[node as usize]));
            }
        }
        parts
    }
}
