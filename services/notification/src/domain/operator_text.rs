//! The text of an operator's message. It stays text: apps show it as it is, and it may have several
//! lines.

use hexcab_proto::convert::FieldError;

/// Maximum length in characters. Drivers read it on the road.
const MAX: usize = 500;
/// Maximum length of a fleet's name in characters, as in identity.
const FLEET_TITLE_MAX: usize = 100;

/// Checks the text.
///
/// # Errors
/// If it is empty, too long, or contains control characters other than line feeds and tabs.
pub fn operator_text(text: &str) -> Result<String, FieldError> {
    let text = text.trim();
    let problem = |problem: String| Err(FieldError::new("text", problem));
    if text.is_empty() {
        return problem("is required".to_owned());
    }
    if text.chars().count() > MAX {
        return problem(format!("has more than {MAX} characters"));
    }
    if text.contains(|letter: char| letter.is_control() && !matches!(letter, '\n' | '\t')) {
        return problem("contains control characters".to_owned());
    }
    Ok(text.to_owned())
}

/// Checks the name of the sender's partner fleet, which is empty for the house.
///
/// # Errors
/// If it is too long, or contains control characters.
pub fn fleet_title(title: &str) -> Result<String, FieldError> {
    if title.chars().count() > FLEET_TITLE_MAX || title.contains(char::is_control) {
        let problem = format!("must be one line of at most {FLEET_TITLE_MAX} characters");
        return Err(FieldError::new("fleet_title", problem));
    }
    Ok(title.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_short_and_printable() {
        let valid = "Call me:\n<b>0555</b>";
        assert_eq!(operator_text(&format!(" {valid} ")), Ok(valid.to_owned()));
        assert!(operator_text(&"é".repeat(500)).is_ok());
        for invalid in ["", " \n ", &"é".repeat(501), "a\u{1b}[2J", "a\0"] {
            assert!(operator_text(invalid).is_err(), "{invalid:?}");
        }
    }
}
