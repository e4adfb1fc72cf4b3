//! The public keys that verify user tokens.
//!
//! - Tokens of identity name their key. The gateway learns new keys from identity before they sign.
//! - All other tokens, such as those of `hexcab token` or of another sign-in service, have the key
//!   of the configuration.

use std::{sync::Arc, time::Duration};

use hexcab_chassis::token::{
    TokenError, UserClaims,
    keys::{PublicKey, key_of},
};
use hexcab_proto::identity::v1::ListSigningKeysRequest;
use parking_lot::RwLock;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use crate::peers::Peers;

const RETRY_AFTER: Duration = Duration::from_secs(2);

pub struct UserKeys {
    configured: PublicKey,
    /// The keys of identity; `None` until it has answered.
    learned: RwLock<Option<Vec<PublicKey>>>,
}

impl UserKeys {
    pub const fn new(configured: PublicKey) -> Self {
        Self {
            configured,
            learned: RwLock::new(None),
        }
    }

    /// Returns the claims of a user token.
    ///
    /// # Errors
    /// If the token has expired or is not valid.
    pub fn verify(&self, token: &str) -> Result<UserClaims, TokenError> {
        let learned = self.learned.read();
        let named =
            key_of(token).and_then(|kid| learned.iter().flatten().find(|key| key.kid() == kid));
        let key = named.unwrap_or(&self.configured);
        key.verifier().verify_user(token)
    }

    /// Whether identity may know the key of this token. The gateway has not asked it yet, because
    /// it has just started.
    pub fn is_missing_key_of(&self, token: &str) -> bool {
        self.learned.read().is_none() && key_of(token).is_some()
    }

    /// All keys, the newest first.
    pub fn all(&self) -> Vec<PublicKey> {
        let mut keys = self.learned.read().clone().unwrap_or_default();
        if keys.iter().all(|key| key.kid() != self.configured.kid()) {
            keys.push(self.configured.clone());
        }
        keys
    }

    fn learn(&self, keys: Vec<PublicKey>) {
        *self.learned.write() = Some(keys);
    }

    /// Learns the keys of identity until shutdown. Without identity there is nothing to learn.
    pub async fn follow(
        self: Arc<Self>,
        peers: Arc<Peers>,
        interval: Duration,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let Ok(identity) = peers.identity() else {
            // An empty list and not `None`, which would mean that keys may still come.
            self.learn(Vec::new());
            return Ok(());
        };

        let learning = async {
            loop {
                let request = ListSigningKeysRequest {};
                let mut signing_keys = identity.signing_keys.clone();
                let pause = match signing_keys.list_signing_keys(request).await {
                    Ok(answer) => {
                        let keys = answer
                            .into_inner()
                            .keys
                            .into_iter()
                            .filter_map(|key| PublicKey::from_bytes(&key.public_key).ok());
                        self.learn(keys.collect());
                        interval
                    }
                    Err(_) => RETRY_AFTER,
                };
                sleep(pause).await;
            }
        };
        shutdown.run_until_cancelled(learning).await;
        Ok(())
    }
}
