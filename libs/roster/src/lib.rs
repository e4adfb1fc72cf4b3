//! Reads a fleet's drivers from a table, one driver on each line. `hexcab drivers import` and the
//! console both use it.
//!
//! A line that cannot be read is reported with its cause, and the others are read. Plates and
//! names are checked by the identity service, which also knows who was imported before.
//!
//! Documents have two columns each: `insurance_number` and `insurance_expires`. The part before is
//! the kind.

use std::collections::HashMap;

use chrono::NaiveDate;
use hexcab_phone::Phone;
use hexcab_table::{ReadError, Rows, times::DateOrder};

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
pub struct Roster {
    pub drivers: Vec<DriverLine>,
    /// The lines that cannot be read, up to [`Limits::problems`].
    pub problems: Vec<ReadError>,
    /// The number of all lines that cannot be read.
    pub problem_count: usize,
    pub unused_columns: Vec<String>,
    /// The first line that is not UTF-8. The encoding of such lines was guessed.
    pub not_utf8: Option<u64>,
}

/// The name in the user's file for one of hexcab's columns.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Renamed {
    pub ours: String,
    pub theirs: String,
}

/// What the user has said about the file.
#[derive(Debug, Clone, Default)]
pub struct Options {
    pub renamed: Vec<Renamed>,
    /// The order in dates such as 05/06/2027. Without it, the other dates of the file show it.
    pub dates: Option<DateOrder>,
    /// The country of phone numbers that have no country code, such as `AT`.
    pub country: Option<String>,
    /// Whether errors name the options of the command line as their remedy.
    pub is_command_line: bool,
    pub limits: Option<Limits>,
}

/// Bounds the memory that a file of somebody else can take.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// A file with more drivers is refused.
    pub drivers: usize,
    /// Further problems are only counted.
    pub problems: usize,
}

/// The names of the columns that are not about a document.
pub fn column_names() -> [&'static str; ALL.len()] {
    ALL.map(|names| names[0])
}

/// Whether this is the name of a document's column, such as `insurance_expires`.
pub fn is_document_column(name: &str) -> bool {
    document_column(name).is_some()
}

/// Reads a file. `open` gets the names by which the header is found, and is called twice.
///
/// # Errors
/// If the file cannot be read, lacks a required column, has an unknown one that looks important,
/// does not show the order of its dates, or has too many drivers.
pub fn read(
    open: impl Fn(&[&str]) -> Result<Rows, ReadError>,
    options: &Options,
) -> Result<Roster, ReadError> {
    let mut names = ALL.concat();
    names.extend(options.renamed.iter().map(|column| column.theirs.as_str()));
    let mut rows = open(&names)?;
    let columns = Columns::find(&rows, options)?;
    let mut roster = Roster {
        unused_columns: rows.check_unused(&names, &columns.important())?,
        ..Roster::default()
    };
    let order = match options.dates {
        Some(order) => Some(order),
        None => date_order(open(&names)?, &columns, options)?,
    };
    let mut lines: HashMap<Phone, u64> = HashMap::new();
    let limits = options.limits.unwrap_or(Limits {
        drivers: usize::MAX,
        problems: usize::MAX,
    });
    loop {
        let read = match rows.next_row() {
            Ok(None) => break,
            Ok(Some(row)) => columns.driver(&row, order, options.country.as_deref(), &mut lines),
            Err(error @ ReadError::Row { .. }) => Err(error),
            Err(error) => return Err(error),
        };
        match read {
            Ok(_) if roster.drivers.len() == limits.drivers => {
                let problem = format!("has more than {} drivers; split it", limits.drivers);
                return Err(rows.file_error(problem));
            }
            Ok(driver) => roster.drivers.push(driver),
            Err(error) => {
                roster.problem_count += 1;
                if roster.problems.len() < limits.problems {
                    roster.problems.push(error);
                }
            }
        }
    }
    roster.not_utf8 = rows.not_utf8();
    Ok(roster)
}

/// `None` if no date needs an order.
fn date_order(
    mut rows: Rows,
    columns: &Columns,
    options: &Options,
) -> Result<Option<DateOrder>, ReadError> {
    let expiries: Vec<_> = columns
        .documents
        .iter()
        .filter_map(|document| document.expires.clone())
        .collect();
    let remedy = |order: DateOrder| {
        let option = if options.is_command_line {
            "--dates"
        } else {
            "the date order"
        };
        format!("{option} {}", order.name())
    };
    rows.date_orders(&expiries)?
        .map(|orders| orders.single(remedy))
        .transpose()
        .map_err(|problem| rows.file_error(problem))
}
