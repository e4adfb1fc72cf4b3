//! Keeps the newest position of every driver in memory and finds the drivers near a point.
//!
//! Positions are hints: they may be a few seconds old. The trip service decides which driver gets a
//! trip.
//!
//! In reading order:
//! - `config`: the settings
//! - [`app`]: the wiring of all parts
//! - `grpc`: the gRPC service; it checks requests and their limits
//! - [`domain`]: pings, the position index and the search
//! - [`store`]: copies positions to ScyllaDB or Cassandra and reads those of other replicas; only
//!   when a store is configured
//! - [`tracks`]: archives the positions of trips, in that store or in files
//! - [`status`]: maps each refusal to a gRPC status
//! - `events`: publishes the number of available drivers per cell for pricing
//! - `metrics`: the metrics of this service
//!
//! A current position never waits for the store or the broker. Only its acknowledgement does, if
//! it belongs to a trip.

pub mod app;
mod config;
pub mod domain;
mod events;
mod grpc;
mod metrics;
mod status;
pub mod store;
mod tracks;

pub use config::Config;
