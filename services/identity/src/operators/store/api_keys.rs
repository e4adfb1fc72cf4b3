//! API keys, which are found by the hash of their secret.

use std::time::Duration;

use hexcab_pg::{PgError, push_page};
use hexcab_types::{ApiKeyId, OperatorId, Page, PageToken, RequestId, Timestamp, id::FleetId};
use sqlx::{FromRow as _, Postgres, QueryBuilder};
use uuid::Uuid;

use super::OperatorStore;
use crate::{drivers::hooks::stored_or_house, operators::domain::api_key::ApiKey};

/// How often the time of the last use is stored.
const USE_STORED_EVERY: Duration = Duration::from_secs(60);

/// A key that is about to be created.
#[derive(Debug, Clone)]
pub struct NewKey {
    pub id: ApiKeyId,
    pub request: RequestId,
    pub title: String,
    pub scopes: Vec<String>,
    /// The fleet to which it is limited; none for the house.
    pub fleet: Option<FleetId>,
    pub secret_hash: [u8; 32],
    pub created_by: OperatorId,
    pub created_at: Timestamp,
}

macro_rules! columns {
    () => {
        "key_id, title, scopes, fleet, created_by, create_time, last_use_time, end_time"
    };
}

#[derive(sqlx::FromRow)]
struct KeyRow {
    key_id: Uuid,
    title: String,
    scopes: Vec<String>,
    fleet: Option<String>,
    created_by: Uuid,
    create_time: Timestamp,
    last_use_time: Option<Timestamp>,
    end_time: Option<Timestamp>,
}

impl KeyRow {
    fn key(self) -> Result<ApiKey, PgError> {
        Ok(ApiKey {
            id: self.key_id.into(),
            title: self.title,
            scopes: self.scopes,
            fleet: stored_or_house(self.fleet)?,
            created_by: self.created_by.into(),
            created_at: self.create_time,
            last_used_at: self.last_use_time,
            ended_at: self.end_time,
        })
    }
}

impl OperatorStore {
    /// Creates a key. A repeated request replaces the secret of the same key, unless that was used:
    /// its answer was lost, and nobody knows the first secret.
    ///
    /// # Errors
    /// [`PgError::RequestIdReused`] if the request was for another key, or the key was used.
    /// Otherwise the error of Postgres.
    pub async fn create_key(&self, new: &NewKey) -> Result<ApiKey, PgError> {
        let row = self.db
            .pg
            .single_statement("identity.create_key", || {
                sqlx::query(concat!(
                    "INSERT INTO api_keys AS k (key_id, request_id, title, scopes, secret_hash, created_by, create_time, \
                     fleet) VALUES ($1, $2, $3, $4, $5, $6, $7, $8) ON CONFLICT ON CONSTRAINT api_keys_request_once \
                     DO UPDATE SET secret_hash = excluded.secret_hash \
                     WHERE k.title = excluded.title AND k.scopes = excluded.scopes \
                     AND k.fleet IS NOT DISTINCT FROM excluded.fleet AND k.created_by = excluded.created_by AND k.last_use_time IS NULL AND k.end_time IS NULL \
                     RETURNING ",
                    columns!()
                ))
                .bind(new.id.uuid())
                .bind(new.request.uuid())
                .bind(&new.title)
                .bind(&new.scopes)
                .bind(new.secret_hash.as_slice())
                .bind(new.created_by.uuid())
                .bind(new.created_at)
                .bind(new.fleet.as_ref().map(FleetId::as_str))
            })
            .await?.ok_or(PgError::RequestIdReused)?;
        KeyRow::from_row(&row)?.key()
    }

    /// Finds the key with the hash of a secret, unless it has ended, and stores that it was used.
    pub async fn find_key(
        &self,
        secret_hash: [u8; 32],
        now: Timestamp,
    ) -> Result<Option<ApiKey>, PgError> {
        let row: Option<KeyRow> = sqlx::query_as(concat!(
            "SELECT ",
            columns!(),
            " FROM api_keys WHERE secret_hash = $1 AND end_time IS NULL"
        ))
        .bind(secret_hash.as_slice())
        .fetch_optional(self.db.pg.pool())
        .await?;
        let Some(key) = row.map(KeyRow::key).transpose()? else {
            return Ok(None);
        };
        let is_stored = |used_at: Timestamp| now < used_at + USE_STORED_EVERY;
        if !key.last_used_at.is_some_and(is_stored) {
            self.db.pg
                .single_statement("identity.use_key", || {
                    sqlx::query("UPDATE api_keys SET last_use_time = $2 WHERE key_id = $1 AND end_time IS NULL")
                        .bind(key.id.uuid())
                        .bind(now)
                })
                .await?;
        }
        Ok(Some(key))
    }

    /// Reads a page of keys, newest first, and the token of the next page.
    pub async fn keys(&self, page: &Page) -> Result<(Vec<ApiKey>, Option<PageToken>), PgError> {
        let mut query = QueryBuilder::<Postgres>::new(concat!(
            "SELECT ",
            columns!(),
            " FROM api_keys WHERE true"
        ));
        push_page(&mut query, page, "create_time", "key_id");
        let rows: Vec<KeyRow> = query.build_query_as().fetch_all(self.db.pg.pool()).await?;
        let mut keys = rows
            .into_iter()
            .map(KeyRow::key)
            .collect::<Result<Vec<_>, _>>()?;
        let next = page.next_token(&mut keys, |last| PageToken {
            created_at: last.created_at,
            id: last.id.uuid(),
        });
        Ok((keys, next))
    }

    /// Ends a key. Returns whether it exists.
    pub async fn end_key(&self, id: ApiKeyId, now: Timestamp) -> Result<bool, PgError> {
        self.db
            .pg
            .single_statement("identity.end_key", || {
                sqlx::query(
                    "UPDATE api_keys SET end_time = $2 WHERE key_id = $1 AND end_time IS NULL",
                )
                .bind(id.uuid())
                .bind(now)
            })
            .await?;
        Ok(
            sqlx::query_scalar("SELECT EXISTS (SELECT FROM api_keys WHERE key_id = $1)")
                .bind(id.uuid())
                .fetch_one(self.db.pg.pool())
                .await?,
        )
    }
}
