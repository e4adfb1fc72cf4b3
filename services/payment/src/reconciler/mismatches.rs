//! The rows of the table `mismatches`. Each change is published as an event.
//!
//! - [`resolve`]: an operator resolves a mismatch; [`event`]: the published events
//!
//! Invariants:
//! - There is at most one open mismatch of a kind for a payment, refund, dispute or intent.
//! - A mismatch that an operator resolved is opened again only if the difference changes.
//! - A resolved mismatch never changes.

use hexcab_chassis::Clock;
use hexcab_pg::Pg;
use hexcab_types::{IntentId, OperatorId, Page, PageToken, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

use super::finding::{Finding, Kind, Subject};
use crate::database::StoreError;
use event::publish;
pub use resolve::{ResolveError, ResolveRequest};

mod event;
mod resolve;

/// The stored reason of a mismatch that was closed automatically.
const GONE: &str = "it is no longer there";

#[derive(Debug, Clone)]
pub struct Mismatches {
    pg: Pg,
    clock: Clock,
}

/// A difference between two sides of the records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Mismatch {
    pub id: Uuid,
    pub kind: Kind,
    /// The payment, refund, dispute or intent that differs.
    pub subject: Subject,
    /// The intent that it belongs to, if it is known.
    pub intent: Option<IntentId>,
    pub ours: String,
    /// The record of the processor or the ledger, in words.
    pub theirs: String,
    /// Real time.
    pub found_at: Timestamp,
    /// When the difference was found most recently, in real time.
    pub seen_at: Timestamp,
    /// How often the difference was found.
    pub times_seen: i32,
    /// `None` while the mismatch is open.
    pub resolution: Option<Resolution>,
}

/// How a mismatch was resolved.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Resolution {
    /// Real time.
    pub at: Timestamp,
    /// The operator who resolved it; `None` if it was closed automatically.
    pub operator: Option<OperatorId>,
    pub reason: String,
    /// The id of the operator's request.
    pub request: Option<Uuid>,
}

/// How a difference relates to the stored mismatches.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FindingStatus {
    New,
    AlreadyOpen,
    /// An operator has resolved the same difference before.
    Accepted,
}

#[derive(Debug, sqlx::FromRow)]
struct Row {
    id: Uuid,
    kind: String,
    subject: String,
    payment: Option<String>,
    intent: Option<Uuid>,
    ours: String,
    theirs: String,
    found_at: Timestamp,
    seen_at: Timestamp,
    times_seen: i32,
    resolved_at: Option<Timestamp>,
    operator: Option<Uuid>,
    reason: Option<String>,
    resolved_request: Option<Uuid>,
}

const COLUMNS: &str = "id, kind, subject, payment, intent, ours, theirs, found_at, seen_at, times_seen, resolved_at, operator, reason, \
                       resolved_request";

impl TryFrom<Row> for Mismatch {
    type Error = StoreError;
    fn try_from(row: Row) -> Result<Self, StoreError> {
        let unreadable = || StoreError::Unreadable(format!("mismatch {}", row.id));
        Ok(Self {
            kind: Kind::parse(&row.kind).ok_or_else(unreadable)?,
            subject: Subject::parse(&row.subject, row.payment.as_deref()).ok_or_else(unreadable)?,
            resolution: match (row.resolved_at, row.reason.clone()) {
                (Some(at), Some(reason)) => Some(Resolution {
                    at,
                    operator: row.operator.map(OperatorId::from),
                    reason,
                    request: row.resolved_request,
                }),
                (None, None) => None,
                (Some(_), None) | (None, Some(_)) => return Err(unreadable()),
            },
            id: row.id,
            intent: row.intent.map(IntentId::from),
            ours: row.ours,
            theirs: row.theirs,
            found_at: row.found_at,
            seen_at: row.seen_at,
            times_seen: row.times_seen,
        })
    }
}

impl Mismatches {
    /// Creates a handle to the table in this database. The city's clock is used for events.
    pub const fn new(pg: Pg, clock: Clock) -> Self {
        Self { pg, clock }
    }

    /// Stores a difference: opens a mismatch, or counts it again.
    pub async fn record(&self, finding: &Finding) -> Result<FindingStatus, StoreError> {
        let new_id = Uuid::now_v7();
        self.pg
            .serializable("payment.mismatch", |mut tx| async move {
                if count_again(&mut tx, finding).await? {
                    return Ok(FindingStatus::AlreadyOpen);
                }
                if is_accepted(&mut tx, finding).await? {
                    return Ok(FindingStatus::Accepted);
                }
                let mismatch = open(&mut tx, new_id, finding).await?;
                publish(&mut tx, mismatch, self.clock.now()).await?;
                Ok(FindingStatus::New)
            })
            .await
    }

    /// Closes a mismatch whose difference no longer exists. Returns false if it was already
    /// resolved.
    pub async fn close(&self, id: Uuid) -> Result<bool, StoreError> {
        self.pg
            .serializable("payment.mismatch_gone", |mut tx| async move {
                let sql = format!(
                    "UPDATE mismatches SET state = 'RESOLVED', resolved_at = now(), reason = $2
                     WHERE id = $1 AND state = 'OPEN' RETURNING {COLUMNS}"
                );
                let row: Option<Row> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
                    .bind(id)
                    .bind(GONE)
                    .fetch_optional(&mut *tx)
                    .await?;
                let Some(row) = row else { return Ok(false) };
                publish(&mut tx, row.try_into()?, self.clock.now()).await?;
                Ok(true)
            })
            .await
    }

