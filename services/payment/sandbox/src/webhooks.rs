//! Sends events as signed webhooks until the receiver accepts them.
//!
//! Invariants:
//! - Each event is sent at least once; the order is not guaranteed.
//! - A webhook without a 2xx response is sent again, with growing delays.
//! - Pending webhooks are stored in the database, so a crash loses none.
//!
//! Redirects are not followed.

use std::{ops::RangeInclusive, sync::Arc, time::Duration};

use anyhow::Context as _;
use hexcab_chassis::{Clock, Secret};
use hexcab_pg::{
    PgError,
    leased::{LeasedWork, Round, Runner, retry_delay},
};
use hexcab_stripe::webhook::signature_header;
use hexcab_types::Timestamp;
use reqwest::{Client, redirect};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use super::{
    config::WebhookConfig,
    faults::{ActiveFault, Faults, Kind},
    operation::Verb,
    store::{Delivery, Store},
};

/// The delay after the first failed attempt. It doubles with each further attempt, up to the
/// configured maximum.
const RETRY_DELAY_MIN: Duration = Duration::from_millis(250);
/// How much longer a lease lasts than the request timeout.
const LEASE_MARGIN: Duration = Duration::from_secs(5);
/// The shortest and the longest interval between two checks of the database for retries and expired
/// leases.
const POLL_INTERVAL_MIN: Duration = Duration::from_millis(250);
const POLL_INTERVAL_MAX: Duration = Duration::from_secs(10);
/// The age of the signature for the fault `webhook_stale`.
const STALE: Duration = Duration::from_secs(600);

#[derive(Debug)]
pub struct Sender {
    store: Store,
    faults: Arc<Faults>,
    clock: Clock,
    client: Client,
    url: String,
    secret: Secret,
    timeout: Duration,
    backoff: RangeInclusive<Duration>,
    runner: Runner,
}

impl Sender {
    /// Creates a sender; `None` if no URL is configured. `wake` is notified after every change.
    ///
    /// # Errors
    /// Fails if there is a URL but no signing secret.
    pub fn new(
        config: &WebhookConfig,
        store: Store,
        faults: Arc<Faults>,
        clock: Clock,
        wake: Arc<Notify>,
    ) -> anyhow::Result<Option<Self>> {
        let Some(url) = config.url.clone() else {
            return Ok(None);
        };
        anyhow::ensure!(
            !config.secret.is_empty(),
            "webhooks.url is set but webhooks.secret is empty; set a secret or remove the URL"
        );
        let timeout = Duration::from_millis(config.timeout_ms);
        let client = Client::builder()
            .timeout(timeout)
            .redirect(redirect::Policy::none())
            .no_proxy()
            .build()
            .context("cannot create the HTTP client for webhooks")?;
        Ok(Some(Self {
            store,
            faults,
            clock,
            client,
            url,
            secret: config.secret.clone(),
            timeout,
            backoff: RETRY_DELAY_MIN..=Duration::from_millis(config.pause_max_ms),
            runner: Runner {
                at_once: config.senders,
                pause_min: POLL_INTERVAL_MIN,
                poll_interval: POLL_INTERVAL_MAX,
                // The times of deliveries come from the database, also if a test sets the clock.
                clock: Clock::system(),
                wake,
            },
        }))
    }

    /// Sends webhooks until `shutdown` is cancelled.
    pub async fn run(self, shutdown: CancellationToken) -> anyhow::Result<()> {
        self.runner.run(&self, &shutdown).await;
        Ok(())
    }

    async fn deliver(
        &self,
        delivery: &Delivery,
        fault: Option<&ActiveFault>,
    ) -> Result<(), PgError> {
        let kind = fault.map(|fault| fault.rule.kind);
        match kind {
            Some(Kind::WebhookLost) => {
                return self.store.delivered(delivery, "lost on demand").await;
            }
            // Only the first attempt is put off. Otherwise a rule without a count would hold the
            // webhook back for ever.
            Some(Kind::WebhookReorder) if delivery.attempt == 1 => {
                let pause = fault.map_or(Duration::ZERO, ActiveFault::delay);
                return self.store.again(delivery, "late on demand", pause).await;
            }
            Some(Kind::WebhookDuplicate) => self.store.copy(delivery).await?,
            Some(
                Kind::WebhookReorder
                | Kind::WebhookWrongSignature
                | Kind::WebhookStale
                | Kind::Decline
                | Kind::Error500
                | Kind::Error401
                | Kind::Error403
                | Kind::Error424
                | Kind::Error429
                | Kind::Error500Kept
                | Kind::Error400Kept
                | Kind::TimeoutBefore
                | Kind::TimeoutAfter
                | Kind::Slow,
            )
            | None => {}
        }
        let age = if kind == Some(Kind::WebhookStale) {
            STALE
        } else {
            Duration::ZERO
        };
        let wrong = kind == Some(Kind::WebhookWrongSignature);
        match self.post(delivery, age, wrong).await {
            Ok(answer) => self.store.delivered(delivery, &answer).await,
            Err(why) => {
                tracing::debug!(
                    event.id = delivery.event.id,
                    why,
                    "the receiver did not accept a webhook; retrying later"
                );
                let pause = retry_delay(&self.backoff, delivery.attempt);
                self.store.again(delivery, &why, pause).await
            }
        }
    }

    /// Sends a webhook with a signature of this age. Returns the status, as an error if the
    /// receiver did not accept it.
    async fn post(
        &self,
        delivery: &Delivery,
        age: Duration,
        wrong: bool,
    ) -> Result<String, String> {
        let body = delivery.event.json().to_string();
        // Each attempt is signed anew, because the receiver refuses old signatures.
        let at = (self.clock.now() - age).timestamp();
        let secret = if wrong {
            Secret::new("whsec_of_somebody_else")
        } else {
            self.secret.clone()
        };
        let response = self
            .client
            .post(&self.url)
            .header("Content-Type", "application/json; charset=utf-8")
            .header(
                "Stripe-Signature",
                signature_header(secret.expose(), at, &body),
            )
            .body(body)
            .send()
            .await
            .map_err(|error| error.to_string())?;
        let status = response.status();
        if status.is_success() {
            Ok(status.to_string())
        } else {
            Err(status.to_string())
        }
    }
}

impl LeasedWork for Sender {
    type Row = Delivery;

    const ROWS: &'static str = "pending webhooks";

    async fn claim(&self, round: Round<'_>) -> anyhow::Result<Vec<Delivery>> {
        Ok(self
            .store
            .claim(round.room, self.timeout + LEASE_MARGIN)
            .await?)
    }

    async fn next_due(&self, _: Round<'_>) -> anyhow::Result<Option<Timestamp>> {
        Ok(self.store.next_delivery_due().await?)
    }

    async fn handle(&self, delivery: Delivery) {
        let fault = self.faults.draw(Verb::Webhook, &delivery.metadata);
        if let Err(error) = self.deliver(&delivery, fault.as_ref()).await {
            tracing::warn!(%error, "cannot record the result of a webhook; it is sent again when its lease expires");
        }
    }
}
