//! The continuous archive of a fleet's server, from which any moment of the last week can be
//! restored. Each PostgreSQL cluster has its own, so a restored server begins a new one.
//!
//! ```text
//! archive-TIME/
//!   repository/    base backups and the write-ahead log, kept by pgBackRest
//!   hexcab-TIME/   keys, town and options after each change: a backup without dumps
//!   password       that of the cluster
//!   range.json     the times that can be restored
//!   whole-from     the time since which archiving was not interrupted
//!   damage.json    only while a part is missing or cannot be read back
//! ```
//!
//! [`Archiver`] writes it while the city runs. [`recovery`] turns it into an ordinary backup, so
//! that there is only one way to restore.
//!
//! Invariant: everything that was committed before the end of the range is in the archive.

mod archiver;
mod city_files;
mod continuity;
mod pgbackrest;
pub mod recovery;
#[cfg(test)]
mod tests;
mod verification;

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, bail, ensure};
use hexcab_types::Timestamp;
use serde::{Deserialize, Serialize};

pub use self::{
    archiver::Archiver,
    pgbackrest::PROGRAM,
    verification::{Damage, Verified, verify},
};
use super::{
    files,
    manifest::{self, Manifest},
};

const PREFIX: &str = "archive-";
const REPOSITORY: &str = "repository";
const PASSWORD: &str = "password";
const RANGE: &str = "range.json";
const WHOLE_FROM: &str = "whole-from";

/// In real time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Range {
    pub from: Timestamp,
    pub until: Timestamp,
}

impl Range {
    pub fn contains(self, time: Timestamp) -> bool {
        (self.from..=self.until).contains(&time)
    }
}

impl std::fmt::Display for Range {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        const FORMAT: &str = "%Y-%m-%dT%H:%M:%SZ";
        write!(
            f,
            "from {} to {}",
            self.from.format(FORMAT),
            self.until.format(FORMAT)
        )
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Archive {
    pub folder: PathBuf,
    pub range: Range,
}

impl Archive {
    /// Returns `None` for other folders, and before the first base backup is complete.
    pub fn open(folder: &Path) -> Option<Self> {
        Some(Self {
            folder: folder.to_owned(),
            range: serde_json::from_slice(&fs::read(folder.join(RANGE)).ok()?).ok()?,
        })
    }

    /// The archives in a folder of backups, the one that ends last at the end.
    pub fn list(backups: &Path) -> Vec<Self> {
        let entries = fs::read_dir(backups).into_iter().flatten().flatten();
        let mut archives: Vec<Self> = entries
            .filter_map(|entry| Self::open(&entry.path()))
            .collect();
        archives.sort_by_key(|archive| archive.range.until);
        archives
    }

    /// The archive that a restore of `path` uses: the one that has this time, or without a time the
    /// newest one, unless a backup is newer.
    ///
    /// # Errors
    /// Fails when no archive has the time, or when it is unclear which city is meant.
    pub fn choose(path: &Path, time: Option<Timestamp>) -> anyhow::Result<Option<Self>> {
        let named = Self::open(path);
        let mut archives = named
            .clone()
            .map_or_else(|| Self::list(path), |named| vec![named]);
        if let Some(time) = time {
            let Some(archive) = archives
                .iter()
                .rfind(|archive| archive.range.contains(time))
            else {
                let ranges: Vec<String> = archives.iter().map(|it| it.range.to_string()).collect();
                ensure!(
                    !ranges.is_empty(),
                    "--time needs a continuous archive, and {} has none; name the directory of all backups, or omit --time",
                    path.display()
                );
                bail!(
                    "--time {time} is not in the archive; choose a time {}",
                    ranges.join(", or ")
                );
            };
            return Ok(Some(archive.clone()));
        }
        if named.is_some() || archives.is_empty() {
            return Ok(named);
        }
        let backup = manifest::list(path)?
            .pop()
            .and_then(|(_, backup)| Manifest::read(&backup).ok());
        // A server that has lost its data begins as a new, empty city, whose archive is the newest.
        let cities: BTreeSet<Timestamp> = archives
            .iter()
            .filter_map(|archive| archive.manifest().ok())
            .chain(backup.clone())
            .filter_map(|manifest| manifest.installation_created_at())
            .collect();
        ensure!(
            cities.len() <= 1,
            "{} has backups of several cities, or of one that has started over; name one of those \
             that `hexcab backup --list --to {}` shows",
            path.display(),
            shlex::try_quote(&path.to_string_lossy())?
        );
        Ok(archives.pop().filter(|archive| {
            backup.is_none_or(|backup| {
                backup.time < archive.range.until && archive.files_at(None).is_ok()
            })
        }))
    }

    /// What is missing, and what the last verification has found. It reads no checksums.
    pub fn known_damage(&self) -> BTreeSet<String> {
        let mut parts = self.missing_parts();
        parts.extend(
            Damage::read(&self.folder)
                .into_iter()
                .flat_map(|it| it.parts),
        );
        parts
    }

    fn missing_parts(&self) -> BTreeSet<String> {
        let find = || continuity::find_missing(&self.folder.join(REPOSITORY));
        // A running city can add segments or delete expired ones while they are listed.
        if find().is_empty() {
            BTreeSet::new()
        } else {
            find()
        }
    }

    fn manifest(&self) -> anyhow::Result<Manifest> {
        Manifest::read(&self.files_at(None)?)
    }

    fn is_of_same_city(&self, backup: &Manifest) -> bool {
        self.manifest()
            .is_ok_and(|own| own.installation_created_at() == backup.installation_created_at())
    }

    /// The keys, town and options as they were at this time, or the newest ones.
    ///
    /// # Errors
    /// Fails when the archive has none.
    pub fn files_at(&self, time: Option<Timestamp>) -> anyhow::Result<PathBuf> {
        let versions = manifest::list(&self.folder)?;
        let (_, version) = versions
            .iter()
            .rfind(|(copied_at, _)| time.is_none_or(|time| *copied_at <= time))
            .or(versions.first())
            .with_context(|| {
                format!(
                    "{} lacks the city's files; restore a nightly backup",
                    self.folder.display()
                )
            })?;
        Ok(version.clone())
    }

    /// Copies what the recovery of this time needs into a new folder, for a user who cannot read
    /// the archive where it is.
    ///
    /// # Errors
    /// Fails when a file cannot be copied.
    pub fn copy_to(&self, folder: &Path, time: Option<Timestamp>) -> anyhow::Result<()> {
        files::create_private(folder)?;
        // The range comes first, because a running city extends it.
        for name in [RANGE, PASSWORD] {
            files::copy_file(&self.folder.join(name), &folder.join(name))?;
        }
        files::copy(
            &self.files_at(time)?,
            &folder.join(manifest::name(self.range.from)),
        )?;
        files::copy(&self.folder.join(REPOSITORY), &folder.join(REPOSITORY))
    }
}
