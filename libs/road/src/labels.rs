//! Computes driving times between junctions with hub labels. Each junction stores the times to and
//! from a few hundred other junctions, its *hubs*. Every fastest drive passes a hub that both of
//! its ends store. So a query is one pass over two short lists, which takes well under a
//! microsecond. For the candidates of a pickup it is one pass per candidate.
//!
//! Hubs are chosen in the order of the contraction hierarchy, most important first. A label is left
//! out if an earlier hub already gives the same time (pruned landmark labelling; Akiba, Iwata and
//! Yoshida 2013). This gives the smallest labels for that order.
//!
//! Labels take several kB per junction and ignore penalties, so only simulations use them.
//!
//! Times are exact, in whole milliseconds, without the traffic factor. Distances are those of the
//! fastest drive that [`HubLabels::path`] returns. [`RoadGraph::street_point`] converts a location
//! to junctions.

use std::{cmp::Reverse, collections::BinaryHeap};

use super::graph::RoadGraph;

/// The time between two junctions that have no route.
pub const NO_ROUTE: u32 = u32::MAX;

/// Half of the largest time, so that two of these values can be added.
const FAR: u32 = u32::MAX / 2;

/// A directed edge: its end, its milliseconds and its metres.
pub(crate) type Arc = (u32, u32, f32);

/// A hub in the label of a junction, with the driving time.
#[derive(Debug, Clone, Copy)]
struct Hub {
    rank: u32,
    ms: u32,
}

/// The next junction on the way to a hub (or from it), and the metres to the hub.
#[derive(Debug, Clone, Copy)]
struct NextHop {
    next: u32,
    metres: f32,
}

#[derive(Debug, Default)]
struct DirectedLabels {
    first: Vec<u32>,
    hubs: Vec<Hub>,
    ways: Vec<NextHop>,
}

impl DirectedLabels {
    fn new(labels: Vec<Vec<(Hub, NextHop)>>) -> Self {
        let mut labels_of_side = Self::default();
        labels_of_side.first.push(0);
        for label in labels {
            for (hub, way) in label {
                labels_of_side.hubs.push(hub);
                labels_of_side.ways.push(way);
            }
            labels_of_side.first.push(labels_of_side.hubs.len() as u32);
        }
        labels_of_side
    }

    fn range(&self, node: u32) -> std::ops::Range<usize> {
        self.first[node as usize] as usize..self.first[node as usize + 1] as usize
    }

    fn hubs(&self, node: u32) -> &[Hub] {
        &self.hubs[self.range(node)]
    }

    /// The milliseconds between a junction and one of its hubs, and the next junction on the way.
    fn entry(&self, node: u32, rank: u32) -> Option<(u32, NextHop)> {
        let range = self.range(node);
        let hubs = &self.hubs[range.clone()];
        let at = hubs.binary_search_by_key(&rank, |hub| hub.rank).ok()?;
        Some((hubs[at].ms, self.ways[range.start + at]))
    }
}

pub struct HubLabels {
    /// The labels for drives from a junction to its hubs.
    out: DirectedLabels,
    /// The labels for drives from the hubs to a junction.
    into: DirectedLabels,
    /// The junction of each rank.
    hub_nodes: Vec<u32>,
}

/// A junction on a drive, with the time and distance from the start.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Step {
    /// The junction.
    pub node: u32,
    /// Milliseconds from the start.
    pub ms: u32,
    /// Metres from the start.
    pub metres: f32,
}

impl HubLabels {
    /// Computes the labels of a street graph. It takes about a second for a city.
    pub fn new(graph: &RoadGraph) -> Self {
        let order: Vec<u32> = graph.hierarchy().order().iter().rev().copied().collect();
        Self::build(&order, &graph.arcs())
    }

