//! A version of a trip, with the fields that dispatch needs.

use std::sync::Arc;

use hexcab_market::rides::Ride;
use hexcab_market::window::Request;
use hexcab_types::{DriverId, Timestamp, TripId};

use super::{assigned_trips::AssignedTrip, promised_rides::PromisedRide};

#[derive(Debug, Clone, PartialEq)]
pub struct TripUpdate {
    pub trip: TripId,
    /// The number of the trip's last event.
    pub version: i64,
    /// When that event happened, city clock.
    pub changed_at: Timestamp,
    /// What the version means for dispatch.
    pub status: TripStatus,
    /// The ride of the driver who has the trip or its offer.
    pub ride: Option<Ride>,
    /// The data for exchanges, while the driver is on the way.
    pub assigned: Option<Arc<AssignedTrip>>,
    /// The driver who has promised the trip, if it is booked ahead.
    pub promised: Option<PromisedRide>,
}

impl TripUpdate {
    /// The driver who has the trip or its offer.
    pub fn driver(&self) -> Option<DriverId> {
        match &self.status {
            TripStatus::Offered(driver) | TripStatus::Assigned(driver) => Some(*driver),
            TripStatus::Open(_) | TripStatus::Inactive => None,
        }
    }
}

/// The state of a trip, as far as dispatch needs it.
#[derive(Debug, Clone, PartialEq)]
pub enum TripStatus {
    Open(Arc<Request>),
    Offered(DriverId),
    Assigned(DriverId),
    /// The trip has ended, or was booked ahead and its search has not started.
    Inactive,
}
