//! The rules of identity, without I/O, clock and randomness.

pub mod account;
pub mod code;
pub mod hash_key;
pub mod installation;
pub mod limits;
pub mod line;
pub mod rider_id;
pub mod session;
pub mod signing_key;

// Released paths.
pub use crate::{
    customers::domain::{country, customer, customer_field, order, order_rules, orderer},
    directory::domain as search,
    drivers::domain::{
        document, driver, features, fleet, image, online, photo, position_key, submitted, vehicle,
        vehicle_use,
    },
    operators::domain::{api_key, id_token, operator_link, password, recovery_code, totp, tries},
    privacy::domain as privacy,
};

pub use hexcab_types::email;
