//! Measures the free space of a disk.

use std::path::Path;

use anyhow::Context as _;
use nix::sys::statvfs::statvfs;

/// With less, Postgres cannot create the next two files of its log.
const FULL_BYTES: u64 = 32 << 20;

/// The free space on the disk that has this folder, or would have it.
pub fn free_bytes(dir: &Path) -> anyhow::Result<u64> {
    let existing = dir
        .ancestors()
        .find(|ancestor| ancestor.exists())
        .unwrap_or(Path::new("."));
    let stat = statvfs(existing)
        .with_context(|| format!("cannot read the free space of {}", existing.display()))?;
    Ok(stat.blocks_available() * stat.fragment_size())
}

/// The cause and the remedy, if the disk of this folder is full. A program that fails for this
/// reason often cannot even log it.
pub(crate) fn fullness(dir: &Path) -> Option<String> {
    (free_bytes(dir).ok()? < FULL_BYTES).then(|| {
        format!(
            "the disk with {} is full; enlarge it, or delete old backups, but nothing in this directory",
            dir.display()
        )
    })
}
