//! The rows of the tables `extras`, `refunds` and `disputes`, which belong to an intent.

use std::collections::HashMap;

use hexcab_pg::named;
use hexcab_types::{ChargeId, Currency, IntentId, Money, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{Confirmation, open_confirmation::current};
use crate::{
    database::StoreError,
    intents::domain::{
        AdditionalCharge, AdditionalChargeKind, AnswerState, FinalAnswer, Intent, ProcessorId,
        Refund,
        dispute::{Dispute, DisputeState},
        refund::RefundSource,
    },
};

/// What belongs to an intent: charges, refunds and disputes, oldest first, and an open
/// confirmation.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct IntentDetails {
    pub additional_charges: Vec<AdditionalCharge>,
    /// All refunds, including refused ones.
    pub refunds: Vec<Refund>,
    /// All disputes, including closed ones.
    pub disputes: Vec<Dispute>,
    /// What the rider has to do to confirm the hold or a tip.
    pub confirmation: Option<Confirmation>,
}

#[derive(sqlx::FromRow)]
struct AdditionalChargeRow {
    intent: Uuid,
    id: Uuid,
    kind: String,
    amount_minor: i64,
    driver: Option<Uuid>,
    state: String,
    processor_id: Option<String>,
    code: Option<String>,
    created_at: Timestamp,
}

/// A refund. That of a debt payment has no rest, and only the platform bears it.
#[derive(sqlx::FromRow)]
pub(crate) struct RefundRow {
    /// The intent or the debt payment.
    pub(crate) intent: Uuid,
    id: Uuid,
    rest: Option<Uuid>,
    rest_processor_id: Option<String>,
    amount_minor: i64,
    driver_minor: i64,
    tax_minor: i64,
    clawback: bool,
    reason: String,
    operator: Uuid,
    state: String,
    processor_id: Option<String>,
    code: Option<String>,
    created_at: Timestamp,
}

/// A dispute about a payment of a trip or a debt.
#[derive(sqlx::FromRow)]
pub(crate) struct DisputeRow {
    /// The intent or the debt payment.
    pub(crate) intent: Uuid,
    id: String,
    payment: String,
    amount_minor: i64,
    reason: String,
    state: String,
    opened_at: Timestamp,
    closed_at: Option<Timestamp>,
    reversals: i16,
    respond_by: Option<Timestamp>,
}

impl AdditionalChargeRow {
    fn additional_charge(self, currency: Currency) -> Result<AdditionalCharge, StoreError> {
        let unreadable =
            || StoreError::Unreadable(format!("extra {} in state {}", self.id, self.state));
        let kind = match (self.kind.as_str(), self.driver) {
            ("REST", None) => AdditionalChargeKind::Remainder,
            ("TIP", Some(driver)) => AdditionalChargeKind::Tip {
                driver: driver.into(),
            },
            _ => return Err(unreadable()),
        };
        let answer = answer(&self.state, self.processor_id.clone(), self.code.clone());
        Ok(AdditionalCharge {
            id: self.id.into(),
            kind,
            amount: Money::new(self.amount_minor, currency),
            answer: answer.ok_or_else(unreadable)?,
            created_at: self.created_at,
        })
    }
}

impl RefundRow {
    pub(crate) fn refund(self, currency: Currency) -> Result<Refund, StoreError> {
        let unreadable =
            || StoreError::Unreadable(format!("refund {} in state {}", self.id, self.state));
        let money = |minor| Money::new(minor, currency);
        let source = match (self.rest, self.rest_processor_id.clone()) {
            (None, None) => RefundSource::Capture,
            (Some(charge), Some(id)) => RefundSource::Remainder {
                charge: ChargeId::from(charge),
                processor_id: ProcessorId(id),
            },
            (None, Some(_)) | (Some(_), None) => return Err(unreadable()),
        };
        let answer = answer(&self.state, self.processor_id.clone(), self.code.clone());
        Ok(Refund {
            id: self.id.into(),
            source,
            amount: money(self.amount_minor),
            driver_part: money(self.driver_minor),
            tax_part: money(self.tax_minor),
            clawback: self.clawback,
            answer: answer.ok_or_else(unreadable)?,
            reason: self.reason,
            operator: self.operator.into(),
            created_at: self.created_at,
        })
    }
}

