//! The limit of open files of a process, which also limits its connections.
//!
//! A process at this limit keeps running. Work that needs a new file descriptor is retried, and the
//! log names the limit instead of the file or the connection that happened to meet it.

use std::{
    io,
    os::fd::{AsFd, AsRawFd as _},
    time::{Duration, Instant},
};

use nix::{
    errno::Errno,
    sys::resource::{Resource, getrlimit, setrlimit},
};
use parking_lot::Mutex;

/// The highest soft limit that a service sets. Linux allows no more by default (`fs.nr_open`).
pub(crate) const SERVICE_MAX: u64 = 1 << 20;
/// File descriptors that incoming connections may not use. A process needs them to serve its open
/// connections: to connect to other services, and to read files.
const RESERVE: u64 = 64;
/// A low limit keeps at most one in this many descriptors in reserve.
const RESERVE_ONE_IN: u64 = 4;
/// The shortest time between two log lines about the limit.
const REPORT_INTERVAL: Duration = Duration::from_secs(60);

/// The limit belongs to the process, so all of its servers and tasks share one report.
static REPORTED_AT: Mutex<Option<Instant>> = Mutex::new(None);

/// Raises the soft limit to the hard limit, but not above `max`. Child processes inherit it.
pub fn raise_soft_limit(max: u64) {
    let Ok((soft, hard)) = getrlimit(Resource::RLIMIT_NOFILE) else {
        return;
    };
    let wanted = hard.min(max);
    if wanted > soft {
        // The process also runs with the old limit, and reports it when it is reached.
        let _result = setrlimit(Resource::RLIMIT_NOFILE, wanted, hard);
    }
}

/// Returns whether the error is caused by a lack of file descriptors, and logs the limit if so.
/// Such an error says nothing about the file, so the caller changes nothing and retries later.
pub fn report_if_exhausted(error: &anyhow::Error) -> bool {
    let shortage = error
        .chain()
        .find_map(|cause| Shortage::find(cause.downcast_ref()?));
    shortage.inspect(|shortage| shortage.report()).is_some()
}

/// Checks that a new connection would leave the reserve free. `open` is any open descriptor.
pub(crate) fn check_reserve(open: impl AsFd) -> Result<(), Shortage> {
    let Ok((soft, _)) = getrlimit(Resource::RLIMIT_NOFILE) else {
        return Ok(());
    };
    let reserve_from = soft - RESERVE.min(soft / RESERVE_ONE_IN);
    // A duplicate gets the lowest free number (POSIX), so all descriptors below it are in use.
    match open.as_fd().try_clone_to_owned() {
        Ok(free) if u64::from(free.as_raw_fd().unsigned_abs()) < reserve_from => Ok(()),
        Ok(_) => Err(Shortage::Process),
        Err(error) => Shortage::find(&error).map_or(Ok(()), Err),
    }
}

/// Whose limit of open files is reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shortage {
    Process,
    System,
}

impl Shortage {
    pub(crate) fn find(error: &io::Error) -> Option<Self> {
        let errno = Errno::from_raw(error.raw_os_error()?);
        if errno == Errno::EMFILE {
            Some(Self::Process)
        } else {
            (errno == Errno::ENFILE).then_some(Self::System)
        }
    }

    pub(crate) fn report(self) {
        if !is_report_due(&mut REPORTED_AT.lock(), Instant::now()) {
            return;
        }
        match self {
            Self::Process => {
                let limits = getrlimit(Resource::RLIMIT_NOFILE).ok();
                tracing::error!(
                    limit = limits.map(|(soft, _)| soft),
                    "the limit of open files (RLIMIT_NOFILE) is reached; open connections are \
                     served, and new ones wait; raise the limit (`ulimit -n`, `LimitNOFILE` in \
                     systemd, `ulimits.nofile` in Compose) and restart, or add a replica"
                );
            }
            Self::System => tracing::error!(
                "the system's limit of open files is reached; open connections are served, and \
                 new ones wait; raise `fs.file-max` with sysctl"
            ),
        }
    }
}

fn is_report_due(reported_at: &mut Option<Instant>, now: Instant) -> bool {
    let is_due = reported_at.is_none_or(|at| now.duration_since(at) >= REPORT_INTERVAL);
    if is_due {
        *reported_at = Some(now);
    }
    is_due
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_lack_of_descriptors_counts_as_exhaustion() {
        for (errno, expected) in [
            (Errno::EMFILE, true),
            (Errno::ENFILE, true),
            (Errno::ENOENT, false),
            (Errno::EACCES, false),
        ] {
            let error = anyhow::Error::from(io::Error::from(errno)).context("cannot read a file");
            assert_eq!(report_if_exhausted(&error), expected, "{errno}");
        }
    }

    #[test]
    fn the_limit_is_reported_once_a_minute() {
        let start = Instant::now();
        let mut reported_at = None;
        let due = [0, 1, 59, 60, 61, 120]
            .map(|seconds| is_report_due(&mut reported_at, start + Duration::from_secs(seconds)));
        assert_eq!(due, [true, false, false, true, false, true]);
    }
}
