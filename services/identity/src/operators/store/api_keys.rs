//! API keys, which are found by the hash of their secret.

use std::time::Duration;

use hexcab_pg::{PgError, named, push_page, statement::column};
use hexcab_types::{
    ApiKeyId, OperatorId, Page, PageToken, RequestId, Timestamp,
    id::{CustomerId, FleetId},
};
use sqlx::{FromRow as _, PgExecutor, Postgres, QueryBuilder};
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
    pub customers: Vec<CustomerId>,
    pub secret_hash: [u8; 32],
    pub created_by: OperatorId,
    pub created_at: Timestamp,
}

macro_rules! columns {
    () => {
        "key_id, title, scopes, fleet, customers, created_by, create_time, last_use_time, end_time"
    };
}

#[derive(sqlx::FromRow)]
struct KeyRow {
    key_id: Uuid,
    title: String,
    scopes: Vec<String>,
    fleet: Option<String>,
    customers: Vec<Uuid>,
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
            customers: self.customers.into_iter().map(Into::into).collect(),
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
        let insert = || {
            named!(
                query,
                concat!(
                    "INSERT INTO api_keys AS k (key_id, request_id, title, scopes, secret_hash, created_by, create_time, fleet, customers)
                     VALUES ($key, $request, $title, $scopes, $secret_hash, $created_by, $created_at, $fleet, $customers)
                     ON CONFLICT ON CONSTRAINT api_keys_request_once DO UPDATE SET secret_hash = excluded.secret_hash
                     WHERE (k.title, k.scopes, k.fleet, k.customers, k.created_by)
                           IS NOT DISTINCT FROM (excluded.title, excluded.scopes, excluded.fleet, excluded.customers, excluded.created_by)
                       AND k.last_use_time IS NULL AND k.end_time IS NULL
                     RETURNING ",
                    columns!()
                ),
                key = new.id.uuid(),
                request = new.request.uuid(),
                title = &new.title,
                scopes = &new.scopes,
                secret_hash = new.secret_hash.as_slice(),
                created_by = new.created_by.uuid(),
                created_at = new.created_at,
                fleet = new.fleet.as_ref().map(FleetId::as_str),
                customers = column(&new.customers, |id| id.uuid()),
            )
        };
        let row = self
            .db
            .pg
            .single_statement("identity.create_key", insert)
            .await?
            .ok_or(PgError::RequestIdReused)?;
        KeyRow::from_row(&row)?.key()
    }

    /// Finds the key with the hash of a secret, unless it has ended or is paused, and stores that
    /// it was used.
    pub async fn find_key(
        &self,
        secret_hash: [u8; 32],
        now: Timestamp,
    ) -> Result<Option<ApiKey>, PgError> {
        let row: Option<KeyRow> = sqlx::query_as(concat!(
            "SELECT ",
            columns!(),
            " FROM api_keys WHERE secret_hash = $1 AND end_time IS NULL AND NOT EXISTS (SELECT FROM paused_access WHERE id = key_id)"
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

    /// Reads a key, unless it has ended.
    pub async fn open_key(&self, id: ApiKeyId) -> Result<Option<ApiKey>, PgError> {
        let row: Option<KeyRow> = sqlx::query_as(concat!(
            "SELECT ",
            columns!(),
            " FROM api_keys WHERE key_id = $1 AND end_time IS NULL"
        ))
        .bind(id.uuid())
        .fetch_optional(self.db.pg.pool())
        .await?;
        row.map(KeyRow::key).transpose()
    }

    /// Replaces the customers of a key. Returns none if the key has ended.
    pub async fn set_key_customers(
        &self,
        id: ApiKeyId,
        customers: &[CustomerId],
    ) -> Result<Option<ApiKey>, PgError> {
        let update = || {
            sqlx::query(concat!(
                "UPDATE api_keys SET customers = $2 WHERE key_id = $1 AND end_time IS NULL RETURNING ",
                columns!()
            ))
            .bind(id.uuid())
            .bind(column(customers, |id| id.uuid()))
        };
        let row = self
            .db
            .pg
            .single_statement("identity.set_key_customers", update)
            .await?;
        row.map(|row| KeyRow::from_row(&row)?.key()).transpose()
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

/// Whether a key that has not ended names this customer.
pub(crate) async fn may_key_bill(
    executor: impl PgExecutor<'_>,
    key: ApiKeyId,
    customer: CustomerId,
) -> Result<bool, sqlx::Error> {
    sqlx::query_scalar(
        "SELECT EXISTS (SELECT FROM api_keys WHERE key_id = $1 AND end_time IS NULL AND $2 = ANY (customers))",
    )
    .bind(key.uuid())
    .bind(customer.uuid())
    .fetch_one(executor)
    .await
}
