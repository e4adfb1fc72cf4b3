//! The payments with which riders paid debts: the list, refunds and disputes. Each is a page of the
//! processor on which a rider has paid ([`super::checkout`]).
//!
//! Invariant: the answer to a refund and each state of a dispute move money once, however often
//! they are reported.

use hexcab_pg::named;
use hexcab_types::{
    Currency, DebtPaymentId, Money, Page, PageToken, RefundId, RequestKey, RiderId, Timestamp,
};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{CardStore, checkout::PayerColumns};
use crate::{
    cards::{
        domain::debt_payment::{DebtPayment, Payer},
        journal,
    },
    database::{RequestError, StoreError, requests, submit},
    intents::{
        domain::{
            AnswerState, FinalAnswer, ProcessorId, Refund,
            dispute::{Dispute, DisputeState},
            refund::{RefundSource, RefundTerms},
        },
        hooks::{AnswerTarget, DisputeRow, RefundRow, save_answer},
    },
    invoices::hooks::follow_dispute,
};

#[derive(sqlx::FromRow)]
struct Row {
    id: Uuid,
    #[sqlx(flatten)]
    payer: PayerColumns,
    currency: String,
    amount_minor: i64,
    payment: String,
    ended_at: Timestamp,
}

const COLUMNS: &str = "id, rider, customer, invoice, currency, amount_minor, payment, ended_at";

impl CardStore {
    /// Lists a page of the payments with which a rider paid debts, newest first, and returns the
    /// token of the next page.
    pub async fn debt_payments(
        &self,
        rider: RiderId,
        page: Page,
    ) -> Result<(Vec<DebtPayment>, Option<PageToken>), StoreError> {
        let conn = &mut *self.db.pg.pool().acquire().await?;
        let sql = format!(
            "SELECT {COLUMNS} FROM checkout_sessions
             WHERE rider = $1 AND payment IS NOT NULL AND ($2::timestamptz IS NULL OR (ended_at, id) < ($2, $3))
             ORDER BY ended_at DESC, id DESC LIMIT $4"
        );
        let mut rows: Vec<Row> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
            .bind(rider.uuid())
            .bind(page.after.map(|last| last.created_at))
            .bind(page.after.map(|last| last.id))
            .bind(page.rows())
            .fetch_all(&mut *conn)
            .await?;
        let next = page.next_token(&mut rows, |last| PageToken {
            created_at: last.ended_at,
            id: last.id,
        });
        Ok((with_details(conn, rows).await?, next))
    }

    /// Starts a refund of a debt payment. A repeated request returns the refund of the first one.
    ///
    /// # Errors
    /// See [`RequestError`]. Refusals are stored as the answer to the request.
    pub async fn refund_debt_payment(
        &self,
        key: &RequestKey,
        id: DebtPaymentId,
        terms: &RefundTerms,
    ) -> Result<Refund, RequestError> {
        let now = self.db.clock.now();
        let refund_id = RefundId::from(Uuid::now_v7());
        let answer = self
            .db
            .pg
            .idempotent("payment.refund_debt", |mut tx| async move {
                let payment = lock(&mut tx, id)
                    .await?
                    .ok_or(RequestError::NoDebtPayment)?;
                if !requests::claim(&mut tx, key, now).await? {
                    let created = requests::replay(&mut tx, key).await?;
                    return Ok(match created {
                        Ok(created) => Ok(refund_of(payment, &created)?),
                        Err(refusal) => Err(refusal),
                    });
                }
                let amount = match payment.refundable(terms.amount, terms.earlier) {
                    Ok(amount) => amount,
                    Err(refusal) => return requests::refuse(&mut tx, key, refusal).await,
                };
                let refund = new_refund(refund_id, amount, terms, now);
                insert_refund(&mut tx, id, &refund).await?;
                submit(&mut tx, &journal::refund(&payment, &refund, now)).await?;
                requests::store_created(&mut tx, key, &[refund.id.uuid()]).await?;
                Ok(Ok(refund))
            })
            .await?;
        Ok(answer?)
    }

    /// Returns the debt payments with a refund that the processor has not answered.
    pub async fn debt_payments_to_refund(&self) -> Result<Vec<DebtPayment>, StoreError> {
        let conn = &mut *self.db.pg.pool().acquire().await?;
        let sql = format!(
            "SELECT {COLUMNS} FROM checkout_sessions
             WHERE id IN (SELECT debt_payment FROM debt_refunds WHERE state IN ('AWAITED', 'UNKNOWN') ORDER BY id LIMIT 100)"
        );
        let rows = sqlx::query_as(sqlx::AssertSqlSafe(sql))
            .fetch_all(&mut *conn)
            .await?;
        with_details(conn, rows).await
    }

