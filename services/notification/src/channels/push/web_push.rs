//! Sends notifications to browsers through the push service of their maker (RFC 8030). A signed
//! token shows who sends them (VAPID, RFC 8292).

use std::time::Duration;

use anyhow::ensure;
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use hexcab_chassis::Clock;
use hexcab_sender::client::retry_after;
use jsonwebtoken::{Algorithm, Header};
use reqwest::{
    StatusCode, Url,
    header::{AUTHORIZATION, CONTENT_ENCODING, HeaderMap, HeaderName, HeaderValue},
};
use serde::Serialize;

use super::{Answer, Notification, encryption};
use crate::{channels::outgoing::Outgoing, keys::WebPushKey};

/// How long a token is valid. Push services accept at most 24 hours.
const TOKEN_VALID: Duration = Duration::from_secs(12 * 3_600);

/// Sends notifications to browsers.
pub struct WebPush {
    key: WebPushKey,
    contact: Option<String>,
    outgoing: Outgoing,
    clock: Clock,
}

#[derive(Serialize)]
struct Claims<'a> {
    aud: String,
    exp: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    sub: Option<&'a str>,
}

impl WebPush {
    /// Creates a sender. `contact` is how the push services can reach the operator, or empty.
    ///
    /// # Errors
    /// If the contact has the wrong form.
    pub fn new(
        key: WebPushKey,
        contact: &str,
        outgoing: Outgoing,
        clock: Clock,
    ) -> anyhow::Result<Self> {
        ensure!(
            contact.is_empty() || contact.starts_with("mailto:") || contact.starts_with("https://"),
            "push.contact {contact:?} must begin with mailto: or https://"
        );
        Ok(Self {
            key,
            contact: Some(contact.to_owned()).filter(|contact| !contact.is_empty()),
            outgoing,
            clock,
        })
    }

    /// The public key, as browsers expect it.
    pub fn public_key(&self) -> String {
        URL_SAFE_NO_PAD.encode(&self.key.public)
    }

    /// Sends a notification to the browser with this endpoint, public key and authentication
    /// secret.
    pub async fn send(
        &self,
        endpoint: &str,
        public_key: &[u8],
        auth_secret: &[u8],
        notification: &Notification,
    ) -> Answer {
        let body = serde_json::to_vec(notification)
            .ok()
            .and_then(|text| encryption::encrypt(&text, public_key, auth_secret).ok());
        let (Some(body), Some(headers)) = (body, self.headers(endpoint, notification)) else {
            // The keys were checked when the device was added.
            return Answer::DeadDevice;
        };
        let response = match self.outgoing.post(endpoint, headers, body).await {
            Ok(response) => response,
            Err(error) => return Answer::retry(error),
        };
        let status = response.status();
        match status {
            StatusCode::NOT_FOUND | StatusCode::GONE => Answer::DeadDevice,
            _ if status.is_success() => Answer::Sent,
            StatusCode::TOO_MANY_REQUESTS | StatusCode::REQUEST_TIMEOUT => Answer::Retry {
                error: format!("the response is {status}"),
                after: retry_after(response.headers(), &self.clock),
            },
            _ if status.is_server_error() => Answer::Retry {
                error: format!("the response is {status}"),
                after: retry_after(response.headers(), &self.clock),
            },
            _ => Answer::Refused(format!("the response is {status}")),
        }
    }

    fn headers(&self, endpoint: &str, notification: &Notification) -> Option<HeaderMap> {
        let ttl = notification.ttl.as_secs().to_string();
        let mut headers = HeaderMap::new();
        headers.insert(CONTENT_ENCODING, HeaderValue::from_static("aes128gcm"));
        headers.insert(
            AUTHORIZATION,
            HeaderValue::try_from(self.authorization(endpoint)?).ok()?,
        );
        for (name, value) in [
            ("ttl", ttl.as_str()),
            ("urgency", "high"),
            ("topic", &notification.tag),
        ] {
            headers.insert(
                HeaderName::from_static(name),
                HeaderValue::try_from(value).ok()?,
            );
        }
        Some(headers)
    }

    fn authorization(&self, endpoint: &str) -> Option<String> {
        let claims = Claims {
            aud: Url::parse(endpoint).ok()?.origin().ascii_serialization(),
            exp: (self.clock.now() + TOKEN_VALID).timestamp(),
            sub: self.contact.as_deref(),
        };
        let header = Header::new(Algorithm::ES256);
        let token = jsonwebtoken::encode(&header, &claims, &self.key.private).ok()?;
        Some(format!("vapid t={token}, k={}", self.public_key()))
    }
}
