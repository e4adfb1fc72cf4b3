//! Creates the ledger transfers for each event of a payment. The transfers of an event are a group,
//! which the ledger writes completely or not at all.
//!
//! - Phase A creates pending transfers: [`hold`], [`increment_authorization`],
//!   [`additional_charge`], [`refund`].
//! - Phase C posts or voids them: [`of_event`].
//!
//! A rider's account is a clearing account. When the trip's charge is known, it is moved from the
//! rider's account to the driver, the tax account and the platform. The rider's payment is moved
//! into it. A negative balance is therefore what the rider owes, and a later payment does not have
//! to be divided again.
//!
//! Invariants:
//! - The id of a transfer is derived from the intent and the fact, so each fact is entered once.
//! - The ledger always agrees with the rows of the intent. The database function `intent_story`
//!   defines how much every account receives; a test compares the transfers of every event with it,
//!   and the trigger `intent_agrees_with_ledger` does so at every commit.
//!
//! This module does no I/O.

pub(crate) mod correction;

use hexcab_ledger::{Account, Action, Movement, Transfer, TransferId, TransferPurpose};
use hexcab_types::{DriverId, Money, MoneyError, Timestamp};
use uuid::Uuid;

use super::domain::{
    AdditionalCharge, AdditionalChargeKind, Charge, Ending, Intent, Method, Refund,
    decide::Event,
    dispute::{Dispute, DisputeState},
    settlement::EndingKind,
};

/// The account that a transfer debits, and the one that it credits.
pub(crate) struct Direction {
    pub(crate) from: Account,
    pub(crate) to: Account,
}

/// Collects the transfers of one event of an intent or a debt payment.
pub(crate) struct EventTransfers {
    /// The id of the intent or the debt payment.
    pub(crate) reference: Uuid,
    pub(crate) at: Timestamp,
    pub(crate) group: Vec<Transfer>,
}

impl EventTransfers {
    const fn new(intent: &Intent, at: Timestamp) -> Self {
        Self {
            reference: intent.id.uuid(),
            at,
            group: Vec::new(),
        }
    }

    fn add(mut self, fact: &str, code: TransferPurpose, action: Action) -> Self {
        self.group.push(Transfer {
            id: TransferId::derive(self.reference, fact),
            action,
            code,
            reference: self.reference,
            at: self.at,
        });
        self
    }

    /// Adds a posted transfer. A negative amount moves money in the other direction, and zero adds
    /// nothing.
    pub(crate) fn post(
        self,
        fact: &str,
        code: TransferPurpose,
        Direction { from, to }: Direction,
        amount: Money,
    ) -> Self {
        let (debit, credit) = if amount.minor < 0 {
            (to, from)
        } else {
            (from, to)
        };
        if amount.minor == 0 {
            return self;
        }
        let amount = Money {
            minor: amount.minor.abs(),
            ..amount
        };
        let movement = Movement {
            debit,
            credit,
            amount,
        };
        self.add(fact, code, Action::Post(movement))
    }

    pub(crate) fn add_pending(
        self,
        fact: &str,
        code: TransferPurpose,
        Direction { from, to }: Direction,
        amount: Money,
    ) -> Self {
        let movement = Movement {
            debit: from,
            credit: to,
            amount,
        };
        self.add(fact, code, Action::Pend(movement))
    }

    fn post_pending(self, pending_fact: &str, code: TransferPurpose, amount: Money) -> Self {
        let pending = TransferId::derive(self.reference, pending_fact);
        let fact = format!("{pending_fact}/kept");
        self.add(&fact, code, Action::PostPending { pending, amount })
    }

    pub(crate) fn void_pending(self, pending_fact: &str) -> Self {
        let pending = TransferId::derive(self.reference, pending_fact);
        let fact = format!("{pending_fact}/released");
        self.add(
            &fact,
            TransferPurpose::Release,
            Action::VoidPending { pending },
        )
    }
}

/// The direction of a card payment: the processor owes us what it takes from the rider.
const fn from_rider(intent: &Intent) -> Direction {
    Direction {
        from: Account::Processor,
        to: Account::Rider(intent.rider),
    }
}

