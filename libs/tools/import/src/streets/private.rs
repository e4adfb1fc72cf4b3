//! Adds the ways on which a car only begins or ends a ride: private roads, driveways, farm tracks,
//! and streets behind a gate.
//!
//! They are added as trees that grow from the public streets, each node by its shortest way. A tree
//! has one entrance, so no route can use it as a short cut. Its ways are driven in both directions.

use std::{
    cmp::Reverse,
    collections::{BinaryHeap, HashMap},
};

use super::{
    StreetStatistics,
    arcs::{Arc, Arcs},
    collect::Ways,
};

/// A shorter branch is left out. The straight way from a point to its street is as good.
const BRANCH_MIN_M: f64 = 40.0;

pub(super) fn add(public: Arcs, ways: &Ways, found: &mut StreetStatistics) -> Arcs {
    let tree = shortest_ways(&public, ways);
    // The longest way from each vertex away from the public streets. A vertex comes after its
    // parent in `tree`.
    let mut beyond_m: HashMap<u32, f64> = HashMap::new();
    for arc in tree.iter().rev() {
        let own = arc.metres(ways) + beyond_m.get(&arc.to).unwrap_or(&0.0);
        let parents = beyond_m.entry(arc.from).or_default();
        *parents = own.max(*parents);
    }
    let vertices = public.vertices() as usize;
    let mut is_kept: Vec<bool> = (0..public.vertices())
        .map(|vertex| !public.leaving(vertex).is_empty())
        .collect();
    let is_public = is_kept.clone();
    let mut all = public.all;
    for arc in tree {
        let branch_m = arc.metres(ways) + beyond_m.get(&arc.to).unwrap_or(&0.0);
        // The last metres of a long way are no short branch.
        let is_longest = !is_public[arc.from as usize] && branch_m >= beyond_m[&arc.from];
        if is_kept[arc.from as usize] && (is_longest || branch_m >= BRANCH_MIN_M) {
            is_kept[arc.to as usize] = true;
            found.metres_private += 2.0 * arc.metres(ways);
            all.extend([arc, arc.reversed()]);
        }
    }
    all.sort_unstable_by_key(|arc| (arc.from, arc.to));
    Arcs::sorted(all, vertices)
}

/// The last arc of the shortest way to each vertex that is not public (Dijkstra).
fn shortest_ways(public: &Arcs, ways: &Ways) -> Vec<Arc> {
    let candidates = candidates(ways);
    let mut is_reached = vec![false; ways.vertices()];
    let mut open = BinaryHeap::new();
    let reach = |open: &mut BinaryHeap<_>, vertex: u32, node: u32, distance_cm: u64| {
        for &arc in candidates.leaving(node) {
            let further_cm = distance_cm + (arc.metres(ways) * 100.0) as u64;
            open.push(Reverse((
                further_cm,
                Arc {
                    from: vertex,
                    ..arc
                },
            )));
        }
    };
    for vertex in 0..public.vertices() {
        let Some(leaving) = public.leaving(vertex).first() else {
            continue;
        };
        // A public street ends at a copy of a gate's node. The ways behind it have the node itself.
        let node = ways.original(vertex);
        let is_motorway = ways.streets[leaving.street as usize]
            .drive
            .class
            .is_motorway();
        if !std::mem::replace(&mut is_reached[node as usize], true) && !is_motorway {
            reach(&mut open, vertex, node, 0);
        }
    }
    let mut tree = Vec::new();
    while let Some(Reverse((distance_cm, arc))) = open.pop() {
        if !std::mem::replace(&mut is_reached[arc.to as usize], true) {
            tree.push(arc);
            reach(&mut open, arc.to, arc.to, distance_cm);
        }
    }
    tree
}

/// Private ways, and public ones for both directions. No arc leaves a bollard or a wall.
fn candidates(ways: &Ways) -> Arcs {
    let mut all: Vec<Arc> = ways
        .stretches()
        .filter(|arc| {
            let drive = ways.streets[arc.street as usize].drive;
            drive.forward_kmh.is_some() && drive.backward_kmh.is_some()
        })
        .map(|arc| Arc {
            is_private: true,
            ..arc
        })
        .flat_map(|arc| [arc, arc.reversed()])
        .filter(|arc| !ways.is_blocked(arc.from))
        .collect();
    all.sort_unstable();
    Arcs::sorted(all, ways.vertices())
}
