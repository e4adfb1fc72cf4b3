//! Reads what our rows say about the payments with which riders paid debts, and whether the ledger
//! agrees with them.

use hexcab_types::{DebtPaymentId, Timestamp};
use sqlx::types::Json;
use uuid::Uuid;

use super::{
    compare::{ExpectedState, OurPayment, OurRecords},
    finding::{Finding, Kind, Subject},
    our_records::{Books, Dispute, Refund},
    unlisted::{BATCH, ExpectedObject, earliest},
};
use crate::{database::StoreError, intents::domain::Purpose};

#[derive(Debug, sqlx::FromRow)]
struct Row {
    id: Uuid,
    payment: String,
    currency: String,
    amount_minor: i64,
    refunds: Json<Vec<Refund>>,
    disputes: Json<Vec<Dispute>>,
}

impl Books {
    pub(super) async fn debt_payment_records(
        &self,
        ids: Vec<Uuid>,
    ) -> Result<Vec<OurRecords>, StoreError> {
        let rows: Vec<Row> = sqlx::query_as(
            "SELECT s.id, s.payment, s.currency, s.amount_minor,
                    coalesce((SELECT jsonb_agg(jsonb_build_object('id', r.id, 'state', r.state, 'refund', r.processor_id,
                                                                  'payment', s.payment, 'amount', r.amount_minor))
                              FROM debt_refunds r WHERE r.debt_payment = s.id), '[]') AS refunds,
                    coalesce((SELECT jsonb_agg(jsonb_build_object('id', d.id, 'state', d.state, 'amount', d.amount_minor))
                              FROM debt_disputes d WHERE d.debt_payment = s.id), '[]') AS disputes
             FROM checkout_sessions s WHERE s.id = ANY($1) AND s.payment IS NOT NULL",
        )
        .bind(ids)
        .fetch_all(self.pool())
        .await?;
        rows.into_iter().map(OurRecords::try_from).collect()
    }

    /// Returns the payments of debts since `from`, ordered by their id at the processor.
    pub async fn expected_debt_payments(
        &self,
        from: Timestamp,
        after: &str,
    ) -> Result<Vec<ExpectedObject>, StoreError> {
        let rows: Vec<(String, Uuid)> = sqlx::query_as(
            "SELECT payment, id FROM checkout_sessions WHERE payment > $2 AND ended_at >= $1 ORDER BY payment LIMIT $3",
        )
        .bind(from)
        .bind(after)
        .bind(BATCH)
        .fetch_all(self.pool())
        .await?;
        let expected = rows.into_iter().map(|(payment, id)| ExpectedObject {
            id: payment.clone(),
            cursor: payment.clone(),
            compared: payment,
            purpose: Purpose::Debt(id.into()),
        });
        Ok(expected.collect())
    }

    /// Returns the payments of debts since `from`, and those in `others`, that do not agree with
    /// the ledger, or have a refund that was requested before `stuck_since` and has no answer.
    pub async fn wrong_debt_payments(
        &self,
        from: Timestamp,
        others: &[DebtPaymentId],
        stuck_since: Timestamp,
    ) -> Result<Vec<Finding>, StoreError> {
        let ids: Vec<Uuid> = sqlx::query_scalar(
            "SELECT id FROM checkout_sessions WHERE payment IS NOT NULL AND (ended_at >= $1 OR id = ANY($2))",
        )
        .bind(from)
        .bind(others.iter().map(|id| id.uuid()).collect::<Vec<_>>())
        .fetch_all(self.pool())
        .await?;
        let mut found = Vec::new();
        for (id, differences) in self.ledger_differs("debt_payment_story", ids).await? {
            found.push(finding(
                id,
                Kind::LedgerDiffers,
                "as its rows say",
                differences,
            ));
        }
        let stuck: Vec<Uuid> = sqlx::query_scalar(
            "SELECT DISTINCT debt_payment FROM debt_refunds WHERE state IN ('AWAITED', 'UNKNOWN') AND id < $1",
        )
        .bind(earliest(stuck_since))
        .fetch_all(self.pool())
        .await?;
        let unanswered = |id| finding(id, Kind::StuckUnknown, "refund", "nothing".to_owned());
        found.extend(stuck.into_iter().map(unanswered));
        Ok(found)
    }
}

impl TryFrom<Row> for OurRecords {
    type Error = StoreError;
    fn try_from(row: Row) -> Result<Self, StoreError> {
        let unreadable = |_| StoreError::Unreadable(format!("debt payment {}", row.id));
        let purpose = Purpose::Debt(row.id.into());
        // A refund without an answer may have moved money at the processor that our rows do not
        // have yet.
        let busy = row.refunds.0.iter().any(Refund::is_outstanding);
        let refunds = row.refunds.0.into_iter().map(|refund| refund.ours(purpose));
        let disputes = row.disputes.0.into_iter().map(Dispute::ours);
        Ok(Self {
            purpose,
            currency: row.currency.parse().map_err(unreadable)?,
            busy,
            payments: vec![OurPayment {
                id: Some(row.payment),
                // The processor creates the payment when the rider uses its page.
                key: String::new(),
                expected: ExpectedState::Taken(row.amount_minor),
            }],
            refunds: refunds.collect::<Result<_, _>>()?,
            disputes: disputes.collect::<Result<_, _>>()?,
        })
    }
}

fn finding(id: Uuid, kind: Kind, ours: &str, theirs: String) -> Finding {
    Finding {
        kind,
        subject: Subject::DebtPayment(id.into()),
        intent: None,
        ours: ours.to_owned(),
        theirs,
    }
}
