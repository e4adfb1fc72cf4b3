//! Checks that need one SQL statement on one database.
//!
//! Invariant: the checks do not rely on the constraints, triggers and transition table of the
//! services.

use anyhow::Context as _;
use hexcab_types::Timestamp;
use sqlx::PgConnection;

use super::{CheckResult, Finding, SqlCheck};

/// The allowed transitions of a trip: the state before the event, the event, and the state after
/// it. `hexcab verify` has its own table, so that it finds trips that were changed while the table
/// of the database was wrong. A test compares the two.
macro_rules! trip_transitions {
    () => {
        include_str!("transitions.sql")
    };
}
#[cfg(test)]
pub(crate) use trip_transitions;

/// Checks of the database `trip`.
pub(crate) const TRIP: &[SqlCheck] = &[
    SqlCheck {
        name: "I1 driver",
        rule: "a driver has at most one active trip or open offer",
        count_sql: "SELECT count(*) FROM trips WHERE state IN ('OFFERED', 'EN_ROUTE', 'ARRIVED', 'IN_PROGRESS')",
        violations_sql: "SELECT who::text AS id, 'has trips ' || string_agg(id::text, ', ' ORDER BY id) AS detail
              FROM (SELECT id, CASE state WHEN 'OFFERED' THEN offer_driver ELSE driver END AS who FROM trips
                    WHERE state IN ('OFFERED', 'EN_ROUTE', 'ARRIVED', 'IN_PROGRESS')) engaged
              GROUP BY who HAVING count(*) > 1",
    },
    SqlCheck {
        name: "I1 rider",
        rule: "a rider has at most one immediate trip for themselves",
        count_sql: "SELECT count(*) FROM trips WHERE state NOT IN ('SCHEDULED', 'COMPLETED', 'CANCELLED', 'EXPIRED')",
        violations_sql: "SELECT rider::text AS id, 'has trips ' || string_agg(id::text, ', ' ORDER BY id) AS detail FROM trips
              WHERE state NOT IN ('SCHEDULED', 'COMPLETED', 'CANCELLED', 'EXPIRED')
                AND pickup_time IS NULL AND passenger IS NULL AND booked_by IS NULL AND NOT is_street_ride
              GROUP BY rider HAVING count(*) > 1",
    },
    SqlCheck {
        name: "I2 numbers",
        rule: "a trip's events are numbered 1..n without gaps, and its version is n",
        count_sql: "SELECT count(*) FROM trip_events",
        violations_sql: "SELECT t.id::text AS id,
                     format('version %s, %s events numbered %s to %s', t.version, count(e.*), min(e.version), max(e.version)) AS detail
              FROM trips t LEFT JOIN trip_events e ON e.trip = t.id GROUP BY t.id, t.version
              HAVING count(e.*) <> t.version OR min(e.version) <> 1 OR max(e.version) <> t.version",
    },
    SqlCheck {
        name: "I2 orphans",
        rule: "every event belongs to a trip",
        count_sql: "SELECT count(*) FROM trip_events",
        violations_sql: "SELECT e.trip::text AS id, format('event %s belongs to no trip', e.version) AS detail
              FROM trip_events e LEFT JOIN trips t ON t.id = e.trip WHERE t.id IS NULL",
    },
    SqlCheck {
        name: "I2 state",
        rule: "a trip's state follows from its events, and every transition is allowed",
        count_sql: "SELECT count(*) FROM trip_events",
        violations_sql: concat!("WITH known (was, kind, becomes) AS (VALUES ", trip_transitions!(), "),
              -- An event that leads to no other state keeps the one of the last event that did.
              -- Only the payload of an edit has its state, so any is accepted here, and `history` checks it.
              becomes AS (SELECT DISTINCT kind, CASE kind WHEN 'TripEdited' THEN '%' ELSE becomes END AS becomes FROM known WHERE was <> becomes),
              changes AS (SELECT e.trip, e.version, e.kind, b.becomes,
                                 count(b.becomes) OVER (PARTITION BY e.trip ORDER BY e.version) AS change
                          FROM trip_events e LEFT JOIN becomes b USING (kind)),
              states AS (SELECT trip, version, kind, max(becomes) OVER (PARTITION BY trip, change) AS becomes FROM changes),
              lives AS (SELECT trip, version, kind, becomes,
                               coalesce(lag(becomes) OVER trip_history, CASE WHEN version = 1 THEN '' END) AS was,
                               lead(version) OVER trip_history IS NULL AS is_last
                        FROM states WINDOW trip_history AS (PARTITION BY trip ORDER BY version))
              SELECT trip::text AS id, format('event %s: %s is not allowed in state %s', version, kind, coalesce(was, 'none')) AS detail
              FROM lives l WHERE NOT EXISTS
                  (SELECT FROM known k WHERE k.kind = l.kind AND k.was LIKE l.was AND k.becomes LIKE l.becomes)
              UNION ALL
              SELECT t.id::text, format('state is %s, but its events lead to %s', t.state, l.becomes)
              FROM trips t JOIN lives l ON l.trip = t.id AND l.is_last WHERE (t.state = l.becomes OR (l.becomes = '%' AND coalesce(t.started_at, t.ended_at) IS NULL)) IS NOT TRUE"),
    },
    SqlCheck {
        name: "I3 terminal",
        rule: "nothing happens to a trip after its end",
        count_sql: "SELECT count(*) FROM trips WHERE state IN ('COMPLETED', 'CANCELLED', 'EXPIRED')",
        violations_sql: "SELECT DISTINCT e.trip::text AS id, format('%s after %s', later.kind, e.kind) AS detail
              FROM trip_events e JOIN trip_events later ON later.trip = e.trip AND later.version > e.version
              WHERE e.kind IN ('TripCompleted', 'TripCancelled', 'TripExpired')",
    },
    // An ended trip cannot be corrected, so these two stop reporting it when its time for disputes is over.
    SqlCheck {
        name: "replaced trips",
        rule: "in the last 30 days, no trip was replaced after its ride had started",
        count_sql: "SELECT count(*) FROM trips WHERE cancel_note LIKE 'Replaced by trips/%'",
        violations_sql: "SELECT id::text, 'was cancelled with the rider in the car: ' || cancel_note AS detail
              FROM trips WHERE cancel_note LIKE 'Replaced by trips/%' AND started_at IS NOT NULL
                AND ended_at > (SELECT max(created_at) FROM trips) - interval '30 days'",
    },
    SqlCheck {
        name: "overdue fees",
        rule: "in the last 30 days, nobody paid a fee for a booking whose search began over 30 minutes late",
        count_sql: "SELECT count(*) FROM trips WHERE state = 'CANCELLED' AND pickup_time IS NOT NULL",
        violations_sql: "SELECT id::text, format('cost a fee of %s; refund it', charge_minor) AS detail
              FROM trips t WHERE state = 'CANCELLED' AND charge_minor > 0 AND NOT waits_for_call
                AND ended_at > (SELECT max(created_at) FROM trips) - interval '30 days'
                AND EXISTS (SELECT FROM trip_events e
                            WHERE e.trip = t.id AND e.kind = 'TripActivated' AND e.occurred_at > t.pickup_time + interval '30 minutes')",
    },
    SqlCheck {
        name: "I6 requests",
        rule: "every request has exactly one answer",
        count_sql: "SELECT count(*) FROM requests",
        violations_sql: "SELECT request_id::text AS id, format('has %s answers instead of one', num_nonnulls(trip, refusal)) AS detail
              FROM requests WHERE num_nonnulls(trip, refusal) <> 1",
    },
    SqlCheck {
        name: "I6 quotes",
        rule: "a quote is used once",
        count_sql: "SELECT count(*) FROM trips",
        violations_sql: "SELECT quote::text AS id, 'used by trips ' || string_agg(id::text, ', ' ORDER BY id) AS detail
              FROM trips GROUP BY quote HAVING count(*) > 1",
    },
    SqlCheck {
        name: "I7 outbox",
        rule: "every trip event has an outbox row until the outbox deletes it, and every outbox row has an event",
        count_sql: "SELECT count(*) FROM trip_events",
        violations_sql: "SELECT e.trip::text AS id, format('event %s (%s) is not in the outbox', e.version, e.kind) AS detail
              FROM trip_events e LEFT JOIN outbox o ON o.event_id = e.event AND o.subject = 'trips/' || e.trip
                                                       AND o.kind = 'hexcab.trip.v1.' || e.kind
              WHERE o.event_id IS NULL AND e.event >= (SELECT kept_from FROM bus_tables WHERE name = 'outbox')
              UNION ALL
              SELECT o.event_id::text, format('outbox row %s of %s has no trip event', o.kind, o.subject)
              FROM outbox o LEFT JOIN trip_events e ON e.event = o.event_id
              WHERE o.topic = 'hexcab.trip.v1' AND e.trip IS NULL",
    },
];

/// Checks of the database `payment`.
pub(crate) const MONEY: &[SqlCheck] = &[
    SqlCheck {
        name: "ledger sum",
        rule: "the posted and the pending entries of each currency sum to zero",
        count_sql: "SELECT count(*) FROM ledger.entries",
        violations_sql: "SELECT currency::text AS id, format('the posted entries sum to %s, the pending entries to %s', posted, pending) AS detail
              FROM (SELECT currency, sum(CASE side WHEN 'credit' THEN posted_minor ELSE -posted_minor END) AS posted,
                           sum(CASE side WHEN 'credit' THEN pending_minor ELSE -pending_minor END) AS pending
                    FROM ledger.entries GROUP BY currency) AS sums
              WHERE posted <> 0 OR pending <> 0",
    },
    SqlCheck {
        name: "ledger rules",
        rule: "balances follow from the transfers; a pending transfer ends once, in time and within its amount; account limits hold",
        count_sql: "SELECT count(*) FROM ledger.transfers",
        violations_sql: "SELECT subject::text AS id, 'violates: ' || rule AS detail FROM ledger.violations",
    },
    SqlCheck {
        name: "ledger references",
        rule: "every transfer refers to an intent, the payment of a debt, a payout, an invoice or its payment, or has a code that does not need one",
        count_sql: "SELECT count(*) FROM ledger.transfers",
        violations_sql: "SELECT t.id::text AS id, format('transfer %s refers to %s, which is no intent, payment, payout or invoice', t.code, t.reference) AS detail
              FROM ledger.transfers t
              WHERE NOT EXISTS (SELECT FROM intents i WHERE i.id = t.reference)
                AND NOT EXISTS (SELECT FROM payouts p WHERE p.id = t.reference)
                AND NOT EXISTS (SELECT FROM checkout_sessions s WHERE s.id = t.reference)
                AND NOT EXISTS (SELECT FROM invoices v WHERE v.id = t.reference)
                AND NOT EXISTS (SELECT FROM invoice_payments q WHERE q.id = t.reference)
                AND NOT EXISTS (SELECT FROM account_rides a WHERE a.trip = t.reference AND a.moved_at IS NOT NULL)
                AND t.code NOT IN ('settlement', 'processor_fee', 'dispute_fee', 'debt_payment', 'write_off', 'cash_commission',
                                   'payout_return', 'compensation', 'commission', 'commission_payment', 'adjustment')",
    },
    SqlCheck {
        name: "money told",
        rule: "every change of an intent was published in exactly one event, until the outbox deletes it",
        count_sql: "SELECT count(*) FROM intents",
        violations_sql: "WITH due (intent, kind, times) AS (
                  SELECT id, 'HoldPlaced', 1 FROM intents WHERE held_minor > 0
                  UNION ALL SELECT id, 'HoldDeclined', 1 FROM intents
                            WHERE state = 'DECLINED' OR (method <> 'CARD' AND id IN (SELECT intent FROM work WHERE step = 'hold'))
                  UNION ALL SELECT intent, 'ConfirmationRequired', 1 FROM confirmations
                  UNION ALL SELECT id, 'Captured', 1 FROM intents WHERE captured_minor > 0
                  UNION ALL SELECT id, 'CaptureFailed', 1 FROM intents WHERE state = 'CAPTURE_FAILED'
                  UNION ALL SELECT id, 'Voided', 1 FROM intents WHERE state = 'VOIDED'
                  UNION ALL SELECT id, 'CashCollected', 1 FROM intents WHERE state = 'CASH_COLLECTED'
                  UNION ALL SELECT id, 'TerminalCollected', 1 FROM intents WHERE state = 'TERMINAL_COLLECTED'
                  UNION ALL SELECT id, 'Billed', 1 FROM intents WHERE state = 'BILLED'
                  UNION ALL SELECT id, 'DebtIncurred', 1 FROM intents
                            WHERE state = 'OWED' OR (state = 'DECLINED' AND owed_minor IS NOT NULL)
                  UNION ALL
                  SELECT intent, CASE kind || ' ' || state WHEN 'REST DONE' THEN 'RestCharged' WHEN 'REST REFUSED' THEN 'RestDeclined'
                                                           WHEN 'TIP DONE' THEN 'TipCharged' ELSE 'TipDeclined' END, count(*)
                  FROM extras WHERE state IN ('DONE', 'REFUSED') GROUP BY 1, 2
                  UNION ALL
                  SELECT intent, CASE WHEN state = 'DONE' OR returned_at IS NOT NULL THEN 'Refunded' ELSE 'RefundFailed' END, count(*)
                  FROM refunds WHERE state IN ('DONE', 'REFUSED') GROUP BY 1, 2
                  UNION ALL SELECT intent, 'RefundReturned', count(*) FROM refunds WHERE returned_at IS NOT NULL GROUP BY 1
                  UNION ALL SELECT intent, 'ChargebackOpened', count(*) FROM disputes GROUP BY 1
                  UNION ALL SELECT intent, 'ChargebackClosed', count(*) FROM disputes WHERE state <> 'OPEN' GROUP BY 1),
              told AS (
                  SELECT i.id AS intent, replace(o.kind, 'hexcab.payment.v1.', '') AS kind, count(*) AS times
                  FROM intents i JOIN outbox o ON o.subject = 'intents/' || i.id GROUP BY 1, 2)
              SELECT intent::text AS id, format('%s: expected %s events, found %s', kind, coalesce(d.times, 0), coalesce(t.times, 0)) AS detail
              FROM due d FULL JOIN told t USING (intent, kind)
              WHERE kind NOT IN ('HoldRaised', 'RaiseDeclined')
                AND (coalesce(t.times, 0) > coalesce(d.times, 0)
                     OR coalesce(t.times, 0) < d.times AND intent >= (SELECT kept_from FROM bus_tables WHERE name = 'outbox'))
              UNION ALL
              SELECT i.id::text, format('is at version %s, but has %s events', i.version, count(o.event_id))
              FROM intents i LEFT JOIN outbox o ON o.subject = 'intents/' || i.id
              WHERE i.id >= (SELECT kept_from FROM bus_tables WHERE name = 'outbox')
              GROUP BY i.id, i.version HAVING count(o.event_id) <> i.version",
    },
    SqlCheck {
        name: "money answered",
        rule: "every additional charge, tip and refund has a final result, and every request has one answer",
        count_sql: "SELECT (SELECT count(*) FROM extras) + (SELECT count(*) FROM refunds) + (SELECT count(*) FROM debt_refunds)
                           + (SELECT count(*) FROM requests)",
        violations_sql: "SELECT id::text AS id, format('%s of intent %s is %s', lower(kind), intent, state) AS detail
              FROM extras WHERE state NOT IN ('DONE', 'REFUSED')
              UNION ALL
              SELECT id::text, format('refund of intent %s is %s', intent, state) FROM refunds WHERE state NOT IN ('DONE', 'REFUSED')
              UNION ALL
              SELECT id::text, format('refund of debt payment %s is %s', debt_payment, state) FROM debt_refunds
              WHERE state NOT IN ('DONE', 'REFUSED')
              UNION ALL
              SELECT request_id::text, format('has %s answers instead of one', num_nonnulls(made, refusal)) FROM requests WHERE num_nonnulls(made, refusal) <> 1",
    },
    SqlCheck {
        name: "money refunded",
        rule: "refunds do not exceed the captured amount less disputes; nobody pays back more than they received; the intent has the right total",
        count_sql: "SELECT count(*) FROM refunds",
        violations_sql: "SELECT i.id::text AS id,
                     format('%s captured, %s refunded (%s by the intent), %s disputed, %s refunded by the driver, %s from the tax', i.captured_minor + i.rest_minor,
                            r.given, i.refunded_minor, d.disputed, r.driver, r.tax) AS detail
              FROM intents i
              CROSS JOIN LATERAL (
                  SELECT coalesce(sum(amount_minor), 0) AS given, coalesce(sum(driver_minor), 0) AS driver, coalesce(sum(tax_minor), 0) AS tax,
                         coalesce(sum(amount_minor) FILTER (WHERE state = 'DONE'), 0) AS done
                  FROM refunds WHERE intent = i.id AND state <> 'REFUSED') AS r
              CROSS JOIN LATERAL (
                  SELECT coalesce(sum(amount_minor), 0) AS disputed FROM disputes WHERE intent = i.id AND state <> 'WON') AS d
              WHERE r.given > i.captured_minor + i.rest_minor OR r.done <> i.refunded_minor
                 OR r.driver > coalesce(i.driver_due_minor, 0) OR r.tax > coalesce(i.tax_minor, 0)",
    },
    SqlCheck {
        name: "money extra",
        rule: "a trip has one hold, at most one charge for the amount above the hold, and at most one tip",
        count_sql: "SELECT count(*) FROM extras",
        violations_sql: "SELECT i.id::text AS id, format('additional charges of %s, tips of %s, a fare of %s with %s captured', x.rests, x.tips, i.charge_minor, i.captured_minor) AS detail
              FROM intents i
              CROSS JOIN LATERAL (
                  SELECT array_agg(amount_minor) FILTER (WHERE kind = 'REST') AS rests,
                         array_agg(amount_minor) FILTER (WHERE kind = 'TIP' AND state <> 'REFUSED') AS tips
                  FROM extras WHERE intent = i.id) AS x
              WHERE cardinality(x.tips) > 1 OR cardinality(x.rests) > 1
                 OR (x.rests IS NOT NULL AND x.rests[1] IS DISTINCT FROM i.charge_minor - i.captured_minor)
                 OR (x.rests IS NULL AND i.captured_minor > 0 AND i.captured_minor < i.charge_minor)
              UNION ALL
              SELECT trip::text, 'has several intents: ' || string_agg(id::text, ', ' ORDER BY id) FROM intents
              WHERE charge_minor IS DISTINCT FROM 0 GROUP BY trip HAVING count(*) > 1",
    },
    SqlCheck {
        name: "payouts",
        rule: "a payout equals the sum of its lines; each line has the matching ledger transfer; a driver is in at most one open payout",
        count_sql: "SELECT count(*) FROM payout_lines",
        violations_sql: "SELECT p.id::text AS id, format('has %s of %s lines, with %s of %s in total', count(l.*), p.line_count, sum(l.amount_minor), p.total_minor) AS detail
              FROM payouts p LEFT JOIN payout_lines l ON l.payout = p.id GROUP BY p.id
              HAVING count(l.*) <> p.line_count OR sum(l.amount_minor) IS DISTINCT FROM p.total_minor::numeric
                  OR bool_or((l.state = 'PENDING') <> (p.state = 'OPEN'))
              UNION ALL
              SELECT l.payout::text, format('line %s is %s, but its transfer is %s and ended as %s', l.number, l.state, coalesce(t.kind, 'missing'), coalesce(r.kind, 'open'))
              FROM payout_lines l LEFT JOIN ledger.transfers t ON t.id = l.transfer AND t.kind = 'pending' AND t.amount_minor = l.amount_minor
                                                                AND t.debit = 'drivers/' || l.driver AND t.currency = l.currency
              LEFT JOIN ledger.transfers r ON r.pending_id = l.transfer
              WHERE t.id IS NULL OR r.kind IS DISTINCT FROM CASE l.state WHEN 'PAID' THEN 'post_pending' WHEN 'FAILED' THEN 'void_pending' END
              UNION ALL
              SELECT driver::text, format('is in several open payouts: %s', string_agg(payout::text, ', ' ORDER BY payout))
              FROM payout_lines WHERE state = 'PENDING' GROUP BY driver, currency HAVING count(*) > 1",
    },
    SqlCheck {
        name: "payouts owed",
        rule: "no payout line exceeds the amount that the driver was owed at that time",
        count_sql: "SELECT count(*) FROM payout_lines",
        violations_sql: "SELECT l.payout::text AS id, format('driver %s was owed %s, but the payout line is %s', l.driver, coalesce(sum(owed.minor), 0), l.amount_minor) AS detail
              FROM payout_lines l JOIN ledger.entries p ON p.transfer = l.transfer AND p.side = 'debit'
              LEFT JOIN LATERAL (
                  SELECT CASE e.side WHEN 'credit' THEN e.posted_minor ELSE -e.posted_minor END AS minor FROM ledger.entries e
                  WHERE e.account = p.account AND e.currency = p.currency AND e.seq < p.seq AND e.posted_minor > 0) AS owed ON true
              GROUP BY l.payout, l.number, l.driver, l.amount_minor HAVING coalesce(sum(owed.minor), 0) < l.amount_minor",
    },
];

