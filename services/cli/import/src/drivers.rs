//! Reads a fleet's drivers from a CSV file, one driver on each line (`hexcab drivers import`).
//!
//! A line that cannot be read is reported with its cause, and the others are read. Plates and
//! names are checked by the service identity, which also knows who was imported before.
//!
//! Documents have two columns each: `insurance_number` and `insurance_expires`. The part before is
//! the kind.

use std::{collections::HashMap, path::Path};

use chrono::NaiveDate;
use hexcab_phone::Phone;
use hexcab_road::{ReadError, rows::Rows};

use crate::recording::{ColumnName, DateOrder};
use fields::date_order;
use header::{ALL, Columns, document_column};

mod fields;
mod header;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DriverLine {
    pub line: u64,
    /// The phone number with its country code, such as `+14155550100`.
    pub phone: String,
    pub first_name: String,
    /// The last name, or an empty text.
    pub last_name: String,
    /// The vehicle, if the line has one.
    pub vehicle: Option<VehicleFields>,
    pub documents: Vec<DocumentFields>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VehicleFields {
    pub plate: String,
    pub make: String,
    pub model: String,
    pub colour: String,
    pub seats: i32,
    /// The products that it can serve. An empty list means the default.
    pub products: Vec<String>,
    pub wheelchair_access: bool,
    /// What else the vehicle offers, such as `child_seat`.
    pub features: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DocumentFields {
    /// The kind, such as `insurance`.
    pub kind: String,
    pub number: String,
    /// The last valid day, if the document expires.
    pub expires_on: Option<NaiveDate>,
}

#[derive(Debug, Default)]
pub struct DriverFile {
    pub drivers: Vec<DriverLine>,
    /// The lines that cannot be read. Each text has the file, the line, the cause and what is
    /// expected.
    pub problems: Vec<String>,
}

/// Parses the name of a column that is called differently in the user's file, such as
/// `phone=Telefon` or `insurance_expires=Versichert bis`.
///
/// # Errors
/// If the text is not `NAME=COLUMN` with a known name.
pub fn column_name(text: &str) -> Result<ColumnName, String> {
    let name = ColumnName::parse(text)?;
    let known = ALL.map(|names| names[0]);
    let is_known = known.contains(&name.ours.as_str()) || document_column(&name.ours).is_some();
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
    /// Whether lines that are not UTF-8 are in Windows-1252. Riders see the names, so this is never
    /// guessed.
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
    let renamed = &options.columns;
    let open = || {
        let names = ALL.iter().flat_map(|names| names.iter().copied());
        let renamed = renamed.iter().map(|column| column.theirs.as_str());
        Rows::open_with(path, &names.chain(renamed).collect::<Vec<_>>())
    };
    let mut rows = open()?;
    let columns = Columns::find(&rows, renamed)?;
    let order = match options.dates {
        Some(order) => Some(order),
        None => date_order(open()?, &columns)?,
    };
    let mut file = DriverFile::default();
    let mut lines: HashMap<Phone, u64> = HashMap::new();
    loop {
        let read = match rows.next_row() {
            Ok(None) => break,
            Ok(Some(row)) => columns.driver(&row, order, options.country.as_deref(), &mut lines),
            Err(error @ ReadError::Row { .. }) => Err(error),
            Err(error) => return Err(error),
        };
        match read {
            Ok(driver) => file.drivers.push(driver),
            Err(error) => file.problems.push(error.to_string()),
        }
    }
    match rows.not_utf8() {
        Some(line) if !options.windows_1252 => Err(rows.file_error(format!(
            "line {line} is not UTF-8, so names could be read wrongly; save the file as \"CSV UTF-8\", or use --windows-1252 if \
             it was saved on Windows in Western Europe or America"
        ))),
        Some(_) | None => Ok(file),
    }
}
