//! Caches driving times from junctions to pickups, because each window needs the same ones again
//! while a rider waits. The times are exact, in milliseconds without the traffic factor. The memory
//! of a trip is released when it ends.

use hexcab_road::OneToMany;

use crate::scenario::{RoadNetwork, Trip};

/// The number of cached junctions per pickup, a power of two. A new entry replaces another one with
/// the same hash.
const SLOTS: usize = 512;

/// Marks an empty entry. No junction has this number.
const NOBODY: u32 = u32::MAX;

/// The cached driving times. See the module.
pub(super) struct Etas<'a> {
    trips: &'a [Trip],
    one_to_many: OneToMany<'a>,
    /// The trip whose pickup is set in `one_to_many`.
    current_trip: Option<usize>,
    /// The junction and milliseconds of each entry, by trip. Empty before the first lookup and
    /// after the trip has ended.
    known: Vec<Vec<(u32, u32)>>,
    /// Released memory that can be used again.
    spare: Vec<Vec<(u32, u32)>>,
}

impl<'a> Etas<'a> {
    pub fn new(network: &'a RoadNetwork, trips: &'a [Trip]) -> Self {
        Self {
            trips,
            one_to_many: network.one_to_many(),
            current_trip: None,
            known: vec![Vec::new(); trips.len()],
            spare: Vec::new(),
        }
    }

    /// The driving time from a junction to the pickup of a trip, or
    /// [`hexcab_road::labels::NO_ROUTE`].
    pub fn ms(&mut self, trip: usize, node: u32) -> u32 {
        let known = &mut self.known[trip];
        if known.is_empty() {
            *known = self.spare.pop().unwrap_or_default();
            known.clear();
            known.resize(SLOTS, (NOBODY, 0));
        }
        // Fibonacci hashing, because neighbouring junctions often have similar numbers.
        let slot = (node.wrapping_mul(0x9e37_79b9) >> (32 - SLOTS.ilog2())) as usize;
        let (of, ms) = known[slot];
        if of == node {
            return ms;
        }
        if self.current_trip != Some(trip) {
            let ends = self.trips[trip].pickup.street_point.enter.iter().flatten();
            self.one_to_many
                .set_destination(ends.map(|end| (end.node, end.ms)));
            self.current_trip = Some(trip);
        }
        let ms = self.one_to_many.ms(node);
        self.known[trip][slot] = (node, ms);
        ms
    }

    /// Releases the memory of a trip.
    pub fn forget(&mut self, trip: usize) {
        let known = std::mem::take(&mut self.known[trip]);
        if !known.is_empty() {
            self.spare.push(known);
        }
    }
}
