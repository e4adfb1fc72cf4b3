//! Recovery codes: an operator who has lost their phone signs in with one in place of a code of the
//! authenticator app.
//!
//! The codes of a set are hashes with the service's secret, so a repeated request gets the same
//! ones.

use std::str::FromStr;

use data_encoding::BASE32_NOPAD;
use hexcab_phone::is_separator;
use hexcab_types::OperatorId;
use uuid::Uuid;

use crate::{
    domain::hash_key::{HashKey, Purpose},
    sign_in::domain::code::Code,
};

/// How many codes an operator gets.
pub const CODES_PER_SET: u8 = 10;
/// The length of a code: nobody can find 80 random bits by trying.
const BYTES: usize = 10;
/// How many characters are shown between two dashes.
const GROUP: usize = 4;

/// A recovery code. It has no `Debug`, so that it gets into no log by mistake.
#[derive(Clone, PartialEq, Eq)]
pub struct RecoveryCode([u8; BYTES]);

impl RecoveryCode {
    pub fn of_set(set: Uuid, key: &HashKey) -> Vec<Self> {
        let code = |number: u8| {
            let hash = key.hash(Purpose::RecoveryCode, set, &[number]);
            let mut bytes = [0; BYTES];
            bytes.copy_from_slice(&hash[..BYTES]);
            Self(bytes)
        };
        (0..CODES_PER_SET).map(code).collect()
    }

    /// The code as people read it, such as `k7qf-2m5x-6tna-wd3j`.
    pub fn text(&self) -> String {
        let text = BASE32_NOPAD.encode(&self.0).to_lowercase();
        let groups = text.as_bytes().chunks(GROUP).map(String::from_utf8_lossy);
        groups.collect::<Vec<_>>().join("-")
    }

    pub fn hash(&self, operator: OperatorId, key: &HashKey) -> [u8; 32] {
        key.hash(Purpose::StoredRecoveryCode, operator.uuid(), &self.0)
    }
}

/// What an operator enters in addition to their password.
#[derive(Clone)]
pub enum SecondFactor {
    App(Code),
    Recovery(RecoveryCode),
}

/// The text is neither a code of an app nor a recovery code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must have 6 digits, or be a recovery code, such as k7qf-2m5x-6tna-wd3j")]
pub struct SecondFactorMalformed;

impl FromStr for SecondFactor {
    type Err = SecondFactorMalformed;

    fn from_str(text: &str) -> Result<Self, SecondFactorMalformed> {
        if let Ok(code) = text.parse() {
            return Ok(Self::App(code));
        }
        let characters = text.chars().filter(|one| !is_separator(*one));
        let text = characters.collect::<String>().to_uppercase();
        let bytes = BASE32_NOPAD
            .decode(text.as_bytes())
            .ok()
            .and_then(|bytes| bytes.try_into().ok());
        bytes
            .map(|bytes| Self::Recovery(RecoveryCode(bytes)))
            .ok_or(SecondFactorMalformed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_recovery_code_is_read_as_people_type_it() {
        let key = HashKey::new(&"s".repeat(32)).unwrap();
        let codes = RecoveryCode::of_set(Uuid::from_u128(7), &key);
        assert_eq!(codes.len(), 10);
        for code in &codes {
            let text = code.text();
            assert_eq!(text.len(), 19, "{text}");
            let same = codes.iter().filter(|other| *other == code).count();
            assert_eq!(same, 1, "{text}");
            for typed in [text.clone(), text.to_uppercase(), text.replace('-', " ")] {
                let read = typed.parse::<SecondFactor>().unwrap();
                assert!(matches!(read, SecondFactor::Recovery(read) if read == *code));
            }
        }
    }

    #[test]
    fn six_digits_are_a_code_of_the_app() {
        let app = "123 456".parse::<SecondFactor>();
        assert!(matches!(app, Ok(SecondFactor::App(code)) if code.as_str() == "123456"));
        for wrong in [
            "",
            "12345",
            "k7qf-2m5x-6tna",
            "k7qf-2m5x-6tna-wd3j-aaaa",
            "k7qf-2m5x-6tna-wd31",
        ] {
            assert!(wrong.parse::<SecondFactor>().is_err(), "{wrong}");
        }
    }
}
