//! Decides how much can be refunded, from which payment, and who bears the cost.
//!
//! The rule (docs/concepts/ledger.md): the tax contained in the refunded amount is no longer due and is taken
//! from the tax account. Without `clawback` the platform bears the remaining cost. With `clawback`
//! the driver bears a share in proportion to their earnings, and the platform bears the remainder.
//! The refund is taken first from the captured payment, then from the additional charge.
//!
//! Invariants:
//! - The refunds of a payment never exceed its amount, less earlier refunds and disputes.
//! - An operator gives money back in the knowledge of all earlier refunds ([`EarlierRefunds`]).
//! - The parts of the driver, the tax and the platform add up to the refund exactly.
//! - Over all refunds of a trip nobody bears more than they received. After a full refund everybody
//!   has returned exactly their share.
//!
//! Tips belong to the driver and are not refunded. A refund is a part of the whole charge, with its
//! extras, because it does not say which line was wrong.

use hexcab_stripe::card;
use hexcab_types::{ChargeId, Currency, Money, MoneyError, OperatorId, RefundId, Timestamp};

use super::{
    AdditionalCharge, AdditionalChargeKind, AnswerState, Charge, FinalAnswer, Hold, Intent, Method,
    ProcessorId, Purpose, State, TakenAmounts, dispute::Dispute,
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refund {
    pub id: RefundId,
    pub source: RefundSource,
    /// More than zero.
    pub amount: Money,
    /// The part that the driver bears, zero or more.
    pub driver_part: Money,
    /// The part that is no longer due as tax, zero or more.
    pub tax_part: Money,
    /// Whether the driver bears a share of the refund.
    pub clawback: bool,
    /// The operator's reason, as free text.
    pub reason: String,
    pub operator: OperatorId,
    pub answer: AnswerState,
    /// City time.
    pub created_at: Timestamp,
}

impl Refund {
    /// The part that the platform bears. It is negative if the driver earned more than the rider
    /// paid.
    ///
    /// # Errors
    /// Fails if the parts have different currencies.
    pub fn platform_part(&self) -> Result<Money, MoneyError> {
        self.amount.minus(self.driver_part)?.minus(self.tax_part)
    }

    /// The processor's idempotency key, which is the same for every attempt.
    pub fn key(&self, purpose: Purpose) -> String {
        Self::key_of(self.id, purpose)
    }

    pub fn key_of(id: RefundId, purpose: Purpose) -> String {
        format!("hexcab-{}-refund-{id}", purpose.uuid())
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RefundSource {
    Capture,
    /// The additional charge for the remainder of the price.
    Remainder {
        charge: ChargeId,
        processor_id: ProcessorId,
    },
}

/// How a refund counts together with earlier ones, so that nobody gives the same money back twice:
/// an operator can accept an objection while another one refunds the trip on its page.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum EarlierRefunds {
    /// The amount is refunded in addition to them.
    #[default]
    Added,
    /// Refunds since this time are a part of the amount. Only the rest is refunded, and nothing if
    /// there is none.
    Included { since: Timestamp },
    /// The sum that the operator knew when they decided. If it has changed, they decide again.
    Seen(Money),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RefundTerms {
    /// More than zero; `None` refunds everything that is left.
    pub amount: Option<Money>,
    /// Whether the driver bears a share.
    pub clawback: bool,
    /// How earlier refunds count.
    pub earlier: EarlierRefunds,
    /// The operator's reason, as free text.
    pub reason: String,
    pub operator: OperatorId,
}

/// The charges, refunds and disputes of a trip so far.
#[derive(Debug, Clone, Copy)]
pub struct PaymentHistory<'a> {
    pub additional_charges: &'a [AdditionalCharge],
    /// All refunds, including refused ones.
    pub refunds: &'a [Refund],
    /// All disputes, including closed ones.
    pub disputes: &'a [Dispute],
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum RefundRefusal {
    /// The processor has no payment, or all of it is already refunded.
    #[error(
        "no card payment is left to refund; what was paid in the car is given back in cash or at the terminal"
    )]
    NothingTaken,
    #[error(
        "a customer pays this trip by invoice; give money back with a credit note for that invoice"
    )]
    OnAccount,
    #[error(
        "the amount is more than what is left to refund; the payment of the trip shows its earlier refunds"
    )]
    MoreThanTaken,
    /// The trip has other refunds than the operator knew.
    #[error(
        "the rider has got money back for this trip since you read its payment; read it again, and refund only what is missing"
    )]
    RefundedMeanwhile,
    /// The amount is not positive, cannot be paid in this currency, or has another currency than
    /// the payment.
    #[error("amount: must be a positive amount that can be paid in the currency of the payment")]
    Amount,
    /// The rider's bank has taken a payment back and not decided the dispute yet.
    #[error("the payment is disputed; wait until the dispute is closed")]
    Disputed,
    /// The processor has not answered the capture or the charge for the remainder yet.
    #[error("the trip's charge is not complete yet; try again later")]
    Unsettled,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RefundPart {
    pub source: RefundSource,
    pub amount: Money,
    pub driver_part: Money,
    pub tax_part: Money,
}

