//! Finds the largest part of the streets in which every place can be reached from every other (the
//! longest strongly connected component). A cab that was sent to another part could not come back.
//! It uses Tarjan's algorithm without recursion.

use std::collections::HashMap;

use super::{
    Island, StreetStatistics,
    arcs::{Arc, Arcs},
    collect::Ways,
};

const NOT_VISITED: u32 = u32::MAX;

/// The maximum number of disconnected parts that are listed in the summary.
const LISTED_MAX: usize = 3;
const LISTED_MIN_M: f64 = 1_000.0;

/// The arcs of the longest component. The others are counted and removed.
pub(super) fn largest(mut arcs: Arcs, ways: &Ways, found: &mut StreetStatistics) -> Arcs {
    let (component, parts) = parts(&arcs);
    let mut metres = vec![0.0; parts as usize];
    for arc in &arcs.all {
        if component[arc.from as usize] == component[arc.to as usize] && ways.is_in_town(arc) {
            metres[component[arc.from as usize] as usize] += arc.metres(ways);
        }
    }
    let longest = (0..parts).max_by(|&a, &b| {
        let by_length = metres[a as usize].total_cmp(&metres[b as usize]);
        by_length.then(b.cmp(&a))
    });
    let Some(longest) = longest else {
        return arcs;
    };
    found.metres_cut = found.metres - metres[longest as usize];
    arcs.all.retain(|arc| {
        ways.is_in_town(arc)
            || [arc.from, arc.to].map(|end| component[end as usize]) == [longest; 2]
    });
    let disconnected = Disconnected::new(&arcs, &component, longest);
    found.parts_cut = disconnected.parts;
    found.islands = disconnected.islands(&arcs, ways);
    arcs.all.retain(|arc| {
        component[arc.from as usize] == longest && component[arc.to as usize] == longest
    });
    let vertices = component.len();
    Arcs::sorted(arcs.all, vertices)
}

/// The streets that are not in the longest component, grouped into connected parts.
struct Disconnected {
    parts: u64,
    /// The union-find structure: another vertex of the same part, and finally the same one for the
    /// whole part. Vertices of the longest component refer to themselves.
    root: Vec<u32>,
    /// Whether a vertex is in one of the parts.
    is_disconnected: Vec<bool>,
}

impl Disconnected {
    fn new(arcs: &Arcs, component: &[u32], longest: u32) -> Self {
        let mut disconnected = Self {
            parts: 0,
            root: (0..component.len() as u32).collect(),
            is_disconnected: vec![false; component.len()],
        };
        for arc in &arcs.all {
            for vertex in [arc.from, arc.to] {
                let is_new = component[vertex as usize] != longest
                    && !disconnected.is_disconnected[vertex as usize];
                disconnected.is_disconnected[vertex as usize] |= is_new;
                disconnected.parts += u64::from(is_new);
            }
            if component[arc.from as usize] != longest && component[arc.to as usize] != longest {
                let a = disconnected.find(arc.from);
                let b = disconnected.find(arc.to);
                disconnected.parts -= u64::from(a != b);
                disconnected.root[a as usize] = b;
            }
        }
        disconnected
    }

    fn find(&mut self, mut vertex: u32) -> u32 {
        while self.root[vertex as usize] != vertex {
            self.root[vertex as usize] = self.root[self.root[vertex as usize] as usize];
            vertex = self.root[vertex as usize];
        }
        vertex
    }

    /// The longest parts with their street names.
    fn islands(mut self, arcs: &Arcs, ways: &Ways) -> Vec<Island> {
        // The length of each part in total and by street name. Parts are identified by their root.
        let mut pieces: HashMap<u32, (f64, HashMap<u32, f64>)> = HashMap::new();
        let is_disconnected = std::mem::take(&mut self.is_disconnected);
        let within =
            |arc: &&Arc| is_disconnected[arc.from as usize] && is_disconnected[arc.to as usize];
        for arc in arcs.all.iter().filter(within) {
            let root = self.find(arc.from);
            let (metres, names) = pieces.entry(root).or_default();
            let own = arc.metres(ways);
            *metres += own;
            let name = ways.streets[arc.street as usize].name;
            if name > 0 {
                *names.entry(name).or_default() += own;
            }
        }
        let mut longest: Vec<_> = pieces
            .into_iter()
            .filter(|(_, (metres, _))| *metres >= LISTED_MIN_M)
            .collect();
        // The parts come from a HashMap. Without the second key, equal lengths would be listed in a
        // different order in each run.
        longest.sort_by(|a, b| b.1.0.total_cmp(&a.1.0).then(a.0.cmp(&b.0)));
        longest.truncate(LISTED_MAX);
        let island = |(root, (metres, names)): (u32, (f64, HashMap<u32, f64>))| {
            let name = names
                .into_iter()
                .max_by(|a, b| a.1.total_cmp(&b.1).then(b.0.cmp(&a.0)));
            Island {
                metres,
                street: name.map(|(name, _)| ways.names[name as usize].clone()),
                at: ways.location(root),
            }
        };
        longest.into_iter().map(island).collect()
    }
}

/// The component of each vertex, and the number of components.
fn parts(arcs: &Arcs) -> (Vec<u32>, u32) {
    let count = arcs.vertices() as usize;
    let mut search = Search {
        arcs,
        order: vec![NOT_VISITED; count],
        low: vec![0; count],
        component: vec![NOT_VISITED; count],
        open: Vec::new(),
        visited: 0,
        parts: 0,
    };
    for vertex in 0..arcs.vertices() {
        if search.order[vertex as usize] == NOT_VISITED {
            search.from(vertex);
        }
    }
    (search.component, search.parts)
}

struct Search<'a> {
    arcs: &'a Arcs,
    /// The order in which the vertices were visited.
    order: Vec<u32>,
    /// The earliest visited vertex that can be reached from each vertex.
    low: Vec<u32>,
    component: Vec<u32>,
    /// Visited vertices whose component is not known yet.
    open: Vec<u32>,
    visited: u32,
    parts: u32,
}

impl Search<'_> {
    fn from(&mut self, start: u32) {
        // A path can be as long as the city has nodes, which is too deep for recursion.
        let mut path = vec![(start, 0)];
        self.visit(start);
        while let Some((vertex, next)) = path.last_mut() {
            let vertex = *vertex;
            if let Some(arc) = self.arcs.leaving(vertex).get(*next) {
                *next += 1;
                let to = arc.to as usize;
                if self.order[to] == NOT_VISITED {
                    self.visit(arc.to);
                    path.push((arc.to, 0));
                } else if self.component[to] == NOT_VISITED {
                    self.lower(vertex, self.order[to]);
                }
                continue;
            }
            path.pop();
            if let Some(&(before, _)) = path.last() {
                self.lower(before, self.low[vertex as usize]);
            }
            if self.low[vertex as usize] == self.order[vertex as usize] {
                self.finish_component(vertex);
            }
        }
    }

    fn visit(&mut self, vertex: u32) {
        self.order[vertex as usize] = self.visited;
        self.low[vertex as usize] = self.visited;
        self.visited += 1;
        self.open.push(vertex);
    }

    fn lower(&mut self, vertex: u32, to: u32) {
        let low = &mut self.low[vertex as usize];
        *low = to.min(*low);
    }

    /// Assigns all open vertices since `root` to one component.
    fn finish_component(&mut self, root: u32) {
        while let Some(vertex) = self.open.pop() {
            self.component[vertex as usize] = self.parts;
            if vertex == root {
                break;
            }
        }
        self.parts += 1;
    }
}
