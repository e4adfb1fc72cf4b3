//! The members, desks and vouchers with which people order at a customer's cost.

use std::str::FromStr;

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use chrono::NaiveDate;
use hexcab_types::{
    IdError, Named, Timestamp,
    id::{DeskId, VoucherId, parse_uuid},
};
use sha2::{Digest as _, Sha256};
use uuid::Uuid;

use crate::domain::hash_key::{HashKey, Purpose};

/// Maximum number of members of a customer.
pub const MEMBERS_MAX: i64 = 10_000;
/// Maximum number of desks of a customer.
pub const DESKS_MAX: i64 = 100;
const DESK_KEY_BYTES: usize = 24;
/// The characters of a random code. There is no `0`, `1`, `I` or `O`, because people confuse them.
const CODE_ALPHABET: &[u8; 32] = b"23456789ABCDEFGHJKLMNPQRSTUVWXYZ";

/// What limits an orderer more than the rules of the customer do.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OrdererLimits {
    /// The code of the only cost centre that they may use.
    pub cost_centre: Option<String>,
    pub max_ride_minor: Option<i64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MemberId(pub Uuid);

impl MemberId {
    pub fn name(self) -> String {
        format!("members/{}", self.0)
    }
}

impl Named for MemberId {
    fn from_name(name: &str) -> Result<Self, IdError> {
        parse_uuid(name.strip_prefix("members/").unwrap_or_default()).map(Self)
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    pub id: MemberId,
    /// A phone number or an e-mail address, in the form in which accounts have it.
    pub contact: String,
    pub limits: OrdererLimits,
    pub orders_for_others: bool,
    pub created_at: Timestamp,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Desk {
    pub id: DeskId,
    pub title: String,
    pub limits: OrdererLimits,
    pub created_at: Timestamp,
}

/// The secret in the link of a desk. It follows from the id, so a repeated request gets it again.
pub fn desk_key(desk: DeskId, key: &HashKey) -> String {
    URL_SAFE_NO_PAD.encode(&key.hash(Purpose::DeskKey, desk.uuid(), &[])[..DESK_KEY_BYTES])
}

/// The hash by which a desk is found. It needs no secret, so links survive a change of that.
pub fn desk_key_hash(key: &str) -> [u8; 32] {
    Sha256::digest(key).into()
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Voucher {
    pub id: VoucherId,
    pub title: String,
    pub code: VoucherCode,
    pub limits: OrdererLimits,
    pub max_uses: Option<i32>,
    pub budget_minor: Option<i64>,
    pub first_date: Option<NaiveDate>,
    pub last_date: Option<NaiveDate>,
    pub created_at: Timestamp,
    pub ended_at: Option<Timestamp>,
}

/// 8 to 20 capital letters and digits.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VoucherCode(String);

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must have 8 to 20 letters from A to Z and digits; a shorter code can be guessed")]
pub struct VoucherCodeInvalid;

impl VoucherCode {
    /// A code of these random bytes, of which 5 bits each are used.
    pub fn new(random: [u8; 10]) -> Self {
        let characters = random.map(|byte| char::from(CODE_ALPHABET[usize::from(byte & 31)]));
        Self(characters.into_iter().collect())
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for VoucherCode {
    type Err = VoucherCodeInvalid;

    fn from_str(text: &str) -> Result<Self, VoucherCodeInvalid> {
        let code = text
            .replace(|one: char| one.is_whitespace() || one == '-', "")
            .to_ascii_uppercase();
        let is_valid =
            (8..=20).contains(&code.len()) && code.bytes().all(|one| one.is_ascii_alphanumeric());
        is_valid.then_some(Self(code)).ok_or(VoucherCodeInvalid)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_is_the_same_however_somebody_types_it() {
        let code = VoucherCode::new([0, 1, 7, 8, 15, 16, 31, 32, 200, 255]);
        assert_eq!(code.as_str(), "239AHJZ2AZ");
        assert_eq!(" 239ah-jz2 az\n".parse(), Ok(code));
        for text in ["", "GALA-26", "GALA_2026", "GÄSTE2026", &"A".repeat(21)] {
            assert!(text.parse::<VoucherCode>().is_err(), "{text}");
        }
    }
}
