//! Compares our records of a payment, its refunds and its disputes with the processor's.
//!
//! Invariants:
//! - A payment with an unfinished step is never a mismatch.
//! - Money at the processor that our records do not contain is always a mismatch.
//! - Amounts must be equal; there is no tolerance.
//!
//! This module does no I/O. Both sides must have been read at the same time.

use std::fmt;

use hexcab_types::{Currency, IntentId, Money};

use super::finding::{Finding, Kind, Subject};
use crate::{
    intents::domain::Purpose,
    processor::{Dispute, DisputeStatus, Payment, PaymentStatus, Refund, RefundStatus},
};

/// Our records of the payments of one trip, or of one payment of a debt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OurRecords {
    /// The trip's intent or the debt payment.
    pub purpose: Purpose,
    pub currency: Currency,
    /// Whether a step is unfinished. The processor's records may then be newer than ours.
    pub busy: bool,
    /// The hold and the additional charges.
    pub payments: Vec<OurPayment>,
    pub refunds: Vec<OurRefund>,
    pub disputes: Vec<OurDispute>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OurPayment {
    /// The payment's id at the processor, if it is known.
    pub id: Option<String>,
    /// The idempotency key of the step that created the payment.
    pub key: String,
    pub expected: ExpectedState,
}

/// The state that a payment must have at the processor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ExpectedState {
    /// The amount in minor units is on hold.
    Held(i64),
    /// The amount in minor units was captured.
    Taken(i64),
    /// The hold was released.
    GivenBack,
    /// The processor refused the payment or its capture, so no money is held or taken.
    Refused,
    /// The payment was not requested, or did not succeed.
    Nothing,
    /// The result of the request is unknown.
    Open,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OurRefund {
    /// The refund's id at the processor, if it is known.
    pub id: Option<String>,
    pub payment: String,
    /// The idempotency key of the step that created the refund.
    pub key: String,
    /// Minor units.
    pub amount: i64,
    /// Whether the refund succeeded; `None` while this is unknown.
    pub done: Option<bool>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OurDispute {
    /// The dispute's id at the processor.
    pub id: String,
    /// Minor units.
    pub amount: i64,
    pub status: DisputeStatus,
}

impl fmt::Display for ExpectedState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Held(minor) => write!(f, "held {minor}"),
            Self::Taken(minor) => write!(f, "taken {minor}"),
            Self::GivenBack => f.write_str("given back"),
            Self::Refused => f.write_str("refused"),
            Self::Nothing => f.write_str("nothing"),
            Self::Open => f.write_str("not answered"),
        }
    }
}

/// Compares a payment. `ours` is what the payment belongs to, if there is something.
pub fn payment(ours: Option<&OurRecords>, theirs: &Payment) -> Option<Finding> {
    let known = ours.and_then(|ours| known(ours, theirs));
    let expected = match (&theirs.label, known) {
        // Another application that uses the same processor account created the payment.
        (None, None) => return None,
        (_, Some(known)) => known.expected,
        (Some(_), None) => ExpectedState::Nothing,
    };
    let kind = payment_difference(expected, theirs, ours.map(|ours| ours.currency))?;
    Some(Finding {
        kind,
        subject: Subject::Payment(theirs.id.0.clone()),
        intent: intent(ours, theirs),
        ours: expected.to_string(),
        theirs: describe(theirs),
    })
}

/// What our records say was taken with this payment, in minor units.
pub(super) fn taken_here(ours: &OurRecords, theirs: &Payment) -> Option<i64> {
    let ExpectedState::Taken(minor) = known(ours, theirs)?.expected else {
        return None;
    };
    Some(minor)
}

/// The sum that the rider gets back, in minor units.
pub(super) fn refunded(payment: &Payment, refunds: &[Refund]) -> i64 {
    let counted = refunds
        .iter()
        .filter(|refund| is_refunded(refund) && !is_release(payment, refund));
    counted.map(|refund| refund.amount.minor).sum()
}

/// The intent that a payment belongs to according to our records, or else to its metadata.
fn intent(ours: Option<&OurRecords>, theirs: &Payment) -> Option<IntentId> {
    let label = theirs.label.as_ref().map(|label| label.purpose);
    ours.map(|ours| ours.purpose).or(label)?.intent()
}

/// Reports a payment of ours that does not exist at the processor.
pub fn missing_payment(ours: &OurRecords, id: &str) -> Option<Finding> {
    let payment = ours
        .payments
        .iter()
        .find(|payment| payment.id.as_deref() == Some(id))?;
    Some(Finding {
        kind: Kind::MissingThere,
        subject: Subject::Payment(id.to_owned()),
        intent: ours.purpose.intent(),
        ours: payment.expected.to_string(),
        theirs: "nothing".to_owned(),
    })
}

