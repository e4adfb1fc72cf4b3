//! A REST request as a value, which can be sent any number of times.

use reqwest::Method;
use serde::Serialize;
use serde_json::{Value, json};
use uuid::Uuid;

#[derive(Debug, Clone, Default)]
#[must_use]
pub struct Request {
    pub method: Method,
    /// The path and the query, such as `/v1/trips?limit=1`.
    pub path: String,
    /// An access token or an API key.
    pub token: Option<String>,
    pub idempotency_key: Option<String>,
    pub json: Option<Value>,
    /// The content type and the text of a body that is sent instead of `json`.
    pub(crate) text: Option<(&'static str, String)>,
}

impl Request {
    pub fn new(method: Method, path: impl Into<String>) -> Self {
        Self {
            method,
            path: path.into(),
            ..Self::default()
        }
    }

    pub fn get(path: impl Into<String>) -> Self {
        Self::new(Method::GET, path)
    }

    pub fn post(path: impl Into<String>, body: impl Serialize) -> Self {
        Self {
            json: Some(json!(body)),
            ..Self::new(Method::POST, path)
        }
    }

    pub fn put(path: impl Into<String>, body: impl Serialize) -> Self {
        Self {
            method: Method::PUT,
            ..Self::post(path, body)
        }
    }

    pub fn post_text(
        path: impl Into<String>,
        content_type: &'static str,
        text: impl Into<String>,
    ) -> Self {
        Self {
            text: Some((content_type, text.into())),
            ..Self::new(Method::POST, path)
        }
    }

    /// Sets a field of the JSON body.
    pub fn field(mut self, name: &str, value: impl Serialize) -> Self {
        self.json.get_or_insert_default()[name] = json!(value);
        self
    }

    pub fn token(mut self, token: impl Into<String>) -> Self {
        self.token = Some(token.into());
        self
    }

    pub fn key(mut self, idempotency_key: impl Into<String>) -> Self {
        self.idempotency_key = Some(idempotency_key.into());
        self
    }
}

/// A random idempotency key.
pub fn new_key() -> String {
    Uuid::new_v4().to_string()
}
