//! The pricing service. It calculates fares, signs quotes, and computes surge multipliers per H3
//! cell.
//!
//! Suggested reading order:
//! - `config`: the settings
//! - [`app`]: starts the service and connects its parts
//! - [`grpc`]: the gRPC API
//! - `domain`: the rules for fares, quotes and surge, without I/O
//! - `city_adder`: loads a city and starts its tasks
//! - [`city_state`]: what this process knows about a city: rules, roads, newest surge and newest
//!   supply
//! - [`quote_service`]: creates and returns signed quotes
//! - `streets`: the way of a ride, for maps
//! - [`surge_task`]: computes surge at regular intervals, with the routes in `cell_drives`
//! - [`events`]: consumes trip and supply events, publishes surge and demand events
//! - [`store`]: quotes, fare versions, demand and surge snapshots in Postgres
//! - `status`: converts errors to gRPC statuses
//!
//! Pricing takes no payments and does not know whether a quote was used; the trip service does.

pub mod app;
mod cell_drives;
mod city_adder;
pub mod city_state;
mod config;
mod domain;
pub mod events;
pub mod grpc;
pub mod quote_service;
mod status;
pub mod store;
mod streets;
pub mod surge_task;

pub use config::Config;
