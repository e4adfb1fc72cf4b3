//! Invoices and credit notes, their files, and the files in which banks report payments. No I/O, no
//! clock and no randomness: the same document always gives the same bytes.
//!
//! - `document` has what is stored, and `vat` its arithmetic.
//! - `sheet` has what a person reads, in the words of `locale`. `page` and `pdf` lay it out.
//! - `table` writes CSV, and `ubl` the electronic invoice.
//! - [`camt`] reads bank statements.

pub mod camt;
mod document;
mod file;
mod locale;
mod page;
mod pdf;
#[cfg(test)]
mod samples;
mod sheet;
mod table;
mod text;
mod ubl;
mod vat;

pub use document::{
    BankAccount, CostCentre, Document, DocumentError, Field, Header, Item, ItemKind, Kind,
    Language, Line, Party, Period, RateTotal, Ride,
};
pub use file::{File, Format, file, formats};
pub use page::{Download, PageOptions, page};
pub use text::spreadsheet_text;
pub use ubl::FileError;
