//! The key that signs access tokens, and the published keys.
//!
//! A key follows from its id and the service's secret, so all replicas have the same keys, and the
//! database has none.

use std::{sync::Arc, time::Duration};

use anyhow::Context as _;
use hexcab_chassis::{
    Clock, Secret,
    token::{Signer, TokenError, keys::KeyPair},
};
use hexcab_types::{RequestId, Timestamp};
use parking_lot::RwLock;
use uuid::Uuid;

use super::{
    domain::signing_key::{KeyHistory, PUBLISHED_BEFORE, RELOAD_AFTER, SigningKey},
    store::SignInStore,
};
use crate::{
    database::Database,
    domain::hash_key::{HashKey, Purpose},
    sign_in::store::signing_keys::NewSigningKey,
    status::Failure,
};

pub struct PublishedKey {
    pub pair: KeyPair,
    /// From when it signs; none for the key of the configuration.
    pub signs_from: Option<Timestamp>,
}

/// Signs access tokens, and changes the key.
#[derive(Clone)]
pub struct SigningKeys {
    store: SignInStore,
    clock: Clock,
    hash_key: HashKey,
    configured: KeyPair,
    /// The keys of the database, and when they were read.
    known: Arc<RwLock<Option<(Timestamp, KeyHistory)>>>,
}

impl SigningKeys {
    /// Reads the key of the configuration.
    ///
    /// # Errors
    /// If it is not an Ed25519 private key.
    pub fn new(
        store: Database,
        clock: Clock,
        hash_key: HashKey,
        configured: &Secret,
    ) -> anyhow::Result<Self> {
        let configured = KeyPair::from_pem(configured.expose()).context(
            "user_private_key_file must name the PEM file of the Ed25519 key for user tokens",
        )?;
        Ok(Self {
            store: SignInStore::new(store),
            clock,
            hash_key,
            configured,
            known: Arc::default(),
        })
    }

    /// Signs with the current key.
    ///
    /// # Errors
    /// Returns an error when the database is not available or the key cannot be used.
    pub async fn signer(&self) -> Result<Signer, Failure> {
        let now = self.clock.now();
        // A copy, because the lock must not be held while the database is read.
        let known = self.known.read().clone();
        let history = match known {
            Some((read_at, history)) if now < read_at + RELOAD_AFTER => history,
            Some(_) | None => self.read().await?,
        };
        match history.signing(now) {
            Some(key) => Ok(self.pair(key)?.signer),
            None => Ok(self.configured.signer.clone()),
        }
    }

    async fn read(&self) -> Result<KeyHistory, Failure> {
        let now = self.clock.now();
        let history = self.store.signing_keys().await?;
        *self.known.write() = Some((now, history.clone()));
        Ok(history)
    }

    fn pair(&self, key: SigningKey) -> Result<KeyPair, TokenError> {
        KeyPair::from_secret(&self.hash_key.hash(Purpose::SigningKey, key.id, &[]))
    }

    /// The published keys, the newest first.
    ///
    /// # Errors
    /// Returns an error when the database is not available or a key cannot be used.
    pub async fn published(&self) -> Result<Vec<PublishedKey>, Failure> {
        let history = self.read().await?;
        let (keys, with_configured) = history.published(self.clock.now());
        let keys = keys.iter().map(|key| self.publish(*key));
        let configured = with_configured.then(|| {
            Ok(PublishedKey {
                pair: self.configured.clone(),
                signs_from: None,
            })
        });
        keys.chain(configured).collect()
    }

    fn publish(&self, key: SigningKey) -> Result<PublishedKey, Failure> {
        Ok(PublishedKey {
            pair: self.pair(key)?,
            signs_from: Some(key.signs_from),
        })
    }

    /// Makes a new key, which signs after a while. A repeated request returns the same key.
    ///
    /// # Errors
    /// Returns an error when the database is not available or the key cannot be used.
    pub async fn rotate(&self, request: RequestId) -> Result<PublishedKey, Failure> {
        let now = self.clock.now();
        let new = NewSigningKey {
            key: SigningKey {
                id: Uuid::now_v7(),
                signs_from: now + PUBLISHED_BEFORE,
            },
            request,
            created_at: now,
        };
        let key = self.store.add_signing_key(&new).await?;
        tracing::info!(key = %key.id, signs_from = %key.signs_from, "there is a new key for access tokens");
        self.publish(key)
    }

    /// Makes a new key if the newest one has signed for this time. With 0 this does nothing.
    ///
    /// # Errors
    /// Returns an error when the database is not available or the key cannot be used.
    pub async fn rotate_after(&self, every: Duration) -> Result<(), Failure> {
        let history = self.read().await?;
        if history.is_due(every, self.clock.now()) {
            // Each key has one automatic successor, however many replicas there are.
            let newest = history.0.first().map_or(Uuid::nil(), |newest| newest.id);
            self.rotate(newest.into()).await?;
        }
        Ok(())
    }
}