/// The pending transfer for the hold of a new intent. Empty if nothing will be held.
pub fn hold(intent: &Intent, at: Timestamp) -> Vec<Transfer> {
    if intent.amount.minor == 0 {
        return Vec::new();
    }
    EventTransfers::new(intent, at)
        .add_pending(
            "hold",
            TransferPurpose::Hold,
            from_rider(intent),
            intent.amount,
        )
        .group
}

/// The pending transfer for the increase of an intent's hold.
pub fn increment_authorization(intent: &Intent, at: Timestamp) -> Vec<Transfer> {
    EventTransfers::new(intent, at)
        .add_pending(
            "raise",
            TransferPurpose::Hold,
            from_rider(intent),
            intent.increment,
        )
        .group
}

pub fn additional_charge(
    intent: &Intent,
    additional_charge: &AdditionalCharge,
    at: Timestamp,
) -> Vec<Transfer> {
    let code = match additional_charge.kind {
        AdditionalChargeKind::Remainder => TransferPurpose::Capture,
        AdditionalChargeKind::Tip { .. } => TransferPurpose::Tip,
    };
    EventTransfers::new(intent, at)
        .add_pending(
            &charge_fact(additional_charge),
            code,
            from_rider(intent),
            additional_charge.amount,
        )
        .group
}

pub fn refund(intent: &Intent, refund: &Refund, at: Timestamp) -> Vec<Transfer> {
    let to_rider = Direction {
        from: Account::Rider(intent.rider),
        to: Account::Processor,
    };
    EventTransfers::new(intent, at)
        .add_pending(
            &refund_fact(refund),
            TransferPurpose::Refund,
            to_rider,
            refund.amount,
        )
        .group
}

fn charge_fact(additional_charge: &AdditionalCharge) -> String {
    match additional_charge.kind {
        AdditionalChargeKind::Remainder => "rest".to_owned(),
        AdditionalChargeKind::Tip { .. } => format!("tip/{}", additional_charge.id),
    }
}

pub(crate) fn refund_fact(refund: &Refund) -> String {
    format!("refund/{}", refund.id)
}

/// The transfers for `event`. `before` is the intent before the event.
///
/// # Errors
/// Fails if the amounts do not add up, which is a bug of this service.
pub fn of_event(
    before: &Intent,
    event: &Event,
    at: Timestamp,
) -> Result<Vec<Transfer>, MoneyError> {
    let transfers = EventTransfers::new(before, at);
    let transfers = match event {
        Event::HoldPlaced { .. }
        | Event::ConfirmationRequired { .. }
        | Event::AuthorizationIncremented { .. }
        | Event::AnswerLost(_) => transfers,
        Event::HoldDeclined { .. } => release_hold(transfers, before),
        Event::IncrementDeclined { .. } => transfers.void_pending("raise"),
        Event::Captured { amount, .. } => {
            let transfers = capture(transfers, before, *amount)?;
            share(transfers, before, before.ending.as_ref())?
        }
        Event::CaptureFailed { .. } | Event::Voided => {
            let transfers = release_hold(transfers, before);
            share(transfers, before, before.ending.as_ref())?
        }
        // The pending transfer of a refused hold is already void.
        Event::DebtIncurred { .. } => share(transfers, before, before.ending.as_ref())?,
        Event::PaidInCar { amount } => {
            let transfers = share(transfers, before, before.ending.as_ref())?;
            paid_in_car(transfers, before, *amount)
        }
        Event::Billed { customer, amount } => {
            let from_customer = Direction {
                from: Account::Customer(*customer),
                to: Account::Rider(before.rider),
            };
            let code = TransferPurpose::Receivable;
            share(transfers, before, before.ending.as_ref())?.post(
                "receivable",
                code,
                from_customer,
                *amount,
            )
        }
        Event::RemainderCharged { amount } => {
            transfers.post_pending("rest", TransferPurpose::Capture, *amount)
        }
        Event::RemainderDeclined { .. } => transfers.void_pending("rest"),
        Event::TipCharged(tip) => tipped(transfers, before, tip),
        Event::TipDeclined(tip, _) => transfers.void_pending(&charge_fact(tip)),
        Event::Refunded(refund) => {
            let driver = before
                .ending
                .and_then(|ending| ending.charge.driver)
                .map(|pay| pay.driver);
            refunded(transfers, Account::Rider(before.rider), driver, refund)?
        }
        Event::RefundFailed(refund, _) => transfers.void_pending(&refund_fact(refund)),
        Event::RefundReturned(refund, _) => {
            let driver = before.ending.and_then(|ending| ending.charge.driver);
            refund_returned(
                transfers,
                Account::Rider(before.rider),
                driver.map(|pay| pay.driver),
                refund,
            )?
        }
        Event::ChargebackOpened(dispute) | Event::ChargebackClosed(dispute) => {
            disputed(transfers, dispute)
        }
    };
    Ok(transfers.group)
}