    /// `order` lists the junctions, most important first. `out` has the edges that leave each
    /// junction.
    fn build(order: &[u32], out: &[Vec<Arc>]) -> Self {
        let mut into: Vec<Vec<Arc>> = vec![Vec::new(); out.len()];
        for (from, arcs) in out.iter().enumerate() {
            for &(to, ms, metres) in arcs {
                into[to as usize].push((from as u32, ms, metres));
            }
        }
        let mut out_labels = vec![Vec::new(); out.len()];
        let mut in_labels = vec![Vec::new(); out.len()];
        let mut search = Search::new(out.len());
        for (rank, &hub) in order.iter().enumerate() {
            search.label(
                rank as u32,
                hub,
                out,
                &out_labels[hub as usize],
                &mut in_labels,
            );
            // The forward search has added the hub to its own label. The backward search would stop
            // at once if it saw this entry.
            let own = in_labels[hub as usize].pop();
            search.label(
                rank as u32,
                hub,
                &into,
                &in_labels[hub as usize],
                &mut out_labels,
            );
            in_labels[hub as usize].extend(own);
        }
        Self {
            out: DirectedLabels::new(out_labels),
            into: DirectedLabels::new(in_labels),
            hub_nodes: order.to_vec(),
        }
    }

    pub(crate) fn node_count(&self) -> usize {
        self.hub_nodes.len()
    }

    /// The driving time between two junctions without the traffic factor, or [`NO_ROUTE`].
    pub fn ms(&self, from: u32, to: u32) -> u32 {
        self.best_hub(from, to).map_or(NO_ROUTE, |(ms, _)| ms)
    }

    /// The driving time and distance between two junctions.
    pub fn leg(&self, from: u32, to: u32) -> Option<(u32, f32)> {
        let (ms, rank) = self.best_hub(from, to)?;
        let (_, there) = self.out.entry(from, rank)?;
        let (_, back) = self.into.entry(to, rank)?;
        Some((ms, there.metres + back.metres))
    }

    /// The junctions of the fastest drive, starting with `from`.
    pub fn path(&self, from: u32, to: u32) -> Option<Vec<Step>> {
        let (total, rank) = self.best_hub(from, to)?;
        let hub = self.hub_nodes[rank as usize];
        let mut steps = Vec::new();
        let (up_ms, NextHop { metres: up, .. }) = self.out.entry(from, rank)?;
        let mut node = from;
        while node != hub {
            let (left_ms, way) = self.out.entry(node, rank)?;
            steps.push(Step {
                node,
                ms: up_ms - left_ms,
                metres: up - way.metres,
            });
            node = way.next;
        }
        // The second half is known only from its end, so it is collected backwards and then
        // reversed.
        let turn = steps.len();
        node = to;
        while node != hub {
            let (passed_ms, way) = self.into.entry(node, rank)?;
            steps.push(Step {
                node,
                ms: up_ms + passed_ms,
                metres: up + way.metres,
            });
            node = way.next;
        }
        steps.push(Step {
            node: hub,
            ms: up_ms,
            metres: up,
        });
        steps[turn..].reverse();
        assert_eq!(steps.last().map(|step| step.ms), Some(total));
        Some(steps)
    }

    /// The hub that gives the shortest time, with that time and its rank.
    fn best_hub(&self, from: u32, to: u32) -> Option<(u32, u32)> {
        let mut a = self.out.hubs(from).iter();
        let mut b = self.into.hubs(to).iter();
        let mut left = a.next();
        let mut right = b.next();
        let mut best: Option<(u32, u32)> = None;
        // Both labels are sorted by rank, because hubs are added in that order.
        while let (Some(l), Some(r)) = (left, right) {
            if l.rank == r.rank {
                let ms = l.ms + r.ms;
                if best.is_none_or(|(least, _)| ms < least) {
                    best = Some((ms, l.rank));
                }
                (left, right) = (a.next(), b.next());
            } else if l.rank < r.rank {
                left = a.next();
            } else {
                right = b.next();
            }
        }
        best
    }
}

/// Driving times between one fixed place and many junctions. The labels of the place are stored by
/// rank, so that each query reads only the label of the junction.
pub struct OneToMany<'a> {
    labels: &'a HubLabels,
    by_rank: Vec<u32>,
    touched: Vec<u32>,
    set_destination: bool,
}

