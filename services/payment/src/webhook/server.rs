//! The HTTP endpoint for the processor's webhooks: `POST /webhooks`.
//!
//! Invariants:
//! - The body is parsed only after its signature was checked.
//! - The response is 2xx only if the event was stored or does not matter here. The processor sends
//!   all other events again.
//! - The size of a body and the time to receive it are limited.
//!
//! The endpoint only stores events; workers process them.

use std::{net::SocketAddr, sync::Arc, time::Duration};

use anyhow::Context as _;
use axum::{
    Router,
    body::{Body, Bytes},
    extract::State,
    http::{HeaderMap, StatusCode},
    routing::post,
};
use hexcab_chassis::{Clock, crash};
use hexcab_telemetry::metrics::{Counter, KeyValue};
use tokio::{
    net::TcpListener,
    sync::{Notify, Semaphore},
};
use tokio_util::sync::CancellationToken;

use super::{
    event::{self, WebhookEvent, WebhookSubject},
    inbox::WebhookInbox,
    signature::{SignatureError, Verifier},
};
use crate::config::WebhookConfig;

/// How long the server waits for the body of a request.
const BODY_TIMEOUT: Duration = Duration::from_secs(10);
/// The processor sends its response to a step and the webhook about it at the same time. If the
/// response is recorded first, the webhook needs no worker and no request to the processor.
const RESULT_HEAD_START: Duration = Duration::from_millis(50);

static EVENTS: Counter = Counter::new(
    "hexcab.webhook.events",
    "{event}",
    "Webhooks of the processor, by result",
);

#[derive(Debug)]
pub struct WebhookServer {
    listener: TcpListener,
    addr: SocketAddr,
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    verifier: Verifier,
    inbox: WebhookInbox,
    /// Notifies the workers that process events.
    wake: Arc<Notify>,
    permits: Semaphore,
    max_body_bytes: usize,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ReceiveResult {
    Stored,
    Duplicate,
    Ignored,
    InvalidSignature(SignatureError),
    Malformed,
    TooLarge,
    TooSlow,
    Overloaded,
    StoreFailed,
}

impl ReceiveResult {
    const fn status(self) -> StatusCode {
        match self {
            // The processor sends an event again after every status but success.
            Self::Stored | Self::Duplicate | Self::Ignored => StatusCode::OK,
            Self::InvalidSignature(_) | Self::Malformed => StatusCode::BAD_REQUEST,
            Self::TooLarge => StatusCode::PAYLOAD_TOO_LARGE,
            Self::TooSlow => StatusCode::REQUEST_TIMEOUT,
            Self::Overloaded | Self::StoreFailed => StatusCode::SERVICE_UNAVAILABLE,
        }
    }

    const fn as_str(self) -> &'static str {
        match self {
            Self::Stored => "kept",
            Self::Duplicate => "heard_before",
            Self::Ignored => "none_of_ours",
            Self::InvalidSignature(SignatureError::Missing) => "unsigned",
            Self::InvalidSignature(SignatureError::Forged) => "forged",
            Self::InvalidSignature(SignatureError::Stale) => "stale",
            Self::Malformed => "malformed",
            Self::TooLarge => "too_large",
            Self::TooSlow => "too_slow",
            Self::Overloaded => "shed",
            Self::StoreFailed => "not_kept",
        }
    }
}

impl WebhookServer {
    /// Binds the port. Returns `None` if no signing secret is configured. `clock` must return real
    /// time.
    ///
    /// # Errors
    /// Fails if the address is in use.
    pub async fn bind(
        config: &WebhookConfig,
        clock: Clock,
        inbox: WebhookInbox,
        wake: Arc<Notify>,
    ) -> anyhow::Result<Option<Self>> {
        let verifier = Verifier::new(&config.secrets, clock);
        if verifier.is_empty() {
            return Ok(None);
        }
        let listener = hexcab_chassis::listen(config.listen, config.share_port)
            .with_context(|| format!("webhook.listen {}", config.listen))?;
        let shared = Shared {
            verifier,
            inbox,
            wake,
            permits: Semaphore::new(config.max_concurrent.max(1)),
            max_body_bytes: config.max_body_bytes,
        };
        Ok(Some(Self {
            addr: listener.local_addr()?,
            listener,
            shared: Arc::new(shared),
        }))
    }

