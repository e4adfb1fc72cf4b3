//! The challenges that browsers sign with passkeys. Each is used once, by one compare-and-set.

use hexcab_pg::PgError;
use hexcab_types::{OperatorId, RequestId, SessionId, Timestamp};
use sqlx::{PgConnection, PgExecutor};
use uuid::Uuid;

use super::OperatorStore;
use crate::sign_in::domain::code::UsedBy;

#[derive(Debug, Clone)]
pub struct Challenge {
    pub id: Uuid,
    /// The operator who adds a passkey; none for a sign-in.
    pub operator: Option<OperatorId>,
    /// The options that the browser has.
    pub state: Vec<u8>,
    pub expires_at: Timestamp,
    /// The sign-in that has used it.
    pub used_by: Option<UsedBy>,
}

#[derive(sqlx::FromRow)]
struct ChallengeRow {
    challenge_id: Uuid,
    account_id: Option<Uuid>,
    state: Vec<u8>,
    expire_time: Timestamp,
    request_id: Option<Uuid>,
    session_id: Option<Uuid>,
}

impl From<ChallengeRow> for Challenge {
    fn from(row: ChallengeRow) -> Self {
        let used_by = row.request_id.zip(row.session_id);
        Self {
            id: row.challenge_id,
            operator: row.account_id.map(Into::into),
            state: row.state,
            expires_at: row.expire_time,
            used_by: used_by.map(|(request, session)| UsedBy {
                request: request.into(),
                session: session.into(),
            }),
        }
    }
}

impl OperatorStore {
    pub async fn create_challenge(&self, new: &Challenge) -> Result<(), PgError> {
        self.db
            .pg
            .single_statement("identity.create_challenge", || {
                sqlx::query(
                    "INSERT INTO passkey_challenges (challenge_id, account_id, state, expire_time) \
                     VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING",
                )
                .bind(new.id)
                .bind(new.operator.map(OperatorId::uuid))
                .bind(&new.state)
                .bind(new.expires_at)
            })
            .await?;
        Ok(())
    }

    pub async fn challenge(&self, id: Uuid) -> Result<Option<Challenge>, PgError> {
        read(self.db.pg.pool(), id).await
    }

    pub(crate) async fn delete_old_challenges(&self, now: Timestamp) -> Result<(), PgError> {
        self.db
            .pg
            .single_statement("identity.delete_challenges", || {
                sqlx::query("DELETE FROM passkey_challenges WHERE expire_time < $1").bind(now)
            })
            .await?;
        Ok(())
    }
}

pub(super) async fn read(
    executor: impl PgExecutor<'_>,
    id: Uuid,
) -> Result<Option<Challenge>, PgError> {
    let row: Option<ChallengeRow> = sqlx::query_as(
        "SELECT challenge_id, account_id, state, expire_time, request_id, session_id \
         FROM passkey_challenges WHERE challenge_id = $1",
    )
    .bind(id)
    .fetch_optional(executor)
    .await?;
    Ok(row.map(Into::into))
}

/// Uses a challenge. Returns false if another request has used it.
pub(super) async fn used(
    connection: &mut PgConnection,
    id: Uuid,
    request: RequestId,
    session: Option<SessionId>,
) -> Result<bool, PgError> {
    let used = sqlx::query(
        "UPDATE passkey_challenges SET request_id = $2, session_id = $3 \
         WHERE challenge_id = $1 AND request_id IS NULL",
    )
    .bind(id)
    .bind(request.uuid())
    .bind(session.map(SessionId::uuid))
    .execute(connection)
    .await?;
    Ok(used.rows_affected() == 1)
}
