//! The rules of identity, without I/O, clock and randomness.

pub mod account;
pub mod api_key;
pub mod code;
pub mod country;
pub mod customer;
pub mod customer_field;
pub mod document;
pub mod driver;
pub mod features;
pub mod fleet;
pub mod hash_key;
pub mod id_token;
pub mod image;
pub mod installation;
pub mod limits;
pub mod line;
pub mod online;
pub mod operator_link;
pub mod order;
pub mod order_rules;
pub mod orderer;
pub mod password;
pub mod photo;
pub mod position_key;
pub mod privacy;
pub mod recovery_code;
pub mod search;
pub mod session;
pub mod signing_key;
pub mod submitted;
pub mod totp;
pub mod tries;
pub mod vehicle;
pub mod vehicle_use;

pub use hexcab_types::email;
