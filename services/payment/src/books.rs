//! Reports and files for the bookkeeper, and the trial balance. They only read.

pub mod domain;
pub mod grpc;
pub mod store;
