//! Position keys, which are found by the hash of their secret.

use std::time::Duration;

use hexcab_pg::PgError;
use hexcab_types::{DriverId, PositionKeyId, RequestId, Timestamp};
use uuid::Uuid;

use super::DriverStore;
use crate::{
    domain::account::Role,
    drivers::domain::position_key::{KEYS_MAX, PositionKey},
};

/// How often the time of the last use is stored.
const USE_STORED_EVERY: Duration = Duration::from_secs(60);
/// How long a key is stored after its end, so that a repeated request finds it.
const ENDED_KEPT: Duration = Duration::from_secs(24 * 3_600);

/// A key that is about to be created.
#[derive(Debug, Clone)]
pub struct NewPositionKey {
    pub request: RequestId,
    pub key: PositionKey,
    pub secret_hash: [u8; 32],
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PositionKeyCreation {
    /// The key. A repeated request gets the key of the first one.
    Created(PositionKey),
    /// There is no account of this driver.
    DriverUnknown,
    TooMany,
}

macro_rules! columns {
    () => {
        "key_id, account_id, title, city, available, create_time, last_use_time"
    };
}

#[derive(sqlx::FromRow)]
struct KeyRow {
    key_id: Uuid,
    account_id: Uuid,
    title: String,
    city: String,
    available: bool,
    create_time: Timestamp,
    last_use_time: Option<Timestamp>,
}

impl From<KeyRow> for PositionKey {
    fn from(row: KeyRow) -> Self {
        Self {
            id: row.key_id.into(),
            driver: row.account_id.into(),
            title: row.title,
            city: row.city,
            available: row.available,
            created_at: row.create_time,
            last_used_at: row.last_use_time,
        }
    }
}

impl DriverStore {
    /// Creates a key. A repeated request replaces the secret of the same key, unless that was used:
    /// its answer was lost, and nobody knows the first secret.
    ///
    /// # Errors
    /// [`PgError::RequestIdReused`] if the request was for another key, or the key was used or has
    /// ended. Otherwise the error of Postgres.
    pub async fn create_position_key(
        &self,
        new: &NewPositionKey,
    ) -> Result<PositionKeyCreation, PgError> {
        let NewPositionKey {
            request,
            key,
            secret_hash,
        } = new;
        self.db.pg
            .idempotent("identity.create_position_key", |mut tx| async move {
                let is_driver =
                    "SELECT EXISTS (SELECT FROM accounts WHERE account_id = $1 AND role = $2)";
                let is_driver: bool = sqlx::query_scalar(is_driver)
                    .bind(key.driver.uuid())
                    .bind(Role::Driver.as_str())
                    .fetch_one(&mut *tx)
                    .await?;
                if !is_driver {
                    return Ok(PositionKeyCreation::DriverUnknown);
                }
                // The key of this request does not count, so that its repetition is not refused at
                // the limit.
                let others = "SELECT count(*) FROM position_keys \
                              WHERE account_id = $1 AND end_time IS NULL AND request_id <> $2";
                let others: i64 = sqlx::query_scalar(others)
                    .bind(key.driver.uuid())
                    .bind(request.uuid())
                    .fetch_one(&mut *tx)
                    .await?;
                if others >= KEYS_MAX {
                    return Ok(PositionKeyCreation::TooMany);
                }
                let row: Option<KeyRow> = sqlx::query_as(concat!(
                    "INSERT INTO position_keys AS k \
                     (key_id, request_id, account_id, title, city, available, secret_hash, create_time) \
                     VALUES ($1, $2, $3, $4, $5, $6, $7, $8) ON CONFLICT ON CONSTRAINT position_keys_request_once \
                     DO UPDATE SET secret_hash = excluded.secret_hash \
                     WHERE k.account_id = excluded.account_id AND k.title = excluded.title AND k.city = excluded.city \
                     AND k.last_use_time IS NULL AND k.end_time IS NULL RETURNING ",
                    columns!()
                ))
                .bind(key.id.uuid())
                .bind(request.uuid())
                .bind(key.driver.uuid())
                .bind(&key.title)
                .bind(&key.city)
                .bind(key.available)
                .bind(secret_hash.as_slice())
                .bind(key.created_at)
                .fetch_optional(&mut *tx)
                .await?;
                let row = row.ok_or(PgError::RequestIdReused)?;
                Ok(PositionKeyCreation::Created(row.into()))
            })
            .await
    }

