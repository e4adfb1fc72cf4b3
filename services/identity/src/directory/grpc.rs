//! The gRPC services for the search and for callers.

pub mod directory;
pub mod riders;
