//! Finds what must be compared although the processor's lists do not contain it: payments, refunds
//! and disputes that we know, and steps and holds that make no progress. These are read-only
//! queries.

use std::time::Duration;

use hexcab_types::{IntentId, Timestamp};
use uuid::Uuid;

use super::{
    finding::{Finding, Kind, Subject},
    our_records::{Books, purpose},
};
use crate::{database::StoreError, intents::domain::Purpose};

pub(super) const BATCH: i64 = 500;

/// A payment, refund or dispute that must exist at the processor according to our records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExpectedObject {
    /// The id of the payment, refund or dispute at the processor.
    pub id: String,
    /// The id of the payment or dispute that must be compared.
    pub compared: String,
    pub purpose: Purpose,
    /// The next batch begins after this value, by which the query orders.
    pub cursor: String,
}

impl Books {
    /// Returns payments that were requested since `from` or are still open.
    ///
    /// They are ordered by our ids, which follow time, so that all batches together read each row
    /// once. Ordered by the processor's ids, each batch would read all payments since `from`.
    pub async fn expected_payments(
        &self,
        from: Timestamp,
        after: &str,
    ) -> Result<Vec<ExpectedObject>, StoreError> {
        let rows: Vec<(String, Uuid, Uuid)> = sqlx::query_as(
            "(SELECT processor_id, id AS intent, id FROM intents
              WHERE processor_id IS NOT NULL AND id > $2 AND id >= $1 ORDER BY id LIMIT $3)
             UNION ALL
             (SELECT processor_id, id AS intent, id FROM intents
              WHERE processor_id IS NOT NULL AND id > $2 AND id < $1 AND state IN ('HELD', 'UNKNOWN') ORDER BY id LIMIT $3)
             UNION ALL
             (SELECT processor_id, intent, id FROM extras
              WHERE processor_id IS NOT NULL AND id > $2 AND id >= $1 ORDER BY id LIMIT $3)
             ORDER BY id LIMIT $3",
        )
        .bind(earliest(from))
        .bind(after.parse::<Uuid>().unwrap_or_default())
        .bind(BATCH)
        .fetch_all(self.pool())
        .await?;
        let expected = rows
            .into_iter()
            .map(|(payment, intent, id)| ExpectedObject {
                id: payment.clone(),
                compared: payment,
                purpose: Purpose::Trip(intent.into()),
                cursor: id.to_string(),
            });
        Ok(expected.collect())
    }

    /// Returns refunds that were requested since `from` and succeeded, ordered by id.
    pub async fn expected_refunds(
        &self,
        from: Timestamp,
        after: &str,
    ) -> Result<Vec<ExpectedObject>, StoreError> {
        let sql = "SELECT r.processor_id AS id, coalesce(x.processor_id, i.processor_id), r.intent, false
             FROM refunds r JOIN intents i ON i.id = r.intent LEFT JOIN extras x ON x.id = r.rest
             WHERE r.processor_id > $2 AND r.id >= $1
             UNION ALL
             SELECT r.processor_id, s.payment, s.id, true FROM debt_refunds r JOIN checkout_sessions s ON s.id = r.debt_payment
             WHERE r.processor_id > $2 AND r.id >= $1
             ORDER BY id LIMIT $3";
        self.expected(sql, from, after).await
    }

    /// Returns open disputes, ordered by id.
    pub async fn expected_disputes(&self, after: &str) -> Result<Vec<ExpectedObject>, StoreError> {
        let sql = "SELECT id, id AS compared, intent, false FROM disputes WHERE id > $2 AND state = 'OPEN' AND $1::uuid IS NOT NULL
             UNION ALL
             SELECT id, id AS compared, debt_payment, true FROM debt_disputes WHERE id > $2 AND state = 'OPEN'
             ORDER BY id LIMIT $3";
        self.expected(sql, Timestamp::UNIX_EPOCH, after).await
    }

    async fn expected(
        &self,
        sql: &'static str,
        from: Timestamp,
        after: &str,
    ) -> Result<Vec<ExpectedObject>, StoreError> {
        let rows: Vec<(String, String, Uuid, bool)> = sqlx::query_as(sql)
            .bind(earliest(from))
            .bind(after)
            .bind(BATCH)
            .fetch_all(self.pool())
            .await?;
        let expected = rows
            .into_iter()
            .map(|(id, compared, owner, is_debt)| ExpectedObject {
                cursor: id.clone(),
                id,
                compared,
                purpose: purpose(owner, is_debt),
            });
        Ok(expected.collect())
    }

    /// Returns intents that were created since `from`, ordered by id.
    pub async fn intents(
        &self,
        from: Timestamp,
        after: Option<IntentId>,
    ) -> Result<Vec<IntentId>, StoreError> {
        let after = after.map_or_else(Uuid::nil, IntentId::uuid);
        let ids: Vec<Uuid> = sqlx::query_scalar(
            "SELECT id FROM intents WHERE id >= $1 AND id > $2 ORDER BY id LIMIT $3",
        )
        .bind(earliest(from))
        .bind(after)
        .bind(BATCH)
        .fetch_all(self.pool())
        .await?;
        Ok(ids.into_iter().map(IntentId::from).collect())
    }

    /// Returns steps that were started longer ago and have no result, and intents in an
    /// intermediate state without an outstanding step.
    pub async fn stuck_unknown(&self, longer_than: Duration) -> Result<Vec<Finding>, StoreError> {
        let rows: Vec<(Uuid, String, Option<String>)> = sqlx::query_as(
            "SELECT w.intent, w.step, w.last_error FROM work w
             WHERE w.finished_at IS NULL AND coalesce(w.begun_at, w.created_at) < now() - $1 * interval '1 second'
               AND NOT EXISTS (SELECT FROM work e
                               WHERE e.intent = w.intent AND e.ordinal < w.ordinal AND e.finished_at IS NULL)
             UNION ALL
             SELECT o.intent, o.what, 'nobody asks any more' FROM (
                 SELECT id AS intent, lower(state) AS what FROM intents WHERE state IN ('REQUIRES_HOLD', 'UNKNOWN')
                 UNION ALL SELECT intent, lower(kind) FROM extras WHERE state IN ('AWAITED', 'UNKNOWN')
                 UNION ALL SELECT intent, 'refund' FROM refunds WHERE state IN ('AWAITED', 'UNKNOWN')) AS o
             WHERE NOT EXISTS (SELECT FROM work w WHERE w.intent = o.intent AND w.finished_at IS NULL)",
        )
        .bind(longer_than.as_secs_f64())
        .fetch_all(self.pool())
        .await?;
        Ok(rows
            .into_iter()
            .map(|(intent, step, error)| Finding {
                kind: Kind::StuckUnknown,
                subject: Subject::Intent(intent.into()),
                intent: Some(intent.into()),
                // Without the number of attempts: an operator who accepts this mismatch accepts it
                // for all attempts.
                ours: step,
                theirs: error.unwrap_or_else(|| "nothing".to_owned()),
            })
            .collect())
    }

    /// Returns holds that were placed longer ago and have no outstanding step.
    pub async fn stuck_holds(&self, longer_than: Duration) -> Result<Vec<Finding>, StoreError> {
        let rows: Vec<(Uuid, i64, String)> = sqlx::query_as(
            "SELECT i.id, i.held_minor, i.currency FROM intents i JOIN work w ON w.intent = i.id AND w.step = 'hold'
             WHERE i.state = 'HELD' AND w.finished_at < now() - $1 * interval '1 second'
               AND NOT EXISTS (SELECT FROM work o WHERE o.intent = i.id AND o.finished_at IS NULL)",
        )
        .bind(longer_than.as_secs_f64())
        .fetch_all(self.pool())
        .await?;
        Ok(rows
            .into_iter()
            .map(|(intent, minor, currency)| Finding {
                kind: Kind::StuckHold,
                subject: Subject::Intent(intent.into()),
                intent: Some(intent.into()),
                ours: format!("held {minor} {currency}"),
                theirs: "nobody settles it".to_owned(),
            })
            .collect())
    }

    /// Returns the Unix time until which the next dispute must be answered.
    pub async fn first_deadline(&self) -> Result<Option<f64>, StoreError> {
        Ok(sqlx::query_scalar(
            "SELECT extract(epoch FROM least(
                 (SELECT min(respond_by) FROM disputes WHERE state = 'OPEN' AND respond_by IS NOT NULL),
                 (SELECT min(respond_by) FROM debt_disputes WHERE state = 'OPEN' AND respond_by IS NOT NULL)))::float8",
        )
        .fetch_one(self.pool())
        .await?)
    }

    /// Returns trips and debt payments with a dispute that an operator has to answer.
    pub async fn unanswered_disputes(&self) -> Result<Vec<Finding>, StoreError> {
        let rows: Vec<(Uuid, bool, String, String)> = sqlx::query_as(
            "SELECT d.intent, false, format('dispute %s of %s %s, answer until %s UTC', d.id, d.amount_minor, i.currency,
                                            to_char(d.respond_by AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI')), d.reason
             FROM disputes d JOIN intents i ON i.id = d.intent WHERE d.state = 'OPEN' AND d.respond_by IS NOT NULL
             UNION ALL
             SELECT d.debt_payment, true, format('dispute %s of %s %s, answer until %s UTC', d.id, d.amount_minor, s.currency,
                                                 to_char(d.respond_by AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI')), d.reason
             FROM debt_disputes d JOIN checkout_sessions s ON s.id = d.debt_payment WHERE d.state = 'OPEN' AND d.respond_by IS NOT NULL",
        )
        .fetch_all(self.pool())
        .await?;
        let findings = rows.into_iter().map(|(id, is_debt, dispute, reason)| {
            task(
                Kind::ChargebackUnanswered,
                purpose(id, is_debt),
                dispute,
                reason,
            )
        });
        Ok(findings.collect())
    }

    /// Returns trips and debt payments with a refund that the rider's bank has returned, unless the
    /// operator has refunded them again.
    pub async fn returned_refunds(&self) -> Result<Vec<Finding>, StoreError> {
        let rows: Vec<(Uuid, bool, String, String)> = sqlx::query_as(
            "SELECT r.intent, false, string_agg(format('refund %s of %s %s', r.id, r.amount_minor, i.currency), '; ' ORDER BY r.id),
                    string_agg(DISTINCT r.code, '; ')
             FROM refunds r JOIN intents i ON i.id = r.intent
             WHERE r.returned_at IS NOT NULL
               AND NOT EXISTS (SELECT FROM refunds n WHERE n.intent = r.intent AND n.created_at >= r.returned_at
                                                       AND (n.state <> 'REFUSED' OR n.returned_at IS NOT NULL))
             GROUP BY r.intent
             UNION ALL
             SELECT r.debt_payment, true, string_agg(format('refund %s of %s %s', r.id, r.amount_minor, s.currency), '; ' ORDER BY r.id),
                    string_agg(DISTINCT r.code, '; ')
             FROM debt_refunds r JOIN checkout_sessions s ON s.id = r.debt_payment
             WHERE r.returned_at IS NOT NULL
               AND NOT EXISTS (SELECT FROM debt_refunds n WHERE n.debt_payment = r.debt_payment AND n.created_at >= r.returned_at
                                                            AND (n.state <> 'REFUSED' OR n.returned_at IS NOT NULL))
             GROUP BY r.debt_payment",
        )
        .fetch_all(self.pool())
        .await?;
        Ok(rows
            .into_iter()
            .map(|(id, is_debt, refunds, code)| {
                let theirs = format!("returned by the rider's bank: {code}");
                task(Kind::RefundReturned, purpose(id, is_debt), refunds, theirs)
            })
            .collect())
    }
}

/// Something about a payment that an operator has to do.
fn task(kind: Kind, purpose: Purpose, ours: String, theirs: String) -> Finding {
    Finding {
        kind,
        subject: match purpose {
            Purpose::Trip(intent) => Subject::Intent(intent),
            Purpose::Debt(payment) => Subject::DebtPayment(payment),
        },
        intent: purpose.intent(),
        ours,
        theirs,
    }
}

/// The smallest UUIDv7 that could have been created at this time. Our ids are UUIDv7, which are
/// ordered by real time.
pub(super) fn earliest(from: Timestamp) -> Uuid {
    let millis = u128::try_from(from.timestamp_millis()).unwrap_or_default();
    Uuid::from_u128(millis << 80)
}

#[cfg(test)]
mod tests {
    use hexcab_chassis::Clock;

    use super::*;

    #[test]
    fn a_new_id_is_not_smaller_than_the_smallest_id_of_its_time() {
        let now = Clock::system().now();
        assert!(Uuid::now_v7() >= earliest(now));
        assert!(Uuid::now_v7() < earliest(now + Duration::from_secs(60)));
    }
}
