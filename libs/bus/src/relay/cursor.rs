//! The relay's cursor. The relay moves it forward; it is moved back after a broker lost its data or
//! a database was restored to another server.

use std::time::Duration;

use hexcab_chassis::crash;
use hexcab_pg::{Pg, PgError};
use hexcab_types::Timestamp;
use sqlx::{FromRow, PgConnection};
use tokio::time::Instant;

/// The shortest time between two writes of the cursor. After a crash, the events of this time are
/// published again.
const STORE_INTERVAL: Duration = Duration::from_secs(1);

/// The place of an event in the outbox.
#[derive(Debug, Clone, FromRow)]
pub(super) struct Position {
    /// The `xmin` of the cursor's row when the event was read. It changes with every write of that
    /// row, and then the stored cursor counts instead of this position.
    pub cursor_version: String,
    pub tx_id: String,
    pub seq: i64,
}

/// How far the active relay has published.
pub(super) struct Cursor {
    unstored: Option<Position>,
    store_at: Instant,
}

impl Cursor {
    pub fn new() -> Self {
        Self {
            unstored: None,
            store_at: Instant::now(),
        }
    }

    pub const fn unstored(&self) -> Option<&Position> {
        self.unstored.as_ref()
    }

    pub fn advance(&mut self, to: Position) {
        self.unstored = Some(to);
    }

    /// Returns when the position must be stored.
    pub async fn due(&self) {
        if self.unstored.is_none() {
            return std::future::pending().await;
        }
        if self.store_at > Instant::now() {
            tokio::time::sleep_until(self.store_at).await;
        }
    }

    pub async fn store(&mut self, connection: &mut PgConnection) -> Result<(), sqlx::Error> {
        let Some(position) = self.unstored.take() else {
            return Ok(());
        };
        let moved = sqlx::query(
            "UPDATE outbox_cursor SET tx_id = $1::text::xid8, seq = $2 WHERE xmin::text = $3",
        )
        .bind(position.tx_id)
        .bind(position.seq)
        .bind(position.cursor_version)
        .execute(connection)
        .await?;
        crash::point("relay.moved");
        if moved.rows_affected() == 0 {
            tracing::info!("a republish moved the cursor; continuing from there");
        }
        self.store_at = Instant::now() + STORE_INTERVAL;
        Ok(())
    }
}

/// Makes the relay publish the outbox again, from the first event that was written at or after
/// `since` (machine time). For a broker that lost its data. Returns the number of events.
///
/// # Errors
/// If Postgres rejects a statement.
pub async fn republish(pg: &Pg, since: Timestamp) -> Result<u64, PgError> {
    // A busy relay moves the cursor all the time, and this transaction would lose every conflict.
    // So it locks the table first. Unlike a row lock, this needs no snapshot, which the relay's
    // next update would make outdated.
    pg.serializable("bus.republish", |mut tx| async move {
        sqlx::query("LOCK TABLE outbox_cursor IN SHARE ROW EXCLUSIVE MODE")
            .execute(&mut *tx)
            .await?;
        // The cursor names the last published row, so it is put just before the first one to
        // repeat. A cursor that is before it is written, too, because the relay can be ahead of it.
        sqlx::query(
            "UPDATE outbox_cursor c SET tx_id = least(c.tx_id, first.tx_id), \
                    seq = CASE WHEN (c.tx_id, c.seq) < (first.tx_id, first.seq) THEN c.seq ELSE first.seq - 1 END \
             FROM (SELECT tx_id, seq FROM outbox \
                   WHERE event_id >= bus_id_at($1 - interval '1 hour') AND write_time >= $1 \
                   ORDER BY tx_id, seq LIMIT 1) first",
        )
        .bind(since)
        .execute(&mut *tx)
        .await?;
        Ok::<_, PgError>(())
    })
    .await?;
    // Count outside the transaction, because the relay waits for the cursor meanwhile. An event's
    // id is created before its row is written, by a clock that may be behind. One hour is a safe
    // limit for the difference, and lets Postgres skip the older partitions.
    let count: i64 = sqlx::query_scalar(
        "SELECT count(*) FROM outbox WHERE event_id >= bus_id_at($1 - interval '1 hour') AND write_time >= $1",
    )
    .bind(since)
    .fetch_one(pg.pool())
    .await?;
    Ok(u64::try_from(count).unwrap_or_default())
}

/// Gives all rows new transaction ids if the database was restored to another server. Transaction
/// ids start again there, and the cursor could be ahead of all future ones. Returns whether this
/// was necessary.
pub(super) async fn rebase(connection: &mut PgConnection) -> Result<bool, sqlx::Error> {
    // This may update every row.
    sqlx::raw_sql("SET statement_timeout = '10min'")
        .execute(&mut *connection)
        .await?;
    let rebased = sqlx::query_scalar("SELECT bus_rebase()")
        .fetch_one(&mut *connection)
        .await?;
    sqlx::raw_sql("RESET statement_timeout")
        .execute(connection)
        .await?;
    Ok(rebased)
}
