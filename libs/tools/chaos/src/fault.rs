//! The faults that a run can inject. They can be planned, printed, and stored in a file.
//!
//! [`super::inject`] injects them, and [`super::schedule`] decides when.

use std::fmt;

use hexcab_stack::{
    node::{Link, Node},
    services::Service,
};
use serde::{Deserialize, Serialize};

/// A fault. Its duration is in [`super::schedule::PlannedFault`].
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "fault", rename_all = "snake_case", deny_unknown_fields)]
pub enum Fault {
    /// Kill a process with SIGKILL. It is restarted by its supervisor.
    Kill {
        /// The process. For Postgres this is only the main process.
        node: Node,
    },
    /// Pause a process with SIGSTOP, and continue it with SIGCONT at the end.
    Pause {
        /// The process. For Postgres these are all its processes.
        node: Node,
    },
    /// Close open connections and refuse new ones.
    Cut { link: Link },
    /// Delay each block of data. The blocks wait for each other, so this also limits the
    /// throughput.
    Slow {
        link: Link,
        /// The delay for each block, in milliseconds.
        latency_ms: u64,
    },
    /// Keep connections open, but let no data pass.
    HalfOpen {
        link: Link,
        /// Whether the delayed data is lost at the end because the connection is closed.
        forgotten: bool,
    },
    /// Commit a transaction, but close the connection before the service receives the response.
    LostCommit {
        /// The connection from a service to Postgres.
        link: Link,
    },
    /// Shift the clock of a process, and shift it back at the end.
    ClockStep {
        service: Service,
        /// The shift in seconds.
        seconds: i64,
    },
    /// Let the payment processor's sandbox behave incorrectly.
    Processor {
        /// The kind of the rule, as in `POST /sandbox/faults`.
        kind: String,
        /// The share of the affected requests, from 0 to 1.
        rate: f64,
    },
    /// Deliver the latest events again, in another order.
    Echo {
        /// The number of events for each topic.
        newest: usize,
    },
    /// Publish the events of the last seconds again, in their order.
    Republish {
        /// The length of that time, in real seconds.
        since_s: u64,
    },
    /// Publish a record that no consumer can decode, on each topic.
    Poison,
    /// Let a process exit between two effects.
    CrashPoint {
        service: Service,
        /// The name of the crash point in the code.
        point: String,
        /// The process exits when it reaches the point for the nth time.
        nth: u32,
    },
}

impl Fault {
    pub const fn kind(&self) -> &'static str {
        match self {
            Self::Kill { .. } => "kill",
            Self::Pause { .. } => "pause",
            Self::Cut { .. } => "cut",
            Self::Slow { .. } => "slow",
            Self::HalfOpen { .. } => "half-open",
            Self::LostCommit { .. } => "lost commit",
            Self::ClockStep { .. } => "clock step",
            Self::Processor { .. } => "processor",
            Self::Echo { .. } => "echo",
            Self::Republish { .. } => "republish",
            Self::Poison => "poison",
            Self::CrashPoint { .. } => "crash point",
        }
    }

    /// Returns the name of the crash point, if the fault uses one.
    pub fn point(&self) -> Option<&str> {
        match self {
            Self::CrashPoint { point, .. } => Some(point),
            Self::Kill { .. }
            | Self::Pause { .. }
            | Self::Cut { .. }
            | Self::Slow { .. }
            | Self::HalfOpen { .. }
            | Self::LostCommit { .. }
            | Self::ClockStep { .. }
            | Self::Processor { .. }
            | Self::Echo { .. }
            | Self::Republish { .. }
            | Self::Poison => None,
        }
    }

    pub fn target(&self) -> String {
        match self {
            Self::Kill { node } | Self::Pause { node } => node.to_string(),
            Self::Cut { link } | Self::LostCommit { link } => link.to_string(),
            Self::Slow { link, latency_ms } => format!("{link} by {latency_ms} ms"),
            Self::HalfOpen { link, forgotten } => {
                let then = if *forgotten { ", then closed" } else { "" };
                format!("{link}{then}")
            }
            Self::ClockStep { service, seconds } => format!("{} by {seconds:+} s", service.name()),
            Self::Processor { kind, rate } => format!("{kind}, {:.0} %", rate * 100.0),
            Self::Echo { newest } => {
                format!("the latest {newest} events of each topic in random order")
            }
            Self::Republish { since_s } => format!("every event of the last {since_s} s"),
            Self::Poison => "a record that cannot be decoded on each topic".to_owned(),
            Self::CrashPoint {
                service,
                point,
                nth,
            } => format!("{} at {point}, arrival {nth}", service.name()),
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:<11} {}", self.kind(), self.target())
    }
}
