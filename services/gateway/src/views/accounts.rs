//! The views of accounts, sessions and keys.

pub mod account;
pub mod passkey;
pub mod position_key;
pub mod session;
pub mod sign_in;
