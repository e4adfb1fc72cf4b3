//! The reader of every table that a person hands in: rides, shifts, drivers, customers, places and
//! bank exports. It accepts the CSV formats that spreadsheets and export programs write, and needs
//! only the memory of one row. Every error names the file and, if possible, the line and the field.
//!
//! - `source` converts the bytes of a file to text.
//! - `records` splits the text into records and fields.
//! - `header` finds the header row and the separator.
//! - `columns` finds columns by their synonyms, and reports the unused ones.
//! - `values`, [`times`] and `date_order` read fields.
//!
//! Columns are found by name. Case, spaces and underscores do not matter. A row may leave out empty
//! fields at its end.

mod columns;
mod date_order;
mod encoding;
mod header;
mod records;
mod source;
pub mod times;
mod values;

use std::{borrow::Cow, cell::Cell, io, path::Path, str::FromStr};

pub use columns::{Important, unused_note};
pub use date_order::DateOrders;
pub use encoding::{Decoded, decode};
use records::{Fields, RecordResult, Records};
pub use values::yes_or_no;

/// Maximum number of columns. Their names are compared with each other, and shown to the user.
const COLUMNS_MAX: usize = 1_000;

/// A file, row or field that cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    #[error("cannot open {file}")]
    Open {
        file: String,
        #[source]
        source: io::Error,
    },
    #[error("cannot read {file}")]
    Read {
        file: String,
        #[source]
        source: io::Error,
    },
    #[error("{file} is not a CSV file: {problem}")]
    Kind {
        file: String,
        /// The format that was detected, and what to do.
        problem: String,
    },
    /// A row cannot be read. The rows after it can still be read.
    #[error("{file}:{line}: {problem}")]
    Row {
        file: String,
        line: u64,
        problem: String,
    },
    #[error("{file}: the header has no column {column:?}")]
    MissingColumn { file: String, column: String },
    #[error("{file}:{line}: field {field:?} is {given:?}, expected {expected}")]
    Field {
        file: String,
        /// The line number, starting at 1.
        line: u64,
        field: String,
        given: String,
        expected: String,
    },
    /// Each row can be read, but the file as a whole is invalid.
    #[error("{file}: {problem}")]
    Incomplete { file: String, problem: String },
}

/// What is wrong with one line, for a form that shows the line and the column by themselves.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LineProblem {
    pub line: u64,
    pub column: Option<String>,
    pub problem: String,
}

impl ReadError {
    /// The problem of one line.
    ///
    /// # Errors
    /// Returns the error itself if it is about the whole file.
    pub fn into_line_problem(self) -> Result<LineProblem, Self> {
        match self {
            Self::Row { line, problem, .. } => Ok(LineProblem {
                line,
                column: None,
                problem,
            }),
            Self::Field {
                line,
                field,
                given,
                expected,
                ..
            } => Ok(LineProblem {
                line,
                column: Some(field),
                problem: format!("is {given:?}, expected {expected}"),
            }),
            Self::Open { .. }
            | Self::Read { .. }
            | Self::Kind { .. }
            | Self::MissingColumn { .. }
            | Self::Incomplete { .. } => Err(self),
        }
    }
}

#[derive(Debug, Clone)]
pub struct Column {
    index: usize,
    name: String,
}

/// The rows of a CSV file with a header.
pub struct Rows {
    file: String,
    names: Vec<String>,
    /// For each column, whether it was looked up.
    used: Vec<Cell<bool>>,
    separator: u8,
    records: Records,
    fields: Fields,
}

impl Rows {
    /// Opens a file whose header may be below a title. The header is the line with the most of
    /// these column names, in any case and spacing. Lines above it are skipped. Without names, the
    /// first line is the header.
    ///
    /// # Errors
    /// Fails if the file cannot be opened, is not a CSV file or has no header.
    pub fn open(path: &Path, names: &[&str]) -> Result<Self, ReadError> {
        Self::new(path.display().to_string(), source::open(path)?, names)
    }

