//! Sessions and their refresh tokens.
//!
//! Each refresh replaces the refresh token by its successor, the next generation. Phones lose
//! answers, so a token that was replaced gives the same successor again, until that one is used and
//! for a minute after. A token that comes back later is a copy: its session ends.
//!
//! A token is the session's id, its generation, and a hash of both with the service's secret, so no
//! successor is stored. A theft is noticed later than with the strict rotation of RFC 9700
//! (4.14.2): only once the owner or the thief is two generations behind the other.

use std::{num::NonZeroU32, time::Duration};

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use hexcab_types::{OperatorRole, SessionId, Timestamp, id::FleetId};
use uuid::Uuid;

use crate::domain::{
    account::AccountId,
    hash_key::{HashKey, Purpose},
};

/// A session ends when it was not refreshed for this time.
pub(crate) const SESSION_TTL: Duration = Duration::from_secs(60 * 24 * 3_600);
/// The longest time that a session of an operator can last, as a setting says it.
pub(crate) fn session_max(hours: NonZeroU32) -> Duration {
    Duration::from_secs(u64::from(hours.get()) * 3_600)
}

/// How long an access token is valid.
pub(crate) const ACCESS_TTL: Duration = Duration::from_secs(10 * 60);
/// How long a token still gives its successor after that was used.
pub(crate) const REPEAT_WINDOW: Duration = Duration::from_secs(60);
pub(crate) const FIRST_GENERATION: i32 = 1;

/// A device on which a user has signed in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Session {
    pub id: SessionId,
    pub account: AccountId,
    /// The fleet of the account; none for the house.
    pub fleet: Option<FleetId>,
    pub operator_role: OperatorRole,
    pub device: String,
    /// The generation of the newest refresh token.
    pub generation: i32,
    /// When the user signed in.
    pub created_at: Timestamp,
    /// When the newest refresh token was issued.
    pub refreshed_at: Timestamp,
    /// When the session ends if it is not refreshed.
    pub expires_at: Timestamp,
    /// Whether the account was created by this sign-in.
    pub created_account: bool,
}

impl Session {
    /// The name of the user for the gateway, in tokens and for browsers. That of an operator begins
    /// with their fleet, unless it is the host fleet, and their role:
    /// `fleets/acme/roles/dispatcher/operators/{uuid}`.
    pub fn user(&self) -> String {
        let AccountId::Operator(operator) = self.account else {
            return self.account.name();
        };
        let subject = self.operator_role.subject(operator);
        match &self.fleet {
            Some(fleet) => format!("{}/{subject}", fleet.name()),
            None => subject,
        }
    }

    /// Whether a refresh token that was replaced still gives its successor.
    pub fn repeats_successor_of(&self, generation: i32, now: Timestamp) -> bool {
        match self.generation - generation {
            1 => true,
            // The successor was used when the newest token was issued.
            2 => now <= self.refreshed_at + REPEAT_WINDOW,
            _ => false,
        }
    }
}

/// A refresh token. As text it also contains a hash with the service's secret, so the database
/// stores no token.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RefreshToken {
    pub session: SessionId,
    /// Its number in the session.
    pub generation: i32,
}

/// The length of a session's id.
const ID: usize = 16;
/// The length of a session's id and a generation.
const CLAIMS: usize = ID + 4;

impl RefreshToken {
    /// The text that the client gets. It is always the same for the same token.
    pub fn encode(self, key: &HashKey) -> String {
        let id = self.session.uuid();
        let generation = self.generation.to_be_bytes();
        let hash = key.hash(Purpose::RefreshToken, id, &generation);
        URL_SAFE_NO_PAD.encode([id.as_bytes().as_slice(), &generation, &hash].concat())
    }

    /// Reads a token. Returns none if this service has not issued it.
    pub fn decode(text: &str, key: &HashKey) -> Option<Self> {
        let bytes = URL_SAFE_NO_PAD.decode(text.trim()).ok()?;
        let (claims, hash) = bytes.split_at_checked(CLAIMS)?;
        let (id, generation) = claims.split_at(ID);
        let id = Uuid::from_slice(id).ok()?;
        let is_ours = key.is_hash(hash, Purpose::RefreshToken, id, generation);
        is_ours.then_some(Self {
            session: id.into(),
            generation: i32::from_be_bytes(generation.try_into().ok()?),
        })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn key(secret: &str) -> HashKey {
        HashKey::new(&secret.repeat(32)).unwrap()
    }

    #[test]
    fn a_replaced_token_gives_its_successor_for_a_minute_after_that_was_used() {
        let at = |seconds: i64| Timestamp::from_timestamp(1_800_000_000 + seconds, 0).unwrap();
        let session = Session {
            id: Uuid::from_u128(1).into(),
            account: AccountId::Rider(Uuid::from_u128(2).into()),
            fleet: None,
            operator_role: OperatorRole::Viewer,
            device: String::new(),
            generation: 5,
            created_at: at(-1_000),
            refreshed_at: at(0),
            expires_at: at(0) + SESSION_TTL,
            created_account: true,
        };
        for (generation, seconds, repeats) in [
            (4, 0, true),
            (4, 1_000_000, true),
            (3, 60, true),
            (3, 61, false),
            (2, 0, false),
            (1, 0, false),
        ] {
            assert_eq!(
                session.repeats_successor_of(generation, at(seconds)),
                repeats,
                "{generation} after {seconds} s"
            );
        }
    }

    proptest! {
        #[test]
        fn only_an_unchanged_token_of_this_service_can_be_read(
            id in 1u128.., generation in 1i32.., index in 0usize..52, bit in 0u8..8,
        ) {
            let token = RefreshToken { session: Uuid::from_u128(id).into(), generation };
            let text = token.encode(&key("a"));
            prop_assert_eq!(RefreshToken::decode(&text, &key("a")), Some(token));
            prop_assert_eq!(RefreshToken::decode(&text, &key("b")), None);
            let mut bytes = URL_SAFE_NO_PAD.decode(&text).unwrap();
            bytes[index] ^= 1 << bit;
            let changed = URL_SAFE_NO_PAD.encode(&bytes);
            prop_assert_eq!(RefreshToken::decode(&changed, &key("a")), None);
            prop_assert_eq!(RefreshToken::decode(&text[..20], &key("a")), None);
        }
    }
}
