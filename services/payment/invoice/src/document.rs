//! What an invoice or a credit note says. A [`Document`] stores everything that it shows, so it
//! stays the same when the customer, the company or the rules of rounding change.
//!
//! Invariants of a document from [`Document::new`]:
//! - The net amounts of the lines of a rate add up to the net amount of that rate.
//! - The net amount and the VAT of a rate add up to the gross amounts of its lines.
//!
//! The amounts of a credit note are positive, like those of an invoice. An empty text is left out
//! of every format.

use chrono::{NaiveDate, NaiveDateTime};
use hexcab_text::{joined, plain};
use hexcab_types::{BasisPoints, Currency, Money, MoneyError, TripId};
use serde::{Deserialize, Serialize};

use crate::vat;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Language {
    #[default]
    #[serde(rename = "en")]
    English,
    #[serde(rename = "de")]
    German,
}

impl Language {
    /// The language for a tag such as `de-AT`. It is English for all that have no translation.
    pub fn from_tag(tag: &str) -> Self {
        let primary = tag.split(['-', '_']).next().unwrap_or_default();
        if primary.eq_ignore_ascii_case("de") {
            Self::German
        } else {
            Self::English
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Kind {
    Invoice {
        due_on: NaiveDate,
    },
    CreditNote {
        invoice_number: String,
        invoice_issued_on: NaiveDate,
        reason: String,
    },
}

/// The company that issues the document, or the customer.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Party {
    pub name: String,
    /// The lines above post code and town. A line that repeats these two is shown once.
    pub address: Vec<String>,
    pub post_code: String,
    pub town: String,
    /// ISO 3166-1, such as `DE`.
    pub country: String,
    /// A VAT id, which begins with two letters for its country, or a national tax number.
    pub tax_id: String,
    pub email: String,
    pub phone: String,
}

/// The prefixes of VAT ids in the European Union. Greece has `EL`, and Northern Ireland `XI`.
const VAT_ID_PREFIXES: [&str; 28] = [
    "AT", "BE", "BG", "CY", "CZ", "DE", "DK", "EE", "EL", "ES", "FI", "FR", "HR", "HU", "IE", "IT",
    "LT", "LU", "LV", "MT", "NL", "PL", "PT", "RO", "SE", "SI", "SK", "XI",
];

impl Party {
    /// The name and the address, as in the window of an envelope, without the country.
    pub fn postal_lines(&self) -> Vec<String> {
        let mut lines = vec![plain(&self.name)];
        lines.extend(self.street_lines());
        lines.push(self.town_line());
        lines.retain(|line| !line.is_empty());
        lines
    }

    /// The tax id without spaces, unless it is a national tax number.
    pub(crate) fn vat_id(&self) -> Option<String> {
        let id = self.tax_id.replace(' ', "").to_ascii_uppercase();
        let prefix = id.get(..2)?;
        (prefix == self.country || VAT_ID_PREFIXES.contains(&prefix)).then_some(id)
    }

    /// Such as `12345 Exampletown`.
    pub(crate) fn town_line(&self) -> String {
        if hexcab_types::conventions::Conventions::new(&self.country).has_town_first {
            joined([&self.town, &self.post_code], " ")
        } else {
            joined([&self.post_code, &self.town], " ")
        }
    }

    pub(crate) fn street_lines(&self) -> Vec<String> {
        let town_line = self.town_line();
        self.address
            .iter()
            .map(|line| plain(line))
            .filter(|line| !line.is_empty() && *line != town_line)
            .collect()
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BankAccount {
    pub holder: String,
    /// Without spaces. Empty for an account that has none.
    pub iban: String,
    pub bic: String,
    /// Free text, such as the routing and account number in the United States.
    pub details: String,
}

/// The days in which the rides took place. Both days are included.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Period {
    pub first_day: NaiveDate,
    pub last_day: NaiveDate,
}

/// All that a document says besides its lines. Dates are in the city's time zone.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Header {
    pub kind: Kind,
    pub number: String,
    pub issued_on: NaiveDate,
    pub period: Period,
    pub language: Language,
    pub currency: Currency,
    pub seller: Party,
    pub bank_account: Option<BankAccount>,
    pub buyer: Party,
    pub customer_number: String,
    /// What the customer wants on every invoice, such as the Leitweg-ID of a German authority.
    pub buyer_reference: String,
}

impl Header {
    /// The account into which the customer pays. A credit note has none.
    pub(crate) fn payee_account(&self) -> Option<&BankAccount> {
        match self.kind {
            Kind::Invoice { .. } => self.bank_account.as_ref(),
            Kind::CreditNote { .. } => None,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ItemKind {
    Ride,
    CancellationFee,
    NoShowFee,
    /// Costs that the driver passes on, such as a toll.
    Extras,
}

/// Something that the customer needs to know about a ride, such as an order number.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Field {
    pub label: String,
    pub value: String,
}

/// The ride that an item is about.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ride {
    pub trip: TripId,
    /// In the city's time zone.
    pub local_time: NaiveDateTime,
    pub pickup: String,
    pub stops: Vec<String>,
    pub destination: String,
    /// Empty unless the customer wants names on its invoices.
    pub passenger: String,
    pub fields: Vec<Field>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct CostCentre {
    /// Empty for items without a cost centre.
    pub code: String,
    pub name: String,
}

/// Something that is charged or credited. A ride with extras has a second item for them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Item {
    pub kind: ItemKind,
    pub ride: Ride,
    pub cost_centre: CostCentre,
    pub tax_rate: BasisPoints,
    /// With VAT.
    pub gross_minor: i64,
}

/// An item with its share of the net amount of its rate.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Line {
    pub item: Item,
    pub net_minor: i64,
}

/// The sums of the lines that have one rate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RateTotal {
    pub rate: BasisPoints,
    pub net_minor: i64,
    pub tax_minor: i64,
    pub gross_minor: i64,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Document {
    pub header: Header,
    /// By cost centre, then by time.
    pub lines: Vec<Line>,
    /// The highest rate is the first.
    pub rates: Vec<RateTotal>,
    pub net_minor: i64,
    pub tax_minor: i64,
    pub gross_minor: i64,
}

/// Why items do not make a document.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum DocumentError {
    #[error("an invoice or a credit note needs at least one line")]
    NoItems,
    #[error("a line has a negative amount; issue a credit note to give money back")]
    NegativeAmount,
    #[error(transparent)]
    Money(#[from] MoneyError),
}

impl Document {
    /// Sorts the items and calculates the VAT. Items of one cost centre and time keep their order.
    /// The period is widened to contain every ride, as XRechnung demands.
    ///
    /// # Errors
    /// If there is no item, an amount is negative, or the sum overflows.
    pub fn new(mut header: Header, mut items: Vec<Item>) -> Result<Self, DocumentError> {
        if items.is_empty() {
            return Err(DocumentError::NoItems);
        }
        if items.iter().any(|item| item.gross_minor < 0) {
            return Err(DocumentError::NegativeAmount);
        }
        // No amount is negative, so no other sum can overflow if this one does not.
        let gross_minor = items
            .iter()
            .try_fold(0, |sum, item| item.gross_minor.checked_add(sum))
            .ok_or(MoneyError::Overflow)?;
        items.sort_by_cached_key(|item| (item.cost_centre.code.clone(), item.ride.local_time));
        for item in &items {
            let day = item.ride.local_time.date();
            header.period.first_day = header.period.first_day.min(day);
            header.period.last_day = header.period.last_day.max(day);
        }
        let lines = vat::lines(items, header.currency)?;
        let rates = vat::rate_totals(&lines);
        Ok(Self {
            header,
            net_minor: rates.iter().map(|rate| rate.net_minor).sum(),
            tax_minor: rates.iter().map(|rate| rate.tax_minor).sum(),
            gross_minor,
            lines,
            rates,
        })
    }

    /// The amount with VAT.
    pub fn total(&self) -> Money {
        Money::new(self.gross_minor, self.header.currency)
    }
}

#[cfg(test)]
mod tests;
