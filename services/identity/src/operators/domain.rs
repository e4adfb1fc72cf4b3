//! The rules for operators, API keys and the audit log. They use no I/O, clock or randomness.

pub(crate) mod api_key;
pub(crate) mod id_token;
pub mod operator_link;
pub(crate) mod password;
pub(crate) mod recovery_code;
pub mod totp;
pub(crate) mod tries;
