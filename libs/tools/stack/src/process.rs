//! The interface of every supervised process of a city: services, Postgres, Kafka and Cassandra.
//!
//! [`super::child`] implements it for the programs that `hexcab up` starts directly, and
//! [`crate::stores::database`] for Postgres.

use async_trait::async_trait;
use nix::{
    sys::signal::{Signal, kill},
    unistd::Pid,
};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ProcessStatus {
    pub pid: Option<u32>,
    /// How often the process was restarted after a crash.
    pub restarts: u32,
    /// Whether the process was stopped and will not be restarted.
    pub stopped: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Fault {
    /// SIGKILL: the process ends as in a crash, and is restarted.
    Kill,
    /// SIGSTOP: the process pauses and keeps its connections open.
    Stop,
    /// SIGCONT: the process continues.
    Continue,
}

impl Fault {
    pub const fn signal(self) -> Signal {
        match self {
            Self::Kill => Signal::SIGKILL,
            Self::Stop => Signal::SIGSTOP,
            Self::Continue => Signal::SIGCONT,
        }
    }
}

#[async_trait]
pub trait Process: Send + Sync {
    fn status(&self) -> ProcessStatus;

    /// Sends the signal of a fault. Returns false when no process runs.
    fn inject_fault(&self, fault: Fault) -> bool;

    /// Kills the process, and does not restart it until [`Process::allow_restart`] is called. This
    /// simulates the loss of a machine. Returns when the process has ended.
    async fn take_down(&self);

    /// Allows the process to run again after [`Process::take_down`].
    fn allow_restart(&self);

    /// Replaces the process with a new one. If the process can share its ports, the new one starts
    /// before the old one stops. Returns when the new process runs.
    async fn restart(&self);

    /// Stops the process for good, and waits until it has ended.
    async fn stop(&self);

    /// Kills the process for good, even if a graceful stop is in progress.
    async fn stop_immediately(&self);
}

/// Sends a signal. Returns false when there is no such process or it belongs to another user.
pub fn signal(pid: u32, signal: Signal) -> bool {
    i32::try_from(pid).is_ok_and(|pid| kill(Pid::from_raw(pid), signal).is_ok())
}

/// Returns the resident memory of a process in bytes, or 0 when `/proc` is not available.
pub fn resident_bytes(pid: u32) -> u64 {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let kib = status.lines().find_map(|line| {
        line.strip_prefix("VmRSS:")?
            .trim()
            .strip_suffix("kB")?
            .trim()
            .parse()
            .ok()
    });
    kib.map_or(0, |kib: u64| kib * 1024)
}