/// Finds our record of a payment by its id, or by its idempotency key if the response with the id
/// was lost.
fn known<'a>(ours: &'a OurRecords, theirs: &Payment) -> Option<&'a OurPayment> {
    let by_id = ours
        .payments
        .iter()
        .find(|payment| payment.id.as_deref() == Some(theirs.id.0.as_str()));
    let key = theirs.label.as_ref().map(|label| label.key.as_str());
    by_id.or_else(|| {
        ours.payments
            .iter()
            .find(|payment| payment.id.is_none() && key == Some(payment.key.as_str()))
    })
}

fn payment_difference(
    expected: ExpectedState,
    theirs: &Payment,
    currency: Option<Currency>,
) -> Option<Kind> {
    let amount = |ours: i64, theirs_minor: i64| {
        let same = ours == theirs_minor && currency == Some(theirs.amount.currency);
        (!same).then_some(Kind::AmountDiffers)
    };
    match (expected, &theirs.status) {
        (ExpectedState::Open, _) => None,
        (ExpectedState::Held(minor), PaymentStatus::Held) => amount(minor, theirs.amount.minor),
        (ExpectedState::Taken(minor), PaymentStatus::Captured { amount_minor }) => {
            amount(minor, *amount_minor)
        }
        (ExpectedState::GivenBack, PaymentStatus::Canceled)
        | (ExpectedState::Refused, PaymentStatus::Declined { .. } | PaymentStatus::Canceled)
        | (
            ExpectedState::Nothing,
            PaymentStatus::Declined { .. } | PaymentStatus::Canceled | PaymentStatus::Open { .. },
        ) => None,
        (ExpectedState::Nothing, PaymentStatus::Held | PaymentStatus::Captured { .. }) => {
            Some(Kind::MissingHere)
        }
        (
            ExpectedState::Held(_),
            PaymentStatus::Captured { .. }
            | PaymentStatus::Canceled
            | PaymentStatus::Declined { .. }
            | PaymentStatus::Open { .. },
        )
        | (
            ExpectedState::Taken(_),
            PaymentStatus::Held
            | PaymentStatus::Canceled
            | PaymentStatus::Declined { .. }
            | PaymentStatus::Open { .. },
        )
        | (
            ExpectedState::GivenBack,
            PaymentStatus::Held
            | PaymentStatus::Captured { .. }
            | PaymentStatus::Declined { .. }
            | PaymentStatus::Open { .. },
        )
        | (
            ExpectedState::Refused,
            PaymentStatus::Held | PaymentStatus::Captured { .. } | PaymentStatus::Open { .. },
        ) => Some(Kind::StateDiffers),
    }
}

fn describe(theirs: &Payment) -> String {
    let currency = theirs.amount.currency;
    match &theirs.status {
        PaymentStatus::Held => format!("held {}", theirs.amount),
        PaymentStatus::Captured { amount_minor } => {
            format!("taken {}", Money::new(*amount_minor, currency))
        }
        PaymentStatus::Canceled => "given back".to_owned(),
        PaymentStatus::Declined { code } => format!("refused: {code}"),
        PaymentStatus::Open { status, .. } => status.clone(),
    }
}

