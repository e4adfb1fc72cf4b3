//! The rules that balance riders and cars. The services and `hexcab evaluate` both run them.
//!
//! - [`window`]: matches requests with drivers
//! - [`surge`]: the multiplier of each H3 cell
//! - [`patience`]: how long a city's riders wait, and how far a car should drive to them
//! - [`fair_share`]: favours drivers who have earned less than their colleagues
//! - [`options`]: the options of the policies that follow from a city's rules
//! - [`zone_map`], [`rides`], [`moves`]: plan where idle drivers should wait; [`suggestion`],
//!   [`suggestion_registry`]: the suggestions to them
//! - [`people`]: how simulated riders and drivers respond. No service uses it.
//!
//! Nothing here reads a clock or does I/O. Callers pass the time, ids and random numbers.

pub mod fair_share;
pub mod moves;
pub mod options;
pub mod patience;
pub mod people;
pub mod rides;
pub mod suggestion;
pub mod suggestion_registry;
pub mod surge;
pub mod window;
pub mod zone_map;
