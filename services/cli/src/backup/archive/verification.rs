//! Reads an archive back. Its range only says what was once written.
//!
//! Invariant: only a [`Verified`] archive lets other backups be deleted.

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::Context as _;
use hexcab_chassis::Clock;
use hexcab_stack::private_file;
use hexcab_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::{Archive, Archiver, WHOLE_FROM, archiver, pgbackrest::PgBackRest};
use crate::{
    backup::manifest::{self, Manifest},
    server::Layout,
};

/// An archive of which every file has just matched its checksum.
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

/// It lasts until the damaged part expires, because the other times around it can be restored.
#[derive(Debug, Serialize, Deserialize)]
pub struct Damage {
    /// When it was first found. The archiver makes one full backup after that.
    pub found_at: Timestamp,
    pub report: String,
}

impl Damage {
    pub fn read(archive: &Path) -> Option<Self> {
        serde_json::from_slice(&fs::read(path(archive)).ok()?).ok()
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
    let mut report = find_damage(&archive, &pgbackrest).await?;
    if report.is_some() {
        // The archiver can have deleted an expired part during the first reading.
        report = find_damage(&archive, &pgbackrest).await?;
    }
    let Some(report) = report else {
        let _absent = fs::remove_file(path(&archive.folder));
        return Ok(Some(Verified(archive)));
    };
    let damage = Damage {
        found_at: Damage::read(&archive.folder)
            .map_or_else(|| Clock::system().now(), |known| known.found_at),
        report,
    };
    private_file::write(&path(&archive.folder), &serde_json::to_string(&damage)?)?;
    anyhow::bail!("{} is damaged: {}", archive.folder.display(), damage.report)
}

async fn find_damage(archive: &Archive, pgbackrest: &PgBackRest) -> anyhow::Result<Option<String>> {
    let of_files = manifest::list(&archive.folder)?
        .iter()
        .find_map(|(_, copy)| Manifest::open(copy).err());
    match of_files {
        Some(error) => Ok(Some(format!("{error:#}"))),
        None => pgbackrest
            .find_damage()
            .await
            .context("cannot read the archive back"),
    }
}
