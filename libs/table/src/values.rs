//! Reads values as people and spreadsheets write them, and recognises those that a spreadsheet or a
//! wrong encoding has damaged.

use chrono::NaiveDate;

use crate::{
    Column, ReadError, Row,
    times::{self, DateOrder, TimeProblem},
};

/// What programs write for unknown data.
const UNKNOWN: [&str; 17] = [
    "NULL", "null", "Null", "(null)", "\\N", "None", "NaN", "nan", "NA", "N/A", "n/a", "#N/A",
    "#NV", "#N/D", "#N/B", "-", "?",
];

/// The beginnings of what Excel shows for a failed formula, in English and German, and for a column
/// that is too narrow.
const FORMULA_ERRORS: [&str; 11] = [
    "#NUM!", "#ZAHL!", "#NULL!", "#SPILL!", "#REF!", "#VALUE!", "#NAME?", "#DIV/0!", "#BEZUG!",
    "#WERT!", "####",
];

impl<'a> Row<'a> {
    /// The text of a field, or `None` if it is empty or a placeholder such as `N/A`.
    pub fn known(&self, column: &Column) -> Option<&'a str> {
        let text = self.text(column);
        (!text.is_empty() && !UNKNOWN.contains(&text)).then_some(text)
    }

    /// The text of a field that is stored as it is, such as a name or the number of a document.
    ///
    /// # Errors
    /// Fails if the text has lost letters or digits on its way into the file.
    pub fn intact(&self, column: &Column) -> Result<&'a str, ReadError> {
        let text = self.text(column);
        match damage(text) {
            None => Ok(text),
            Some(expected) => Err(self.field_error(column, expected)),
        }
    }

    /// An empty field means no.
    ///
    /// # Errors
    /// Fails if the field is neither yes nor no.
    pub fn flag(&self, column: &Column) -> Result<bool, ReadError> {
        yes_or_no(self.known(column).unwrap_or_default())
            .ok_or_else(|| self.field_error(column, "yes or no"))
    }

    /// The date in a field, or `None` if the field is empty.
    ///
    /// # Errors
    /// Fails if the field is no date, or if it needs an `order` and there is none.
    pub fn date(
        &self,
        column: &Column,
        order: Option<DateOrder>,
    ) -> Result<Option<NaiveDate>, ReadError> {
        let date = self.known(column).map(|text| times::read_date(text, order));
        date.transpose().map_err(|problem| {
            let expected = match problem {
                TimeProblem::DateNumber => {
                    "a date; the value is an Excel date number, so format the column as text (2027-05-30)"
                }
                TimeProblem::Unknown | TimeProblem::DateOnly | TimeProblem::Order => {
                    "a date such as 2027-05-30"
                }
            };
            self.field_error(column, expected)
        })
    }
}

/// Reads yes or no, in English or German. An empty text means no.
pub fn yes_or_no(text: &str) -> Option<bool> {
    match text.to_lowercase().as_str() {
        "yes" | "y" | "ja" | "j" | "true" | "wahr" | "1" | "x" => Some(true),
        "" | "no" | "n" | "nein" | "false" | "falsch" | "0" => Some(false),
        _ => None,
    }
}

/// What was expected instead of a damaged text.
fn damage(text: &str) -> Option<&'static str> {
    if FORMULA_ERRORS.iter().any(|error| text.starts_with(error)) {
        return Some("a value; the spreadsheet shows an error in this cell, so correct it there");
    }
    // Spreadsheets turn a long number into 4.91512E+12.
    if text.to_uppercase().contains("E+") && text.replace(',', ".").parse::<f64>().is_ok() {
        return Some(
            "all digits; the spreadsheet has rounded the number, so format the column as text and enter it again",
        );
    }
    // UTF-8 that was opened as Windows-1252 and saved again has Ã¼ for ü.
    let is_decoded_twice = text
        .chars()
        .zip(text.chars().skip(1))
        .any(|(first, second)| first == 'Ã' && matches!(second, '\u{a1}'..='\u{bf}' | 'Ÿ' | 'œ'));
    (is_decoded_twice || text.contains(char::REPLACEMENT_CHARACTER)).then_some(
        "readable letters; the file was once opened in a wrong encoding, so type this text again",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damaged_values_are_told_from_unusual_ones() {
        for text in [
            "#REF!",
            "#######",
            "4,91512E+12",
            "MÃ¼ller",
            "M\u{fffd}ller",
        ] {
            assert!(damage(text).is_some(), "{text}");
        }
        for text in ["#12", "E+S Taxi", "SÃO PAULO", "Müller", "4E5"] {
            assert_eq!(damage(text), None, "{text}");
        }
    }
}
