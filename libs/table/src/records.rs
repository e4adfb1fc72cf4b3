//! Splits text into records and fields as described in RFC 4180.
//!
//! The `csv` crate is not used here. If a quotation mark is never closed, it reads to the end of
//! the file, and it loads lines of any length into memory. Here a damaged line costs only its own
//! row. The error names that row, and reading continues with the next line.

use std::io::{self, Read as _};

use super::{encoding::decode, source::Text};

/// The maximum length of a record in bytes. A longer one means that the file is damaged.
const RECORD_MAX: usize = 1 << 20;

/// The maximum number of lines in one record. Longer notes are not expected.
const LINES_MAX: u64 = 100;

const BUFFER_BYTES: usize = 1 << 16;

/// The fields of a record, without spaces around them.
#[derive(Debug, Default)]
pub(super) struct Fields {
    text: String,
    ends: Vec<usize>,
    was_not_utf8: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum RecordResult {
    /// A valid record. Its fields are in [`Fields`].
    Record {
        line: u64,
    },
    /// An invalid record. Reading can continue after it.
    Invalid {
        line: u64,
        problem: &'static str,
    },
    End,
}

pub(super) struct Records {
    input: Text,
    buffer: Vec<u8>,
    /// The part `buffer[start..end]` is read but not parsed yet.
    start: usize,
    end: usize,
    at_end: bool,
    /// The last character of a line. It is `\r` in files of old Macs.
    line_end: u8,
    /// The number of the line at `start`.
    line: u64,
    not_utf8: Option<u64>,
}

/// The state of the quotation marks in a record.
enum Quotes {
    Closed,
    /// A quotation mark is still open at the end of the text.
    Open,
    /// There is text after a closing quotation mark.
    Followed,
}

impl Records {
    pub(super) fn new(input: Text) -> io::Result<Self> {
        let mut records = Self {
            input,
            buffer: vec![0; BUFFER_BYTES],
            start: 0,
            end: 0,
            at_end: false,
            line_end: b'\n',
            line: 1,
            not_utf8: None,
        };
        while records.end < BUFFER_BYTES && records.fill()? {}
        let head = &records.buffer[..records.end];
        if !head.contains(&b'\n') && head.contains(&b'\r') {
            records.line_end = b'\r';
        }
        Ok(records)
    }

    /// The beginning of the text. It must be called before any record is read.
    pub(super) fn head(&self) -> &[u8] {
        &self.buffer[..self.end]
    }

    /// The first line that is not valid UTF-8.
    pub(super) fn not_utf8(&self) -> Option<u64> {
        self.not_utf8
    }

    /// Reads the next record that is not empty.
    pub(super) fn next(&mut self, separator: u8, fields: &mut Fields) -> io::Result<RecordResult> {
        loop {
            let step = self.next_or_empty(separator, fields)?;
            if !matches!(step, RecordResult::Record { .. }) || !fields.are_empty() {
                return Ok(step);
            }
        }
    }

    fn next_or_empty(&mut self, separator: u8, fields: &mut Fields) -> io::Result<RecordResult> {
        let line = self.line;
        // The ends of the first line and of the last line that was examined.
        let mut first = 0;
        let mut until = 0;
        for lines in 1..=LINES_MAX {
            let from = until;
            let Some(end) = self.end_of_line(from)? else {
                if lines > 1 {
                    break;
                }
                self.pass_line()?;
                let problem = "the line has more than a million characters";
                return Ok(RecordResult::Invalid { line, problem });
            };
            if end == 0 {
                return Ok(RecordResult::End);
            }
            if end == from {
                break;
            }
            until = end;
            if lines == 1 {
                first = end;
            }
            let record = &self.buffer[self.start..self.start + until];
            if lines > 1 && !record[from..].contains(&b'"') {
                continue;
            }
            match fields.split(record, separator) {
                Quotes::Closed => {
                    if fields.was_not_utf8 {
                        self.not_utf8.get_or_insert(line);
                    }
                    self.start += until;
                    self.line += lines;
                    return Ok(RecordResult::Record { line });
                }
                Quotes::Followed if lines == 1 => {
                    self.start += first;
                    self.line += 1;
                    let problem = "there is text after a closing quotation mark";
                    return Ok(RecordResult::Invalid { line, problem });
                }
                Quotes::Open => (),
                Quotes::Followed => break,
            }
        }
        self.start += first;
        self.line += 1;
        let problem = "a quotation mark is opened and never closed";
        Ok(RecordResult::Invalid { line, problem })
    }

