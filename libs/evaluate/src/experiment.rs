//! Analyses switchback experiments. A city alternates between two policies by time and place
//! ([`hexcab_matching::switchback`]) and writes a log. The analysis shows which policy is better,
//! with a confidence interval.
//!
//! - [`log`]: reads and writes the log, which has one line per request
//! - [`blocks`]: groups the requests of a cell group in one period into a block, and pairs the
//!   blocks of both arms
//! - [`analysis`]: the statistics of both arms, their difference, its interval and its p-value
//! - [`simulated`]: simulates an experiment with recorded days
//! - [`table`]: formats the result as table rows
//!
//! The same log and seed always give the same result. A request counts for the arm to which it was
//! assigned, whatever happened to it afterwards.

pub mod analysis;
pub mod blocks;
pub mod log;
pub mod simulated;
#[cfg(test)]
mod synthetic;
pub mod table;

pub use analysis::{Analysis, AnalysisSettings, analyse};
pub use blocks::{Blocks, InvalidLog};
pub use log::{InvalidLine, LogLine, RequestEnd};
pub use simulated::Trial;
