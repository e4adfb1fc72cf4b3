//! Changes the rules of a city for an operator, by replacing its `city.toml`. Every service follows
//! that file (docs/adr/0030-the-console-changes-prices-by-replacing-city-toml.md).
//!
//! - [`edit`]: what an operator can change, and the new text of the file
//! - [`differences`]: what differs between two sets of rules
//! - [`comparison`]: the prices of rides by both of them
//! - [`history`]: replaces the file, and keeps each version beside it
//! - [`tariff`]: a tariff as the API has it
//!
//! Invariants:
//! - A text is saved only if it passes the checks of the services.
//! - A text is saved only if the file is still the one that the operator saw.
//! - A request that is repeated changes the file once.

use std::io;

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use chrono::NaiveDate;
use hexcab_cities::{
    City, CityError,
    city::CITY_FILE,
    current::{RulesFile, check_fixed},
};
use hexcab_types::{OperatorId, Timestamp};
use sha2::{Digest as _, Sha256};
use uuid::Uuid;

use self::{
    differences::Differences,
    edit::Edit,
    history::{Entry, History, Request},
};

pub mod comparison;
pub mod differences;
pub mod edit;
pub mod history;
pub mod tariff;

/// The length of a version, in characters. It has 96 bits.
const VERSION_CHARS: usize = 16;

/// Why the rules are not changed.
#[derive(Debug, thiserror::Error)]
pub enum Refusal {
    #[error("{0}")]
    Invalid(String),
    /// A tariff above another one holds for all of its rides.
    #[error("{0}")]
    TariffNeverApplies(String),
    #[error("{0}")]
    TariffNameTaken(String),
    #[error("{0}")]
    NeedsRestart(String),
    #[error("the rules already have these values")]
    Unchanged,
    #[error("the rules were changed in the meantime; read them again, and repeat the change")]
    Outdated,
    #[error("the present file cannot be used; correct it first: {0}")]
    FileRefused(String),
    #[error(
        "the gateway cannot write the city's directory; save the text of the preview as city.toml"
    )]
    ReadOnly,
    #[error("this Idempotency-Key was used for another change; send a new one")]
    RequestReused,
    #[error("another change of the rules is being saved; try again")]
    Busy,
    #[error("cannot read or write the city's directory: {0}")]
    Disk(io::Error),
}

impl From<io::Error> for Refusal {
    fn from(error: io::Error) -> Self {
        let forbidden = [
            io::ErrorKind::PermissionDenied,
            io::ErrorKind::ReadOnlyFilesystem,
        ];
        if forbidden.contains(&error.kind()) {
            Self::ReadOnly
        } else {
            Self::Disk(error)
        }
    }
}

impl From<CityError> for Refusal {
    fn from(error: CityError) -> Self {
        // The line would be one of a text that the operator has not seen.
        let CityError::Invalid { problem, .. } = error else {
            return Self::Invalid(error.to_string());
        };
        // A form cannot prevent these two, so the console needs a reason to explain them.
        if problem.contains("can never apply") {
            Self::TariffNeverApplies(problem)
        } else if problem.contains("has the name of another tariff") {
            Self::TariffNameTaken(problem)
        } else {
            Self::Invalid(problem)
        }
    }
}

/// The text of a `city.toml`, and the rules in it.
#[derive(Debug, Clone)]
pub struct RulesText {
    pub text: String,
    pub city: City,
}

impl RulesText {
    /// Names this text. Comments count, too.
    pub fn version(&self) -> String {
        let mut version = URL_SAFE_NO_PAD.encode(Sha256::digest(&self.text));
        version.truncate(VERSION_CHARS);
        version
    }
}

/// A change that an operator asks for.
#[derive(Debug, Clone)]
pub struct Change {
    /// The version of the file that the operator saw.
    pub version: String,
    /// The first day on which it counts. At once if there is none.
    pub from: Option<NaiveDate>,
    pub edit: Edit,
}

/// The file before and after a change.
#[derive(Debug)]
pub struct Draft {
    pub before: RulesText,
    pub after: RulesText,
    pub differences: Differences,
}

/// The rules of one city at one moment. All methods block, because they use the disk.
#[derive(Debug, Clone)]
pub struct Editor {
    pub file: RulesFile,
    /// The rules that the services use.
    pub in_effect: City,
    pub now: Timestamp,
}

impl Editor {
    pub fn today(&self) -> NaiveDate {
        self.in_effect.local_time(self.now).date
    }

