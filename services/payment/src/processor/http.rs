//! The processor's HTTP client: form-encoded requests and JSON responses as in Stripe's API, with
//! one client span per request.
//!
//! - [`calls`]: the HTTP request for each method of [`super::Processor`]
//! - [`checkout`]: customers, and the pages on which they enter a card or pay
//! - [`failure`]: converts error responses
//! - [`rate_limit`]: spaces the requests
//! - [`version`]: the parameters that depend on the version of the API
//!
//! Invariants:
//! - Every request that changes something has an `Idempotency-Key`, except a DELETE, which has its
//!   effect once anyway.
//! - A response without a clear result becomes [`Failure::Unanswered`].
//! - A request that gets status 429 is sent again, with the same key. The time limit covers all
//!   these attempts and their waits, so that they end within the lease of a worker.
//! - The secret key is sent only in the `Authorization` header, and a live key only over TLS.

use std::{ops::RangeInclusive, time::Duration};

use anyhow::{Context as _, bail};
use hexcab_chassis::Secret;
use hexcab_pg::leased::retry_delay;
use hexcab_telemetry::metrics::{Counter, KeyValue};
use hexcab_types::Currency;
use reqwest::{Client, Method, Response, StatusCode, Url, redirect};
use serde::de::DeserializeOwned;
use tracing::{Instrument as _, Span, field::Empty};

use super::Failure;
use crate::config::{ProcessorConfig, TEST_METHODS};

mod calls;
mod checkout;
mod failure;
mod rate_limit;
mod version;

use rate_limit::RateLimit;
use version::ApiVersion;

/// As many as there are workers by default. Each new connection needs a TLS handshake.
const IDLE_CONNECTIONS: usize = 128;
/// The pauses before a request that got status 429 is sent again.
const RATE_LIMITED_BACKOFF: RangeInclusive<Duration> =
    Duration::from_millis(200)..=Duration::from_secs(2);
/// The prefixes of Stripe's secret keys that move real money.
const LIVE_KEYS: [&str; 2] = ["sk_live_", "rk_live_"];
/// The response header that marks a repeated response to an earlier request.
const REPLAYED: &str = "idempotent-replayed";
/// The response header of status 429 that says which limit was exceeded.
const RATE_LIMIT: &str = "stripe-rate-limited-reason";
/// The response header with the request's id, which the processor's support asks for.
const REQUEST_ID: &str = "request-id";

static FAILURES: Counter = Counter::new(
    "hexcab.processor.failures",
    "{request}",
    "requests to the payment processor that failed, by error.type; blocked: the secret key is wrong or lacks a permission; rate_limited: status 429, the request is sent again",
);

/// A client for processors with Stripe's HTTP API.
#[derive(Debug)]
pub struct HttpProcessor {
    client: Client,
    /// `None` if the fleet has no processor.
    base: Option<Url>,
    api_key: Secret,
    api_version: ApiVersion,
    timeout: Duration,
    rate_limit: RateLimit,
    /// What pays for riders without their own card; `None` if they cannot pay by card.
    shared_method: Option<SharedMethod>,
    incremental_authorization: bool,
    /// The currency of the pages on which riders enter a card. It only selects the payment methods
    /// that a page offers: a saved card can be charged in any currency.
    setup_currency: Currency,
}

#[derive(Debug)]
struct SharedMethod {
    payment_method: String,
    /// Empty for Stripe's test payment methods.
    customer: String,
}

/// The fields of a request: form fields of a POST, query parameters of a GET.
type Fields = Vec<(&'static str, String)>;

#[derive(Debug)]
struct ApiRequest<'a> {
    method: Method,
    path: String,
    /// The path with `{id}` instead of the id, for span names.
    route: &'static str,
    key: Option<&'a str>,
    fields: &'a Fields,
}