    /// Skips a line without storing it.
    fn pass_line(&mut self) -> io::Result<()> {
        self.line += 1;
        loop {
            let window = &self.buffer[self.start..self.end];
            if let Some(end) = window.iter().position(|byte| *byte == self.line_end) {
                self.start += end + 1;
                return Ok(());
            }
            self.start = self.end;
            if !self.fill()? {
                return Ok(());
            }
        }
    }

    /// The end of the line that begins `from` bytes after `start`, including the line break. It
    /// equals `from` at the end of the file. Returns `None` if the line is too long.
    fn end_of_line(&mut self, from: usize) -> io::Result<Option<usize>> {
        let mut searched = from;
        loop {
            let window = &self.buffer[self.start..self.end];
            let found = window[searched..]
                .iter()
                .position(|byte| *byte == self.line_end);
            if let Some(end) = found {
                return Ok(Some(searched + end + 1));
            }
            searched = window.len();
            if searched > RECORD_MAX {
                return Ok(None);
            }
            if !self.fill()? {
                return Ok(Some(searched));
            }
        }
    }

    /// Reads more bytes. Returns false at the end.
    fn fill(&mut self) -> io::Result<bool> {
        if self.at_end {
            return Ok(false);
        }
        if self.end == self.buffer.len() {
            if self.start > 0 {
                self.buffer.copy_within(self.start..self.end, 0);
                (self.start, self.end) = (0, self.end - self.start);
            } else {
                self.buffer.resize(self.buffer.len() * 2, 0);
            }
        }
        loop {
            match self.input.read(&mut self.buffer[self.end..]) {
                Ok(read) => {
                    self.end += read;
                    self.at_end = read == 0;
                    return Ok(read > 0);
                }
                Err(error) if error.kind() == io::ErrorKind::Interrupted => (),
                Err(error) => return Err(error),
            }
        }
    }
}

impl Fields {
    /// The text of a field, or an empty text if the record has fewer fields.
    pub(super) fn get(&self, index: usize) -> &str {
        let Some(&end) = self.ends.get(index) else {
            return "";
        };
        let start = index.checked_sub(1).map_or(0, |before| self.ends[before]);
        &self.text[start..end]
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &str> {
        (0..self.ends.len()).map(|index| self.get(index))
    }

    /// The number of fields, if any field after the first `width` ones is not empty.
    pub(super) fn beyond(&self, width: usize) -> Option<usize> {
        let has_more = self.ends.len() > width && self.iter().skip(width).any(|it| !it.is_empty());
        has_more.then_some(self.ends.len())
    }

    fn are_empty(&self) -> bool {
        self.text.is_empty()
    }

    fn split(&mut self, record: &[u8], separator: u8) -> Quotes {
        self.text.clear();
        self.ends.clear();
        let decoded = decode(record);
        self.was_not_utf8 = !decoded.is_utf8;
        let text = decoded.text.trim_end_matches(['\r', '\n']);
        if text.contains('"') {
            return self.split_quoted(text, char::from(separator));
        }
        for field in text.split(char::from(separator)) {
            self.push(field);
        }
        Quotes::Closed
    }

    fn split_quoted(&mut self, text: &str, separator: char) -> Quotes {
        let mut rest = text;
        let mut value = String::new();
        loop {
            let Some(mut quoted) = rest.trim_start_matches(' ').strip_prefix('"') else {
                let Some((field, after)) = rest.split_once(separator) else {
                    self.push(rest);
                    return Quotes::Closed;
                };
                self.push(field);
                rest = after;
                continue;
            };
            value.clear();
            loop {
                let Some((part, after)) = quoted.split_once('"') else {
                    return Quotes::Open;
                };
                value.push_str(part);
                quoted = after;
                let Some(after) = quoted.strip_prefix('"') else {
                    break;
                };
                value.push('"');
                quoted = after;
            }
            self.push(&value);
            let behind = quoted.trim_start_matches(' ');
            if behind.is_empty() {
                return Quotes::Closed;
            }
            let Some(after) = behind.strip_prefix(separator) else {
                return Quotes::Followed;
            };
            rest = after;
        }
    }

    fn push(&mut self, field: &str) {
        self.text.push_str(trimmed(field));
        self.ends.push(self.text.len());
    }
}

/// The field without spaces and invisible characters that programs add around the text.
fn trimmed(field: &str) -> &str {
    let is_blank =
        |letter: char| letter.is_whitespace() || matches!(letter, '\0' | '\u{feff}' | '\u{200b}');
    let field = field.trim_matches(is_blank);
    // Excel writes ="0041" to keep the leading zeros of a number.
    let text = field.strip_prefix("=\"");
    text.and_then(|text| text.strip_suffix('"'))
        .unwrap_or(field)
}
