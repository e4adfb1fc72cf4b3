//! The settings of the sandbox processor.

use std::net::SocketAddr;

use hexcab_chassis::Secret;
use hexcab_pg::PgConfig;
use hexcab_telemetry::TelemetryConfig;
use serde::{Deserialize, Serialize};

/// The configuration of `hexcab-payment-sandbox`. The sandbox uses real time, like a real
/// processor, and not the city's clock.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// Address and port of the HTTP API. Port 0 selects a free port.
    pub listen: SocketAddr,
    /// The sandbox's own database.
    pub postgres: PgConfig,
    /// Export of spans and logs.
    pub telemetry: TelemetryConfig,
    /// The secret key that callers must send as `Authorization: Bearer`. If it is empty, all
    /// callers are accepted.
    pub api_key: Secret,
    /// The maximum simulated latency of a response in milliseconds.
    pub latency_ms: u64,
    /// The seed for random latencies and faults.
    pub seed: u64,
    /// The webhooks that report events.
    pub webhooks: WebhookConfig,
    /// The URL at which riders' browsers reach this process, where they enter cards. The default is
    /// `http://` with the address of `listen`.
    pub pages_url: Option<String>,
    /// The features of the simulated account.
    pub account: AccountConfig,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            listen: SocketAddr::from(([127, 0, 0, 1], 0)),
            postgres: PgConfig::default(),
            telemetry: TelemetryConfig::default(),
            api_key: Secret::default(),
            latency_ms: 5,
            seed: 0,
            webhooks: WebhookConfig::default(),
            pages_url: None,
            account: AccountConfig::default(),
        }
    }
}

/// Features that Stripe enables only on request. The default is an ordinary account.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct AccountConfig {
    /// Whether a hold may ask for incremental authorization.
    pub incremental_authorization: bool,
}

/// The endpoint that receives webhooks for all events.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct WebhookConfig {
    /// The URL that events are sent to. Without a URL no webhooks are sent.
    pub url: Option<String>,
    /// The secret that signs the webhooks, usually set with `secret_file`.
    pub secret: Secret,
    /// Request timeout in milliseconds. After a timeout the webhook is sent again.
    pub timeout_ms: u64,
    /// The maximum delay between two attempts in milliseconds.
    pub pause_max_ms: u64,
    /// The number of webhooks that are sent concurrently.
    pub senders: u32,
}

impl Default for WebhookConfig {
    fn default() -> Self {
        Self {
            url: None,
            secret: Secret::default(),
            timeout_ms: 10_000,
            pause_max_ms: 30_000,
            senders: 4,
        }
    }
}
