//! Finds the roads that meet the graph and were left out of it, such as a one-way street that leaves
//! the map. Guidance needs them to announce a ramp and to count the exits of a roundabout.

use hexcab_types::Point;

use super::{
    arcs::{Arc, Arcs},
    collect::Ways,
};
use crate::car::Class;

#[derive(Debug, Clone, PartialEq)]
pub(super) struct Branch {
    pub(super) at: Point,
    pub(super) bearing_deg: u16,
    pub(super) class: Class,
    /// The index of the street's name.
    pub(super) name: u32,
    pub(super) can_enter: bool,
}

pub(super) fn find(kept: &Arcs, ways: &Ways) -> Vec<Branch> {
    let is_kept = |arc: &Arc| {
        kept.between(arc.from, arc.to)
            .or_else(|| kept.between(arc.to, arc.from))
            .is_some()
    };
    ways.stretches()
        // The graph has a street that ends at a barrier with a copy of that node.
        .filter(|arc| !is_kept(arc) && !ways.is_closed(arc.from) && !ways.is_closed(arc.to))
        .flat_map(|arc| [arc, arc.reversed()])
        .filter(|arc| !kept.leaving(arc.from).is_empty())
        .filter_map(|arc| branch(&arc, ways))
        .collect()
}

/// `None` for driveways and tracks, which are many and change no instruction.
fn branch(arc: &Arc, ways: &Ways) -> Option<Branch> {
    let street = &ways.streets[arc.street as usize];
    let class = street.drive.class;
    let limit = if arc.backward {
        street.drive.backward_kmh
    } else {
        street.drive.forward_kmh
    };
    let at = ways.location(arc.from);
    let is_driveway = street.is_private && matches!(class.name(), "service" | "track");
    (!is_driveway).then(|| Branch {
        at,
        bearing_deg: at.heading_deg(ways.location(arc.to)),
        class,
        name: street.name,
        can_enter: limit.is_some(),
    })
}
