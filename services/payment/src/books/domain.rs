//! The reports and files for the bookkeeper. All amounts are in minor units of one currency.
//!
//! - [`reports`]: sales, shifts, documents and open items, and their tables
//! - [`journal`]: the bookings that follow from documents and from the ledger
//! - [`table`]: CSV for spreadsheets; [`datev`] and [`quickbooks`]: files for accounting programs

use chrono::NaiveDate;
use hexcab_invoice::Language;
use hexcab_types::{BasisPoints, Currency, Money};

pub mod datev;
pub mod journal;
pub(crate) mod manual_transfer;
pub mod quickbooks;
pub mod reports;
pub mod table;

/// The longest period: a quarter of a year, and a day to spare.
const DAYS_MAX: i64 = 93;
/// The most rows of a report. Their file stays below gRPC's limit of 4 MiB.
pub const ROWS_MAX: usize = 20_000;

/// Whole days in the time zone of a city. Both days are included.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Period {
    pub first_day: NaiveDate,
    pub last_day: NaiveDate,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum InvalidPeriod {
    #[error("must not be before the first day")]
    Reversed,
    #[error("must be less than {DAYS_MAX} days after the first day")]
    TooLong,
    #[error(
        "must be in the calendar year and the fiscal year of the first day; export each year by itself"
    )]
    TwoYears,
}

impl Period {
    /// # Errors
    /// If the days are in the wrong order, or too far apart.
    pub fn new(first_day: NaiveDate, last_day: NaiveDate) -> Result<Self, InvalidPeriod> {
        match (last_day - first_day).num_days() {
            ..0 => Err(InvalidPeriod::Reversed),
            0..DAYS_MAX => Ok(Self {
                first_day,
                last_day,
            }),
            DAYS_MAX.. => Err(InvalidPeriod::TooLong),
        }
    }
}

/// The number of a customer in the books, and their name.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Debtor {
    pub number: String,
    pub name: String,
}

/// A text in English and in German.
type Words = [&'static str; 2];

const fn translated([english, german]: Words, language: Language) -> &'static str {
    match language {
        Language::English => english,
        Language::German => german,
    }
}

/// An amount without its currency and without a separator of thousands, such as `1234.50`.
fn decimal(minor: i64, currency: Currency) -> String {
    let text = Money::new(minor, currency).to_string();
    text.split(' ').next().unwrap_or_default().to_owned()
}

/// A rate in percent, such as `7` or `3.25`.
fn percent(rate: BasisPoints) -> String {
    (f64::from(rate.0) / 100.0).to_string()
}

#[cfg(test)]
mod tests;
