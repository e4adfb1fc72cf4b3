//! What fleets owe each other for trips that they hand over.

pub mod domain;
pub mod grpc;
pub mod hooks;
pub mod journal;
pub mod store;