    pub async fn get(&self, id: Uuid) -> Result<Option<Mismatch>, StoreError> {
        let sql = format!("SELECT {COLUMNS} FROM mismatches WHERE id = $1");
        let row: Option<Row> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
            .bind(id)
            .fetch_optional(self.pg.pool())
            .await?;
        row.map(Mismatch::try_from).transpose()
    }

    /// Returns all open mismatches, or those of one payment.
    pub async fn open(&self, payment: Option<&str>) -> Result<Vec<Mismatch>, StoreError> {
        let sql = format!(
            "SELECT {COLUMNS} FROM mismatches WHERE state = 'OPEN' AND ($1::text IS NULL OR payment = $1)"
        );
        let rows: Vec<Row> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
            .bind(payment)
            .fetch_all(self.pg.pool())
            .await?;
        rows.into_iter().map(Mismatch::try_from).collect()
    }

    /// Lists a page of mismatches, newest first, and returns the token of the next page. An empty
    /// `states` selects all states.
    pub async fn list(
        &self,
        states: &[&str],
        page: Page,
    ) -> Result<(Vec<Mismatch>, Option<PageToken>), StoreError> {
        let sql = format!(
            "SELECT {COLUMNS} FROM mismatches
             WHERE (cardinality($1::text[]) = 0 OR state = ANY($1))
               AND ($2::timestamptz IS NULL OR (found_at, id) < ($2, $3))
             ORDER BY found_at DESC, id DESC LIMIT $4"
        );
        let rows: Vec<Row> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
            .bind(states)
            .bind(page.after.map(|last| last.created_at))
            .bind(page.after.map(|last| last.id))
            .bind(page.rows())
            .fetch_all(self.pg.pool())
            .await?;
        let mut mismatches = rows
            .into_iter()
            .map(Mismatch::try_from)
            .collect::<Result<Vec<_>, _>>()?;
        let next = page.next_token(&mut mismatches, |last| PageToken {
            created_at: last.found_at,
            id: last.id,
        });
        Ok((mismatches, next))
    }

    /// Returns the number of open mismatches for every kind, including zeros.
    pub async fn open_by_kind(&self) -> Result<Vec<(Kind, i64)>, StoreError> {
        let rows: Vec<(String, i64)> = sqlx::query_as(
            "SELECT kind, count(*) FROM mismatches WHERE state = 'OPEN' GROUP BY kind",
        )
        .fetch_all(self.pg.pool())
        .await?;
        let with_count = |kind: Kind| {
            let found = rows.iter().find(|(name, _)| name == kind.as_str());
            (kind, found.map_or(0, |(_, count)| *count))
        };
        // Zeros, too: a gauge would otherwise keep its last value after the last mismatch is
        // resolved.
        Ok(Kind::ALL.into_iter().map(with_count).collect())
    }
}

pub(crate) fn name(id: Uuid) -> String {
    format!("mismatches/{id}")
}

async fn count_again(conn: &mut PgConnection, finding: &Finding) -> Result<bool, StoreError> {
    let seen = sqlx::query(
        "UPDATE mismatches SET seen_at = now(), times_seen = times_seen + 1, ours = $3, theirs = $4
         WHERE kind = $1 AND subject = $2 AND state = 'OPEN'",
    )
    .bind(finding.kind.as_str())
    .bind(finding.subject.name())
    .bind(&finding.ours)
    .bind(&finding.theirs)
    .execute(conn)
    .await?;
    Ok(seen.rows_affected() == 1)
}

/// Whether an operator has resolved exactly this difference before.
async fn is_accepted(conn: &mut PgConnection, finding: &Finding) -> Result<bool, StoreError> {
    // Only the newest mismatch counts, and only if an operator closed it and not the reconciler.
    let seen = sqlx::query(
        "UPDATE mismatches SET seen_at = now(), times_seen = times_seen + 1
         WHERE id = (SELECT id FROM mismatches WHERE kind = $1 AND subject = $2 ORDER BY found_at DESC, id DESC LIMIT 1)
           AND operator IS NOT NULL AND ours = $3 AND theirs = $4",
    )
    .bind(finding.kind.as_str())
    .bind(finding.subject.name())
    .bind(&finding.ours)
    .bind(&finding.theirs)
    .execute(conn)
    .await?;
    Ok(seen.rows_affected() == 1)
}

async fn open(
    conn: &mut PgConnection,
    id: Uuid,
    finding: &Finding,
) -> Result<Mismatch, StoreError> {
    let sql = format!(
        "INSERT INTO mismatches (id, kind, subject, payment, intent, ours, theirs) VALUES ($1, $2, $3, $4, $5, $6, $7)
         RETURNING {COLUMNS}"
    );
    let row: Row = sqlx::query_as(sqlx::AssertSqlSafe(sql))
        .bind(id)
        .bind(finding.kind.as_str())
        .bind(finding.subject.name())
        .bind(finding.subject.payment().map(|id| id.0))
        .bind(finding.intent.map(IntentId::uuid))
        .bind(&finding.ours)
        .bind(&finding.theirs)
        .fetch_one(conn)
        .await?;
    row.try_into()
}
