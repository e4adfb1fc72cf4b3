//! The rows of the table `reconciliations`. Only one comparison runs at a time. It holds a lease;
//! if its process crashes, the next comparison ends it.

use std::time::Duration;

use hexcab_pg::{Pg, PgError};
use hexcab_types::Timestamp;
use uuid::Uuid;

/// How long a comparison may make no progress before its lease expires.
const LEASE: Duration = Duration::from_secs(120);

/// A handle to the table `reconciliations`.
#[derive(Debug, Clone)]
pub struct Runs {
    pg: Pg,
}

#[derive(Debug, Clone, PartialEq, Eq, sqlx::FromRow)]
pub struct Run {
    /// The comparison's id, which is the request id if an operator started it.
    pub id: Uuid,
    /// Real time.
    pub started_at: Timestamp,
    /// Real time; `None` while the comparison is running.
    pub ended_at: Option<Timestamp>,
    /// How many objects were compared and how many mismatches were found.
    #[sqlx(flatten)]
    pub tally: RunCounts,
    /// The number of open mismatches at the end.
    pub open: i32,
    /// Why the comparison failed; `None` if it did not.
    pub error: Option<String>,
}

/// The numbers of compared objects and of mismatches.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, sqlx::FromRow)]
pub struct RunCounts {
    /// The processor's payments.
    pub payments: i32,
    /// The processor's refunds.
    pub refunds: i32,
    /// The processor's disputes.
    pub disputes: i32,
    /// Intents that were compared with the ledger.
    pub intents: i32,
    /// New mismatches.
    pub found: i32,
    /// Mismatches that were closed because the difference no longer exists.
    pub resolved: i32,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RunStart {
    Started(Run),
    Existing(Run),
    AnotherRuns,
}

const COLUMNS: &str =
    "id, started_at, ended_at, payments, refunds, disputes, intents, found, resolved, open, error";

impl Runs {
    /// Creates a handle to the table in this database.
    pub const fn new(pg: Pg) -> Self {
        Self { pg }
    }

    /// Starts a comparison, unless another one is running.
    pub async fn begin(&self, id: Uuid) -> Result<RunStart, PgError> {
        if let Some(run) = self.get(id).await? {
            return Ok(RunStart::Existing(run));
        }
        sqlx::query(
            "UPDATE reconciliations SET ended_at = now(), lease_until = NULL, error = 'its process died'
             WHERE ended_at IS NULL AND lease_until < now()",
        )
        .execute(self.pg.pool())
        .await?;
        let sql = format!(
            "INSERT INTO reconciliations (id, lease_until) VALUES ($1, now() + $2 * interval '1 second')
             ON CONFLICT DO NOTHING RETURNING {COLUMNS}"
        );
        let run: Option<Run> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
            .bind(id)
            .bind(LEASE.as_secs_f64())
            .fetch_optional(self.pg.pool())
            .await?;
        if let Some(run) = run {
            return Ok(RunStart::Started(run));
        }
        Ok(self
            .get(id)
            .await?
            .map_or(RunStart::AnotherRuns, RunStart::Existing))
    }

    /// Extends the lease and stores the progress. Returns false if the lease had expired.
    pub async fn extend_lease(&self, id: Uuid, tally: &RunCounts) -> Result<bool, PgError> {
        let gone_on = sqlx::query(
            "UPDATE reconciliations SET lease_until = now() + $2 * interval '1 second', payments = $3, refunds = $4,
                                        disputes = $5, intents = $6, found = $7, resolved = $8
             WHERE id = $1 AND ended_at IS NULL",
        )
        .bind(id)
        .bind(LEASE.as_secs_f64())
        .bind(tally.payments)
        .bind(tally.refunds)
        .bind(tally.disputes)
        .bind(tally.intents)
        .bind(tally.found)
        .bind(tally.resolved)
        .execute(self.pg.pool())
        .await?;
        Ok(gone_on.rows_affected() == 1)
    }

    /// Stores the end of a comparison. Returns `None` if the lease had expired.
    pub async fn end(
        &self,
        id: Uuid,
        tally: &RunCounts,
        error: Option<&str>,
    ) -> Result<Option<Run>, PgError> {
        if !self.extend_lease(id, tally).await? {
            return Ok(None);
        }
        let sql = format!(
            "UPDATE reconciliations SET ended_at = now(), lease_until = NULL, error = $2,
                                        open = (SELECT count(*)::integer FROM mismatches WHERE state = 'OPEN')
             WHERE id = $1 AND ended_at IS NULL RETURNING {COLUMNS}"
        );
        Ok(sqlx::query_as(sqlx::AssertSqlSafe(sql))
            .bind(id)
            .bind(error)
            .fetch_optional(self.pg.pool())
            .await?)
    }

    pub async fn get(&self, id: Uuid) -> Result<Option<Run>, PgError> {
        let sql = format!("SELECT {COLUMNS} FROM reconciliations WHERE id = $1");
        Ok(sqlx::query_as(sqlx::AssertSqlSafe(sql))
            .bind(id)
            .fetch_optional(self.pg.pool())
            .await?)
    }

    /// The time of the oldest restored backup after whose restore no comparison has succeeded.
    pub async fn oldest_uncompared_backup(&self) -> Result<Option<Timestamp>, PgError> {
        Ok(sqlx::query_scalar(
            "SELECT min(backup_time) FROM restores WHERE NOT EXISTS (
                 SELECT FROM reconciliations WHERE started_at > restore_time AND ended_at IS NOT NULL AND error IS NULL)",
        )
        .fetch_one(self.pg.pool())
        .await?)
    }

    /// Whether any process started a comparison within this time.
    pub async fn began_within(&self, time: Duration) -> Result<bool, PgError> {
        Ok(sqlx::query_scalar(
            "SELECT EXISTS (SELECT FROM reconciliations WHERE started_at > now() - $1 * interval '1 second')",
        )
        .bind(time.as_secs_f64())
        .fetch_one(self.pg.pool())
        .await?)
    }
}
