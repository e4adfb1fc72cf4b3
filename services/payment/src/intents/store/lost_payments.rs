//! Brings money into the ledger that the processor took between a backup and its restore.

use hexcab_ledger::{Account, Action, Movement, Transfer, TransferId, TransferPurpose};
use hexcab_types::{IntentId, Money, Timestamp};
use uuid::Uuid;

use super::{IntentStore, ProcessorReports};
use crate::{
    database::{StoreError, submit},
    intents::domain::ProcessorId,
};

/// In real time.
#[derive(sqlx::FromRow)]
pub(crate) struct Restore {
    pub backup_time: Timestamp,
    pub restore_time: Timestamp,
}

impl IntentStore {
    pub(crate) fn reports(&self) -> ProcessorReports {
        ProcessorReports::new(self.db.clone())
    }

    /// Their ids at the processor.
    pub(crate) async fn recorded_refunds(
        &self,
        intent: IntentId,
    ) -> Result<Vec<String>, StoreError> {
        let query = sqlx::query_scalar(
            "SELECT processor_id FROM refunds WHERE intent = $1 AND processor_id IS NOT NULL",
        );
        Ok(query
            .bind(intent.uuid())
            .fetch_all(self.db.pg.pool())
            .await?)
    }
}

impl ProcessorReports {
    /// Those of the last 90 days.
    pub(crate) async fn recent_restores(&self) -> Result<Vec<Restore>, StoreError> {
        let query = sqlx::query_as(
            "SELECT backup_time, restore_time FROM restores WHERE restore_time > now() - interval '90 days'",
        );
        Ok(query.fetch_all(self.db.pg.pool()).await?)
    }

    /// Afterwards, the ledger has `total` of this payment beyond what its intent has, if any.
    pub(crate) async fn set_adopted(
        &self,
        payment: &ProcessorId,
        total: Money,
    ) -> Result<(), StoreError> {
        let now = self.db.now();
        let id = TransferId::derive(Uuid::now_v7(), "adopted");
        let posted = self.db.in_turn("payment.adopt_payment", |mut tx| async move {
            let minor: i64 = sqlx::query_scalar(
                "INSERT INTO adopted_payments (payment, transfer, amount_minor)
                 SELECT $1, $2, $3 - minor
                 FROM (SELECT coalesce(sum(amount_minor), 0)::bigint AS minor FROM adopted_payments WHERE payment = $1) before
                 RETURNING amount_minor",
            )
            .bind(&payment.0)
            .bind(id.uuid())
            .bind(total.minor)
            .fetch_one(&mut *tx)
            .await?;
            if minor != 0 {
                submit(&mut tx, &[adjustment(id, Money { minor, ..total }, now)]).await?;
            }
            Ok(())
        });
        posted.await
    }
}

/// The processor knows neither driver nor tax, so all of it is revenue until the owner divides it.
fn adjustment(id: TransferId, amount: Money, at: Timestamp) -> Transfer {
    let mut movement = Movement {
        debit: Account::Processor,
        credit: Account::Revenue,
        amount: Money::new(amount.minor.saturating_abs(), amount.currency),
    };
    if amount.minor < 0 {
        std::mem::swap(&mut movement.debit, &mut movement.credit);
    }
    Transfer {
        id,
        action: Action::Post(movement),
        code: TransferPurpose::Adjustment,
        reference: id.uuid(),
        at,
    }
}
