//! Keeps routes out of streets that a taxi may not always use, without making them unreachable.

use super::{Edge, connected::main_part};

/// A detour of up to this many seconds is preferred to a drive through a zone for residents.
const ZONE_PENALTY_S: u16 = 3_600;
/// The same for each section that is closed at some hours.
const HOURS_PENALTY_S: u16 = 7_200;

/// The column `restriction` of the edges.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum StreetRestriction {
    /// Only for rides that begin or end there.
    Destination,
    /// Closed at some hours.
    Hours,
}

impl StreetRestriction {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Destination => "destination",
            Self::Hours => "hours",
        }
    }

    pub(super) fn named(name: &str) -> Option<Self> {
        [Self::Destination, Self::Hours]
            .into_iter()
            .find(|it| it.name() == name)
    }
}

/// `restrictions` has an entry for each edge.
///
/// Only the entrances of a zone for residents have a penalty. So a ride into it pays the same at
/// each entrance, and takes the fastest way.
pub(super) fn apply(
    edges: &mut [Edge],
    restrictions: &[Option<StreetRestriction>],
    node_count: usize,
) {
    if restrictions.iter().all(Option::is_none) {
        return;
    }
    let through: Vec<[u32; 2]> = edges
        .iter()
        .zip(restrictions)
        .filter(|(_, restriction)| **restriction != Some(StreetRestriction::Destination))
        // Both directions, because a one-way street can end in a zone.
        .flat_map(|(edge, _)| [[edge.from, edge.to], [edge.to, edge.from]])
        .collect();
    // Side streets within a zone often lack the tag. They make no entrance.
    let is_outside = main_part(node_count, &through);
    for (edge, restriction) in edges.iter_mut().zip(restrictions) {
        edge.penalty_s = match restriction {
            Some(StreetRestriction::Destination) if is_outside[edge.from as usize] => {
                ZONE_PENALTY_S
            }
            Some(StreetRestriction::Hours) => HOURS_PENALTY_S,
            Some(StreetRestriction::Destination) | None => 0,
        };
    }
}
