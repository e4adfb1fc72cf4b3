//! The remembered columns of banks' CSV exports.

use hexcab_invoice::bank::csv::Layout;
use hexcab_types::{OperatorId, RequestKey};
use sqlx::types::Json;

use super::{InvoiceError, InvoiceStore, earlier_answer, store_answer};
use crate::database::StoreError;

/// A file is compared with this many layouts, the newest first.
const LAYOUTS_MAX: i64 = 100;

impl InvoiceStore {
    pub async fn bank_layouts(&self) -> Result<Vec<Layout>, StoreError> {
        let layouts: Vec<Json<Layout>> =
            sqlx::query_scalar("SELECT layout FROM bank_layouts ORDER BY saved_at DESC LIMIT $1")
                .bind(LAYOUTS_MAX)
                .fetch_all(self.db.pg.pool())
                .await?;
        Ok(layouts.into_iter().map(|layout| layout.0).collect())
    }

    /// Replaces the layout of files with the same header.
    ///
    /// # Errors
    /// If the database is not available.
    pub async fn save_bank_layout(
        &self,
        key: &RequestKey,
        layout: &Layout,
        operator: OperatorId,
    ) -> Result<(), InvoiceError> {
        let now = self.db.now();
        let answer = self.db.in_turn("payment.save_bank_layout", |mut tx| async move {
            if let Some(answer) = earlier_answer(&mut tx, key, now).await? {
                return Ok(answer);
            }
            sqlx::query(
                "INSERT INTO bank_layouts (header_key, layout, saved_at, saved_by) VALUES ($1, $2, $3, $4)
                 ON CONFLICT (header_key) DO UPDATE SET layout = $2, saved_at = $3, saved_by = $4",
            )
            .bind(layout.key())
            .bind(Json(layout))
            .bind(now)
            .bind(operator.uuid())
            .execute(&mut *tx)
            .await?;
            store_answer(&mut tx, key, Ok(key.id.uuid())).await
        });
        answer.await??;
        Ok(())
    }
}
