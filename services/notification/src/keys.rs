//! The keys that follow from the secret of the service. Replicas with the same secret have the same
//! keys, and the database has none of them.

use anyhow::{Context as _, ensure};
use aws_lc_rs::{
    agreement::{self, PrivateKey},
    hmac,
    signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair},
};
use hexcab_sender::signature::WebhookSecret;
use hexcab_types::id::WebhookId;
use jsonwebtoken::EncodingKey;
use uuid::Uuid;

/// Minimum length of the secret in characters.
const SECRET_MIN: usize = 32;
/// Of 2^32 derived numbers, one is not a valid key, and the next one is used.
const KEY_TRIES: u8 = 10;

#[derive(Clone)]
pub struct Keys(hmac::Key);

/// The key pair with which push services recognise this application.
#[derive(Clone)]
pub struct WebPushKey {
    /// Signs the tokens for push services.
    pub private: EncodingKey,
    /// The uncompressed point.
    pub public: Vec<u8>,
}

impl Keys {
    /// Reads the secret.
    ///
    /// # Errors
    /// If it is too short.
    pub fn new(secret: &str) -> anyhow::Result<Self> {
        let secret = secret.trim();
        ensure!(
            secret.len() >= SECRET_MIN,
            "the secret must have at least {SECRET_MIN} random characters"
        );
        Ok(Self(hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes())))
    }

    /// A signing secret of a webhook. The first one has the number 0.
    pub fn webhook_secret(&self, webhook: WebhookId, number: i32) -> WebhookSecret {
        let purpose = match number {
            0 => webhook.name(),
            _ => format!("{}/secrets/{number}", webhook.name()),
        };
        WebhookSecret::new(self.derive(&purpose))
    }

    /// The hash of the digits of a code that was sent to an e-mail address.
    pub fn email_code_hash(&self, code: Uuid, digits: &str) -> [u8; 32] {
        self.derive(&format!("email-codes/{code}/{digits}"))
    }

    /// The key pair for Web Push.
    ///
    /// # Errors
    /// If the cryptographic library refuses the key.
    pub fn web_push_key(&self) -> anyhow::Result<WebPushKey> {
        let mut tried = (0..KEY_TRIES).map(|number| {
            let private = self.derive(&format!("web-push/{number}"));
            let key = PrivateKey::from_private_key(&agreement::ECDH_P256, &private).ok()?;
            Some((private, key.compute_public_key().ok()?))
        });
        let (private, public) = tried
            .find_map(|key| key)
            .context("cannot derive a key for Web Push")?;
        let pair = EcdsaKeyPair::from_private_key_and_public_key(
            &ECDSA_P256_SHA256_FIXED_SIGNING,
            &private,
            public.as_ref(),
        );
        let document = pair
            .ok()
            .and_then(|pair| pair.to_pkcs8v1().ok())
            .context("cannot encode the key for Web Push")?;
        Ok(WebPushKey {
            private: EncodingKey::from_ec_der(document.as_ref()),
            public: public.as_ref().to_vec(),
        })
    }

    fn derive(&self, purpose: &str) -> [u8; 32] {
        let mut key = [0; 32];
        key.copy_from_slice(hmac::sign(&self.0, purpose.as_bytes()).as_ref());
        key
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_same_secret_gives_the_same_keys() {
        let keys = |letter: &str| Keys::new(&letter.repeat(32)).unwrap();
        let one = WebhookId::from(Uuid::from_u128(1));
        let other = Uuid::from_u128(2).into();
        let secret = |letter, webhook| keys(letter).webhook_secret(webhook, 0).to_string();
        assert_eq!(secret("a", one), secret("a", one));
        assert_ne!(secret("a", one), secret("a", other));
        assert_ne!(secret("a", one), secret("b", one));
        let public = |letter| keys(letter).web_push_key().unwrap().public;
        assert_eq!(public("a"), public("a"));
        assert_ne!(public("a"), public("b"));
        assert!(Keys::new("short").is_err());
    }
}
