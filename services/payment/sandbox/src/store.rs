//! The sandbox's database: payments, refunds, disputes, events, and responses by idempotency key. A
//! change, its response and its event are written in one transaction.
//!
//! - [`payments`], [`refunds`], [`disputes`]: the changes of each object
//! - [`checkout`]: customers, their cards, and the pages on which they enter cards or pay
//! - [`balance`]: the changes of the balance, and payouts
//! - [`events`]: the events and their webhooks
//! - [`lists`]: the queries
//!
//! Invariants:
//! - An idempotency key always gets its first response. Another request with the same key is
//!   refused.
//! - A payment leaves the state `requires_capture` once.

use std::sync::Arc;

use hexcab_pg::{Pg, PgError, Tx};
use hexcab_types::Timestamp;
use serde_json::Value;
use sqlx::PgConnection;
use uuid::Uuid;

use super::{
    operation::Operation,
    response::{ApiResponse, ErrorType},
};

mod balance;
mod checkout;
mod disputes;
mod events;
mod lists;
mod payments;
mod refunds;

pub use balance::BalanceTransaction;
pub use checkout::{EnteredCard, PageResult, PaymentMethod, Session};
pub use disputes::Dispute;
pub use events::{Delivery, Event};
pub use payments::Payment;
pub use refunds::Refund;

use events::NewEvent;

#[derive(Debug, Clone, Copy)]
pub struct KeyedRequest<'a> {
    /// The header `Idempotency-Key`, if there was one.
    pub key: Option<&'a str>,
    /// A hash of the request, to recognise another request with the same key.
    pub fingerprint: &'a str,
    pub action: Action<'a>,
}

#[derive(Debug, Clone, Copy)]
pub enum Action<'a> {
    Do(&'a Operation),
    /// Return this simulated error and repeat it for the same key.
    Fail(&'a ApiResponse),
}

/// An event that happens at a processor without a request from its client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SimulatedEvent {
    /// The rider's bank opens a dispute.
    Disputed {
        payment: String,
        /// The disputed amount in minor units; `None` disputes the whole payment.
        amount: Option<i64>,
        /// The reason code, such as `fraudulent`.
        reason: String,
    },
    /// The rider's bank decides a dispute.
    DisputeClosed {
        id: String,
        /// Whether the money is returned.
        won: bool,
    },
    /// A hold is released because it was not captured in time.
    HoldExpired {
        payment: String,
    },
    /// The rider's bank refuses a refund.
    RefundFailed {
        id: String,
        /// The reason code, such as `expired_or_canceled_card`.
        reason: String,
    },
    /// The balance in a currency is paid to the platform's bank account.
    PaidOut {
        currency: String,
    },
    PayoutFailed {
        id: String,
    },
}

/// The result of a change: the response and, if something changed, its event.
#[derive(Debug)]
struct ChangeResult {
    answer: ApiResponse,
    event: Option<NewEvent>,
}

impl From<ApiResponse> for ChangeResult {
    fn from(answer: ApiResponse) -> Self {
        Self {
            answer,
            event: None,
        }
    }
}

/// The ids for the objects that a change creates. They are chosen before the transaction, so that
/// they stay the same when it is repeated.
#[derive(Debug)]
struct Ids {
    object: Uuid,
    event: Uuid,
}

impl Ids {
    fn new() -> Self {
        Self {
            object: Uuid::now_v7(),
            event: Uuid::now_v7(),
        }
    }

    fn object(&self, prefix: &str) -> String {
        format!("{prefix}_{}", self.object.simple())
    }
}

#[derive(Debug, Clone)]
pub struct Store {
    pg: Pg,
    sends_webhooks: bool,
    /// The address of the pages for customers, without a slash at the end.
    pages_url: Arc<str>,
}

impl Store {
    /// Creates the store. `pages_url` is the address of the pages for customers.
    pub fn new(pg: Pg, sends_webhooks: bool, pages_url: &str) -> Self {
        Self {
            pg,
            sends_webhooks,
            pages_url: pages_url.trim_end_matches('/').into(),
        }
    }

    /// Runs a SERIALIZABLE transaction until it has no conflict. Unrelated payments share pages of
    /// the indexes, and a real processor does not fail a request for such a reason.
    async fn transaction<T, Fut>(
        &self,
        name: &'static str,
        mut body: impl FnMut(Tx) -> Fut,
    ) -> Result<T, PgError>
    where
        Fut: Future<Output = Result<T, PgError>>,
    {
        loop {
            match self.pg.serializable(name, &mut body).await {
                Err(PgError::Contended { .. }) => {}
                ended => return ended,
            }
        }
    }

    /// Returns the stored response of the request's idempotency key, or carries out the request.
    pub async fn answer(
        &self,
        request: KeyedRequest<'_>,
        now: Timestamp,
    ) -> Result<ApiResponse, PgError> {
        let ids = &Ids::new();
        let pages_url = &*self.pages_url;
        self.transaction("sandbox.answer", |mut tx| async move {
            if let Some(key) = request.key
                && let Some(answer) = replay(&mut tx, key, request.fingerprint).await?
            {
                return Ok(answer);
            }
            let outcome = match request.action {
                Action::Do(operation) => carry_out(&mut tx, operation, ids, pages_url, now).await?,
                Action::Fail(answer) => answer.clone().into(),
            };
            if let Some(key) = request.key {
                // Like Stripe, the sandbox also stores errors, and repeats them for the same
                // key.
                remember(&mut tx, key, request.fingerprint, &outcome.answer).await?;
            }
            if let Some(event) = outcome.event {
                let event = event.caused_by(request.key);
                events::append(&mut tx, ids, event, self.sends_webhooks, now).await?;
            }
            Ok(outcome.answer)
        })
        .await
    }

