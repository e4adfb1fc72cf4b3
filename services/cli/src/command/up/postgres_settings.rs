//! Sizes the Postgres of a fleet from the machine's memory. A file in the city's folder overrides
//! any setting, because the arguments of the embedded server override Postgres' own files.

use std::{fs, path::Path};

use anyhow::Context as _;
use procfs::{Current as _, Meminfo};

use crate::server::files::read_optional;

const FILE: &str = "postgres.conf";
/// A container's limit. It says `max` if there is none.
const CGROUP_LIMIT: &str = "/sys/fs/cgroup/memory.max";

/// The settings as `name=value`. Of two with the same name, the later one counts.
pub(super) fn read(dir: &Path, is_fleet: bool) -> anyhow::Result<Vec<String>> {
    let mut settings = memory_mib()
        .filter(|_| is_fleet)
        .map(sized)
        .unwrap_or_default();
    let file = dir.join(FILE);
    let text = read_optional(&file)?.unwrap_or_default();
    settings.extend(parse(&text).with_context(|| file.display().to_string())?);
    Ok(settings)
}

fn memory_mib() -> Option<u64> {
    let limit = fs::read_to_string(CGROUP_LIMIT).unwrap_or_default();
    let limit_bytes = limit.trim().parse().unwrap_or(u64::MAX);
    Some(Meminfo::current().ok()?.mem_total.min(limit_bytes) >> 20)
}

/// Postgres' manual suggests a quarter of the memory for the buffers of a dedicated server. This one
/// shares its machine with the services and Kafka.
fn sized(memory_mib: u64) -> Vec<String> {
    [
        ("shared_buffers", (memory_mib / 8).clamp(128, 8_192)),
        ("effective_cache_size", memory_mib / 2),
        ("maintenance_work_mem", (memory_mib / 32).clamp(64, 1_024)),
        ("max_wal_size", (memory_mib / 4).clamp(512, 4_096)),
    ]
    .map(|(name, mib)| format!("{name}={mib}MB"))
    .into()
}

fn parse(text: &str) -> anyhow::Result<Vec<String>> {
    let mut settings = Vec::new();
    for (number, line) in (1..).zip(text.trim_start_matches('\u{feff}').lines()) {
        let line = line.split('#').next().unwrap_or_default().trim();
        if line.is_empty() {
            continue;
        }
        let (name, value) = line.split_once('=').with_context(|| {
            format!("line {number} has no `=`; write for example shared_buffers = 2GB")
        })?;
        settings.push(format!(
            "{}={}",
            name.trim(),
            value.trim().trim_matches('\'')
        ));
    }
    Ok(settings)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_buffers_are_an_eighth_of_the_memory_within_limits() {
        let buffers = [512, 4_096, 262_144].map(|memory_mib| sized(memory_mib).remove(0));
        assert_eq!(
            buffers,
            [128, 512, 8_192].map(|mib| format!("shared_buffers={mib}MB"))
        );
    }

    #[test]
    fn the_owners_settings_come_last() {
        let dir = tempfile::tempdir().unwrap();
        assert!(read(dir.path(), false).unwrap().is_empty());
        fs::write(
            dir.path().join(FILE),
            "# mine\r\nshared_buffers = '2GB' # more\r\n",
        )
        .unwrap();
        assert_eq!(read(dir.path(), true).unwrap()[4..], ["shared_buffers=2GB"]);

        fs::write(dir.path().join(FILE), "\nshared_buffers 2GB").unwrap();
        let error = format!("{:#}", read(dir.path(), true).unwrap_err());
        assert!(error.contains("postgres.conf: line 2"), "{error}");
    }
}
