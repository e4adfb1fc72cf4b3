//! Publishes the outbox to Kafka in commit order, at least once.
//!
//! - One relay runs per database. An advisory lock ensures it. One that hangs loses the lock to
//!   another replica. If it continues, it repeats at most one batch, and cannot move the cursor.
//! - A row is read only when no open transaction can still commit a row before it. Otherwise the
//!   cursor could pass such a transaction's rows. Transactions in other databases and migrations
//!   write no rows here, so they delay nothing, however long they take.
//! - The cursor moves after Kafka acknowledged the whole batch. It is stored once a second, and only
//!   if nobody else has written it, so that a concurrent [`republish`] is kept.
//! - A batch that fails is discarded before the lock is released, so none of its events arrives
//!   after those of the next relay, or after a [`recall()`].
//! - A relay that ends before it stores the cursor publishes events twice. The inbox ignores the
//!   repetitions.
//! - The active relay also maintains the partitions ([`retention`]), and follows the group that
//!   must read every event ([`Reader`]).

mod cursor;
mod polling;
mod reader;
mod recall;
mod watch;

use std::{collections::BTreeMap, pin::pin, time::Duration};

use futures::{
    FutureExt as _,
    future::{BoxFuture, try_join_all},
};
use hexcab_chassis::{Tasks, crash};
use hexcab_pg::{MIGRATION_SESSION, Pg, PgError};
use hexcab_telemetry::with_causes;
use hexcab_types::Timestamp;
use sqlx::{Connection as _, FromRow, PgConnection};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::{
    BusConfig, BusError, Producer,
    event::Record,
    measures::{self, OUTBOX_HELD, RELAY_PUBLISHED},
    retention::{self, RetentionPeriods},
};
pub use cursor::republish;
use cursor::{Cursor, Position};
use polling::Polling;
pub use reader::Reader;
pub use recall::recall;

/// The key of the relay's advisory lock, the same in every database: "hexrelay" in ASCII.
const RELAY_LOCK: i64 = 0x6865_7872_656c_6179;
/// Interval at which a standby relay tries to get the lock.
const STANDBY_POLL: Duration = Duration::from_millis(500);
/// Interval at which a relay that waits for Kafka checks whether its batch is recalled.
const RECALL_POLL: Duration = Duration::from_millis(250);
/// The first and the longest pause after a failure.
const BACKOFF: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(5));
/// Interval at which partitions are created and dropped.
const MAINTENANCE_INTERVAL: Duration = Duration::from_secs(60);

/// Interval at which a read finds out who owns the open transactions. For that Postgres copies the
/// state of all sessions, which costs more than the rest of the read.
const OWNERS_INTERVAL: Duration = Duration::from_millis(250);
/// librdkafka's time limit for an event of the relay, which is its default. With a short limit, an
/// event can expire while later ones are delivered, and would then arrive after them.
const DELIVERY_TIMEOUT_MS: u32 = 300_000;

/// Reads the rows after the cursor and before the oldest open transaction. If `$2` is true, those
/// of other databases and those with the application name `$3` do not count. `$4` to `$6` are a
/// [`Position`] that is ahead of the stored cursor, or NULL.
///
/// The lateral subquery lets each partition start its index scan at the cursor; a plain join would
/// compare the cursor with every row.
const NEXT_EVENTS: &str = "
    SELECT c.xmin::text AS cursor_version, o.*
    FROM outbox_cursor c CROSS JOIN LATERAL (
        SELECT tx_id::text AS tx_id, seq, event_id, topic, key, kind, source, subject, occur_time, traceparent, payload
        FROM outbox
        WHERE (outbox.tx_id, outbox.seq) > (CASE WHEN c.xmin::text = $4 THEN $5::text::xid8 ELSE c.tx_id END,
                                            CASE WHEN c.xmin::text = $4 THEN $6 ELSE c.seq END)
          AND outbox.tx_id < (SELECT CASE WHEN $2 THEN coalesce((
                  SELECT open FROM pg_snapshot_xip(s) open WHERE open::xid NOT IN (
                      SELECT backend_xid FROM pg_stat_activity
                      WHERE backend_xid IS NOT NULL AND (datname <> current_database() OR application_name = $3))
                  ORDER BY open LIMIT 1), pg_snapshot_xmax(s))
              ELSE pg_snapshot_xmin(s) END FROM pg_current_snapshot() s)
        ORDER BY outbox.tx_id, outbox.seq LIMIT $1) o
    WHERE c.one
    ORDER BY o.tx_id::xid8, o.seq";

