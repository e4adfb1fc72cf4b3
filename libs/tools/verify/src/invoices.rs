//! Checks the rides on account and their invoices: each charge is on exactly one invoice, the
//! numbers have no gaps, and the ledger has what the documents say.
//!
//! Invariant: the amounts of rides are read from the stored documents, because customers get those.

use std::collections::HashMap;

use anyhow::Context as _;
use hexcab_types::Timestamp;
use sqlx::PgConnection;
use uuid::Uuid;

use super::{CheckResult, Databases, Finding, SqlCheck};

/// Runs the checks. `now` is the time of the city's clock.
pub async fn run(databases: &mut Databases, now: Timestamp) -> anyhow::Result<Vec<CheckResult>> {
    let mut results = vec![
        customers_of_trips(databases).await?,
        rides_are_invoiced(&mut databases.payment, now).await?,
    ];
    for check in CHECKS {
        results.push(check.run(&mut databases.payment).await?);
    }
    Ok(results)
}

/// Compares who pays each trip according to trip and according to payment.
async fn customers_of_trips(databases: &mut Databases) -> anyhow::Result<CheckResult> {
    const OF_TRIP: &str =
        "SELECT id, billing ->> 'customer' FROM trips WHERE payment_method = 'ACCOUNT'";
    const OF_PAYMENT: &str =
        "SELECT trip, customer::text FROM account_rides WHERE moved_at IS NULL";
    let mut billed = customers(&mut databases.payment, OF_PAYMENT).await?;
    let ordered = customers(&mut databases.trip, OF_TRIP).await?;
    let mut findings = Vec::new();
    let mut report = |trip: &Uuid, ordered: Option<&String>, billed: Option<&String>| {
        let name = |customer: Option<&String>| customer.map_or("nobody", String::as_str).to_owned();
        findings.push(Finding {
            id: trip.to_string(),
            detail: format!(
                "was ordered for {}, but payment bills {}",
                name(ordered),
                name(billed)
            ),
        });
    };
    for (trip, customer) in &ordered {
        let payer = billed.remove(trip).flatten();
        if payer.is_none() || payer != *customer {
            report(trip, customer.as_ref(), payer.as_ref());
        }
    }
    for (trip, payer) in &billed {
        report(trip, None, payer.as_ref());
    }
    Ok(CheckResult::tracked(
        "account trips",
        "payment bills every trip on account to the customer for whom it was ordered, and no other trip",
        ordered.len(),
        findings,
    ))
}

async fn customers(
    database: &mut PgConnection,
    sql: &'static str,
) -> anyhow::Result<HashMap<Uuid, Option<String>>> {
    let rows: Vec<(Uuid, Option<String>)> = sqlx::query_as(sql)
        .fetch_all(database)
        .await
        .context("cannot read the customers of trips")?;
    Ok(rows.into_iter().collect())
}

/// A ride waits for the end of its customer's period, and the longest period is a month.
async fn rides_are_invoiced(
    payment: &mut PgConnection,
    now: Timestamp,
) -> anyhow::Result<CheckResult> {
    const CHECK: SqlCheck = SqlCheck {
        name: "invoices due",
        rule: "every charge on account is on an invoice 32 days after its trip has ended",
        count_sql: "SELECT count(*) FROM account_rides WHERE charge_minor > 0",
        violations_sql: "SELECT trip::text AS id, format('ended at %s, but is on no invoice of customer %s', ended_at, customer) AS detail
              FROM account_rides
              WHERE invoice IS NULL AND charge_minor > 0
                AND ended_at < current_setting('hexcab.city_time')::timestamptz - interval '32 days'",
    };
    sqlx::query("SELECT set_config('hexcab.city_time', $1, false)")
        .bind(now.to_rfc3339())
        .execute(&mut *payment)
        .await
        .context("cannot prepare the checks of invoices")?;
    CHECK.run(payment).await
}

