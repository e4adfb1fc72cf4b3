//! The rule for passwords. Length is what makes a password strong, so there is no rule for its
//! characters (NIST SP 800-63B).

/// The number of characters of a password. The maximum bounds the work for one request.
const LENGTH: std::ops::RangeInclusive<usize> = 10..=256;

/// A password. It has no `Debug`, so that it gets into no log by mistake.
#[derive(Clone)]
pub struct Password(String);

/// The password is too short or too long.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the password must have {min} to {max} characters", min = LENGTH.start(), max = LENGTH.end())]
pub struct PasswordInvalid;

impl Password {
    /// Accepts a password.
    ///
    /// # Errors
    /// If it is too short or too long.
    pub fn new(text: String) -> Result<Self, PasswordInvalid> {
        let is_valid = LENGTH.contains(&text.chars().count());
        is_valid.then_some(Self(text)).ok_or(PasswordInvalid)
    }

    pub fn as_bytes(&self) -> &[u8] {
        self.0.as_bytes()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_has_at_least_ten_characters() {
        for (text, is_valid) in [
            ("ünïcödé 1".to_owned(), false),
            ("ünïcödé 12".to_owned(), true),
            ("x".repeat(256), true),
            ("x".repeat(257), false),
        ] {
            assert_eq!(Password::new(text.clone()).is_ok(), is_valid, "{text}");
        }
    }
}
