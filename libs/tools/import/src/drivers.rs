//! The file and the options of `hexcab drivers import`. [`hexcab_roster`] reads the lines.

use std::path::Path;

pub use hexcab_roster::DriverLine;
use hexcab_roster::{Options, Renamed};
use hexcab_table::{ReadError, Rows};

use crate::recording::{ColumnName, DateOrder};

#[derive(Debug, Default)]
pub struct DriverFile {
    pub drivers: Vec<DriverLine>,
    /// The lines that cannot be read. Each text has the file, the line, the cause and what is
    /// expected.
    pub problems: Vec<String>,
    pub unused_columns: Vec<String>,
}

/// Parses the name of a column that is called differently in the user's file, such as
/// `phone=Telefon` or `insurance_expires=Versichert bis`.
///
/// # Errors
/// If the text is not `NAME=COLUMN` with a known name.
pub fn column_name(text: &str) -> Result<ColumnName, String> {
    let name = ColumnName::parse(text)?;
    let known = hexcab_roster::column_names();
    let is_known =
        known.contains(&name.ours.as_str()) || hexcab_roster::is_document_column(&name.ours);
    if is_known {
        return Ok(name);
    }
    let known = known.join(", ");
    Err(format!(
        "{text:?} is not NAME=COLUMN: NAME must be one of {known}, or that of a document such as insurance_number or \
         insurance_expires"
    ))
}

/// What the user has said about the file.
#[derive(Debug, Clone, Default)]
pub struct ReadOptions {
    /// Columns whose names in the file are not among the known ones ([`column_name`]).
    pub columns: Vec<ColumnName>,
    /// The order in dates such as 05/06/2027. Without it, the other dates of the file show it.
    pub dates: Option<DateOrder>,
    /// Whether lines that are not UTF-8 are read. Riders see the names, so their encoding is not
    /// guessed by default.
    pub windows_1252: bool,
    /// The country of phone numbers that have no country code, such as `AT`.
    pub country: Option<String>,
}

/// Reads a file.
///
/// # Errors
/// If the file cannot be read, lacks a required column, or does not show its encoding or the order
/// of its dates.
pub fn read(path: &Path, options: &ReadOptions) -> Result<DriverFile, ReadError> {
    let renamed = options.columns.iter().map(|column| Renamed {
        ours: column.ours.clone(),
        theirs: column.theirs.clone(),
    });
    let roster = hexcab_roster::read(
        |names| Rows::open(path, names),
        &Options {
            renamed: renamed.collect(),
            dates: options.dates,
            country: options.country.clone(),
            is_command_line: true,
            limits: None,
        },
    )?;
    match roster.not_utf8 {
        Some(line) if !options.windows_1252 => Err(ReadError::Incomplete {
            file: path.display().to_string(),
            problem: format!(
                "line {line} is not UTF-8, so names could be read wrongly; save the file as \"CSV UTF-8\", or use --windows-1252 if \
                 it was saved on Windows in Western Europe or America"
            ),
        }),
        Some(_) | None => Ok(DriverFile {
            drivers: roster.drivers,
            problems: roster.problems.iter().map(ToString::to_string).collect(),
            unused_columns: roster.unused_columns,
        }),
    }
}
