//! The gRPC services for customers.

pub mod customers;
pub mod orderers;
