//! Compensations that the platform pays to drivers: for a trip that was exchanged, that is, given
//! to another driver, and those that an operator grants. The rider does not pay for them.
//!
//! Invariant: a driver receives one compensation for each time that they lose a trip; the offer
//! number distinguishes these times.
//!
//! The trip service calculates the amount by the city's rules.

use hexcab_types::{DriverId, Money, RequestId, TripId};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Compensation {
    pub trip: TripId,
    pub driver: DriverId,
    /// The number of the offer or exchange that had given the trip to this driver.
    pub epoch: i32,
    /// Zero or more.
    pub amount: Money,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GrantedCompensation {
    /// The request, which is granted once.
    pub request: RequestId,
    pub trip: TripId,
    pub driver: DriverId,
    /// More than zero.
    pub amount: Money,
}
