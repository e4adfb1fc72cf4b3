//! Sign-in codes: six digits, valid for five minutes, for five tries and for one sign-in.
//!
//! Several codes of a phone number can be valid at the same time, because text messages arrive late
//! and in any order. A wrong code counts as a try of each of them, so more codes give no more
//! chances to guess one.

use std::{str::FromStr, time::Duration};

use hexcab_phone::digits;
use hexcab_types::{RequestId, SessionId};
use uuid::Uuid;

use crate::domain::hash_key::{HashKey, Purpose};

/// How long a code is valid.
pub(crate) const CODE_TTL: Duration = Duration::from_secs(5 * 60);
/// Number of wrong entries after which a code is invalid.
pub(crate) const TRIES_MAX: i32 = 5;
pub(crate) const CODES: u32 = 1_000_000;
const DIGITS: usize = 6;

/// A sign-in code. It has no `Debug`, so that it gets into no log by mistake.
#[derive(Clone, PartialEq, Eq)]
pub struct Code(String);

/// The text is no code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must have {DIGITS} digits")]
pub struct CodeMalformed;

impl Code {
    /// The code with this number, which must be less than [`CODES`].
    pub fn new(number: u32) -> Self {
        Self(format!("{number:0DIGITS$}"))
    }

    /// The code of the request with this id. Only the service's secret reveals it, so
    /// `hexcab codes` can show a code that is stored nowhere.
    pub fn derive(id: Uuid, key: &HashKey) -> Self {
        let number = key
            .hash(Purpose::CodeDigits, id, &[])
            .into_iter()
            .fold(0, |rest, byte| (rest * 256 + u32::from(byte)) % CODES);
        Self::new(number)
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The hash that is stored for the sent code with this id.
    pub fn hash(&self, id: Uuid, key: &HashKey) -> [u8; 32] {
        key.hash(Purpose::Code, id, self.0.as_bytes())
    }
}

impl FromStr for Code {
    type Err = CodeMalformed;

    fn from_str(text: &str) -> Result<Self, CodeMalformed> {
        let code = digits(text).filter(|code| code.len() == DIGITS);
        code.map(Self).ok_or(CodeMalformed)
    }
}

/// A code that was sent to a phone and has not expired.
#[derive(Debug, Clone)]
pub struct SentCode {
    pub id: Uuid,
    /// [`Code::hash`]
    pub hash: Vec<u8>,
    /// Wrong codes that were entered since it was sent.
    pub tries: i32,
    /// The sign-in that used it.
    pub used_by: Option<UsedBy>,
}

/// The sign-in that used a code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UsedBy {
    pub request: RequestId,
    pub session: SessionId,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CodeCheck {
    Right,
    /// This request has already started this session. Its answer was lost.
    Repeated(SessionId),
    /// The code is wrong, used, or was tried too often.
    Wrong,
}

/// Checks a code that a user has entered against the codes that were sent to their phone.
pub(crate) fn check(
    sent: &[SentCode],
    entered: &Code,
    request: RequestId,
    key: &HashKey,
) -> CodeCheck {
    let mut matching = sent
        .iter()
        .filter(|sent| key.is_hash(&sent.hash, Purpose::Code, sent.id, entered.0.as_bytes()));
    let result = matching.find_map(|sent| match sent.used_by {
        None if sent.tries < TRIES_MAX => Some(CodeCheck::Right),
        Some(used) if used.request == request => Some(CodeCheck::Repeated(used.session)),
        None | Some(_) => None,
    });
    result.unwrap_or(CodeCheck::Wrong)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_has_six_digits_and_may_be_typed_with_a_gap() {
        assert_eq!(Code::new(7).as_str(), "000007");
        assert!("123 456".parse::<Code>() == Ok(Code::new(123_456)));
        assert!("١٢٣٤٥٦".parse::<Code>() == Ok(Code::new(123_456)));
        for text in ["", "12345", "1234567", "12345x"] {
            assert!(text.parse::<Code>().is_err(), "{text}");
        }
    }

    #[test]
    fn a_code_is_right_once_and_until_its_fifth_wrong_try() {
        let key = HashKey::new(&"k".repeat(32)).unwrap();
        let request = |number| RequestId::from(Uuid::from_u128(number));
        let entered = Code::new(123_456);
        let session = SessionId::from(Uuid::from_u128(9));
        let sent = |id, code: u32, tries, used_by: Option<u128>| {
            let id = Uuid::from_u128(id);
            SentCode {
                id,
                hash: Code::new(code).hash(id, &key).to_vec(),
                tries,
                used_by: used_by.map(|by| UsedBy {
                    request: request(by),
                    session,
                }),
            }
        };
        let right = CodeCheck::Right;
        for (codes, expected) in [
            (vec![], CodeCheck::Wrong),
            (vec![sent(1, 123_456, 0, None)], right),
            (vec![sent(1, 123_456, 4, None)], right),
            (vec![sent(1, 123_456, 5, None)], CodeCheck::Wrong),
            (vec![sent(1, 123_457, 0, None)], CodeCheck::Wrong),
            // A later code does not replace an earlier one.
            (vec![sent(1, 123_456, 0, None), sent(2, 7, 0, None)], right),
            (
                vec![sent(1, 123_456, 0, Some(1))],
                CodeCheck::Repeated(session),
            ),
            (vec![sent(1, 123_456, 0, Some(2))], CodeCheck::Wrong),
        ] {
            assert_eq!(
                check(&codes, &entered, request(1), &key),
                expected,
                "{codes:?}"
            );
        }
    }
}