    /// Reads CSV text as if it were the content of the file `name`.
    ///
    /// # Errors
    /// Fails if the text has no header.
    pub fn from_text(name: &str, text: &str) -> Result<Self, ReadError> {
        let text = io::Cursor::new(text.to_owned().into_bytes());
        Self::new(name.to_owned(), Box::new(text), &[])
    }

    /// Like [`Rows::open`], for a file that is built into the program.
    ///
    /// # Errors
    /// Fails if the bytes are not a CSV file or have no header.
    pub fn from_static(name: &str, bytes: &'static [u8]) -> Result<Self, ReadError> {
        Self::new(name.to_owned(), source::unpack(name, bytes)?, &[])
    }

    /// Like [`Rows::open`], for an uploaded file. It is not decompressed, so that its size
    /// limits the work.
    ///
    /// # Errors
    /// Fails if the bytes are not a CSV file or have no header.
    pub fn from_bytes(name: &str, bytes: &[u8], names: &[&str]) -> Result<Self, ReadError> {
        let text = source::decode(name, io::Cursor::new(bytes.to_vec()))?;
        Self::new(name.to_owned(), text, names)
    }

    fn new(file: String, text: source::Text, known: &[&str]) -> Result<Self, ReadError> {
        let unread = |source| ReadError::Read {
            file: file.clone(),
            source,
        };
        let mut records = Records::new(text).map_err(unread)?;
        let header = header::take(&mut records, known).map_err(unread)?;
        let Some(header) = header else {
            return Err(ReadError::Incomplete {
                file,
                problem: "the file is empty; it needs a header and rows".to_owned(),
            });
        };
        if header.names.len() > COLUMNS_MAX {
            let count = header.names.len();
            return Err(ReadError::Incomplete {
                file,
                problem: format!(
                    "the header has {count} columns, and the limit is {COLUMNS_MAX}; remove those that do not matter"
                ),
            });
        }
        Ok(Self {
            file,
            used: vec![Cell::new(false); header.names.len()],
            names: header.names,
            separator: header.separator,
            records,
            fields: Fields::default(),
        })
    }

    /// The column with this name.
    ///
    /// # Errors
    /// Fails if the header lacks the column or has it twice.
    pub fn column(&self, name: &str) -> Result<Column, ReadError> {
        let column = |index: usize| {
            self.used[index].set(true);
            Column {
                index,
                name: self.names[index].clone(),
            }
        };
        if let Some(index) = self.names.iter().position(|own| own == name) {
            return Ok(column(index));
        }
        let wanted = header::key(name);
        let alike: Vec<usize> = self
            .names
            .iter()
            .enumerate()
            .filter(|(_, own)| header::key(own) == wanted)
            .map(|(index, _)| index)
            .collect();
        match alike[..] {
            [index] => Ok(column(index)),
            [] => Err(ReadError::MissingColumn {
                file: self.file.clone(),
                column: name.to_owned(),
            }),
            [first, second, ..] => Err(self.file_error(format!(
                "the columns {:?} and {:?} have the same name; rename one",
                self.names[first], self.names[second]
            ))),
        }
    }

    pub fn columns(&self) -> Vec<Column> {
        self.names
            .iter()
            .cloned()
            .enumerate()
            .map(|(index, name)| Column { index, name })
            .collect()
    }

