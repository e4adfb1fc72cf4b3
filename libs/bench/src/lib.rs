//! What the benchmarks of services share: their options, a private Postgres, processor time,
//! pgbench, the events of a ride, and the tables in docs/reference/benchmarks.md. Use it only as a
//! dev-dependency.
//!
//! A benchmark repeats its measurements in several rounds, and reports the medians. It compares the
//! service with pgbench, which writes the same rows to the same server in the same run: the ratio
//! depends less on the machine than an absolute figure.

mod options;
pub mod pgbench;
mod process;
mod processor;
mod report;
pub mod ride;
mod server;

pub use options::Options;
pub use process::Process;
pub use processor::{ProcessorTime, Speed, used, used_with_children};
pub use report::{machine, median, ratio_spread};
pub use server::{STOP_TIMEOUT, Server};
