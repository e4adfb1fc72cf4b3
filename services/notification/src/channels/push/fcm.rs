//! Sends notifications through Firebase Cloud Messaging (HTTP v1 API), mostly to Android phones.
//!
//! The app gets a data message, and shows the notification itself.

use std::time::Duration;

use anyhow::Context as _;
use hexcab_chassis::Clock;
use hexcab_sender::client::{client_builder, describe, retry_after};
use hexcab_types::Timestamp;
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use reqwest::{Client, StatusCode};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::sync::Mutex;

use super::{Answer, CLIENT_TIMEOUT, Notification};
use crate::{config::FcmConfig, domain::message::Kind};

/// What the access token allows.
const SCOPE: &str = "https://www.googleapis.com/auth/firebase.messaging";
/// How long the signed request for an access token is valid. Google accepts at most an hour.
const REQUEST_VALID: Duration = Duration::from_secs(3_600);
/// An access token is replaced this long before it expires.
const TOKEN_SPARE: Duration = Duration::from_secs(300);

/// The part of a service account's key file that is needed.
#[derive(Deserialize)]
struct ServiceAccount {
    project_id: String,
    client_email: String,
    private_key: String,
    token_uri: String,
}

#[derive(Deserialize)]
struct AccessToken {
    access_token: String,
    expires_in: u64,
}

/// Sends notifications through FCM.
pub struct Fcm {
    client: Client,
    url: String,
    account: ServiceAccount,
    key: EncodingKey,
    clock: Clock,
    /// The access token, and until when it is used.
    token: Mutex<Option<(String, Timestamp)>>,
}

impl Fcm {
    /// Reads the key file. Returns `None` if there is none.
    ///
    /// # Errors
    /// If the key file is invalid.
    pub fn new(config: &FcmConfig, clock: &Clock) -> anyhow::Result<Option<Self>> {
        if config.service_account.is_empty() {
            return Ok(None);
        }
        let account: ServiceAccount = serde_json::from_str(config.service_account.expose())
            .context(
                "push.fcm.service_account must be the key file of a service account, as JSON",
            )?;
        let key = EncodingKey::from_rsa_pem(account.private_key.as_bytes())
            .context("push.fcm.service_account has an invalid private_key")?;
        Ok(Some(Self {
            client: client_builder(CLIENT_TIMEOUT)
                .build()
                .context("cannot create the HTTP client")?,
            url: format!(
                "{}/v1/projects/{}/messages:send",
                config.url, account.project_id
            ),
            account,
            key,
            clock: clock.clone(),
            token: Mutex::default(),
        }))
    }

    /// Sends a notification to the app with this registration token.
    pub async fn send(&self, device: &str, notification: &Notification) -> Answer {
        let access_token = match self.access_token().await {
            Ok(token) => token,
            Err(error) => return Answer::retry(error),
        };
        let request = self.client.post(&self.url).bearer_auth(access_token);
        let response = match request.json(&message(device, notification)).send().await {
            Ok(response) => response,
            Err(error) => return Answer::retry(describe(error)),
        };
        let status = response.status();
        let after = retry_after(response.headers(), &self.clock);
        if status.is_success() {
            return Answer::Sent;
        }
        let body: Value = response.json().await.unwrap_or_default();
        let code = body["error"]["details"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|detail| detail["errorCode"].as_str())
            .next();
        let error = format!("the response is {status} {}", code.unwrap_or_default());
        match (status, code) {
            // INVALID_ARGUMENT of FCM itself is about the token. For a wrong message, there is no
            // code of FCM.
            (_, Some("UNREGISTERED" | "INVALID_ARGUMENT")) => Answer::DeadDevice,
            (_, Some("SENDER_ID_MISMATCH")) => Answer::OtherApp(error),
            (StatusCode::UNAUTHORIZED, _) => {
                *self.token.lock().await = None;
                Answer::retry(error)
            }
            (StatusCode::TOO_MANY_REQUESTS, _) => Answer::Retry { error, after },
            _ if status.is_server_error() => Answer::Retry { error, after },
            _ => Answer::Refused(error),
        }
    }

    /// The access token, which is requested again before it expires.
    async fn access_token(&self) -> Result<String, String> {
        let mut known = self.token.lock().await;
        let now = self.clock.now();
        if let Some((token, until)) = &*known
            && now < *until
        {
            return Ok(token.clone());
        }
        let claims = json!({
            "iss": self.account.client_email,
            "scope": SCOPE,
            "aud": self.account.token_uri,
            "iat": now.timestamp(),
            "exp": (now + REQUEST_VALID).timestamp(),
        });
        let assertion = jsonwebtoken::encode(&Header::new(Algorithm::RS256), &claims, &self.key)
            .map_err(|error| error.to_string())?;
        let form = [
            ("grant_type", "urn:ietf:params:oauth:grant-type:jwt-bearer"),
            ("assertion", &assertion),
        ];
        let request = self.client.post(&self.account.token_uri).form(&form);
        let response = request
            .send()
            .await
            .and_then(|response| response.error_for_status());
        let token: AccessToken = response.map_err(describe)?.json().await.map_err(describe)?;
        let valid = Duration::from_secs(token.expires_in).saturating_sub(TOKEN_SPARE);
        *known = Some((token.access_token.clone(), now + valid));
        Ok(token.access_token)
    }
}

/// The values of `data` must be texts. `data.tag` lets the app replace the earlier notification
/// about a trip. A `collapse_key` would do so, too, but Firebase delays such messages: after 20 of
/// them, a device gets one every three minutes.
fn message(device: &str, notification: &Notification) -> Value {
    json!({"message": {
        "token": device,
        "data": {
            "kind": notification.kind,
            "seq": notification.seq.to_string(),
            "tag": notification.tag,
        },
        "android": {
            "priority": priority(&notification.kind),
            "ttl": format!("{}s", notification.ttl.as_secs()),
        },
    }})
}

/// Android gives less priority to all later messages of an app that shows nothing after urgent
/// ones. A withdrawn offer only removes a notification, from a phone that the offer has just woken.
fn priority(kind: &str) -> &'static str {
    if kind == Kind::OfferWithdrawn.as_str() {
        "NORMAL"
    } else {
        "HIGH"
    }
}
