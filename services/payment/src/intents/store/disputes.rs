//! Disputes: a rider's bank takes a payment back. The caller has read the dispute from the
//! processor.
//!
//! Invariant: each decision about a dispute moves its money once, however often and in whatever
//! order it is reported.

use hexcab_types::{Money, Timestamp};
use sqlx::PgConnection;

use super::{ProcessorReports, charges_and_refunds, intents, writes::apply_event};
use crate::{
    cards::{
        domain::debt_payment::DebtPayment,
        hooks::{lock_debt_payment, save_debt_dispute},
    },
    database::StoreError,
    intents::domain::{
        Intent,
        decide::Event,
        dispute::{Dispute, DisputeState, DisputeStep, steps},
    },
    processor::{self, DisputeStatus},
};

/// What a report about a dispute changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DisputeEffect {
    /// Nothing: the payment does not belong to this service.
    NotOurs,
    /// Nothing: no money has moved, or the state was already known.
    Unchanged,
    /// The dispute's new state is in the ledger.
    Changed,
}

impl ProcessorReports {
    /// Records the state of a dispute that was read from the processor. Each decision of the bank
    /// moves money once.
    ///
    /// # Errors
    /// Fails if the dispute has another currency than the payment, or the database request fails.
    pub async fn dispute(&self, theirs: &processor::Dispute) -> Result<DisputeEffect, StoreError> {
        let now = self.db.clock.now();
        let Some((payment, reported)) = theirs.payment.clone().zip(reported_state(theirs.status))
        else {
            return Ok(if theirs.payment.is_none() {
                DisputeEffect::NotOurs
            } else {
                DisputeEffect::Unchanged
            });
        };
        let opened = &Dispute {
            id: theirs.id.clone(),
            payment,
            amount: theirs.amount,
            reason: theirs.reason.clone(),
            state: DisputeState::Open,
            opened_at: now,
            closed_at: None,
            reversals: 0,
            respond_by: theirs.respond_by,
        };
        self.db
            .pg
            .serializable("payment.dispute", |mut tx| async move {
                if let Some(intent) = intents::lock_by_payment(&mut tx, &opened.payment).await? {
                    return apply_to_trip(&mut tx, intent, opened, reported, now).await;
                }
                match lock_debt_payment(&mut tx, &opened.payment).await? {
                    Some(payment) => apply_to_debt(&mut tx, &payment, opened, reported, now).await,
                    None => Ok(DisputeEffect::NotOurs),
                }
            })
            .await
    }
}

async fn apply_to_trip(
    conn: &mut PgConnection,
    mut intent: Intent,
    opened: &Dispute,
    reported: DisputeState,
    now: Timestamp,
) -> Result<DisputeEffect, StoreError> {
    let disputes = charges_and_refunds::fetch(conn, &intent).await?.disputes;
    charges_and_refunds::save_deadline(conn, opened).await?;
    let states = new_states(&disputes, opened, intent.amount, reported, now)?;
    for dispute in &states {
        charges_and_refunds::save_dispute(conn, intent.id, dispute).await?;
        let event = match dispute.state {
            DisputeState::Open => Event::ChargebackOpened(dispute.clone()),
            DisputeState::Won | DisputeState::Lost => Event::ChargebackClosed(dispute.clone()),
        };
        intent = apply_event(conn, intent, &event, now).await?;
    }
    Ok(effect(&states))
}

async fn apply_to_debt(
    conn: &mut PgConnection,
    payment: &DebtPayment,
    opened: &Dispute,
    reported: DisputeState,
    now: Timestamp,
) -> Result<DisputeEffect, StoreError> {
    charges_and_refunds::save_deadline(conn, opened).await?;
    let states = new_states(&payment.disputes, opened, payment.amount, reported, now)?;
    for dispute in &states {
        save_debt_dispute(conn, payment, dispute, now).await?;
    }
    Ok(effect(&states))
}

/// Returns the dispute in each state that follows from the report and is not recorded yet.
fn new_states(
    known: &[Dispute],
    opened: &Dispute,
    paid: Money,
    reported: DisputeState,
    now: Timestamp,
) -> Result<Vec<Dispute>, StoreError> {
    if opened.amount.currency != paid.currency {
        let what = format!(
            "dispute {} of {}, which has another currency than the payment",
            opened.id, opened.amount
        );
        return Err(StoreError::Unreadable(what));
    }
    let known = known.iter().find(|known| known.id == opened.id);
    let is_reversal = known.is_some_and(|known| !known.is_open());
    let after = |step| {
        let state = match step {
            DisputeStep::Open => DisputeState::Open,
            DisputeStep::Win => DisputeState::Won,
            DisputeStep::Lose => DisputeState::Lost,
        };
        let before = known.unwrap_or(opened);
        Dispute {
            state,
            closed_at: (state != DisputeState::Open).then_some(now),
            reversals: before.reversals + i16::from(is_reversal),
            respond_by: opened.respond_by.filter(|_| state == DisputeState::Open),
            ..before.clone()
        }
    };
    let steps = steps(known.map(|known| known.state), reported);
    Ok(steps.into_iter().map(after).collect())
}

const fn effect(recorded: &[Dispute]) -> DisputeEffect {
    if recorded.is_empty() {
        DisputeEffect::Unchanged
    } else {
        DisputeEffect::Changed
    }
}

/// The state of the dispute; `None` for an inquiry, which moves no money.
const fn reported_state(status: DisputeStatus) -> Option<DisputeState> {
    match status {
        DisputeStatus::Inquiry => None,
        DisputeStatus::Open => Some(DisputeState::Open),
        DisputeStatus::Won => Some(DisputeState::Won),
        DisputeStatus::Lost => Some(DisputeState::Lost),
    }
}
