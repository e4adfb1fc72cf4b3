//! The tables of drivers and fleets.

use hexcab_pg::{PgError, invalid_row};

use crate::database::Database;

pub mod driver_counts;
pub mod drivers;
pub mod fleets;
pub(crate) mod online;
mod photo_rows;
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

pub fn stored<T: std::str::FromStr<Err: std::fmt::Display>>(text: &str) -> Result<T, PgError> {
    text.parse().map_err(invalid_row)
}
