//! Removes forbidden turns from a graph, so that the hierarchy and the labels need not know them.
//!
//! A junction with a forbidden turn is split. An edge from which a turn is forbidden ends at a node
//! of its own, each edge that leaves begins at one, and edges without a length join those between
//! which a car may turn. A turn that leads over several edges, such as a U-turn across the middle
//! of a wide street, gets copies of the edges in its middle.
//!
//! A U-turn beside such a junction would defeat the restriction, so it gets a penalty in the same
//! way. Elsewhere, U-turns are free, because splitting all junctions would triple the graph.
//!
//! Invariant: no street becomes unreachable. Turns that would cause this only get a penalty. They
//! come from a mistake on the map, or from the border of the extract.

use std::collections::{BTreeMap, BTreeSet};

use super::{Edge, NO_STREET, Node, connected::main_part, streets::Streets};

/// The penalty of a forbidden turn without which a street would be unreachable, in seconds.
const LAST_RESORT_S: u16 = 20_000;
/// The penalty of a U-turn in the middle of a street, in seconds.
const STREET_U_TURN_S: u16 = 600;
/// The penalty at a crossing within [`CROSSING_NEAR_M`] of the restriction.
const CROSSING_U_TURN_S: u16 = 60;
const CROSSING_NEAR_M: f64 = 100.0;
/// How many edges a street is followed from a restriction.
const FOLLOWED_EDGES_MAX: usize = 8;

/// Edges that follow each other.
type Path = Vec<u32>;

/// `forbidden` has sequences of junctions. The edges keep their indices.
pub(super) fn forbid(
    nodes: Vec<Node>,
    edges: Vec<Edge>,
    forbidden: &[Vec<u32>],
    streets: &Streets,
) -> (Vec<Node>, Vec<Edge>) {
    if forbidden.is_empty() {
        return (nodes, edges);
    }
    let mut leaving = vec![Vec::new(); nodes.len()];
    for (number, edge) in (0..).zip(&edges) {
        leaving[edge.from as usize].push(number);
    }
    let graph = Unsplit {
        nodes,
        edges,
        leaving,
    };
    let mut paths: BTreeSet<Path> = forbidden.iter().flat_map(|it| graph.paths(it)).collect();
    let mut penalties = graph.u_turns_beside(&paths, streets);
    loop {
        let (nodes, edges) = graph.split(&paths, &penalties);
        let arcs: Vec<[u32; 2]> = edges.iter().map(Edge::ends).collect();
        let is_main = main_part(nodes.len(), &arcs);
        let is_connected = |edge: &u32| {
            arcs[*edge as usize]
                .iter()
                .all(|end| is_main[*end as usize])
        };
        let before = paths.len();
        let cutting = paths.extract_if(.., |path| !path.iter().all(is_connected));
        penalties.extend(cutting.map(|path| (path, LAST_RESORT_S)));
        if paths.len() == before {
            return (nodes, edges);
        }
    }
}

struct Unsplit {
    nodes: Vec<Node>,
    edges: Vec<Edge>,
    leaving: Vec<Vec<u32>>,
}

impl Unsplit {
    /// There are several if two streets join the same junctions.
    fn paths(&self, junctions: &[u32]) -> Vec<Path> {
        junctions.windows(2).fold(vec![Path::new()], |paths, pair| {
            self.leaving[pair[0] as usize]
                .iter()
                .filter(|edge| self.edges[**edge as usize].to == pair[1])
                .flat_map(|edge| {
                    paths
                        .iter()
                        .map(|path| [path.as_slice(), &[*edge]].concat())
                })
                .collect()
        })
    }

    fn end_of(&self, path: &[u32]) -> usize {
        self.edges[path[path.len() - 1] as usize].to as usize
    }

