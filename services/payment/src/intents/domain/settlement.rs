//! Decides which payment steps a trip event requires: a hold when the trip is requested, an
//! increase of the hold when the trip gets more expensive, and a capture, a release or the entry of
//! a payment in the car when the trip ends.
//!
//! Invariants:
//! - A trip is settled once, by the first event that ends it. Older events that arrive later have
//!   no effect.
//! - A trip that is paid in the car or on account never uses the processor.
//!
//! The steps of an intent run in order, so this module does not need to know whether the hold has
//! succeeded.

use hexcab_stripe::card;
use hexcab_types::{
    CardId, Currency, EventId, Money, MoneyError, RiderId, Timestamp, TripId, id::CustomerId,
};

use super::{Charge, HoldStep, Intent, Method, State, decide::Command};

/// The part of a trip event that matters for the payment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TripNotice {
    pub trip: TripId,
    pub rider: RiderId,
    /// How the rider pays.
    pub method: Method,
    /// The card that the rider chose for the trip; `None` for their default card.
    pub card: Option<CardId>,
    /// Who pays a trip on account.
    pub customer: Option<CustomerId>,
    /// Whether the ride was booked ahead or by an operator, so that the rider is probably not at
    /// their phone.
    pub is_rider_absent: bool,
    /// The price of the trip's latest quote, zero or more.
    pub fare: Money,
    pub progress: TripProgress,
    /// The event that says so.
    pub event: EventId,
}

/// The stages of a trip that matter for the payment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TripProgress {
    /// The search for a driver began.
    Begun,
    /// The trip has another price: the ride began after the driver had to wait, or the destination
    /// was changed.
    Repriced {
        /// The waiting fee, zero or more.
        fee: Money,
    },
    Ended(Ending),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Ending {
    /// What the trip costs, and how the charge is divided.
    pub charge: Charge,
    /// Whether the charge is a fare or a fee.
    pub kind: EndingKind,
    /// City time.
    pub at: Timestamp,
}

hexcab_types::text_enum! {
    /// The ways in which a trip can end.
    pub enum EndingKind {
        Driven = "DRIVEN",
        /// The trip was cancelled, or no driver was found.
        Cancelled = "CANCELLED",
        /// The driver waited at the pickup and the rider did not come.
        NoShow = "NO_SHOW",
    }
}

/// Why a trip event is invalid. The event is sent to the dead letters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SettlementError {
    #[error("an amount of the trip is below zero")]
    Negative,
    #[error("an amount of the trip has another currency than the fare")]
    Currency,
    #[error("the tax of the trip is more than its charge")]
    Tax,
    /// A sum exceeds the range of 64-bit integers.
    #[error("an amount of the trip is too large")]
    Range,
    #[error("the trip is completed but has no driver")]
    NoDriver,
    #[error("the trip is on account but names no customer")]
    NoCustomer,
}

/// The changes that a trip event requires.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct SettlementSteps {
    /// Create the intent with this amount.
    pub open: Option<Money>,
    /// The rider paid in the car with this method instead of the intent's. Set only with `ending`.
    pub other_method: Option<Method>,
    /// Store how the trip ended.
    pub ending: Option<Ending>,
    /// Let the workers carry out these steps, in this order.
    pub steps: Vec<HoldStep>,
    /// Apply this command immediately, because the processor is not involved.
    pub command: Option<Command>,
}

impl Ending {
    pub const fn is_driven(&self) -> bool {
        match self.kind {
            EndingKind::Driven => true,
            EndingKind::Cancelled | EndingKind::NoShow => false,
        }
    }

    /// Whether the rider or the platform has to pay something.
    fn costs(&self) -> bool {
        self.charge.amount.minor > 0 || self.charge.driver_due().minor > 0
    }

    fn check(&self, currency: Currency) -> Result<(), SettlementError> {
        let Charge { amount, tax, .. } = self.charge;
        for amount in [amount, tax, self.charge.driver_due(), self.charge.extras] {
            check(amount, currency)?;
        }
        if self.charge.rounding.currency != currency {
            return Err(SettlementError::Currency);
        }
        if tax.minor > amount.minor {
            return Err(SettlementError::Tax);
        }
        if self.is_driven() && self.charge.driver.is_none() {
            return Err(SettlementError::NoDriver);
        }
        Ok(())
    }
}

