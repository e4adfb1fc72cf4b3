//! Creates the parts of streets between neighbouring nodes, one for each direction in which cars
//! can drive. They are sorted by start and end vertex. There is at most one between two vertices,
//! and none is a loop.

pub(super) use super::arc::Arc;
use super::{StreetStatistics, collect::Ways};

impl Arc {
    /// The great-circle length in metres.
    pub(super) fn metres(&self, ways: &Ways) -> f64 {
        ways.location(self.from).distance_m(ways.location(self.to))
    }

    /// The speed limit in km/h.
    pub(super) fn limit_kmh(&self, ways: &Ways) -> f64 {
        let drive = ways.streets[self.street as usize].drive;
        let limit = if self.backward {
            drive.backward_kmh
        } else {
            drive.forward_kmh
        };
        limit.expect("arcs exist only for directions with a limit")
    }
}

/// All arcs, indexed by start vertex.
#[derive(Debug)]
pub(super) struct Arcs {
    pub all: Vec<Arc>,
    /// The arcs `all[first[v]..first[v + 1]]` leave vertex `v`.
    first: Vec<usize>,
}

impl Arcs {
    /// Creates the arcs of all public streets. A closed node becomes a separate end of the street
    /// on each side.
    pub(super) fn new(ways: &mut Ways, found: &mut StreetStatistics) -> Self {
        let mut all = Vec::new();
        let stretches: Vec<Arc> = ways.stretches().filter(|arc| !arc.is_private).collect();
        for stretch in stretches {
            let drive = ways.streets[stretch.street as usize].drive;
            let [a, b] = [stretch.from, stretch.to].map(|vertex| {
                if ways.is_closed(vertex) {
                    ways.add_copy(vertex)
                } else {
                    vertex
                }
            });
            let arc = |from, to, backward| Arc {
                from,
                to,
                backward,
                ..stretch
            };
            all.extend(drive.forward_kmh.map(|_| arc(a, b, false)));
            all.extend(drive.backward_kmh.map(|_| arc(b, a, true)));
        }
        let before = all.len();
        all.sort_unstable_by(|a, b| {
            (a.from, a.to)
                .cmp(&(b.from, b.to))
                .then_with(|| ways.class(b).restriction.cmp(&ways.class(a).restriction))
                .then_with(|| b.limit_kmh(ways).total_cmp(&a.limit_kmh(ways)))
                .then((a.street, a.backward).cmp(&(b.street, b.backward)))
        });
        // If several arcs connect the same vertices, the most restricted and then the fastest is kept.
        all.dedup_by_key(|arc| (arc.from, arc.to));
        found.doubles = (before - all.len()) as u64;
        found.metres = all
            .iter()
            .filter(|arc| ways.is_in_town(arc))
            .map(|arc| arc.metres(ways))
            .sum();
        Self::sorted(all, ways.vertices())
    }

    /// Indexes arcs that are already sorted.
    pub(super) fn sorted(all: Vec<Arc>, vertices: usize) -> Self {
        let mut first = vec![0; vertices + 1];
        for arc in &all {
            first[arc.from as usize + 1] += 1;
        }
        for vertex in 0..vertices {
            first[vertex + 1] += first[vertex];
        }
        Self { all, first }
    }

    pub(super) fn vertices(&self) -> u32 {
        self.first.len() as u32 - 1
    }

    pub(super) fn leaving(&self, vertex: u32) -> &[Arc] {
        &self.all[self.first[vertex as usize]..self.first[vertex as usize + 1]]
    }

    pub(super) fn between(&self, from: u32, to: u32) -> Option<&Arc> {
        let leaving = self.leaving(from);
        let at = leaving.binary_search_by_key(&to, |arc| arc.to);
        at.ok().map(|at| &leaving[at])
    }
}