impl DisputeRow {
    pub(crate) fn dispute(self, currency: Currency) -> Result<Dispute, StoreError> {
        let state = DisputeState::parse(&self.state)
            .ok_or_else(|| StoreError::Unreadable(format!("dispute {}", self.id)))?;
        Ok(Dispute {
            id: self.id,
            payment: ProcessorId(self.payment),
            amount: Money::new(self.amount_minor, currency),
            reason: self.reason,
            state,
            opened_at: self.opened_at,
            closed_at: self.closed_at,
            reversals: self.reversals,
            respond_by: self.respond_by,
        })
    }
}

fn answer(state: &str, processor_id: Option<String>, code: Option<String>) -> Option<AnswerState> {
    match (state, processor_id, code) {
        ("AWAITED", None, None) => Some(AnswerState::Awaited),
        ("UNKNOWN", None, None) => Some(AnswerState::Unknown),
        ("DONE", Some(id), None) => Some(AnswerState::Final(FinalAnswer::Done {
            processor_id: ProcessorId(id),
        })),
        // A refund that the rider's bank has returned keeps its id.
        ("REFUSED", _, Some(code)) => Some(AnswerState::Final(FinalAnswer::Refused { code })),
        _ => None,
    }
}

/// Returns the charges, refunds and disputes of an intent, and its open confirmation.
pub async fn fetch(conn: &mut PgConnection, intent: &Intent) -> Result<IntentDetails, StoreError> {
    let mut all = fetch_all(conn, std::slice::from_ref(intent)).await?;
    let mut details = all.remove(&intent.id.uuid()).unwrap_or_default();
    details.confirmation = current(conn, intent, &details.additional_charges).await?;
    Ok(details)
}

/// Returns the charges, refunds and disputes of several intents, by the id of the intent.
pub async fn fetch_all(
    conn: &mut PgConnection,
    intents: &[Intent],
) -> Result<HashMap<Uuid, IntentDetails>, StoreError> {
    let ids: Vec<Uuid> = intents.iter().map(|intent| intent.id.uuid()).collect();
    let currencies: HashMap<Uuid, Currency> = intents
        .iter()
        .map(|intent| (intent.id.uuid(), intent.amount.currency))
        .collect();
    let currency = |intent| {
        let unreadable = || StoreError::Unreadable(format!("details of intent {intent}"));
        currencies.get(&intent).copied().ok_or_else(unreadable)
    };
    let mut all: HashMap<Uuid, IntentDetails> = HashMap::new();
    for row in additional_charges(conn, &ids).await? {
        let intent = row.intent;
        let currency = currency(row.intent)?;
        let charge = row.additional_charge(currency)?;
        all.entry(intent)
            .or_default()
            .additional_charges
            .push(charge);
    }
    for row in refunds(conn, &ids).await? {
        let intent = row.intent;
        let currency = currency(row.intent)?;
        let refund = row.refund(currency)?;
        all.entry(intent).or_default().refunds.push(refund);
    }
    for row in disputes(conn, &ids).await? {
        let intent = row.intent;
        let currency = currency(row.intent)?;
        let dispute = row.dispute(currency)?;
        all.entry(intent).or_default().disputes.push(dispute);
    }
    Ok(all)
}

async fn additional_charges(
    conn: &mut PgConnection,
    intents: &[Uuid],
) -> Result<Vec<AdditionalChargeRow>, StoreError> {
    Ok(sqlx::query_as(
        "SELECT intent, id, kind, amount_minor, driver, state, processor_id, code, created_at FROM extras
         WHERE intent = ANY ($1) ORDER BY created_at, id",
    )
    .bind(intents)
    .fetch_all(conn)
    .await?)
}

async fn refunds(conn: &mut PgConnection, intents: &[Uuid]) -> Result<Vec<RefundRow>, StoreError> {
    Ok(sqlx::query_as(
        "SELECT r.intent, r.id, r.rest, x.processor_id AS rest_processor_id, r.amount_minor, r.driver_minor, r.tax_minor,
                r.clawback, r.reason, r.operator, r.state, r.processor_id, r.code, r.created_at
         FROM refunds r LEFT JOIN extras x ON x.id = r.rest WHERE r.intent = ANY ($1) ORDER BY r.created_at, r.id",
    )
    .bind(intents)
    .fetch_all(conn)
    .await?)
}

