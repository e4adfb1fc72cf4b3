//! Checks whether a city can start on this machine. It really starts a Postgres and opens ports,
//! and leaves nothing behind.

use std::path::{Path, PathBuf};

use hexcab_pg::embedded::{self, Account, Binaries, EmbeddedError, Postgres};
use hexcab_stack::{
    Programs, disk,
    ports::Ports,
    services::{PortPlan, RequestedPorts},
};

use super::finding::Finding;
use crate::cli::DoctorArguments;

/// Disk space that an evening needs, with a reserve.
const DISK_BYTES: u64 = 2 << 30;
/// Memory that an evening needs. A city without load uses less than 400 MB; four times the usual
/// demand needs more.
const MEMORY_BYTES: u64 = 1 << 30;
/// Open files that large evenings need, because every simulated rider and driver is a connection.
const FILES: u64 = 4_096;
/// Parts of the file names in a data folder. At least one of them must be present.
const DATA_FILES: [&str; 4] = ["trips", "shifts", "road-nodes", "road-edges"];

pub async fn check(arguments: &DoctorArguments) -> Vec<Finding> {
    let dir = arguments.dir.clone().unwrap_or_else(std::env::temp_dir);
    let mut findings = vec![
        unprivileged_user(),
        postgres(arguments.dir.as_deref()).await,
        ports(),
        disk(&dir),
        memory(MEMORY_BYTES, "an evening may need 1 GiB"),
        open_files(hexcab_stack::open_files::hard_limit()),
    ];
    // Only a checkout can install the local stack.
    if std::env::current_dir().is_ok_and(|dir| is_in_checkout(&dir)) {
        findings.push(local_stack());
    }
    findings.extend(arguments.data.as_deref().map(data));
    findings
}

fn unprivileged_user() -> Finding {
    const WHAT: &str = "unprivileged user";
    match tempfile::tempdir().map(|dir| Account::unprivileged(dir.path())) {
        Ok(Ok(None)) => Finding::good(WHAT, "not root, so Postgres runs as you"),
        Ok(Ok(Some(account))) => {
            Finding::good(WHAT, format!("root, so Postgres runs as {}", account.name))
        }
        Ok(Err(error)) => Finding::fault(WHAT, error.to_string()),
        Err(error) => Finding::fault(
            WHAT,
            format!(
                "cannot write to the temporary directory: {error}; set TMPDIR to another directory"
            ),
        ),
    }
}

async fn postgres(dir: Option<&Path>) -> Finding {
    const WHAT: &str = "postgres";
    let found = match Binaries::find(None) {
        Ok(found) => found,
        Err(error) => return Finding::fault(WHAT, error.to_string()),
    };
    match try_postgres(dir).await {
        Ok(()) => Finding::good(
            WHAT,
            format!(
                "{} in {} starts and stops",
                found.major,
                found.dir.display()
            ),
        ),
        Err(error) => Finding::fault(
            WHAT,
            format!("{} in {}: {error}", found.major, found.dir.display()),
        ),
    }
}

/// Starts Postgres in the folder that the city would use, because the folder itself may be the
/// problem.
async fn try_postgres(dir: Option<&Path>) -> Result<(), EmbeddedError> {
    let made = match dir {
        Some(dir) => std::fs::create_dir_all(dir).and_then(|()| tempfile::tempdir_in(dir)),
        None => tempfile::tempdir(),
    };
    let path = dir.map_or_else(std::env::temp_dir, PathBuf::from);
    let made = made.map_err(|source| EmbeddedError::Io {
        what: "create a directory in",
        path,
        source,
    })?;
    Postgres::start(embedded::Options::for_tests(made.path()))
        .await?
        .stop()
        .await;
    Ok(())
}

fn is_in_checkout(dir: &Path) -> bool {
    dir.ancestors().any(|dir| dir.join("infra/local").is_dir())
}

/// A city needs these programs only with `--stack local`.
fn local_stack() -> Finding {
    const WHAT: &str = "local stack";
    match Programs::find().and_then(|programs| programs.check()) {
        Ok(message) => Finding::good(WHAT, message),
        Err(error) => Finding::note(WHAT, format!("{error:#}")),
    }
}

