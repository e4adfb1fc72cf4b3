//! The rides and shifts that were read from the user's files.

use hexcab_types::{Point, Timestamp};

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Ride {
    pub at: Timestamp,
    pub from: Point,
    pub to: Point,
    /// The recorded duration in seconds, including boarding and payment, if it is known.
    pub duration_s: Option<u32>,
    /// The number of the cab. A ride without a known cab has a number of its own.
    pub cab: u32,
    /// Whether the cab is known.
    pub has_cab: bool,
    pub line: u32,
}

/// The time that a cab was in service.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Shift {
    /// The number of the cab, the same as in rides.
    pub cab: u32,
    pub start_at: Timestamp,
    pub start: Point,
    pub end_at: Timestamp,
    pub end: Point,
}