    /// The working keys of a driver, the newest first.
    pub async fn position_keys(&self, driver: DriverId) -> Result<Vec<PositionKey>, PgError> {
        let rows: Vec<KeyRow> = sqlx::query_as(concat!(
            "SELECT ",
            columns!(),
            " FROM position_keys WHERE account_id = $1 AND end_time IS NULL ORDER BY create_time DESC, key_id"
        ))
        .bind(driver.uuid())
        .fetch_all(self.db.pg.pool())
        .await?;
        Ok(rows.into_iter().map(Into::into).collect())
    }

    /// Finds the key with the hash of a secret, unless it has ended or is paused, and stores that
    /// it was used.
    pub async fn find_position_key(
        &self,
        secret_hash: [u8; 32],
        now: Timestamp,
    ) -> Result<Option<PositionKey>, PgError> {
        let row: Option<KeyRow> = sqlx::query_as(concat!(
            "SELECT ",
            columns!(),
            " FROM position_keys WHERE secret_hash = $1 AND end_time IS NULL AND NOT EXISTS (SELECT FROM paused_access WHERE id = key_id)"
        ))
        .bind(secret_hash.as_slice())
        .fetch_optional(self.db.pg.pool())
        .await?;
        let Some(key) = row.map(PositionKey::from) else {
            return Ok(None);
        };
        let is_stored = |used_at: Timestamp| now < used_at + USE_STORED_EVERY;
        // Not on every use: a tracker sends a position every few seconds.
        if !key.last_used_at.is_some_and(is_stored) {
            self.db.pg
                .single_statement("identity.use_position_key", || {
                    sqlx::query(
                        "UPDATE position_keys SET last_use_time = $2 WHERE key_id = $1 AND end_time IS NULL",
                    )
                    .bind(key.id.uuid())
                    .bind(now)
                })
                .await?;
        }
        Ok(Some(key))
    }

    /// Stores whether a driver without a trip is available, for all their keys.
    pub async fn set_position_keys_available(
        &self,
        driver: DriverId,
        available: bool,
    ) -> Result<(), PgError> {
        self.db
            .pg
            .single_statement("identity.set_position_keys_available", || {
                sqlx::query(
                    "UPDATE position_keys SET available = $2 \
                     WHERE account_id = $1 AND end_time IS NULL AND available <> $2",
                )
                .bind(driver.uuid())
                .bind(available)
            })
            .await?;
        Ok(())
    }

    pub(crate) async fn delete_ended_position_keys(&self, now: Timestamp) -> Result<(), PgError> {
        self.db
            .pg
            .single_statement("identity.delete_position_keys", || {
                sqlx::query("DELETE FROM position_keys WHERE end_time < $1").bind(now - ENDED_KEPT)
            })
            .await?;
        Ok(())
    }

    /// Ends a key. `driver` ends only their own ones. Returns whether the key exists.
    pub async fn end_position_key(
        &self,
        id: PositionKeyId,
        driver: Option<DriverId>,
        now: Timestamp,
    ) -> Result<bool, PgError> {
        let driver = driver.map(DriverId::uuid);
        self.db.pg
            .single_statement("identity.end_position_key", || {
                sqlx::query(
                    "UPDATE position_keys SET end_time = $2 \
                     WHERE key_id = $1 AND end_time IS NULL AND account_id = coalesce($3, account_id)",
                )
                .bind(id.uuid())
                .bind(now)
                .bind(driver)
            })
            .await?;
        // The update changes no row for a key that has ended before, which is not an error.
        let exists = "SELECT EXISTS (SELECT FROM position_keys WHERE key_id = $1 AND account_id = coalesce($2, account_id))";
        Ok(sqlx::query_scalar(exists)
            .bind(id.uuid())
            .bind(driver)
            .fetch_one(self.db.pg.pool())
            .await?)
    }
}

/// Revokes all keys of a driver, because one of them may be on a lost phone.
pub(crate) async fn revoke_position_keys(
    connection: &mut sqlx::PgConnection,
    driver: DriverId,
    now: Timestamp,
) -> Result<(), PgError> {
    sqlx::query(
        "UPDATE position_keys SET end_time = $2 WHERE account_id = $1 AND end_time IS NULL",
    )
    .bind(driver.uuid())
    .bind(now)
    .execute(connection)
    .await?;
    Ok(())
}
