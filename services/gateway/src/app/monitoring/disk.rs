//! Reports how much of the disk is free, for an alert. A full disk stops PostgreSQL and Kafka, and
//! on small installations they are on the same disk as the gateway.

use std::{path::PathBuf, time::Duration};

use anyhow::Context as _;
use hexcab_chassis::{Schedule, Tasks};
use hexcab_telemetry::metrics::Gauge;
use nix::sys::statvfs::statvfs;

static FREE: Gauge = Gauge::new(
    "hexcab.disk.free",
    "1",
    "free share of the disk with the gateway's recordings, or of its file system if it has none",
);

/// How often the disk is measured.
const INTERVAL: Duration = Duration::from_secs(30);

/// Reports the free share of the disk with this folder at intervals.
pub fn start(folder: Option<PathBuf>, tasks: &Tasks) {
    let folder = folder.unwrap_or_else(|| "/".into());
    tasks.every("disk", Schedule::every(INTERVAL), move || {
        match free_share(&folder) {
            Ok(share) => FREE.set(share, &[]),
            Err(error) => {
                tracing::debug!(error = format!("{error:#}"), "cannot measure the disk")
            }
        }
        async {}
    });
}

fn free_share(folder: &std::path::Path) -> anyhow::Result<f64> {
    let disk = statvfs(folder).with_context(|| format!("cannot read {}", folder.display()))?;
    // Some blocks are reserved for root.
    Ok(disk.blocks_available() as f64 / (disk.blocks().max(1)) as f64)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    #[test]
    fn a_part_of_the_disk_is_free() {
        let share = free_share(Path::new("/")).unwrap();
        assert!((0.0..=1.0).contains(&share), "{share}");
        let error = free_share(Path::new("/nowhere")).unwrap_err().to_string();
        assert!(error.contains("/nowhere"), "{error}");
    }
}
