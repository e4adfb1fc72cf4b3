//! The rules for customers. They use no I/O, clock or randomness.

pub mod country;
pub mod customer;
pub mod customer_field;
pub mod order;
pub mod order_rules;
pub mod orderer;
