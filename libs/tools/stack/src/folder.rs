//! The folder of a city with `options.toml`, `city.json` (addresses and process ids while it runs),
//! `bin/`, `keys/`, `logs/`, `recordings/`, `rules/`, `state/` and `postgres/`.
//!
//! Invariants: at most one city uses a folder. Files with secrets have mode 0600. `city.json` is
//! replaced atomically, so readers never see a part of it. A temporary folder is deleted when its
//! city has ended; a folder that the user named is kept.

mod city_file;
pub(crate) mod clock;
pub mod keys;
mod lock;
mod owner;
mod started;

use std::{
    fs::File,
    io::ErrorKind,
    os::unix::fs::PermissionsExt as _,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context as _, bail};
use parking_lot::Mutex;
use tokio::time::Instant;

use self::started::StartedCities;
pub use self::{
    city_file::{CityFile, ServiceEntry, StoreEntry},
    lock::is_in_use,
};
use crate::{
    fleet::options_file::{OPTIONS_FILE, OptionsFile},
    folder::keys::Keys,
    machine::private_file,
};

/// The folder of the city on a fleet's server.
pub(crate) const SERVER_DIR: &str = "/var/lib/hexcab/data";
/// The file with the addresses and other details of a running city.
pub const CITY_FILE: &str = "city.json";
/// The directory with the changed rules of a built-in city, and their history.
pub const CHANGED_RULES: &str = "rules";
/// The directory into which `hexcab restore` writes the rules of a city.
const RESTORED_CITY: &str = "city";

/// The longest time until other processes must have stopped writing to a temporary folder, so that
/// it can be deleted.
const REMOVE_TIMEOUT: Duration = Duration::from_secs(3);
/// The delay between two attempts to delete the folder.
const REMOVE_POLL: Duration = Duration::from_millis(50);

/// Returns the options with which the city in this folder is started unless flags change them. A
/// folder without `options.toml` may still show its city.
///
/// # Errors
/// Fails when the folder belongs to another user, or when `options.toml` has a mistake.
pub fn remembered_options(dir: &Path) -> anyhow::Result<OptionsFile> {
    owner::check(dir)?;
    let left = CityFile::read(dir)?;
    if let Some(options) = OptionsFile::read(dir)? {
        return Ok(options);
    }
    if let Some(left) = left {
        return Ok(OptionsFile::from_arguments(&left.city, &left.options));
    }
    let restored = dir.join(RESTORED_CITY);
    Ok(OptionsFile {
        city: restored
            .join("city.toml")
            .exists()
            .then(|| restored.display().to_string()),
        ..OptionsFile::default()
    })
}

#[derive(Debug)]
pub(crate) struct Folder {
    path: PathBuf,
    temporary: Mutex<Option<tempfile::TempDir>>,
    was_interrupted: bool,
    _lock: File,
}