/// Posts the captured amount from the pending transfer of the hold, and the part above it from the
/// pending transfer of the increase.
fn capture(
    transfers: EventTransfers,
    intent: &Intent,
    amount: Money,
) -> Result<EventTransfers, MoneyError> {
    // The ledger posts at most the amount of a pending transfer, and the hold and its increase are
    // two of them.
    let of_hold = Money {
        minor: amount.minor.min(intent.amount.minor),
        ..amount
    };
    let transfers = transfers.post_pending("hold", TransferPurpose::Capture, of_hold);
    let of_increment = amount.minus(of_hold)?;
    Ok(if of_increment.minor > 0 {
        transfers.post_pending("raise", TransferPurpose::Capture, of_increment)
    } else if intent.increment.minor > 0 {
        transfers.void_pending("raise")
    } else {
        transfers
    })
}

/// Moves a payment in the car to the rider from whoever has the money: the driver, or the provider
/// of the terminal.
fn paid_in_car(transfers: EventTransfers, intent: &Intent, amount: Money) -> EventTransfers {
    let pay = intent.ending.and_then(|ending| ending.charge.driver);
    let (fact, code, from) = match (intent.method, pay) {
        (Method::Cash, Some(pay)) => (
            "cash",
            TransferPurpose::CashCollected,
            Account::Driver(pay.driver),
        ),
        (Method::Terminal, _) => (
            "terminal",
            TransferPurpose::TerminalCollected,
            Account::Terminal,
        ),
        (Method::Cash, None) | (Method::Card | Method::Account, _) => return transfers,
    };
    let to = Account::Rider(intent.rider);
    transfers.post(fact, code, Direction { from, to }, amount)
}

/// Voids the pending transfers of the hold and its increase, if there are any.
fn release_hold(mut transfers: EventTransfers, intent: &Intent) -> EventTransfers {
    let by_card = intent.method == Method::Card;
    if by_card && intent.amount.minor > 0 {
        transfers = transfers.void_pending("hold");
    }
    if by_card && intent.increment.minor > 0 {
        transfers = transfers.void_pending("raise");
    }
    transfers
}

/// Divides the trip's charge between the driver, the tax account and the platform, which receives
/// the remainder.
fn share(
    transfers: EventTransfers,
    intent: &Intent,
    ending: Option<&Ending>,
) -> Result<EventTransfers, MoneyError> {
    let Some(Ending { charge, kind, .. }) = ending else {
        return Ok(transfers);
    };
    let rider = Account::Rider(intent.rider);
    let revenue = platform_part(charge)?;
    let code = match kind {
        EndingKind::Driven => TransferPurpose::PlatformFee,
        EndingKind::Cancelled => TransferPurpose::CancellationFee,
        EndingKind::NoShow => TransferPurpose::NoShowFee,
    };
    let transfers = match charge.driver {
        Some(pay) => {
            let to_driver = Direction {
                from: rider,
                to: Account::Driver(pay.driver),
            };
            transfers.post(
                "driver_share",
                TransferPurpose::DriverShare,
                to_driver,
                pay.amount,
            )
        }
        None => transfers,
    };
    Ok(transfers
        .post(
            "tax",
            TransferPurpose::Tax,
            Direction {
                from: rider,
                to: Account::Tax,
            },
            charge.tax,
        )
        .post(
            "revenue",
            code,
            Direction {
                from: rider,
                to: Account::Revenue,
            },
            revenue,
        ))
}

/// The platform's part of a charge. It is negative if the driver earns more than the rider pays.
fn platform_part(charge: &Charge) -> Result<Money, MoneyError> {
    charge.amount.minus(charge.driver_due())?.minus(charge.tax)
}

