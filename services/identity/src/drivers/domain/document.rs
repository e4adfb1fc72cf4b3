//! A driver's document, such as the driving licence.

use std::{fmt, str::FromStr};

use chrono::{NaiveDate, TimeDelta};
use hexcab_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::submitted::Submission;
use crate::domain::line::Line;

/// Maximum length of a kind in characters.
const KIND_MAX: usize = 40;
/// The westernmost time zone is this many hours behind UTC.
const LAST_ZONE_HOURS: i64 = 12;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Document {
    pub kind: DocumentKind,
    pub number: Line,
    /// The last valid day, if the document expires.
    pub expires_on: Option<NaiveDate>,
}

impl Document {
    pub fn is_expired(&self, today: NaiveDate) -> bool {
        self.expires_on.is_some_and(|last| last < today)
    }
}

impl Submission for Document {
    fn replaces(&self, other: &Self) -> bool {
        self.kind == other.kind
    }
}

/// The day for [`Document::is_expired`]. Identity does not know the driver's time zone, so a day
/// ends when it has ended everywhere on earth. The gateway applies the city's calendar.
pub fn day(now: Timestamp) -> NaiveDate {
    (now - TimeDelta::hours(LAST_ZONE_HOURS)).date_naive()
}

/// A kind of document, such as `driving_licence`: lower-case letters, digits and underscores.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct DocumentKind(String);

/// The text is not a kind of document.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "must have 1 to {KIND_MAX} lower-case letters, digits and underscores, such as driving_licence"
)]
pub struct InvalidKind;

impl DocumentKind {
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for DocumentKind {
    type Err = InvalidKind;

    fn from_str(text: &str) -> Result<Self, InvalidKind> {
        let is_valid = |one: char| matches!(one, 'a'..='z' | '0'..='9' | '_');
        if !(1..=KIND_MAX).contains(&text.len()) || !text.chars().all(is_valid) {
            return Err(InvalidKind);
        }
        Ok(Self(text.to_owned()))
    }
}

impl TryFrom<String> for DocumentKind {
    type Error = InvalidKind;

    fn try_from(text: String) -> Result<Self, InvalidKind> {
        text.parse()
    }
}

impl From<DocumentKind> for String {
    fn from(kind: DocumentKind) -> Self {
        kind.0
    }
}

/// The kind as people write it: `driving licence`.
impl fmt::Display for DocumentKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.replace('_', " "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_document_is_valid_until_its_last_day_has_ended_everywhere() {
        let document = Document {
            kind: "insurance".parse().unwrap(),
            number: "7".parse().unwrap(),
            expires_on: NaiveDate::from_ymd_opt(2027, 1, 31),
        };
        for (now, is_expired) in [
            ("2027-01-31T23:59:59Z", false),
            ("2027-02-01T11:59:59Z", false),
            ("2027-02-01T12:00:00Z", true),
        ] {
            let today = day(now.parse().unwrap());
            assert_eq!(document.is_expired(today), is_expired, "{now}");
        }
        let unlimited = Document {
            expires_on: None,
            ..document
        };
        assert!(!unlimited.is_expired(NaiveDate::MAX));
    }

    #[test]
    fn a_kind_is_a_short_identifier() {
        assert!("driving_licence".parse::<DocumentKind>().is_ok());
        for text in ["", "Driving licence", "führerschein", &"x".repeat(41)] {
            assert_eq!(text.parse::<DocumentKind>(), Err(InvalidKind), "{text}");
        }
    }
}