/// Splits a refund into one part per payment. There are two parts if the captured payment does not
/// cover the amount, and none if earlier refunds cover it.
///
/// # Errors
/// Returns why the refund is not possible.
pub(crate) fn parts(
    intent: &Intent,
    history: PaymentHistory<'_>,
    terms: &RefundTerms,
) -> Result<Vec<RefundPart>, RefundRefusal> {
    if intent.method == Method::Account {
        return Err(RefundRefusal::OnAccount);
    }
    if matches!(
        intent.state,
        State::RequiresHold | State::Held(_) | State::Unknown(_)
    ) {
        return Err(RefundRefusal::Unsettled);
    }
    let (State::Captured { hold, taken }, Some(ending)) = (&intent.state, &intent.ending) else {
        return Err(RefundRefusal::NothingTaken);
    };
    let wanted = wanted_minor(taken.captured.currency, history.refunds, terms)?;
    // Before the other checks: nothing has to move, so a dispute does not stand in the way.
    if wanted == Some(0) {
        return Ok(Vec::new());
    }
    if history.disputes.iter().any(Dispute::is_open) {
        return Err(RefundRefusal::Disputed);
    }
    let remainder = history
        .additional_charges
        .iter()
        .find(|additional_charge| additional_charge.kind == AdditionalChargeKind::Remainder);
    // Until the processor has answered, nobody knows how much there is to refund.
    if remainder.is_some_and(|remainder| remainder.answer.is_outstanding()) {
        return Err(RefundRefusal::Unsettled);
    }
    let payments = refundable_payments(hold, taken, history);
    let all = payments.iter().map(|payment| payment.left_minor).sum();
    if all == 0 {
        return Err(RefundRefusal::NothingTaken);
    }
    let requested = wanted.unwrap_or(all);
    if requested > all {
        return Err(RefundRefusal::MoreThanTaken);
    }
    let mut shares = RefundShares::new(&ending.charge, history.refunds, terms.clawback);
    let mut parts = Vec::new();
    let mut to_refund = requested;
    for payment in payments {
        let minor = payment.left_minor.min(to_refund);
        to_refund -= minor;
        if minor > 0 {
            parts.push(
                shares
                    .next(payment.source, minor)
                    .map_err(|_| RefundRefusal::Amount)?,
            );
        }
    }
    Ok(parts)
}

/// Splits a refund that somebody has made at the processor. The money has already moved, so an open
/// dispute does not matter.
///
/// # Errors
/// Returns why our records do not allow this refund. Tips are not refunded.
pub(crate) fn adopted_part(
    intent: &Intent,
    history: PaymentHistory<'_>,
    payment: &ProcessorId,
    amount: Money,
    clawback: bool,
) -> Result<RefundPart, RefundRefusal> {
    let (State::Captured { hold, taken }, Some(ending)) = (&intent.state, &intent.ending) else {
        return Err(RefundRefusal::NothingTaken);
    };
    if amount.currency != taken.captured.currency {
        return Err(RefundRefusal::Amount);
    }
    let payment = refundable_payments(hold, taken, history)
        .into_iter()
        .find(|refundable| refundable.id == *payment)
        .ok_or(RefundRefusal::NothingTaken)?;
    if amount.minor > payment.left_minor {
        return Err(RefundRefusal::MoreThanTaken);
    }
    RefundShares::new(&ending.charge, history.refunds, clawback)
        .next(payment.source, amount.minor)
        .map_err(|_| RefundRefusal::Amount)
}

/// A payment of a trip, and how much of it can be refunded.
struct RefundablePayment {
    source: RefundSource,
    id: ProcessorId,
    /// The payment without earlier refunds and amounts that the rider's bank has taken back, in
    /// minor units.
    left_minor: i64,
}

/// The captured hold, and the additional charge for the remainder if it has succeeded.
fn refundable_payments(
    hold: &Hold,
    taken: &TakenAmounts,
    history: PaymentHistory<'_>,
) -> Vec<RefundablePayment> {
    let refundable = |source: RefundSource, id: &ProcessorId, paid: Money| {
        let returned =
            refunded_amount(history.refunds, &source) + disputed_amount(history.disputes, id);
        RefundablePayment {
            source,
            id: id.clone(),
            left_minor: paid.minor.saturating_sub(returned).max(0),
        }
    };
    let mut payments = vec![refundable(RefundSource::Capture, &hold.id, taken.captured)];
    for charge in history.additional_charges {
        if let (
            AdditionalChargeKind::Remainder,
            AnswerState::Final(FinalAnswer::Done { processor_id }),
        ) = (charge.kind, &charge.answer)
        {
            let source = RefundSource::Remainder {
                charge: charge.id,
                processor_id: processor_id.clone(),
            };
            payments.push(refundable(source, processor_id, taken.remainder));
        }
    }
    payments
}