impl HttpProcessor {
    /// Creates a client. It connects with the first request.
    ///
    /// # Errors
    /// Fails if the URL is invalid, or if a live key would be sent without TLS.
    pub fn new(config: &ProcessorConfig) -> anyhow::Result<Self> {
        let base = (!config.url.is_empty())
            .then(|| Url::parse(&config.url))
            .transpose()
            .with_context(|| format!("processor.url {:?} is not a valid URL", config.url))?;
        let live = LIVE_KEYS
            .iter()
            .any(|prefix| config.api_key.expose().starts_with(prefix));
        if live && base.as_ref().is_none_or(|base| base.scheme() != "https") {
            bail!(
                "processor.url {:?} must use https because processor.api_key is a live key",
                config.url
            );
        }
        let is_refused = live && config.payment_method.starts_with(TEST_METHODS);
        let is_usable = !config.payment_method.is_empty() && !is_refused;
        let client = Client::builder()
            .pool_max_idle_per_host(IDLE_CONNECTIONS)
            .redirect(redirect::Policy::none())
            .no_proxy()
            .build()
            .context("cannot create the HTTP client for the processor")?;
        Ok(Self {
            client,
            timeout: Duration::from_millis(config.timeout_ms),
            rate_limit: RateLimit::new(config.requests_per_s, base.as_ref()),
            base,
            api_key: config.api_key.clone(),
            api_version: ApiVersion(config.api_version.clone()),
            shared_method: is_usable.then(|| SharedMethod {
                payment_method: config.payment_method.clone(),
                customer: config.customer.clone(),
            }),
            incremental_authorization: config.incremental_authorization,
            setup_currency: Currency::Usd,
        })
    }

    /// Sets the currency of the pages on which riders enter a card. Without one it is USD.
    #[must_use]
    pub fn with_setup_currency(mut self, currency: Option<Currency>) -> Self {
        self.setup_currency = currency.unwrap_or(self.setup_currency);
        self
    }

    async fn send<T: DeserializeOwned>(&self, call: ApiRequest<'_>) -> Result<T, Failure> {
        let span = self.span(&call);
        let exchange = self.exchange(&call, &span).instrument(span.clone());
        let answer = tokio::time::timeout(self.timeout, exchange)
            .await
            .unwrap_or_else(|_| Err(failure::timed_out(self.timeout)));
        if let Err(failure) = &answer {
            let error_type = failure::error_type(failure);
            FAILURES.add(1, &[KeyValue::new("error.type", error_type)]);
            span.record("error.type", error_type);
            span.record("otel.status_code", "ERROR");
            match failure {
                Failure::Blocked(_) => tracing::error!(%failure, "a request had no effect"),
                Failure::Spent(_) => {
                    tracing::warn!(%failure, "the processor did not carry out a request");
                }
                Failure::Declined { .. }
                | Failure::ConfirmationRequired { .. }
                | Failure::Unanswered(_)
                | Failure::InFlight
                | Failure::Missing(_)
                | Failure::Rejected(_) => {}
            }
        }
        answer
    }

    async fn exchange<T: DeserializeOwned>(
        &self,
        call: &ApiRequest<'_>,
        span: &Span,
    ) -> Result<T, Failure> {
        let response = self.send_until_admitted(call, span).await?;
        let status = response.status();
        let replayed = header(&response, REPLAYED).is_some_and(|value| value == "true");
        let id = header(&response, REQUEST_ID);
        let body = response.bytes().await.map_err(failure::unanswered)?;
        if status.is_success() {
            return serde_json::from_slice(&body).map_err(|error| {
                Failure::Unanswered(format!("the response is not valid JSON: {error}"))
            });
        }
        let body = self.scrub(&body);
        Err(failure::read(status, replayed, id.as_deref(), &body))
    }

    /// Returns the first response whose status is not 429. If that status counted as an unknown
    /// result, the worker would search the list of payments for each refused hold. In a large fleet
    /// these are many more requests, and the processor would refuse them, too.
    async fn send_until_admitted(
        &self,
        call: &ApiRequest<'_>,
        span: &Span,
    ) -> Result<Response, Failure> {
        let mut attempt = 1;
        loop {
            self.rate_limit.wait(&call.method, call.route).await;
            let response = self.send_once(call, span).await?;
            span.record(
                "http.response.status_code",
                i64::from(response.status().as_u16()),
            );
            if response.status() != StatusCode::TOO_MANY_REQUESTS {
                return Ok(response);
            }
            FAILURES.add(1, &[KeyValue::new("error.type", "rate_limited")]);
            if attempt == 1 {
                tracing::warn!(
                    limit = header(&response, RATE_LIMIT),
                    "the processor refuses requests because there are too many; retrying. If this \
                     continues, lower processor.requests_per_s or ask for a higher limit"
                );
            }
            // The connection can be used again only after the body was read.
            let _reason = response.bytes().await;
            tokio::time::sleep(retry_delay(&RATE_LIMITED_BACKOFF, attempt)).await;
            attempt += 1;
        }
    }