    /// The U-turns from each restriction up to the next crossings, with their penalties.
    fn u_turns_beside(&self, forbidden: &BTreeSet<Path>, streets: &Streets) -> BTreeMap<Path, u16> {
        let mut u_turns = BTreeMap::new();
        for &edge in forbidden.iter().flat_map(|path| &path[1..]) {
            for &first in &self.leaving[self.edges[edge as usize].from as usize] {
                self.follow_street(first, streets, &mut u_turns);
                let arriving = streets
                    .edges_of(self.edges[first as usize].street)
                    .find(|edge| *edge != first);
                if let Some(arriving) = arriving {
                    u_turns
                        .entry(vec![arriving, first])
                        .or_insert(CROSSING_U_TURN_S);
                }
            }
        }
        u_turns
    }

    fn follow_street(&self, mut edge: u32, streets: &Streets, u_turns: &mut BTreeMap<Path, u16>) {
        let street_of = |edge: u32| self.edges[edge as usize].street;
        let mut metres = 0.0;
        for _ in 0..FOLLOWED_EDGES_MAX {
            metres += self.edges[edge as usize].metres;
            let (back, onward): (Path, Path) = self.leaving[self.end_of(&[edge])]
                .iter()
                .filter(|next| !streets.is_private(street_of(**next)))
                .partition(|next| street_of(**next) == street_of(edge));
            match (&back[..], &onward[..]) {
                (&[back], &[next]) => {
                    u_turns.insert(vec![edge, back], STREET_U_TURN_S);
                    edge = next;
                }
                (&[back], [_, ..]) if metres <= CROSSING_NEAR_M => {
                    u_turns.insert(vec![edge, back], CROSSING_U_TURN_S);
                    return;
                }
                // A one-way street, a dead end or a distant crossing.
                _ => return,
            }
        }
    }

    fn split(
        &self,
        forbidden: &BTreeSet<Path>,
        penalties: &BTreeMap<Path, u16>,
    ) -> (Vec<Node>, Vec<Edge>) {
        let mut nodes = self.nodes.clone();
        let mut edges = self.edges.clone();
        let mut copy_of = |junction: usize| {
            nodes.push(Node {
                kerb: false,
                ..self.nodes[junction]
            });
            nodes.len() as u32 - 1
        };
        // Where a car is that has driven the beginning of a forbidden path.
        let mut after: BTreeMap<&[u32], u32> = BTreeMap::new();
        for path in forbidden.iter().chain(penalties.keys()) {
            for begun in (1..path.len()).map(|length| &path[..length]) {
                after
                    .entry(begun)
                    .or_insert_with(|| copy_of(self.end_of(begun)));
            }
        }
        let junctions: BTreeSet<usize> = after.keys().map(|begun| self.end_of(begun)).collect();
        for &junction in &junctions {
            for &edge in &self.leaving[junction] {
                let start = copy_of(junction);
                edges[edge as usize].from = start;
                edges.push(turn(junction as u32, start));
            }
        }
        for (&begun, &node) in &after {
            if let [only] = begun {
                edges[*only as usize].to = node;
            }
            for &next in &self.leaving[self.end_of(begun)] {
                let path = [begun, &[next]].concat();
                let endings = (0..begun.len()).map(|first| &path[first..]);
                if endings.clone().any(|ending| forbidden.contains(ending)) {
                    continue;
                }
                let mut edge = match endings.clone().find_map(|ending| after.get(ending)) {
                    Some(&to) => Edge {
                        from: node,
                        to,
                        ..self.edges[next as usize]
                    },
                    None => turn(node, edges[next as usize].from),
                };
                edge.penalty_s += endings
                    .filter_map(|ending| penalties.get(ending))
                    .max()
                    .unwrap_or(&0);
                edges.push(edge);
            }
        }
        // Possibly no edge ends at the junction itself any more.
        for junction in junctions {
            nodes[junction].kerb = false;
        }
        (nodes, edges)
    }
}

const fn turn(from: u32, to: u32) -> Edge {
    Edge {
        from,
        to,
        // The hierarchy needs a time above 0.
        seconds: 0.001,
        map_seconds: 0.001,
        metres: 0.0,
        penalty_s: 0,
        street: NO_STREET,
        along: true,
    }
}
