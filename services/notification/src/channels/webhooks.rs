//! Sends events to webhooks, and repeats failed attempts.
//!
//! A webhook gets a few events at the same time. One that answers slowly delays only its own
//! events.

use std::{sync::Arc, time::Duration};

use hexcab_chassis::{Clock, crash};
use hexcab_pg::leased::{LeasedWork, Round, Runner};
use hexcab_sender::client::retry_after;
use hexcab_telemetry::metrics::{Counter, KeyValue};
use hexcab_types::Timestamp;
use reqwest::{
    StatusCode,
    header::{CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue, USER_AGENT},
};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use super::{outgoing::Outgoing, retries::webhook_delay};
use crate::{
    keys::Keys,
    store::{
        Store,
        deliveries::{Attempt, AttemptResult, State},
    },
};

static DELIVERIES: Counter = Counter::new(
    "hexcab.notification.deliveries",
    "{attempt}",
    "attempts to deliver an event to a webhook, by result: delivered, retried or failed",
);

/// How many events a webhook gets at the same time.
const AT_ONCE: i64 = 4;
/// How long another replica waits before it repeats an attempt without a result, in addition to the
/// time limit of a request.
const LEASE_SLACK: Duration = Duration::from_secs(15);
/// How often the database is asked for work that another replica has created.
const POLL: Duration = Duration::from_secs(5);
/// Shortest pause between two questions to the database, unless there is something new.
const PAUSE_MIN: Duration = Duration::from_millis(100);
/// How long a receiver has to learn its new secret.
const OLD_SECRET_FOR: Duration = Duration::from_secs(24 * 3_600);

#[derive(Clone)]
pub struct WebhookSender {
    pub store: Store,
    /// The machine's time.
    pub clock: Clock,
    pub keys: Keys,
    pub outgoing: Outgoing,
    /// Signals that there are new deliveries.
    pub wake: Arc<Notify>,
    /// The time limit of a request.
    pub timeout: Duration,
}

impl WebhookSender {
    /// Sends events until shutdown.
    pub async fn run(self, shutdown: CancellationToken) -> anyhow::Result<()> {
        let runner = Runner {
            // A limit for all webhooks together would let slow ones delay the others.
            at_once: u32::MAX,
            pause_min: PAUSE_MIN,
            poll_interval: POLL,
            clock: self.clock.clone(),
            wake: self.wake.clone(),
        };
        // An attempt that is interrupted is repeated with the same id.
        let sending = Box::pin(runner.run(&self, &shutdown));
        shutdown.run_until_cancelled(sending).await;
        Ok(())
    }

    async fn attempt(&self, attempt: Attempt) {
        let (http_status, error, asked) = self.post(&attempt).await;
        crash::point("notification.webhook.answered");
        let result = self.result(&attempt, http_status, error, asked);
        let name = match result.state {
            State::Delivered => "delivered",
            State::Pending => "retried",
            State::Failed => "failed",
        };
        DELIVERIES.add(1, &[KeyValue::new("hexcab.delivery.result", name)]);
        if result.state == State::Failed {
            tracing::warn!(webhook = %attempt.webhook_id, delivery = %attempt.delivery_id, error = result.error, "a webhook did not accept an event");
        }
        let mut recorded = self.store.finish_attempt(&attempt, &result).await;
        // In Standard Webhooks, a receiver answers 410 to get no more events.
        if recorded.is_ok() && http_status == Some(StatusCode::GONE) {
            let ended = self
                .store
                .end_webhook(attempt.webhook_id.into(), true, self.clock.now());
            recorded = ended.await.map(|_| ());
        }
        if let Err(error) = recorded {
            // The lease ends, and the attempt is repeated with the same id.
            tracing::warn!(%error, delivery = %attempt.delivery_id, "cannot record the result of a delivery");
        }
    }

    async fn post(&self, attempt: &Attempt) -> (Option<StatusCode>, String, Option<Duration>) {
        let now = self.clock.now();
        let mut headers = HeaderMap::new();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        headers.insert(USER_AGENT, HeaderValue::from_static("hexcab"));
        for (name, value) in [
            // The id is the same in all attempts, so that the receiver can recognise a repetition.
            ("webhook-id", attempt.event_id.to_string()),
            ("webhook-timestamp", now.timestamp().to_string()),
            ("webhook-signature", self.signatures(attempt, now)),
        ] {
            if let Ok(value) = HeaderValue::try_from(value) {
                headers.insert(HeaderName::from_static(name), value);
            }
        }
        let body = attempt.body.clone().into_bytes();
        match self.outgoing.post(&attempt.url, headers, body).await {
            Ok(response) if response.status().is_success() => {
                (Some(response.status()), String::new(), None)
            }
            Ok(response) => {
                let status = response.status();
                let asked = retry_after(response.headers(), &self.clock);
                (Some(status), format!("the response is {status}"), asked)
            }
            Err(error) => (None, error, None),
        }
    }

    /// A receiver accepts a request if one of its signatures is right.
    fn signatures(&self, attempt: &Attempt, now: Timestamp) -> String {
        let sign = |number| {
            let secret = self.keys.webhook_secret(attempt.webhook_id.into(), number);
            secret.sign(
                &attempt.event_id.to_string(),
                now.timestamp(),
                &attempt.body,
            )
        };
        let newest = sign(attempt.secret_number);
        if attempt
            .secret_time
            .is_some_and(|at| now < at + OLD_SECRET_FOR)
        {
            format!("{newest} {}", sign(attempt.secret_number - 1))
        } else {
            newest
        }
    }

    fn result(
        &self,
        attempt: &Attempt,
        http_status: Option<StatusCode>,
        error: String,
        asked: Option<Duration>,
    ) -> AttemptResult {
        let wait = match http_status {
            Some(status) if status.is_success() || status == StatusCode::GONE => None,
            Some(_) | None => webhook_delay(attempt.tries.unsigned_abs(), rand::random(), asked),
        };
        let state = match wait {
            Some(_) => State::Pending,
            None if error.is_empty() => State::Delivered,
            None => State::Failed,
        };
        AttemptResult {
            state,
            http_status: http_status.map(|status| i32::from(status.as_u16())),
            error,
            next_attempt_at: wait.map(|wait| self.clock.now() + wait),
        }
    }
}

impl LeasedWork for WebhookSender {
    type Row = Attempt;

    const ROWS: &'static str = "deliveries to webhooks";

    const CHECKS_BEFORE_CLAIM: bool = true;

    async fn claim(&self, round: Round<'_>) -> anyhow::Result<Vec<Attempt>> {
        let Round { now, receivers, .. } = round;
        let lease = self.timeout + LEASE_SLACK;
        Ok(self
            .store
            .claim_deliveries(now, lease, AT_ONCE, receivers)
            .await?)
    }

    async fn next_due(&self, round: Round<'_>) -> anyhow::Result<Option<Timestamp>> {
        Ok(self.store.next_delivery(AT_ONCE, round.receivers).await?)
    }

    async fn handle(&self, attempt: Attempt) {
        self.attempt(attempt).await;
    }

    fn receiver(attempt: &Attempt) -> Uuid {
        attempt.webhook_id
    }
}
