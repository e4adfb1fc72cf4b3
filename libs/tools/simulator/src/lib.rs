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
//! - [`user`]: a person's tokens and retries, on top of [`hexcab_client`]
//! - [`pace`]: slows the city's clock down when the machine cannot follow
//! - [`statistics`], [`report`], [`progress`]: counts, the JSON report and the progress line
//! - [`limits`]: the limit of open files
//!
//! The simulator does not know the platform's services, topics or tables. It creates no spans, so
//! that the trace of a ride begins at the gateway.

mod accounts;
mod app;
pub mod config;
mod demand;
mod driver;
mod limits;
mod market;
mod on_call;
mod pace;
mod pickup;
pub mod process;
mod progress;
mod random;
mod report;
mod rider;
mod simulation;
mod statistics;
mod supply;
mod user;

pub use accounts::{RIDER_AREAS, phone};
pub use app::App;
pub use driver::{
    conduct::{Conduct, Controls},
    run_controlled,
};
pub use on_call::load_roads;
pub use pace::keep_pace;
pub use pickup::PickupDetails;
pub use random::OfferAnswer;
pub use report::Report;
pub use simulation::{CALL_TIMEOUT, Simulation};
pub use supply::{DriverPlan, OnlinePeriod};
pub use user::User;
