//! The ledger transfers of payments with which riders paid debts, and of the refunds and disputes
//! of invoices that were paid by card. They refer to the payment, not to a trip.
//!
//! The database function `debt_payment_story` defines how much every account receives, and the
//! trigger `debt_payment_agrees_with_ledger` compares it with the transfers at every commit.

use hexcab_ledger::{Account, Transfer, TransferPurpose};
use hexcab_types::{DebtPaymentId, Money, MoneyError, RiderId, Timestamp};

use super::domain::debt_payment::{DebtPayment, Payer};
use crate::intents::{
    domain::{FinalAnswer, Refund, dispute::Dispute},
    journal::{Direction, EventTransfers, disputed, refund_fact, refund_returned, refunded},
};

const fn transfers(payment: DebtPaymentId, at: Timestamp) -> EventTransfers {
    EventTransfers {
        reference: payment.uuid(),
        at,
        group: Vec::new(),
    }
}

const fn account(payer: Payer) -> Account {
    match payer {
        Payer::Rider(rider) => Account::Rider(rider),
        Payer::Customer { customer, .. } => Account::Customer(customer),
    }
}

pub fn paid(payment: DebtPaymentId, rider: RiderId, amount: Money, at: Timestamp) -> Vec<Transfer> {
    let from_rider = Direction {
        from: Account::Processor,
        to: Account::Rider(rider),
    };
    transfers(payment, at)
        .post("paid", TransferPurpose::DebtPayment, from_rider, amount)
        .group
}

pub fn refund(payment: &DebtPayment, refund: &Refund, at: Timestamp) -> Vec<Transfer> {
    let to_payer = Direction {
        from: account(payment.payer),
        to: Account::Processor,
    };
    transfers(payment.id, at)
        .add_pending(
            &refund_fact(refund),
            TransferPurpose::Refund,
            to_payer,
            refund.amount,
        )
        .group
}

/// The transfers for the processor's answer to a refund. The platform bears the refund.
///
/// # Errors
/// Fails if the amounts do not add up, which is a bug of this service.
pub fn refund_answered(
    payment: &DebtPayment,
    refund: &Refund,
    answer: &FinalAnswer,
    at: Timestamp,
) -> Result<Vec<Transfer>, MoneyError> {
    let transfers = transfers(payment.id, at);
    Ok(match answer {
        FinalAnswer::Done { .. } => {
            refunded(transfers, account(payment.payer), None, refund)?.group
        }
        FinalAnswer::Refused { .. } => transfers.void_pending(&refund_fact(refund)).group,
    })
}

/// The transfers for a refund that the rider's bank has returned.
///
/// # Errors
/// Fails if the amounts do not add up, which is a bug of this service.
pub fn returned(
    payment: &DebtPayment,
    refund: &Refund,
    at: Timestamp,
) -> Result<Vec<Transfer>, MoneyError> {
    let transfers = transfers(payment.id, at);
    Ok(refund_returned(transfers, account(payment.payer), None, refund)?.group)
}

pub fn dispute(payment: &DebtPayment, dispute: &Dispute, at: Timestamp) -> Vec<Transfer> {
    disputed(transfers(payment.id, at), dispute).group
}
