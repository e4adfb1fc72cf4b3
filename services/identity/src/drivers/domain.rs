//! The rules for drivers and fleets. They use no I/O, clock or randomness.

pub mod document;
pub mod driver;
pub mod features;
pub mod fleet;
pub mod image;
pub mod online;
pub mod photo;
mod photo_review;
pub mod position_key;
pub mod submitted;
pub mod vehicle;
pub mod vehicle_use;