impl<'a> OneToMany<'a> {
    /// Creates the table without a place. Every query returns [`NO_ROUTE`] until a place is set.
    pub fn new(labels: &'a HubLabels) -> Self {
        Self {
            labels,
            by_rank: vec![FAR; labels.node_count()],
            touched: Vec::new(),
            set_destination: true,
        }
    }

    /// Sets the place as the destination. `ends` has the junctions next to it, with the
    /// milliseconds from each to the place.
    pub fn set_destination(&mut self, ends: impl IntoIterator<Item = (u32, u32)>) {
        self.set_destination = true;
        self.clear();
        for (node, after) in ends {
            self.add(self.labels.into.range(node), after);
        }
    }

    /// Sets the place as the origin. `starts` has the junctions next to it, with the milliseconds
    /// from the place to each.
    pub fn set_origin(&mut self, starts: impl IntoIterator<Item = (u32, u32)>) {
        self.set_destination = false;
        self.clear();
        for (node, before) in starts {
            self.add(self.labels.out.range(node), before);
        }
    }

    /// The driving time between a junction and the place, or [`NO_ROUTE`].
    pub fn ms(&self, node: u32) -> u32 {
        let labels_of_side = if self.set_destination {
            &self.labels.out
        } else {
            &self.labels.into
        };
        let mut best = FAR;
        // Unknown hubs are `FAR` instead of `None`, which keeps this loop free of branches.
        for hub in labels_of_side.hubs(node) {
            best = best.min(hub.ms + self.by_rank[hub.rank as usize]);
        }
        if best >= FAR { NO_ROUTE } else { best }
    }

    fn clear(&mut self) {
        for rank in self.touched.drain(..) {
            self.by_rank[rank as usize] = FAR;
        }
    }

    fn add(&mut self, range: std::ops::Range<usize>, more: u32) {
        let labels_of_side = if self.set_destination {
            &self.labels.into
        } else {
            &self.labels.out
        };
        for hub in &labels_of_side.hubs[range] {
            let known = &mut self.by_rank[hub.rank as usize];
            if *known == FAR {
                self.touched.push(hub.rank);
            }
            *known = (*known).min(hub.ms + more);
        }
    }
}

/// The working memory while labels are computed.
struct Search {
    ms: Vec<u32>,
    ways: Vec<NextHop>,
    reached: Vec<u32>,
    /// The label of the current hub, by rank.
    own: Vec<u32>,
    queue: BinaryHeap<Reverse<(u32, u32)>>,
}

impl Search {
    fn new(nodes: usize) -> Self {
        let nowhere = NextHop {
            next: 0,
            metres: 0.0,
        };
        Self {
            ms: vec![NO_ROUTE; nodes],
            ways: vec![nowhere; nodes],
            reached: Vec::new(),
            own: vec![FAR; nodes],
            queue: BinaryHeap::new(),
        }
    }

    /// Adds the hub to the labels of the junctions that it reaches over `arcs`. Junctions for which
    /// an earlier hub gives the same time are left out.
    fn label(
        &mut self,
        rank: u32,
        hub: u32,
        arcs: &[Vec<Arc>],
        own: &[(Hub, NextHop)],
        labels: &mut [Vec<(Hub, NextHop)>],
    ) {
        for (known, _) in own {
            self.own[known.rank as usize] = known.ms;
        }
        self.reach(hub, 0, hub, 0.0);
        while let Some(Reverse((ms, node))) = self.queue.pop() {
            let label = &labels[node as usize];
            // The queue keeps outdated entries, because a binary heap cannot lower a key.
            if ms > self.ms[node as usize]
                || label
                    .iter()
                    .any(|(at, _)| at.ms + self.own[at.rank as usize] <= ms)
            {
                continue;
            }
            let way = self.ways[node as usize];
            labels[node as usize].push((Hub { rank, ms }, way));
            for &(to, more, metres) in &arcs[node as usize] {
                if ms + more < self.ms[to as usize] {
                    self.reach(to, ms + more, node, way.metres + metres);
                }
            }
        }
        // Only what was reached is reset: most searches are pruned after a few junctions.
        for node in self.reached.drain(..) {
            self.ms[node as usize] = NO_ROUTE;
        }
        for (known, _) in own {
            self.own[known.rank as usize] = FAR;
        }
    }