/// Publishes the outbox of one database.
pub struct Relay {
    pg: Pg,
    config: BusConfig,
    reader: Option<Reader>,
}

#[derive(Debug, thiserror::Error)]
enum RelayError {
    #[error(transparent)]
    Pg(#[from] PgError),
    #[error(transparent)]
    Bus(#[from] BusError),
    #[error("Kafka has not acknowledged the events within {0:?}")]
    NotAcknowledged(Duration),
    #[error("the unacknowledged events were recalled, because older ones are published again")]
    Recalled,
}

impl From<sqlx::Error> for RelayError {
    fn from(error: sqlx::Error) -> Self {
        Self::Pg(error.into())
    }
}

#[derive(FromRow)]
struct UnpublishedEvent {
    #[sqlx(flatten)]
    position: Position,
    event_id: Uuid,
    topic: String,
    key: String,
    kind: String,
    source: String,
    subject: String,
    occur_time: Timestamp,
    traceparent: Option<String>,
    payload: Vec<u8>,
}

impl UnpublishedEvent {
    fn record(&self) -> Record<'_> {
        Record {
            topic: &self.topic,
            key: &self.key,
            kind: &self.kind,
            source: &self.source,
            subject: &self.subject,
            time: self.occur_time,
            payload: &self.payload,
            traceparent: self.traceparent.as_deref(),
        }
    }
}

impl Relay {
    pub fn new(pg: Pg, config: &BusConfig) -> Self {
        Self {
            pg,
            config: config.clone(),
            reader: None,
        }
    }

    /// Keeps events until this group has read them, however long Kafka keeps them.
    #[must_use]
    pub fn keep_for(mut self, reader: Reader) -> Self {
        self.reader = Some(reader);
        self
    }

    /// Publishes, and measures the outbox. Retries after failures of Postgres and Kafka. The task
    /// fails if the configuration is invalid or the Kafka client cannot be created.
    pub fn start(self, tasks: &Tasks) {
        watch::start(&self.pg, &self.config, tasks);
        let shutdown = tasks.shutdown();
        tasks.spawn("relay", async move { self.relay(&shutdown).await });
    }

    /// Does the same until `shutdown`. Dropping the future stops the relay immediately.
    ///
    /// # Errors
    /// If the configuration is invalid or the Kafka client cannot be created.
    pub fn run(self, shutdown: CancellationToken) -> BoxFuture<'static, anyhow::Result<()>> {
        Box::pin(async move {
            let watch = |tasks: &Tasks| watch::start(&self.pg, &self.config, tasks);
            let watching = Tasks::run_until(shutdown.clone(), watch);
            tokio::try_join!(self.relay(&shutdown), watching)?;
            Ok(())
        })
    }

    async fn relay(&self, shutdown: &CancellationToken) -> anyhow::Result<()> {
        self.config.validate()?;
        let mut pause = BACKOFF.0;
        let config = BusConfig {
            acknowledge_timeout_ms: DELIVERY_TIMEOUT_MS,
            ..self.config.clone()
        };
        while !shutdown.is_cancelled() {
            let producer = Producer::connect(&config)?;
            match self
                .publish_as_leader(&producer, shutdown, &mut pause)
                .await
            {
                Ok(()) => {}
                Err(error) => {
                    tracing::warn!(error = with_causes(&error), wait = ?pause, "the outbox relay failed; retrying");
                    sleep_or_shutdown(pause, shutdown).await;
                    pause = (pause * 2).min(BACKOFF.1);
                }
            }
        }
        Ok(())
    }