/// What each invoice and credit note says about each trip: `invoice`, `trip` and `minor`.
macro_rules! documented_rides {
    () => {
        "(SELECT i.id AS invoice, i.corrects, i.replaces, (line #>> '{item,ride,trip}')::uuid AS trip,
                 sum((line #>> '{item,gross_minor}')::bigint) AS minor
          FROM invoices i CROSS JOIN jsonb_array_elements(i.document -> 'lines') AS line GROUP BY 1, 2, 3, 4)"
    };
}

/// Checks of the database `payment`.
const CHECKS: &[SqlCheck] = &[
    SqlCheck {
        name: "account rides",
        rule: "a ride on account has the charge, the tax and the extras of its intent",
        count_sql: "SELECT count(*) FROM account_rides",
        violations_sql: "SELECT trip::text AS id,
                     format('the ride charges %s %s with a tax of %s, but its intent charges %s %s with %s',
                            r.charge_minor, r.currency, r.tax_minor, i.charge_minor, i.currency, i.tax_minor) AS detail
              FROM (SELECT * FROM account_rides WHERE charge_minor > 0) r
              FULL JOIN (SELECT * FROM intents WHERE state = 'BILLED'
                         UNION ALL
                         SELECT intents.* FROM intents JOIN account_rides a USING (trip) WHERE a.moved_at IS NOT NULL AND intents.charge_minor > 0) i USING (trip)
              WHERE (r.currency, r.charge_minor, r.tax_minor, r.extras_minor)
                    IS DISTINCT FROM (i.currency, i.charge_minor, i.tax_minor, i.extras_minor)
                AND (to_jsonb(i) @> '{\"is_corrected\": true}') IS NOT TRUE",
    },
    SqlCheck {
        name: "invoiced rides",
        rule: "an invoiced ride is on exactly one invoice besides replacements, which is its customer's and has its charge",
        count_sql: "SELECT count(*) FROM account_rides WHERE invoice IS NOT NULL",
        violations_sql: concat!("SELECT coalesce(trip, invoice)::text AS id,
                     format('invoice %s charges %s for it, but should charge %s', invoice, coalesce(d.minor, 0), coalesce(r.charge_minor, 0)) AS detail
              FROM (SELECT * FROM ", documented_rides!(), " AS documented WHERE corrects IS NULL AND replaces IS NULL) d
              FULL JOIN (SELECT * FROM account_rides WHERE invoice IS NOT NULL) r USING (invoice, trip)
              WHERE d.minor IS DISTINCT FROM r.charge_minor
              UNION ALL
              SELECT r.trip::text, format('belongs to customer %s in %s, but invoice %s is for %s in %s', r.customer, r.currency, i.id, i.customer, i.currency)
              FROM account_rides r JOIN invoices i ON i.id = r.invoice WHERE (r.customer, r.currency) <> (i.customer, i.currency)"),
    },
    SqlCheck {
        name: "credit notes",
        rule: "a credit note is about rides of its invoice, and all credit for a ride is at most its charge",
        count_sql: "SELECT count(*) FROM invoices WHERE corrects IS NOT NULL",
        violations_sql: concat!("SELECT invoice::text AS id,
                     format('shows %s for trip %s, but %s is recorded', coalesce(d.minor, 0), trip, coalesce(c.amount_minor, 0)) AS detail
              FROM (SELECT * FROM ", documented_rides!(), " AS documented WHERE corrects IS NOT NULL) d
              FULL JOIN (SELECT credit_note AS invoice, trip, amount_minor FROM credited_rides) c USING (invoice, trip)
              WHERE d.minor IS DISTINCT FROM c.amount_minor
              UNION ALL
              SELECT c.trip::text, format('has credit of %s on invoice %s, which charges %s for it', sum(c.amount_minor), n.corrects, coalesce(r.charge_minor, 0))
              FROM credited_rides c JOIN invoices n ON n.id = c.credit_note
              LEFT JOIN (SELECT invoice, trip, customer, charge_minor FROM account_rides
                         UNION ALL
                         SELECT d.invoice, d.trip, i.customer, d.minor FROM ", documented_rides!(), " d JOIN invoices i ON i.id = d.invoice
                         WHERE d.replaces IS NOT NULL) r ON r.trip = c.trip AND r.invoice = n.corrects AND r.customer = n.customer
              GROUP BY c.trip, n.corrects, r.charge_minor HAVING sum(c.amount_minor) > coalesce(r.charge_minor, 0)"),
    },
    SqlCheck {
        name: "replacements",
        rule: "a replaced invoice is credited in full, and its replacement bills the same customer at most the same for each ride",
        count_sql: "SELECT count(*) FROM invoices WHERE replaces IS NOT NULL",
        violations_sql: concat!("WITH documented AS ", documented_rides!(), "
              SELECT d.invoice::text AS id, format('charges %s for trip %s, but the replaced invoice charges %s', d.minor, d.trip, coalesce(was.minor, 0)) AS detail
              FROM documented d LEFT JOIN documented was ON was.invoice = d.replaces AND was.trip = d.trip
              WHERE d.replaces IS NOT NULL AND d.minor > coalesce(was.minor, 0)
              UNION ALL
              SELECT i.id::text, format('replaces invoice %s, which has a total of %s and credit of %s', was.id, was.total_minor, credited)
              FROM invoices i JOIN invoices was ON was.id = i.replaces
              CROSS JOIN LATERAL (SELECT coalesce(sum(total_minor), 0) AS credited FROM invoices WHERE corrects = was.id) AS notes
              WHERE credited <> was.total_minor
              UNION ALL
              SELECT i.id::text, format('is for %s in %s, but replaces an invoice for %s in %s', i.customer, i.currency, was.customer, was.currency)
              FROM invoices i JOIN invoices was ON was.id = i.replaces WHERE (i.customer, i.currency) <> (was.customer, was.currency)"),
    },
    SqlCheck {
        name: "invoice numbers",
        rule: "the numbers of invoices and their credit notes begin with 1 and have no gaps, for each company and year",
        count_sql: "SELECT count(*) FROM invoices",
        violations_sql: "SELECT format('%s-%s', prefix, year) AS id,
                     format('counts to %s, but has %s numbers from %s to %s', coalesce(last, 0), coalesce(numbers, 0), lowest, highest) AS detail
              FROM invoice_series
              FULL JOIN (SELECT prefix, year, count(DISTINCT number) AS numbers, min(number) AS lowest, max(number) AS highest
                         FROM invoices GROUP BY prefix, year) AS issued USING (prefix, year)
              WHERE (last, last, last) IS DISTINCT FROM (numbers, highest, numbers + lowest - 1)",
    },
    SqlCheck {
        name: "invoice totals",
        rule: "the total and the tax of an invoice or credit note are those of its lines, and its document shows them for each rate",
        count_sql: "SELECT count(*) FROM invoices",
        violations_sql: "SELECT id::text AS id,
                     format('has a total of %s with a tax of %s; its lines have %s with %s, and its document shows %s with %s',
                            total_minor, tax_minor, gross, gross - net, document -> 'gross_minor', document -> 'tax_minor') AS detail
              FROM invoices CROSS JOIN LATERAL (
                  SELECT sum((line #>> '{item,gross_minor}')::bigint) AS gross, sum((line ->> 'net_minor')::bigint) AS net
                  FROM jsonb_array_elements(document -> 'lines') AS line) AS lines
              WHERE (total_minor, tax_minor, total_minor, tax_minor)
                    IS DISTINCT FROM (gross, gross - net, (document ->> 'gross_minor')::bigint, (document ->> 'tax_minor')::bigint)
              UNION ALL
              SELECT id::text, format('shows %s with a tax of %s for the rate %s, but its lines have %s with %s', gross_minor, shown.tax_minor, rate, gross, gross - net)
              FROM (SELECT id, part.* FROM invoices
                    CROSS JOIN jsonb_to_recordset(document -> 'rates') AS part (rate integer, gross_minor bigint, tax_minor bigint)) AS shown
              FULL JOIN (SELECT id, (line #>> '{item,tax_rate}')::integer AS rate,
                                sum((line #>> '{item,gross_minor}')::bigint) AS gross, sum((line ->> 'net_minor')::bigint) AS net
                         FROM invoices CROSS JOIN jsonb_array_elements(document -> 'lines') AS line GROUP BY 1, 2) AS lines USING (id, rate)
              WHERE (gross_minor, shown.tax_minor) IS DISTINCT FROM (gross, gross - net)",
    },
    SqlCheck {
        name: "invoices open",
        rule: "the open amount of an invoice is its total less credit notes and payments, and no bank transfer, card or chargeback moves more than its amount",
        count_sql: "SELECT count(*) FROM invoice_balances",
        violations_sql: "SELECT id::text AS id, format('%s is open, but its balance says %s', expected, b.open_minor) AS detail
              FROM (SELECT id, total_minor - (SELECT coalesce(sum(total_minor), 0) FROM invoices WHERE corrects = i.id)
                                           - (SELECT coalesce(sum(amount_minor), 0) FROM invoice_payments WHERE invoice = i.id) AS expected
                    FROM invoices i WHERE corrects IS NULL) AS computed
              LEFT JOIN invoice_balances b ON b.invoice = id WHERE b.open_minor IS DISTINCT FROM expected
              UNION ALL
              SELECT e.id::text, format('a transfer of %s pays %s, and %s of it is unassigned', e.amount_minor, coalesce(sum(p.amount_minor), 0), e.unassigned_minor)
              FROM bank_entries e LEFT JOIN invoice_payments p ON p.bank_entry = e.id
              GROUP BY e.id HAVING coalesce(sum(p.amount_minor), 0) + e.unassigned_minor <> e.amount_minor
              UNION ALL
              SELECT id::text, format('a card has paid %s, but %s is recorded for its invoice', coalesce(s.amount_minor, 0), coalesce(p.amount_minor, 0))
              FROM (SELECT * FROM checkout_sessions WHERE invoice IS NOT NULL AND payment IS NOT NULL) s
              FULL JOIN (SELECT * FROM invoice_payments WHERE method = 'card' AND dispute IS NULL) p USING (id, invoice)
              WHERE s.amount_minor IS DISTINCT FROM p.amount_minor
              UNION ALL
              SELECT p.dispute, format('a chargeback has taken back %s, but %s is lost', -sum(p.amount_minor), coalesce(d.amount_minor, 0))
              FROM invoice_payments p LEFT JOIN debt_disputes d ON d.id = p.dispute AND d.state = 'LOST' WHERE p.dispute IS NOT NULL
              GROUP BY p.dispute, d.amount_minor HAVING -sum(p.amount_minor) NOT BETWEEN 0 AND coalesce(d.amount_minor, 0)",
    },
    SqlCheck {
        name: "invoice stories",
        rule: "every account received the amount that follows from an invoice's rounding of tax, a credit note, a replacement, a payment by transfer or a chargeback",
        count_sql: "SELECT (SELECT count(*) FROM invoices) + (SELECT count(*) FROM invoice_payments)",
        // A payment by card is a payment of a debt in the ledger, which has a check of its own.
        violations_sql: "WITH rounding AS (
                  SELECT id, tax_minor - (SELECT coalesce(sum(tax_minor), 0) FROM account_rides WHERE invoice = i.id) AS minor
                  FROM invoices i WHERE corrects IS NULL AND replaces IS NULL),
              paid AS (
                  SELECT p.id, p.amount_minor, i.customer, CASE p.method WHEN 'bank' THEN 'bank' ELSE 'platform:losses' END AS source
                  FROM invoice_payments p JOIN invoices i ON i.id = p.invoice WHERE p.method = 'bank' OR p.dispute IS NOT NULL),
              due (id, account, minor) AS (
                  SELECT id, 'platform:tax', minor FROM rounding
                  UNION ALL SELECT id, 'platform:revenue', -minor FROM rounding
                  UNION ALL SELECT id, 'customers/' || customer, total_minor FROM invoices WHERE corrects IS NOT NULL
                  UNION ALL SELECT id, 'platform:tax', -tax_minor FROM invoices WHERE corrects IS NOT NULL
                  UNION ALL SELECT id, 'platform:revenue', tax_minor - total_minor FROM invoices WHERE corrects IS NOT NULL
                  UNION ALL SELECT id, 'customers/' || customer, -total_minor FROM invoices WHERE replaces IS NOT NULL
                  UNION ALL SELECT id, 'platform:tax', tax_minor FROM invoices WHERE replaces IS NOT NULL
                  UNION ALL SELECT id, 'platform:revenue', total_minor - tax_minor FROM invoices WHERE replaces IS NOT NULL
                  UNION ALL SELECT id, 'customers/' || customer, amount_minor FROM paid
                  UNION ALL SELECT id, source, -amount_minor FROM paid),
              posted AS (
                  SELECT o.id, l.account, l.posted FROM (SELECT id FROM invoices UNION ALL SELECT id FROM paid) o CROSS JOIN ledger_story(o.id) l)
              SELECT id::text AS id, format('%s: the rows give %s, but the ledger has %s', account, coalesce(minor, 0), coalesce(posted, 0)) AS detail
              FROM due FULL JOIN posted USING (id, account) WHERE coalesce(minor, 0) <> coalesce(posted, 0)",
    },
    SqlCheck {
        name: "invoices paid",
        rule: "no more is taken back than was paid for an invoice",
        count_sql: "SELECT count(*) FROM invoice_payments",
        violations_sql: "SELECT invoice::text AS id, format('its payments sum to %s; record the opposite amount as a payment', sum(amount_minor)) AS detail
              FROM invoice_payments GROUP BY invoice HAVING sum(amount_minor) < 0",
    },
    SqlCheck {
        name: "reversals",
        rule: "a reversal that has reopened an invoice names the invoice, or is of the same payer",
        count_sql: "SELECT count(*) FROM bank_entries WHERE is_reversal",
        violations_sql: "SELECT t.id::text, format('the transfer of %s may have been taken back for the reversal of another payer; check the statement, and record it again', t.payer) AS detail
              FROM bank_entries t
              WHERE t.closed_as = 'reversed' AND NOT t.is_reversal
                AND EXISTS (SELECT FROM invoice_payments p JOIN invoice_balances b USING (invoice) WHERE p.bank_entry = t.id AND b.open_minor > 0)
                AND NOT EXISTS (
                    SELECT FROM bank_entries r, invoice_payments p JOIN invoices i ON i.id = p.invoice
                    WHERE p.bank_entry = t.id AND r.is_reversal AND r.closed_as = 'reversed' AND r.amount_minor = t.amount_minor
                      AND (upper(r.payer) = upper(t.payer)
                           OR strpos(regexp_replace(r.remittance, '[^0-9]', '', 'g'), lpad(i.number::text, 6, '0')) > 0))",
    },
    SqlCheck {
        name: "customers owe",
        rule: "a customer's account in the ledger equals their open invoices and the charges that are on no invoice yet",
        count_sql: "SELECT count(DISTINCT customer) FROM account_rides",
        violations_sql: "SELECT account AS id, format('owes %s %s, but the ledger has %s', sum(owed), currency, sum(posted)) AS detail
              FROM (SELECT 'customers/' || customer AS account, currency, charge_minor AS owed, 0 AS posted
                    FROM account_rides WHERE invoice IS NULL AND charge_minor > 0
                    UNION ALL
                    SELECT 'customers/' || i.customer, i.currency, b.open_minor, 0 FROM invoice_balances b JOIN invoices i ON i.id = b.invoice
                    UNION ALL
                    SELECT account::text, currency::text, 0, CASE side WHEN 'debit' THEN posted_minor ELSE -posted_minor END
                    FROM ledger.entries WHERE account LIKE 'customers/%') AS amounts
              GROUP BY account, currency HAVING sum(owed) <> sum(posted)",
    },
];
