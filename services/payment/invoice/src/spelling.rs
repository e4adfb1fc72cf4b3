//! Spells the letters that a format lacks with Latin ones.

use encoding_rs::WINDOWS_1252;

/// The text with Latin letters for each character that the format does not have.
pub fn spelled(text: &str, has: impl Fn(char) -> bool) -> String {
    let mut spelled = String::new();
    let mut follows_ideograph = false;
    for character in text.chars() {
        // An ideograph is a syllable, and syllables without spaces are hard to read.
        let is_ideograph = matches!(character, '\u{3400}'..='\u{9fff}') && !has(character);
        if is_ideograph && follows_ideograph {
            spelled.push(' ');
        }
        follows_ideograph = is_ideograph;
        if has(character) {
            spelled.push(character);
        } else {
            spelled.push_str(any_ascii::any_ascii_char(character));
        }
    }
    spelled
}

/// The text as a file in Windows-1252 can hold it.
pub fn in_windows_1252(text: &str) -> String {
    spelled(&hexcab_text::plain(text), |character| {
        windows_1252_byte(character).is_some()
    })
}

pub fn windows_1252_byte(character: char) -> Option<u8> {
    let mut utf8 = [0; 4];
    let (bytes, _, is_missing) = WINDOWS_1252.encode(character.encode_utf8(&mut utf8));
    (!is_missing).then(|| bytes[0])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_letters_that_windows_1252_lacks_are_spelled() {
        assert_eq!(
            in_windows_1252("Işık, Łódź, Šumava, Œuvre, Αθήνα, 北京"),
            "Isik, Lódz, Šumava, Œuvre, Athina, Bei Jing"
        );
        assert_eq!(
            ['€', 'Š', 'Ž', 'Ÿ', 'ü'].map(windows_1252_byte),
            [0x80, 0x8a, 0x8e, 0x9f, 0xfc].map(Some)
        );
    }
}
