//! The rules for drivers and fleets. They use no I/O, clock or randomness.

pub(crate) mod document;
pub(crate) mod driver;
pub(crate) mod features;
pub(crate) mod fleet;
pub mod image;
pub(crate) mod online;
pub(crate) mod photo;
mod photo_review;
pub(crate) mod position_key;
pub(crate) mod submitted;
pub(crate) mod vehicle;
pub(crate) mod vehicle_use;
