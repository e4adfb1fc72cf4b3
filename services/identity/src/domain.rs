//! The types that the rules of several capabilities share. They use no I/O, clock or randomness.

pub mod account;
pub mod hash_key;
pub(crate) mod line;
