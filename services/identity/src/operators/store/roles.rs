//! Reads and changes an operator's role.

use hexcab_pg::{PgError, invalid_row};
use hexcab_types::{OperatorId, OperatorRole, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

use super::OperatorStore;

/// The role as a column has it: none for an administrator.
pub fn stored_role(role: OperatorRole) -> Option<&'static str> {
    (role != OperatorRole::Administrator).then(|| role.as_str())
}

pub fn stored_or_administrator(role: Option<String>) -> Result<OperatorRole, PgError> {
    let Some(role) = role else {
        return Ok(OperatorRole::Administrator);
    };
    OperatorRole::parse(&role).ok_or_else(|| invalid_row("the role of an operator is unknown"))
}

/// Changes nothing for somebody who is not an operator.
pub(super) async fn set_role(
    connection: &mut PgConnection,
    operator: OperatorId,
    role: OperatorRole,
    now: Timestamp,
) -> Result<(), PgError> {
    let changed = sqlx::query(
        "UPDATE accounts a SET operator_role = $2 FROM operators o \
         WHERE o.account_id = a.account_id AND a.account_id = $1 AND a.operator_role IS DISTINCT FROM $2",
    )
    .bind(operator.uuid())
    .bind(stored_role(role))
    .execute(&mut *connection)
    .await?;
    sqlx::query("UPDATE operators SET role_assumed = false WHERE account_id = $1 AND role_assumed")
        .bind(operator.uuid())
        .execute(&mut *connection)
        .await?;
    if changed.rows_affected() > 0 && role != OperatorRole::Administrator {
        revoke_grants(connection, operator, now).await?;
    }
    Ok(())
}

/// Revokes the API keys and open links that an administrator has created. They have seen the
/// secrets, and could otherwise use them to keep their access.
pub(super) async fn revoke_grants(
    connection: &mut PgConnection,
    operator: OperatorId,
    now: Timestamp,
) -> Result<(), PgError> {
    sqlx::query("DELETE FROM operator_links WHERE invited_by = $1 AND session_id IS NULL")
        .bind(operator.uuid())
        .execute(&mut *connection)
        .await?;
    sqlx::query("UPDATE api_keys SET end_time = $2 WHERE created_by = $1 AND end_time IS NULL")
        .bind(operator.uuid())
        .bind(now)
        .execute(connection)
        .await?;
    Ok(())
}

impl OperatorStore {
    /// Gives this role to the administrators whom nobody has named, and returns them. If the host
    /// fleet has no other administrator, the first of them remains one.
    pub(crate) async fn replace_assumed_roles(
        &self,
        role: OperatorRole,
        now: Timestamp,
    ) -> Result<Vec<OperatorId>, PgError> {
        self.db
            .pg
            .idempotent("identity.replace_assumed_roles", |mut tx| async move {
                let administrators: Vec<(Uuid, bool)> = sqlx::query_as(
                    "SELECT account_id, role_assumed FROM operators o JOIN accounts USING (account_id) \
                     WHERE fleet IS NULL AND operator_role IS NULL ORDER BY role_assumed, o.create_time, account_id",
                )
                .fetch_all(&mut *tx)
                .await?;
                let assumed: Vec<OperatorId> = administrators
                    .into_iter()
                    .skip(1)
                    .filter(|(_, is_assumed)| *is_assumed)
                    .map(|(id, _)| id.into())
                    .collect();
                for operator in &assumed {
                    set_role(&mut tx, *operator, role, now).await?;
                }
                sqlx::query("UPDATE operators SET role_assumed = false WHERE role_assumed")
                    .execute(&mut *tx)
                    .await?;
                Ok(assumed)
            })
            .await
    }
}
