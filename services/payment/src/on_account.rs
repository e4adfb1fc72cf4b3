//! Rides that a customer pays by invoice, until they are invoiced: whether they fit the limits of
//! the customer and the voucher, and what their lines say.

pub mod domain;
mod events;
pub mod grpc;
pub mod hooks;
pub mod plates;
pub mod reservations;
pub mod rider_names;
pub mod store;