/// Returns the changes that `notice` requires. `known` is the trip's intent if it already exists.
/// Events can arrive late and out of order, so the end of a trip may be the first event of it.
///
/// # Errors
/// Fails if the event contains impossible amounts.
pub fn required_steps(
    known: Option<&Intent>,
    notice: &TripNotice,
) -> Result<SettlementSteps, SettlementError> {
    let currency = known.map_or(notice.fare.currency, |intent| intent.amount.currency);
    let notice = &notice.payable()?;
    check(notice.fare, currency)?;
    match notice.progress {
        TripProgress::Begun => Ok(open_intent(known, notice.method, notice.fare)),
        TripProgress::Repriced { fee } => {
            check(fee, currency)?;
            let total = notice.fare.plus(fee).map_err(|_| SettlementError::Range)?;
            Ok(match known {
                None => open_intent(known, notice.method, total),
                Some(intent) => increase_hold(intent, total),
            })
        }
        TripProgress::Ended(ending) => {
            ending.check(currency)?;
            settle(known, notice, ending)
        }
    }
}

/// The steps of a trip whose payment method an operator has changed, if its intent must begin
/// again. That is possible because only an intent by card has moved money before the end.
pub(crate) fn steps_of_other_method(
    intent: &Intent,
    notice: &TripNotice,
) -> Result<Option<SettlementSteps>, SettlementError> {
    let is_chosen_in_car = matches!(notice.progress, TripProgress::Ended(_))
        && intent.method.is_in_car()
        && notice.method.is_in_car();
    if [Method::Card, notice.method].contains(&intent.method)
        || intent.ending.is_some()
        || is_chosen_in_car
    {
        return Ok(None);
    }
    check(notice.fare, intent.amount.currency)?;
    Ok(Some(required_steps(None, notice)?).filter(|steps| steps.open.is_some()))
}

/// Whether the trip does not need this intent's hold any more. A hold belongs to one card, so
/// another way to pay needs another intent.
pub(crate) fn is_superseded(intent: &Intent, notice: &TripNotice, has_other_payment: bool) -> bool {
    // A first event that arrives late has an outdated method. A declined intent has no hold, and
    // can itself record a payment in the car.
    let is_paid_otherwise = notice.method != Method::Card
        && notice.progress != TripProgress::Begun
        && !matches!(intent.state, State::Declined { .. });
    intent.method == Method::Card
        && intent.ending.is_none()
        && (has_other_payment || is_paid_otherwise)
}

impl TripNotice {
    /// Lets the hold of a trip by card cover a waiting fee of up to `reserve_minor`. Many accounts
    /// at a processor cannot increase a hold, and a second payment costs a second fee.
    #[must_use]
    pub fn with_waiting_reserve(mut self, reserve_minor: u32) -> Self {
        let begins_hold = self.method == Method::Card && self.progress == TripProgress::Begun;
        if begins_hold && self.fare.minor > 0 {
            self.fare.minor = self.fare.minor.saturating_add(reserve_minor.into());
        }
        self
    }

    /// Rounds all amounts to amounts that can be paid: a card cannot be charged a thousandth of a
    /// dinar.
    fn payable(&self) -> Result<Self, MoneyError> {
        let progress = match self.progress {
            TripProgress::Begun => TripProgress::Begun,
            TripProgress::Repriced { fee } => TripProgress::Repriced {
                fee: fee.payable()?,
            },
            TripProgress::Ended(ending) => {
                let amount = ending.charge.amount.payable()?;
                // The charge may consist of tax only. When it is rounded down, the tax must not
                // exceed it.
                let tax = ending.charge.tax;
                let rounded_off = ending.charge.amount.minor - amount.minor;
                let over = (tax.minor - amount.minor).clamp(0, rounded_off.max(0));
                let tax = Money::new(tax.minor - over, tax.currency);
                let charge = Charge {
                    amount,
                    tax,
                    ..ending.charge
                };
                TripProgress::Ended(Ending { charge, ..ending })
            }
        };
        let fare = self.fare.payable()?;
        Ok(Self {
            fare,
            progress,
            ..*self
        })
    }
}

impl From<MoneyError> for SettlementError {
    fn from(_: MoneyError) -> Self {
        Self::Range
    }
}

