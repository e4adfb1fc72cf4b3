//! Hashes with the service's secret. Without the secret, a copy of the database is useless: a code
//! cannot be found by trying all of them, and no refresh token can be made.

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Sha256;
use uuid::Uuid;

/// Minimum length of the secret.
const SECRET_MIN: usize = 32;
/// The length of an id.
const ID: usize = 16;

/// What a hash is for. A hash for one purpose is never valid for another one.
#[derive(Debug, Clone, Copy)]
pub enum Purpose {
    /// A sign-in code.
    Code,
    /// What a sign-in code is made from.
    CodeDigits,
    RefreshToken,
    /// The secret of an operator's one-time link.
    OperatorLink,
    /// The key of an operator's authenticator app.
    TotpKey,
    /// The id of an installation of an app.
    Installation,
    /// The e-mail address that somebody has entered to sign in.
    EnteredEmail,
    /// The secret in the cookie of a browser's session.
    BrowserSession,
    /// A key that signs access tokens.
    SigningKey,
    /// The passkey that somebody has used to sign in.
    EnteredPasskey,
    /// What a recovery code of an operator is made from.
    RecoveryCode,
    /// A recovery code of an operator, as it is stored.
    StoredRecoveryCode,
    /// The `state` of a single sign-on.
    SingleSignOn,
    /// The `nonce` of a single sign-on.
    Nonce,
    /// The code verifier of a single sign-on (PKCE).
    CodeVerifier,
    /// The key in the link of a customer's desk.
    DeskKey,
    /// The id of a rider whose phone number has no account.
    NewRider,
}

/// The secret is missing or too short.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the secret must have at least {SECRET_MIN} random characters")]
pub struct SecretTooShort;

/// Creates and checks hashes (HMAC-SHA256).
#[derive(Clone)]
pub struct HashKey(Hmac<Sha256>);

impl HashKey {
    /// Uses this secret.
    ///
    /// # Errors
    /// If it is too short.
    pub fn new(secret: &str) -> Result<Self, SecretTooShort> {
        if secret.len() < SECRET_MIN {
            return Err(SecretTooShort);
        }
        let key = Hmac::new_from_slice(secret.as_bytes());
        Ok(Self(key.expect("HMAC takes a key of any length")))
    }

    pub fn hash(&self, purpose: Purpose, id: Uuid, value: &[u8]) -> [u8; 32] {
        self.input(purpose, id, value)
            .finalize()
            .into_bytes()
            .into()
    }

    /// Whether this is the hash of the value. Takes the same time for all hashes.
    pub fn is_hash(&self, hash: &[u8], purpose: Purpose, id: Uuid, value: &[u8]) -> bool {
        self.input(purpose, id, value).verify_slice(hash).is_ok()
    }

    /// A secret text for the object with this id. It is always the same, so the database needs no
    /// copy of it.
    pub fn secret_of(&self, purpose: Purpose, id: Uuid) -> String {
        let hash = self.hash(purpose, id, &[]);
        URL_SAFE_NO_PAD.encode([id.as_bytes().as_slice(), &hash].concat())
    }

    /// The id of the object with this secret. Returns none if this service has not made it.
    pub fn id_of(&self, purpose: Purpose, secret: &str) -> Option<Uuid> {
        let bytes = URL_SAFE_NO_PAD.decode(secret.trim()).ok()?;
        let (id, hash) = bytes.split_at_checked(ID)?;
        let id = Uuid::from_slice(id).ok()?;
        self.is_hash(hash, purpose, id, &[]).then_some(id)
    }

    fn input(&self, purpose: Purpose, id: Uuid, value: &[u8]) -> Hmac<Sha256> {
        let purpose = match purpose {
            Purpose::Code => 1,
            Purpose::RefreshToken => 2,
            Purpose::OperatorLink => 3,
            Purpose::TotpKey => 4,
            Purpose::EnteredEmail => 5,
            Purpose::BrowserSession => 6,
            Purpose::SigningKey => 7,
            Purpose::EnteredPasskey => 8,
            Purpose::RecoveryCode => 9,
            Purpose::StoredRecoveryCode => 10,
            Purpose::SingleSignOn => 11,
            Purpose::Nonce => 12,
            Purpose::CodeVerifier => 13,
            Purpose::Installation => 14,
            Purpose::DeskKey => 15,
            Purpose::NewRider => 16,
            Purpose::CodeDigits => 17,
        };
        let mut hmac = self.0.clone();
        hmac.update(&[purpose]);
        hmac.update(id.as_bytes());
        hmac.update(value);
        hmac
    }
}
