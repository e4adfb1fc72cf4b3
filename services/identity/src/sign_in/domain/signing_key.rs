//! Which key signs access tokens, and which keys are published.
//!
//! A new key is published before it signs, so that every gateway knows it in time. An old one stays
//! published until its last token has expired. The first key is the one of the configuration.

use std::time::Duration;

use hexcab_types::Timestamp;
use uuid::Uuid;

use super::session::ACCESS_TTL;

/// How long a key is published before it signs. Gateways ask for new keys once per minute, and
/// other systems may cache the published keys for 5 minutes.
pub const PUBLISHED_BEFORE: Duration = Duration::from_secs(10 * 60);
/// How long a replica may use the keys that it has read. It can sign with the old key for this
/// time.
pub const RELOAD_AFTER: Duration = Duration::from_secs(60);
/// How long a key is published after its successor began to sign. The rest is for clocks that
/// differ.
const PUBLISHED_AFTER: Duration = Duration::from_secs(2 * ACCESS_TTL.as_secs());

/// A key that was made by a rotation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SigningKey {
    /// Its id, from which the key follows.
    pub id: Uuid,
    pub signs_from: Timestamp,
}

/// All keys, the newest first.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct KeyHistory(pub Vec<SigningKey>);

impl KeyHistory {
    /// The key that signs now; none if it is the one of the configuration.
    pub fn signing(&self, now: Timestamp) -> Option<SigningKey> {
        self.0.iter().copied().find(|key| key.signs_from <= now)
    }

    /// The published keys, the newest first, and whether the key of the configuration is one of
    /// them.
    pub fn published(&self, now: Timestamp) -> (&[SigningKey], bool) {
        // The first key that has signed for long enough is the oldest published one.
        let replaced_all = |key: &SigningKey| key.signs_from + PUBLISHED_AFTER <= now;
        match self.0.iter().position(replaced_all) {
            Some(oldest) => (&self.0[..=oldest], false),
            None => (&self.0, true),
        }
    }

    /// Whether it is time for a new key. With `every` 0 it never is.
    pub fn is_due(&self, every: Duration, now: Timestamp) -> bool {
        let newest = self.0.first();
        !every.is_zero() && newest.is_none_or(|newest| newest.signs_from + every <= now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_known_before_its_first_token_and_until_its_last_one_expires() {
        let at = |minute: i64| Timestamp::from_timestamp(1_800_000_000 + minute * 60, 0).unwrap();
        let key = |id, minute| SigningKey {
            id: Uuid::from_u128(id),
            signs_from: at(minute),
        };
        let second = key(2, 1_000);
        let first = key(1, 10);
        let history = KeyHistory(vec![second, first]);
        for (minute, signing, published, with_configured) in [
            (9, None, &[second, first][..], true),
            (10, Some(first), &[second, first], true),
            (29, Some(first), &[second, first], true),
            (30, Some(first), &[second, first], false),
            (1_000, Some(second), &[second, first], false),
            (1_019, Some(second), &[second, first], false),
            (1_020, Some(second), &[second], false),
        ] {
            let now = at(minute);
            assert_eq!(history.signing(now), signing, "{minute}");
            let expected = (published, with_configured);
            assert_eq!(history.published(now), expected, "{minute}");
            // The key of every valid token is published.
            for ago in [Duration::ZERO, ACCESS_TTL, ACCESS_TTL + RELOAD_AFTER] {
                let is_published = match history.signing(now - ago) {
                    Some(key) => history.published(now).0.contains(&key),
                    None => history.published(now).1,
                };
                assert!(is_published, "{minute}");
            }
        }
        let day = Duration::from_secs(24 * 3_600);
        assert!(!history.is_due(Duration::ZERO, at(100_000)));
        assert!(!history.is_due(day, at(1_000 + 24 * 60 - 1)));
        assert!(history.is_due(day, at(1_000 + 24 * 60)));
        assert!(KeyHistory::default().is_due(day, at(0)));
    }
}
