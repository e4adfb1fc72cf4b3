//! The fixed encodings of a bank's files that are not UTF-8.
//!
//! The stored key of a transfer without a reference is a hash of its text. If the encoding were
//! detected, the same bytes could give another text, and the transfer would be booked twice.

use std::borrow::Cow;

use encoding_rs::{Encoding, WINDOWS_1252, mem::decode_latin1};

/// ISO 20022 demands UTF-8, but some banks write ISO 8859-1.
pub(crate) fn camt_text(file: &[u8]) -> Cow<'_, str> {
    str::from_utf8(file).map_or_else(|_| decode_latin1(file), Cow::Borrowed)
}

/// Converts the rows of a CSV file from Windows-1252. The first line stays as it is, because its
/// bytes show if the file has another format.
pub(super) fn with_rows_in_utf8(file: &[u8]) -> Cow<'_, [u8]> {
    let is_utf16 = Encoding::for_bom(file).is_some_and(|(found, _)| !found.is_ascii_compatible());
    if is_utf16 {
        return file.into();
    }
    let mut lines = file.split_inclusive(|byte| b"\r\n".contains(byte));
    let mut converted = lines.next().unwrap_or_default().to_vec();
    for line in lines {
        let text = str::from_utf8(line).map_or_else(
            |_| WINDOWS_1252.decode_without_bom_handling(line).0,
            Cow::Borrowed,
        );
        converted.extend(text.as_bytes());
    }
    converted.into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_same_bytes_give_the_text_of_the_stored_keys() {
        assert_eq!(camt_text(b"S\xfcd \x96 Nord"), "Süd \u{96} Nord");
        // A detector would read this row as Cyrillic.
        let converted = with_rows_in_utf8(b"name\r\n\xd2\xe0\xea\xf1\xe8 \x80\r\n");
        assert_eq!(&*converted, "name\r\nÒàêñè €\r\n".as_bytes());
    }
}
