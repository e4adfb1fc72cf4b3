//! The gRPC services for drivers and fleets.

pub mod driver_counts;
pub mod drivers;
pub mod fleets;
pub(super) mod online;
pub mod photos;
pub mod position_keys;
pub mod shifts;
