//! The rules for codes and sessions. They use no I/O, clock or randomness.

pub mod code;
pub(crate) mod installation;
pub mod limits;
pub(crate) mod rider_id;
pub mod session;
pub(crate) mod signing_key;
