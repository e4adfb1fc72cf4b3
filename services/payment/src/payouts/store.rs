//! Payout batches, bank accounts and drivers' statements in the database.

use hexcab_types::Timestamp;

use crate::database::{Database, StoreError};

mod compensations;
pub mod driver_payments;
mod payout_accounts;
pub mod payouts;
pub mod statements;

/// The payouts in the database.
#[derive(Debug, Clone)]
pub struct PayoutStore {
    db: Database,
}

impl PayoutStore {
    pub const fn new(db: Database) -> Self {
        Self { db }
    }

    /// The city's time.
    pub fn now(&self) -> Timestamp {
        self.db.now()
    }

    /// After a restore, a bank account can be out of date, and a driver can have been paid already.
    pub(crate) async fn is_paused(&self) -> Result<bool, StoreError> {
        let paused = sqlx::query_scalar("SELECT EXISTS (SELECT FROM paused_access)");
        Ok(paused.fetch_one(self.db.pg.pool()).await?)
    }
}