    /// Stores the processor's answer to a refund; `None` if it did not respond clearly. An answer
    /// that another replica has already stored has no effect.
    pub async fn answer_debt_refund(
        &self,
        payment: DebtPaymentId,
        refund: RefundId,
        answer: Option<&FinalAnswer>,
    ) -> Result<(), StoreError> {
        let now = self.db.clock.now();
        self.db
            .pg
            .serializable("payment.debt_refunded", |mut tx| async move {
                let missing = || StoreError::Unreadable(format!("debt refund {refund}"));
                let payment = lock(&mut tx, payment).await?.ok_or_else(missing)?;
                let refund = payment
                    .refunds
                    .iter()
                    .find(|known| known.id == refund)
                    .ok_or_else(missing)?;
                if !refund.answer.is_outstanding() {
                    return Ok(());
                }
                let state = match answer {
                    Some(answer) => refund.answer.resolve(answer)?,
                    None => refund.answer.mark_unknown()?,
                };
                let target = AnswerTarget::DebtRefund(refund.id.uuid());
                save_answer(&mut tx, target, &state).await?;
                // Without a clear answer the amount stays reserved, because the refund may have
                // been made.
                if let Some(answer) = answer {
                    let transfers = journal::refund_answered(&payment, refund, answer, now)?;
                    submit(&mut tx, &transfers).await?;
                }
                Ok(())
            })
            .await
    }
}

/// Returns the debt payment with this id at the processor, and locks its row until the transaction
/// ends.
pub(crate) async fn lock_by_payment(
    conn: &mut PgConnection,
    payment: &ProcessorId,
) -> Result<Option<DebtPayment>, StoreError> {
    let id: Option<Uuid> =
        sqlx::query_scalar("SELECT id FROM checkout_sessions WHERE payment = $1")
            .bind(&payment.0)
            .fetch_optional(&mut *conn)
            .await?;
    match id {
        Some(id) => lock(conn, id.into()).await,
        None => Ok(None),
    }
}

async fn lock(
    conn: &mut PgConnection,
    id: DebtPaymentId,
) -> Result<Option<DebtPayment>, StoreError> {
    let sql = format!(
        "SELECT {COLUMNS} FROM checkout_sessions WHERE id = $1 AND payment IS NOT NULL FOR UPDATE"
    );
    let row: Option<Row> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
        .bind(id.uuid())
        .fetch_optional(&mut *conn)
        .await?;
    let payments = with_details(conn, row.into_iter().collect()).await?;
    Ok(payments.into_iter().next())
}

/// Adds the refunds and disputes of the payments.
async fn with_details(
    conn: &mut PgConnection,
    rows: Vec<Row>,
) -> Result<Vec<DebtPayment>, StoreError> {
    let ids: Vec<Uuid> = rows.iter().map(|row| row.id).collect();
    // The constants give these rows the shape of a trip's refunds, so that one type reads both.
    let refunds: Vec<RefundRow> = sqlx::query_as(
        "SELECT debt_payment AS intent, id, NULL::uuid AS rest, NULL::text AS rest_processor_id, amount_minor, 0::bigint AS driver_minor,
                0::bigint AS tax_minor, false AS clawback, reason, operator, state, processor_id, code, created_at
         FROM debt_refunds WHERE debt_payment = ANY($1) ORDER BY created_at, id",
    )
    .bind(&ids)
    .fetch_all(&mut *conn)
    .await?;
    let disputes: Vec<DisputeRow> = sqlx::query_as(
        "SELECT d.debt_payment AS intent, d.id, s.payment, d.amount_minor, d.reason, d.state, d.opened_at, d.closed_at, d.reversals, d.respond_by
         FROM debt_disputes d JOIN checkout_sessions s ON s.id = d.debt_payment
         WHERE d.debt_payment = ANY($1) ORDER BY d.opened_at, d.id",
    )
    .bind(&ids)
    .fetch_all(conn)
    .await?;
    let mut payments = rows
        .into_iter()
        .map(DebtPayment::try_from)
        .collect::<Result<Vec<_>, _>>()?;
    let at = |id: Uuid| ids.iter().position(|known| *known == id);
    for row in refunds {
        if let Some(payment) = at(row.intent).and_then(|at| payments.get_mut(at)) {
            payment.refunds.push(row.refund(payment.amount.currency)?);
        }
    }
    for row in disputes {
        if let Some(payment) = at(row.intent).and_then(|at| payments.get_mut(at)) {
            payment.disputes.push(row.dispute(payment.amount.currency)?);
        }
    }
    Ok(payments)
}

