//! Finds the header row and the field separator. Spreadsheets also write semicolons or tabs, and
//! reports have a title above the table.

use std::{
    collections::HashSet,
    io::{self, Cursor},
};

use super::records::{Fields, RecordResult, Records};

const SEPARATORS: [(u8, &str); 4] = [
    (b',', "comma"),
    (b';', "semicolon"),
    (b'\t', "tab"),
    (b'|', "vertical bar"),
];

/// The header must be among this number of rows.
const ROWS_ABOVE_MAX: usize = 30;

/// The first line of files that tell Excel which separator they use.
const HINT: &[u8] = b"sep=";

/// The column names and the separator.
pub(super) struct Header {
    pub names: Vec<String>,
    pub separator: u8,
}

struct Candidate {
    line: u64,
    separator: u8,
    /// The number of fields with a known name, or of all fields if no names are known.
    score: usize,
}

/// Reads up to the header: the row among the first ones that has the most known names. Returns
/// `None` if the file has no rows.
pub(super) fn take(records: &mut Records, known: &[&str]) -> io::Result<Option<Header>> {
    let known: HashSet<String> = known.iter().map(|name| key(name)).collect();
    let head = records.head().to_vec();
    let by_name = |fields: &Fields| {
        let keys: HashSet<String> = fields.iter().map(key).collect();
        keys.intersection(&known).count()
    };
    let mut found = best(&head, ROWS_ABOVE_MAX, &by_name)?;
    if found.is_none() {
        let hinted = head.starts_with(HINT);
        let rows = if hinted { 2 } else { 1 };
        let by_count = |fields: &Fields| match fields.get(0) {
            "sep=" => 0,
            _ => fields.iter().count(),
        };
        found = best(&head, rows, &by_count)?;
    }
    let Some(Candidate {
        line, separator, ..
    }) = found
    else {
        return Ok(None);
    };
    let mut fields = Fields::default();
    loop {
        match records.next(separator, &mut fields)? {
            RecordResult::Record { line: own } if own == line => {
                let names = fields.iter().map(str::to_owned).collect();
                return Ok(Some(Header { names, separator }));
            }
            RecordResult::Record { .. } | RecordResult::Invalid { .. } => (),
            RecordResult::End => return Ok(None),
        }
    }
}

/// The row and separator with the highest `score`. If several are equal, the first one.
fn best(
    head: &[u8],
    rows: usize,
    score: &dyn Fn(&Fields) -> usize,
) -> io::Result<Option<Candidate>> {
    let mut best: Option<Candidate> = None;
    let mut fields = Fields::default();
    for (separator, _) in SEPARATORS {
        let mut records = Records::new(Box::new(Cursor::new(head.to_vec())))?;
        for _ in 0..rows {
            let line = match records.next(separator, &mut fields)? {
                RecordResult::Record { line } => line,
                RecordResult::Invalid { .. } => continue,
                RecordResult::End => break,
            };
            let score = score(&fields);
            if score > best.as_ref().map_or(0, |best| best.score) {
                best = Some(Candidate {
                    line,
                    separator,
                    score,
                });
            }
        }
    }
    Ok(best)
}

/// The part of a name that is compared: its letters and digits in lower case.
pub(super) fn key(name: &str) -> String {
    let letters = name.chars().filter(|letter| letter.is_alphanumeric());
    letters.flat_map(char::to_lowercase).collect()
}

pub(super) fn separator_name(separator: u8) -> &'static str {
    let found = SEPARATORS.iter().find(|(own, _)| *own == separator);
    found.map_or("separator", |(_, name)| name)
}
