//! Time-based one-time codes of an authenticator app (RFC 6238), with the parameters that all apps
//! support: HMAC-SHA-1, six digits, 30 seconds.
//!
//! The key of the app is a hash with the service's secret, so the database stores no key.

use hexcab_types::{Email, RequestId, SessionId, Timestamp};
use totp_rs::{Builder, Secret, Totp};
use uuid::Uuid;

use crate::{
    domain::hash_key::{HashKey, Purpose},
    sign_in::domain::code::{Code, CodeCheck, UsedBy},
};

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
        Secret::new_stack(self.0).to_base32()
    }

    /// The key as an app reads it from a QR code.
    pub fn uri(&self, email: Option<&Email>) -> String {
        // In the label that the app shows, a colon ends the issuer.
        let account = email.map_or("operator", Email::as_str).replace(':', "_");
        self.totp(&account)
            .to_url()
            .expect("the account has a name without a colon")
    }

    /// The code that the app shows at this time.
    pub fn code_at(&self, now: Timestamp) -> Code {
        let token = self.totp(ISSUER).generate(now.timestamp().unsigned_abs());
        token.to_string().parse().expect("a token has six digits")
    }

    /// The time step of a code that is valid now. The steps before and after are also accepted,
    /// because clocks differ and typing takes time.
    pub fn step_of(&self, code: &Code, now: Timestamp) -> Option<i64> {
        let second = now.timestamp().unsigned_abs();
        let step = self.totp(ISSUER).check(code.as_str(), second)?;
        step.try_into().ok()
    }

    fn totp(&self, account: &str) -> Totp {
        Builder::new()
            .with_secret(Secret::new_stack(self.0))
            .with_issuer(Some(ISSUER))
            .with_account_name(account)
            .build()
            .expect("the key has 160 bits, and no name has a colon")
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LastCode {
    pub step: i64,
    /// The sign-in that used it.
    pub used_by: UsedBy,
}

/// Checks the time step of a code that was entered. Each code works once, and so do the codes
/// before it.
pub(crate) fn check(step: Option<i64>, last: LastCode, request: RequestId) -> CodeCheck {
    match step {
        Some(step) if step > last.step => CodeCheck::Right,
        Some(step) if step == last.step && last.used_by.request == request => {
            CodeCheck::Repeated(last.used_by.session)
        }
        Some(_) | None => CodeCheck::Wrong,
    }
}

/// The last code of an operator: the one that was just used.
pub(crate) fn used(step: i64, request: RequestId, session: SessionId) -> LastCode {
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
        let email = "ana+ops:1@example.com".parse().unwrap();
        assert_eq!(
            key.uri(Some(&email)),
            "otpauth://totp/hexcab:ana%2Bops_1%40example.com?secret=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ&issuer=hexcab"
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
