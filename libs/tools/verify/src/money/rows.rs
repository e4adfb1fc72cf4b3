//! Reads the records of trip, payment, the ledger and the payment processor.

use std::collections::HashMap;

use anyhow::Context as _;
use hexcab_proto::trip::v1::{TripEvent, trip_event::Event};
use hexcab_types::{DriverId, Money};
use prost::Message as _;
use sqlx::{FromRow, PgConnection, postgres::PgRow};
use uuid::Uuid;

use crate::Databases;

#[derive(Debug, Clone, FromRow)]
pub struct Trip {
    pub id: Uuid,
    pub rider: Uuid,
    pub state: String,
    pub driver: Option<Uuid>,
    pub currency: String,
    pub payment_method: String,
    pub fare_minor: i64,
    pub tax_minor: i64,
    pub waiting_fee_minor: Option<i64>,
    pub charge_minor: Option<i64>,
    pub driver_due_minor: Option<i64>,
    pub extras_minor: i64,
    pub rounding_minor: i64,
    /// Whether it is scheduled, and has got another pickup time.
    pub was_moved: bool,
    /// Whether the trip is open, and goes on although its hold was not confirmed.
    pub was_unconfirmed: bool,
    /// What the passenger did not pay in the car.
    pub unpaid_minor: i64,
}

impl Trip {
    /// Whether the trip has any amount to pay.
    pub fn costs(&self) -> bool {
        let due = self.charge_minor.max(self.driver_due_minor);
        self.fare_minor > 0 || due > Some(0)
    }

    /// Returns whether the charge can include this tax. The waiting fee of trips from before an
    /// upgrade includes none, and each city decides about the fees of trips without a ride.
    pub fn can_include_tax(&self, tax_minor: i64) -> bool {
        // Extras and rounding contain no tax.
        let untaxed = self.extras_minor + self.rounding_minor;
        let charge = self.charge_minor.unwrap_or_default() - untaxed;
        let (without_fee, fee) = if self.state == "COMPLETED" {
            (self.tax_minor, self.waiting_fee_minor.unwrap_or_default())
        } else {
            (0, charge)
        };
        let in_fee = || {
            let fee = Money::new(fee, self.currency.parse().ok()?);
            let tax = fee.per(self.tax_minor, self.fare_minor).ok()?;
            Some(tax.payable().ok()?.minor)
        };
        let with_fee = without_fee + in_fee().unwrap_or_default();
        [without_fee, with_fee]
            .map(|tax| tax.min(charge))
            .contains(&tax_minor)
    }
}

#[derive(Debug, Clone, FromRow)]
pub struct Intent {
    pub id: Uuid,
    pub trip: Uuid,
    pub rider: Uuid,
    pub method: String,
    pub state: String,
    pub currency: String,
    pub held_minor: i64,
    pub captured_minor: i64,
    pub rest_minor: i64,
    pub owed_minor: Option<i64>,
    pub processor_id: Option<String>,
    pub charge_minor: Option<i64>,
    pub driver: Option<Uuid>,
    pub driver_due_minor: Option<i64>,
    pub tax_minor: Option<i64>,
    pub extras_minor: i64,
    pub rounding_minor: i64,
    pub is_superseded: bool,
    pub is_corrected: bool,
}

impl Intent {
    /// Whether it waits for the end of its trip.
    pub fn is_open(&self) -> bool {
        matches!(
            self.state.as_str(),
            "REQUIRES_HOLD"
                | "HELD"
                | "UNKNOWN"
                | "AWAITS_CASH"
                | "AWAITS_TERMINAL"
                | "AWAITS_BILLING"
        )
    }

    /// Whether the processor captured a part of the hold.
    pub fn is_captured(&self) -> bool {
        let state = self.state.as_str();
        matches!(state, "CAPTURED" | "PARTLY_REFUNDED" | "REFUNDED")
    }
}

#[derive(Debug, Clone, FromRow)]
pub struct AdditionalCharge {
    pub id: Uuid,
    pub intent: Uuid,
    pub kind: String,
    pub amount_minor: i64,
    pub state: String,
    pub processor_id: Option<String>,
}

