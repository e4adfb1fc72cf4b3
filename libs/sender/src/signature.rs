//! Signatures of webhooks, as Standard Webhooks describes them
//! (<https://www.standardwebhooks.com>).

use std::fmt;

use aws_lc_rs::hmac;
use base64::{Engine as _, engine::general_purpose::STANDARD};

/// The prefix of secrets. The key follows in base64.
const PREFIX: &str = "whsec_";
/// Minimum length of the key in bytes.
pub(crate) const KEY_MIN: usize = 24;

/// The signing secret of a webhook. Its text is what the receiver needs.
#[derive(Clone)]
pub struct WebhookSecret(Vec<u8>);

impl fmt::Display for WebhookSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{PREFIX}{}", STANDARD.encode(&self.0))
    }
}

impl WebhookSecret {
    pub fn new(bytes: [u8; 32]) -> Self {
        Self(bytes.to_vec())
    }

    /// Reads a secret, which must have at least [`KEY_MIN`] bytes.
    pub fn parse(text: &str) -> Option<Self> {
        let key = STANDARD.decode(text.strip_prefix(PREFIX)?).ok()?;
        (key.len() >= KEY_MIN).then_some(Self(key))
    }

    pub fn sign(&self, id: &str, timestamp: i64, body: &str) -> String {
        let key = hmac::Key::new(hmac::HMAC_SHA256, &self.0);
        let signature = hmac::sign(&key, format!("{id}.{timestamp}.{body}").as_bytes());
        format!("v1,{}", STANDARD.encode(signature))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The example in the documentation of Standard Webhooks.
    #[test]
    fn the_signature_is_that_of_standard_webhooks() {
        let secret = WebhookSecret::parse("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw").unwrap();
        let id = "msg_p5jXN8AQM9LWM0D4loKWxJek";
        let signature = secret.sign(id, 1_614_265_330, r#"{"test": 2432232314}"#);
        assert_eq!(signature, "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
    }

    #[test]
    fn a_secret_can_be_read_again_and_a_short_one_is_refused() {
        let text = WebhookSecret::new([7; 32]).to_string();
        let read = WebhookSecret::parse(&text).map(|secret| secret.to_string());
        assert_eq!(read, Some(text));
        for text in ["", "whsec_c2hvcnQ=", "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"] {
            assert!(WebhookSecret::parse(text).is_none(), "{text}");
        }
    }
}
