//! A browser with a software authenticator: it creates a passkey, and signs challenges with it
//! (WebAuthn, section 6).

use std::sync::Arc;

use aws_lc_rs::{
    rand::SystemRandom,
    signature::{ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair, KeyPair as _},
};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

/// Flags of the authenticator data.
const USER_PRESENT: u8 = 0x01;
const USER_VERIFIED: u8 = 0x04;
const HAS_CREDENTIAL: u8 = 0x40;

/// An authenticator with one passkey, and the browser in front of it.
#[derive(Clone)]
pub struct Authenticator {
    pub key: Arc<EcdsaKeyPair>,
    pub credential_id: [u8; 16],
    pub user_handle: String,
    /// The page on which the browser uses the passkey.
    pub origin: &'static str,
    /// Whether the user enters their PIN.
    pub verifies_user: bool,
    /// The signature counter. It grows with each use.
    pub counter: u32,
}

impl Authenticator {
    /// Creates a passkey, and returns it with the answer of the browser.
    pub fn create(options: &str) -> (Self, String) {
        let options: Value = serde_json::from_str(options).unwrap();
        let selection = &options["authenticatorSelection"];
        assert_eq!(selection["residentKey"], "required");
        assert_eq!(selection["userVerification"], "required");
        assert_eq!(
            options["extensions"],
            json!({}),
            "authenticators may know none"
        );
        let this = Self {
            key: new_key(),
            credential_id: rand::random(),
            user_handle: text(&options["user"]["id"]),
            origin: "http://localhost:8080",
            verifies_user: true,
            counter: 1,
        };
        let answer = this.created(&options);
        (this, answer)
    }

    fn created(&self, options: &Value) -> String {
        let mut data = self.data(&text(&options["rp"]["id"]), HAS_CREDENTIAL);
        data.extend([0; 16]); // the kind of authenticator, which is not told
        data.extend(16_u16.to_be_bytes());
        data.extend(self.credential_id);
        // An uncompressed point is the byte 4, x and y.
        let point = self.key.public_key().as_ref();
        // COSE key in CBOR: {1: 2 (EC2), 3: -7 (ES256), -1: 1 (P-256), -2: x, -3: y}
        data.extend([0xA5, 0x01, 0x02, 0x03, 0x26, 0x20, 0x01, 0x21, 0x58, 0x20]);
        data.extend(&point[1..33]);
        data.extend([0x22, 0x58, 0x20]);
        data.extend(&point[33..]);
        // {"fmt": "none", "attStmt": {}, "authData": data}
        let mut object = b"\xA3\x63fmt\x64none\x67attStmt\xA0\x68authData\x58".to_vec();
        object.push(data.len().try_into().unwrap());
        object.extend(&data);
        let client = self.client_data("webauthn.create", options);
        let id = URL_SAFE_NO_PAD.encode(self.credential_id);
        json!({
            "id": id,
            "rawId": id,
            "type": "public-key",
            "authenticatorAttachment": "platform",
            "clientExtensionResults": {"credProps": {"rk": true}},
            "response": {
                "clientDataJSON": URL_SAFE_NO_PAD.encode(&client),
                "attestationObject": URL_SAFE_NO_PAD.encode(&object),
                "authenticatorData": URL_SAFE_NO_PAD.encode(&data),
                "transports": ["internal"],
            },
        })
        .to_string()
    }

    pub fn sign(&mut self, options: &str) -> String {
        self.counter += 1;
        let options: Value = serde_json::from_str(options).unwrap();
        assert_eq!(options["userVerification"], "required");
        assert_eq!(options["allowCredentials"], json!([]), "any passkey");
        let data = self.data(&text(&options["rpId"]), 0);
        let client = self.client_data("webauthn.get", &options);
        let signed = [data.as_slice(), &Sha256::digest(&client)].concat();
        let signature = self.key.sign(&SystemRandom::new(), &signed).unwrap();
        let id = URL_SAFE_NO_PAD.encode(self.credential_id);
        json!({
            "id": id,
            "rawId": id,
            "type": "public-key",
            "clientExtensionResults": {},
            "response": {
                "clientDataJSON": URL_SAFE_NO_PAD.encode(&client),
                "authenticatorData": URL_SAFE_NO_PAD.encode(&data),
                "signature": URL_SAFE_NO_PAD.encode(signature),
                "userHandle": self.user_handle,
            },
        })
        .to_string()
    }

    /// The same passkey with another key, as somebody would make it who knows only its id.
    pub fn forged(&self) -> Self {
        Self {
            key: new_key(),
            ..self.clone()
        }
    }

    fn data(&self, domain: &str, flags: u8) -> Vec<u8> {
        let verified = if self.verifies_user { USER_VERIFIED } else { 0 };
        let mut data = Sha256::digest(domain).to_vec();
        data.push(USER_PRESENT | verified | flags);
        data.extend(self.counter.to_be_bytes());
        data
    }

    fn client_data(&self, kind: &str, options: &Value) -> Vec<u8> {
        let data = json!({
            "type": kind,
            "challenge": options["challenge"],
            "origin": self.origin,
            "crossOrigin": false,
        });
        data.to_string().into_bytes()
    }
}

fn new_key() -> Arc<EcdsaKeyPair> {
    Arc::new(EcdsaKeyPair::generate(&ECDSA_P256_SHA256_ASN1_SIGNING).unwrap())
}

fn text(value: &Value) -> String {
    value.as_str().unwrap().to_owned()
}
