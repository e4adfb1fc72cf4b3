//! Saves what a city has learned, and keeps what it replaces in the folder `learning`.
//!
//! The services follow `learned-times.csv` and `forecast.json` beside `city.toml`. Before a change
//! replaces them, it copies them to `learning/NUMBER` and adds itself to `learning/journal.json`. So
//! a change that a crash has cut off can be undone like a complete one.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use hexcab_cities::{CurrentRoads, forecast::FORECAST_FILE};
use hexcab_evaluate::night::{ChoiceEffect, NightReport};
use hexcab_road::learned::LEARNED_FILE;
use hexcab_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::job::Model;
use crate::console::city_folder::{self, FileLock};

const FOLDER: &str = "learning";
const JOURNAL: &str = "journal.json";
const CHOICES: &str = "choices.json";
/// Held while the journal changes.
const JOURNAL_LOCK: &str = "journal.lock";
/// Held during a run or an undo.
const RUN_LOCK: &str = "run.lock";
const MODEL_FILES: [&str; 2] = [LEARNED_FILE, FORECAST_FILE];
/// The first change is kept, too, so that a city can return to where it began.
const CHANGES_KEPT: usize = 14;

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Journal {
    pub is_off: bool,
    /// When the newest run began. It may not have ended.
    pub begun_at: Option<Timestamp>,
    pub last_run: Option<Run>,
    /// The oldest first.
    pub changes: Vec<ModelChange>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Run {
    pub at: Timestamp,
    pub result: Result<NightReport, String>,
}

/// A run that has replaced the driving times, the forecast, or both.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ModelChange {
    pub number: u32,
    pub at: Timestamp,
    pub report: NightReport,
    pub is_undone: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Trigger {
    Night,
    Operator,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UndoRefusal {
    Running,
    NoSuchChange,
}

/// The folder of a city. All methods block, because they use the disk.
#[derive(Debug, Clone)]
pub struct JournalFolder(PathBuf);

impl JournalFolder {
    /// `None` for a built-in city whose rules never change.
    pub fn new(streets: &CurrentRoads) -> Option<Self> {
        streets.folders().city.clone().map(Self)
    }

    pub fn is_writable(&self) -> bool {
        city_folder::can_create(&self.0.join(LEARNED_FILE))
    }

    /// # Errors
    /// If the journal exists and cannot be read.
    pub fn read(&self) -> io::Result<Journal> {
        let bytes = read_optional(self.own(JOURNAL))?;
        Ok(bytes
            .map(|bytes| serde_json::from_slice(&bytes))
            .transpose()?
            .unwrap_or_default())
    }

    /// What surge and swaps would have changed, as of the last run that succeeded.
    pub(crate) fn choices(&self) -> io::Result<Vec<ChoiceEffect>> {
        read_optional(self.own(CHOICES))?
            .map_or(Ok(Vec::new()), |bytes| Ok(serde_json::from_slice(&bytes)?))
    }

    pub fn is_running(&self) -> bool {
        let lock = self.own(RUN_LOCK);
        // Under the journal's lock, so that no run finds its own lock taken by this question.
        let probe = || {
            let _journal = FileLock::take(&self.own(JOURNAL_LOCK))?;
            FileLock::try_take(&lock).map(|taken| taken.is_none())
        };
        lock.exists() && probe().unwrap_or(false)
    }

    /// # Errors
    /// If the folder cannot be written.
    pub fn switch(&self, is_on: bool) -> io::Result<()> {
        let (_lock, mut journal) = self.lock()?;
        journal.is_off = !is_on;
        self.write(&journal)
    }

    /// Returns the right to run, unless somebody else has it or no run is due.
    pub(super) fn begin_run(
        &self,
        now: Timestamp,
        is_due: impl FnOnce(&Journal) -> bool,
    ) -> io::Result<Option<FileLock>> {
        let (_lock, mut journal) = self.lock()?;
        let run = FileLock::try_take(&self.own(RUN_LOCK))?.filter(|_| is_due(&journal));
        if run.is_some() {
            journal.begun_at = Some(now);
            self.write(&journal)?;
        }
        Ok(run)
    }

    pub(super) fn finish_run(
        &self,
        _run: FileLock,
        trigger: Trigger,
        at: Timestamp,
        learned: Result<Model, String>,
    ) -> io::Result<()> {
        let (_lock, mut journal) = self.lock()?;
        if journal.is_off && trigger == Trigger::Night {
            return Ok(());
        }
        if let Ok(model) = &learned {
            city_folder::replace(&self.own(CHOICES), &serde_json::to_vec(&model.choices)?)?;
        }
        let files: Vec<_> = learned.iter().flat_map(Model::files).collect();
        let result = learned
            .as_ref()
            .map(|model| model.report)
            .map_err(String::clone);
        if let Ok(report) = result
            && !files.is_empty()
        {
            let number = journal.changes.last().map_or(1, |change| change.number + 1);
            copy_model(&self.0, &self.before(number))?;
            journal.changes.push(ModelChange {
                number,
                at,
                report,
                is_undone: false,
            });
        }
        journal.last_run = Some(Run { at, result });
        let dropped = (journal.changes.len() > CHANGES_KEPT + 1).then(|| journal.changes.remove(1));
        self.write(&journal)?;
        for (name, text) in files {
            city_folder::replace(&self.0.join(name), text.as_bytes())?;
        }
        dropped.map_or(Ok(()), |change| {
            ignore_missing(fs::remove_dir_all(self.before(change.number)))
        })
    }

    /// Returns to the model before a change, and switches the nightly runs off, because the next one
    /// would learn the same again.
    ///
    /// # Errors
    /// If the folder cannot be written.
    pub fn undo(&self, number: u32) -> io::Result<Result<(), UndoRefusal>> {
        let (_lock, mut journal) = self.lock()?;
        let Some(position) = journal.changes.iter().position(|it| it.number == number) else {
            return Ok(Err(UndoRefusal::NoSuchChange));
        };
        if journal.changes[position].is_undone {
            return Ok(Ok(()));
        }
        let Some(_run) = FileLock::try_take(&self.own(RUN_LOCK))? else {
            return Ok(Err(UndoRefusal::Running));
        };
        copy_model(&self.before(number), &self.0)?;
        for change in &mut journal.changes[position..] {
            change.is_undone = true;
        }
        journal.is_off = true;
        self.write(&journal).map(Ok)
    }

    fn lock(&self) -> io::Result<(FileLock, Journal)> {
        Ok((FileLock::take(&self.own(JOURNAL_LOCK))?, self.read()?))
    }

    fn write(&self, journal: &Journal) -> io::Result<()> {
        city_folder::replace(&self.own(JOURNAL), &serde_json::to_vec_pretty(journal)?)
    }

    fn own(&self, name: &str) -> PathBuf {
        self.0.join(FOLDER).join(name)
    }

    fn before(&self, change: u32) -> PathBuf {
        self.own(&format!("{change:06}"))
    }
}

/// A file that the source does not have is removed from the target.
fn copy_model(source: &Path, target: &Path) -> io::Result<()> {
    for name in MODEL_FILES {
        match read_optional(source.join(name))? {
            Some(bytes) => city_folder::replace(&target.join(name), &bytes)?,
            None => ignore_missing(fs::remove_file(target.join(name)))?,
        }
    }
    Ok(())
}

fn read_optional(file: PathBuf) -> io::Result<Option<Vec<u8>>> {
    ignore_missing(fs::read(file).map(Some))
}

fn ignore_missing<T: Default>(result: io::Result<T>) -> io::Result<T> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(T::default()),
        result => result,
    }
}
