//! Tests of the whole identity service: the real `App` and Postgres, a receiver for codes, and a
//! clock that the test controls.

#![expect(clippy::unwrap_used, reason = "all of this is a test")]

mod access;
mod api_keys;
mod audit;
mod authenticator;
mod browsers;
mod cleanup;
mod contacts;
mod customers;
mod directory;
mod driver_counts;
mod drivers;
mod fleets;
mod guards;
mod invalid_requests;
mod invitation_mail;
mod limits;
mod national_zero;
mod office;
mod online_drivers;
mod openid_provider;
mod operators;
mod orderers;
mod passkeys;
mod photos;
mod position_keys;
mod privacy;
mod providers;
mod recovery_codes;
mod replicas;
mod restores;
mod riders;
mod roles;
mod secrets;
mod sending;
mod sessions;
mod sign_in;
mod signing_keys;
mod single_sign_on;
mod sms_receiver;
mod test_service;
mod vehicle_uses;
mod work;
