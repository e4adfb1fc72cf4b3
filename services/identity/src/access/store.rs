//! The recent changes of access. Triggers write them, by the database's clock.

use hexcab_pg::PgError;
use uuid::Uuid;

use super::domain::{AccessChange, RECENT};
use crate::database::Database;

pub(super) async fn recent_changes(db: &Database) -> Result<Vec<AccessChange>, PgError> {
    let rows: Vec<(String, Uuid)> = sqlx::query_as(
        "SELECT DISTINCT kind, id FROM access_changes WHERE change_time > now() - $1",
    )
    .bind(RECENT)
    .fetch_all(db.pg.pool())
    .await?;
    Ok(rows
        .iter()
        .filter_map(|(kind, id)| AccessChange::new(kind, *id))
        .collect())
}

pub(crate) async fn delete_old_changes(db: &Database) -> Result<(), PgError> {
    db.pg
        .single_statement("identity.delete_access_changes", || {
            sqlx::query("DELETE FROM access_changes WHERE change_time < now() - $1").bind(RECENT)
        })
        .await?;
    Ok(())
}
