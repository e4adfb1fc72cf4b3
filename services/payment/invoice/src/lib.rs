//! Invoices and credit notes, their files, and the files in which banks report payments. No I/O, no
//! clock and no randomness: the same document always gives the same bytes.
//!
//! - `document` has what is stored, and `vat` its arithmetic.
//! - `sheet` has what a person reads, in the words of `locale`. `page` and `pdf` lay it out.
//! - `table` writes CSV, and `ubl` the electronic invoice.
//! - [`bank`] reads the files of banks: [`camt`], CSV, and ZIP archives of them.
//! - `spelling` writes names in the letters that a format has.

pub mod bank;
pub mod camt;
mod document;
mod file;
mod locale;
mod page;
mod pdf;
#[cfg(test)]
mod samples;
mod sheet;
mod spelling;
mod table;
mod ubl;
mod vat;

pub use document::{
    BankAccount, CostCentre, Document, DocumentError, Field, Header, Item, ItemKind, Kind,
    Language, Line, Party, Period, RateTotal, Ride,
};
pub use file::{File, Format, file, formats};
pub use page::{Download, PageOptions, page};
pub use pdf::printed;
pub use spelling::{in_windows_1252, windows_1252_byte};
pub use ubl::FileError;
