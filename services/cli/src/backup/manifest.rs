//! Describes a backup, and finds the backups in a folder.

use std::{
    collections::BTreeMap,
    io::ErrorKind,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, bail, ensure};
use chrono::NaiveDateTime;
use hexcab_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::{files, installation::Installation};
use crate::version;

pub(crate) const FILE: &str = "manifest.json";
/// The format that this version writes, and the newest one that it reads.
const FORMAT: u32 = 1;
/// The name of a backup is its time.
const NAME: &str = "hexcab-%Y%m%dT%H%M%SZ";

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Manifest {
    /// The version of this format.
    pub format: u32,
    pub hexcab: String,
    /// What was backed up. `None` in a backup that does not name its city; such backups are never
    /// deleted automatically.
    #[serde(default)]
    pub installation: Option<Installation>,
    /// Everything that was committed before this time is in the backup (real time).
    pub time: Timestamp,
    /// Whether all databases were copied at exactly the same moment.
    pub is_one_moment: bool,
    /// Whether `hexcab upgrade` made it. Such a backup is kept longer.
    #[serde(default)]
    pub is_before_upgrade: bool,
    /// The databases. Each has a dump with its name.
    pub databases: Vec<String>,
    /// Roles that the dumps mention, besides the owner of the tables.
    pub roles: Vec<String>,
    /// How to start the city again. Only for a city of `hexcab up`.
    pub city: Option<CityStart>,
    /// Every other file of the backup, by its path.
    pub files: BTreeMap<String, FileSum>,
}

/// How a city of `hexcab up` was started.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CityStart {
    /// Its options, without those for the folder, the city and the clock.
    pub options: Vec<String>,
    /// The id of a built-in city. `None` if the backup contains the folder of the city.
    pub built_in: Option<String>,
    /// The city's clock, in the format of `HEXCAB_CLOCK`.
    pub clock: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileSum {
    pub bytes: u64,
    /// The SHA-256 of its content, in hexadecimal digits.
    pub sha256: String,
}

impl Manifest {
    /// Creates the description of a backup that has no files yet.
    pub fn new(time: Timestamp) -> Self {
        Self {
            format: FORMAT,
            hexcab: version::get().to_owned(),
            installation: None,
            time,
            is_one_moment: false,
            is_before_upgrade: false,
            databases: Vec::new(),
            roles: Vec::new(),
            city: None,
            files: BTreeMap::new(),
        }
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.files.values().map(|file| file.bytes).sum()
    }

    /// When the installation was created that this is a backup of, if the backup says it.
    pub(crate) fn installation_created_at(&self) -> Option<Timestamp> {
        let installation = self.installation.as_ref();
        installation.map(|installation| installation.created_at)
    }

    /// The ids of the cities, such as `sf`. Empty if the backup does not say them.
    pub(crate) fn cities(&self) -> String {
        let installation = self.installation.as_ref();
        installation.map_or_else(String::new, |installation| installation.cities.join(", "))
    }

    /// Reads the description of a backup.
    ///
    /// # Errors
    /// Fails when it is missing or is not one.
    pub fn read(backup: &Path) -> anyhow::Result<Self> {
        let path = backup.join(FILE);
        let text = std::fs::read_to_string(&path)
            .with_context(|| format!("cannot read {}; is this a backup?", path.display()))?;
        serde_json::from_str(&text)
            .with_context(|| format!("{} is not the description of a backup", path.display()))
    }

    /// Reads the description of a backup, and compares every file with its checksum.
    ///
    /// # Errors
    /// Fails when a file is missing or differs, and names it.
    pub fn open(backup: &Path) -> anyhow::Result<Self> {
        let manifest = Self::read(backup)?;
        ensure!(
            manifest.format <= FORMAT,
            "{} was made by hexcab {}, whose format this version cannot read; use that version",
            backup.display(),
            manifest.hexcab
        );
        manifest.check_sums(backup)?;
        Ok(manifest)
    }

    pub(super) fn check_sums(&self, backup: &Path) -> anyhow::Result<()> {
        self.check_sizes(backup)?;
        for (name, expected) in &self.files {
            let file = backup.join(name);
            ensure!(files::sum(&file)? == *expected, changed(&file));
        }
        Ok(())
    }

    pub(super) fn check_sizes(&self, backup: &Path) -> anyhow::Result<()> {
        for (name, expected) in &self.files {
            let file = backup.join(name);
            let found = match file.metadata() {
                Err(error) if error.kind() == ErrorKind::NotFound => {
                    bail!("{} is missing", file.display())
                }
                found => found.with_context(|| format!("cannot read {}", file.display()))?,
            };
            ensure!(found.len() == expected.bytes, changed(&file));
        }
        Ok(())
    }
}

fn changed(file: &Path) -> String {
    format!("{} has changed since the backup was made", file.display())
}

pub fn name(time: Timestamp) -> String {
    time.format(NAME).to_string()
}

/// The time in the name of a backup, in whole seconds. Other names have none.
pub(crate) fn time_of(name: &str) -> Option<Timestamp> {
    let time = NaiveDateTime::parse_from_str(name, NAME).ok()?;
    Some(time.and_utc())
}

