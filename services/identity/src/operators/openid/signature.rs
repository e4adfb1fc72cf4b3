//! Verifies the signature of ID tokens with the keys that the provider publishes.

use anyhow::{Context as _, ensure};
use jsonwebtoken::{
    Algorithm, DecodingKey, Validation, decode, decode_header,
    jwk::{Jwk, PublicKeyUse},
};
use serde_json::Value;

use crate::operators::domain::id_token::IdToken;

/// The accepted algorithms: those with a public key.
const ALGORITHMS: [Algorithm; 9] = [
    Algorithm::RS256,
    Algorithm::RS384,
    Algorithm::RS512,
    Algorithm::PS256,
    Algorithm::PS384,
    Algorithm::PS512,
    Algorithm::ES256,
    Algorithm::ES384,
    Algorithm::EdDSA,
];

/// Verifies the signature of a token with the key that it names. Its claims are checked by
/// [`IdToken::check`].
///
/// # Errors
/// If none of the keys has signed it, or a claim is missing.
pub fn verify(token: &str, keys: &[Jwk]) -> anyhow::Result<IdToken> {
    let header = decode_header(token).context("the ID token cannot be read")?;
    ensure!(
        ALGORITHMS.contains(&header.alg),
        "the ID token is signed with {:?}, which is not accepted",
        header.alg
    );
    let mut validation = Validation::new(header.alg);
    validation.validate_exp = false;
    validation.validate_aud = false;
    validation.required_spec_claims.clear();
    let fits = |key: &&Jwk| {
        let common = &key.common;
        let has_name = header.kid.is_none() || common.key_id == header.kid;
        has_name && !matches!(common.public_key_use, Some(PublicKeyUse::Encryption))
    };
    let verified = keys
        .iter()
        .filter(fits)
        .find_map(|key| {
            let key = DecodingKey::from_jwk(key).ok()?;
            decode::<Value>(token, &key, &validation).ok()
        })
        .context("none of the provider's keys has signed the ID token")?;
    serde_json::from_value(verified.claims).context("the ID token lacks a claim")
}
