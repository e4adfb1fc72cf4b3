//! The rules of identity, without I/O, clock and randomness.

pub mod account;
pub mod code;
pub mod document;
pub mod driver;
pub mod features;
pub mod fleet;
pub mod hash_key;
pub mod image;
pub mod installation;
pub mod limits;
pub mod line;
pub mod online;
pub mod photo;
pub mod position_key;
pub mod privacy;
pub mod rider_id;
pub mod search;
pub mod session;
pub mod signing_key;
pub mod submitted;
pub mod vehicle;
pub mod vehicle_use;

// Released paths.
pub use crate::{
    customers::domain::{country, customer, customer_field, order, order_rules, orderer},
    operators::domain::{api_key, id_token, operator_link, password, recovery_code, totp, tries},
};

pub use hexcab_types::email;
