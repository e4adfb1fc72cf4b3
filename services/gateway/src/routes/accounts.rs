//! Signing in, accounts and API keys, and a person's rights to their data.

pub mod api_key;
pub mod audit;
pub mod contact;
pub mod current_session;
pub mod operator_account;
pub mod passkeys;
pub mod privacy;
pub mod sign_in;
pub mod single_sign_on;
