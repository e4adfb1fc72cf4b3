//! An operator resolves a mismatch. A repeated request gets the same answer.

use hexcab_pg::PgError;
use hexcab_types::OperatorId;
use sqlx::PgConnection;
use uuid::Uuid;

use super::{COLUMNS, Mismatch, Mismatches, Row, publish};
use crate::database::StoreError;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ResolveRequest {
    pub id: Uuid,
    /// The request id. A repeated request gets the same answer.
    pub request: Uuid,
    pub operator: OperatorId,
    pub reason: String,
}

/// Why a mismatch was not resolved.
#[derive(Debug, thiserror::Error)]
pub enum ResolveError {
    #[error("the mismatch does not exist")]
    NotFound,
    /// The mismatch was already resolved by an operator or closed automatically.
    #[error("the mismatch is already resolved")]
    Resolved,
    #[error("request_id: was already used for another request; use a new one")]
    RequestIdReused,
    /// The database request failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl From<PgError> for ResolveError {
    fn from(error: PgError) -> Self {
        Self::Store(StoreError::Pg(error))
    }
}

impl hexcab_pg::PgFailure for ResolveError {
    fn pg(&self) -> Option<&PgError> {
        match self {
            Self::Store(error) => error.pg(),
            Self::NotFound | Self::Resolved | Self::RequestIdReused => None,
        }
    }
}

impl Mismatches {
    /// Resolves a mismatch because an operator has corrected or accepted it.
    ///
    /// # Errors
    /// Returns why the mismatch cannot be resolved.
    pub async fn resolve(&self, request: &ResolveRequest) -> Result<Mismatch, ResolveError> {
        self.pg
            .idempotent("payment.mismatch_resolve", |mut tx| async move {
                if let Some(answer) = replay(&mut tx, request).await? {
                    return answer;
                }
                let sql = format!(
                    "UPDATE mismatches SET state = 'RESOLVED', resolved_at = now(), operator = $2, reason = $3, resolved_request = $4
                     WHERE id = $1 AND state = 'OPEN' RETURNING {COLUMNS}"
                );
                let row: Option<Row> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
                    .bind(request.id)
                    .bind(request.operator.uuid())
                    .bind(&request.reason)
                    .bind(request.request)
                    .fetch_optional(&mut *tx)
                    .await
                    .map_err(PgError::from)?;
                match row {
                    Some(row) => {
                        let mismatch = Mismatch::try_from(row)?;
                        publish(&mut tx, mismatch.clone(), self.clock.now()).await?;
                        Ok(mismatch)
                    }
                    None if exists(&mut tx, request.id).await? => Err(ResolveError::Resolved),
                    None => Err(ResolveError::NotFound),
                }
            })
            .await
    }
}

/// Returns the answer to an earlier request with the same id.
async fn replay(
    conn: &mut PgConnection,
    request: &ResolveRequest,
) -> Result<Option<Result<Mismatch, ResolveError>>, ResolveError> {
    let sql = format!("SELECT {COLUMNS} FROM mismatches WHERE resolved_request = $1");
    let row: Option<Row> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
        .bind(request.request)
        .fetch_optional(conn)
        .await
        .map_err(PgError::from)?;
    let Some(row) = row else { return Ok(None) };
    let same = row.id == request.id
        && row.operator == Some(request.operator.uuid())
        && row.reason.as_ref() == Some(&request.reason);
    Ok(Some(if same {
        Ok(row.try_into()?)
    } else {
        Err(ResolveError::RequestIdReused)
    }))
}

async fn exists(conn: &mut PgConnection, id: Uuid) -> Result<bool, PgError> {
    Ok(
        sqlx::query_scalar("SELECT EXISTS (SELECT FROM mismatches WHERE id = $1)")
            .bind(id)
            .fetch_one(conn)
            .await?,
    )
}
