//! Writes the cells of CSV files that people open in a spreadsheet.
//!
//! **Invariant:** no text becomes a formula, whether the spreadsheet splits at commas or semicolons.
//! The web apps follow the same rule in `services/web/shared/src/locale/spreadsheet.ts`.
//!
//! The `csv` crate has one style of quoting for a whole file. Here it depends on the cell: DATEV
//! requires quotes around texts, and forbids them around numbers.

use crate::plain;

/// Without it, Excel does not read a file as UTF-8.
pub const BYTE_ORDER_MARK: &str = "\u{feff}";

/// A spreadsheet runs a cell that begins with one of these, even within quotes.
const FORMULA_STARTS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Separator {
    Comma,
    /// What spreadsheets expect where numbers have a decimal comma.
    Semicolon,
}

impl Separator {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Comma => ",",
            Self::Semicolon => ";",
        }
    }

    const fn other(self) -> Self {
        match self {
            Self::Comma => Self::Semicolon,
            Self::Semicolon => Self::Comma,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Cell {
    /// In quotes if it needs them.
    Text(String),
    /// A text that is always in quotes.
    Quoted(String),
    /// A number, date or id that the program has formatted. It is written as it is.
    Value(String),
}

impl Cell {
    pub fn text(text: impl Into<String>) -> Self {
        Self::Text(text.into())
    }

    pub fn value(value: impl ToString) -> Self {
        Self::Value(value.to_string())
    }

    /// The cell as in RFC 4180.
    pub fn write(&self, separator: Separator) -> String {
        let text = match self {
            Self::Value(value) => return value.clone(),
            Self::Text(text) | Self::Quoted(text) => guarded(&plain(text), separator),
        };
        if matches!(self, Self::Quoted(_)) || text.contains([',', ';', '"']) {
            format!("\"{}\"", text.replace('"', "\"\""))
        } else {
            text
        }
    }
}

/// A line with its end.
pub fn line(cells: impl IntoIterator<Item = Cell>, separator: Separator) -> String {
    let cells: Vec<String> = cells
        .into_iter()
        .map(|cell| cell.write(separator))
        .collect();
    cells.join(separator.as_str()) + "\r\n"
}

/// Puts an apostrophe before each formula. A spreadsheet that splits at the other separator ignores
/// quotes in the middle of a line, so a cell can also begin after that separator.
///
/// [`Cell::write`] does this. Call it first only to cut a text to a length.
pub fn guarded(text: &str, separator: Separator) -> String {
    text.split_inclusive(separator.other().as_str())
        .flat_map(|part| [if is_formula(part) { "'" } else { "" }, part])
        .collect()
}

/// Removes the apostrophes that [`Cell::write`] adds, for a file that is imported again. A
/// spreadsheet can have saved it with either separator.
pub fn unguarded(text: &str) -> String {
    text.split_inclusive([',', ';'])
        .map(|part| {
            part.strip_prefix('\'')
                .filter(|rest| is_formula(rest))
                .unwrap_or(part)
        })
        .collect()
}

fn is_formula(text: &str) -> bool {
    text.trim_start_matches(|letter: char| letter.is_whitespace() || letter == '"')
        .starts_with(FORMULA_STARTS)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const SEPARATORS: [Separator; 2] = [Separator::Comma, Separator::Semicolon];

    fn read(line: &str, separator: Separator) -> Vec<String> {
        let mut reader = csv::ReaderBuilder::new()
            .has_headers(false)
            .delimiter(separator.as_str().as_bytes()[0])
            .from_reader(line.as_bytes());
        let record = reader.records().next().unwrap().unwrap();
        record.iter().map(str::to_owned).collect()
    }

    #[test]
    fn texts_are_guarded_and_values_are_not() {
        let cells = [
            Cell::text("\t =1+1"),
            Cell::text("Ana;=1+1;"),
            Cell::text("Bay, -2 \"A\""),
            Cell::text("A-1\u{202e}"),
            Cell::Quoted("S".to_owned()),
            Cell::value("-4.20"),
        ];
        assert_eq!(
            line(cells, Separator::Comma),
            "'=1+1,\"Ana;'=1+1;\",\"Bay, -2 \"\"A\"\"\",A-1,\"S\",-4.20\r\n"
        );
    }

    proptest! {
        #[test]
        fn no_cell_is_a_formula_with_either_separator(
            texts in prop::array::uniform3("[a=+@＝,;\"' \t\n\u{a0}-]{0,6}"),
        ) {
            for written in SEPARATORS {
                let line = line(texts.iter().map(Cell::text), written);
                for cell in SEPARATORS.into_iter().flat_map(|split| read(&line, split)) {
                    prop_assert!(!cell.trim_start().starts_with(FORMULA_STARTS), "{line}");
                }
            }
        }

        #[test]
        fn a_text_is_read_back_as_it_was(text in "[a=+,;\" -]{1,8}") {
            for separator in SEPARATORS {
                let line = line([Cell::value(1), Cell::text(&text)], separator);
                prop_assert_eq!(unguarded(&read(&line, separator)[1]), plain(&text));
            }
        }
    }
}
