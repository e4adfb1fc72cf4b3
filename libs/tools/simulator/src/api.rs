//! A client of the gateway's public API, as a phone app would use it.
//!
//! - [`sign_in`]: how a user gets tokens
//! - [`wire`]: the JSON messages
//! - [`error`]: why a call failed, and whether to repeat it
//! - [`patience`]: for how long it is repeated
//! - [`socket`]: WebSocket connections; [`grpc`]: the same API over gRPC

pub mod error;
pub mod grpc;
pub mod patience;
pub mod sign_in;
pub mod socket;
pub mod wire;

use std::{sync::Arc, time::Duration};

use anyhow::Context as _;
use reqwest::{
    Method,
    header::{HeaderMap, RETRY_AFTER},
};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::Value;
use tokio::{sync::Semaphore, time::Instant};
use uuid::Uuid;

use crate::{pace::ResponseTimes, random::SeededRandom, statistics::Statistics};
use error::CallError;
use patience::Patience;
use sign_in::Login;

/// Timeout of a call. The gateway has the same limit.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of concurrent sign-ins, because all drivers come online at about the same time.
const CONCURRENT_SIGN_INS: usize = 32;
/// A token is renewed when less than this share of its lifetime is left.
const RENEWAL_SHARE: f64 = 0.2;
const IDLE_CONNECTIONS: usize = 64;

hexcab_types::text_enum! {
    pub enum Role {
        Rider = "rider",
        Driver = "driver",
        Operator = "operator",
    }
}

/// The connection to the gateway and to the sign-in service.
#[derive(Debug)]
pub struct Api {
    http: reqwest::Client,
    gateway: String,
    web_socket: String,
    grpc: Option<grpc::Port>,
    sign_in: String,
    sign_in_permits: Semaphore,
    response_times: Arc<ResponseTimes>,
}

#[derive(Deserialize)]
struct Problem {
    #[serde(default)]
    reason: String,
}

impl Api {
    /// A client for these base URLs, which must begin with `http://`.
    ///
    /// # Errors
    /// When a URL does not begin with `http://`.
    pub fn new(gateway: &str, sign_in: &str) -> anyhow::Result<Self> {
        let base = |url: &str| url.trim_end_matches('/').to_owned();
        let rest = gateway
            .strip_prefix("http://")
            .with_context(|| format!("--gateway {gateway:?}: the URL must begin with http://"))?;
        sign_in
            .strip_prefix("http://")
            .with_context(|| format!("--sign-in {sign_in:?}: the URL must begin with http://"))?;
        let http = reqwest::Client::builder()
            .no_proxy()
            .tcp_nodelay(true)
            .timeout(CALL_TIMEOUT)
            .pool_max_idle_per_host(IDLE_CONNECTIONS)
            .build()
            .context("cannot create the HTTP client")?;
        Ok(Self {
            http,
            gateway: base(gateway),
            web_socket: format!("ws://{}", base(rest)),
            grpc: None,
            sign_in: base(sign_in),
            sign_in_permits: Semaphore::new(CONCURRENT_SIGN_INS),
            response_times: Arc::default(),
        })
    }

    /// How long the platform takes for its responses.
    pub const fn response_times(&self) -> &Arc<ResponseTimes> {
        &self.response_times
    }

    /// Sends a request with a token.
    ///
    /// # Errors
    /// When there is no response or the request is refused.
    pub async fn call<T: DeserializeOwned>(
        &self,
        token: &str,
        method: Method,
        path: &str,
        key: Option<Uuid>,
        body: Option<&Value>,
    ) -> Result<T, CallError> {
        let mut request = self.request(method, path).bearer_auth(token);
        if let Some(key) = key {
            request = request.header("idempotency-key", key.to_string());
        }
        if let Some(body) = body {
            request = request.json(body);
        }
        let _measured = self.response_times.begin();
        send(request).await.inspect_err(|error| {
            if error.is_overload() {
                self.response_times.add_refusal();
            }
        })
    }

    fn request(&self, method: Method, path: &str) -> reqwest::RequestBuilder {
        self.http.request(method, format!("{}{path}", self.gateway))
    }
}

async fn send<T: DeserializeOwned>(request: reqwest::RequestBuilder) -> Result<T, CallError> {
    let network = |error: reqwest::Error| {
        let kind = if error.is_connect() {
            "CONNECT"
        } else if error.is_timeout() {
            "NO_ANSWER"
        } else {
            "CUT"
        };
        CallError::Network(kind.to_owned())
    };
    let response = request.send().await.map_err(network)?;
    let status = response.status();
    let wait = retry_after(response.headers());
    let body = response.bytes().await.map_err(network)?;
    if status.is_success() {
        serde_json::from_slice(&body).map_err(|error| {
            tracing::warn!(%error, "cannot parse a response from the gateway");
            CallError::Refused("UNREADABLE_ANSWER".to_owned())
        })
    } else {
        let problem: Problem = serde_json::from_slice(&body).unwrap_or(Problem {
            reason: String::new(),
        });
        Err(
            match (
                CallError::from_response(status.as_u16(), problem.reason),
                wait,
            ) {
                (CallError::Temporary(reason), Some(wait)) => CallError::Busy { reason, wait },
                (error, _) => error,
            },
        )
    }
}

fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let seconds = headers.get(RETRY_AFTER)?.to_str().ok()?.parse().ok()?;
    Some(Duration::from_secs(seconds))
}

/// A user of the API, who signs in when needed.
#[derive(Debug)]
pub struct UserClient {
    api: Arc<Api>,
    role: Role,
    login: Login,
    number: u64,
    random: SeededRandom,
    statistics: Arc<Statistics>,
    token: Option<(String, Instant)>,
    refresh_token: Option<String>,
}

impl UserClient {
    /// A user who has not signed in yet. `number` selects the user's random numbers.
    pub fn new(
        api: Arc<Api>,
        role: Role,
        login: Login,
        number: u64,
        random: SeededRandom,
        statistics: Arc<Statistics>,
    ) -> Self {
        Self {
            api,
            role,
            login,
            number,
            random,
            statistics,
            token: None,
            refresh_token: None,
        }
    }

    pub const fn api(&self) -> &Arc<Api> {
        &self.api
    }

    /// A token that is valid for some time. Refreshes the session or signs in if necessary.
    ///
    /// # Errors
    /// When this fails.
    pub async fn token(&mut self) -> Result<String, CallError> {
        if let Some((token, renew_at)) = &self.token
            && Instant::now() < *renew_at
        {
            return Ok(token.clone());
        }
        let refreshed = match &self.refresh_token {
            Some(token) => self.api.refresh(token).await,
            None => Err(CallError::Unauthorized),
        };
        let fresh = match refreshed {
            // There is no session, or it has ended.
            Err(CallError::Unauthorized) => {
                self.refresh_token = None;
                let fresh = self.api.sign_in(self.role, &self.login).await?;
                self.statistics.signed_in();
                fresh
            }
            refreshed => refreshed?,
        };
        self.refresh_token = fresh.refresh;
        let renew_at = Instant::now() + fresh.lifetime.mul_f64(1.0 - RENEWAL_SHARE);
        self.token = Some((fresh.access.clone(), renew_at));
        Ok(fresh.access)
    }

    /// When the token should be renewed; `None` before the first sign-in.
    pub fn renew_at(&self) -> Option<Instant> {
        self.token.as_ref().map(|(_, renew_at)| *renew_at)
    }

    /// Forgets the token, because the gateway has rejected it.
    pub fn forget_token(&mut self) {
        self.token = None;
    }

    /// Sends a request as this user.
    ///
    /// # Errors
    /// As [`Api::call`], or when signing in fails.
    pub async fn call<T: DeserializeOwned>(
        &mut self,
        method: Method,
        path: &str,
        key: Option<Uuid>,
        body: Option<&Value>,
    ) -> Result<T, CallError> {
        let token = self.token().await?;
        let api = Arc::clone(&self.api);
        let result = api.call(&token, method, path, key, body).await;
        if result
            .as_ref()
            .is_err_and(|error| *error == CallError::Unauthorized)
        {
            self.forget_token();
        }
        result
    }

    /// Sends a request and repeats it with the same key after temporary errors, until `patience`
    /// is over.
    ///
    /// # Errors
    /// The refusal or the last temporary error.
    pub async fn call_with_retries<T: DeserializeOwned>(
        &mut self,
        what: &'static str,
        method: Method,
        path: &str,
        key: Option<Uuid>,
        body: Option<&Value>,
        mut patience: Patience,
    ) -> Result<T, CallError> {
        let mut attempt = 0;
        loop {
            let error = match self.call(method.clone(), path, key, body).await {
                Ok(answer) => return Ok(answer),
                Err(error) => error,
            };
            self.statistics.error(what, error.reason());
            self.wait_for_retry(error, attempt, &mut patience).await?;
            attempt += 1;
        }
    }

    /// Returns the error if there is no further attempt.
    async fn wait_for_retry(
        &self,
        error: CallError,
        attempt: u32,
        patience: &mut Patience,
    ) -> Result<(), CallError> {
        let backoff = self.random.backoff(self.number, attempt);
        let wait = match &error {
            CallError::Busy { wait, .. } => backoff.max(*wait),
            CallError::Network(_)
            | CallError::Unauthorized
            | CallError::Temporary(_)
            | CallError::Refused(_) => backoff,
        };
        // `Unauthorized` is repeated, too: the token was dropped, and the next attempt gets a new one.
        if !patience.allows(&error, Instant::now() + wait) {
            return Err(error);
        }
        tokio::time::sleep(wait).await;
        Ok(())
    }
}
