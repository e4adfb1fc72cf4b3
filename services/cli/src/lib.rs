//! The command line `hexcab`: it starts a whole city on this machine, runs simulated riders and
//! drivers in it, and verifies the result.
//!
//! [`cli`] defines the arguments, and [`command`] has one file per command. The work is in four
//! other crates:
//!
//! - `hexcab-stack` starts the city: the stores, and every service as its own process.
//! - `hexcab-verify` checks the invariants against the rows of the live databases, and each ride's
//!   trace.
//! - `hexcab-events` reads and writes the events on the broker.
//! - `hexcab-chaos` injects faults, and checks that the city recovers.
//!
//! `story` plays the files of `hexcab scenario`.
//! [`backup`] makes and restores backups. [`report`] writes the result of an evening as JSON, and
//! [`experiment_log`] builds the log of an experiment from dispatch decisions and trip rows.
//!
//! **Invariant:** every process that this command starts ends with it, however it ends.
//! It does not run a city on several machines.

// Replaces the standard macro, so that no command prints users' text unfiltered.
#[macro_use(println)]
extern crate hexcab_text;

pub mod backup;
pub mod cli;
pub mod command;
pub mod experiment_log;
pub mod image;
pub mod local_time;
pub mod report;
pub mod server;
mod story;
mod supervision;
mod table;
pub mod version;
mod watch;
