//! Chooses the drivers whose driving times are calculated: the nearest ones in a direct line.

use std::collections::HashSet;

use hexcab_types::DriverId;

use super::plan::{RequestCandidates, narrow};

/// Maximum number of other drivers that are considered for a trip with a driver.
const ASSIGNED_CANDIDATES: usize = 10;
/// Maximum number of drivers on the way that a search may return in addition to the free ones.
pub const ASSIGNED_EXTRA: usize = 20;

/// The length of a trip's shortlist. `held` is its present driver.
pub const fn limit(held: Option<DriverId>, max_candidates: usize, has_exchanges: bool) -> usize {
    match held {
        Some(_) => ASSIGNED_CANDIDATES,
        None if has_exchanges => max_candidates.saturating_add(ASSIGNED_EXTRA),
        None => max_candidates,
    }
}

/// Like [`narrow`], but always keeps the driver who has the trip.
pub fn keep_nearest(found: &mut RequestCandidates, busy: &HashSet<DriverId>, limit: usize) {
    let own = found.held_candidate().copied();
    found
        .nearby
        .sort_by(|a, b| a.distance_m.total_cmp(&b.distance_m));
    narrow(found, busy, limit);
    if found.held_candidate().is_none() {
        found.nearby.extend(own);
    }
}