/// Compares the refunds of a payment. `theirs` are all its refunds at the processor.
pub fn refunds(ours: Option<&OurRecords>, payment: &Payment, theirs: &[Refund]) -> Vec<Finding> {
    let id = &payment.id.0;
    let known = |ours: &OurRecords| ours.payments.iter().any(|own| own.id.as_ref() == Some(id));
    if payment.label.is_none() && !ours.is_some_and(known) {
        // The payment belongs to another application.
        return Vec::new();
    }
    let own: Vec<&OurRefund> = ours
        .into_iter()
        .flat_map(|ours| &ours.refunds)
        .filter(|refund| refund.payment == *id)
        .collect();
    let intent = intent(ours, payment);
    let finding = |kind, refund: &str, ours: String, theirs: String| Finding {
        kind,
        subject: Subject::Refund {
            id: refund.to_owned(),
            payment: id.clone(),
        },
        intent,
        ours,
        theirs,
    };
    // A resolved mismatch opens again when its text changes. That is needed when a trip takes over an
    // adopted payment, because the adoption included its refunds.
    let is_lost = matches!(payment.status, PaymentStatus::Captured { .. })
        && ours.and_then(|ours| taken_here(ours, payment)).is_none();
    let missing = if is_lost { "no capture" } else { "nothing" };
    let mut found = Vec::new();
    for refund in theirs {
        let same = own.iter().find(|own| is_same(own, refund));
        let (kind, ours) = match (same, is_refunded(refund)) {
            (Some(own), is_refunded) => match refund_difference(own, refund, is_refunded) {
                Some(kind) => (kind, own.to_string()),
                None => continue,
            },
            (None, true) if !is_release(payment, refund) => (Kind::MissingHere, missing.to_owned()),
            (None, true | false) => continue,
        };
        found.push(finding(kind, &refund.id, ours, describe_refund(refund)));
    }
    for own in own {
        let there = theirs.iter().any(|refund| is_same(own, refund));
        if own.done == Some(true) && !there {
            let id = own.id.as_deref().unwrap_or(&own.key);
            found.push(finding(
                Kind::MissingThere,
                id,
                own.to_string(),
                "nothing".to_owned(),
            ));
        }
    }
    found
}

fn is_same(own: &OurRefund, theirs: &Refund) -> bool {
    let key = theirs.label.as_ref().map(|label| label.key.as_str());
    match &own.id {
        Some(id) => *id == theirs.id,
        None => key == Some(own.key.as_str()),
    }
}

fn refund_difference(own: &OurRefund, theirs: &Refund, is_refunded: bool) -> Option<Kind> {
    match own.done {
        None => None,
        Some(done) if done != is_refunded => Some(Kind::StateDiffers),
        Some(_) => (own.amount != theirs.amount.minor).then_some(Kind::AmountDiffers),
    }
}

/// Whether the rider receives the money.
const fn is_refunded(refund: &Refund) -> bool {
    match refund.status {
        RefundStatus::Pending | RefundStatus::Succeeded => true,
        RefundStatus::Failed { .. } => false,
    }
}

/// When less than the hold is captured, the remainder is released. Some processors show this as a
/// refund.
fn is_release(payment: &Payment, refund: &Refund) -> bool {
    match payment.status {
        PaymentStatus::Captured { amount_minor } => {
            refund.label.is_none() && refund.amount.minor == payment.amount.minor - amount_minor
        }
        PaymentStatus::Canceled => refund.label.is_none(),
        PaymentStatus::Held | PaymentStatus::Declined { .. } | PaymentStatus::Open { .. } => false,
    }
}

impl fmt::Display for OurRefund {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = match self.done {
            Some(true) => "given back",
            Some(false) => "refused",
            None => "not answered",
        };
        write!(f, "{state} {}", self.amount)
    }
}

fn describe_refund(refund: &Refund) -> String {
    match &refund.status {
        RefundStatus::Pending => format!("on its way back {}", refund.amount),
        RefundStatus::Succeeded => format!("given back {}", refund.amount),
        RefundStatus::Failed { reason } => format!("failed {}: {reason}", refund.amount),
    }
}

/// Compares a dispute. `theirs` is `None` if it does not exist at the processor.
pub fn dispute(ours: Option<&OurRecords>, id: &str, theirs: Option<&Dispute>) -> Option<Finding> {
    let known = ours.and_then(|ours| ours.disputes.iter().find(|dispute| dispute.id == id));
    let kind = match (known, theirs) {
        (None, None) => None,
        (Some(_), None) => Some(Kind::MissingThere),
        // The payment does not belong to this service, or no money has moved.
        (None, Some(theirs)) => {
            (ours.is_some() && theirs.status != DisputeStatus::Inquiry).then_some(Kind::MissingHere)
        }
        (Some(own), Some(theirs)) if own.amount != theirs.amount.minor => Some(Kind::AmountDiffers),
        (Some(own), Some(theirs)) => (own.status != theirs.status).then_some(Kind::StateDiffers),
    }?;
    let describe_dispute =
        |status: DisputeStatus, minor: i64| format!("{} {minor}", status.as_str());
    Some(Finding {
        kind,
        subject: Subject::Dispute(id.to_owned()),
        intent: ours.and_then(|ours| ours.purpose.intent()),
        ours: known.map_or_else(
            || "nothing".to_owned(),
            |own| describe_dispute(own.status, own.amount),
        ),
        theirs: theirs.map_or_else(
            || "nothing".to_owned(),
            |theirs| describe_dispute(theirs.status, theirs.amount.minor),
        ),
    })
}

#[cfg(test)]
mod tests;
