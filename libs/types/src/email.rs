//! E-mail addresses. Only their form is checked, because only a message to an address can show
//! whether it exists.

use std::str::FromStr;

/// Maximum length (RFC 5321, section 4.5.3.1.3, without the angle brackets).
const BYTES_MAX: usize = 254;

/// An e-mail address in lower case.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Email(String);

/// The text is not an e-mail address. The error does not show it, because people also type a
/// password into the wrong field.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the e-mail address must be of the form ana@example.com")]
pub struct EmailInvalid;

impl Email {
    pub fn as_str(&self) -> &str {
        &self.0
    }

    pub fn domain(&self) -> &str {
        self.0.rsplit_once('@').map_or("", |(_, domain)| domain)
    }
}

impl FromStr for Email {
    type Err = EmailInvalid;

    fn from_str(text: &str) -> Result<Self, EmailInvalid> {
        let email = text.trim().to_lowercase();
        let (name, domain) = email.rsplit_once('@').ok_or(EmailInvalid)?;
        let is_valid = !name.is_empty()
            && !domain.is_empty()
            && email.len() <= BYTES_MAX
            // These separate several addresses, or enclose one behind a name.
            && !name.contains('@')
            && !email.contains([',', ';', '<', '>'])
            && !email.contains(|one: char| one.is_whitespace() || one.is_control());
        is_valid.then_some(Self(email)).ok_or(EmailInvalid)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn upper_case_and_surrounding_spaces_make_no_difference() {
        let email: Email = " Ana@Example.com ".parse().unwrap();
        assert_eq!(email.as_str(), "ana@example.com");
    }

    #[test]
    fn a_text_that_is_no_address_is_refused_without_repeating_it() {
        let long = format!("{}@example.com", "a".repeat(250));
        for text in [
            "",
            "ana",
            "@example.com",
            "ana@",
            "a b@c.d",
            "a@c.d,b@c.d",
            "a@c.d/b@c.d",
            "<a@c.d>",
            "a@b\0.c",
            &long,
        ] {
            let error = text.parse::<Email>().unwrap_err();
            assert!(!error.to_string().contains(&format!("{text:?}")));
        }
    }
}
