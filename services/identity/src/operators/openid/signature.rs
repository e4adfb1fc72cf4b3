//! Verifies the signature of ID tokens with the keys that the provider publishes.

use anyhow::{Context as _, ensure};
use jsonwebtoken::{
    Algorithm, DecodingKey, DecodingKeyKind, Validation, decode, decode_header,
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
            let key = decoding_key(key)?;
            decode::<Value>(token, &key, &validation).ok()
        })
        .context("none of the provider's keys has signed the ID token")?;
    serde_json::from_value(verified.claims).context("the ID token lacks a claim")
}

/// Some providers write an RSA modulus with a leading zero byte (RFC 7518, section 6.3.1.1), which
/// aws-lc refuses.
fn decoding_key(jwk: &Jwk) -> Option<DecodingKey> {
    let key = DecodingKey::from_jwk(jwk).ok()?;
    if let DecodingKeyKind::RsaModulusExponent { n, e } = key.kind()
        && let [0, modulus @ ..] = n.as_slice()
    {
        return Some(DecodingKey::from_rsa_raw_components(modulus, e));
    }
    Some(key)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const PADDED_MODULUS: &str = "\
        AM0fIRLuGZlXp3fbRiTPsIM_i9imfeyFxgBbV5dPxJ4mz_AZTu9vCnnpLxaQQKpTiEOtDEDPNUhNere8hvC64abwgk\
        NUEIonN164qZXxzKKAPG1sKRITZ_f8tcpZbRUsq0Bqpnu1CtERiMlktgYvEDUazf-NtLLiTVhwczs8VmbG_el9BnoF\
        Xuqyi-S016-uqDTPbWj0uCgv8eHryhMauzd_Sjw6GdqMEHv40uON54tJXuPkjI0JY2WtoZcjIqyAv5ZV7gFIKRf5iE\
        yh-p7NOn1ahk7DF87ufpycpXI736AUPDArZw2hiXYY6EZr4qSgSTM3dya_YRN1hAXGgqA1OVc";
    const TOKEN: &str = "\
        eyJhbGciOiJSUzI1NiJ9.eyJpc3MiOiJpIiwic3ViIjoiYW5hIiwiYXVkIjoiYSIsImV4cCI6MiwiaWF0IjoxfQ.Kl\
        2VFtG15-0HpUL5LxmIL8lCyVWYoaDMqk-b-hhWmyDvl-DVZAnJCmjglU4GkndMlceXkoWql9ntcXq8G66i4_ZWOtrl\
        0f7vHaL3nzWWv3N8GxJEFrAN8d1qPMznvL4ELEi4DplulSjq6wo23Yi8MzUE7akRPmFh5kxjet99EczRKae-uaXY6z\
        5czeVH_TNSKN3bEqpEFR5wLddWkNZOIXvJ9vGSiWPnDKYVXXJ7aS7wwtVdVm-tX8_tCOv2smEVyQce9_DkP8PRR-G-\
        PTNqru7JQaYEEp9B0Le7Kni2wOXHQw0HQ2gzMwBkNukm6Ozr7PWRwHg1OAQbIrGDHG9zag";

    #[test]
    fn an_rsa_modulus_may_have_a_leading_zero() {
        let key = json!({"kty": "RSA", "n": PADDED_MODULUS, "e": "AQAB"});
        let token = verify(TOKEN, &[serde_json::from_value(key).unwrap()]);
        assert_eq!(token.unwrap().sub, "ana");
    }
}