    pub const fn addr(&self) -> SocketAddr {
        self.addr
    }

    /// Serves requests until `shutdown` is cancelled.
    ///
    /// # Errors
    /// Fails if the server stops with an error.
    pub async fn run(self, shutdown: CancellationToken) -> anyhow::Result<()> {
        tracing::info!(addr = %self.addr, "receiving webhooks");
        let router = Router::new()
            .route("/webhooks", post(receive))
            .with_state(self.shared);
        axum::serve(hexcab_chassis::http_listener!(self.listener), router)
            .with_graceful_shutdown(shutdown.cancelled_owned())
            .await
            .context("cannot serve webhooks")
    }
}

async fn receive(
    State(shared): State<Arc<Shared>>,
    headers: HeaderMap,
    body: Body,
) -> (StatusCode, &'static str) {
    let result = shared.receive(&headers, body).await;
    EVENTS.add(1, &[KeyValue::new("outcome", result.as_str())]);
    (result.status(), result.as_str())
}

impl Shared {
    async fn receive(&self, headers: &HeaderMap, body: Body) -> ReceiveResult {
        // The permit is taken before the body is read, so it also limits the memory for bodies.
        let Ok(_permit) = self.permits.try_acquire() else {
            return ReceiveResult::Overloaded;
        };
        let body = axum::body::to_bytes(body, self.max_body_bytes);
        // Without a time limit, a slow sender could keep its permit for ever.
        let body = match tokio::time::timeout(BODY_TIMEOUT, body).await {
            Ok(Ok(body)) => body,
            Ok(Err(_)) => return ReceiveResult::TooLarge,
            Err(_) => return ReceiveResult::TooSlow,
        };
        match self.read(headers, &body) {
            Ok(Some(event)) => self.insert(&event).await,
            Ok(None) => ReceiveResult::Ignored,
            Err(result) => result,
        }
    }

    fn read(
        &self,
        headers: &HeaderMap,
        body: &Bytes,
    ) -> Result<Option<WebhookEvent>, ReceiveResult> {
        let signature = headers
            .get("stripe-signature")
            .and_then(|value| value.to_str().ok())
            .unwrap_or_default();
        self.verifier.verify(signature, body).map_err(|error| {
            tracing::warn!(why = %error, "rejected a webhook; check webhook.secrets if it came from the processor");
            ReceiveResult::InvalidSignature(error)
        })?;
        event::read(body).map_err(|error| {
            let error = format!("{:#}", anyhow::Error::from(error));
            tracing::error!(error, "a webhook with a valid signature cannot be parsed");
            ReceiveResult::Malformed
        })
    }

    async fn insert(&self, event: &WebhookEvent) -> ReceiveResult {
        let stored = if let WebhookSubject::Payment(_) = event.about {
            tokio::time::sleep(RESULT_HEAD_START).await;
            self.inbox.insert_about_payment(event).await
        } else {
            let is_new = self.inbox.insert(event).await;
            is_new.map(|is_new| is_new.then_some(true))
        };
        match stored {
            Ok(Some(needs_worker)) => {
                crash::point("payment.webhook.kept");
                if needs_worker {
                    self.wake.notify_one();
                }
                ReceiveResult::Stored
            }
            Ok(None) => ReceiveResult::Duplicate,
            Err(error) => {
                tracing::warn!(%error, "a webhook could not be stored; the processor will send it again");
                ReceiveResult::StoreFailed
            }
        }
    }
}
