//! The options `--columns` and `--dates`, which say how to read the user's files.

use std::{path::Path, str::FromStr};

use hexcab_table::{ReadError, Rows, times::DateOrder};

use super::columns;

/// What the user has said about the files.
#[derive(Debug, Clone, Default)]
pub struct Reading {
    /// Columns whose names in the file are not among the known ones.
    pub columns: Vec<ColumnName>,
    /// The order in dates such as 05/06/2024. With `None`, the other dates of the file show it.
    pub dates: Option<DateOrder>,
}

/// The name of a column in the user's file for one of hexcab's columns, such as
/// `pickup_time=tpep_pickup_datetime`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ColumnName {
    /// The name in docs/operate/cities.md.
    pub ours: String,
    /// The name in the file.
    pub theirs: String,
}

impl FromStr for ColumnName {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let known = columns::own_names();
        let name = Self::parse(text)?;
        if !known.contains(&name.ours.as_str()) {
            let known = known.join(", ");
            return Err(format!(
                "{text:?} is not NAME=COLUMN: NAME must be one of {known}"
            ));
        }
        Ok(name)
    }
}

impl ColumnName {
    /// Parses `NAME=COLUMN` with any name.
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let (ours, theirs) = text
            .split_once('=')
            .ok_or_else(|| format!("{text:?} is not NAME=COLUMN: there is no ="))?;
        Ok(Self {
            ours: ours.trim().to_owned(),
            theirs: theirs.trim().to_owned(),
        })
    }
}

impl Reading {
    /// Opens a file with rides or shifts.
    pub(super) fn open(&self, path: &Path) -> Result<Rows, ReadError> {
        let mut names: Vec<&str> = columns::all_names();
        names.extend(self.columns.iter().map(|column| column.theirs.as_str()));
        Rows::open(path, &names)
    }
}
