//! Cards, debts and the processor's pages in the database.

use crate::database::Database;

pub(crate) mod cards;
pub mod checkout;
pub(crate) mod debt_payments;
mod debts;
mod erasure;

/// The cards and debts in the database.
#[derive(Debug, Clone)]
pub struct CardStore {
    db: Database,
}

impl CardStore {
    pub const fn new(db: Database) -> Self {
        Self { db }
    }

    pub const fn database(&self) -> &Database {
        &self.db
    }
}