    /// Waits for the advisory lock on a dedicated connection, then publishes until shutdown.
    async fn publish_as_leader(
        &self,
        producer: &Producer,
        shutdown: &CancellationToken,
        pause: &mut Duration,
    ) -> Result<(), RelayError> {
        // The lock belongs to the session, so Postgres frees it when this process dies.
        let mut connection = self.pg.session().await?;
        if !try_lock(&mut connection).await? {
            polling::begin_standby(&mut connection).await?;
            while !try_lock(&mut connection).await? {
                if sleep_or_shutdown(STANDBY_POLL, shutdown).await {
                    return Ok(());
                }
            }
            polling::end_standby(&mut connection).await?;
        }
        // Each retry during an outage of Kafka would say it again.
        if *pause == BACKOFF.0 {
            tracing::info!(
                database = self.pg.database(),
                "this process publishes the outbox"
            );
        }
        force_index_scans(&mut connection).await?;
        if cursor::rebase(&mut connection).await? {
            tracing::warn!(
                database = self.pg.database(),
                "the database was restored to another server; its outbox events got new transaction ids"
            );
        }
        let mut cursor = Cursor::new();
        let ended = tokio::select! {
            ended = self.publish(&mut connection, &mut cursor, producer, shutdown, pause) => ended,
            never = reader::follow(self.reader, &self.pg, &self.config) => match never {},
        };
        // Also after an error of Kafka, so that the next relay repeats no acknowledged event.
        let stored = cursor.store(&mut connection).await;
        ended?;
        stored?;
        let _ = connection.close().await;
        Ok(())
    }

    /// Publishes until shutdown or an error.
    async fn publish(
        &self,
        connection: &mut PgConnection,
        cursor: &mut Cursor,
        producer: &Producer,
        shutdown: &CancellationToken,
        pause: &mut Duration,
    ) -> Result<(), RelayError> {
        let mut maintain_at = Instant::now();
        let shortest_pause = Duration::from_millis(self.config.relay_idle_ms);
        let mut polling = Polling::new(shortest_pause, self.pg.commits());
        let mut find_owners_at = Instant::now();
        loop {
            if Instant::now() >= maintain_at {
                self.maintain().await;
                maintain_at = Instant::now() + MAINTENANCE_INTERVAL;
            }
            polling
                .look_for_standby(connection, self.config.session_timeout_ms)
                .await?;
            let finds_owners = Instant::now() >= find_owners_at;
            polling.begin_read();
            let events = self
                .publish_batch(connection, cursor, producer, finds_owners)
                .await?;
            if let Some(last) = events.last() {
                cursor.advance(last.position.clone());
                polling.published(&events.iter().map(|event| event.event_id).collect());
            }
            *pause = BACKOFF.0;
            if shutdown.is_cancelled() {
                return Ok(());
            }
            if cursor.due().now_or_never().is_some() {
                cursor.store(connection).await?;
            }
            // After a full batch, more events can wait behind the same transaction.
            if events.len() >= self.config.relay_batch_max.max(1) as usize {
                continue;
            }
            if finds_owners {
                find_owners_at = Instant::now() + OWNERS_INTERVAL;
            }
            let mut next_read = pin!(shutdown.run_until_cancelled(polling.wait()));
            tokio::select! {
                _ = &mut next_read => {}
                () = cursor.due() => {
                    cursor.store(connection).await?;
                    next_read.await;
                }
            }
        }
    }

    /// Publishes the next events, and returns them.
    async fn publish_batch(
        &self,
        connection: &mut PgConnection,
        cursor: &Cursor,
        producer: &Producer,
        finds_owners: bool,
    ) -> Result<Vec<UnpublishedEvent>, RelayError> {
        let after = cursor.unstored();
        let events: Vec<UnpublishedEvent> = sqlx::query_as(NEXT_EVENTS)
            .bind(i64::from(self.config.relay_batch_max))
            .bind(finds_owners)
            .bind(MIGRATION_SESSION)
            .bind(after.map(|after| &after.cursor_version))
            .bind(after.map(|after| &after.tx_id))
            .bind(after.map(|after| after.seq))
            .fetch_all(&mut *connection)
            .await?;
        if events.is_empty() {
            return Ok(events);
        }
        crash::point("relay.read");
        if let Err(error) = self.deliver(connection, producer, &events).await {
            producer.discard().await;
            return Err(error);
        }
        self.count(&events);
        crash::point("relay.sent");
        Ok(events)
    }

