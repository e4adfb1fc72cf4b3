//! Replaces `city.toml`, and keeps each change as a file in the folder `history` beside it.
//!
//! A change is saved in three steps: its entry is written as `pending.json`, the new `city.toml`
//! takes the place of the old one, and the entry gets its final name. If the process ends in
//! between, the next one that takes the lock completes or drops the entry.

use std::{
    fs::{self, File, Permissions, TryLockError},
    io,
    os::unix::fs::PermissionsExt as _,
    path::PathBuf,
};

use chrono::NaiveDate;
use hexcab_cities::current::RulesFile;
use hexcab_types::{OperatorId, Timestamp};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Refusal, differences::Differences, edit::Edit};
use crate::console::city_folder::{READABLE, can_create, rename, written_beside};

const FOLDER: &str = "history";
const LOCK: &str = "lock";
const PENDING: &str = "pending.json";

/// A saved change.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Entry {
    /// Counts the changes of a city, from 1.
    pub number: u32,
    /// When it was saved, or when an edit by hand was noticed.
    pub at: Timestamp,
    /// `None` for an edit by hand.
    pub request: Option<Request>,
    pub differences: Differences,
    /// The text of the file before the change.
    pub before: String,
    pub after: String,
}

/// Who asked for which change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    pub id: Uuid,
    pub operator: OperatorId,
    pub version: String,
    pub from: Option<NaiveDate>,
    pub edit: Edit,
}

impl Entry {
    /// The name has the id of the request, so that a repetition is found without reading entries.
    fn file_name(&self) -> String {
        match &self.request {
            Some(request) => format!("{:06}-{}.json", self.number, request.id),
            None => format!("{:06}-by-hand.json", self.number),
        }
    }
}

#[derive(Debug)]
pub struct History {
    file: RulesFile,
    /// The path of `city.toml`.
    path: PathBuf,
    folder: PathBuf,
}

/// The right to write. It ends when this is dropped, or when the process ends.
#[derive(Debug)]
pub struct Locked<'a> {
    history: &'a History,
    lock: File,
}

impl History {
    /// `None` if the rules are built in and no file can replace them.
    pub fn new(file: &RulesFile) -> Option<Self> {
        let path = file.path()?;
        Some(Self {
            file: file.clone(),
            path: path.to_owned(),
            folder: path.with_file_name(FOLDER),
        })
    }

    pub fn exists(&self) -> bool {
        self.folder.is_dir()
    }

    /// Whether this process may create the files of a change.
    pub fn is_writable(&self) -> bool {
        can_create(&self.target()) && can_create(&self.folder.join(LOCK))
    }

    /// The file that is replaced. A link stays a link.
    fn target(&self) -> PathBuf {
        fs::canonicalize(&self.path).unwrap_or_else(|_| self.path.clone())
    }

    /// The permissions of the rules. Entries get them, too, because they contain the rules.
    fn mode(&self) -> Permissions {
        fs::metadata(&self.path).map_or_else(
            |_| Permissions::from_mode(READABLE),
            |rules| rules.permissions(),
        )
    }