/// Checks I9: every trip that is scheduled, waits for a driver, is offered, or has a driver on the
/// way has a deadline, and no deadline has passed.
pub async fn deadlines_are_kept(
    trip: &mut PgConnection,
    now: Timestamp,
    slack_s: f64,
) -> anyhow::Result<CheckResult> {
    const COUNT_SQL: &str = "SELECT count(*) FROM trips WHERE state IN ('SCHEDULED', 'REQUESTED', 'OFFERED', 'EN_ROUTE')";
    const VIOLATIONS_SQL: &str = "SELECT id::text, format('state %s, the deadline %s passed %s s ago', state, due, round(extract(epoch FROM $1 - due)))
        FROM (SELECT id, state, CASE WHEN state = 'SCHEDULED' THEN activates_at
                                     WHEN state = 'REQUESTED' THEN request_expires_at WHEN state = 'OFFERED' THEN offer_expires_at
                                     WHEN state = 'EN_ROUTE' THEN stalls_at END AS due FROM trips
              WHERE state IN ('SCHEDULED', 'REQUESTED', 'OFFERED', 'EN_ROUTE')) open
        WHERE due IS NULL OR due < $1 - make_interval(secs => $2) ORDER BY id";
    let query = async {
        let rows_checked: i64 = sqlx::query_scalar(COUNT_SQL).fetch_one(&mut *trip).await?;
        let violations: Vec<(String, String)> = sqlx::query_as(VIOLATIONS_SQL)
            .bind(now)
            .bind(slack_s)
            .fetch_all(&mut *trip)
            .await?;
        Ok::<_, sqlx::Error>((rows_checked, violations))
    };
    let (rows_checked, violations) = query.await.context("cannot run the check I9")?;
    let findings = violations
        .into_iter()
        .map(|(id, detail)| Finding { id, detail })
        .collect();
    let rule = "no scheduled or requested trip, offer or drive to the pickup is past its deadline";
    Ok(CheckResult::new(
        "I9 deadlines",
        rule,
        usize::try_from(rows_checked)?,
        findings,
    ))
}
