//! What a plan records about the drivers that it compared.

use hexcab_types::{DriverId, TripId};

/// A driver who was closer than the chosen one.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Rival {
    pub driver: DriverId,
    /// Road ETA to this trip's pickup, seconds.
    pub eta_s: f64,
    /// The trip that the driver got, with the driving time to it; `None` when the plan gave them no
    /// trip.
    pub trip: Option<(TripId, f64)>,
    /// Driving time of the next driver for that trip; `None` when it had no other driver.
    pub next_eta_s: Option<f64>,
}

/// A driver that the policy could have chosen.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Considered {
    pub driver: DriverId,
    /// Road ETA to the pickup, seconds.
    pub eta_s: f64,
    /// Great-circle distance, metres.
    pub distance_m: f64,
    pub position_age_ms: i32,
    /// The cost that the policy calculated, milliseconds of driving time.
    pub cost_ms: i64,
    /// The need for whose riders the vehicle is kept, by its number in the city's rules.
    pub reserved_for: Option<u8>,
    /// Whether the cost has a surcharge for an inaccurate or doubtful position.
    pub is_position_unsure: bool,
}
