//! Counts the attempts to sign in with a password. Transactions that count them run one after
//! another.

use std::time::Duration;

use hexcab_pg::PgError;
use hexcab_types::Timestamp;
use sqlx::PgConnection;
use uuid::Uuid;

use super::OperatorStore;
use crate::operators::domain::tries::{ADDRESS_KNOWN_FOR, Counted, WINDOW};

/// An attempt to sign in. It counts as a wrong one until it has succeeded.
#[derive(Debug, Clone)]
pub struct NewTry {
    pub id: Uuid,
    /// The hash of the entered e-mail address.
    pub email_hash: [u8; 32],
    /// The client's network.
    pub address: String,
    /// When it was made.
    pub created_at: Timestamp,
}

impl OperatorStore {
    /// Counts an attempt. If a limit is reached, returns when it allows the next one instead.
    pub async fn count_try(&self, new: &NewTry) -> Result<Option<Duration>, PgError> {
        self.db.pg
            .serializable("identity.count_try", |mut tx| async move {
                // This takes no snapshot, so the transaction then sees what the others have
                // committed.
                sqlx::query("LOCK TABLE operator_tries_lock IN EXCLUSIVE MODE")
                    .execute(&mut *tx)
                    .await?;
                let is_known = is_known(&mut tx, new).await?;
                for counted in Counted::limits(is_known) {
                    if let Some(wait) = wait(&mut tx, counted, new).await? {
                        return Ok(Some(wait));
                    }
                }
                sqlx::query(
                    "INSERT INTO operator_tries (try_id, email_hash, address, create_time) VALUES ($1, $2, $3, $4)",
                )
                .bind(new.id)
                .bind(new.email_hash.as_slice())
                .bind(&new.address)
                .bind(new.created_at)
                .execute(&mut *tx)
                .await?;
                Ok(None)
            })
            .await
    }

    /// Deletes tries that no limit needs any more.
    pub(crate) async fn delete_old_tries(&self, now: Timestamp) -> Result<(), PgError> {
        self.db.pg
            .single_statement("identity.delete_tries", || {
                sqlx::query(
                    "DELETE FROM operator_tries WHERE create_time < CASE WHEN succeeded THEN $1 ELSE $2 END",
                )
                .bind(now - ADDRESS_KNOWN_FOR)
                .bind(now - WINDOW)
            })
            .await?;
        Ok(())
    }
}

/// Records that an attempt was right.
pub(super) async fn succeeded(connection: &mut PgConnection, id: Uuid) -> Result<(), PgError> {
    sqlx::query("UPDATE operator_tries SET succeeded = true WHERE try_id = $1")
        .bind(id)
        .execute(connection)
        .await?;
    Ok(())
}

async fn is_known(connection: &mut PgConnection, new: &NewTry) -> Result<bool, PgError> {
    Ok(sqlx::query_scalar(
        "SELECT EXISTS (SELECT FROM operator_tries \
         WHERE email_hash = $1 AND address = $2 AND succeeded AND create_time > $3)",
    )
    .bind(new.email_hash.as_slice())
    .bind(&new.address)
    .bind(new.created_at - ADDRESS_KNOWN_FOR)
    .fetch_one(connection)
    .await?)
}

/// How long to wait if a limit is reached: until its `max`th newest wrong try is out of the window.
async fn wait(
    connection: &mut PgConnection,
    counted: Counted,
    new: &NewTry,
) -> Result<Option<Duration>, PgError> {
    // All three queries get the same binds. `IS NOT NULL` only gives an unused parameter its type.
    let query = match counted {
        Counted::FromAddress => {
            "SELECT create_time FROM operator_tries \
             WHERE $1::bytea IS NOT NULL AND address = $2 AND NOT succeeded AND create_time > $3 AND $4::timestamptz IS NOT NULL \
             ORDER BY create_time DESC OFFSET $5 LIMIT 1"
        }
        Counted::FromKnownAddress => {
            "SELECT create_time FROM operator_tries \
             WHERE email_hash = $1 AND address = $2 AND NOT succeeded AND create_time > $3 AND $4::timestamptz IS NOT NULL \
             ORDER BY create_time DESC OFFSET $5 LIMIT 1"
        }
        Counted::FromUnknownAddresses => {
            "SELECT create_time FROM operator_tries t \
             WHERE email_hash = $1 AND $2::text IS NOT NULL AND NOT succeeded AND create_time > $3 \
             AND NOT EXISTS (SELECT FROM operator_tries k WHERE k.email_hash = t.email_hash \
                 AND k.address = t.address AND k.succeeded AND k.create_time > $4) \
             ORDER BY create_time DESC OFFSET $5 LIMIT 1"
        }
    };
    let window_start = new.created_at - WINDOW;
    let oldest: Option<Timestamp> = sqlx::query_scalar(query)
        .bind(new.email_hash.as_slice())
        .bind(&new.address)
        .bind(window_start)
        .bind(new.created_at - ADDRESS_KNOWN_FOR)
        .bind(i64::from(counted.max()) - 1)
        .fetch_optional(connection)
        .await?;
    Ok(oldest.map(|oldest| (oldest - window_start).to_std().unwrap_or_default()))
}
