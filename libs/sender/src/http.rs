//! Sends text messages through the HTTP API of a provider. URL, method, headers and body are
//! settings.
//!
//! The body is a JSON template, `{"To": "{phone}", "Body": "{text}"}`, which is sent as JSON, as a
//! form or in the query. A header `Idempotency-Key: {id}` says that the provider recognises
//! repeated requests.

use std::str::FromStr as _;

use anyhow::{Context as _, bail, ensure};
use async_trait::async_trait;
use hexcab_chassis::Clock;
use reqwest::{
    Client, Method, RequestBuilder, Response, StatusCode, Url,
    header::{HeaderMap, HeaderName, HeaderValue},
};
use serde_json::Value;

use crate::{
    SendError, client,
    config::{BodyFormat, SenderConfig},
    template::{Values, check, fill_json, texts},
    text::{Purpose, TextMessage, TextSender},
};

/// The placeholders of the body, besides that of the service.
const PLACEHOLDERS: [&str; 4] = ["phone", "phone_digits", "text", "id"];
/// The header by which a provider recognises a repeated request.
const IDEMPOTENCY_KEY: &str = "idempotency-key";
const ID: &str = "{id}";
/// How much of an error of the provider gets into the log, bytes.
const ERROR_MAX: usize = 500;

/// Sends text messages through a provider.
pub struct HttpSender {
    client: Client,
    clock: Clock,
    method: Method,
    url: Url,
    headers: Vec<(HeaderName, String)>,
    format: BodyFormat,
    body: Value,
    text: String,
    keep_letters: bool,
    purpose: Purpose,
}

impl HttpSender {
    /// Creates a sender. It connects with the first message. `clock` must show the machine's time.
    ///
    /// # Errors
    /// If a setting is invalid.
    pub fn new(config: &SenderConfig, purpose: Purpose, clock: Clock) -> anyhow::Result<Self> {
        let section = purpose.section;
        let method = config.method.to_uppercase();
        let method = Method::from_str(&method)
            .ok()
            .filter(|method| [Method::GET, Method::POST, Method::PUT].contains(method))
            .with_context(|| {
                format!(
                    "{section}.method {:?} is not POST, PUT or GET",
                    config.method
                )
            })?;
        Ok(Self {
            client: client::client(config.timeout_ms)?,
            clock,
            method,
            url: client::url(section, &config.url)?,
            headers: headers(section, config.headers.expose())?,
            format: config.format,
            body: template(&config.body, config.format, purpose)?,
            text: purpose.text(config)?,
            keep_letters: config.keep_letters,
            purpose,
        })
    }

    fn request(&self, message: &TextMessage) -> RequestBuilder {
        let content = (self.purpose.content, &*message.content);
        let text = message.text(&self.text, self.purpose, self.keep_letters);
        let id = message.id.to_string();
        let values: &Values<'_> = &[
            ("phone", &message.phone),
            ("phone_digits", message.phone_digits()),
            ("text", &text),
            ("id", &id),
            content,
        ];
        let body = fill_json(&self.body, values);
        let request = self.client.request(self.method.clone(), self.url.clone());
        let request = match self.format {
            BodyFormat::Json => request.json(&body),
            BodyFormat::Form => request.form(&body),
            BodyFormat::Query => request.query(&body),
        };
        let headers = self.headers.iter().filter_map(|(name, value)| {
            let mut value = HeaderValue::from_bytes(value.replace(ID, &id).as_bytes()).ok()?;
            value.set_sensitive(true);
            Some((name.clone(), value))
        });
        request.headers(headers.collect::<HeaderMap>())
    }
}

#[async_trait]
impl TextSender for HttpSender {
    async fn send(&self, message: &TextMessage) -> Result<(), SendError> {
        let response = self.request(message).send().await?;
        let status = response.status();
        if status.is_success() {
            return Ok(());
        }
        let retry_after = client::retry_after(response.headers(), &self.clock);
        // The provider may repeat the message and the number in its error.
        let cause = cause(response)
            .await
            .replace(&message.content, "******")
            .replace(message.phone_digits(), "******");
        let error = format!("the provider answered {status}: {cause}");
        if client::is_busy(status) {
            return Err(SendError::NotSent { error, retry_after });
        }
        if client::refuses_sender(status) {
            return Err(client::account_refused(error));
        }
        // After another error of the server, the message may be on its way. With a repeated key, a
        // conflict means that the first request is still being handled.
        let is_repeated = status == StatusCode::CONFLICT && self.is_idempotent();
        if status.is_server_error() || is_repeated {
            return Err(SendError::Unanswered(error));
        }
        Err(SendError::Refused(error))
    }

    fn is_idempotent(&self) -> bool {
        self.headers
            .iter()
            .any(|(name, value)| name == IDEMPOTENCY_KEY && value.contains(ID))
    }
}

fn template(body: &str, format: BodyFormat, purpose: Purpose) -> anyhow::Result<Value> {
    let section = purpose.section;
    let content = purpose.content;
    let body: Value = serde_json::from_str(body).with_context(|| {
        format!(
            "{section}.body must be JSON, such as {{\"to\": \"{{phone}}\", \"text\": \"{{text}}\"}}"
        )
    })?;
    let Value::Object(fields) = &body else {
        bail!("{section}.body must be a JSON object");
    };
    let is_nested = |value: &Value| value.is_object() || value.is_array() || value.is_null();
    if format != BodyFormat::Json
        && let Some((name, _)) = fields.iter().find(|(_, value)| is_nested(value))
    {
        bail!(
            "{section}.body: {name} must be a text or a number, because {section}.format is not json"
        );
    }
    let texts = texts(&body);
    let known: Vec<&str> = PLACEHOLDERS.into_iter().chain([content]).collect();
    for text in &texts {
        check(text, &known).with_context(|| format!("{section}.body"))?;
    }
    let has = |name: &str| texts.iter().any(|text| text.contains(name));
    ensure!(
        has("{phone}") || has("{phone_digits}"),
        "{section}.body must contain {{phone}} or {{phone_digits}}"
    );
    ensure!(
        has("{text}") || has(&format!("{{{content}}}")),
        "{section}.body must contain {{text}}"
    );
    Ok(body)
}

