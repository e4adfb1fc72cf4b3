//! Decodes text that is not UTF-8: files in UTF-16, as some Windows programs write them, and single
//! lines in Windows-1252.

use std::io::{self, Read};

use super::source::Text;

/// The characters of the bytes 0x80 to 0x9f in Windows-1252. All other bytes are the same as in
/// Unicode.
const WINDOWS_1252: [char; 32] = [
    '€', '\u{81}', '‚', 'ƒ', '„', '…', '†', '‡', 'ˆ', '‰', 'Š', '‹', 'Œ', '\u{8d}', 'Ž', '\u{8f}',
    '\u{90}', '‘', '’', '“', '”', '•', '–', '—', '˜', '™', 'š', '›', 'œ', '\u{9d}', 'ž', 'Ÿ',
];

const CHUNK_BYTES: usize = 1 << 14;

/// Decodes Windows-1252. Each byte becomes a different character, so different texts stay different
/// even if the file has another 8-bit encoding.
pub(super) fn windows_1252(bytes: &[u8]) -> String {
    bytes
        .iter()
        .map(|&byte| match byte {
            0x80..=0x9f => WINDOWS_1252[usize::from(byte - 0x80)],
            _ => char::from(byte),
        })
        .collect()
}

/// Detects UTF-16 and its byte order: by the byte order mark, or by the zero bytes of a header in
/// Latin letters.
pub(super) fn utf16(head: &[u8]) -> Option<fn([u8; 2]) -> u16> {
    match *head.first_chunk::<4>()? {
        [0xff, 0xfe, ..] => Some(u16::from_le_bytes),
        [0xfe, 0xff, ..] => Some(u16::from_be_bytes),
        [a, 0, b, 0] if a != 0 && b != 0 => Some(u16::from_le_bytes),
        [0, a, 0, b] if a != 0 && b != 0 => Some(u16::from_be_bytes),
        _ => None,
    }
}

/// Converts UTF-16 to UTF-8.
pub(super) struct Utf16 {
    input: Text,
    unit: fn([u8; 2]) -> u16,
    /// Bytes that are read but not decoded yet: at most half a unit or half a surrogate pair.
    rest: Vec<u8>,
    decoded: io::Cursor<Vec<u8>>,
}

impl Utf16 {
    pub(super) fn new(input: Text, unit: fn([u8; 2]) -> u16) -> Self {
        Self {
            input,
            unit,
            rest: Vec::new(),
            decoded: io::Cursor::default(),
        }
    }

    /// Decodes the next part. Returns false at the end.
    fn more(&mut self) -> io::Result<bool> {
        let read = (&mut self.input)
            .take(CHUNK_BYTES as u64)
            .read_to_end(&mut self.rest)?;
        let (pairs, _) = self.rest.as_chunks::<2>();
        let mut units: Vec<u16> = pairs.iter().map(|pair| (self.unit)(*pair)).collect();
        let is_half = |unit: &u16| (0xd800..0xdc00).contains(unit);
        if read > 0 && units.last().is_some_and(is_half) {
            units.pop();
        }
        self.rest.drain(..units.len() * 2);
        let letters = char::decode_utf16(units);
        let text: String = letters
            .map(|letter| letter.unwrap_or(char::REPLACEMENT_CHARACTER))
            .collect();
        self.decoded = io::Cursor::new(text.into_bytes());
        Ok(read > 0)
    }
}

impl Read for Utf16 {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        loop {
            let read = self.decoded.read(into)?;
            if read > 0 || into.is_empty() || !self.more()? {
                return Ok(read);
            }
        }
    }
}