    fn reach(&mut self, node: u32, ms: u32, next: u32, metres: f32) {
        if self.ms[node as usize] == NO_ROUTE {
            self.reached.push(node);
        }
        self.ms[node as usize] = ms;
        self.ways[node as usize] = NextHop { next, metres };
        self.queue.push(Reverse((ms, node)));
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Computes the times from one junction with the algorithm of Bellman and Ford.
    fn bellman_ford(out: &[Vec<Arc>], from: usize) -> Vec<u32> {
        let mut ms = vec![NO_ROUTE; out.len()];
        ms[from] = 0;
        for _ in 0..out.len() {
            for (node, arcs) in out.iter().enumerate() {
                for &(to, more, _) in arcs {
                    if ms[node] != NO_ROUTE {
                        ms[to as usize] = ms[to as usize].min(ms[node] + more);
                    }
                }
            }
        }
        ms
    }

    fn graph(nodes: usize, edges: &[(u8, u8, u16)]) -> Vec<Vec<Arc>> {
        let mut out = vec![Vec::new(); nodes];
        for &(from, to, ms) in edges {
            let from = from as usize % nodes;
            let to = to as usize % nodes;
            if from != to {
                out[from].push((to as u32, u32::from(ms) + 1, f32::from(ms)));
            }
        }
        out
    }

    proptest! {
        #[test]
        fn times_and_paths_match_a_simple_search(
            nodes in 2_usize..14,
            edges in prop::collection::vec((any::<u8>(), any::<u8>(), 0_u16..300), 1..60),
        ) {
            let out = graph(nodes, &edges);
            let order: Vec<u32> = (0..nodes as u32).rev().collect();
            let labels = HubLabels::build(&order, &out);
            let mut spread = OneToMany::new(&labels);
            for from in 0..nodes {
                let expected = bellman_ford(&out, from);
                spread.set_origin([(from as u32, 5)]);
                for (to, &expected_ms) in expected.iter().enumerate() {
                    let ms = labels.ms(from as u32, to as u32);
                    prop_assert_eq!(ms, expected_ms);
                    prop_assert_eq!(spread.ms(to as u32), if ms == NO_ROUTE { NO_ROUTE } else { ms + 5 });
                    let path = labels.path(from as u32, to as u32);
                    prop_assert_eq!(path.is_some(), ms != NO_ROUTE);
                    let Some(path) = path else { continue };
                    prop_assert_eq!((path[0].node, path[0].ms), (from as u32, 0));
                    let last = path.last().unwrap();
                    prop_assert_eq!((last.node, last.ms), (to as u32, ms));
                    prop_assert_eq!(labels.leg(from as u32, to as u32).unwrap(), (ms, last.metres));
                    for pair in path.windows(2) {
                        let took = pair[1].ms - pair[0].ms;
                        prop_assert!(out[pair[0].node as usize].iter().any(|arc| arc.0 == pair[1].node && arc.1 == took));
                    }
                }
            }
        }

        #[test]
        fn many_to_one_times_match_single_times(
            edges in prop::collection::vec((any::<u8>(), any::<u8>(), 0_u16..300), 20..60),
        ) {
            let out = graph(9, &edges);
            let order: Vec<u32> = (0..9).collect();
            let labels = HubLabels::build(&order, &out);
            let mut spread = OneToMany::new(&labels);
            spread.set_destination([(3, 7), (4, 0)]);
            for from in 0..9 {
                let ways = [(3, 7), (4, 0)].map(|(end, after)| labels.ms(from, end).saturating_add(after));
                prop_assert_eq!(spread.ms(from), ways[0].min(ways[1]));
            }
        }
    }
}