/// The amount to refund now, in minor units, after the earlier refunds that are a part of it.
/// `None` is everything that is left.
fn wanted_minor(
    currency: Currency,
    refunds: &[Refund],
    terms: &RefundTerms,
) -> Result<Option<i64>, RefundRefusal> {
    let is_valid = |amount: &Money| {
        amount.currency == currency && amount.minor > 0 && card::is_payable(*amount)
    };
    if terms.amount.is_some_and(|amount| !is_valid(&amount)) {
        return Err(RefundRefusal::Amount);
    }
    let refunded_since = |since: Option<Timestamp>| -> i64 {
        refunds
            .iter()
            // `None` is less than every `Some`, so without a time all refunds count.
            .filter(|refund| refund.answer.counts() && Some(refund.created_at) >= since)
            .map(|refund| refund.amount.minor)
            .sum()
    };
    let included = match terms.earlier {
        EarlierRefunds::Added => 0,
        EarlierRefunds::Included { since } => refunded_since(Some(since)),
        EarlierRefunds::Seen(seen) if seen == Money::new(refunded_since(None), currency) => 0,
        EarlierRefunds::Seen(_) => return Err(RefundRefusal::RefundedMeanwhile),
    };
    Ok(terms.amount.map(|amount| (amount.minor - included).max(0)))
}

/// The sum of all refunds of this payment that succeeded or may still succeed.
fn refunded_amount(refunds: &[Refund], source: &RefundSource) -> i64 {
    refunds
        .iter()
        .filter(|refund| refund.source == *source && refund.answer.counts())
        .map(|refund| refund.amount.minor)
        .sum()
}

/// The amount of this payment that the rider's bank took back and has not returned.
fn disputed_amount(disputes: &[Dispute], payment: &ProcessorId) -> i64 {
    disputes
        .iter()
        .filter(|dispute| dispute.payment == *payment && dispute.counts())
        .map(|dispute| dispute.amount.minor)
        .sum()
}

/// Calculates who bears which part of a refund. It rounds the totals over all refunds of a trip, so
/// that no cent is lost or created.
struct RefundShares<'a> {
    charge: &'a Charge,
    clawback: bool,
    /// The refunded amount so far, and the tax in it.
    all: (i64, i64),
    /// The amount refunded with clawback so far, and the driver's part of it.
    with_clawback: (i64, i64),
}

impl<'a> RefundShares<'a> {
    fn new(charge: &'a Charge, refunds: &[Refund], clawback: bool) -> Self {
        let mut shares = Self {
            charge,
            clawback,
            all: (0, 0),
            with_clawback: (0, 0),
        };
        for refund in refunds.iter().filter(|refund| refund.answer.counts()) {
            shares.all.0 += refund.amount.minor;
            shares.all.1 += refund.tax_part.minor;
            if refund.clawback {
                shares.with_clawback.0 += refund.amount.minor;
                shares.with_clawback.1 += refund.driver_part.minor;
            }
        }
        shares
    }

    fn next(&mut self, source: RefundSource, minor: i64) -> Result<RefundPart, MoneyError> {
        let money = |minor| Money::new(minor, self.charge.amount.currency);
        let tax = Self::share(self.charge.tax, &mut self.all, minor, self.charge.amount)?;
        let driver = if self.clawback {
            let due = self.charge.driver_due();
            Self::share(due, &mut self.with_clawback, minor, self.charge.amount)?
        } else {
            0
        };
        Ok(RefundPart {
            source,
            amount: money(minor),
            driver_part: money(driver),
            tax_part: money(tax),
        })
    }

    /// Returns the part of `whole` that belongs to the next `minor` units of `charge`.
    fn share(
        whole: Money,
        (refunded, shared): &mut (i64, i64),
        minor: i64,
        charge: Money,
    ) -> Result<i64, MoneyError> {
        *refunded = refunded.checked_add(minor).ok_or(MoneyError::Overflow)?;
        // The share of the running total, less what was returned before: rounding errors do not add
        // up.
        let due_by_now = whole.per(*refunded, charge.minor)?.minor.min(whole.minor);
        let share = (due_by_now - *shared).max(0);
        *shared += share;
        Ok(share)
    }
}

#[cfg(test)]
mod tests;