    /// The next row, or `None` at the end of the file.
    ///
    /// # Errors
    /// Fails if the file cannot be read any further, or with [`ReadError::Row`] if only this row
    /// cannot be read.
    pub fn next_row(&mut self) -> Result<Option<Row<'_>>, ReadError> {
        let step = self
            .records
            .next(self.separator, &mut self.fields)
            .map_err(|source| ReadError::Read {
                file: self.file.clone(),
                source,
            })?;
        let (line, problem) = match step {
            RecordResult::End => return Ok(None),
            RecordResult::Invalid { line, problem } => (line, problem.to_owned()),
            RecordResult::Record { line } => match self.fields.beyond(self.names.len()) {
                None => {
                    return Ok(Some(Row { rows: self, line }));
                }
                Some(count) => (
                    line,
                    format!(
                        "the row has {count} fields, but the header has {}; put quotation marks around text that contains a {}",
                        self.names.len(),
                        header::separator_name(self.separator)
                    ),
                ),
            },
        };
        Err(ReadError::Row {
            file: self.file.clone(),
            line,
            problem,
        })
    }

    /// The first line that is not valid UTF-8. The encoding of such lines is guessed.
    pub fn not_utf8(&self) -> Option<u64> {
        self.records.not_utf8()
    }

    pub fn file_error(&self, problem: impl Into<String>) -> ReadError {
        ReadError::Incomplete {
            file: self.file.clone(),
            problem: problem.into(),
        }
    }
}

#[derive(Clone, Copy)]
pub struct Row<'a> {
    rows: &'a Rows,
    line: u64,
}

impl<'a> Row<'a> {
    /// The text of a field, without spaces around it.
    pub fn text(&self, column: &Column) -> &'a str {
        self.rows.fields.get(column.index)
    }

    pub fn line(&self) -> u64 {
        self.line
    }

    /// Parses a field. `expected` describes a valid value for the error message.
    ///
    /// # Errors
    /// Fails if the field cannot be parsed.
    pub fn get<T: FromStr>(&self, column: &Column, expected: &str) -> Result<T, ReadError> {
        let text = self.text(column);
        let value = text.parse().ok().or_else(|| {
            // Programs that separate fields with semicolons also write decimal commas (1,5 instead
            // of 1.5).
            let has_commas = self.rows.separator == b';';
            has_commas.then(|| with_point(text).parse().ok()).flatten()
        });
        value.ok_or_else(|| self.field_error(column, expected))
    }

    /// Like [`Row::get`], but returns `None` for an empty field.
    ///
    /// # Errors
    /// Fails if the field is not empty and cannot be parsed.
    pub fn get_or_empty<T: FromStr>(
        &self,
        column: &Column,
        expected: &str,
    ) -> Result<Option<T>, ReadError> {
        if self.text(column).is_empty() {
            Ok(None)
        } else {
            self.get(column, expected).map(Some)
        }
    }

    /// Parses a latitude and a longitude in degrees. A decimal comma is accepted.
    ///
    /// # Errors
    /// Fails if a field is not a number or out of range.
    pub fn point(&self, lat: &Column, lon: &Column) -> Result<hexcab_types::Point, ReadError> {
        let degrees = |column, expected: &str| {
            let number = with_point(self.text(column)).parse::<f64>();
            number.map_err(|_| self.field_error(column, expected))
        };
        let lat_degrees = degrees(lat, "a latitude in degrees")?;
        let lon_degrees = degrees(lon, "a longitude in degrees")?;
        hexcab_types::Point::from_degrees(lat_degrees, lon_degrees).map_err(|error| {
            let column = if matches!(error, hexcab_types::PlaceError::Longitude(_)) {
                lon
            } else {
                lat
            };
            self.field_error(column, &error.to_string())
        })
    }

    pub fn field_error(&self, column: &Column, expected: &str) -> ReadError {
        ReadError::Field {
            file: self.rows.file.clone(),
            line: self.line,
            field: column.name.clone(),
            given: self.text(column).to_owned(),
            expected: expected.to_owned(),
        }
    }
}

/// The number with a decimal point and an ASCII minus sign.
fn with_point(text: &str) -> Cow<'_, str> {
    if text.bytes().all(|byte| byte.is_ascii() && byte != b',') {
        return Cow::Borrowed(text);
    }
    Cow::Owned(text.replace(',', ".").replace('\u{2212}', "-"))
}

impl Column {
    pub fn name(&self) -> &str {
        &self.name
    }
}

#[cfg(test)]
mod tests;