/// Lists the complete backups in a folder, the oldest first.
///
/// # Errors
/// Fails when the folder cannot be read.
pub fn list(folder: &Path) -> anyhow::Result<Vec<(Timestamp, PathBuf)>> {
    let entries = std::fs::read_dir(folder)
        .with_context(|| format!("cannot read the directory {}", folder.display()))?;
    let mut backups = Vec::new();
    for entry in entries {
        let entry = entry.with_context(|| format!("cannot read {}", folder.display()))?;
        if let Some(time) = entry.file_name().to_str().and_then(time_of) {
            backups.push((time, entry.path()));
        }
    }
    backups.sort();
    Ok(backups)
}

/// Finds a backup: the folder itself if it is one, or the newest one in it.
///
/// # Errors
/// Fails when there is none, or when the folder has backups of several installations.
pub fn find(folder: &Path) -> anyhow::Result<PathBuf> {
    if folder.join(FILE).is_file() {
        return Ok(folder.to_owned());
    }
    let mut backups = list(folder)?;
    let mut newest_of_each = BTreeMap::new();
    for (_, backup) in &backups {
        let manifest = Manifest::read(backup)
            .ok()
            .filter(|manifest| manifest.installation.is_some());
        if let Some(manifest) = manifest {
            let line = format!("\n  {} ({})", backup.display(), manifest.cities());
            newest_of_each.insert(manifest.installation_created_at(), line);
        }
    }
    ensure!(
        newest_of_each.len() <= 1,
        "{} has backups of several cities; choose one of them:{}",
        folder.display(),
        newest_of_each.into_values().collect::<String>()
    );
    let newest = backups.pop();
    let (_, newest) =
        newest.with_context(|| format!("there is no backup in {}", folder.display()))?;
    Ok(newest)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(text: &str) -> Timestamp {
        text.parse().unwrap()
    }

    #[test]
    fn a_name_has_the_time() {
        let time = at("2026-12-22T04:15:02Z");
        assert_eq!(name(time), "hexcab-20261222T041502Z");
        assert_eq!(time_of(&name(time)), Some(time));
        for other in [
            "hexcab-20261222T041502Z.partial",
            "hexcab-20261322T041502Z",
            "x",
        ] {
            assert_eq!(time_of(other), None, "{other}");
        }
    }

    #[test]
    fn the_newest_backup_is_found() {
        let folder = tempfile::tempdir().unwrap();
        let error = find(folder.path()).unwrap_err().to_string();
        assert!(error.contains("there is no backup"), "{error}");
        for time in ["2026-12-22T04:15:02Z", "2026-12-21T04:15:02Z"] {
            std::fs::create_dir(folder.path().join(name(at(time)))).unwrap();
        }
        std::fs::create_dir(folder.path().join("hexcab-20261223T041502Z.partial")).unwrap();
        let newest = folder.path().join("hexcab-20261222T041502Z");
        assert_eq!(find(folder.path()).unwrap(), newest);
        std::fs::write(newest.join(FILE), "{}").unwrap();
        assert_eq!(find(&newest).unwrap(), newest);
    }

    #[test]
    fn a_folder_with_backups_of_two_cities_is_not_enough_to_find_one() {
        let folder = tempfile::tempdir().unwrap();
        for (time, city) in [
            ("2026-12-20T04:15:02Z", "sf"),
            ("2026-12-21T04:15:02Z", "oakland"),
            ("2026-12-22T04:15:02Z", "sf"),
        ] {
            let backup = folder.path().join(name(at(time)));
            let mut manifest = Manifest::new(at(time));
            manifest.installation = Some(Installation {
                created_at: at(if city == "sf" {
                    "2025-01-01T00:00:00Z"
                } else {
                    "2025-01-02T00:00:00Z"
                }),
                cities: vec![city.to_owned()],
            });
            std::fs::create_dir(&backup).unwrap();
            std::fs::write(backup.join(FILE), serde_json::to_vec(&manifest).unwrap()).unwrap();
        }
        let error = find(folder.path()).unwrap_err().to_string();
        for expected in ["20261221T041502Z (oakland)", "20261222T041502Z (sf)"] {
            assert!(error.contains(expected), "{error}");
        }
        assert!(!error.contains("20261220"), "{error}");
    }

    #[test]
    fn a_changed_or_missing_file_is_named() {
        let backup = tempfile::tempdir().unwrap();
        let dump = backup.path().join("trip.dump");
        std::fs::write(&dump, "rows").unwrap();
        let mut manifest = Manifest::new(at("2026-12-22T04:15:02Z"));
        manifest.files = files::sums(backup.path()).unwrap();
        let text = serde_json::to_string(&manifest).unwrap();
        std::fs::write(backup.path().join(FILE), text).unwrap();
        assert_eq!(Manifest::open(backup.path()).unwrap(), manifest);
        std::fs::write(&dump, "rowz").unwrap();
        let error = Manifest::open(backup.path()).unwrap_err().to_string();
        assert!(error.contains("trip.dump has changed"), "{error}");
        std::fs::remove_file(&dump).unwrap();
        let error = Manifest::open(backup.path()).unwrap_err().to_string();
        assert!(error.contains("trip.dump is missing"), "{error}");
    }
}
