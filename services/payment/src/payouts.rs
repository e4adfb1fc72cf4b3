//! What drivers are paid, and what they pay: statements, bank accounts, payout batches and
//! compensations.

pub mod domain;
pub mod events;
pub mod grpc;
pub mod hooks;
pub mod journal;
pub mod store;
