//! The rules of pricing. Money and multipliers are integers.
//!
//! - [`fare`]: the price of a ride, line by line. It is in `hexcab_cities`, because simulations use
//!   it, too
//! - [`quote`]: a price for one ride, and the reasons for a refusal
//! - [`way`]: the drive from the pickup through the stops
//! - [`surge`]: multipliers per cell. It is in `hexcab_market`, for the same reason
//!
//! This module does not use SQL, Kafka, protobuf or the clock. Callers pass the time and new ids as
//! arguments.

pub(crate) mod change;
pub mod quote;
pub mod way;
