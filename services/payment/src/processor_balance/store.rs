//! Posts the processor's fees and payouts, and remembers how far its balance was read.

use std::time::Duration;

use hexcab_types::Timestamp;

use super::journal;
use crate::{
    database::{Database, StoreError, submit},
    processor::balance_change::BalanceChange,
};

/// The processor's fees and payouts in the database.
#[derive(Debug, Clone)]
pub struct BalanceStore {
    db: Database,
}

impl BalanceStore {
    pub const fn new(db: Database) -> Self {
        Self { db }
    }

    /// Begins a reading, unless a replica has begun one within `interval`. Returns the time from
    /// which it must read, `overlap` before the end of the last complete reading.
    pub async fn begin_balance_reading(
        &self,
        interval: Duration,
        overlap: Duration,
    ) -> Result<Option<Timestamp>, StoreError> {
        let begin = sqlx::query_scalar(
            "UPDATE balance_reading SET started_at = now() WHERE started_at <= now() - make_interval(secs => $1)
             RETURNING greatest(first_time, read_until - make_interval(secs => $2))",
        )
        .bind(interval.as_secs_f64())
        .bind(overlap.as_secs_f64());
        Ok(begin.fetch_optional(self.db.pg.pool()).await?)
    }

    /// Posts what the ledger lacks of a change. Posting it again has no effect.
    pub async fn post_balance_change(&self, change: &BalanceChange) -> Result<(), StoreError> {
        let group = &journal::transfers(change, self.db.clock.now());
        if group.is_empty() {
            return Ok(());
        }
        self.db
            .in_turn("payment.balance_change", |mut tx| async move {
                submit(&mut tx, group).await
            })
            .await
    }

    /// Records that all changes before `until` are posted.
    pub async fn end_balance_reading(&self, until: Timestamp) -> Result<(), StoreError> {
        sqlx::query("UPDATE balance_reading SET read_until = greatest(read_until, $1)")
            .bind(until)
            .execute(self.db.pg.pool())
            .await?;
        Ok(())
    }
}