impl Folder {
    /// Opens the given folder, or creates a temporary one.
    ///
    /// # Errors
    /// Fails when the folder cannot be created, belongs to another user, or has a running city.
    pub fn open(dir: Option<&Path>) -> anyhow::Result<Self> {
        let (path, temporary) = match dir {
            Some(dir) => {
                create(dir)?;
                (
                    dir.canonicalize()
                        .with_context(|| format!("cannot resolve the path {}", dir.display()))?,
                    None,
                )
            }
            None => {
                let created = tempfile::Builder::new()
                    .prefix("hexcab-")
                    .tempdir()
                    .context("cannot create a temporary directory")?;
                (created.path().canonicalize()?, Some(created))
            }
        };
        owner::check(&path)?;
        let (lock, was_interrupted) = take_over(&path)?;
        // Other users may enter the folder but not list it, because Postgres may have to run as
        // another user.
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o711))
            .with_context(|| format!("cannot set the mode of {}", path.display()))?;
        for part in [
            "bin",
            "keys",
            "logs",
            "clocks",
            "crash-points",
            "ready",
            "recordings",
        ] {
            let part = path.join(part);
            std::fs::create_dir_all(&part)
                .and_then(|()| {
                    std::fs::set_permissions(&part, std::fs::Permissions::from_mode(0o700))
                })
                .with_context(|| format!("cannot prepare {}", part.display()))?;
        }
        Ok(Self {
            path,
            temporary: Mutex::new(temporary),
            was_interrupted,
            _lock: lock,
        })
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Whether the last city in this folder has ended without stopping its processes.
    pub(crate) fn was_interrupted(&self) -> bool {
        self.was_interrupted
    }

    /// The directory with the link to the program that runs the city's processes.
    pub fn binaries(&self) -> PathBuf {
        self.path.join("bin")
    }

    /// Whether the folder is deleted when the city ends.
    pub(crate) fn is_temporary(&self) -> bool {
        self.temporary.lock().is_some()
    }

    /// Keeps the folder after the end of the city even if it is temporary, so that somebody can
    /// read the logs.
    pub fn keep(&self) {
        if let Some(temporary) = self.temporary.lock().take() {
            let _path = temporary.keep();
        }
    }

    pub fn log(&self, service: &str) -> PathBuf {
        self.path.join("logs").join(format!("{service}.log"))
    }

    /// The directory in which the console saves changed rules of a built-in city.
    pub fn rules(&self) -> PathBuf {
        self.path.join(CHANGED_RULES)
    }

    /// Returns the file through which the speed of the city's clock can change.
    pub fn pace(&self) -> PathBuf {
        self.path.join("pace")
    }

    /// Returns the file that shifts a service's clock, in a city that was started for fault
    /// injection.
    pub fn clock(&self, service: &str) -> PathBuf {
        self.path.join("clocks").join(service)
    }

    /// Returns the file that names the crash point of a service, in a city that was started for
    /// fault injection.
    pub fn crash_point(&self, service: &str) -> PathBuf {
        self.path.join("crash-points").join(service)
    }

    /// Returns the file to which a service writes its process id when it is ready.
    pub fn ready(&self, service: &str) -> PathBuf {
        self.path.join("ready").join(service)
    }

    /// What a service keeps for its next start.
    pub fn state(&self, service: &str) -> PathBuf {
        state_of(&self.path, service)
    }

    /// Returns the folder in which the gateway records the live map.
    pub fn recordings(&self) -> PathBuf {
        self.path.join("recordings")
    }

    /// Returns the keys and secrets, and creates the missing ones.
    ///
    /// # Errors
    /// Fails when a file cannot be written.
    pub fn keys(&self) -> anyhow::Result<Keys> {
        Keys::create_missing(&self.path.join("keys"))
    }

    /// Returns Kafka's password, and creates it if it is missing.
    pub(crate) fn kafka_password(&self) -> anyhow::Result<String> {
        keys::kafka_password(&self.path.join("keys"))
    }

    /// Writes `city.json` for other commands, and remembers this folder as the last started city.
    ///
    /// # Errors
    /// Fails when `city.json` cannot be written.
    pub fn publish(&self, city: &CityFile) -> anyhow::Result<()> {
        let text = serde_json::to_string_pretty(city)?;
        private_file::write(&self.path.join(CITY_FILE), &text)?;
        if let Some(started) = StartedCities::of_user() {
            // Without the list other commands only need `--dir`, so a failed write does not stop
            // the city.
            let _unknown = started.add(&self.path);
        }
        Ok(())
    }

    /// Deletes `city.json`. If the folder is temporary, it is deleted as soon as no process writes
    /// to it.
    pub async fn close(&self) {
        let _gone = std::fs::remove_file(self.path.join(CITY_FILE));
        // The link would lead to whichever process gets this process id next.
        let _gone = std::fs::remove_dir_all(self.binaries());
        if let Some(started) = StartedCities::of_user() {
            let _gone = started.remove(&self.path);
        }
        if !self.is_temporary() {
            return;
        }
        let deadline = Instant::now() + REMOVE_TIMEOUT;
        while let Err(error) = std::fs::remove_dir_all(&self.path) {
            if !self.path.exists() {
                return;
            }
            if Instant::now() > deadline {
                let path = self.path.display();
                return crate::terminal::warn(format_args!(
                    "cannot delete the directory {path}: {error}; delete it yourself"
                ));
            }
            tokio::time::sleep(REMOVE_POLL).await;
        }
    }
}

pub(crate) fn state_of(dir: &Path, service: &str) -> PathBuf {
    dir.join("state").join(service)
}

/// Locks the folder, and returns whether a killed city has left its files. They are removed before
/// the lock is taken, because with the lock other commands would take that city for a running one.
fn take_over(dir: &Path) -> anyhow::Result<(File, bool)> {
    let cannot_lock = || format!("cannot lock {}", dir.display());
    if let Some(unused) = lock::keep_unused(dir).with_context(cannot_lock)? {
        let was_interrupted = remove_leftovers(dir)?;
        if let Some(lock) = lock::acquire(unused).with_context(cannot_lock)? {
            return Ok((lock, was_interrupted));
        }
    }
    let process = CityFile::read(dir)?.map(|other| format!(" (process {})", other.pid));
    bail!(
        "a city is already running in {}{}; stop it or choose another directory with --dir",
        dir.display(),
        process.unwrap_or_default()
    )
}

/// Removes the files that say that a city is ready, and returns whether a killed city has left
/// them. Its options are saved first.
fn remove_leftovers(dir: &Path) -> anyhow::Result<bool> {
    let _missing = std::fs::remove_dir_all(dir.join("ready"));
    if let Some(left) = CityFile::read(dir)?
        && !dir.join(OPTIONS_FILE).exists()
    {
        OptionsFile::from_arguments(&left.city, &left.options).write(dir)?;
    }
    Ok(std::fs::remove_file(dir.join(CITY_FILE)).is_ok())
}

fn create(dir: &Path) -> anyhow::Result<()> {
    match std::fs::create_dir_all(dir) {
        Err(error) if error.kind() == ErrorKind::PermissionDenied => bail!(
            "cannot create or enter {}, because a directory above it belongs to the user {}; choose another directory with --dir",
            dir.display(),
            owner::name(dir)
        ),
        created => {
            created.with_context(|| format!("cannot create the directory {}", dir.display()))
        }
    }
}

#[cfg(test)]
mod tests;
