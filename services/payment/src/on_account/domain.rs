//! The rules for rides on account. They do no I/O.

pub mod account_ride;
pub mod credit;
