//! The commands that run, back up, restore and upgrade a city's stores.

pub mod backup;
pub mod broker;
pub mod paused;
pub mod postgres;
pub mod recovered;
pub mod restore;
pub mod upgrade;
