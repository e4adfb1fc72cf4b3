//! Sends push notifications to devices.
//!
//! A notification has only the kind and the number of the message, and a tag that is the same for
//! all notifications about a trip. So a later one replaces the earlier one, and no company that
//! passes it on learns anything about the ride.
//!
//! - [`web_push`]: browsers; [`encryption`]: only the browser can read the content
//! - [`fcm`]: Firebase Cloud Messaging; [`apns`]: Apple Push Notification service

pub mod apns;
pub mod encryption;
pub mod fcm;
pub mod web_push;

use std::{sync::Arc, time::Duration};

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use hexcab_chassis::{Clock, crash};
use hexcab_pg::leased::{LeasedWork, Round, Runner};
use hexcab_telemetry::metrics::{Counter, KeyValue};
use hexcab_types::Timestamp;
use serde::Serialize;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use self::{apns::Apns, fcm::Fcm, web_push::WebPush};
use super::{outgoing::Outgoing, retries::message_delay};
use crate::{
    config::PushConfig,
    keys::Keys,
    store::{
        Store,
        devices::{Address, Provider},
        pushes::Push,
    },
};

static PUSHES: Counter = Counter::new(
    "hexcab.notification.pushes",
    "{attempt}",
    "attempts to send a push notification, by provider and result: sent, retried, dead_device, other_app, refused or silenced",
);

/// How many notifications are sent at the same time.
const AT_ONCE: u32 = 64;
/// The time limit for sending one, by the same clock as [`LEASE`].
const TIMEOUT: Duration = Duration::from_secs(4);
/// The time limit of the HTTP clients for FCM and APNs. It ends a request only if the clock was set
/// back, so that [`TIMEOUT`] did not.
const CLIENT_TIMEOUT: Duration = Duration::from_secs(60);
/// How long another replica waits before it sends a notification without a result. An offer is open
/// for 15 s.
const LEASE: Duration = Duration::from_secs(5);
/// How often the database is asked for work that another replica has created.
const POLL: Duration = Duration::from_secs(5);
/// Shortest pause between two questions to the database, unless there is something new.
const PAUSE_MIN: Duration = Duration::from_millis(50);
/// For how long a device is kept that seems to be of another app. That can be a mistake in our
/// settings.
const OTHER_APP_KEPT: Duration = Duration::from_secs(30 * 24 * 3_600);

#[derive(Debug, Clone, Serialize)]
pub struct Notification {
    pub kind: String,
    /// The number of the message, from which the app reads the log.
    pub seq: i64,
    /// All notifications about a trip have the same tag, so a phone shows only the newest.
    pub tag: String,
    /// For browsers, whose service worker does not read the log.
    #[serde(rename = "car_changed", skip_serializing_if = "std::ops::Not::not")]
    pub has_car_changed: bool,
    /// How long it is useful.
    #[serde(skip)]
    pub ttl: Duration,
}

