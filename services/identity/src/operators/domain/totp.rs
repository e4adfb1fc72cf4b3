//! Time-based one-time codes of an authenticator app (RFC 6238), with the parameters that all apps
//! support: HMAC-SHA-1, six digits, 30 seconds.
//!
//! The key of the app is a hash with the service's secret, so the database stores no key.

use data_encoding::BASE32_NOPAD;
use hexcab_types::{RequestId, SessionId, Timestamp};
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha1::Sha1;
use uuid::Uuid;

use crate::{
    domain::{
        email::Email,
        hash_key::{HashKey, Purpose},
    },
    sign_in::domain::code::{CODES, Code, CodeCheck, UsedBy},
};

const STEP_S: i64 = 30;
/// The length of a key: that of a SHA-1 hash, as RFC 4226 recommends.
const KEY_BYTES: usize = 20;
/// The name that the app shows for the account.
const ISSUER: &str = "hexcab";

/// The key that the service and an operator's app share. It has no `Debug`, so that it gets into no
/// log by mistake.
#[derive(Clone)]
pub struct TotpKey([u8; KEY_BYTES]);

impl TotpKey {
    /// The key that belongs to the link with which an operator sets up their account.
    pub fn of_link(link: Uuid, key: &HashKey) -> Self {
        let hash = key.hash(Purpose::TotpKey, link, &[]);
        let mut bytes = [0; KEY_BYTES];
        bytes.copy_from_slice(&hash[..KEY_BYTES]);
        Self(bytes)
    }

    /// The key as people type it into their app.
    pub fn text(&self) -> String {
        BASE32_NOPAD.encode(&self.0)
    }

    /// The key as an app reads it from a QR code. `@` is allowed in the path of a URI, and other
    /// special characters of an address are encoded.
    pub fn uri(&self, email: Option<&Email>) -> String {
        let account = email.map_or("operator", Email::as_str);
        let key = self.text();
        format!(
            "otpauth://totp/{ISSUER}:{}?secret={key}&issuer={ISSUER}",
            path_segment(account)
        )
    }

    /// The code of a time step (RFC 4226, section 5.3).
    fn code(&self, step: i64) -> Code {
        let mut hmac =
            Hmac::<Sha1>::new_from_slice(&self.0).expect("HMAC takes a key of any length");
        hmac.update(&step.to_be_bytes());
        let hash = hmac.finalize().into_bytes();
        let offset = usize::from(hash[KEY_BYTES - 1] & 0xf);
        let four = [
            hash[offset] & 0x7f,
            hash[offset + 1],
            hash[offset + 2],
            hash[offset + 3],
        ];
        Code::new(u32::from_be_bytes(four) % CODES)
    }

    /// The code that the app shows at this time.
    pub fn code_at(&self, now: Timestamp) -> Code {
        self.code(now.timestamp().div_euclid(STEP_S))
    }

    /// The time step of a code that is valid now. The steps before and after are also accepted,
    /// because clocks differ and typing takes time.
    pub fn step_of(&self, code: &Code, now: Timestamp) -> Option<i64> {
        let current = now.timestamp().div_euclid(STEP_S);
        (current - 1..=current + 1).find(|step| self.code(*step) == *code)
    }
}

/// Percent-encodes everything but the characters that have no meaning in a path.
fn path_segment(text: &str) -> String {
    let encoded = text.bytes().map(|byte| match byte {
        b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'.' | b'_' | b'~' | b'@' => {
            char::from(byte).to_string()
        }
        _ => format!("%{byte:02X}"),
    });
    encoded.collect()
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LastCode {
    pub step: i64,
    /// The sign-in that used it.
    pub used_by: UsedBy,
}

/// Checks the time step of a code that was entered. Each code works once, and so do the codes
/// before it.
pub fn check(step: Option<i64>, last: LastCode, request: RequestId) -> CodeCheck {
    match step {
        Some(step) if step > last.step => CodeCheck::Right,
        Some(step) if step == last.step && last.used_by.request == request => {
            CodeCheck::Repeated(last.used_by.session)
        }
        Some(_) | None => CodeCheck::Wrong,
    }
}

/// The last code of an operator: the one that was just used.
pub fn used(step: i64, request: RequestId, session: SessionId) -> LastCode {
    LastCode {
        step,
        used_by: UsedBy { request, session },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_timestamp(second, 0).unwrap()
    }

    #[test]
    fn codes_are_those_of_the_standard() {
        // RFC 6238, appendix B: the last six digits of the codes for SHA-1.
        let key = TotpKey(*b"12345678901234567890");
        for (second, code) in [
            (59, 287_082),
            (1_111_111_109, 81_804),
            (1_111_111_111, 50_471),
            (1_234_567_890, 5_924),
            (2_000_000_000, 279_037),
            (20_000_000_000, 353_130),
        ] {
            assert!(key.code_at(at(second)) == Code::new(code), "{second}");
        }
        assert_eq!(key.text(), "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ");
        let email = "ana+ops@example.com".parse().unwrap();
        assert_eq!(
            key.uri(Some(&email)),
            "otpauth://totp/hexcab:ana%2Bops@example.com?secret=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ&issuer=hexcab"
        );
    }

    #[test]
    fn a_code_is_valid_in_its_own_step_and_the_ones_beside_it() {
        let key = TotpKey(*b"12345678901234567890");
        let code = key.code_at(at(3_000));
        for (second, is_valid) in [
            (2_969, false),
            (2_970, true),
            (3_000, true),
            (3_059, true),
            (3_060, false),
        ] {
            let step = key.step_of(&code, at(second));
            assert_eq!(step, is_valid.then_some(100), "{second}");
        }
    }

    #[test]
    fn a_code_works_once_except_for_the_same_request() {
        let request = |number| RequestId::from(Uuid::from_u128(number));
        let session = SessionId::from(Uuid::from_u128(9));
        let last = used(100, request(1), session);
        for (step, by, expected) in [
            (Some(101), 2, CodeCheck::Right),
            (Some(100), 2, CodeCheck::Wrong),
            (Some(100), 1, CodeCheck::Repeated(session)),
            (Some(99), 1, CodeCheck::Wrong),
            (None, 1, CodeCheck::Wrong),
        ] {
            assert_eq!(check(step, last, request(by)), expected, "{step:?} {by}");
        }
    }
}