fn tipped(transfers: EventTransfers, intent: &Intent, tip: &AdditionalCharge) -> EventTransfers {
    let pending_fact = charge_fact(tip);
    let transfers = transfers.post_pending(&pending_fact, TransferPurpose::Tip, tip.amount);
    match tip.kind {
        AdditionalChargeKind::Remainder => transfers,
        AdditionalChargeKind::Tip { driver } => {
            let to_driver = Direction {
                from: Account::Rider(intent.rider),
                to: Account::Driver(driver),
            };
            let fact = format!("{pending_fact}/driver");
            transfers.post(&fact, TransferPurpose::Tip, to_driver, tip.amount)
        }
    }
}

/// Moves the refund to the payer from those who bear it, and from the payer to the processor, which
/// pays it out.
pub(crate) fn refunded(
    transfers: EventTransfers,
    payer: Account,
    driver: Option<DriverId>,
    refund: &Refund,
) -> Result<EventTransfers, MoneyError> {
    let pending_fact = refund_fact(refund);
    let fact = |who: &str| format!("{pending_fact}/{who}");
    let platform = refund.platform_part()?;
    let mut transfers = transfers
        .post(
            &fact("revenue"),
            TransferPurpose::Refund,
            Direction {
                from: Account::Revenue,
                to: payer,
            },
            platform,
        )
        .post(
            &fact("tax"),
            TransferPurpose::Refund,
            Direction {
                from: Account::Tax,
                to: payer,
            },
            refund.tax_part,
        );
    if let Some(driver) = driver {
        let from_driver = Direction {
            from: Account::Driver(driver),
            to: payer,
        };
        transfers = transfers.post(
            &fact("driver"),
            TransferPurpose::Refund,
            from_driver,
            refund.driver_part,
        );
    }
    Ok(transfers.post_pending(&pending_fact, TransferPurpose::Refund, refund.amount))
}

/// Moves a refund that the payer's bank has returned to those who bore it.
pub(crate) fn refund_returned(
    transfers: EventTransfers,
    payer: Account,
    driver: Option<DriverId>,
    refund: &Refund,
) -> Result<EventTransfers, MoneyError> {
    let shares = [
        ("revenue", Some(Account::Revenue), refund.platform_part()?),
        ("tax", Some(Account::Tax), refund.tax_part),
        ("driver", driver.map(Account::Driver), refund.driver_part),
    ];
    let fact = format!("{}/returned", refund_fact(refund));
    let from_processor = Direction {
        from: Account::Processor,
        to: payer,
    };
    let mut transfers = transfers.post(
        &fact,
        TransferPurpose::RefundReversal,
        from_processor,
        refund.amount,
    );
    for (name, account, amount) in shares {
        if let Some(account) = account {
            let fact = format!("{fact}/{name}");
            transfers = transfers.post(
                &fact,
                TransferPurpose::RefundReversal,
                Direction {
                    from: payer,
                    to: account,
                },
                amount,
            );
        }
    }
    Ok(transfers)
}

/// The money that follows the new state of a dispute. The first decision ends what the opening
/// began. If the bank changes it later, the money moves between the processor and the platform's
/// losses.
pub(crate) fn disputed(transfers: EventTransfers, dispute: &Dispute) -> EventTransfers {
    use Account::{Disputes, Losses, Processor};
    use DisputeState::{Lost, Open, Won};
    use TransferPurpose::{Chargeback, ChargebackReversal};
    // The id of a transfer follows from its fact, so each further decision of the bank needs
    // another fact.
    let closed = || match dispute.reversals {
        0 => "closed".to_owned(),
        reversals => format!("closed/{reversals}"),
    };
    let (fact, code, from, to) = match (dispute.state, dispute.reversals > 0) {
        (Open, _) => ("opened".to_owned(), Chargeback, Disputes, Processor),
        (Won, false) => (closed(), ChargebackReversal, Processor, Disputes),
        (Won, true) => (closed(), ChargebackReversal, Processor, Losses),
        (Lost, false) => (closed(), Chargeback, Losses, Disputes),
        (Lost, true) => (closed(), Chargeback, Losses, Processor),
    };
    let fact = format!("dispute/{}/{fact}", dispute.id);
    transfers.post(&fact, code, Direction { from, to }, dispute.amount)
}

#[cfg(test)]
mod tests;
