//! Reads a file from the bank, whatever its name is: camt, CSV, or a ZIP archive of such files.
//!
//! Invariant: each file is read whole or refused. A refused file of an archive does not keep the
//! others from being read.

use std::io::{Cursor, Read as _};

use hexcab_text::plain;
use zip::ZipArchive;

use crate::camt::{self, Entry, FILE_BYTES_MAX};

mod amount;
pub mod csv;
mod currency;
mod direction;
pub(crate) mod encoding;
#[cfg(test)]
mod tests;

/// A year of daily statements fits.
const ARCHIVE_FILES_MAX: usize = 1_000;
const UNPACKED_BYTES_MAX: usize = 30_000_000;

/// The beginnings of other formats that banks export.
const OTHER_FORMATS: [(&str, &str); 6] = [
    ("OFXHEADER", "OFX"),
    ("<", "XML of another kind, such as OFX"),
    (":20:", "MT940"),
    (":940:", "MT940"),
    ("{1:", "MT940"),
    ("!Type:", "QIF"),
];

/// One line of a statement.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Booking {
    /// The kind of file. Within one kind, the same payment always has the same key. Sources are
    /// stored, so their names must not change.
    pub source: String,
    pub total: Entry,
    /// The payments of a batch, if the file lists them.
    pub parts: Vec<Entry>,
}

impl Booking {
    pub fn payments(&self) -> &[Entry] {
        if self.parts.is_empty() {
            std::slice::from_ref(&self.total)
        } else {
            &self.parts
        }
    }
}

#[derive(Debug, Default)]
pub struct Upload {
    /// The bookings of each file that was read.
    pub statements: Vec<Vec<Booking>>,
    /// The other files of an archive, each with the reason.
    pub skipped: Vec<String>,
}

/// The rows of an upload that gave no booking.
#[derive(Debug, Default)]
pub struct OtherRows {
    /// Debits whose amount is in a column of its own.
    pub debits: usize,
    /// The rest, each with its place and the reason.
    pub skipped: Vec<String>,
}

#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    #[error(transparent)]
    Camt(#[from] camt::ReadError),
    #[error("{0}; the formats that can be read are camt.052, camt.053, camt.054 and CSV")]
    Table(#[from] hexcab_table::ReadError),
    #[error("the file is {0}; choose camt.052, camt.053, camt.054 or CSV in the bank's export")]
    OtherFormat(&'static str),
    #[error(
        "the file is not camt, and the meaning of its columns is unknown; import it in the console, which asks for them once"
    )]
    UnknownColumns,
    #[error("the ZIP archive cannot be unpacked; unpack it yourself, and import the files in it")]
    Archive,
    #[error(
        "the ZIP archive has more than {ARCHIVE_FILES_MAX} files or {UNPACKED_BYTES_MAX} bytes; export a shorter period"
    )]
    LargeArchive,
    #[error("the ZIP archive has no statement that can be read{}", .0.iter().map(|file| format!("; {file}")).collect::<String>())]
    NoStatement(Vec<String>),
}

/// Reads an uploaded file, and returns the rows that gave no booking, too. A CSV file needs one of
/// `layouts`.
///
/// # Errors
/// If the file, or each file of an archive, cannot be read.
pub fn read(file: &[u8], layouts: &[csv::Layout]) -> Result<(Upload, OtherRows), ReadError> {
    if is_archive(file) {
        return read_archive(file, layouts);
    }
    let mut others = OtherRows::default();
    let statements = vec![read_statement(file, layouts, &mut others)?];
    Ok((
        Upload {
            statements,
            skipped: Vec::new(),
        },
        others,
    ))
}

/// Whether the file is to be read as CSV.
pub fn is_table(file: &[u8]) -> bool {
    !is_archive(file) && !is_camt(file) && other_format(file).is_none()
}

fn is_archive(file: &[u8]) -> bool {
    file.starts_with(b"PK\x03\x04")
}

fn is_camt(file: &[u8]) -> bool {
    const ROOT: &[u8] = b"BkToCstmr";
    file.windows(ROOT.len()).any(|window| window == ROOT)
}

fn other_format(file: &[u8]) -> Option<&'static str> {
    let text = file
        .strip_prefix(b"\xef\xbb\xbf")
        .unwrap_or(file)
        .trim_ascii_start();
    let (_, format) = OTHER_FORMATS
        .iter()
        .find(|(start, _)| text.starts_with(start.as_bytes()))?;
    Some(format)
}

fn read_statement(
    file: &[u8],
    layouts: &[csv::Layout],
    others: &mut OtherRows,
) -> Result<Vec<Booking>, ReadError> {
    if file.len() > FILE_BYTES_MAX || is_camt(file) {
        return Ok(camt::read(file, &mut others.skipped)?);
    }
    match other_format(file) {
        Some(format) => Err(ReadError::OtherFormat(format)),
        None => csv::read(file, layouts, others),
    }
}

fn read_archive(file: &[u8], layouts: &[csv::Layout]) -> Result<(Upload, OtherRows), ReadError> {
    let mut archive = ZipArchive::new(Cursor::new(file)).map_err(|_| ReadError::Archive)?;
    if archive.index_for_name("[Content_Types].xml").is_some() {
        return Err(ReadError::OtherFormat("an Excel workbook"));
    }
    if archive.len() > ARCHIVE_FILES_MAX {
        return Err(ReadError::LargeArchive);
    }
    let mut upload = Upload::default();
    let mut others = OtherRows::default();
    let mut unpacked_bytes = 0;
    for index in 0..archive.len() {
        let member = archive.by_index(index).map_err(|_| ReadError::Archive)?;
        let name = member.name().map_err(|_| ReadError::Archive)?;
        let name = camt::limited(&plain(&name));
        // macOS adds a file with attributes for each file.
        if member.is_dir() || name.starts_with("__MACOSX/") {
            continue;
        }
        // The size in the archive's directory can be wrong.
        let mut content = Vec::new();
        member
            .take(FILE_BYTES_MAX as u64 + 1)
            .read_to_end(&mut content)
            .map_err(|_| ReadError::Archive)?;
        unpacked_bytes += content.len();
        if unpacked_bytes > UNPACKED_BYTES_MAX {
            return Err(ReadError::LargeArchive);
        }
        let mut rows = OtherRows::default();
        match read_statement(&content, layouts, &mut rows) {
            Ok(bookings) => {
                upload.statements.push(bookings);
                others.debits += rows.debits;
                others
                    .skipped
                    .extend(rows.skipped.iter().map(|row| format!("{name}, {row}")));
            }
            Err(error) => upload.skipped.push(format!("{name}: {error}")),
        }
    }
    if upload.statements.is_empty() {
        upload.skipped.truncate(3);
        return Err(ReadError::NoStatement(upload.skipped));
    }
    Ok((upload, others))
}
