//! Caches the trips that this process wrote last, and the locations of their rows.
//!
//! A cached trip can be outdated, because another replica may have changed it. So it is only used
//! for a change whose statement compares the version, never for a refusal or a read. Trips that
//! have ended are removed.
//!
//! The path of a single statement is finished. Its speed is a headline figure in
//! docs/reference/benchmarks.md. Change it only to correct a fault, and run `./dev bench trip` before and
//! after.

use std::sync::Arc;

use hexcab_types::TripId;
use moka::sync::Cache;

use super::save::RowLocation;
use crate::domain::Trip;

/// A bounded cache of trips. Clones share the entries.
#[derive(Clone)]
pub struct TripCache(Cache<TripId, CachedTrip>);

#[derive(Clone)]
pub struct CachedTrip {
    pub trip: Arc<Trip>,
    pub location: RowLocation,
}

impl TripCache {
    pub fn new(trips: u64) -> Self {
        Self(Cache::new(trips))
    }

    /// Returns the cached trip, if there is one.
    pub fn get(&self, trip: TripId) -> Option<CachedTrip> {
        self.0.get(&trip)
    }

    /// Caches a trip after its change was committed.
    pub fn insert(&self, trip: Arc<Trip>, location: RowLocation) {
        if trip.state.ended_at().is_some() {
            self.remove(trip.id);
        } else {
            self.0.insert(trip.id, CachedTrip { trip, location });
        }
    }

    /// Removes a trip that is or may be outdated.
    pub fn remove(&self, trip: TripId) {
        self.0.invalidate(&trip);
    }
}
