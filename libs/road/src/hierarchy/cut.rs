//! Finds the fewest links that separate two sets of nodes, as a maximum flow with unit capacities.

use std::ops::Range;

const UNREACHED: u32 = u32::MAX;

/// Each link is two opposite arcs.
pub(super) struct FlowNetwork {
    first_arc: Vec<u32>,
    arcs: Vec<FlowArc>,
}

#[derive(Clone, Copy, Default)]
struct FlowArc {
    head: u32,
    opposite: u32,
    capacity: u8,
}

impl FlowNetwork {
    pub fn new(node_count: usize, links: &[[u32; 2]]) -> Self {
        let mut first_arc = vec![0; node_count + 1];
        for &node in links.as_flattened() {
            first_arc[node as usize] += 1;
        }
        for node in 0..node_count {
            first_arc[node + 1] += first_arc[node];
        }
        // Each entry moves from the end of its node's arcs to their start.
        let mut arcs = vec![FlowArc::default(); 2 * links.len()];
        for &[a, b] in links {
            let [from_a, from_b] = [a, b].map(|node| {
                first_arc[node as usize] -= 1;
                first_arc[node as usize]
            });
            for (arc, head, opposite) in [(from_a, b, from_b), (from_b, a, from_a)] {
                arcs[arc as usize] = FlowArc {
                    head,
                    opposite,
                    capacity: 1,
                };
            }
        }
        Self { first_arc, arcs }
    }

    /// The number of each node's connected component.
    pub fn components(&self) -> Vec<u32> {
        let mut components = vec![UNREACHED; self.node_count()];
        let mut count = 0;
        for start in 0..self.node_count() as u32 {
            if components[start as usize] != UNREACHED {
                continue;
            }
            let mut open = vec![start];
            while let Some(node) = open.pop() {
                if std::mem::replace(&mut components[node as usize], count) == UNREACHED {
                    open.extend(self.arcs[self.leaving(node)].iter().map(|arc| arc.head));
                }
            }
            count += 1;
        }
        components
    }

    /// The size of a minimum cut, and whether each node is on the side of the sources. Returns
    /// `None` as soon as the size reaches `limit`.
    pub fn cut_below(
        &mut self,
        limit: usize,
        sources: &[u32],
        sinks: &[u32],
    ) -> Option<(usize, Vec<bool>)> {
        for arc in &mut self.arcs {
            arc.capacity = 1;
        }
        let mut is_sink = vec![false; self.node_count()];
        for &sink in sinks {
            is_sink[sink as usize] = true;
        }
        let mut flow = 0;
        while flow < limit {
            let mut levels = self.levels(sources, &is_sink);
            let before = flow;
            for &sink in sinks {
                while self.augment(sink, &mut levels) {
                    flow += 1;
                }
            }
            if flow == before {
                return Some((
                    flow,
                    levels.iter().map(|level| *level != UNREACHED).collect(),
                ));
            }
        }
        None
    }

    /// The number of unsaturated arcs from the sources to each node.
    fn levels(&self, sources: &[u32], is_sink: &[bool]) -> Vec<u32> {
        let mut levels = vec![UNREACHED; self.node_count()];
        for &source in sources {
            levels[source as usize] = 0;
        }
        let mut queue = sources.to_vec();
        let mut next = 0;
        while let Some(&node) = queue.get(next) {
            next += 1;
            for arc in &self.arcs[self.leaving(node)] {
                let head = arc.head as usize;
                if arc.capacity > 0 && levels[head] == UNREACHED {
                    levels[head] = levels[node as usize] + 1;
                    if !is_sink[head] {
                        queue.push(arc.head);
                    }
                }
            }
        }
        levels
    }

    /// Sends one unit to a sink, over ascending levels as in Dinitz's algorithm. Dead ends lose
    /// their level, so that they are not tried again.
    fn augment(&mut self, sink: u32, levels: &mut [u32]) -> bool {
        // The path leads backwards, from the sink.
        let mut path: Vec<usize> = Vec::new();
        loop {
            let node = path.last().map_or(sink, |&arc| self.arcs[arc].head);
            let level = match levels[node as usize] {
                0 => break,
                UNREACHED => return false,
                level => level,
            };
            let step = self.leaving(node).find(|&arc| {
                let FlowArc { head, capacity, .. } = self.arcs[arc];
                // The capacities of two opposite arcs add up to 2.
                levels[head as usize] < level && capacity < 2
            });
            if let Some(arc) = step {
                path.push(arc);
            } else {
                levels[node as usize] = UNREACHED;
                path.pop();
            }
        }
        for arc in path {
            let opposite = self.arcs[arc].opposite as usize;
            self.arcs[arc].capacity += 1;
            self.arcs[opposite].capacity -= 1;
        }
        true
    }

    fn node_count(&self) -> usize {
        self.first_arc.len() - 1
    }

    fn leaving(&self, node: u32) -> Range<usize> {
        self.first_arc[node as usize] as usize..self.first_arc[node as usize + 1] as usize
    }
}