#[derive(Debug, Clone, FromRow)]
pub struct Refund {
    /// The processor's id of the refunded payment of a trip or a debt.
    pub payment: Option<String>,
    pub amount_minor: i64,
    pub state: String,
    pub processor_id: Option<String>,
}

#[derive(Debug, Clone, FromRow)]
pub struct Dispute {
    pub id: String,
    pub payment: String,
    pub amount_minor: i64,
    pub state: String,
}

#[derive(Debug, Clone, FromRow)]
pub struct DriverAmount {
    /// The name of the account: `drivers/{uuid}`.
    pub account: String,
    pub currency: String,
    pub minor: i64,
}

#[derive(Debug, Clone, FromRow)]
pub struct ProcessorPayment {
    pub id: String,
    pub status: String,
    pub currency: String,
    pub amount: i64,
    pub amount_received: i64,
    pub key: Option<String>,
}

#[derive(Debug, Clone, FromRow)]
pub struct ProcessorRefund {
    pub id: String,
    pub payment_intent: String,
    pub amount: i64,
    pub status: String,
    pub key: Option<String>,
}

#[derive(Debug, Clone, FromRow)]
pub struct ProcessorDispute {
    pub id: String,
    pub payment_intent: String,
    pub amount: i64,
    pub status: String,
}

/// How many trips are in memory at once.
const BATCH_TRIPS: i64 = if cfg!(test) { 1 } else { 20_000 };

// Restored databases can be verified before they are migrated, without the last two columns.
macro_rules! intents {
    () => {
        "SELECT id, trip, rider, method, state, currency, held_minor, captured_minor, rest_minor, owed_minor,
                        processor_id, charge_minor, driver, driver_due_minor, tax_minor, extras_minor, rounding_minor,
                        to_jsonb(intents) @> '{\"is_superseded\": true}' AS is_superseded,
                        to_jsonb(intents) @> '{\"is_corrected\": true}' AS is_corrected FROM intents"
    };
}

/// The trips with a range of ids, and the intents that name one of these ids.
pub struct TripBatch {
    pub trips: Vec<Trip>,
    pub intents: Vec<Intent>,
    /// The first id of the next batch.
    pub next: Option<Uuid>,
}

