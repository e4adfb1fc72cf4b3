//! [`hexcab_client`] for scenarios: responses have all their fields, and assertions.
//!
//! On a busy machine any request can fail for a short time, so requests are retried by default.
//! Unlike an app, a scenario does not retry an internal error. Tests of failures use
//! [`Api::send_once`].

use std::{sync::Arc, time::Duration};

use hexcab_client::{Client, Login, Request, Role, Socket, new_key};
use parking_lot::Mutex;
use reqwest::Method;
use serde_json::Value;
use uuid::Uuid;

use crate::{TEST_TIMEOUT, eventually, grpc::Transport, within};

/// The time limit of one attempt. It is longer than the gateway's own limit in a city of the tests.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(90);
/// Errors with the status 409 that end by themselves.
const TRANSIENT_REASONS: [&str; 2] = ["CONTENDED", "REQUEST_IN_FLIGHT"];

#[derive(Debug, Clone)]
pub struct Api {
    pub(crate) client: Arc<Client>,
    sign_in: String,
}

#[derive(Debug, Clone, Default)]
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

impl From<&hexcab_client::Response> for Response {
    fn from(response: &hexcab_client::Response) -> Self {
        Self {
            status: response.status.as_u16(),
            body: response.json(),
            content_type: response.content_type.clone(),
        }
    }
}

impl Api {
    /// Creates a client for the city with these addresses.
    pub fn new(gateway: &str, sign_in: &str) -> Self {
        let client = Client::new(gateway, sign_in, REQUEST_TIMEOUT).expect("a client");
        Self {
            client: Arc::new(client),
            sign_in: sign_in.to_owned(),
        }
    }

    /// A client for the same city that shares no connection with this one.
    #[must_use]
    pub fn with_own_connections(&self) -> Self {
        Self::new(self.gateway(), &self.sign_in)
    }

    pub fn gateway(&self) -> &str {
        self.client.gateway()
    }

    /// Signs in as a new user. Returns the token and the user's ID.
    pub async fn sign_in(&self, role: &str) -> (String, String) {
        let id = Uuid::now_v7();
        (self.sign_in_as(role, id).await, id.to_string())
    }

    /// Returns a token of the user with this ID.
    pub async fn sign_in_as(&self, role: &str, id: Uuid) -> String {
        let role = Role::parse(role).expect("a role");
        let sign_in = || async { self.client.sign_in(role, &Login::Id(id)).await.ok() };
        eventually("the user can sign in", sign_in)
            .await
            .access_token
    }

    /// The newest sign-in code that was sent to this phone number.
    pub async fn sign_in_code(&self, phone: &str) -> String {
        let read = || async { self.client.sign_in_code(phone).await.ok() };
        eventually("the code is sent", read).await
    }

    pub async fn open_rider_socket(&self, token: &str) -> Socket {
        let open = || async { self.client.open_rider_socket(token).await.ok() };
        eventually("the gateway accepts the WebSocket", open).await
    }

    pub async fn open_driver_socket(&self, token: &str) -> Socket {
        let open = || async { self.client.open_driver_socket(token, "sf").await.ok() };
        eventually("the gateway accepts the WebSocket", open).await
    }

    pub async fn get(&self, token: &str, path: &str) -> Response {
        self.send(Request::get(path).token(token)).await
    }

    pub async fn get_without_token(&self, path: &str) -> Response {
        self.send(Request::get(path)).await
    }

    pub async fn post(&self, token: &str, path: &str, body: &Value) -> Response {
        self.submit(token, Request::post(path, body)).await
    }

    pub async fn post_with_key(
        &self,
        token: &str,
        path: &str,
        key: &str,
        body: &Value,
    ) -> Response {
        self.send(Request::post(path, body).token(token).key(key))
            .await
    }

    pub async fn post_without_token(&self, path: &str, body: &Value) -> Response {
        self.send(Request::post(path, body).key(new_key())).await
    }

    pub async fn put(&self, token: &str, path: &str, body: &Value) -> Response {
        self.send(Request::put(path, body).token(token)).await
    }

    pub async fn delete(&self, token: &str, path: &str) -> Response {
        self.send(Request::new(Method::DELETE, path).token(token))
            .await
    }

    /// Sends a request as this user, with a new idempotency key.
    pub async fn submit(&self, token: &str, request: Request) -> Response {
        self.send(request.token(token).key(new_key())).await
    }

    /// Sends a request, and retries it while the error is transient.
    pub async fn send(&self, request: Request) -> Response {
        let last = Mutex::new(None);
        let path = &request.path;
        let expected = || {
            format!(
                "a final response to {path}; the last one was {:?}",
                last.lock()
            )
        };
        within(TEST_TIMEOUT, expected, || async {
            let response = self.send_once(request.clone()).await;
            if response.is_transient() {
                *last.lock() = Some(response);
                return None;
            }
            Some(response)
        })
        .await
    }

    pub async fn send_once(&self, request: Request) -> Response {
        if let Some(transport) = Transport::current()
            && let Some(response) = Box::pin(transport.send(&request)).await
        {
            return response;
        }
        let response = self.client.send(&request).await;
        response.as_ref().map(Response::from).unwrap_or_default()
    }

    /// Returns the bytes of a successful response. Panics after any other that is not transient.
    pub async fn download(&self, request: Request) -> Vec<u8> {
        eventually(&format!("{} is downloaded", request.path), || async {
            let file = self.client.send(&request).await.ok()?;
            Some(Response::from(&file))
                .filter(|response| !response.is_transient())?
                .ok();
            Some(file.body)
        })
        .await
    }
}
