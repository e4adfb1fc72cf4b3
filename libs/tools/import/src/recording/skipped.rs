//! Counts the rows that cannot be used and keeps the first errors. The import stops if most rows of
//! a file cannot be used.

use std::collections::BTreeMap;

use hexcab_table::{ReadError, Row, Rows};

const ERRORS_KEPT: usize = 5;

/// The number of rows after which the share of skipped rows is checked.
const CHECKED_AFTER: u64 = 1_000;

/// Rides or shifts that cannot be imported.
#[derive(Debug, thiserror::Error)]
pub enum RecordingError {
    /// The file cannot be read.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// A column does not exist under any accepted name.
    #[error("{file}: the header has no column {wanted}; its columns are {there}; {remedy}")]
    MissingColumn {
        file: String,
        /// The accepted names.
        wanted: String,
        /// The columns of the file.
        there: String,
        /// What to do.
        remedy: &'static str,
    },
    /// Most rows have impossible values.
    #[error("{file}: {problem}")]
    Implausible {
        file: String,
        /// The problem, and what to do.
        problem: String,
    },
    /// Most rows cannot be read.
    #[error(
        "{file}: {skipped} of {read} rows cannot be read, so the file was not imported; the first error is {first}"
    )]
    MostlyInvalid {
        file: String,
        read: u64,
        /// The number of rows that cannot be used.
        skipped: u64,
        /// The error of the first such row.
        first: String,
    },
    /// The file has a header but no rows.
    #[error("{file} has no rows after the header")]
    Empty { file: String },
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SkippedRows {
    /// The number of rows in the file.
    pub read: u64,
    pub skipped: u64,
    /// The number of skipped rows by field. Rows with a wrong number of fields are counted under
    /// "the row".
    pub by_field: BTreeMap<String, u64>,
    /// The errors of the first skipped rows.
    pub first: Vec<String>,
}

impl SkippedRows {
    /// Reads the rows of a file that can be used, and counts the others.
    ///
    /// # Errors
    /// Fails if the file cannot be read to its end, or if more than half of its rows cannot be
    /// used.
    pub(super) fn read_rows<T>(
        csv: &mut Rows,
        file: &str,
        mut parse: impl FnMut(&Row<'_>) -> Result<T, ReadError>,
    ) -> Result<(Vec<T>, Self), RecordingError> {
        let mut kept = Vec::new();
        let mut skipped = Self::default();
        loop {
            let parsed = match csv.next_row() {
                Ok(None) => break,
                Ok(Some(row)) => parse(&row),
                Err(error) => Err(error),
            };
            skipped.read += 1;
            match parsed {
                Ok(row) => kept.push(row),
                Err(error) => skipped.add(error)?,
            }
            skipped.check(file, false)?;
        }
        skipped.check(file, true)?;
        Ok((kept, skipped))
    }

    /// Counts a row that cannot be read.
    ///
    /// # Errors
    /// Fails if the error affects the whole file.
    fn add(&mut self, error: ReadError) -> Result<(), ReadError> {
        let field = match &error {
            ReadError::Field { field, .. } => field.clone(),
            ReadError::Row { .. } => "the row".to_owned(),
            ReadError::Read { .. }
            | ReadError::Open { .. }
            | ReadError::Kind { .. }
            | ReadError::MissingColumn { .. }
            | ReadError::Incomplete { .. } => return Err(error),
        };
        self.leave_out(&field, error.to_string());
        Ok(())
    }

    /// Counts a skipped row. `why` is the field or the problem.
    pub(super) fn leave_out(&mut self, why: &str, message: String) {
        self.skipped += 1;
        *self.by_field.entry(why.to_owned()).or_default() += 1;
        if self.first.len() < ERRORS_KEPT {
            self.first.push(message);
        }
    }

    /// Fails if more than half of the rows so far were skipped.
    fn check(&self, file: &str, at_end: bool) -> Result<(), RecordingError> {
        if at_end && self.read == 0 {
            let file = file.to_owned();
            return Err(RecordingError::Empty { file });
        }
        if (at_end || self.read >= CHECKED_AFTER) && self.skipped * 2 > self.read {
            return Err(RecordingError::MostlyInvalid {
                file: file.to_owned(),
                read: self.read,
                skipped: self.skipped,
                first: self.first.first().cloned().unwrap_or_default(),
            });
        }
        Ok(())
    }
}
