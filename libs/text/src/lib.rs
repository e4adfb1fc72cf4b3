//! Keeps text that people have entered from changing the output that contains it. Outputs apply
//! these functions when they write, so that stored text is covered, too.
//!
//! - [`plain`] makes one line of text, and [`printable`] keeps the layout of a longer one.
//! - [`escaped`] is for HTML, and [`println!`] for the terminal.
//! - [`csv`] writes files for spreadsheets.

use std::borrow::Cow;

use unicode_normalization::UnicodeNormalization as _;

pub mod csv;

/// Whether a character acts on the output instead of being part of a word.
///
/// Joiners (U+200C, U+200D), variation selectors and tags stay, because Persian, Indic scripts and
/// emoji need them. So do the direction marks (U+200E, U+200F, U+061C), which act like a letter.
fn is_command(letter: char) -> bool {
    let is_noncharacter =
        matches!(letter, '\u{fdd0}'..='\u{fdef}') || u32::from(letter) & 0xfffe == 0xfffe;
    letter.is_control()
        || is_noncharacter
        || matches!(
            letter,
            // Separators of lines and paragraphs, and embeddings and overrides of the direction.
            '\u{2028}'..='\u{202e}'
            // Isolates of the direction, and the deprecated switches of shaping and digits.
            | '\u{2066}'..='\u{206f}'
            // Annotations, which can hide the text that follows.
            | '\u{fff9}'..='\u{fffb}'
        )
}

/// The text with a space for each character that a terminal would execute, that XML forbids, or that
/// changes the direction of what follows. Line feeds and tabs stay.
pub fn printable(text: &str) -> Cow<'_, str> {
    let is_replaced = |letter| is_command(letter) && !matches!(letter, '\n' | '\t');
    if text.contains(is_replaced) {
        Cow::Owned(text.replace(is_replaced, " "))
    } else {
        Cow::Borrowed(text)
    }
}

/// [`printable`] text on one line, with single spaces and composed letters.
///
/// The keys of imported bank transfers are hashes of plain text. If the result changes for ordinary
/// text, a statement that is imported again counts twice.
pub fn plain(text: &str) -> String {
    let text = printable(text);
    let words: Vec<&str> = text.split_ascii_whitespace().collect();
    words.join(" ").trim().nfc().collect()
}

/// Joins the parts that are not empty, as [`plain`] text.
pub fn joined(parts: impl IntoIterator<Item = impl AsRef<str>>, separator: &str) -> String {
    let parts: Vec<String> = parts
        .into_iter()
        .map(|part| plain(part.as_ref()))
        .filter(|part| !part.is_empty())
        .collect();
    parts.join(separator)
}

/// [`printable`] text for an element or a quoted attribute of HTML.
pub fn escaped(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for letter in printable(text).chars() {
        match letter {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '"' => escaped.push_str("&quot;"),
            '\'' => escaped.push_str("&#39;"),
            other => escaped.push(other),
        }
    }
    escaped
}

/// [`std::println!`] for [`printable`] text.
#[macro_export]
macro_rules! println {
    () => { ::std::println!() };
    ($($arguments:tt)+) => {
        ::std::println!("{}", $crate::printable(&::std::format!($($arguments)+)))
    };
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_text_is_one_line_of_composed_letters() {
        assert_eq!(plain(" a\r\n\0b\t\u{202e}c\u{ffff} u\u{308}"), "a b c ü");
    }

    #[test]
    fn no_output_has_a_character_that_acts_on_it() {
        let commands = "\0\u{1b}\r\u{7f}\u{85}\u{9b}\u{2028}\u{202a}\u{202c}\u{202e}\u{2066}\u{2069}\
                        \u{206e}\u{fdd0}\u{fff9}\u{fffe}\u{ffff}\u{1fffe}\u{10ffff}";
        for command in commands.chars() {
            let text = format!("a{command}b");
            for output in [plain(&text), printable(&text).into_owned(), escaped(&text)] {
                assert_eq!(output, "a b", "{command:?}");
            }
        }
    }

    #[test]
    fn names_keep_what_their_scripts_need() {
        for name in [
            "علی\u{200c}رضا",
            "مطعم 12\u{61c}",
            "דוד\u{200f} (Dave)\u{200e}",
            "ශ්\u{200d}රී",
            "👩\u{200d}👧 ❤\u{fe0f}",
            "🏴\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}",
            "葛\u{e0100}城\u{3000}太郎",
            "12\u{a0}€",
        ] {
            assert_eq!(plain(name), name);
        }
    }

    #[test]
    fn printable_text_keeps_its_layout() {
        assert_eq!(printable("  a\n\tb  c\n"), "  a\n\tb  c\n");
    }

    #[test]
    fn typed_text_cannot_become_markup() {
        assert_eq!(
            escaped(r#""><script>alert('1')&"#),
            "&quot;&gt;&lt;script&gt;alert(&#39;1&#39;)&amp;"
        );
    }
}
