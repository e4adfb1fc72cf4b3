//! Customers whose rides are paid by invoice, and the members, desks and vouchers with which people
//! order at their cost.

pub mod domain;
pub mod grpc;
pub mod hooks;
pub(crate) mod status;
pub mod store;