    async fn send_once(&self, call: &ApiRequest<'_>, span: &Span) -> Result<Response, Failure> {
        let url = self
            .base
            .as_ref()
            .ok_or_else(|| Failure::Blocked("processor.url is not set".to_owned()))?
            .join(&call.path)
            .map_err(|error| Failure::Rejected(error.to_string()))?;
        let mut request = self
            .client
            .request(call.method.clone(), url)
            .bearer_auth(self.api_key.expose())
            .header("Stripe-Version", &self.api_version.0);
        if let Some(key) = call.key {
            request = request.header("Idempotency-Key", key);
        }
        if let Some(traceparent) = hexcab_telemetry::traceparent_of(span) {
            request = request.header("traceparent", traceparent);
        }
        let request = if call.method == Method::GET {
            request.query(call.fields)
        } else {
            request.form(call.fields)
        };
        request.send().await.map_err(failure::unanswered)
    }

    /// Returns the body of an error response without the secret key, in case a proxy repeats the
    /// request's headers.
    fn scrub(&self, body: &[u8]) -> String {
        let text = String::from_utf8_lossy(body);
        if self.api_key.is_empty() {
            text.into_owned()
        } else {
            text.replace(self.api_key.expose(), "***")
        }
    }

    fn span(&self, call: &ApiRequest<'_>) -> Span {
        // Polls start no trace.
        let Some(base) = self.base.as_ref().filter(|_| !Span::current().is_none()) else {
            return Span::none();
        };
        tracing::info_span!(
            "processor.call",
            otel.name = %format!("{} {}", call.method, call.route),
            otel.kind = "client",
            http.request.method = %call.method,
            url.template = call.route,
            url.full = %format!("{}{}", base.as_str().trim_end_matches('/'), call.path),
            server.address = base.host_str().unwrap_or_default(),
            server.port = base.port_or_known_default().map(i64::from),
            http.response.status_code = Empty,
            error.type = Empty,
            otel.status_code = Empty,
        )
    }
}

fn header(response: &Response, name: &str) -> Option<String> {
    let value = response.headers().get(name)?.to_str().ok()?;
    Some(value.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Config;

    fn client(url: &str, key: &str) -> anyhow::Result<HttpProcessor> {
        HttpProcessor::new(&ProcessorConfig {
            url: url.into(),
            api_key: Secret::new(key),
            ..ProcessorConfig::default()
        })
    }

    #[test]
    fn a_live_key_requires_https() {
        for key in ["sk_live_x", "rk_live_x"] {
            assert!(client("https://api.stripe.com", key).is_ok());
            let refused = client("http://api.stripe.com", key).unwrap_err();
            assert!(!format!("{refused:#}").contains(key), "{refused:#}");
        }
        assert!(client("http://127.0.0.1:1", "sk_test_x").is_ok());
    }

    #[test]
    fn a_test_card_pays_only_in_a_trial() {
        for trial in [true, false] {
            let config = Config {
                trial,
                processor: ProcessorConfig::for_tests(),
                ..Config::default()
            };
            let processor = HttpProcessor::new(&config.processor_in_use()).unwrap();
            assert_eq!(processor.shared_method.is_some(), trial);
        }
    }

    #[test]
    fn a_test_payment_method_is_not_used_with_a_live_key() {
        let has_shared_method = |key, payment_method: &str| {
            let config = ProcessorConfig {
                url: "https://api.stripe.com".into(),
                api_key: Secret::new(key),
                payment_method: payment_method.into(),
                ..ProcessorConfig::default()
            };
            HttpProcessor::new(&config).unwrap().shared_method.is_some()
        };
        assert!(has_shared_method("sk_test_x", "pm_card_visa"));
        assert!(has_shared_method("sk_live_x", "pm_1AbC"));
        assert!(!has_shared_method("sk_live_x", "pm_card_visa"));
        assert!(!has_shared_method("sk_test_x", ""));
    }
}
