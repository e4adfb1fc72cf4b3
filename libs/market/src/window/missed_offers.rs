//! Offers a trip again to drivers who missed an offer, if no other driver is near. Their phone may
//! have been offline. Drivers who declined the trip, gave it back or lost it get no further offer.
//!
//! Invariants: a driver gets at most [`OFFERS_MAX`] offers of a trip. Requests that the driver has
//! not missed yet come first. An exchange never gives a trip to such a driver.

use std::collections::HashSet;

use hexcab_types::DriverId;

use super::plan::{PickupCandidate, RequestCandidates};

/// Maximum number of offers of one trip to a driver who does not reply.
pub const OFFERS_MAX: usize = 3;

/// Removes drivers from the requests whose offer they missed, unless no other driver is near and no
/// other request can use them.
pub fn restrict(found: &mut [RequestCandidates]) {
    let on_their_way: HashSet<DriverId> = found.iter().filter_map(|it| it.held).collect();
    let mut wanted: HashSet<DriverId> = HashSet::new();
    for it in found.iter_mut() {
        let missed = &it.request.missed;
        let is_first_choice = |near: &PickupCandidate| !missed.contains(&near.driver);
        if it.nearby.iter().any(is_first_choice) {
            it.nearby.retain(is_first_choice);
            wanted.extend(it.nearby.iter().map(|near| near.driver));
        }
    }
    for it in found {
        let missed = &it.request.missed;
        it.nearby.retain(|near| {
            let is_free = !near.has_trip && !on_their_way.contains(&near.driver);
            !missed.contains(&near.driver) || is_free && !wanted.contains(&near.driver)
        });
    }
}
