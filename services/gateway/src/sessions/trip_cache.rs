//! A cache of trips: their trace and their participants.
//!
//! Trip events fill it. It is bounded and may be out of date, so the gateway uses it only for
//! tracing and notifications, and to skip checks. The trip service is asked for trips that are missing here.

use std::sync::Arc;

use hexcab_proto::trip::v1::Trip;
use hexcab_types::{DriverId, RiderId, Timestamp, TripId};
use moka::sync::Cache;

use crate::{api::text::non_empty, callers::auth::User, peers::Peers, views::instant};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CachedTrip {
    /// W3C trace context of the ride.
    pub traceparent: Option<String>,
    pub rider: Option<RiderId>,
    /// The driver who has the trip or its open offer.
    pub driver: Option<DriverId>,
    pub version: i64,
    /// When the driver reported their arrival at the pickup.
    pub arrived_at: Option<Timestamp>,
}

impl CachedTrip {
    /// Whether a user currently takes part in the trip. Operators of the house have access to every
    /// trip. For those of partner fleets, ask the trip service instead.
    pub fn has_participant(&self, user: User) -> bool {
        match user {
            User::Rider(rider) => self.rider == Some(rider),
            User::Driver(driver) => self.driver == Some(driver),
            User::Operator(_) => true,
        }
    }
}

/// The cache. It removes the least used trips first.
#[derive(Debug)]
pub struct TripCache(Cache<TripId, Arc<CachedTrip>>);

impl TripCache {
    pub fn new(max: u64) -> Self {
        Self(Cache::new(max))
    }

    /// Stores a trip unless a newer version is cached, and returns the previous entry.
    pub fn observe(&self, id: TripId, trip: &Trip) -> Option<Arc<CachedTrip>> {
        let known = self.0.get(&id);
        if known
            .as_ref()
            .is_none_or(|ride| ride.version < trip.version)
        {
            let ride = CachedTrip {
                traceparent: non_empty(trip.traceparent.clone()),
                rider: RiderId::from_name(&trip.rider).ok(),
                driver: current_driver(trip),
                version: trip.version,
                arrived_at: instant(trip.arrive_time),
            };
            self.0.insert(id, Arc::new(ride));
        }
        known
    }

    /// The trace context of a ride, from the cache or the trip service. It is `None` for a trip of
    /// somebody else, because the trace would reveal that the trip exists.
    pub async fn ride_context(&self, peers: &Peers, user: User, trip: TripId) -> Option<String> {
        let cached = || self.get(trip).filter(|ride| ride.has_participant(user));
        let ride = match cached() {
            Some(ride) => ride,
            None => {
                // The cache may not know yet that this driver has got the offer.
                self.observe(trip, &peers.get_trip(trip).await.ok()?);
                cached()?
            }
        };
        ride.traceparent.clone()
    }

    pub fn get(&self, trip: TripId) -> Option<Arc<CachedTrip>> {
        self.0.get(&trip)
    }
}

/// The driver with the trip's open offer, or else its assigned driver.
pub fn current_driver(trip: &Trip) -> Option<DriverId> {
    let offered = trip.offer.as_ref().map(|offer| offer.driver.as_str());
    DriverId::from_name(offered.unwrap_or(&trip.driver)).ok()
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[test]
    fn an_older_version_does_not_replace_a_newer_one() {
        let trip_cache = TripCache::new(10);
        let id = TripId::from(Uuid::from_u128(7));
        let driver = DriverId::from(Uuid::from_u128(8));
        trip_cache.observe(
            id,
            &Trip {
                version: 3,
                driver: driver.name(),
                ..Trip::default()
            },
        );
        trip_cache.observe(
            id,
            &Trip {
                version: 2,
                ..Trip::default()
            },
        );
        assert_eq!(
            trip_cache.get(id).map(|ride| (ride.version, ride.driver)),
            Some((3, Some(driver)))
        );
    }
}