    /// Sends the events, and waits until Kafka has acknowledged all of them.
    async fn deliver(
        &self,
        connection: &mut PgConnection,
        producer: &Producer,
        events: &[UnpublishedEvent],
    ) -> Result<(), RelayError> {
        // All events are queued before any is awaited: one round trip to Kafka, in their order.
        let queued = events
            .iter()
            .map(|row| producer.enqueue(row.event_id.into(), row.record()))
            .collect::<Result<Vec<_>, _>>()?;
        let mut acknowledged = pin!(try_join_all(queued));
        let limit = Duration::from_millis(self.config.acknowledge_timeout_ms.into());
        let began = Instant::now();
        loop {
            if let Ok(delivered) = tokio::time::timeout(RECALL_POLL, &mut acknowledged).await {
                delivered?;
                return Ok(());
            }
            if began.elapsed() >= limit {
                return Err(RelayError::NotAcknowledged(limit));
            }
            if recall::is_requested(connection).await? {
                return Err(RelayError::Recalled);
            }
        }
    }

    fn count(&self, published: &[UnpublishedEvent]) {
        let mut by_kind: BTreeMap<(&str, &str), u64> = BTreeMap::new();
        for row in published {
            *by_kind.entry((&row.topic, &row.kind)).or_default() += 1;
        }
        for ((topic, kind), count) in by_kind {
            let database = measures::database_attribute(self.pg.database());
            let attributes = [
                database,
                measures::topic_attribute(topic),
                measures::event_type_attribute(kind),
            ];
            RELAY_PUBLISHED.add(count, &attributes);
        }
    }

    /// Creates and drops partitions. After a failure the next run tries again.
    async fn maintain(&self) {
        let report = async {
            let now = retention::clock(&self.pg).await?;
            retention::maintain(&self.pg, RetentionPeriods::new(&self.config), now).await
        };
        match report.await {
            Ok(report) => {
                let held = f64::from(report.held.is_some() || report.has_unread);
                OUTBOX_HELD.set(held, &[measures::database_attribute(self.pg.database())]);
                if let Some(partition) = &report.held {
                    tracing::warn!(
                        partition,
                        "an expired outbox partition is kept because it has unpublished events"
                    );
                }
                if !report.dropped.is_empty() {
                    tracing::info!(dropped = ?report.dropped, deleted_rows = report.swept, "expired events deleted");
                }
            }
            Err(error) => {
                tracing::warn!(
                    error = with_causes(&error),
                    "cannot maintain the event partitions; retrying later"
                );
            }
        }
    }
}

async fn try_lock(connection: &mut PgConnection) -> Result<bool, sqlx::Error> {
    sqlx::query_scalar("SELECT pg_try_advisory_lock($1)")
        .bind(RELAY_LOCK)
        .fetch_one(connection)
        .await
}

/// Forces index scans in this session. Postgres would otherwise keep a plan that it made while
/// partitions were empty, and read them completely when they are full. Planning each read anew and
/// compiling the plan (JIT) cost more than they save here.
async fn force_index_scans(connection: &mut PgConnection) -> Result<(), sqlx::Error> {
    sqlx::raw_sql("SET enable_seqscan = off; SET enable_bitmapscan = off; SET jit = off; SET plan_cache_mode = force_generic_plan")
        .execute(connection)
        .await?;
    Ok(())
}

/// Sleeps. Returns true if the process must shut down.
async fn sleep_or_shutdown(pause: Duration, shutdown: &CancellationToken) -> bool {
    tokio::select! {
        () = tokio::time::sleep(pause) => false,
        () = shutdown.cancelled() => true,
    }
}

#[cfg(test)]
mod tests;
