//! Something that a customer needs to know about each ride, such as an order number.

use regex::{Regex, RegexBuilder};
use serde::{Deserialize, Serialize};

/// The memory that a compiled pattern may need. Matching takes linear time, so this also limits the
/// time.
const PATTERN_MAX_BYTES: usize = 1 << 20;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CustomerField {
    pub label: String,
    pub is_required: bool,
    /// A regular expression for the whole value, or empty.
    pub pattern: String,
    pub example: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum PatternInvalid {
    #[error(
        "must be a regular expression without look-around and back references, such as P-[0-9]{{6}}"
    )]
    Syntax,
    #[error("is too complex; use fewer repetitions, or [A-Za-z0-9] in place of \\w")]
    TooComplex,
}

impl CustomerField {
    /// Whether a value has the form of this field.
    ///
    /// # Errors
    /// If the pattern cannot be used.
    pub fn matches(&self, value: &str) -> Result<bool, PatternInvalid> {
        if self.pattern.is_empty() {
            return Ok(true);
        }
        // Inside the group below, `a)|(b` would be valid and would match any text that ends in b.
        compile(&self.pattern)?;
        Ok(compile(&format!(r"\A(?:{})\z", self.pattern))?.is_match(value))
    }
}

fn compile(pattern: &str) -> Result<Regex, PatternInvalid> {
    RegexBuilder::new(pattern)
        .size_limit(PATTERN_MAX_BYTES)
        .build()
        .map_err(|error| {
            if matches!(error, regex::Error::CompiledTooBig(_)) {
                PatternInvalid::TooComplex
            } else {
                PatternInvalid::Syntax
            }
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_applies_to_the_whole_value() {
        for (pattern, value, expected) in [
            ("", "anything", Ok(true)),
            (r"P-\d{3}", "P-123", Ok(true)),
            (r"P-\d{3}", "P-1234", Ok(false)),
            (r"P-\d{3}", "xP-123", Ok(false)),
            ("^[0-9]+$", "12", Ok(true)),
            ("a|b", "ab", Ok(false)),
            ("a)|(b", "xb", Err(PatternInvalid::Syntax)),
            ("(?=a)a", "a", Err(PatternInvalid::Syntax)),
            ("(a{1000}){1000}", "a", Err(PatternInvalid::TooComplex)),
        ] {
            let field = CustomerField {
                label: "Patient".to_owned(),
                is_required: true,
                pattern: pattern.to_owned(),
                example: String::new(),
            };
            assert_eq!(field.matches(value), expected, "{pattern} {value}");
        }
    }
}
