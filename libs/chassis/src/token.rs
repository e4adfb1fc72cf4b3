//! Signed tokens (JWT with EdDSA), verified as RFC 8725 recommends: one algorithm, an explicit
//! `typ`, issuer, audience and expiry. [`keys`] has keys that change.

pub mod keys;

use std::fmt::Display;

use ed25519_dalek::pkcs8::{
    EncodePrivateKey as _, EncodePublicKey as _, spki::der::pem::LineEnding,
};
use jsonwebtoken::{Algorithm, DecodingKey, EncodingKey, Header, Validation};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

pub(crate) const ISSUER: &str = "hexcab";
pub(crate) const AUDIENCE: &str = "hexcab";
/// The `typ` of a user token (RFC 9068).
pub const USER_TOKEN_TYPE: &str = "at+jwt";
/// Allowed difference between the clocks of two machines, seconds.
const LEEWAY_S: u64 = 5;

/// Why a token or key is rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TokenError {
    /// The token was valid until its expiry.
    #[error("the token has expired")]
    Expired,
    /// The signature, algorithm, type, issuer, audience or format is wrong.
    #[error("the token is not valid: {0}")]
    Invalid(String),
    /// A key cannot be read, or signing failed.
    #[error("cannot use the signing key: {0}")]
    Key(String),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserClaims {
    pub iss: String,
    /// The audiences. They must include [`AUDIENCE`]. In the token this is a text or a list (RFC
    /// 7519, section 4.1.3).
    #[serde(with = "audience")]
    pub aud: Vec<String>,
    /// The user: `riders/…`, `drivers/…`, or `roles/…/operators/…`, which can follow `fleets/…/`.
    pub sub: String,
    /// Time of issue, seconds since 1970, machine time.
    pub iat: i64,
    /// Expiry, seconds since 1970, machine time.
    pub exp: i64,
    pub jti: String,
    /// The user's session in identity: `sessions/…`. Tokens of other issuers have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sid: Option<String>,
    /// Identity adds this for a driver who may go online at the time of issue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approval: Option<DriverApproval>,
}

/// What a driver may do. The gateway relies on it while it has no answer from identity.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DriverApproval {
    /// The products of the vehicle in use. An empty list means no restriction.
    pub products: Vec<String>,
    /// What driver and vehicle offer, such as `wheelchair`.
    pub features: Vec<String>,
    /// The required document that expires first.
    pub next_to_expire: Option<ExpiringDocument>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExpiringDocument {
    pub kind: String,
    /// The last valid day, such as `2027-05-30`.
    pub expire_date: String,
}

/// Creates the claims for a user, issued at `now_s` (machine time, seconds since 1970) and valid
/// for `ttl_s` seconds.
pub fn user_claims(sub: String, now_s: i64, ttl_s: i64) -> UserClaims {
    UserClaims {
        iss: ISSUER.to_owned(),
        aud: vec![AUDIENCE.to_owned()],
        sub,
        iat: now_s,
        exp: now_s + ttl_s,
        jti: format!("{:032x}", rand::random::<u128>()),
        sid: None,
        approval: None,
    }
}

/// Writes one audience as a text and several as a list.
mod audience {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Audience {
        One(String),
        Many(Vec<String>),
    }

    pub(crate) fn serialize<S: Serializer>(
        aud: &[String],
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        match aud {
            [one] => one.serialize(serializer),
            many => many.serialize(serializer),
        }
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Vec<String>, D::Error> {
        Ok(match Audience::deserialize(deserializer)? {
            Audience::One(one) => vec![one],
            Audience::Many(many) => many,
        })
    }
}

/// Creates an Ed25519 key pair as PEM: the private key (PKCS #8) and the public key (SPKI).
///
/// # Errors
/// If the keys cannot be encoded.
pub fn generate_keys() -> Result<(String, String), TokenError> {
    let key = ed25519_dalek::SigningKey::from_bytes(&rand::random::<[u8; 32]>());
    let private = key.to_pkcs8_pem(LineEnding::LF).map_err(key_error)?;
    let public = key.verifying_key().to_public_key_pem(LineEnding::LF);
    Ok((private.to_string(), public.map_err(key_error)?))
}

fn key_error(error: impl Display) -> TokenError {
    TokenError::Key(error.to_string())
}

#[derive(Clone)]
pub struct Signer {
    key: EncodingKey,
    /// The id of the key, for the header of each token.
    kid: Option<String>,
}

impl Signer {
    /// Reads a private key in PEM (PKCS #8).
    ///
    /// # Errors
    /// If it is not an Ed25519 private key.
    pub fn from_pem(pem: &str) -> Result<Self, TokenError> {
        let key = EncodingKey::from_ed_pem(pem.as_bytes()).map_err(key_error)?;
        Ok(Self { key, kid: None })
    }

    /// Signs a token of this type with these claims.
    ///
    /// # Errors
    /// If the claims cannot be serialized.
    pub fn sign(&self, typ: &str, claims: &impl Serialize) -> Result<String, TokenError> {
        let mut header = Header::new(Algorithm::EdDSA);
        header.typ = Some(typ.to_owned());
        header.kid.clone_from(&self.kid);
        jsonwebtoken::encode(&header, claims, &self.key).map_err(key_error)
    }
}

#[derive(Clone)]
pub struct Verifier(DecodingKey);

impl Verifier {
    /// Reads a public key in PEM (SPKI).
    ///
    /// # Errors
    /// If it is not an Ed25519 public key.
    pub fn from_pem(pem: &str) -> Result<Self, TokenError> {
        let key = DecodingKey::from_ed_pem(pem.as_bytes());
        key.map(Self).map_err(key_error)
    }

