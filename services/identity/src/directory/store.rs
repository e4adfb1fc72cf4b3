//! The tables of the search and for callers.

use crate::database::Database;

pub mod directory;
pub mod riders;

/// The store of the search and for callers.
#[derive(Debug, Clone)]
pub struct DirectoryStore {
    db: Database,
}

impl DirectoryStore {
    pub const fn new(db: Database) -> Self {
        Self { db }
    }
}
