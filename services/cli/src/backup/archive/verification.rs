//! Reads an archive back. Its range only says what was once written.
//!
//! Invariant: only a [`Verified`] archive lets other backups be deleted.

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

use hexcab_chassis::Clock;
use hexcab_stack::private_file;
use hexcab_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::{Archive, Archiver, WHOLE_FROM, archiver, pgbackrest::PgBackRest};
use crate::{
    backup::manifest::{self, Manifest},
    server::Layout,
};

/// An archive that lacks nothing, and of which every file has just matched its checksum.
#[derive(Debug)]
pub struct Verified(Archive);

impl Verified {
    /// Whether the archive can restore the state of this backup.
    pub fn covers(&self, backup: &Manifest) -> bool {
        let Self(archive) = self;
        let whole_from = fs::read_to_string(archive.folder.join(WHOLE_FROM)).unwrap_or_default();
        whole_from
            .parse()
            .is_ok_and(|from: Timestamp| from <= backup.time)
            && archive.range.contains(backup.time)
            && archive.is_of_same_city(backup)
    }

    #[cfg(test)]
    pub fn assume(folder: &Path) -> Self {
        Self(Archive::open(folder).unwrap())
    }
}

/// It lasts until the damaged parts expire, because the other times around them can be restored.
#[derive(Debug, Serialize, Deserialize)]
pub struct Damage {
    /// When the latest part was first found. The archiver makes one full backup after that.
    pub found_at: Timestamp,
    /// A sentence about each, which is the same in every verification.
    #[serde(default)]
    pub parts: BTreeSet<String>,
}

impl Damage {
    pub fn read(archive: &Path) -> Option<Self> {
        serde_json::from_slice(&fs::read(path(archive)).ok()?).ok()
    }

    /// Replaces the record by these parts.
    pub(super) fn record(archive: &Path, parts: BTreeSet<String>) -> anyhow::Result<Option<Self>> {
        if parts.is_empty() {
            let _absent = fs::remove_file(path(archive));
            return Ok(None);
        }
        let known = Self::read(archive).filter(|known| known.parts.is_superset(&parts));
        let damage = Self {
            found_at: known.map_or_else(|| Clock::system().now(), |known| known.found_at),
            parts,
        };
        private_file::write(&path(archive), &serde_json::to_string(&damage)?)?;
        Ok(Some(damage))
    }
}

impl std::fmt::Display for Damage {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&Vec::from_iter(self.parts.iter().map(String::as_str)).join("; "))
    }
}

fn path(archive: &Path) -> PathBuf {
    archive.join("damage.json")
}

/// Reads the server's own archive, and records whether it is damaged. `None` if there is none.
///
/// # Errors
/// Fails when it is damaged, or cannot be read.
pub async fn verify(layout: &Layout) -> anyhow::Result<Option<Verified>> {
    let Some(archive) = Archiver::archive(layout) else {
        return Ok(None);
    };
    let pgbackrest = PgBackRest::configured(&archiver::cluster(layout));
    let mut parts = find_damage(&archive, &pgbackrest).await?;
    if !parts.is_empty() {
        // The archiver can have deleted an expired part during the first reading.
        parts = find_damage(&archive, &pgbackrest).await?;
    }
    match Damage::record(&archive.folder, parts)? {
        Some(damage) => anyhow::bail!("{} is damaged: {damage}", archive.folder.display()),
        None => Ok(Some(Verified(archive))),
    }
}

async fn find_damage(
    archive: &Archive,
    pgbackrest: &PgBackRest,
) -> anyhow::Result<BTreeSet<String>> {
    let mut parts = archive.missing_parts();
    let copies = manifest::list(&archive.folder)?;
    parts.extend(
        copies
            .iter()
            .filter_map(|(_, copy)| Manifest::open(copy).err())
            .map(|error| format!("{error:#}")),
    );
    match pgbackrest.find_damage().await {
        Ok(invalid) => parts.extend(invalid),
        Err(error) if parts.is_empty() => return Err(error.context("cannot read the archive back")),
        // What was found is the likely cause, and needs a new base backup.
        Err(_) => {}
    }
    Ok(parts)
}
