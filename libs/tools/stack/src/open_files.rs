//! The limit of open files of a process. The gateway needs one for each rider and driver, because
//! each has a connection.

use nix::sys::resource::{Resource, getrlimit};

/// Enough for large evenings. A higher limit slows down programs that keep a table of all possible
/// files.
const MAX_USEFUL: u64 = 65_536;

pub const GATEWAYS_MAX: u8 = 4;

/// Raises the soft limit of this process as far as allowed and useful. Processes that it starts
/// later inherit the limit.
pub(crate) fn raise_soft_limit() {
    hexcab_chassis::open_files::raise_soft_limit(MAX_USEFUL);
}

/// How many gateways a simulation with this many drivers needs.
pub fn gateways_needed(drivers: usize) -> u8 {
    gateways_within(
        hard_limit().map_or(MAX_USEFUL, |hard| hard.min(MAX_USEFUL)),
        drivers as u64,
    )
}

/// Riders, requests and an uneven distribution add up to half of the drivers' connections.
fn gateways_within(files: u64, drivers: u64) -> u8 {
    let needed = (drivers + drivers / 2).div_ceil(files.max(1));
    u8::try_from(needed).map_or(GATEWAYS_MAX, |needed| needed.clamp(1, GATEWAYS_MAX))
}

/// Returns the hard limit, or `None` when the system does not report it.
pub fn hard_limit() -> Option<u64> {
    let (_soft, hard) = getrlimit(Resource::RLIMIT_NOFILE).ok()?;
    Some(hard)
}

#[cfg(test)]
mod tests {
    use nix::sys::resource::setrlimit;

    use super::*;

    const OWN_PROCESS: &str = "HEXCAB_TEST_OPEN_FILES";

    /// The limit belongs to the whole process, and the other tests need more than 256 files. So the
    /// test starts itself in another process.
    #[test]
    fn the_soft_limit_is_raised_and_the_hard_limit_is_kept() {
        if std::env::var_os(OWN_PROCESS).is_none() {
            let name = "open_files::tests::the_soft_limit_is_raised_and_the_hard_limit_is_kept";
            let output = std::process::Command::new(std::env::current_exe().unwrap())
                .args(["--exact", name])
                .env(OWN_PROCESS, "1")
                .output()
                .unwrap();
            let text = String::from_utf8_lossy(&output.stdout);
            assert!(
                output.status.success() && text.contains("1 passed"),
                "{text}"
            );
            return;
        }
        let (_, before) = getrlimit(Resource::RLIMIT_NOFILE).unwrap();
        setrlimit(Resource::RLIMIT_NOFILE, before.min(256), before).unwrap();
        raise_soft_limit();
        let (soft, hard) = getrlimit(Resource::RLIMIT_NOFILE).unwrap();
        assert_eq!((soft, hard), (before.min(MAX_USEFUL), before));
        assert_eq!(hard_limit(), Some(before));
    }

    #[test]
    fn a_city_gets_more_gateways_only_if_one_has_too_few_files() {
        assert_eq!(gateways_within(1_024, 500), 1);
        assert_eq!(gateways_within(65_536, 20_000), 1);
        assert_eq!(gateways_within(20_000, 20_000), 2);
        assert_eq!(gateways_within(1_024, 1_000_000), GATEWAYS_MAX);
    }
}
