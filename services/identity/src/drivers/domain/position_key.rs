//! Position keys: secrets with which another app on a driver's phone, such as Traccar Client,
//! reports where the driver is.
//!
//! A secret is a part of an address that people may type on a phone. So it is short, and has no
//! letters that look like digits.

use hexcab_types::{DriverId, PositionKeyId, Timestamp};
use sha2::{Digest as _, Sha256};

/// How each secret begins. The gateway recognises keys by it.
const PREFIX: &str = "pos_";
/// The 32 characters of a secret. There is no `i`, `l`, `o` or `u` (Crockford's base 32).
const ALPHABET: &[u8; 32] = b"0123456789abcdefghjkmnpqrstvwxyz";
/// Number of random characters, of 5 bits each.
const LENGTH: usize = 26;

/// Maximum number of working keys of a driver.
pub const KEYS_MAX: i64 = 10;

/// A position key without its secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PositionKey {
    pub id: PositionKeyId,
    /// The driver whose position it can write.
    pub driver: DriverId,
    /// The phone or app that has it.
    pub title: String,
    /// Where the driver works.
    pub city: String,
    /// Whether the driver is available for requests while they have no trip.
    pub available: bool,
    pub created_at: Timestamp,
    /// When it was used last, up to a minute late.
    pub last_used_at: Option<Timestamp>,
}

/// The secret of a key. It has no `Debug`, so that it gets into no log by mistake.
pub struct PositionSecret(String);

impl PositionSecret {
    /// A secret of these random bytes, of which 5 bits each are used.
    pub fn new(random: [u8; LENGTH]) -> Self {
        let characters = random.map(|byte| char::from(ALPHABET[usize::from(byte & 31)]));
        Self(PREFIX.chars().chain(characters).collect())
    }

    /// A secret as an app has sent it. Phones write capitals at the beginning of a word, and people
    /// confuse some characters.
    pub fn sent(text: &str) -> Self {
        let text = text.trim().to_lowercase();
        let (prefix, rest) = text.split_at_checked(PREFIX.len()).unwrap_or(("", &text));
        let rest = rest.chars().map(|character| match character {
            'o' => '0',
            'i' | 'l' => '1',
            other => other,
        });
        Self(prefix.chars().chain(rest).collect())
    }

    pub fn into_text(self) -> String {
        self.0
    }

    /// The hash by which a key is found. Nobody can find 130 random bits by trying, so a hash
    /// without a key is enough.
    pub fn hash(&self) -> [u8; 32] {
        Sha256::digest(&self.0).into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_found_however_somebody_types_it() {
        let random = std::array::from_fn(|index| index as u8 * 9);
        let secret = PositionSecret::new(random);
        let hash = secret.hash();
        let text = secret.into_text();
        assert_eq!(text, "pos_09jv4dpz8ht3cny7gs2bmx6fr1");
        for typed in [
            text.to_uppercase(),
            format!(" {text}\n"),
            text.replace("_0", "_O"),
        ] {
            assert_eq!(PositionSecret::sent(&typed).hash(), hash, "{typed}");
        }
        for other in ["", "pos", "pos_", &text[1..], &text[..29], "pös_1"] {
            assert_ne!(PositionSecret::sent(other).hash(), hash, "{other}");
        }
    }
}
