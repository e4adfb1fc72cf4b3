//! Estimates the memory that a map needs in each process (docs/operate/sizing.md).

use std::fmt;

use crate::streets::Network;

/// Measured: an edge with its shortcuts, and a bend of a street in one direction.
const EDGE_BYTES: usize = 430;
const BEND_BYTES: usize = 50;
const PLACE_BYTES: usize = 150;
/// The routes of a night's rides, and a process without a map, in MB.
const RIDES_MB: usize = 150;
const PROCESS_MB: usize = 60;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct MemoryNeeds {
    graph_mb: usize,
    places_mb: usize,
}

impl MemoryNeeds {
    pub fn new(network: &Network, places: usize) -> Self {
        let graph_bytes: usize = network
            .edges
            .iter()
            .map(|edge| EDGE_BYTES + BEND_BYTES * edge.shape.len())
            .sum();
        Self {
            graph_mb: graph_bytes / 1_000_000,
            places_mb: places * PLACE_BYTES / 1_000_000,
        }
    }
}

impl fmt::Display for MemoryNeeds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // While a service takes over new times, it has them twice.
        let routing_mb = PROCESS_MB + self.graph_mb * 3 / 2;
        let [routing, gateway, learning] = [
            routing_mb,
            routing_mb + self.places_mb,
            PROCESS_MB + RIDES_MB + self.graph_mb * 2,
        ]
        .map(|mb| mb.next_multiple_of(10));
        writeln!(
            f,
            "memory   at their peak and without cars, about: pricing {routing} MB, dispatch {routing} MB, gateway {gateway} MB, learning {learning} MB"
        )
    }
}
