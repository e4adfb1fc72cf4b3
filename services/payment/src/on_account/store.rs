//! Rides on account and credit reservations in the database.

use crate::database::Database;

pub(crate) mod account_rides;
mod credit;
pub(super) mod moved_rides;

/// The rides on account in the database.
#[derive(Debug, Clone)]
pub struct OnAccountStore {
    db: Database,
}

impl OnAccountStore {
    pub const fn new(db: Database) -> Self {
        Self { db }
    }
}