impl TripBatch {
    pub async fn read(databases: &mut Databases, first: Uuid) -> anyhow::Result<Self> {
        const NEXT: &str = "SELECT id FROM trips WHERE id > $1 ORDER BY id OFFSET $2 - 1 LIMIT 1";
        const INTENTS: &str = concat!(intents!(), " WHERE trip BETWEEN $1 AND $2");
        const TRIPS: &str = "SELECT id, rider, state, driver, currency, payment_method, fare_minor, coalesce(metered_tax_minor, tax_minor) AS tax_minor,
                 waiting_fee_minor, charge_minor, driver_due_minor, extras_minor, rounding_minor,
                 state = 'SCHEDULED' AND EXISTS (SELECT FROM trip_events e WHERE e.trip = t.id AND e.kind IN ('TripMoved', 'TripEdited', 'TripOverdue')) AS was_moved,
                 ended_at IS NULL AND EXISTS (SELECT FROM trip_events e WHERE e.trip = t.id AND e.kind IN ('PaymentUnconfirmed', 'PaymentMethodChanged')) AS was_unconfirmed,
                 coalesce((to_jsonb(t) #>> '{course,unpaid_minor}')::bigint, 0) AS unpaid_minor
                 FROM trips t WHERE id BETWEEN $1 AND $2";
        let next: Option<Uuid> = sqlx::query_scalar(NEXT)
            .bind(first)
            .bind(BATCH_TRIPS)
            .fetch_optional(&mut databases.trip)
            .await
            .context("cannot read the ids of trips")?;
        let last = next.map_or(Uuid::max(), |next| Uuid::from_u128(next.as_u128() - 1));
        // The intents are read first, because a trip exists before its intent.
        let intents = sqlx::query_as(INTENTS).bind(first).bind(last);
        let intents = intents
            .fetch_all(&mut databases.payment)
            .await
            .context("cannot read the intents")?;
        let trips = sqlx::query_as(TRIPS).bind(first).bind(last);
        let trips = trips
            .fetch_all(&mut databases.trip)
            .await
            .context("cannot read the trips")?;
        Ok(Self {
            trips,
            intents,
            next,
        })
    }
}

/// Reads amounts that must sum to zero for each driver: compensations, the shares that the intents
/// give them and their payments to the platform, less payouts and the balance of their account.
pub async fn driver_amounts(databases: &mut Databases) -> anyhow::Result<Vec<DriverAmount>> {
    // One statement has one snapshot. The sums of years take minutes, in which rides go on.
    const OF_PAYMENT: &str =
        "SELECT s.account, i.currency, sum(s.posted)::bigint AS minor FROM intents i CROSS JOIN intent_story(i.id) s
         WHERE s.account LIKE 'drivers/%' GROUP BY s.account, i.currency
         UNION ALL
         SELECT 'drivers/' || driver, currency, sum(amount_minor)::bigint FROM driver_payments GROUP BY driver, currency
         UNION ALL
         SELECT 'drivers/' || i.driver, i.currency, i.charge_minor FROM account_rides a JOIN intents i USING (trip)
         WHERE a.moved_at IS NOT NULL AND i.method = 'CASH'
         UNION ALL
         SELECT side.account::text, t.currency::text, side.minor::bigint
         FROM ledger.transfers t, LATERAL (VALUES (t.credit, t.amount_minor::bigint), (t.debit, -t.amount_minor)) AS side (account, minor)
         WHERE t.reference = t.id AND t.code IN ('payout_return', 'adjustment') AND side.account LIKE 'drivers/%'
         UNION ALL
         SELECT 'drivers/' || driver, currency, -amount_minor FROM payout_lines WHERE state = 'PAID'
         UNION ALL
         SELECT account::text, currency::text, -sum(CASE side WHEN 'credit' THEN posted_minor ELSE -posted_minor END)::bigint
         FROM ledger.entries WHERE account LIKE 'drivers/%' GROUP BY account, currency";
    let mut amounts = compensations(&mut databases.trip).await?;
    amounts.extend(all::<DriverAmount>(&mut databases.payment, OF_PAYMENT).await?);
    Ok(amounts)
}

/// The payments, refunds and disputes of the sandbox, and our records of them.
pub struct ProcessorRecords {
    pub intents: Vec<Intent>,
    pub extras: Vec<AdditionalCharge>,
    pub refunds: Vec<Refund>,
    pub disputes: Vec<Dispute>,
    /// The processor's ids of payments with which riders paid a debt, and ours.
    pub debt_payments: Vec<(String, Uuid)>,
    /// What the ledger has of payments that a restore has lost, beyond their intents.
    pub adopted: HashMap<String, i64>,
    /// The balance of the processor's account for each currency, and each intent or debt payment.
    pub processor_balances: Vec<(String, Uuid, i64)>,
    pub payments: Vec<ProcessorPayment>,
    pub processor_refunds: Vec<ProcessorRefund>,
    pub processor_disputes: Vec<ProcessorDispute>,
}

async fn adopted(payment: &mut PgConnection) -> anyhow::Result<HashMap<String, i64>> {
    if !crate::has_table(payment, "adopted_payments").await? {
        return Ok(HashMap::new());
    }
    let rows: Vec<(String, i64)> = all(
        payment,
        "SELECT a.payment, coalesce(sum(CASE t.debit WHEN 'processor' THEN t.amount_minor ELSE -t.amount_minor END), 0)::bigint
         FROM adopted_payments a LEFT JOIN ledger.transfers t ON t.id = a.transfer GROUP BY a.payment",
    )
    .await?;
    Ok(rows.into_iter().collect())
}

impl ProcessorRecords {
    /// The processor is read first, because payment records a change after the processor has made
    /// it.
    pub async fn read(
        sandbox: &mut PgConnection,
        payment: &mut PgConnection,
    ) -> anyhow::Result<Self> {
        Ok(Self {
            payments: all(
                sandbox,
                "SELECT id, status, upper(currency) AS currency, amount, amount_received, metadata->>'key' AS key FROM payment_intents",
            )
            .await?,
            processor_refunds: all(
                sandbox,
                "SELECT id, payment_intent, amount, status, metadata->>'key' AS key FROM refunds",
            )
            .await?,
            processor_disputes: all(sandbox, "SELECT id, payment_intent, amount, status FROM disputes").await?,
            intents: all(payment, intents!()).await?,
            extras: all(payment, "SELECT id, intent, kind, amount_minor, state, processor_id FROM extras").await?,
            refunds: all(
                payment,
                "SELECT coalesce(x.processor_id, i.processor_id) AS payment, r.amount_minor, r.state, r.processor_id
                 FROM refunds r JOIN intents i ON i.id = r.intent LEFT JOIN extras x ON x.id = r.rest
                 UNION ALL
                 SELECT s.payment, r.amount_minor, r.state, r.processor_id
                 FROM debt_refunds r JOIN checkout_sessions s ON s.id = r.debt_payment",
            )
            .await?,
            disputes: all(
                payment,
                "SELECT id, payment, amount_minor, state FROM disputes
                 UNION ALL
                 SELECT d.id, s.payment, d.amount_minor, d.state FROM debt_disputes d JOIN checkout_sessions s ON s.id = d.debt_payment",
            )
            .await?,
            debt_payments: all(
                payment,
                "SELECT payment, id FROM checkout_sessions WHERE payment IS NOT NULL",
            )
            .await?,
            adopted: adopted(payment).await?,
            // Transfers that belong to no payment of a rider, such as settlements with the bank and
            // fees, are not in the processor's records of payments.
            processor_balances: all(
                payment,
                "SELECT e.currency::text, t.reference, sum(CASE e.side WHEN 'credit' THEN e.posted_minor ELSE -e.posted_minor END)::bigint
                 FROM ledger.entries e JOIN ledger.transfers t ON t.id = e.transfer
                 WHERE e.account = 'processor' AND (EXISTS (SELECT FROM intents WHERE id = t.reference)
                                                    OR EXISTS (SELECT FROM checkout_sessions WHERE id = t.reference))
                 GROUP BY e.currency, t.reference",
            )
            .await?,
        })
    }
}

/// Reads the compensations: for exchanges from the events of all trips, and those that operators
/// granted after an objection.
async fn compensations(trip: &mut PgConnection) -> anyhow::Result<Vec<DriverAmount>> {
    let sql = "SELECT payload FROM trip_events WHERE kind = 'TripExchanged'";
    let events: Vec<(Vec<u8>,)> = all(trip, sql).await?;
    let granted = "SELECT 'drivers/' || person AS account, currency, amount_minor AS minor FROM trip_objections
         WHERE by_driver AND amount_minor IS NOT NULL";
    let mut lost: Vec<DriverAmount> = all(trip, granted).await?;
    for (payload,) in events {
        let event = TripEvent::decode(payload.as_slice()).context("cannot decode a trip event")?;
        let Some(Event::Exchanged(by)) = event.event else {
            continue;
        };
        if let (Ok(driver), Some(owed)) = (DriverId::from_name(&by.former_driver), by.compensation)
        {
            lost.push(DriverAmount {
                account: driver.name(),
                currency: owed.currency_code,
                minor: owed.amount_minor,
            });
        }
    }
    Ok(lost)
}

async fn all<T>(database: &mut PgConnection, sql: &'static str) -> anyhow::Result<Vec<T>>
where
    T: for<'r> FromRow<'r, PgRow> + Send + Unpin,
{
    sqlx::query_as(sql)
        .fetch_all(database)
        .await
        .with_context(|| format!("cannot read {sql}"))
}
