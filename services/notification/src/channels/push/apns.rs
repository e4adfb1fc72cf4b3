//! Sends notifications through the Apple Push Notification service.
//!
//! The app has the texts: the key of each is the kind of the message, such as `OFFER_MADE`.

use std::time::Duration;

use anyhow::{Context as _, ensure};
use hexcab_chassis::Clock;
use hexcab_sender::client::{client_builder, describe, retry_after};
use hexcab_types::Timestamp;
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use parking_lot::Mutex;
use reqwest::{Client, StatusCode};
use serde_json::{Value, json};

use super::{Answer, CLIENT_TIMEOUT, Notification};
use crate::{config::ApnsConfig, domain::message::Kind};

/// How long a token is used. Apple refuses tokens that are older than an hour, and senders who
/// change them more often than every 20 minutes.
const TOKEN_USED: Duration = Duration::from_secs(40 * 60);
/// The reasons that a device token does not work any more.
const DEAD: [&str; 2] = ["ExpiredToken", "Unregistered"];
/// The reasons that a device token is of another app, or of the other environment: `push.apns.url`
/// or `push.apns.topic` can be wrong.
const OTHER_APP: [&str; 2] = ["BadDeviceToken", "DeviceTokenNotForTopic"];

/// Sends notifications through APNs.
pub struct Apns {
    client: Client,
    config: ApnsConfig,
    key: EncodingKey,
    clock: Clock,
    /// The token, and until when it is used.
    token: Mutex<Option<(String, Timestamp)>>,
}

impl Apns {
    /// Reads the key. Returns `None` if there is none.
    ///
    /// # Errors
    /// If the key is invalid or a setting is missing.
    pub fn new(config: &ApnsConfig, clock: &Clock) -> anyhow::Result<Option<Self>> {
        if config.key.is_empty() {
            return Ok(None);
        }
        for (name, value) in [
            ("key_id", &config.key_id),
            ("team_id", &config.team_id),
            ("topic", &config.topic),
        ] {
            ensure!(!value.is_empty(), "push.apns.key needs push.apns.{name}");
        }
        let key = EncodingKey::from_ec_pem(config.key.expose().as_bytes())
            .context("push.apns.key must be the content of the .p8 file")?;
        Ok(Some(Self {
            client: client_builder(CLIENT_TIMEOUT)
                .build()
                .context("cannot create the HTTP client")?,
            config: config.clone(),
            key,
            clock: clock.clone(),
            token: Mutex::default(),
        }))
    }

    pub async fn send(&self, device: &str, notification: &Notification) -> Answer {
        let now = self.clock.now();
        let token = match self.token(now) {
            Ok(token) => token,
            Err(error) => return Answer::Refused(error.to_string()),
        };
        let request = self
            .client
            .post(format!("{}/3/device/{device}", self.config.url))
            .bearer_auth(token)
            .header("apns-topic", &self.config.topic)
            .header("apns-push-type", "alert")
            .header("apns-priority", "10")
            .header("apns-expiration", (now + notification.ttl).timestamp())
            .header("apns-collapse-id", &notification.tag);
        let response = match request.json(&payload(notification)).send().await {
            Ok(response) => response,
            Err(error) => return Answer::retry(describe(error)),
        };
        let status = response.status();
        let after = retry_after(response.headers(), &self.clock);
        if status.is_success() {
            return Answer::Sent;
        }
        let body: Value = response.json().await.unwrap_or_default();
        let reason = body["reason"].as_str().unwrap_or_default();
        let error = format!("the response is {status} {reason}");
        match status {
            _ if DEAD.contains(&reason) => Answer::DeadDevice,
            _ if OTHER_APP.contains(&reason) => Answer::OtherApp(error),
            StatusCode::TOO_MANY_REQUESTS => Answer::Retry { error, after },
            _ if status.is_server_error() => Answer::Retry { error, after },
            _ => Answer::Refused(error),
        }
    }

    fn token(&self, now: Timestamp) -> Result<String, jsonwebtoken::errors::Error> {
        let mut known = self.token.lock();
        if let Some((token, until)) = &*known
            && now < *until
        {
            return Ok(token.clone());
        }
        let header = Header {
            kid: Some(self.config.key_id.clone()),
            ..Header::new(Algorithm::ES256)
        };
        let claims = json!({"iss": self.config.team_id, "iat": now.timestamp()});
        let token = jsonwebtoken::encode(&header, &claims, &self.key)?;
        *known = Some((token.clone(), now + TOKEN_USED));
        Ok(token)
    }
}

/// A withdrawn offer replaces the ringing one, and is silent. What ignores the quiet hours of the
/// user also breaks through a Focus of their iPhone. Otherwise, the Driving Focus would hide all
/// offers.
fn payload(notification: &Notification) -> Value {
    let kind = Kind::parse(&notification.kind);
    let mut aps = json!({"alert": {"loc-key": notification.kind}, "mutable-content": 1});
    if kind != Some(Kind::OfferWithdrawn) {
        aps["sound"] = json!("default");
        if kind.is_some_and(Kind::ignores_quiet_hours) {
            aps["interruption-level"] = json!("time-sensitive");
        }
    }
    json!({
        "aps": aps,
        "kind": notification.kind,
        "seq": notification.seq,
        "tag": notification.tag,
    })
}
