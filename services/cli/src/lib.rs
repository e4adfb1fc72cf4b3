//! The command line `hexcab`: it starts a whole city on this machine, runs simulated riders and
//! drivers in it, and verifies the result.
//!
//! [`cli`] defines the arguments, and [`command`] has one file per command. The launcher, the checks
//! and the other tools that they call are the crates in `libs/tools`.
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
mod cli;
mod command;
mod experiment_log;
pub mod image;
mod local_time;
mod report;
mod server;
mod story;
mod supervision;
mod table;
pub mod version;
mod watch;

pub use cli::Cli;
pub use command::run;
