//! Drivers with their vehicles, documents and trackers, and partner fleets.

pub mod driver_profiles;
pub mod driver_work;
pub mod handovers;
pub mod partner_fleets;
pub mod photos;
pub mod position_keys;
pub mod traccar;
