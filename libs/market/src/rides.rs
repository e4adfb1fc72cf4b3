//! When and where busy drivers become free again, as far as trip events tell. Repositioning plans
//! with these drivers. Invariant: each trip has the ride of its newest version.

use std::collections::HashMap;

use hexcab_types::{DriverId, Point, Timestamp, TripId};

/// The ride of a driver who has a trip or an offer.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Ride {
    pub driver: DriverId,
    /// The destination; `None` for an open order.
    pub end: Option<Point>,
    /// When the ride should end, without boarding time; city clock.
    pub free_at: Timestamp,
    pub phase: Phase,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Phase {
    Offered,
    /// The driver is on the way to the pickup. Only the offer had the estimated drive, so `free_at`
    /// keeps the later value.
    Accepted,
    Waiting,
    Riding,
}

/// The rides of all busy drivers. See the module.
#[derive(Debug, Default)]
pub struct Rides(HashMap<TripId, Ride>);

impl Rides {
    /// Sets or removes the ride of a trip.
    pub fn note(&mut self, trip: TripId, ride: Option<Ride>) {
        let Some(mut ride) = ride else {
            self.0.remove(&trip);
            return;
        };
        if let Some(known) = self.0.get(&trip)
            && known.driver == ride.driver
            && ride.phase == Phase::Accepted
        {
            ride.free_at = ride.free_at.max(known.free_at);
        }
        self.0.insert(trip, ride);
    }

    pub fn all(&self) -> Vec<Ride> {
        self.0.values().copied().collect()
    }
}