async fn disputes(
    conn: &mut PgConnection,
    intents: &[Uuid],
) -> Result<Vec<DisputeRow>, StoreError> {
    Ok(sqlx::query_as(
        "SELECT intent, id, payment, amount_minor, reason, state, opened_at, closed_at, reversals, respond_by FROM disputes
         WHERE intent = ANY ($1) ORDER BY opened_at, id",
    )
    .bind(intents)
    .fetch_all(conn)
    .await?)
}

/// Inserts an additional charge. A tip is paid with the trip's card or, if that was removed, with
/// the rider's default card.
pub async fn insert_additional_charge(
    conn: &mut PgConnection,
    intent: IntentId,
    additional_charge: &AdditionalCharge,
) -> Result<(), StoreError> {
    let (kind, driver) = match additional_charge.kind {
        AdditionalChargeKind::Remainder => ("REST", None),
        AdditionalChargeKind::Tip { driver } => ("TIP", Some(driver.uuid())),
    };
    sqlx::query(
        "INSERT INTO extras (id, intent, kind, amount_minor, driver, state, created_at, card)
         VALUES ($1, $2, $3, $4, $5, $6, $7, (
             SELECT c.id FROM intents i JOIN cards c ON c.rider = i.rider
             WHERE i.id = $2 AND $3 = 'TIP' AND c.removed_at IS NULL AND (c.id = i.card OR c.is_default)
             ORDER BY c.id = i.card DESC LIMIT 1))",
    )
    .bind(additional_charge.id.uuid())
    .bind(intent.uuid())
    .bind(kind)
    .bind(additional_charge.amount.minor)
    .bind(driver)
    .bind(additional_charge.answer.as_str())
    .bind(additional_charge.created_at)
    .execute(conn)
    .await?;
    Ok(())
}

pub async fn insert_refund(
    conn: &mut PgConnection,
    intent: IntentId,
    refund: &Refund,
) -> Result<(), StoreError> {
    let rest = match &refund.source {
        RefundSource::Capture => None,
        RefundSource::Remainder { charge, .. } => Some(charge.uuid()),
    };
    named!(
        query,
        "INSERT INTO refunds (id, intent, rest, amount_minor, driver_minor, tax_minor, clawback, reason, operator, state, created_at)
         VALUES ($id, $intent, $rest, $amount_minor, $driver_minor, $tax_minor, $clawback, $reason, $operator,
                 $state, $created_at)",
        id = refund.id.uuid(),
        intent = intent.uuid(),
        rest,
        amount_minor = refund.amount.minor,
        driver_minor = refund.driver_part.minor,
        tax_minor = refund.tax_part.minor,
        clawback = refund.clawback,
        reason = &refund.reason,
        operator = refund.operator.uuid(),
        state = refund.answer.as_str(),
        created_at = refund.created_at,
    )
    .execute(conn)
    .await?;
    Ok(())
}

#[derive(Debug, Clone, Copy)]
pub enum AnswerTarget {
    /// A row of `extras`.
    AdditionalCharge(Uuid),
    /// A row of `refunds`.
    Refund(Uuid),
    /// A row of `debt_refunds`.
    DebtRefund(Uuid),
}

pub async fn save_answer(
    conn: &mut PgConnection,
    asked: AnswerTarget,
    answer: &AnswerState,
) -> Result<(), StoreError> {
    let (sql, id) = match asked {
        AnswerTarget::AdditionalCharge(id) => (
            "UPDATE extras SET state = $2, processor_id = $3, code = $4 WHERE id = $1",
            id,
        ),
        AnswerTarget::Refund(id) => (
            "UPDATE refunds SET state = $2, processor_id = $3, code = $4 WHERE id = $1",
            id,
        ),
        AnswerTarget::DebtRefund(id) => (
            "UPDATE debt_refunds SET state = $2, processor_id = $3, code = $4 WHERE id = $1",
            id,
        ),
    };
    let (processor_id, code) = match answer {
        AnswerState::Final(FinalAnswer::Done { processor_id }) => {
            (Some(processor_id.0.as_str()), None)
        }
        AnswerState::Final(FinalAnswer::Refused { code }) => (None, Some(code.as_str())),
        AnswerState::Awaited | AnswerState::Unknown => (None, None),
    };
    sqlx::query(sql)
        .bind(id)
        .bind(answer.as_str())
        .bind(processor_id)
        .bind(code)
        .execute(conn)
        .await?;
    Ok(())
}

