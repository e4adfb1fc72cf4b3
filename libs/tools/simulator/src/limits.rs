//! The limit of open files, which also limits the number of connections.

use nix::sys::resource::{Resource, getrlimit, setrlimit};

/// Files besides WebSockets: REST connections, and those of the runtime.
const OTHER_FILES: u64 = 256;

/// More processes do not help, because the first one has all riders.
const PROCESSES_MAX: u8 = 16;

/// How many processes must share the drivers, so that each has enough files.
pub(crate) fn processes_needed(drivers: usize, riders_at_once: usize) -> u8 {
    getrlimit(Resource::RLIMIT_NOFILE).map_or(1, |(_soft, hard)| {
        processes_within(hard, drivers as u64, riders_at_once as u64)
    })
}

fn processes_within(files: u64, drivers: u64, riders_at_once: u64) -> u8 {
    let for_drivers = files.saturating_sub(riders_at_once + OTHER_FILES).max(1);
    u8::try_from(drivers.div_ceil(for_drivers))
        .map_or(PROCESSES_MAX, |needed| needed.clamp(1, PROCESSES_MAX))
}

/// Raises the soft limit of open files as far as needed. Logs a warning when the hard limit is too
/// low.
pub fn raise_open_files(drivers: usize, riders_at_once: usize) {
    let wanted = drivers as u64 + riders_at_once as u64 + OTHER_FILES;
    let Ok((soft, hard)) = getrlimit(Resource::RLIMIT_NOFILE) else {
        return;
    };
    if soft >= wanted {
        return;
    }
    let raised = wanted.min(hard);
    if setrlimit(Resource::RLIMIT_NOFILE, raised, hard).is_err() || raised < wanted {
        tracing::warn!(
            wanted,
            allowed = raised.max(soft),
            "the limit of open files is too low for this many drivers and riders, and connections may fail; raise it with `ulimit -n`"
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn drivers_are_shared_only_if_one_process_has_too_few_files() {
        assert_eq!(processes_within(20_000, 0, 0), 1);
        assert_eq!(processes_within(20_000, 10_000, 9_000), 1);
        assert_eq!(processes_within(20_000, 20_000, 0), 2);
        assert_eq!(processes_within(20_000, 30_000, 9_000), 3);
        assert_eq!(processes_within(1_024, 30_000, 9_000), PROCESSES_MAX);
    }
}