/// Reads headers, one per line: `Authorization: Bearer …`. The errors do not show them, because
/// they are secret.
pub(crate) fn headers(section: &str, lines: &str) -> anyhow::Result<Vec<(HeaderName, String)>> {
    let lines = (1..).zip(lines.lines());
    lines
        .filter(|(_, line)| !line.trim().is_empty())
        .map(|(number, line)| {
            let header = line.split_once(':').and_then(|(name, value)| {
                let name = HeaderName::from_str(name.trim()).ok()?;
                HeaderValue::from_bytes(value.trim().as_bytes()).ok()?;
                Some((name, value.trim().to_owned()))
            });
            header.with_context(|| {
                format!("{section}.headers: line {number} must be of the form Name: value")
            })
        })
        .collect()
}

/// The beginning of the provider's error, in one line.
pub(crate) async fn cause(mut response: Response) -> String {
    let mut bytes = Vec::new();
    while bytes.len() < ERROR_MAX
        && let Ok(Some(more)) = response.chunk().await
    {
        bytes.extend_from_slice(&more);
    }
    bytes.truncate(ERROR_MAX);
    hexcab_text::plain(&String::from_utf8_lossy(&bytes))
}

#[cfg(test)]
mod tests {
    use hexcab_chassis::Secret;

    use super::*;

    const PURPOSE: Purpose = Purpose {
        section: "sender",
        content: "code",
        text: "{code}",
    };
    const BODY: &str = r#"{"to": "{phone}", "text": "{text}"}"#;

    fn config() -> SenderConfig {
        SenderConfig {
            url: "https://sms.example/messages".into(),
            body: BODY.into(),
            ..SenderConfig::default()
        }
    }

    fn error(config: &SenderConfig) -> String {
        HttpSender::new(config, PURPOSE, Clock::system())
            .err()
            .map_or_else(String::new, |error| format!("{error:#}"))
    }

    #[test]
    fn an_invalid_setting_is_named() {
        assert_eq!(error(&config()), "");
        let with_body = |body: &str, format| SenderConfig {
            body: body.into(),
            format,
            ..config()
        };
        for (config, named) in [
            (with_body("", BodyFormat::Json), "sender.body"),
            (with_body("[]", BodyFormat::Json), "sender.body"),
            (
                with_body(r#"{"to": "{phone}"}"#, BodyFormat::Json),
                "{text}",
            ),
            (
                with_body(r#"{"text": "{text}"}"#, BodyFormat::Json),
                "{phone}",
            ),
            (
                with_body(r#"{"to": "{fone}", "text": "{text}"}"#, BodyFormat::Json),
                "{fone}",
            ),
            (
                with_body(r#"{"to": ["{phone}"], "text": "{text}"}"#, BodyFormat::Form),
                "sender.body: to",
            ),
            (
                SenderConfig {
                    url: "sms.example".into(),
                    ..config()
                },
                "sender.url",
            ),
            (
                SenderConfig {
                    method: "SEND".into(),
                    ..config()
                },
                "sender.method",
            ),
            (
                SenderConfig {
                    text: "hello".into(),
                    ..config()
                },
                "sender.text",
            ),
        ] {
            let error = error(&config);
            assert!(error.contains(named), "{named}: {error}");
        }
    }

    #[test]
    fn an_invalid_header_is_named_without_its_value() {
        for lines in ["Authorization s3cret", "X: 1\n\nName s3cret: x"] {
            let config = SenderConfig {
                headers: Secret::new(lines),
                ..config()
            };
            let error = error(&config);
            assert!(
                error.contains("line") && !error.contains("s3cret"),
                "{error}"
            );
        }
    }

    #[test]
    fn a_header_is_sent_with_any_letters() {
        let config = SenderConfig {
            headers: Secret::new("X-Sender: Taxi Zürich"),
            ..config()
        };
        let message = TextMessage {
            id: uuid::Uuid::nil(),
            phone: "+14155550100".into(),
            content: "123456".into(),
            event: "code",
            data: serde_json::Value::Null,
        };
        let sender = HttpSender::new(&config, PURPOSE, Clock::system()).unwrap();
        let request = sender.request(&message).build().unwrap();
        assert_eq!(
            request.headers()["x-sender"].as_bytes(),
            "Taxi Zürich".as_bytes()
        );
    }

    #[test]
    fn an_idempotency_key_with_the_id_says_that_requests_can_be_repeated() {
        for (headers, expected) in [
            ("Authorization: Bearer x", false),
            ("Idempotency-Key: {id}", true),
            ("Idempotency-Key: always-the-same", false),
            ("X-Reference: {id}", false),
        ] {
            let config = SenderConfig {
                headers: Secret::new(headers),
                ..config()
            };
            let sender = HttpSender::new(&config, PURPOSE, Clock::system()).unwrap();
            assert_eq!(sender.is_idempotent(), expected, "{headers}");
        }
    }
}
