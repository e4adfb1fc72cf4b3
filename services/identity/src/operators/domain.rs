//! The rules for operators, API keys and the audit log. They use no I/O, clock or randomness.

pub mod api_key;
pub mod id_token;
pub mod operator_link;
pub mod password;
pub mod recovery_code;
pub mod totp;
pub mod tries;
