//! Checks the receipts and credit notes of payment: their numbers have no gaps, and none is
//! missing.
//!
//! Trips that were settled before the city had receipts have none (`gets_receipt`).

use anyhow::Context as _;
use hexcab_types::Timestamp;
use sqlx::PgConnection;

use super::{CheckResult, SqlCheck};

/// Runs the checks on the database `payment`. Receipts of what was settled after `by` (real time)
/// may still be missing.
pub async fn run(payment: &mut PgConnection, by: Timestamp) -> anyhow::Result<Vec<CheckResult>> {
    sqlx::query("SELECT set_config('hexcab.settled_by', $1, false)")
        .bind(by.to_rfc3339())
        .execute(&mut *payment)
        .await
        .context("cannot prepare the checks of receipts")?;
    let mut results = Vec::new();
    for check in CHECKS {
        results.push(check.run(payment).await?);
    }
    Ok(results)
}

const CHECKS: &[SqlCheck] = &[
    SqlCheck {
        name: "receipt numbers",
        rule: "the numbers of receipts and credit notes begin with 1 and have no gaps, for each company and year",
        count_sql: "SELECT count(*) FROM receipts WHERE number IS NOT NULL",
        violations_sql: "SELECT format('%s-%s', prefix, year) AS id,
                     format('counts to %s, but has %s numbers from %s to %s', coalesce(last, 0), coalesce(numbers, 0), lowest, highest) AS detail
              FROM receipt_series
              FULL JOIN (SELECT prefix, year, count(DISTINCT number) AS numbers, min(number) AS lowest, max(number) AS highest
                         FROM receipts WHERE number IS NOT NULL GROUP BY prefix, year) AS issued USING (prefix, year)
              WHERE (last, last, last) IS DISTINCT FROM (numbers, highest, numbers + lowest - 1)",
    },
    SqlCheck {
        name: "receipts",
        rule: "every settled charge has one receipt and every refund of a trip one credit note, with the same amount; a debit note reverses it if the bank returned the refund",
        count_sql: "SELECT count(*) FROM receipts",
        violations_sql: "WITH due (intent, refund, is_debit_note, amount_minor) AS (
                  SELECT i.id, NULL::uuid, false, i.charge_minor FROM intents i WHERE i.gets_receipt AND charge_is_settled(i)
                  UNION ALL
                  SELECT i.id, f.id, false, -f.amount_minor FROM refunds f JOIN intents i ON i.id = f.intent
                  WHERE i.gets_receipt AND (f.state = 'DONE' OR f.returned_at IS NOT NULL)
                  UNION ALL
                  SELECT i.id, f.id, true, f.amount_minor FROM refunds f JOIN intents i ON i.id = f.intent
                  WHERE i.gets_receipt AND f.returned_at IS NOT NULL)
              SELECT coalesce(d.intent, r.intent)::text AS id,
                     format('%s %s: expected %s, found %s', CASE WHEN coalesce(d.refund, r.refund) IS NULL THEN 'receipt'
                                                              WHEN coalesce(d.is_debit_note, r.is_debit_note) THEN 'debit note' ELSE 'credit note' END,
                            r.id, coalesce(d.amount_minor::text, 'none'),
                            coalesce(r.document #>> '{total,minor}', 'none that was issued: ' || r.last_error, 'none that was issued')) AS detail
              FROM due d FULL JOIN (SELECT * FROM receipts WHERE refund IS NULL OR refund IN (SELECT id FROM refunds)) r
                  ON r.intent = d.intent AND r.refund IS NOT DISTINCT FROM d.refund
                                            AND r.is_debit_note = d.is_debit_note
              WHERE d.amount_minor IS DISTINCT FROM (r.document #>> '{total,minor}')::bigint
                AND (r.id IS NULL OR r.issued_at IS NOT NULL OR r.settled_at <= current_setting('hexcab.settled_by')::timestamptz)",
    },
];
