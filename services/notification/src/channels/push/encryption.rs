//! Encrypts the content of a push notification for one browser (RFC 8291), in the format
//! `aes128gcm` (RFC 8188).

use aws_lc_rs::{
    aead::{AES_128_GCM, Aad, LessSafeKey, Nonce, UnboundKey},
    agreement::{ECDH_P256, ParsedPublicKey, PrivateKey, UnparsedPublicKey, agree},
    error::Unspecified,
    hkdf::{HKDF_SHA256, KeyType, Salt},
};

/// Length of a browser's authentication secret.
pub const AUTH_SECRET_LEN: usize = 16;
const SALT_LEN: usize = 16;
/// The size of a record. The content is shorter, so there is one.
const RECORD_SIZE: u32 = 4_096;
/// The byte that marks the end of the content in the last record.
const LAST_RECORD: u8 = 2;

/// Whether these bytes are an uncompressed point on the curve P-256.
pub fn is_public_key(bytes: &[u8]) -> bool {
    let key = UnparsedPublicKey::new(&ECDH_P256, bytes);
    bytes.first() == Some(&4) && ParsedPublicKey::try_from(&key).is_ok()
}

/// Encrypts a text for the browser with this public key and authentication secret.
///
/// # Errors
/// If the public key is invalid.
pub fn encrypt(text: &[u8], public_key: &[u8], auth_secret: &[u8]) -> Result<Vec<u8>, Unspecified> {
    let own = PrivateKey::generate(&ECDH_P256)?;
    encrypt_with(text, (public_key, auth_secret), &own, rand::random())
}

fn encrypt_with(
    text: &[u8],
    (public_key, auth_secret): (&[u8], &[u8]),
    own: &PrivateKey,
    salt: [u8; SALT_LEN],
) -> Result<Vec<u8>, Unspecified> {
    let own_key = own.compute_public_key()?;
    let own_public = own_key.as_ref();
    let theirs = UnparsedPublicKey::new(&ECDH_P256, public_key);
    let info: [&[u8]; 3] = [b"WebPush: info\0", public_key, own_public];
    let secret: [u8; 32] = agree(own, theirs, Unspecified, |shared| {
        derive(auth_secret, shared, &info)
    })?;
    let key: [u8; 16] = derive(&salt, &secret, &[b"Content-Encoding: aes128gcm\0"])?;
    let nonce: [u8; 12] = derive(&salt, &secret, &[b"Content-Encoding: nonce\0"])?;

    let mut content = text.to_vec();
    content.push(LAST_RECORD);
    let key = LessSafeKey::new(UnboundKey::new(&AES_128_GCM, &key)?);
    let nonce = Nonce::assume_unique_for_key(nonce);
    key.seal_in_place_append_tag(nonce, Aad::empty(), &mut content)?;

    let mut body = salt.to_vec();
    body.extend(RECORD_SIZE.to_be_bytes());
    body.extend(
        u8::try_from(own_public.len())
            .map_err(|_| Unspecified)?
            .to_be_bytes(),
    );
    body.extend(own_public);
    body.extend(content);
    Ok(body)
}

/// HKDF with SHA-256.
fn derive<const N: usize>(
    salt: &[u8],
    secret: &[u8],
    info: &[&[u8]],
) -> Result<[u8; N], Unspecified> {
    let mut key = [0; N];
    let extracted = Salt::new(HKDF_SHA256, salt).extract(secret);
    extracted.expand(info, Length(N))?.fill(&mut key)?;
    Ok(key)
}

struct Length(usize);

impl KeyType for Length {
    fn len(&self) -> usize {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};

    use super::*;

    fn decode(text: &str) -> Vec<u8> {
        URL_SAFE_NO_PAD.decode(text).unwrap()
    }

    /// The example in RFC 8291, section 5.
    #[test]
    fn the_result_is_that_of_the_standard() {
        let public_key = decode(
            "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4",
        );
        let auth_secret = decode("BTBZMqHH6r4Tts7J_aSIgg");
        let own = decode("yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw");
        let own = PrivateKey::from_private_key(&ECDH_P256, &own).unwrap();
        let salt = decode("DGv6ra1nlYgDCS1FRnbzlw").try_into().unwrap();
        let text = b"When I grow up, I want to be a watermelon";
        let body = encrypt_with(text, (&public_key, &auth_secret), &own, salt).unwrap();
        assert_eq!(
            URL_SAFE_NO_PAD.encode(body),
            "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_\
             yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN"
        );
    }

    #[test]
    fn only_points_on_the_curve_are_public_keys() {
        let own = PrivateKey::generate(&ECDH_P256).unwrap();
        let public = own.compute_public_key().unwrap();
        assert!(is_public_key(public.as_ref()));
        let mut wrong = public.as_ref().to_vec();
        wrong[40] ^= 1;
        for bytes in [&wrong[..], &[], &[4; 65]] {
            assert!(!is_public_key(bytes));
        }
    }
}
