//! What webhooks about payments cause: outstanding steps are due immediately, and known results are
//! skipped.

use hexcab_types::IntentId;

use super::ProcessorReports;
use crate::{database::StoreError, intents::domain::ProcessorId};

/// Selects whether an event of the type `$2` about the payment `$1` says only what is stored already.
/// There is no row for an unknown payment.
pub(crate) const IS_RECORDED: &str = "SELECT CASE $2 WHEN 'payment_intent.amount_capturable_updated' THEN true
                            WHEN 'payment_intent.succeeded' THEN state IN ('CAPTURED', 'PARTLY_REFUNDED', 'REFUNDED')
                            WHEN 'payment_intent.canceled' THEN state = 'VOIDED'
                            ELSE false END
                    AND NOT EXISTS (SELECT FROM work WHERE intent = intents.id AND attempts > 0 AND finished_at IS NULL)
             FROM intents WHERE processor_id = $1
             UNION ALL
             SELECT $2 = 'payment_intent.succeeded' FROM extras WHERE processor_id = $1 LIMIT 1";

impl ProcessorReports {
    /// Whether an event of this type about a payment says only what is stored already. Most events
    /// of a processor do, because its answer arrives first.
    pub async fn is_recorded(&self, payment: &ProcessorId, kind: &str) -> Result<bool, StoreError> {
        let is_recorded: Option<bool> = sqlx::query_scalar(IS_RECORDED)
            .bind(&payment.0)
            .bind(kind)
            .fetch_optional(self.db.pg.pool())
            .await?;
        Ok(is_recorded.unwrap_or_default())
    }

    /// Makes the outstanding steps of an intent due now, except those that a worker has leased.
    /// Returns whether there were any.
    pub async fn make_due(&self, intent: IntentId) -> Result<bool, StoreError> {
        let due = sqlx::query(
            "UPDATE work SET due_at = now() WHERE intent = $1 AND finished_at IS NULL AND due_at > now()
               AND (lease_until IS NULL OR lease_until < now())",
        )
        .bind(intent.uuid())
        .execute(self.db.pg.pool())
        .await?;
        Ok(due.rows_affected() > 0)
    }
}
