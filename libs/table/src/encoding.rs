//! Turns bytes whose encoding nobody has named into text.

use std::borrow::Cow;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};

/// chardetng takes a country's domain as its hint. Without one, it reads short Western texts such as
/// "Hélène" in a Central European encoding.
const WESTERN_DOMAIN: &[u8] = b"de";

pub struct Decoded<'a> {
    pub text: Cow<'a, str>,
    pub is_utf8: bool,
}

pub fn decode(bytes: &[u8]) -> Decoded<'_> {
    // The detector would say the same, but it first tries each of its encodings on every line.
    if let Ok(text) = str::from_utf8(bytes) {
        return Decoded {
            text: text.into(),
            is_utf8: true,
        };
    }
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(bytes, true);
    let encoding = detector.guess(Some(WESTERN_DOMAIN), Utf8Detection::Deny);
    Decoded {
        text: encoding.decode(bytes).0,
        is_utf8: false,
    }
}

#[cfg(test)]
mod tests {
    use encoding_rs::WINDOWS_1252;

    use super::*;

    #[test]
    fn a_single_western_name_is_read_in_both_encodings() {
        for name in [
            "Jörg",
            "Çelik",
            "Weiß",
            "Hélène",
            "Benoît",
            "Søren",
            "João",
            "O’Brien",
            "£5",
            "12 €",
        ] {
            let line = format!("{name};+49 170 1234567\r\n");
            for (bytes, is_utf8) in [
                (line.as_bytes(), true),
                (&WINDOWS_1252.encode(&line).0, false),
            ] {
                let decoded = decode(bytes);
                assert_eq!((&*decoded.text, decoded.is_utf8), (&*line, is_utf8));
            }
        }
    }
}
