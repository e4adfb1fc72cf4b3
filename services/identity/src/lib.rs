//! The identity service. Riders and drivers sign in with a code that is sent to their phone, and
//! get a session.
//!
//! Suggested reading order:
//! - [`config`]: the settings
//! - [`app`]: starts the service and connects its parts
//! - [`grpc`]: the gRPC API
//! - [`domain`]: the rules for phone numbers, codes, limits and sessions, without I/O
//! - [`sign_in`]: sends codes, and starts a session for the right one
//! - [`sessions`]: issues tokens, and refreshes and ends sessions; [`signing_keys`]: the keys of
//!   access tokens
//! - [`phones`]: changes phone numbers, and [`phone_notice`] tells the earlier number
//! - [`drivers`]: the applications of drivers, and whether they may go online
//! - [`grpc::customers`]: customers on account, and [`domain::order`]: what may be ordered for them
//! - [`privacy`]: exports and erases what identity has about a person
//! - [`operators`]: invites operators and signs them in; [`passwords`]: hashes their passwords
//! - [`passkeys`]: signs operators in with a passkey, by the rules in [`webauthn`];
//!   [`recovery_codes`]: for a lost phone
//! - [`single_sign_on`]: signs operators in at a provider, with the client in [`openid`]
//! - [`sender`]: sends codes to phones; [`invitation_mail`]: sends operators their links by e-mail
//! - [`events`]: what other services learn about accounts
//! - [`store`]: accounts, codes and sessions in Postgres
//! - [`cleanup`]: deletes old codes, sessions and photos
//! - [`status`]: converts errors to gRPC statuses
//!
//! The gateway verifies access tokens by itself, so this service is not needed for other requests.
//! Codes, sessions and tokens follow the machine's time, not the city's clock.

pub mod app;
pub mod cleanup;
pub mod config;
mod customers;
mod database;
mod directory;
pub mod domain;
pub mod drivers;
pub mod events;
mod fields;
pub mod operators;
pub mod privacy;
pub mod sign_in;
pub mod status;

// Released paths.
mod released;
pub use released::*;
