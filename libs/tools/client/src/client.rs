//! The connections to a city, and REST calls over them.

use std::time::Duration;

use anyhow::{Context as _, ensure};
use reqwest::{
    StatusCode,
    header::{CONTENT_TYPE, RETRY_AFTER},
};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::sync::Semaphore;

use crate::{CallError, Request, grpc::Port};

/// Maximum number of concurrent sign-ins, because all drivers come online at about the same time.
const CONCURRENT_SIGN_INS: usize = 32;
const IDLE_CONNECTIONS: usize = 64;

/// The connections to the gateway and to the sign-in service. All users can share it.
#[derive(Debug)]
pub struct Client {
    http: reqwest::Client,
    gateway: String,
    sign_in: String,
    pub(crate) sign_in_permits: Semaphore,
    pub(crate) grpc: Option<Port>,
    pub(crate) timeout: Duration,
}

#[derive(Debug)]
pub struct Response {
    pub status: StatusCode,
    pub content_type: String,
    pub body: Vec<u8>,
    retry_after: Option<Duration>,
}

impl Client {
    /// Takes base URLs. `timeout` limits each attempt to call, to connect, or to send a message.
    pub fn new(gateway: &str, sign_in: &str, timeout: Duration) -> anyhow::Result<Self> {
        // The WebSockets have no TLS.
        ensure!(
            gateway.starts_with("http://"),
            "--gateway {gateway:?}: the URL must begin with http://"
        );
        let http = reqwest::Client::builder()
            .no_proxy()
            .tcp_nodelay(true)
            .timeout(timeout)
            .pool_max_idle_per_host(IDLE_CONNECTIONS)
            .build()
            .context("cannot create the HTTP client")?;
        Ok(Self {
            http,
            gateway: gateway.trim_end_matches('/').to_owned(),
            sign_in: sign_in.trim_end_matches('/').to_owned(),
            sign_in_permits: Semaphore::new(CONCURRENT_SIGN_INS),
            grpc: None,
            timeout,
        })
    }

    pub fn gateway(&self) -> &str {
        &self.gateway
    }

    /// Sends a request once. Every response is `Ok`, whatever its status.
    pub async fn send(&self, request: &Request) -> Result<Response, CallError> {
        self.send_to(&self.gateway, request).await
    }

    /// Sends a request once, and returns the body of a successful response.
    pub async fn call<T: DeserializeOwned>(&self, request: &Request) -> Result<T, CallError> {
        self.send(request).await?.parse()
    }

    pub(crate) async fn call_sign_in_service<T: DeserializeOwned>(
        &self,
        request: &Request,
    ) -> Result<T, CallError> {
        self.send_to(&self.sign_in, request).await?.parse()
    }

    async fn send_to(&self, base: &str, request: &Request) -> Result<Response, CallError> {
        let url = format!("{base}{}", request.path);
        let mut http = self.http.request(request.method.clone(), url);
        if let Some(token) = &request.token {
            http = http.bearer_auth(token);
        }
        if let Some(key) = &request.idempotency_key {
            http = http.header("idempotency-key", key.as_bytes());
        }
        if let Some((content_type, text)) = &request.text {
            http = http.header(CONTENT_TYPE, *content_type).body(text.clone());
        } else if let Some(json) = &request.json {
            http = http.json(json);
        }
        let response = http.send().await?;
        let header = |name| response.headers().get(name)?.to_str().ok();
        Ok(Response {
            status: response.status(),
            content_type: header(CONTENT_TYPE).unwrap_or_default().to_owned(),
            retry_after: header(RETRY_AFTER)
                .and_then(|seconds| seconds.parse().ok())
                .map(Duration::from_secs),
            body: response.bytes().await?.into(),
        })
    }
}

impl Response {
    /// The body; null if it is not JSON.
    pub fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or_default()
    }

    fn parse<T: DeserializeOwned>(&self) -> Result<T, CallError> {
        if self.status.is_success() {
            return serde_json::from_slice(&self.body).map_err(|error| {
                tracing::warn!(%error, "cannot parse a response from the gateway");
                CallError::Refused("UNREADABLE_ANSWER".to_owned())
            });
        }
        let problem = self.json();
        let reason = problem["reason"].as_str().unwrap_or_default();
        let error = CallError::from_response(self.status.as_u16(), reason);
        Err(match (error, self.retry_after) {
            (CallError::Temporary(reason), Some(wait)) => CallError::Busy { reason, wait },
            (error, _) => error,
        })
    }
}
