//! A client for the gateway's REST API and for signing in.
//!
//! On a busy machine any request can fail for a short time, so requests are repeated by default, as
//! an app does. Tests of failures use [`Api::get_once`] and [`Api::post_once`].

use std::{future::Future, time::Duration};

use parking_lot::Mutex;
use serde_json::{Value, json};

use crate::{TEST_TIMEOUT, eventually, within};

/// The time limit of one attempt. It is longer than the gateway's own limit in a city of the tests.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(90);
/// Errors with the status 409 that end by themselves.
const TRANSIENT_REASONS: [&str; 2] = ["CONTENDED", "REQUEST_IN_FLIGHT"];

#[derive(Debug, Clone)]
pub struct Api {
    http: reqwest::Client,
    gateway: String,
    sign_in: String,
}

#[derive(Debug, Clone)]
pub struct Response {
    /// The HTTP status; 0 if there was no response.
    pub status: u16,
    /// The body; null if there was none or it was not JSON.
    pub body: Value,
    pub content_type: String,
}

impl Response {
    pub fn reason(&self) -> &str {
        self.body["reason"].as_str().unwrap_or_default()
    }

    /// Returns the body of a successful response. Panics with the problem otherwise.
    #[track_caller]
    pub fn ok(self) -> Value {
        assert!(
            (200..300).contains(&self.status),
            "{} {}",
            self.status,
            self.body
        );
        self.body
    }

    /// Panics unless this is an `application/problem+json` response with this status and reason.
    #[track_caller]
    pub fn expect_error(&self, status: u16, reason: &str) {
        assert_eq!(
            (self.status, self.reason()),
            (status, reason),
            "{}",
            self.body
        );
        assert!(
            self.content_type.starts_with("application/problem+json"),
            "{}",
            self.content_type
        );
    }

    /// Whether the request may succeed if it is repeated.
    pub fn is_transient(&self) -> bool {
        matches!(self.status, 0 | 408 | 429 | 502 | 503 | 504)
            || TRANSIENT_REASONS.contains(&self.reason())
    }
}

impl Api {
    /// Creates a client for the city with these addresses.
    pub fn new(gateway: &str, sign_in: &str) -> Self {
        let http = reqwest::Client::builder()
            .timeout(REQUEST_TIMEOUT)
            .build()
            .expect("an HTTP client");
        Self {
            http,
            gateway: gateway.to_owned(),
            sign_in: sign_in.to_owned(),
        }
    }

    /// A client for the same city that shares no connection with this one.
    #[must_use]
    pub fn with_own_connections(&self) -> Self {
        Self::new(&self.gateway, &self.sign_in)
    }

    pub fn gateway(&self) -> &str {
        &self.gateway
    }

    /// Signs in as a new user. Returns the token and the user's ID.
    pub async fn sign_in(&self, role: &str) -> (String, String) {
        let url = format!("{}/v1/tokens", self.sign_in);
        let body: Value = eventually("a new user can sign in", || async {
            let request = self.http.post(&url).json(&json!({ "role": role }));
            let response = request.send().await.ok()?.error_for_status().ok()?;
            response.json().await.ok()
        })
        .await;
        let text = |key: &str| body[key].as_str().expect("token and id").to_owned();
        (text("token"), text("id"))
    }

    /// The newest sign-in code that was sent to this phone number.
    pub async fn sign_in_code(&self, phone: &str) -> String {
        let url = format!("{}/v1/codes/{phone}", self.sign_in);
        eventually("the code is sent", || async {
            let sent: Value = self.http.get(&url).send().await.ok()?.json().await.ok()?;
            sent["code"].as_str().map(str::to_owned)
        })
        .await
    }

    /// Sends a GET request as this user, and repeats it while the error is transient.
    pub async fn get(&self, token: &str, path: &str) -> Response {
        retry(path, || self.get_once(token, path)).await
    }

    /// Sends a GET request as this user.
    pub async fn get_once(&self, token: &str, path: &str) -> Response {
        let request = self.request("GET", path).bearer_auth(token);
        self.send(request).await
    }

    /// Sends a GET request without a token, and repeats it while the error is transient.
    pub async fn get_without_token(&self, path: &str) -> Response {
        retry(path, || self.send(self.request("GET", path))).await
    }

    /// Sends a POST request as this user, and repeats it with the same idempotency key while the
    /// error is transient.
    pub async fn post(&self, token: &str, path: &str, body: &Value) -> Response {
        self.post_with_key(token, path, &new_key(), body).await
    }

    /// Sends a POST request with this idempotency key, and repeats it while the error is transient.
    pub async fn post_with_key(
        &self,
        token: &str,
        path: &str,
        key: &str,
        body: &Value,
    ) -> Response {
        retry(path, || self.post_once(token, path, key, body)).await
    }

    /// Sends a POST request as this user, with this idempotency key.
    pub async fn post_once(&self, token: &str, path: &str, key: &str, body: &Value) -> Response {
        let request = self.request("POST", path).bearer_auth(token);
        self.send(request.header("Idempotency-Key", key.as_bytes()).json(body))
            .await
    }

    /// Sends a DELETE request as this user, and repeats it while the error is transient.
    pub async fn delete(&self, token: &str, path: &str) -> Response {
        retry(path, || {
            self.send(self.request("DELETE", path).bearer_auth(token))
        })
        .await
    }

    /// Sends a POST request without a token, and repeats it with the same idempotency key while the
    /// error is transient.
    pub async fn post_without_token(&self, path: &str, body: &Value) -> Response {
        let key = new_key();
        retry(path, || self.post_without_token_once(path, &key, body)).await
    }

    /// Sends a POST request without a token, with this idempotency key.
    pub async fn post_without_token_once(&self, path: &str, key: &str, body: &Value) -> Response {
        let request = self.request("POST", path).header("Idempotency-Key", key);
        self.send(request.json(body)).await
    }

    /// Starts building any other request to the gateway.
    pub fn request(&self, method: &str, path: &str) -> reqwest::RequestBuilder {
        let method = method.parse().expect("a method");
        self.http.request(method, format!("{}{path}", self.gateway))
    }

    pub async fn send(&self, request: reqwest::RequestBuilder) -> Response {
        let (http, request) = request.build_split();
        let request = request.expect("a valid request");
        if let Some(transport) = crate::grpc::Transport::current()
            && let Some(response) = Box::pin(transport.send(&request)).await
        {
            return response;
        }
        let Ok(response) = http.execute(request).await else {
            return Response {
                status: 0,
                body: Value::Null,
                content_type: String::new(),
            };
        };
        let content_type = response
            .headers()
            .get("content-type")
            .and_then(|value| value.to_str().ok());
        Response {
            content_type: content_type.unwrap_or_default().to_owned(),
            status: response.status().as_u16(),
            body: response.json().await.unwrap_or(Value::Null),
        }
    }
}

/// Repeats a request while the error is transient.
async fn retry<F>(path: &str, send: impl Fn() -> F) -> Response
where
    F: Future<Output = Response>,
{
    let last = Mutex::new(None);
    let expected = || {
        format!(
            "a final response to {path}; the last one was {:?}",
            last.lock()
        )
    };
    within(TEST_TIMEOUT, expected, || async {
        let response = send().await;
        if response.is_transient() {
            *last.lock() = Some(response);
            return None;
        }
        Some(response)
    })
    .await
}

pub fn new_key() -> String {
    uuid::Uuid::new_v4().to_string()
}