impl Notification {
    fn new(push: &Push, now: Timestamp) -> Self {
        Self {
            kind: push.kind.as_str().to_owned(),
            seq: push.seq,
            has_car_changed: push.has_car_changed,
            // 22 characters. Web Push allows 32 of this alphabet.
            tag: URL_SAFE_NO_PAD.encode(push.trip.uuid().as_bytes()),
            ttl: (push.expires_at - now).to_std().unwrap_or_default(),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Answer {
    /// The push service passes the notification on.
    Sent,
    /// The push service was not called, because the user does not want the notification now.
    Silenced,
    /// The push service does not know the device any more.
    DeadDevice,
    /// The device belongs to another app than the one in the settings. Either of them can be wrong.
    OtherApp(String),
    /// It cannot do so now.
    Retry {
        error: String,
        /// How long it asks to wait.
        after: Option<Duration>,
    },
    /// It will never accept this notification. Somebody must look at the configuration.
    Refused(String),
}

impl Answer {
    /// An answer without a wait.
    fn retry(error: impl Into<String>) -> Self {
        Self::Retry {
            error: error.into(),
            after: None,
        }
    }
}

#[derive(Clone)]
pub struct Senders(Arc<Inner>);

struct Inner {
    web_push: WebPush,
    fcm: Option<Fcm>,
    apns: Option<Apns>,
}

impl Senders {
    /// Reads the configuration.
    ///
    /// # Errors
    /// If a key is invalid.
    pub fn new(
        config: &PushConfig,
        keys: &Keys,
        outgoing: Outgoing,
        clock: &Clock,
    ) -> anyhow::Result<Self> {
        Ok(Self(Arc::new(Inner {
            web_push: WebPush::new(
                keys.web_push_key()?,
                &config.contact,
                outgoing,
                clock.clone(),
            )?,
            fcm: Fcm::new(&config.fcm, clock)?,
            apns: Apns::new(&config.apns, clock)?,
        })))
    }

    /// Whether notifications can be sent through this company.
    pub fn can_send(&self, provider: Provider) -> bool {
        match provider {
            Provider::WebPush => true,
            Provider::Fcm => self.0.fcm.is_some(),
            Provider::Apns => self.0.apns.is_some(),
        }
    }

    /// The `applicationServerKey` with which browsers subscribe.
    pub fn web_push_key(&self) -> String {
        self.0.web_push.public_key()
    }

    async fn send(&self, address: &Address, notification: &Notification) -> Answer {
        let not_configured = || Answer::Refused("the push service is not configured".to_owned());
        match address {
            Address::WebPush {
                endpoint,
                public_key,
                auth_secret,
            } => {
                self.0
                    .web_push
                    .send(endpoint, public_key, auth_secret, notification)
                    .await
            }
            Address::Fcm(token) => match &self.0.fcm {
                Some(fcm) => fcm.send(token, notification).await,
                None => not_configured(),
            },
            Address::Apns(token) => match &self.0.apns {
                Some(apns) => apns.send(token, notification).await,
                None => not_configured(),
            },
        }
    }
}

/// Sends the notifications in the database.
#[derive(Clone)]
pub struct PushSender {
    pub store: Store,
    /// The machine's time.
    pub clock: Clock,
    pub senders: Senders,
    /// Signals that there are new notifications.
    pub wake: Arc<Notify>,
}

impl PushSender {
    /// Sends notifications until shutdown.
    pub async fn run(self, shutdown: CancellationToken) -> anyhow::Result<()> {
        let runner = Runner {
            at_once: AT_ONCE,
            pause_min: PAUSE_MIN,
            poll_interval: POLL,
            clock: self.clock.clone(),
            wake: self.wake.clone(),
        };
        // A notification that is interrupted is sent again, and replaces the first one.
        let sending = Box::pin(runner.run(&self, &shutdown));
        shutdown.run_until_cancelled(sending).await;
        Ok(())
    }

    async fn send(&self, push: Push) {
        let now = self.clock.now();
        // The preferences are checked at each attempt, because quiet hours can begin between two of
        // them.
        let answer = if push.preferences.push && push.preferences.allow(push.kind, now) {
            let notification = Notification::new(&push, now);
            let sending = self.senders.send(&push.address, &notification);
            // The limit is shorter than the lease, so that no other replica sends it in the
            // meantime.
            let too_late = self.clock.sleep_until(now + TIMEOUT);
            tokio::select! {
                biased;
                answer = sending => answer,
                () = too_late => Answer::retry("there was no answer in time"),
            }
        } else {
            Answer::Silenced
        };
        crash::point("notification.push.sent");
        let provider = push.address.provider().as_str();
        let (result, recorded) = match &answer {
            Answer::Sent => ("sent", self.store.push_was_accepted(push.id).await),
            Answer::Silenced => ("silenced", self.store.delete_push(push.id).await),
            Answer::DeadDevice => (
                "dead_device",
                self.store.remove_dead_device(push.device).await,
            ),
            Answer::OtherApp(error) => {
                tracing::warn!(
                    provider,
                    error,
                    device = %push.device,
                    "a device is of another app; if this happens to many devices, correct the settings of the push service"
                );
                let recorded = self
                    .store
                    .device_is_of_other_app(&push, now, OTHER_APP_KEPT)
                    .await;
                ("other_app", recorded)
            }
            Answer::Retry { error, after } => {
                let wait = message_delay(push.attempt, *after);
                tracing::info!(
                    provider,
                    error,
                    ?wait,
                    "a push service did not accept a notification; retrying"
                );
                let at = self.clock.now() + wait;
                ("retried", self.store.retry_push(push.id, at).await)
            }
            Answer::Refused(error) => {
                tracing::error!(
                    provider,
                    error,
                    "a push service refuses notifications; check the configuration"
                );
                ("refused", self.store.delete_push(push.id).await)
            }
        };
        let provider = KeyValue::new("hexcab.push.provider", provider);
        PUSHES.add(1, &[provider, KeyValue::new("hexcab.push.result", result)]);
        if let Err(error) = recorded {
            // The lease ends, and the notification is sent again. It replaces the first one.
            tracing::warn!(%error, "cannot record the result of a push notification");
        }
    }
}

impl LeasedWork for PushSender {
    type Row = Push;

    const ROWS: &'static str = "push notifications";

    const CHECKS_BEFORE_CLAIM: bool = true;

    async fn claim(&self, round: Round<'_>) -> anyhow::Result<Vec<Push>> {
        Ok(self
            .store
            .claim_pushes(round.now, LEASE, round.room)
            .await?)
    }

    async fn next_due(&self, round: Round<'_>) -> anyhow::Result<Option<Timestamp>> {
        Ok(self.store.next_push(round.now).await?)
    }

    async fn handle(&self, push: Push) {
        self.send(push).await;
    }
}
