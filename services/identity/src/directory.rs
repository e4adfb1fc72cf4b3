//! Operators search for riders and drivers, and create riders who order by phone.

pub mod domain;
pub mod grpc;
pub mod store;
