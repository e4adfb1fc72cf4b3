//! With which installations of apps people have signed in.

use hexcab_pg::PgError;
use hexcab_types::Timestamp;
use sqlx::PgConnection;
use uuid::Uuid;

use super::SignInStore;
use crate::sign_in::domain::installation::{Installation, KNOWN_FOR};

pub(super) async fn signed_in(
    connection: &mut PgConnection,
    account: Uuid,
    installation: &Installation,
    now: Timestamp,
) -> Result<(), PgError> {
    sqlx::query(
        "INSERT INTO installations (account_id, installation, sign_in_time) VALUES ($1, $2, $3) \
         ON CONFLICT (account_id, installation) DO UPDATE SET sign_in_time = excluded.sign_in_time",
    )
    .bind(account)
    .bind(installation.as_bytes())
    .bind(now)
    .execute(connection)
    .await?;
    Ok(())
}

impl SignInStore {
    /// Deletes installations with which nobody has signed in for a long time.
    pub(crate) async fn delete_old_installations(&self, now: Timestamp) -> Result<(), PgError> {
        self.db
            .pg
            .single_statement("identity.delete_installations", || {
                sqlx::query("DELETE FROM installations WHERE sign_in_time < $1")
                    .bind(now - KNOWN_FOR)
            })
            .await?;
        Ok(())
    }
}
