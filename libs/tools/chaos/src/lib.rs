//! `hexcab chaos`: injects faults into a running city, and checks whether it recovers. Start
//! reading at [`run()`]:
//!
//! - [`points`] lists every crash point in the code, and what a crash there tests.
//! - [`fault`] defines the faults; [`schedule`] plans them from a random seed; [`execution`]
//!   injects each at its time.
//! - [`inject`] injects one fault; [`log_watcher`] searches a process's log for its effect.
//! - [`office`] books, edits, refunds and invoices during the run.
//! - [`phones`] checks which messages, push notifications and webhook events really arrive.
//! - [`backlog`] measures how long the city needs to complete its open work after the last fault.
//! - [`report`] contains the result of a run; [`summary`] combines several runs.
//!
//! Invariant: when a run ends, all faults are removed, whatever the reason is.

mod backlog;
mod execution;
mod fault;
mod inject;
mod log_watcher;
mod office;
mod phones;
mod points;
mod report;
mod run;
mod schedule;
mod summary;

pub use run::{RunArguments, run};
pub use summary::{ChaosCommand, run as summarize};
