//! Posts a transfer that an owner enters. It refers to itself, because nothing else explains it.

use hexcab_ledger::{Account, Movement};
use uuid::Uuid;

use super::BookStore;
use crate::database::StoreError;

impl BookStore {
    /// Whether anything was ever entered for this account.
    pub(crate) async fn has_account(&self, account: &Account) -> Result<bool, StoreError> {
        let query =
            sqlx::query_scalar("SELECT EXISTS (SELECT FROM ledger.balances WHERE account = $1)");
        Ok(query
            .bind(account.to_string())
            .fetch_one(self.db.pg.pool())
            .await?)
    }

    /// Returns false if the id belongs to another transfer.
    pub(crate) async fn post(
        &self,
        id: Uuid,
        code: &str,
        movement: &Movement,
    ) -> Result<bool, StoreError> {
        let now = self.db.now();
        let posted = self.db.in_turn("payment.post_transfer", |mut tx| async move {
            let is_same = sqlx::query_scalar(
                "WITH known AS (
                     SELECT (debit, credit, currency, amount_minor, code) IS NOT DISTINCT FROM ($2, $3, $4, $5, $6) AS is_same
                     FROM ledger.transfers WHERE id = $1
                 ), added AS (
                     INSERT INTO ledger.transfers (id, kind, debit, credit, currency, amount_minor, code, reference, at, group_id, group_line, group_size)
                     SELECT $1, 'posted', $2, $3, $4, $5, $6, $1, $7, $1, 1, 1 WHERE NOT EXISTS (TABLE known))
                 SELECT coalesce((TABLE known), true)",
            )
            .bind(id)
            .bind(movement.debit.to_string())
            .bind(movement.credit.to_string())
            .bind(movement.amount.currency.code())
            .bind(movement.amount.minor)
            .bind(code)
            .bind(now)
            .fetch_one(&mut *tx)
            .await?;
            Ok(is_same)
        });
        posted.await
    }
}
