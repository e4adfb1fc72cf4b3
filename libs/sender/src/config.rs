//! The settings of text messages. Services have them in a section of their configuration, such as
//! `sender` in identity.

use hexcab_chassis::Secret;
use serde::{Deserialize, Serialize};

/// How text messages are sent.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SenderConfig {
    /// How messages are sent: `http`, `smtp` or `webhook`. `log` sends and logs nothing. With it
    /// and with `log_and_webhook`, `hexcab codes` shows the sign-in codes.
    pub kind: SenderKind,
    /// For `webhook`, `log_and_webhook` and `http`: the URL that receives messages.
    pub url: String,
    /// For `webhook` and `log_and_webhook`: the secret that signs the requests, as `whsec_` and
    /// base64.
    pub secret: Secret,
    /// For requests to the URL: the time limit in milliseconds.
    pub timeout_ms: u64,
    /// For `http` and `smtp`: the text of the message, with the placeholder of the service:
    /// `{code}` in identity, `{text}` in notification. Without it, the service has its own text.
    pub text: String,
    /// For `http` and `smtp`: whether a message keeps letters that make it more expensive, as in
    /// *Škoda*. Otherwise *Skoda* is sent.
    pub keep_letters: bool,
    /// For `http`: POST, PUT or GET.
    pub method: String,
    /// For `http`: further headers, such as `Authorization: Bearer …`, one per line. `{id}` is
    /// replaced as in `body`. Prefer `headers_file`, which reads them from a file.
    pub headers: Secret,
    /// For `http`: the fields of the request as a JSON object. `{phone}` (+14155550100),
    /// `{phone_digits}` (14155550100), `{text}`, `{id}` (a UUID for each message) and the
    /// placeholder of the service are replaced.
    pub body: String,
    /// For `http`: how the fields are sent: `json`, `form`, or `query`, in the URL.
    pub format: BodyFormat,
    /// For `smtp`: the address that forwards messages to a phone, such as
    /// `{phone_digits}@sms.example`.
    pub to: String,
}

impl Default for SenderConfig {
    fn default() -> Self {
        Self {
            kind: SenderKind::Log,
            url: String::new(),
            secret: Secret::default(),
            timeout_ms: 5_000,
            text: String::new(),
            keep_letters: false,
            method: "POST".to_owned(),
            headers: Secret::default(),
            body: String::new(),
            format: BodyFormat::Json,
            to: String::new(),
        }
    }
}

/// A way to send text messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SenderKind {
    /// Sends nothing, and logs no message. `hexcab codes` shows the sign-in codes.
    Log,
    /// Sends messages to a URL in a signed request (Standard Webhooks).
    Webhook,
    /// Sends messages through the HTTP API of a provider of SMS.
    Http,
    /// Sends messages by e-mail to a provider that forwards them as SMS.
    Smtp,
    /// Like `webhook`, and `hexcab codes` shows the sign-in codes. Cities without a provider use
    /// it, with the URL of their sign-in endpoint.
    LogAndWebhook,
}

/// How the fields of `body` are sent.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BodyFormat {
    /// As JSON: `application/json`.
    #[default]
    Json,
    /// As a form: `application/x-www-form-urlencoded`.
    Form,
    /// In the query of the URL.
    Query,
}
