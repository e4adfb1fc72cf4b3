//! The trip service manages the life of a trip. It is the only writer of trips, their offers and
//! their deadlines.
//!
//! In reading order:
//! - [`config`] has the settings, and [`app`] connects the parts.
//! - [`grpc`] turns a request into a command and the result into a response; `status` maps errors
//!   to `tonic::Status`.
//! - [`domain`] has trips, commands, events and refusals, and decides which command is allowed.
//! - [`store`] saves trips in Postgres, one SERIALIZABLE transaction for each command.
//! - [`events`] encodes the events of topic `hexcab.trip.v1` and handles those of payment and
//!   identity; [`wire`] converts trips to protos.
//! - `erasure` removes personal data from the trips of an erased account.
//! - [`sweeper`] executes the commands of deadlines that have passed.
//! - `months` moves trips that have ended into tables by month.
//! - [`city_rules`] has the rules of the cities, which follow their files.
//! - [`text_offers`] gives drivers without the app more time for their offers.
//!
//! The invariants I1 to I9 (docs/internals/guards.md) are enforced in `domain` and again by the database
//! (`migrations/`). This service does not choose drivers, does not track positions and does not
//! move money.

pub mod app;
pub mod city_rules;
pub mod config;
pub mod domain;
mod erasure;
pub mod events;
pub mod grpc;
mod months;
mod status;
pub mod store;
pub mod sweeper;
pub mod text_offers;
pub mod wire;
