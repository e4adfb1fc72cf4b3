//! The tables of drivers and fleets.

use crate::database::Database;

pub mod driver_counts;
pub mod drivers;
pub mod fleets;
pub mod photos;
pub mod position_keys;
mod vehicle_uses;
pub mod work;

/// The store of drivers and fleets.
#[derive(Debug, Clone)]
pub struct DriverStore {
    db: Database,
}

impl DriverStore {
    pub const fn new(db: Database) -> Self {
        Self { db }
    }
}
