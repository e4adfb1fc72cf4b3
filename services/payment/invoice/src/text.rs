//! Keeps text that people have entered from changing the structure of a file.

use std::borrow::Cow;

use unicode_normalization::UnicodeNormalization as _;

/// The text on one line, with single spaces. It has no character that XML forbids, and none that
/// changes the direction of the text that follows it.
pub fn plain(text: &str) -> String {
    let is_gap = |c: char| {
        c.is_control()
            || matches!(c, ' ' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{fffe}' | '\u{ffff}')
    };
    let words: Vec<&str> = text.split(is_gap).filter(|word| !word.is_empty()).collect();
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

/// [`plain`] text for an element or an attribute of HTML or XML.
pub fn escaped(text: &str) -> String {
    quick_xml::escape::escape(plain(text)).into_owned()
}

/// The text for a cell of a CSV file. It gets a leading `'` if a spreadsheet would run it as a
/// formula.
pub fn spreadsheet_text(text: &str) -> Cow<'_, str> {
    if text.trim_start().starts_with(['=', '+', '-', '@']) {
        Cow::Owned(format!("'{text}"))
    } else {
        Cow::Borrowed(text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_text_is_one_line_of_composed_letters() {
        assert_eq!(plain(" a\r\n\0b \u{202e}c\u{ffff} u\u{308}"), "a b c ü");
    }

    #[test]
    fn a_formula_becomes_text() {
        for formula in ["=1+1", "+1", "-1", "@SUM(A1)", "\t =1"] {
            assert_eq!(spreadsheet_text(formula), format!("'{formula}"));
        }
        assert_eq!(spreadsheet_text("A-1"), "A-1");
    }
}
