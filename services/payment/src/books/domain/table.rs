//! Writes CSV that a spreadsheet opens correctly with a double click.
//!
//! A German spreadsheet expects semicolons, decimal commas and dates with dots. With any other
//! file it shows everything in one column, or takes `12.05` for a date.

use chrono::{NaiveDate, NaiveDateTime};
use hexcab_invoice::Language;
use hexcab_text::csv::{self, BYTE_ORDER_MARK, Separator};
use hexcab_types::{BasisPoints, Currency};

use super::{Words, decimal, percent, translated};

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Cell {
    Text(String),
    Label(Words),
    /// In minor units.
    Amount(i64),
    Count(i64),
    Rate(BasisPoints),
    Day(NaiveDate),
    Time(NaiveDateTime),
}

/// A row of a table.
pub trait Row {
    const COLUMNS: &'static [Words];

    fn cells(&self, language: Language) -> Vec<Cell>;
}

impl Cell {
    fn localized(self, language: Language, currency: Currency) -> csv::Cell {
        let number =
            |text: String| csv::Cell::Value(text.replace('.', translated([".", ","], language)));
        let day = translated(["%Y-%m-%d", "%d.%m.%Y"], language);
        match self {
            Self::Text(text) => csv::Cell::Text(text),
            Self::Label(words) => csv::Cell::text(translated(words, language)),
            Self::Amount(minor) => number(decimal(minor, currency)),
            Self::Count(count) => csv::Cell::value(count),
            Self::Rate(rate) => number(percent(rate)),
            Self::Day(date) => csv::Cell::value(date.format(day)),
            Self::Time(time) => csv::Cell::value(time.format(&format!("{day} %H:%M"))),
        }
    }
}

/// The file with a line of names first. Its last column is the currency.
pub fn file<R: Row>(rows: &[R], language: Language, currency: Currency) -> Vec<u8> {
    let names = R::COLUMNS
        .iter()
        .chain([&["Currency", "Währung"]])
        .map(|name| csv::Cell::text(translated(*name, language)));
    let start = BYTE_ORDER_MARK.to_owned() + &csv::line(names, separator(language));
    [start.into_bytes(), lines(rows, language, currency)].concat()
}

/// Further lines of a [`file()`].
pub(crate) fn lines<R: Row>(rows: &[R], language: Language, currency: Currency) -> Vec<u8> {
    let mut text = String::new();
    for row in rows {
        let cells = row
            .cells(language)
            .into_iter()
            .map(|cell| cell.localized(language, currency))
            .chain([csv::Cell::value(currency)]);
        text += &csv::line(cells, separator(language));
    }
    text.into_bytes()
}

const fn separator(language: Language) -> Separator {
    match language {
        Language::English => Separator::Comma,
        Language::German => Separator::Semicolon,
    }
}