    /// Takes the lock that all gateways with this folder share, without waiting.
    ///
    /// # Errors
    /// [`Refusal::Busy`] if another request has it.
    pub fn lock(&self) -> Result<Locked<'_>, Refusal> {
        fs::create_dir_all(&self.folder)?;
        let lock = File::options()
            .create(true)
            .append(true)
            .open(self.folder.join(LOCK))?;
        lock.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => Refusal::Busy,
            TryLockError::Error(error) => Refusal::from(error),
        })?;
        let locked = Locked {
            history: self,
            lock,
        };
        locked.settle_pending()?;
        Ok(locked)
    }

    /// The entries below a number, the newest first.
    ///
    /// # Errors
    /// If one of them cannot be read.
    pub fn entries(&self, below: Option<u32>, limit: usize) -> io::Result<Vec<Entry>> {
        self.names()?
            .into_iter()
            .filter(|(number, _)| below.is_none_or(|below| *number < below))
            .take(limit)
            .map(|(_, name)| self.read(&name))
            .collect()
    }

    /// # Errors
    /// If the entry exists and cannot be read.
    pub fn entry(&self, number: u32) -> io::Result<Option<Entry>> {
        let found = self.names()?.into_iter().find(|(own, _)| *own == number);
        found.map(|(_, name)| self.read(&name)).transpose()
    }

    /// The entry that this request made.
    ///
    /// # Errors
    /// If the entry exists and cannot be read.
    pub fn find(&self, request_id: Uuid) -> io::Result<Option<Entry>> {
        let end = format!("-{request_id}.json");
        let names = self.names()?;
        let found = names.iter().find(|(_, name)| name.ends_with(&end));
        found.map(|(_, name)| self.read(name)).transpose()
    }

    /// # Errors
    /// If the folder cannot be read.
    pub fn next_number(&self) -> io::Result<u32> {
        Ok(self.names()?.first().map_or(1, |(number, _)| number + 1))
    }

    /// The numbers and file names of the entries, the newest first.
    fn names(&self) -> io::Result<Vec<(u32, String)>> {
        if !self.exists() {
            return Ok(Vec::new());
        }
        let mut names = Vec::new();
        for file in fs::read_dir(&self.folder)? {
            let name = file?.file_name().to_string_lossy().into_owned();
            let number = name
                .strip_suffix(".json")
                .and_then(|stem| stem.split_once('-')?.0.parse::<u32>().ok());
            names.extend(number.map(|number| (number, name)));
        }
        names.sort_unstable_by(|one, other| other.cmp(one));
        Ok(names)
    }

    fn read(&self, name: &str) -> io::Result<Entry> {
        let path = self.folder.join(name);
        serde_json::from_slice(&fs::read(&path)?)
            .map_err(|error| io::Error::other(format!("{}: {error}", path.display())))
    }
}

impl Locked<'_> {
    /// Replaces the rules by the text after this entry, and adds the entry.
    ///
    /// # Errors
    /// [`Refusal::Outdated`] if the file is not the text before the entry.
    pub fn replace(&self, entry: Entry) -> Result<Entry, Refusal> {
        let history = self.history;
        let target = history.target();
        let new_rules = written_beside(&target, entry.after.as_bytes(), history.mode())?;
        self.write(PENDING, &entry)?;
        // Text editors do not take the lock, so the file is compared as late as possible.
        if history.file.text().ok().as_ref() != Some(&entry.before) {
            fs::remove_file(history.folder.join(PENDING))?;
            return Err(Refusal::Outdated);
        }
        rename(new_rules, &target)?;
        self.complete(&entry)?;
        Ok(entry)
    }

    /// Adds an entry about a change that the file already has.
    ///
    /// # Errors
    /// If it cannot be written.
    pub fn add(&self, entry: &Entry) -> io::Result<()> {
        self.write(&entry.file_name(), entry)
    }

    fn settle_pending(&self) -> io::Result<()> {
        let history = self.history;
        let pending = history.folder.join(PENDING);
        if !pending.exists() {
            return Ok(());
        }
        let entry = history.read(PENDING)?;
        if history.file.text().map_err(io::Error::other)? == entry.after {
            self.complete(&entry)
        } else {
            fs::remove_file(pending)
        }
    }

    fn complete(&self, entry: &Entry) -> io::Result<()> {
        let folder = &self.history.folder;
        fs::rename(folder.join(PENDING), folder.join(entry.file_name()))?;
        File::open(folder)?.sync_all()
    }

    fn write(&self, name: &str, entry: &Entry) -> io::Result<()> {
        let path = self.history.folder.join(name);
        let json = serde_json::to_vec_pretty(entry)?;
        rename(written_beside(&path, &json, self.history.mode())?, &path)
    }
}

impl Drop for Locked<'_> {
    fn drop(&mut self) {
        // Closing is not enough: a child process that is just being started shares the open file.
        let _ = self.lock.unlock();
    }
}
