//! Rides that are booked together: their times, and their booking.

pub mod booking;
pub mod plan;

/// How many rides of a series are priced or checked at the same time.
pub const AT_ONCE: usize = 8;