    /// The file as it is on the disk. Services need some seconds to notice a new one.
    ///
    /// # Errors
    /// [`Refusal::FileRefused`] if the services refuse it.
    pub fn present(&self) -> Result<RulesText, Refusal> {
        let read = || -> anyhow::Result<RulesText> {
            let text = self.file.text()?;
            let city = City::parse(CITY_FILE, &text)?;
            check_fixed(&self.in_effect, &city)?;
            Ok(RulesText { text, city })
        };
        read().map_err(|error| Refusal::FileRefused(format!("{error:#}")))
    }

    pub fn is_writable(&self) -> bool {
        History::new(&self.file).is_some_and(|history| history.is_writable())
    }

    /// What the file would be after a change. Nothing is written.
    ///
    /// # Errors
    /// If the file is not the one that the operator saw, or the services would refuse the new one.
    pub fn draft(&self, change: &Change) -> Result<Draft, Refusal> {
        let before = self.present()?;
        if before.version() != change.version {
            return Err(Refusal::Outdated);
        }
        let text = edit::apply(&before, change, self.today(), |number| {
            let entry = History::new(&self.file).map(|history| history.entry(number));
            Ok(entry.transpose()?.flatten().map(|entry| entry.before))
        })?;
        let city = City::parse(CITY_FILE, &text)?;
        // A new product is the one change that is saved although it needs a restart.
        let is_new_product = matches!(change.edit, edit::Edit::AddProduct { .. });
        check_fixed(
            &self.in_effect,
            if is_new_product { &before.city } else { &city },
        )
        .map_err(|error| Refusal::NeedsRestart(error.to_string()))?;
        Ok(Draft {
            differences: Differences::new(&before.city, &city, self.today())?,
            before,
            after: RulesText { text, city },
        })
    }

    /// Saves a change, unless this request has already done so.
    ///
    /// # Errors
    /// Those of [`Self::draft`]; [`Refusal::Busy`] while another process saves; and if the folder
    /// cannot be written.
    pub fn save(
        &self,
        change: &Change,
        request_id: Uuid,
        operator: OperatorId,
    ) -> Result<Entry, Refusal> {
        let history = History::new(&self.file).ok_or(Refusal::ReadOnly)?;
        let locked = history.lock()?;
        let request = Request {
            id: request_id,
            operator,
            version: change.version.clone(),
            from: change.from,
            edit: change.edit.clone(),
        };
        // The version alone would let a late repetition through after its change was undone.
        if let Some(entry) = history.find(request_id)? {
            let is_same = entry.request.as_ref() == Some(&request);
            return is_same.then_some(entry).ok_or(Refusal::RequestReused);
        }
        let draft = self.draft(change)?;
        if draft.after.text == draft.before.text {
            return Err(Refusal::Unchanged);
        }
        self.record_edit_by_hand(&history, &locked, &draft.before)?;
        locked.replace(Entry {
            number: history.next_number()?,
            at: self.now,
            request: Some(request),
            differences: draft.differences,
            before: draft.before.text,
            after: draft.after.text,
        })
    }

    /// The changes below a number, the newest first.
    ///
    /// # Errors
    /// If the history cannot be read.
    pub fn changes(&self, below: Option<u32>, limit: usize) -> Result<Vec<Entry>, Refusal> {
        let Some(history) = History::new(&self.file).filter(History::exists) else {
            return Ok(Vec::new());
        };
        // The list is also shown if the folder is locked or read-only, or the file has a mistake.
        if let Ok(locked) = history.lock()
            && let Ok(present) = self.present()
        {
            self.record_edit_by_hand(&history, &locked, &present)?;
        }
        Ok(history.entries(below, limit)?)
    }

    /// Adds an entry if the file is not what the last entry made of it. So the history has no gaps,
    /// and an undo cannot lose what somebody wrote by hand.
    fn record_edit_by_hand(
        &self,
        history: &History,
        locked: &history::Locked<'_>,
        present: &RulesText,
    ) -> Result<(), Refusal> {
        let last = history.entries(None, 1)?.pop();
        let Some(last) = last.filter(|last| last.after != present.text) else {
            return Ok(());
        };
        // A later release can refuse an old text. The entry then has no differences.
        let differences = City::parse(CITY_FILE, &last.after)
            .and_then(|before| Differences::new(&before, &present.city, self.today()))
            .unwrap_or_default();
        Ok(locked.add(&Entry {
            number: last.number + 1,
            at: self.now,
            request: None,
            differences,
            before: last.after,
            after: present.text.clone(),
        })?)
    }
}

#[cfg(test)]
mod tests;