fn open_intent(known: Option<&Intent>, method: Method, amount: Money) -> SettlementSteps {
    // The intent exists if a later event has arrived before this one. A free trip needs no hold.
    if known.is_some() || amount.minor == 0 {
        return SettlementSteps::default();
    }
    let (amount, steps) = match method {
        Method::Card => (hold_amount(amount), vec![HoldStep::Place]),
        Method::Cash | Method::Terminal | Method::Account => (amount, Vec::new()),
    };
    SettlementSteps {
        open: Some(amount),
        steps,
        ..SettlementSteps::default()
    }
}

/// The amount to hold on the card: at least the minimum charge.
fn hold_amount(amount: Money) -> Money {
    let minor = amount
        .minor
        .max(card::minimum_charge(amount.currency).minor);
    Money { minor, ..amount }
}

/// A hold is never lowered, because the capture releases what it does not take. An intent has one
/// increase; what exceeds it is charged as the remainder.
fn increase_hold(intent: &Intent, total: Money) -> SettlementSteps {
    // A refused hold cannot be increased; the rider owes the charge when the trip ends.
    let refused = matches!(intent.state, State::Declined { .. });
    let overtaken = refused || intent.ending.is_some() || total.minor <= intent.amount.minor;
    let steps = match intent.method {
        Method::Card if !overtaken => vec![HoldStep::IncrementAuthorization { to: total }],
        Method::Card | Method::Cash | Method::Terminal | Method::Account => Vec::new(),
    };
    SettlementSteps {
        steps,
        ..SettlementSteps::default()
    }
}

fn settle(
    known: Option<&Intent>,
    notice: &TripNotice,
    ending: Ending,
) -> Result<SettlementSteps, SettlementError> {
    // The first event that ends a trip counts.
    let settled = known.is_some_and(|intent| intent.ending.is_some());
    let free = known.is_none() && notice.fare.minor == 0 && !ending.costs();
    if settled || free {
        return Ok(SettlementSteps::default());
    }
    let charge = ending.charge.amount;
    // An operator can have a booked ride paid in the car once its hold is declined.
    let is_moved_to_car = notice.method.is_in_car()
        && known.is_some_and(|intent| matches!(intent.state, State::Declined { .. }));
    let method = known
        .filter(|_| !is_moved_to_car)
        .map_or(notice.method, |intent| intent.method);
    // The trip's charge is known here, so the hold uses it instead of the quoted fare.
    let open = known.is_none().then_some(match method {
        Method::Card if charge.minor > 0 => hold_amount(charge),
        Method::Cash | Method::Terminal | Method::Account if charge.minor > 0 => charge,
        Method::Card | Method::Cash | Method::Terminal | Method::Account => notice.fare,
    });
    let (steps, command) = match method {
        Method::Card if charge.minor == 0 => (vec![HoldStep::Void], None),
        // The end of the trip is its first event here, so there is no hold to capture yet.
        Method::Card if known.is_none() => (vec![HoldStep::Place, HoldStep::Capture], None),
        Method::Card => (vec![HoldStep::Capture], None),
        Method::Cash | Method::Terminal => (Vec::new(), Some(in_car_command(&ending))),
        Method::Account if charge.minor == 0 => (Vec::new(), Some(Command::Void)),
        Method::Account => {
            let customer = notice.customer.ok_or(SettlementError::NoCustomer)?;
            (Vec::new(), Some(Command::Bill { customer }))
        }
    };
    // Riders decide between cash and the terminal when they pay.
    let has_changed = method != notice.method && method.is_in_car() && notice.method.is_in_car();
    Ok(SettlementSteps {
        open,
        other_method: (has_changed || is_moved_to_car).then_some(notice.method),
        ending: Some(ending),
        steps,
        command,
    })
}

/// A rider who was driven pays in the car. A rider who owes a fee without a ride cannot pay it
/// there.
const fn in_car_command(ending: &Ending) -> Command {
    if ending.charge.amount.minor == 0 {
        Command::Void
    } else if ending.is_driven() {
        Command::CollectInCar
    } else {
        Command::Owe
    }
}

fn check(amount: Money, currency: Currency) -> Result<(), SettlementError> {
    if amount.currency != currency {
        return Err(SettlementError::Currency);
    }
    if amount.minor < 0 {
        return Err(SettlementError::Negative);
    }
    Ok(())
}

#[cfg(test)]
mod tests;
