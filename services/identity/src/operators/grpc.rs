//! The gRPC services for operators, API keys and the audit log.

pub mod api_keys;
pub mod audit;
pub mod operators;
pub mod passkeys;
pub mod recovery_codes;
pub mod single_sign_on;
