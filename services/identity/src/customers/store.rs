//! The tables of customers.

use crate::database::Database;

pub mod customers;
mod desks;
pub(crate) mod members;
mod vouchers;

/// The store of customers.
#[derive(Debug, Clone)]
pub struct CustomerStore {
    db: Database,
}

impl CustomerStore {
    pub const fn new(db: Database) -> Self {
        Self { db }
    }
}
