//! The identity service: the accounts of riders, drivers, operators and customers, and their
//! sessions.
//!
//! Each capability is a folder with its rules (`domain`), SQL (`store`) and RPCs (`grpc`), and a
//! function `start`. README.md lists them. Begin with [`sign_in`]. Capabilities use each other's stores
//! only through `hooks`.
//!
//! - [`app`]: starts everything; [`config`]: the settings
//! - [`database`]: what all stores share; [`domain`]: the types that all rules share
//! - `events`: what other services learn about accounts
//! - `cleanup`: deletes old codes, sessions and photos
//! - `restores`: keeps a restore from bringing withdrawn access back
//! - `status`: converts errors to gRPC statuses
//!
//! The gateway verifies access tokens by itself, so this service is not needed for other requests.
//! Codes, sessions and tokens follow the machine's time, not the city's clock.

mod access;
pub mod app;
mod cleanup;
pub mod config;
mod context;
mod customers;
pub mod database;
mod directory;
pub mod domain;
pub mod drivers;
mod events;
mod fields;
pub mod operators;
pub mod privacy;
mod restores;
pub mod sign_in;
mod status;