fn ports() -> Finding {
    match PortPlan::find(RequestedPorts::default(), &mut Ports::default()) {
        Ok(_) => Finding::good("ports", "enough free ports on 127.0.0.1"),
        Err(error) => Finding::fault("ports", format!("{error:#}")),
    }
}

fn disk(dir: &Path) -> Finding {
    const WHAT: &str = "disk";
    match disk::free_bytes(dir) {
        Ok(free) if free < DISK_BYTES => Finding::fault(
            WHAT,
            format!(
                "{:.1} GiB free in {}; choose another directory with --dir",
                gib(free),
                dir.display()
            ),
        ),
        Ok(free) => Finding::good(
            WHAT,
            format!("{:.1} GiB free in {}", gib(free), dir.display()),
        ),
        Err(error) => Finding::note(WHAT, format!("{error:#}")),
    }
}

/// Notes when less memory is free than `needed_bytes`, and adds the advice then.
pub fn memory(needed_bytes: u64, advice: &str) -> Finding {
    const WHAT: &str = "memory";
    let info = std::fs::read_to_string("/proc/meminfo").unwrap_or_default();
    let line = info
        .lines()
        .find_map(|line| line.strip_prefix("MemAvailable:"));
    let kib: Option<u64> = line
        .and_then(|line| line.trim().strip_suffix("kB"))
        .and_then(|kib| kib.trim().parse().ok());
    match kib.map(|kib| kib * 1024) {
        None => Finding::note(WHAT, "cannot read the free memory from /proc/meminfo"),
        Some(free) if free < needed_bytes => {
            Finding::note(WHAT, format!("{:.1} GiB free; {advice}", gib(free)))
        }
        Some(free) => Finding::good(WHAT, format!("{:.1} GiB free", gib(free))),
    }
}

fn open_files(hard: Option<u64>) -> Finding {
    const WHAT: &str = "open files";
    match hard {
        Some(hard) if hard < FILES => Finding::note(
            WHAT,
            format!(
                "at most {hard}; large evenings need {FILES}; raise the hard limit (`nofile` in /etc/security/limits.conf, `docker run --ulimit nofile={FILES}`)"
            ),
        ),
        Some(hard) => Finding::good(WHAT, format!("up to {hard}")),
        None => Finding::note(WHAT, "cannot read the limit of this system"),
    }
}

fn data(dir: &Path) -> Finding {
    const WHAT: &str = "data";
    let Ok(entries) = std::fs::read_dir(dir) else {
        return Finding::fault(
            WHAT,
            format!(
                "cannot read the directory {}; omit --data (HEXCAB_DATA) to use the built-in profile",
                dir.display()
            ),
        );
    };
    let names: Vec<String> = entries
        .flatten()
        .map(|entry| entry.file_name().to_string_lossy().into_owned())
        .collect();
    let found: Vec<&str> = DATA_FILES
        .into_iter()
        .filter(|part| names.iter().any(|name| name.contains(part)))
        .collect();
    if found.is_empty() {
        return Finding::fault(
            WHAT,
            format!(
                "{} contains no rides, shifts or street graph",
                dir.display()
            ),
        );
    }
    Finding::good(WHAT, format!("{} with {}", dir.display(), found.join(", ")))
}

pub fn gib(bytes: u64) -> f64 {
    bytes as f64 / f64::from(1 << 30)
}

#[cfg(test)]
mod tests {
    use super::{super::finding::Severity, *};

    #[test]
    fn only_a_checkout_is_a_place_for_advice_about_the_local_stack() {
        assert!(is_in_checkout(Path::new(env!("CARGO_MANIFEST_DIR"))));
        assert!(!is_in_checkout(Path::new("/usr/bin")));
    }

    #[test]
    fn a_low_limit_of_open_files_gives_a_note() {
        assert_eq!(open_files(Some(FILES - 1)).severity, Severity::Note);
        assert_eq!(open_files(Some(FILES)).severity, Severity::Good);
        assert_eq!(open_files(Some(u64::MAX)).severity, Severity::Good);
    }
}