impl TryFrom<Row> for DebtPayment {
    type Error = StoreError;
    fn try_from(row: Row) -> Result<Self, StoreError> {
        let unreadable = |_| StoreError::Unreadable(format!("debt payment {}", row.id));
        let currency: Currency = row.currency.parse().map_err(unreadable)?;
        Ok(Self {
            id: row.id.into(),
            payer: row.payer.payer()?,
            amount: Money::new(row.amount_minor, currency),
            processor_id: ProcessorId(row.payment),
            paid_at: row.ended_at,
            refunds: Vec::new(),
            disputes: Vec::new(),
        })
    }
}

/// A refund of a debt payment. The platform bears all of it.
pub(crate) fn new_refund(
    id: RefundId,
    amount: Money,
    terms: &RefundTerms,
    now: Timestamp,
) -> Refund {
    Refund {
        id,
        source: RefundSource::Capture,
        amount,
        driver_part: Money::zero(amount.currency),
        tax_part: Money::zero(amount.currency),
        clawback: false,
        reason: terms.reason.clone(),
        operator: terms.operator,
        answer: AnswerState::Awaited,
        created_at: now,
    }
}

pub(crate) async fn insert_refund(
    conn: &mut PgConnection,
    payment: DebtPaymentId,
    refund: &Refund,
) -> Result<(), StoreError> {
    sqlx::query(
        "INSERT INTO debt_refunds (id, debt_payment, amount_minor, reason, operator, state, created_at)
         VALUES ($1, $2, $3, $4, $5, $6, $7)",
    )
    .bind(refund.id.uuid())
    .bind(payment.uuid())
    .bind(refund.amount.minor)
    .bind(&refund.reason)
    .bind(refund.operator.uuid())
    .bind(refund.answer.as_str())
    .bind(refund.created_at)
    .execute(conn)
    .await?;
    Ok(())
}

/// Returns the refund that an earlier request created, in its initial state.
fn refund_of(payment: DebtPayment, created: &[Uuid]) -> Result<Refund, StoreError> {
    let refund = payment
        .refunds
        .into_iter()
        .find(|refund| created.contains(&refund.id.uuid()));
    refund
        .map(|refund| Refund {
            answer: AnswerState::Awaited,
            ..refund
        })
        .ok_or_else(|| StoreError::Unreadable(format!("debt refund {created:?}")))
}

/// Inserts a new dispute, or stores the bank's decision about an existing one, and moves its money.
pub(crate) async fn save_dispute(
    conn: &mut PgConnection,
    payment: &DebtPayment,
    dispute: &Dispute,
    now: Timestamp,
) -> Result<(), StoreError> {
    let query = match dispute.state {
        DisputeState::Open => named!(
            query,
            "INSERT INTO debt_disputes (id, debt_payment, amount_minor, reason, state, opened_at, closed_at, reversals, respond_by)
             VALUES ($id, $debt_payment, $amount_minor, $reason, $state, $opened_at, $closed_at, $reversals, $respond_by)",
            id = &dispute.id,
            debt_payment = payment.id.uuid(),
            amount_minor = dispute.amount.minor,
            reason = &dispute.reason,
            state = dispute.state.as_str(),
            opened_at = dispute.opened_at,
            closed_at = dispute.closed_at,
            reversals = dispute.reversals,
            respond_by = dispute.respond_by,
        ),
        // A decision must be about the stored dispute, so its other values are compared, not set.
        DisputeState::Won | DisputeState::Lost => named!(
            query,
            "UPDATE debt_disputes SET state = $state, closed_at = $closed_at, reversals = $reversals, respond_by = $respond_by
             WHERE (id, debt_payment, amount_minor, reason, opened_at)
                 = ($id, $debt_payment, $amount_minor, $reason, $opened_at)",
            id = &dispute.id,
            debt_payment = payment.id.uuid(),
            amount_minor = dispute.amount.minor,
            reason = &dispute.reason,
            state = dispute.state.as_str(),
            opened_at = dispute.opened_at,
            closed_at = dispute.closed_at,
            reversals = dispute.reversals,
            respond_by = dispute.respond_by,
        ),
    };
    let saved = query.execute(&mut *conn).await?;
    if saved.rows_affected() != 1 {
        let what = format!(
            "dispute {}: the stored dispute has other values",
            dispute.id
        );
        return Err(StoreError::Unreadable(what));
    }
    submit(conn, &journal::dispute(payment, dispute, now)).await?;
    match payment.payer {
        Payer::Rider(_) => Ok(()),
        Payer::Customer { invoice, .. } => follow_dispute(conn, invoice, dispute, now).await,
    }
}
