//! The configuration of notification. Only the secret has no default.

use std::{path::PathBuf, time::Duration};

use hexcab_bus::BusConfig;
use hexcab_chassis::{ClockConfig, Secret, ServerConfig};
use hexcab_pg::PgConfig;
use hexcab_sender::{config::SenderConfig, mail::MailConfig, voice::VoiceConfig};
use hexcab_telemetry::TelemetryConfig;
use serde::{Deserialize, Serialize};

/// The configuration of notification.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// The address and limits of the gRPC server.
    pub server: ServerConfig,
    /// The Postgres database.
    pub postgres: PgConfig,
    /// The Kafka brokers.
    pub kafka: BusConfig,
    /// Traces, metrics and logs.
    pub telemetry: TelemetryConfig,
    /// The clock of the city.
    pub clock: ClockConfig,
    /// The secret from which the keys of webhooks and Web Push follow: at least 32 random
    /// characters, the same in all replicas. When it changes, all webhooks have new secrets, and
    /// browsers must subscribe again. Prefer `secret_file`, which reads it from a file.
    pub secret: Secret,
    /// How long messages and deliveries are kept.
    pub keep: KeepConfig,
    /// Requests to URLs that operators and users have entered: webhooks, and push services of
    /// browsers.
    pub requests: RequestConfig,
    /// Push notifications.
    pub push: PushConfig,
    /// SMS to riders whose devices cannot be reached. Without a provider, none are sent.
    pub sms: SenderConfig,
    /// The provider of masked calls between riders and drivers. Without it, they can call each
    /// other only where the city shows real numbers.
    pub calls: VoiceConfig,
    /// The server for e-mail with receipts and invoices. Without it, none are sent.
    pub mail: MailConfig,
    /// Whom a fleet's server tells when it needs help. Only `hexcab up` sends these messages.
    pub owner: OwnerConfig,
    /// The cities whose texts are used: names of built-in cities, or directories. Events of other
    /// cities have the built-in texts.
    pub cities: Vec<String>,
    /// A file with a JSON array of more cities, each the id of a built-in one or a directory. A
    /// city that is added to the file is served without a restart.
    pub city_list: Option<PathBuf>,
    /// The language of users who have chosen none, such as `de`. If it is empty, it is German in
    /// a city in Austria, Germany or Liechtenstein, and English elsewhere.
    pub language: String,
    /// The address at which riders reach the gateway, for links in e-mails:
    /// `https://rides.example`.
    pub public_url: String,
    /// The services that supply the data for SMS and e-mails.
    pub peers: PeersConfig,
    /// The credential for calls to other services. Prefer
    /// `peers_token_file`, which reads it from a file.
    pub peers_token: Option<Secret>,
    /// The time limit of a call to another service, milliseconds.
    pub peers_timeout_ms: u64,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            server: ServerConfig::default(),
            postgres: PgConfig::default(),
            kafka: BusConfig::default(),
            telemetry: TelemetryConfig::default(),
            clock: ClockConfig::default(),
            secret: Secret::default(),
            keep: KeepConfig::default(),
            requests: RequestConfig::default(),
            push: PushConfig::default(),
            sms: SenderConfig::default(),
            calls: VoiceConfig::default(),
            mail: MailConfig::default(),
            owner: OwnerConfig::default(),
            cities: Vec::new(),
            city_list: None,
            language: String::new(),
            public_url: String::new(),
            peers: PeersConfig::default(),
            peers_token: None,
            peers_timeout_ms: 2_000,
        }
    }
}

/// The person who looks after the server.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct OwnerConfig {
    /// Their e-mail address. It needs `mail`.
    pub email: String,
    /// Their phone number, such as `+14155550100`. It needs `sms`.
    pub phone: String,
    /// A URL that gets a GET request every minute, for a service that notices when they end.
    pub heartbeat_url: Secret,
}

/// The addresses of other services.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PeersConfig {
    /// Identity, which knows phone numbers. Needed for SMS and calls.
    pub identity: String,
    /// Payment, which has the receipts and invoices. Needed for e-mail.
    pub payment: String,
    /// Trip, which has the links to follow a ride. Without it, SMS have no link, drivers
    /// without the app get no offers, rides are not watched, and there are no conversations.
    pub trip: String,
    /// Location, which knows where cars are. Without it, rides are not watched.
    pub location: String,
}

/// How long rows are kept.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct KeepConfig {
    /// Hours that messages and the lines of conversations are kept. From 720 on, messages are
    /// deleted by whole months, so up to 31 days later.
    pub messages_hours: u32,
    /// Days that alerts about the safety of riders and drivers are kept after somebody has closed
    /// them. Those about rides are also deleted when they were open for as long.
    pub alerts_days: u32,
    /// Hours that deliveries to webhooks are kept. Must be longer than the 84 hours that their
    /// attempts can take.
    pub deliveries_hours: u32,
}

impl Default for KeepConfig {
    fn default() -> Self {
        Self {
            messages_hours: 30 * 24,
            alerts_days: 365,
            deliveries_hours: 30 * 24,
        }
    }
}

/// Requests to URLs that operators and users have entered.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RequestConfig {
    /// Whether these URLs may begin with `http://`, and lead to private addresses such as 127.0.0.1
    /// or 10.0.0.1. Turn it on only if everybody who can enter a URL may reach all services in your
    /// network.
    pub allow_private: bool,
    /// The time limit of a request, milliseconds.
    pub timeout_ms: u64,
}

impl Default for RequestConfig {
    fn default() -> Self {
        Self {
            allow_private: false,
            timeout_ms: 15_000,
        }
    }
}

impl RequestConfig {
    pub fn timeout(&self) -> Duration {
        Duration::from_millis(self.timeout_ms)
    }
}

/// Push notifications. Web Push needs no account and is always on.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PushConfig {
    /// For Web Push: how the push services can reach you, as `mailto:ops@example.com` or an
    /// `https://` URL. Safari's push service requires it.
    pub contact: String,
    /// Firebase Cloud Messaging.
    pub fcm: FcmConfig,
    /// Apple Push Notification service.
    pub apns: ApnsConfig,
}

/// Firebase Cloud Messaging. It is on if `service_account` is set.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct FcmConfig {
    /// The key file of a service account, as JSON. Prefer `service_account_file`, which reads it
    /// from a file.
    pub service_account: Secret,
    /// The address of the service.
    pub url: String,
}

impl Default for FcmConfig {
    fn default() -> Self {
        Self {
            service_account: Secret::default(),
            url: "https://fcm.googleapis.com".to_owned(),
        }
    }
}

/// Apple Push Notification service. It is on if `key` is set.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ApnsConfig {
    /// The signing key from your developer account, as PEM. Prefer `key_file`, which reads it from
    /// the `.p8` file.
    pub key: Secret,
    /// The ID of that key.
    pub key_id: String,
    /// The ID of your team.
    pub team_id: String,
    /// The bundle ID of the app.
    pub topic: String,
    /// The address of the service. For development builds of the app:
    /// `https://api.sandbox.push.apple.com`.
    pub url: String,
}

impl Default for ApnsConfig {
    fn default() -> Self {
        Self {
            key: Secret::default(),
            key_id: String::new(),
            team_id: String::new(),
            topic: String::new(),
            url: "https://api.push.apple.com".to_owned(),
        }
    }
}
