//! The rules for codes and sessions. They use no I/O, clock or randomness.

pub mod code;
pub mod installation;
pub mod limits;
pub mod rider_id;
pub mod session;
pub mod signing_key;
