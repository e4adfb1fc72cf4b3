//! The types that the rules of several capabilities share. They use no I/O, clock or randomness.

pub mod account;
pub mod hash_key;
pub mod line;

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
    sign_in::domain::{code, installation, limits, rider_id, session, signing_key},
};

pub use hexcab_types::email;