    /// Returns the claims of a token of this type. Verifies the signature and the type but not the
    /// expiry, which the caller checks with its own clock.
    ///
    /// # Errors
    /// If the token is forged, malformed, or of another type.
    pub fn verify<T: DeserializeOwned + Clone>(
        &self,
        typ: &str,
        token: &str,
    ) -> Result<T, TokenError> {
        let mut rules = Validation::new(Algorithm::EdDSA);
        // The library would compare with the machine's clock, and a quote expires in the city's
        // time.
        rules.validate_exp = false;
        rules.validate_aud = false;
        rules.required_spec_claims.clear();
        self.decode(typ, token, &rules)
    }

    /// Returns the claims of a user token. Verifies type, issuer, audience and expiry (machine
    /// time).
    ///
    /// # Errors
    /// If the token has expired or is not valid.
    pub fn verify_user(&self, token: &str) -> Result<UserClaims, TokenError> {
        let mut rules = Validation::new(Algorithm::EdDSA);
        rules.set_issuer(&[ISSUER]);
        rules.set_audience(&[AUDIENCE]);
        rules.set_required_spec_claims(&["exp", "iss", "aud", "sub"]);
        rules.leeway = LEEWAY_S;
        self.decode(USER_TOKEN_TYPE, token, &rules)
    }

    fn decode<T: DeserializeOwned + Clone>(
        &self,
        typ: &str,
        token: &str,
        rules: &Validation,
    ) -> Result<T, TokenError> {
        let data = jsonwebtoken::decode::<T>(token, &self.0, rules).map_err(|error| {
            if *error.kind() == jsonwebtoken::errors::ErrorKind::ExpiredSignature {
                TokenError::Expired
            } else {
                TokenError::Invalid(error.to_string())
            }
        })?;
        // The type may have the prefix `application/` (RFC 9068, section 4).
        let found = data.header.typ.as_deref().unwrap_or_default();
        if found.strip_prefix("application/").unwrap_or(found) == typ {
            Ok(data.claims)
        } else {
            Err(TokenError::Invalid(format!("its type is not {typ}")))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pair() -> (Signer, Verifier) {
        let (private, public) = generate_keys().unwrap();
        (
            Signer::from_pem(&private).unwrap(),
            Verifier::from_pem(&public).unwrap(),
        )
    }

    #[expect(
        clippy::disallowed_methods,
        reason = "user tokens follow the machine's time"
    )]
    pub(super) fn now_s() -> i64 {
        chrono::Utc::now().timestamp()
    }

    #[test]
    fn a_user_token_is_valid_until_it_expires() {
        let (signer, verifier) = pair();
        let good = user_claims("riders/x".into(), now_s(), 600);
        let token = signer.sign(USER_TOKEN_TYPE, &good).unwrap();
        assert_eq!(verifier.verify_user(&token), Ok(good));
        let old = user_claims("riders/x".into(), now_s() - 700, 600);
        assert_eq!(
            verifier.verify_user(&signer.sign(USER_TOKEN_TYPE, &old).unwrap()),
            Err(TokenError::Expired)
        );
    }

    #[test]
    fn a_token_may_have_several_audiences() {
        let (signer, verifier) = pair();
        let claims = user_claims("riders/x".into(), now_s(), 600);
        let one = serde_json::to_value(&claims).unwrap();
        assert_eq!(one["aud"], "hexcab");
        let both = UserClaims {
            aud: vec!["https://maps.example".into(), "hexcab".into()],
            ..claims
        };
        let token = signer.sign("application/at+jwt", &both).unwrap();
        assert_eq!(verifier.verify_user(&token), Ok(both));
    }

    #[test]
    fn a_token_with_a_wrong_key_type_issuer_or_audience_is_rejected() {
        let (signer, verifier) = pair();
        let (stranger, _) = pair();
        let claims = user_claims("riders/x".into(), now_s(), 600);
        let forged = stranger.sign(USER_TOKEN_TYPE, &claims).unwrap();
        let quote = signer.sign("quote+jwt", &claims).unwrap();
        let elsewhere = signer
            .sign(
                USER_TOKEN_TYPE,
                &UserClaims {
                    iss: "other".into(),
                    ..claims.clone()
                },
            )
            .unwrap();
        let for_others = signer
            .sign(
                USER_TOKEN_TYPE,
                &UserClaims {
                    aud: vec!["other".into(), "others".into()],
                    ..claims.clone()
                },
            )
            .unwrap();
        let mut tampered = signer.sign(USER_TOKEN_TYPE, &claims).unwrap();
        tampered.truncate(tampered.len() - 2);
        for bad in [
            forged,
            quote,
            elsewhere,
            for_others,
            tampered,
            String::new(),
            "a.b.c".into(),
        ] {
            assert!(
                matches!(verifier.verify_user(&bad), Err(TokenError::Invalid(_))),
                "{bad}"
            );
        }
    }

    #[test]
    fn a_token_without_signature_is_refused() {
        let (_, verifier) = pair();
        // {"alg":"none","typ":"at+jwt"}.{"sub":"operators/x"}.
        let none = "eyJhbGciOiJub25lIiwidHlwIjoiYXQrand0In0.eyJzdWIiOiJvcGVyYXRvcnMveCJ9.";
        assert!(verifier.verify_user(none).is_err());
    }
}
