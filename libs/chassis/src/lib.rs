//! The common parts of every service process. In reading order:
//!
//! - [`config`] reads the configuration; [`Secret`] is a value that is never printed.
//! - [`Clock`] is the only source of time.
//! - [`Service`] runs a process from start to shutdown. It builds an [`App`] from a [`GrpcServer`],
//!   [`Readiness`] and [`Tasks`]. Periodic work has a [`Schedule`].
//! - [`client`] creates channels to other services; [`deadline`] is the remaining time of a call;
//!   [`status`] creates gRPC errors with a reason.
//! - [`credentials`] identifies the calling service, and says what it may call.
//! - [`network`] says which connections leave the machine.
//! - [`retry`] repeats calls, within a budget.
//! - [`load`] limits the work in progress; [`Priority`] says what is refused first.
//! - [`open_files`] raises and reports the limit of open files; [`accept`] stays within it.
//! - [`crash`] has the points at which a chaos run can kill the process.
//! - [`token`] signs and verifies the tokens of users and quotes.
//!
//! There is no global state, so a test can run two replicas in one process.

pub mod client;
mod clock;
pub mod config;
pub mod crash;
pub mod credentials;
pub mod deadline;
pub mod load;
pub mod network;
pub mod open_files;
mod priority;
mod readiness;
pub mod retry;
mod schedule;
mod secret;
mod server;
mod service;
pub mod status;
mod tasks;
pub mod token;

pub use clock::{Clock, ClockConfig, ManualClock, pace::PaceSetter};
pub use priority::Priority;
pub use readiness::{Component, DEPENDENCIES_HEALTH, Readiness};
pub use schedule::{Periodic, Schedule};
pub use secret::Secret;
pub use server::{GrpcServer, MaybeTls, ServerConfig, Tls, accept, listen};
pub use service::{App, Service, shutdown_signal};
pub use tasks::Tasks;
