//! The tables of operators, API keys and the audit log.

use crate::database::Database;

pub mod actions;
pub mod api_keys;
pub mod challenges;
pub mod operator_links;
pub mod operators;
pub mod passkeys;
pub mod recovery_codes;
pub(super) mod roles;
pub mod single_sign_on;
pub mod tries;

/// The store of operators, API keys and the audit log.
#[derive(Debug, Clone)]
pub struct OperatorStore {
    db: Database,
}

impl OperatorStore {
    pub const fn new(db: Database) -> Self {
        Self { db }
    }
}
