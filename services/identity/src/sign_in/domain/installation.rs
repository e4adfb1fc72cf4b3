//! Installations of apps. Anybody can request codes for a phone number, and enter wrong ones. So
//! that this does not keep the owner of the number out, the codes of an installation work only
//! there, and one with which the owner has signed in before has limits of its own.

use std::time::Duration;

use uuid::Uuid;

use crate::domain::hash_key::{HashKey, Purpose};

/// How long an installation is known after a sign-in.
pub const KNOWN_FOR: Duration = Duration::from_secs(365 * 24 * 3_600);

/// An installation of an app: the hash of the random id that it has created.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Installation([u8; 32]);

impl Installation {
    /// The installation with this id. Returns none for an app that has no id.
    pub fn new(id: &str, key: &HashKey) -> Option<Self> {
        let hash = || key.hash(Purpose::Installation, Uuid::nil(), id.as_bytes());
        (!id.is_empty()).then(|| Self(hash()))
    }

    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}
