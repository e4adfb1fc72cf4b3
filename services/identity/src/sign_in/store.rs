//! The accounts of riders and drivers, the codes with which they sign in, and all sessions.
//!
//! - [`code_requests`]: the codes that were sent, and their limits; [`codes`]: the sign-in that uses
//!   them
//! - [`sessions`]: sessions, refreshed by one compare-and-set; [`signing_keys`]: the keys of access
//!   tokens
//! - [`accounts`]: the accounts; [`installations`]: the apps with which they sign in; [`phones`]:
//!   changes of their phone numbers

pub(crate) mod accounts;
pub(crate) mod attempt;
pub(crate) mod code_requests;
pub(crate) mod codes;
mod installations;
pub(crate) mod phone_history;
pub(crate) mod phones;
pub(crate) mod sessions;
pub(crate) mod signing_keys;
mod unused_numbers;
pub(crate) mod valid_codes;

use hexcab_pg::invalid_row;

use crate::database::Database;

/// The store of codes and sessions.
#[derive(Debug, Clone)]
pub struct SignInStore {
    db: Database,
}

impl SignInStore {
    pub const fn new(db: Database) -> Self {
        Self { db }
    }
}
