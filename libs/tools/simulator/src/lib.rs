//! Simulates the riders and drivers of a city. They use only the platform's public API: they sign
//! in, send REST requests, keep WebSockets open, drive along the streets, cancel trips and
//! reconnect after failures.
//!
//! In reading order:
//! - [`config`]: the command-line flags
//! - [`process`]: the process of a simulation; [`app`]: plans and runs it
//! - [`demand`], [`supply`]: which rides are requested, and which drivers are online when
//! - [`random`]: all random decisions, from one seed
//! - [`simulation`]: what riders and drivers share
//! - [`accounts`]: their phone numbers and profiles
//! - [`rider`], [`driver`]: one task for each person
//! - [`pickup`]: what a rider tells the driver at the pickup
//! - [`on_call`]: drivers who take the rides that people order
//! - [`api`]: a client of the gateway
//! - [`pace`]: slows the city's clock down when the machine cannot follow
//! - [`statistics`], [`report`], [`progress`]: counts, the JSON report and the progress line
//! - [`limits`]: the limit of open files
//!
//! The simulator does not know the platform's services, topics or tables. It creates no spans, so
//! that the trace of a ride begins at the gateway.

pub mod accounts;
pub mod api;
pub mod app;
pub mod config;
pub mod demand;
pub mod driver;
pub mod limits;
mod market;
pub mod on_call;
pub mod pace;
pub mod pickup;
pub mod process;
pub mod progress;
pub mod random;
pub mod report;
pub mod rider;
pub mod simulation;
pub mod statistics;
pub mod supply;

// Released paths.
pub use driver::drive;