    /// Simulates an event that no client requested.
    pub async fn simulate(
        &self,
        event: &SimulatedEvent,
        now: Timestamp,
    ) -> Result<ApiResponse, PgError> {
        let ids = &Ids::new();
        self.transaction("sandbox.befall", |mut tx| async move {
            let outcome = match event {
                SimulatedEvent::Disputed {
                    payment,
                    amount,
                    reason,
                } => disputes::open(&mut tx, ids, payment, *amount, reason, now).await?,
                SimulatedEvent::DisputeClosed { id, won } => {
                    disputes::close(&mut tx, id, *won).await?
                }
                SimulatedEvent::HoldExpired { payment } => {
                    payments::cancel(&mut tx, payment, Some("automatic"), now).await?
                }
                SimulatedEvent::RefundFailed { id, reason } => {
                    refunds::fail(&mut tx, id, reason).await?
                }
                SimulatedEvent::PaidOut { currency } => {
                    balance::pay_out(&mut tx, ids, currency).await?
                }
                SimulatedEvent::PayoutFailed { id } => balance::return_payout(&mut tx, id).await?,
            };
            if let Some(event) = outcome.event {
                events::append(&mut tx, ids, event, self.sends_webhooks, now).await?;
            }
            Ok(outcome.answer)
        })
        .await
    }

    /// The cardholder confirms a payment or refuses it. Returns false if the payment does not wait
    /// for that.
    pub async fn confirm(
        &self,
        payment: &str,
        is_confirmed: bool,
        now: Timestamp,
    ) -> Result<bool, PgError> {
        let ids = &Ids::new();
        self.transaction("sandbox.confirm", |mut tx| async move {
            let Some(outcome) = payments::confirm(&mut tx, payment, is_confirmed).await? else {
                return Ok(false);
            };
            if let Some(event) = outcome.event {
                events::append(&mut tx, ids, event, self.sends_webhooks, now).await?;
            }
            Ok(true)
        })
        .await
    }

    pub async fn is_available(&self) -> bool {
        self.pg.is_available().await
    }
}

async fn replay(
    conn: &mut PgConnection,
    key: &str,
    fingerprint: &str,
) -> Result<Option<ApiResponse>, PgError> {
    let row: Option<(String, i16, Value)> =
        sqlx::query_as("SELECT fingerprint, status, body FROM idempotency_keys WHERE key = $1")
            .bind(key)
            .fetch_optional(conn)
            .await?;
    Ok(row.map(|(first, status, body)| {
        if first == fingerprint {
            ApiResponse { status: status.unsigned_abs(), body, replayed: true }
        } else {
            let message = "Keys for idempotent requests can only be used with the same parameters they were first used with.";
            ApiResponse::error(400, ErrorType::Idempotency, "idempotency_key_reused", message)
        }
    }))
}

async fn remember(
    conn: &mut PgConnection,
    key: &str,
    fingerprint: &str,
    answer: &ApiResponse,
) -> Result<(), PgError> {
    sqlx::query(
        "INSERT INTO idempotency_keys (key, fingerprint, status, body) VALUES ($1, $2, $3, $4)",
    )
    .bind(key)
    .bind(fingerprint)
    .bind(i16::try_from(answer.status).unwrap_or(500))
    .bind(&answer.body)
    .execute(conn)
    .await?;
    Ok(())
}

async fn carry_out(
    conn: &mut PgConnection,
    operation: &Operation,
    ids: &Ids,
    pages_url: &str,
    now: Timestamp,
) -> Result<ChangeResult, PgError> {
    match operation {
        Operation::Create(new) => payments::create(conn, new, ids, pages_url, now).await,
        Operation::Confirm(attempt) => payments::try_again(conn, attempt, pages_url).await,
        Operation::IncrementAuthorization {
            id,
            amount,
            decline,
        } => payments::increment_authorization(conn, id, *amount, decline.as_deref()).await,
        Operation::Capture {
            id,
            amount,
            decline,
        } => payments::capture(conn, id, *amount, decline.as_deref()).await,
        Operation::Cancel { id, reason } => {
            payments::cancel(conn, id, reason.as_deref(), now).await
        }
        Operation::Refund(new) => refunds::create(conn, new, ids, now).await,
        Operation::CreateCustomer(metadata) => {
            checkout::create_customer(conn, metadata, ids, now).await
        }
        Operation::DeleteCustomer(id) => checkout::delete_customer(conn, id, now).await,
        Operation::CreateSession(new) => {
            checkout::create_session(conn, new, ids, pages_url, now).await
        }
        Operation::ExpireSession(id) => checkout::expire_session(conn, id).await,
        Operation::Detach(id) => checkout::detach(conn, id).await,
    }
}