/// Stores that the rider's bank has returned a refund that had succeeded.
pub async fn save_returned_refund(
    conn: &mut PgConnection,
    refund: AnswerTarget,
    code: &str,
    now: Timestamp,
) -> Result<(), StoreError> {
    let (sql, id) = match refund {
        AnswerTarget::Refund(id) => (
            "UPDATE refunds SET state = 'REFUSED', code = $2, returned_at = $3 WHERE id = $1",
            id,
        ),
        AnswerTarget::DebtRefund(id) => (
            "UPDATE debt_refunds SET state = 'REFUSED', code = $2, returned_at = $3 WHERE id = $1",
            id,
        ),
        AnswerTarget::AdditionalCharge(id) => {
            return Err(StoreError::Unreadable(format!("refund {id}")));
        }
    };
    sqlx::query(sql)
        .bind(id)
        .bind(code)
        .bind(now)
        .execute(conn)
        .await?;
    Ok(())
}

/// Stores until when an open dispute can be answered. It ends when an operator has sent the
/// evidence.
pub async fn save_deadline(conn: &mut PgConnection, dispute: &Dispute) -> Result<(), StoreError> {
    for table in ["disputes", "debt_disputes"] {
        let sql = format!(
            "UPDATE {table} SET respond_by = $2 WHERE id = $1 AND state = 'OPEN' AND respond_by IS DISTINCT FROM $2"
        );
        sqlx::query(sqlx::AssertSqlSafe(sql))
            .bind(&dispute.id)
            .bind(dispute.respond_by)
            .execute(&mut *conn)
            .await?;
    }
    Ok(())
}

/// Inserts a new dispute, or stores the bank's decision about an existing one.
pub async fn save_dispute(
    conn: &mut PgConnection,
    intent: IntentId,
    dispute: &Dispute,
) -> Result<(), StoreError> {
    let query = match dispute.state {
        DisputeState::Open => named!(
            query,
            "INSERT INTO disputes (id, intent, payment, amount_minor, reason, state, opened_at, closed_at, reversals, respond_by)
             VALUES ($id, $intent, $payment, $amount_minor, $reason, $state, $opened_at, $closed_at, $reversals, $respond_by)",
            id = &dispute.id,
            intent = intent.uuid(),
            payment = &dispute.payment.0,
            amount_minor = dispute.amount.minor,
            reason = &dispute.reason,
            state = dispute.state.as_str(),
            opened_at = dispute.opened_at,
            closed_at = dispute.closed_at,
            reversals = dispute.reversals,
            respond_by = dispute.respond_by,
        ),
        DisputeState::Won | DisputeState::Lost => named!(
            query,
            "UPDATE disputes SET state = $state, closed_at = $closed_at, reversals = $reversals, respond_by = $respond_by
             WHERE (id, intent, payment, amount_minor, reason, opened_at)
                 = ($id, $intent, $payment, $amount_minor, $reason, $opened_at)",
            id = &dispute.id,
            intent = intent.uuid(),
            payment = &dispute.payment.0,
            amount_minor = dispute.amount.minor,
            reason = &dispute.reason,
            state = dispute.state.as_str(),
            opened_at = dispute.opened_at,
            closed_at = dispute.closed_at,
            reversals = dispute.reversals,
            respond_by = dispute.respond_by,
        ),
    };
    let saved = query.execute(conn).await?;
    if saved.rows_affected() == 1 {
        Ok(())
    } else {
        Err(StoreError::Unreadable(format!(
            "dispute {}: the stored dispute has other values",
            dispute.id
        )))
    }
}
