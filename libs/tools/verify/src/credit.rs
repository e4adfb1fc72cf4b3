//! Checks that no ride on account was ordered past its customer's credit limit or its voucher's
//! limits.
//!
//! Limits change, and waiting, tolls and operators can raise a fare past them. So each order is
//! compared with the limits that its reservation has recorded, and with the least that the rides
//! can have counted at that time. Rides without recorded limits count, but are not checked.

use anyhow::Context as _;
use sqlx::PgConnection;

use super::{CheckResult, SqlCheck};

/// Runs the checks on the database `payment`, unless its tables record no limits.
pub async fn run(payment: &mut PgConnection) -> anyhow::Result<Vec<CheckResult>> {
    let has_limits: bool = sqlx::query_scalar(
        "SELECT EXISTS (SELECT FROM pg_attribute WHERE attrelid = to_regclass('credit_reservations') AND attname = 'approved_at')",
    )
    .fetch_one(&mut *payment)
    .await
    .context("cannot look for the limits of credit reservations")?;
    let mut results = Vec::new();
    if has_limits {
        for check in CHECKS {
            results.push(check.run(payment).await?);
        }
    }
    Ok(results)
}

/// Defines `orders`, the rides with their limits and the time from which they count, and `amounts`,
/// what each ride adds at which time.
///
/// A reservation belongs to the first ride with its quote. A ride that has got past the check, with
/// a used quote or without a reservation, counts from its first event, and has the limits that were
/// last recorded. The part of a charge above the lowest price counts from a minute after it was
/// stored, because the transaction of an order may not have seen it before.
macro_rules! with_orders {
    () => {
        "WITH orders AS (
             SELECT r.trip, r.customer, r.voucher, r.currency, r.charge_minor,
                    least(r.lowest_minor, r.estimate_minor, r.charge_minor) AS least_minor,
                    r.ended_at IS NULL OR r.ended_as = 'DRIVEN' OR r.charge_minor > 0 AS is_use,
                    coalesce(CASE WHEN row_number() OVER (PARTITION BY r.first_quote ORDER BY r.known_at) = 1 THEN own.approved_at END,
                             r.known_at, '-infinity') AS ordered_at,
                    coalesce(r.charged_at, r.known_at, '-infinity') + interval '1 minute' AS charged_at,
                    coalesce(own.credit_limit_minor, latest.credit_limit_minor) AS credit_limit_minor,
                    coalesce(own.max_uses, latest.max_uses) AS max_uses,
                    coalesce(own.budget_minor, latest.budget_minor) AS budget_minor
             FROM account_rides r
             LEFT JOIN credit_reservations own
                 ON own.quote = r.first_quote AND own.voucher IS NOT DISTINCT FROM r.voucher AND NOT own.is_change
             LEFT JOIN LATERAL (
                 SELECT * FROM credit_reservations c
                 WHERE own.quote IS NULL AND r.first_quote IS NOT NULL
                   AND c.customer = r.customer AND c.voucher IS NOT DISTINCT FROM r.voucher AND c.approved_at <= r.known_at
                 ORDER BY c.approved_at DESC LIMIT 1) AS latest ON true),
         amounts AS (
             SELECT trip, customer, voucher, currency, ordered_at AS since, least_minor AS minor, credit_limit_minor, budget_minor FROM orders
             UNION ALL
             SELECT trip, customer, voucher, currency, charged_at, charge_minor - least_minor, NULL, NULL FROM orders
             WHERE charge_minor > least_minor) "
    };
}

const CHECKS: &[SqlCheck] = &[
    SqlCheck {
        name: "credit limits",
        rule: "no ride on account was ordered past the credit limit that its customer had at that time",
        count_sql: "SELECT count(*) FROM account_rides JOIN credit_reservations ON quote = first_quote WHERE credit_limit_minor IS NOT NULL",
        // Later payments and credit notes are subtracted, too, because the ledger has city time.
        violations_sql: concat!(with_orders!(), "SELECT trip::text AS id,
                     format('customer %s owed at least %s %s with this order, but had a limit of %s', customer, total - paid, currency, credit_limit_minor) AS detail
              FROM (SELECT *, sum(minor) OVER (PARTITION BY customer, currency ORDER BY since) AS total FROM amounts) AS a
              CROSS JOIN LATERAL (SELECT coalesce(sum(b.credits_posted), 0) AS paid FROM ledger.balances b
                                  WHERE b.account = 'customers/' || a.customer AND b.currency = a.currency) AS credits
              WHERE total > credit_limit_minor AND total - paid > credit_limit_minor"),
    },
    SqlCheck {
        name: "voucher uses",
        rule: "no ride was ordered past the number of uses that its voucher had at that time",
        count_sql: "SELECT count(*) FROM account_rides JOIN credit_reservations ON quote = first_quote WHERE max_uses IS NOT NULL",
        violations_sql: concat!(with_orders!(), "SELECT trip::text AS id, format('is use %s of voucher %s, which allowed %s', uses, voucher, max_uses) AS detail
              FROM (SELECT *, count(*) OVER (PARTITION BY voucher, currency ORDER BY ordered_at) AS uses
                    FROM orders WHERE voucher IS NOT NULL AND is_use) AS used
              WHERE uses > max_uses"),
    },
    SqlCheck {
        name: "voucher budgets",
        rule: "no ride was ordered past the budget that its voucher had at that time",
        count_sql: "SELECT count(*) FROM account_rides JOIN credit_reservations ON quote = first_quote WHERE budget_minor IS NOT NULL",
        violations_sql: concat!(with_orders!(), "SELECT trip::text AS id,
                     format('voucher %s paid at least %s %s with this order, but had a budget of %s', voucher, total, currency, budget_minor) AS detail
              FROM (SELECT *, sum(minor) OVER (PARTITION BY voucher, currency ORDER BY since) AS total
                    FROM amounts WHERE voucher IS NOT NULL) AS used
              WHERE total > budget_minor"),
    },
];
