//! Recovery codes of operators, which are found by their hash. Each is used by one compare-and-set.

use hexcab_pg::PgError;
use hexcab_types::{OperatorId, RequestId, SessionId, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

use super::OperatorStore;
use crate::sign_in::domain::code::CodeCheck;

pub struct NewCodes {
    pub operator: OperatorId,
    pub request: RequestId,
    /// What they were made from.
    pub set: Uuid,
    pub hashes: Vec<Vec<u8>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, sqlx::FromRow)]
pub struct Unused {
    pub count: i64,
    /// When they were made; none if there are none.
    pub created_at: Option<Timestamp>,
}

impl OperatorStore {
    /// Replaces an operator's codes, and returns the set of the new ones. A repeated request gets
    /// the same set.
    ///
    /// # Errors
    /// [`PgError::RequestIdReused`] if one of the codes was used, or the error of Postgres.
    pub async fn replace_recovery_codes(
        &self,
        new: &NewCodes,
        now: Timestamp,
    ) -> Result<Uuid, PgError> {
        self.db.pg
            .idempotent("identity.replace_recovery_codes", |mut tx| async move {
                let known: Vec<(Uuid, bool)> = sqlx::query_as(
                    "SELECT set_id, session_id IS NOT NULL FROM recovery_codes \
                     WHERE account_id = $1 AND request_id = $2",
                )
                .bind(new.operator.uuid())
                .bind(new.request.uuid())
                .fetch_all(&mut *tx)
                .await?;
                if let Some((set, _)) = known.first() {
                    return if known.iter().any(|(_, is_used)| *is_used) {
Err(PgError::RequestIdReused)
} else {
Ok(*set)
};
                }
                sqlx::query("DELETE FROM recovery_codes WHERE account_id = $1")
                    .bind(new.operator.uuid())
                    .execute(&mut *tx)
                    .await?;
                sqlx::query(
                    "INSERT INTO recovery_codes (account_id, code_hash, set_id, request_id, create_time) \
                     SELECT $1, code_hash, $3, $4, $5 FROM unnest($2::bytea[]) AS code_hash",
                )
                .bind(new.operator.uuid())
                .bind(&new.hashes)
                .bind(new.set)
                .bind(new.request.uuid())
                .bind(now)
                .execute(&mut *tx)
                .await?;
                Ok(new.set)
            })
            .await
    }

    /// Counts the codes that an operator has not used.
    pub async fn unused_recovery_codes(&self, operator: OperatorId) -> Result<Unused, PgError> {
        Ok(sqlx::query_as(
            "SELECT count(*) AS count, min(create_time) AS created_at FROM recovery_codes \
             WHERE account_id = $1 AND session_id IS NULL",
        )
        .bind(operator.uuid())
        .fetch_one(self.db.pg.pool())
        .await?)
    }
}

pub(super) async fn check(
    connection: &mut PgConnection,
    operator: OperatorId,
    hash: &[u8; 32],
    request: RequestId,
) -> Result<CodeCheck, PgError> {
    let used_by: Option<(Option<Uuid>, Option<Uuid>)> = sqlx::query_as(
        "SELECT sign_in_id, session_id FROM recovery_codes WHERE account_id = $1 AND code_hash = $2",
    )
    .bind(operator.uuid())
    .bind(hash.as_slice())
    .fetch_optional(connection)
    .await?;
    Ok(match used_by {
        None => CodeCheck::Wrong,
        Some((Some(sign_in), Some(session))) if sign_in == request.uuid() => {
            CodeCheck::Repeated(session.into())
        }
        Some((None, _)) => CodeCheck::Right,
        Some((Some(_), _)) => CodeCheck::Wrong,
    })
}

pub(super) async fn used(
    connection: &mut PgConnection,
    operator: OperatorId,
    hash: &[u8; 32],
    request: RequestId,
    session: SessionId,
) -> Result<(), PgError> {
    sqlx::query(
        "UPDATE recovery_codes SET sign_in_id = $3, session_id = $4 WHERE account_id = $1 AND code_hash = $2",
    )
    .bind(operator.uuid())
    .bind(hash.as_slice())
    .bind(request.uuid())
    .bind(session.uuid())
    .execute(connection)
    .await?;
    Ok(())
}
