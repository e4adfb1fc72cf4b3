//! Opens a file as text. It decompresses gzip and decodes UTF-16. If the file has another format,
//! the error says what to do. The file name is ignored, because file extensions are often wrong.

use std::{
    fs::File,
    io::{Cursor, Read},
    path::Path,
};

use encoding_rs_io::DecodeReaderBytesBuilder;
use flate2::read::MultiGzDecoder;

use super::ReadError;

/// Text, or bytes that will be decoded to text.
pub(super) type Text = Box<dyn Read + Send>;

/// The number of bytes that are used to detect the format.
const HEAD_BYTES: u64 = 4_096;

const GZIP: &[u8] = &[0x1f, 0x8b];

/// Formats that are often mistaken for CSV, by their first bytes, with what to do.
const OTHER_FORMATS: [(&[u8], &str); 17] = [
    (GZIP, "it is compressed with gzip; unpack it"),
    (
        b"\xd0\xcf\x11\xe0",
        "it is an Excel workbook; in Excel, save the sheet as \"CSV UTF-8\"",
    ),
    (
        b"PAR1",
        "it is a Parquet file; convert it, for example with DuckDB: COPY 'rides.parquet' TO 'rides.csv'",
    ),
    (
        b"SQLite format 3",
        "it is an SQLite database; export the table as CSV",
    ),
    (
        b"%PDF",
        "it is a PDF; export the table as CSV where it was made",
    ),
    (
        b"BZh",
        "it is compressed with bzip2; unpack it with `bunzip2 --keep`",
    ),
    (
        b"\x28\xb5\x2f\xfd",
        "it is compressed with zstd; unpack it with `unzstd`",
    ),
    (
        b"\xfd7zXZ",
        "it is compressed with xz; unpack it with `unxz --keep`",
    ),
    (b"7z\xbc\xaf", "it is a 7z archive; unpack it"),
    (b"Rar!", "it is a RAR archive; unpack it"),
    (
        b"{\\rtf",
        "it is a word processor document; save it as plain text",
    ),
    (b"{", "it is JSON; convert it to CSV"),
    (b"[{", "it is JSON; convert it to CSV"),
    (b"[[", "it is JSON; convert it to CSV"),
    (
        b"<!doctype",
        "it is a web page; the download returned a web page instead of the file",
    ),
    (
        b"<html",
        "it is a web page; the download returned a web page instead of the file",
    ),
    (b"<?xml", "it is XML; save it as CSV where it was made"),
];

pub(super) fn open(path: &Path) -> Result<Text, ReadError> {
    let name = path.display().to_string();
    let file = File::open(path).map_err(|source| ReadError::Open {
        file: name.clone(),
        source,
    })?;
    unpack(&name, file)
}

pub(super) fn unpack(name: &str, file: impl Read + Send + 'static) -> Result<Text, ReadError> {
    let (head, bytes) = peek(name, file)?;
    if head.starts_with(GZIP) {
        decode(name, MultiGzDecoder::new(bytes))
    } else {
        decode(name, bytes)
    }
}

/// Removes a byte order mark, and decodes the UTF-16 that it announces. Other bytes are passed on
/// unchanged, so that a line that is not valid UTF-8 can be reported with its number.
pub(super) fn decode(name: &str, bytes: impl Read + Send + 'static) -> Result<Text, ReadError> {
    let decoder = DecodeReaderBytesBuilder::new()
        .utf8_passthru(true)
        .strip_bom(true)
        .build(bytes);
    let (head, text) = peek(name, decoder)?;
    match detect_other_format(&head) {
        None => Ok(text),
        Some(problem) => Err(ReadError::Kind {
            file: name.to_owned(),
            problem: problem.to_owned(),
        }),
    }
}

/// The first bytes, and a reader for the complete content.
fn peek(name: &str, mut bytes: impl Read + Send + 'static) -> Result<(Vec<u8>, Text), ReadError> {
    let mut head = Vec::new();
    let read = bytes.by_ref().take(HEAD_BYTES).read_to_end(&mut head);
    read.map_err(|source| ReadError::Read {
        file: name.to_owned(),
        source,
    })?;
    let whole = Cursor::new(head.clone()).chain(bytes);
    Ok((head, Box::new(whole)))
}

/// The detected format with what to do, if the file is not text.
fn detect_other_format(head: &[u8]) -> Option<&'static str> {
    let has = |part: &[u8]| head.windows(part.len()).any(|window| window == part);
    if head.starts_with(b"PK\x03\x04") {
        return Some(if has(b"[Content_Types].xml") || has(b"xl/") {
            "it is an Excel workbook; in Excel, save the sheet as \"CSV UTF-8\""
        } else if has(b"opendocument.spreadsheet") {
            "it is a spreadsheet of LibreOffice; save the sheet as \"Text CSV\""
        } else {
            "it is a zip archive; unpack it"
        });
    }
    let text = head.trim_ascii_start();
    let begins = |with: &[u8]| {
        let own = text.get(..with.len());
        own.is_some_and(|own| own.eq_ignore_ascii_case(with))
    };
    let found = OTHER_FORMATS.iter().find(|(first, _)| begins(first));
    let has_zero = head.iter().take(2).any(|byte| *byte == 0);
    found.map(|(_, problem)| *problem).or(has_zero
        .then_some("it is binary, or UTF-16 without a byte order mark; save it as \"CSV UTF-8\""))
}
