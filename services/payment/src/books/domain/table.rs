//! Writes CSV that a spreadsheet opens correctly with a double click.
//!
//! A German spreadsheet expects semicolons, decimal commas and dates with dots. With any other
//! file it shows everything in one column, or takes `12.05` for a date.

use chrono::{NaiveDate, NaiveDateTime};
use hexcab_invoice::{Language, spreadsheet_text};
use hexcab_types::{BasisPoints, Currency};

use super::{Words, decimal, percent, translated};

/// Without this mark, Excel reads the file in the code page of Windows.
const BYTE_ORDER_MARK: &str = "\u{feff}";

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
    fn text(&self, language: Language, currency: Currency) -> String {
        let number = |text: String| text.replace('.', translated([".", ","], language));
        let day = translated(["%Y-%m-%d", "%d.%m.%Y"], language);
        match self {
            Self::Text(text) => spreadsheet_text(text).into_owned(),
            Self::Label(words) => translated(*words, language).to_owned(),
            Self::Amount(minor) => number(decimal(*minor, currency)),
            Self::Count(count) => count.to_string(),
            Self::Rate(rate) => number(percent(*rate)),
            Self::Day(date) => date.format(day).to_string(),
            Self::Time(time) => time.format(&format!("{day} %H:%M")).to_string(),
        }
    }
}

/// The file with a line of names first. Its last column is the currency.
pub fn file<R: Row>(rows: &[R], language: Language, currency: Currency) -> Vec<u8> {
    let separator = translated([",", ";"], language);
    let names = R::COLUMNS.iter().chain([&["Currency", "Währung"]]);
    let mut text = BYTE_ORDER_MARK.to_owned();
    text += &line(
        names.map(|name| translated(*name, language).to_owned()),
        separator,
    );
    [text.into_bytes(), lines(rows, language, currency)].concat()
}

/// Further lines of a [`file()`].
pub(crate) fn lines<R: Row>(rows: &[R], language: Language, currency: Currency) -> Vec<u8> {
    let separator = translated([",", ";"], language);
    let mut text = String::new();
    for row in rows {
        let cells = row.cells(language);
        let fields = cells.iter().map(|cell| cell.text(language, currency));
        text += &line(fields.chain([currency.to_string()]), separator);
    }
    text.into_bytes()
}

/// A line as in RFC 4180.
pub(super) fn line(fields: impl IntoIterator<Item = String>, separator: &str) -> String {
    let field = |text: String| {
        if text.contains(separator) || text.contains(['"', '\r', '\n']) {
            quoted(&text)
        } else {
            text
        }
    };
    let fields: Vec<String> = fields.into_iter().map(field).collect();
    fields.join(separator) + "\r\n"
}

pub(super) fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('"', "\"\""))
}
