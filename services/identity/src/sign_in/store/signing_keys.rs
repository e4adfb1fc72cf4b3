//! The keys that sign access tokens. There are few: one for each rotation.

use hexcab_pg::PgError;
use hexcab_types::{RequestId, Timestamp};
use sqlx::PgExecutor;
use uuid::Uuid;

use super::SignInStore;
use crate::sign_in::domain::signing_key::{KeyHistory, SigningKey};

#[derive(Debug, Clone, Copy)]
pub struct NewSigningKey {
    pub key: SigningKey,
    pub request: RequestId,
    pub created_at: Timestamp,
}

#[derive(sqlx::FromRow)]
struct KeyRow {
    key_id: Uuid,
    sign_time: Timestamp,
}

impl From<KeyRow> for SigningKey {
    fn from(row: KeyRow) -> Self {
        Self {
            id: row.key_id,
            signs_from: row.sign_time,
        }
    }
}

impl SignInStore {
    pub async fn signing_keys(&self) -> Result<KeyHistory, PgError> {
        let rows: Vec<KeyRow> = sqlx::query_as(
            "SELECT key_id, sign_time FROM signing_keys ORDER BY sign_time DESC, key_id DESC",
        )
        .fetch_all(self.db.pg.pool())
        .await?;
        Ok(KeyHistory(rows.into_iter().map(Into::into).collect()))
    }

    /// Adds a key. A repeated request returns the key of the first one.
    pub async fn add_signing_key(&self, new: &NewSigningKey) -> Result<SigningKey, PgError> {
        self.db.pg
            .idempotent("identity.add_signing_key", |mut tx| async move {
                if let Some(existing) = find_by_request(&mut *tx, new.request).await? {
                    return Ok(existing);
                }
                sqlx::query(
                    "INSERT INTO signing_keys (key_id, request_id, create_time, sign_time) VALUES ($1, $2, $3, $4)",
                )
                .bind(new.key.id)
                .bind(new.request.uuid())
                .bind(new.created_at)
                .bind(new.key.signs_from)
                .execute(&mut *tx)
                .await?;
                Ok(new.key)
            })
            .await
    }
}

async fn find_by_request(
    executor: impl PgExecutor<'_>,
    request: RequestId,
) -> Result<Option<SigningKey>, PgError> {
    let row: Option<KeyRow> =
        sqlx::query_as("SELECT key_id, sign_time FROM signing_keys WHERE request_id = $1")
            .bind(request.uuid())
            .fetch_optional(executor)
            .await?;
    Ok(row.map(Into::into))
}
