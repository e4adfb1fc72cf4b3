//! Events on their way to webhooks. Whoever sends one holds a lease on it, and only its last
//! attempt can record a result.

use std::time::Duration;

use hexcab_pg::{PgError, Tx, push_page};
use hexcab_types::{
    Page, PageToken, RequestId, Timestamp,
    id::{DeliveryId, WebhookId},
    text_enum,
};
use sqlx::{FromRow as _, Postgres, QueryBuilder};
use uuid::Uuid;

use super::{Store, invalid_row};

text_enum! {
    /// How far a delivery is.
    pub enum State {
        /// It is sent at its next time.
        Pending = "PENDING",
        Delivered = "DELIVERED",
        /// The last attempt failed, or the webhook ended.
        Failed = "FAILED",
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Delivery {
    pub id: DeliveryId,
    pub webhook: WebhookId,
    pub event: String,
    pub event_id: Uuid,
    pub body: String,
    pub state: State,
    pub attempts: i32,
    pub http_status: Option<i32>,
    /// Why the last attempt failed.
    pub error: String,
    /// When the event was recorded.
    pub created_at: Timestamp,
    /// When the last attempt began.
    pub attempted_at: Option<Timestamp>,
    pub next_attempt_at: Option<Timestamp>,
}

#[derive(sqlx::FromRow)]
struct DeliveryRow {
    delivery_id: Uuid,
    webhook_id: Uuid,
    event: String,
    event_id: Uuid,
    body: String,
    state: String,
    attempts: i32,
    http_status: Option<i32>,
    error: String,
    create_time: Timestamp,
    attempt_time: Option<Timestamp>,
    next_attempt_time: Option<Timestamp>,
}

impl TryFrom<DeliveryRow> for Delivery {
    type Error = PgError;

    fn try_from(row: DeliveryRow) -> Result<Self, PgError> {
        Ok(Self {
            id: row.delivery_id.into(),
            webhook: row.webhook_id.into(),
            event: row.event,
            event_id: row.event_id,
            body: row.body,
            state: State::parse(&row.state)
                .ok_or_else(|| invalid_row("the state of a delivery"))?,
            attempts: row.attempts,
            http_status: row.http_status,
            error: row.error,
            created_at: row.create_time,
            attempted_at: row.attempt_time,
            next_attempt_at: row.next_attempt_time,
        })
    }
}

macro_rules! columns {
    () => {
        "delivery_id, webhook_id, event, event_id, body, state, attempts, http_status, error, create_time, attempt_time, \
         next_attempt_time"
    };
}

/// A delivery that must be sent now.
#[derive(Debug, Clone, PartialEq, Eq, sqlx::FromRow)]
pub struct Attempt {
    pub delivery_id: Uuid,
    pub webhook_id: Uuid,
    pub url: String,
    pub event_id: Uuid,
    pub body: String,
    pub attempts: i32,
    /// The number of attempts since the event was recorded or sent again by an operator, with this
    /// one.
    pub tries: i32,
    pub secret_number: i32,
    /// When that one has replaced another.
    pub secret_time: Option<Timestamp>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AttemptResult {
    /// The state after it.
    pub state: State,
    pub http_status: Option<i32>,
    /// Why it failed, or an empty text.
    pub error: String,
    /// When the next attempt begins, for a pending delivery.
    pub next_attempt_at: Option<Timestamp>,
}

/// The answer to a request to send an event again.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Replay {
    /// The event is sent again.
    Started(Delivery),
    /// The delivery does not exist.
    NotFound,
    Ended,
}

impl Store {
    /// Takes the deliveries that are due, so that each webhook gets up to `many` at the same time.
    /// `busy` has the webhook of each event on its way. Nobody else gets them during the lease.
    pub async fn claim_deliveries(
        &self,
        now: Timestamp,
        lease: Duration,
        many: i64,
        busy: &[Uuid],
    ) -> Result<Vec<Attempt>, PgError> {
        let claim = |mut tx: Tx| async move {
            // Each webhook has its own limit, so the backlog of one cannot use up the room of the
            // others.
            let attempts = sqlx::query_as(
                "WITH free AS MATERIALIZED (SELECT webhook_id, url, $3 - \
                 (SELECT count(*) FROM unnest($4::uuid[]) AS busy (id) WHERE busy.id = webhook_id) AS many \
                 FROM webhooks WHERE end_time IS NULL AND webhook_id NOT IN (TABLE paused_access)), \
                 taken AS MATERIALIZED (SELECT due.delivery_id, free.url FROM free CROSS JOIN LATERAL (\
                 SELECT delivery_id FROM deliveries WHERE webhook_id = free.webhook_id AND state = 'PENDING' \
                 AND next_attempt_time <= $1 ORDER BY next_attempt_time LIMIT free.many FOR UPDATE SKIP LOCKED) due) \
                 UPDATE deliveries d SET next_attempt_time = $2, attempt_time = $1, attempts = attempts + 1, \
                 tries = tries + 1 FROM taken WHERE d.delivery_id = taken.delivery_id \
                 RETURNING d.delivery_id, d.webhook_id, taken.url, d.event_id, d.body, d.attempts, d.tries, \
                 (SELECT coalesce(max(number), 0) FROM webhook_secrets s WHERE s.webhook_id = d.webhook_id) AS secret_number, \
                 (SELECT max(create_time) FROM webhook_secrets s WHERE s.webhook_id = d.webhook_id) AS secret_time",
            )
            .bind(now)
            .bind(now + lease)
            .bind(many)
            .bind(busy)
            .fetch_all(&mut *tx)
            .await?;
            Ok::<_, PgError>(attempts)
        };
        self.pg
            .serializable("notification.claim_deliveries", claim)
            .await
    }

    /// Records the result of an attempt, unless another attempt has begun, the delivery has ended,
    /// or an operator has asked in the meantime to send the event again.
    pub async fn finish_attempt(
        &self,
        attempt: &Attempt,
        result: &AttemptResult,
    ) -> Result<(), PgError> {
        self.pg
            .single_statement("notification.finish_attempt", || {
                // A replay sets `tries` to 0 but keeps `attempts`, so both are compared.
                sqlx::query(
                    "UPDATE deliveries SET state = $3, http_status = $4, error = $5, next_attempt_time = $6 \
                     WHERE delivery_id = $1 AND attempts = $2 AND tries = $7 AND state = 'PENDING'",
                )
                .bind(attempt.delivery_id)
                .bind(attempt.attempts)
                .bind(result.state.as_str())
                .bind(result.http_status)
                .bind(&result.error)
                .bind(result.next_attempt_at)
                .bind(attempt.tries)
            })
            .await?;
        Ok(())
    }

    /// When the next delivery is due to a webhook that does not get `many` events already. `busy`
    /// has the webhook of each event on its way.
    pub async fn next_delivery(
        &self,
        many: i64,
        busy: &[Uuid],
    ) -> Result<Option<Timestamp>, PgError> {
        let next = sqlx::query_scalar(
            "SELECT min(next_attempt_time) FROM webhooks w CROSS JOIN LATERAL (\
             SELECT next_attempt_time FROM deliveries WHERE webhook_id = w.webhook_id AND state = 'PENDING' \
             ORDER BY next_attempt_time LIMIT 1) next WHERE w.end_time IS NULL AND w.webhook_id NOT IN (TABLE paused_access) \
             AND (SELECT count(*) FROM unnest($1::uuid[]) AS busy (id) WHERE busy.id = w.webhook_id) < $2",
        );
        Ok(next.bind(busy).bind(many).fetch_one(self.pg.pool()).await?)
    }

    /// Reads a page of a webhook's deliveries, newest first, and the token of the next page.
    pub async fn deliveries(
        &self,
        webhook: WebhookId,
        state: Option<State>,
        page: &Page,
    ) -> Result<(Vec<Delivery>, Option<PageToken>), PgError> {
        let mut query = QueryBuilder::<Postgres>::new(concat!(
            "SELECT ",
            columns!(),
            " FROM deliveries WHERE webhook_id = "
        ));
        query.push_bind(webhook.uuid());
        if let Some(state) = state {
            query.push(" AND state = ").push_bind(state.as_str());
        }
        push_page(&mut query, page, "create_time", "delivery_id");
        let rows: Vec<DeliveryRow> = query.build_query_as().fetch_all(self.pg.pool()).await?;
        let deliveries: Result<Vec<Delivery>, PgError> =
            rows.into_iter().map(TryInto::try_into).collect();
        let mut deliveries = deliveries?;
        let next = page.next_token(&mut deliveries, |last| PageToken {
            created_at: last.created_at,
            id: last.id.uuid(),
        });
        Ok((deliveries, next))
    }

    /// Sends an event again, with a new series of attempts. A repeated request changes nothing.
    pub async fn replay(
        &self,
        delivery: DeliveryId,
        request: RequestId,
        now: Timestamp,
    ) -> Result<Replay, PgError> {
        let started = self
            .pg
            .single_statement("notification.replay", || {
                sqlx::query(concat!(
                    "UPDATE deliveries d SET state = 'PENDING', tries = 0, next_attempt_time = $3, replay_id = $2 \
                     WHERE delivery_id = $1 AND replay_id IS DISTINCT FROM $2 \
                     AND EXISTS (SELECT FROM webhooks w WHERE w.webhook_id = d.webhook_id AND end_time IS NULL) RETURNING ",
                    columns!()
                ))
                .bind(delivery.uuid())
                .bind(request.uuid())
                .bind(now)
            })
            .await?;
        if let Some(row) = started {
            return Ok(Replay::Started(DeliveryRow::from_row(&row)?.try_into()?));
        }
        let stored: Option<DeliveryRow> = sqlx::query_as(concat!(
            "SELECT ",
            columns!(),
            " FROM deliveries WHERE delivery_id = $1 AND replay_id = $2"
        ))
        .bind(delivery.uuid())
        .bind(request.uuid())
        .fetch_optional(self.pg.pool())
        .await?;
        if let Some(row) = stored {
            return Ok(Replay::Started(row.try_into()?));
        }
        let exists =
            sqlx::query_scalar("SELECT EXISTS (SELECT FROM deliveries WHERE delivery_id = $1)")
                .bind(delivery.uuid())
                .fetch_one(self.pg.pool());
        Ok(if exists.await? {
            Replay::Ended
        } else {
            Replay::NotFound
        })
    }
}
