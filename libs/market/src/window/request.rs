//! A trip that waits for a driver.

use std::collections::BTreeSet;

use hexcab_types::{DriverId, FeatureSet, Point, ProductId, Timestamp, TripId};

#[derive(Debug, Clone, PartialEq)]
pub struct Request {
    pub trip: TripId,
    /// The version of the trip. An offer is accepted only for this version.
    pub version: i64,
    pub product: ProductId,
    pub pickup: Point,
    /// The destination; `None` for an open order.
    pub dropoff: Option<Point>,
    /// What the vehicle must offer.
    pub needs: FeatureSet,
    /// Estimated duration of the ride, seconds.
    pub ride_s: i32,
    /// When the search for a driver began, city clock.
    pub created_at: Timestamp,
    /// When the search ends, city clock.
    pub expires_at: Timestamp,
    /// When a rider who has booked ahead wants to be picked up, city clock; `None` for as soon as
    /// possible.
    pub pickup_time: Option<Timestamp>,
    /// Drivers who must not get an offer of this trip again (I8).
    pub excluded: BTreeSet<DriverId>,
    /// Drivers who did not reply to an offer of this trip, and may get another one.
    pub missed: BTreeSet<DriverId>,
    /// Drivers who declined the trip, did not reply, gave it back or did not come. Others lost it
    /// without a fault of theirs.
    pub refused: BTreeSet<DriverId>,
    /// The trace context of the event that opened the request, or else of the trip.
    pub context: Option<String>,
}

impl Request {
    /// This time, or the booked pickup time if that is later.
    pub fn not_before_pickup_time(&self, at: Timestamp) -> Timestamp {
        self.pickup_time.map_or(at, |wanted| wanted.max(at))
    }
}
