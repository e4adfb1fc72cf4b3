//! The payment of one trip: the payment intent, its states, and the steps that the processor
//! carries out.
//!
//! - [`decide`]: state × command → event, or an error
//! - [`step`]: the steps that the processor carries out; [`plan`]: the request that a step
//!   requires, and what the responses mean
//! - [`reported`]: what the processor reports about payments, refunds and disputes
//! - `replay`: what the processor did between a backup and its restore is not repeated
//! - [`settlement`]: the steps that follow from a trip event
//! - [`answer`]: the state of an additional charge or a refund at the processor; [`purpose`]: what
//!   a payment is for
//! - [`refund`], [`tip`], [`dispute`], `correction`: one rule each
//!
//! The domain uses Stripe's words where Stripe has one. Rows, ledger facts, crash points and events
//! have other words for some of the same things, and keep them because they are stored or released:
//!
//! | domain                             | stored or sent                                     |
//! |------------------------------------|----------------------------------------------------|
//! | `StepKind::IncrementAuthorization` | step and ledger fact `raise`, `work.raise_to`      |
//! | `Intent::increment`                | `intents.raise_minor`                              |
//! | `Event::AuthorizationIncremented`  | event `HoldRaised`                                 |
//! | `Event::IncrementDeclined`         | event `RaiseDeclined`                              |
//! | `AdditionalCharge`                 | table `extras`, `work.extra`                       |
//! | `AdditionalChargeKind::Remainder`  | kind `REST`, ledger fact `rest`, `refunds.rest`    |
//! | `remainder` of a capture           | `intents.rest_minor`, `Captured.rest`              |
//! | `Event::RemainderCharged`          | event `RestCharged`                                |
//! | `Event::RemainderDeclined`         | event `RestDeclined`                               |
//! | `State::AwaitsPaymentInCar`        | `AWAITS_CASH` or `AWAITS_TERMINAL`                 |
//! | `State::PaidInCar`                 | `CASH_COLLECTED` or `TERMINAL_COLLECTED`           |
//! | `Event::PaidInCar`                 | event `CashCollected` or `TerminalCollected`       |
//!
//! Invariants:
//! - An intent in a terminal state changes only through refunds, tips and the remainder of its
//!   charge.
//! - A hold is captured at most once, and never for more than its amount.
//! - The idempotency key of a step depends on the intent and the step, never on the attempt.
//!
//! This module does not read the clock, access the database or call the processor. It uses only the
//! types of `hexcab-types` and the rules for cards in `hexcab-stripe`, and nothing else of this
//! service.

use std::fmt;

use hexcab_types::{ChargeId, DriverId, EventId, IntentId, Money, RiderId, Timestamp, TripId};

pub(crate) mod answer;
pub(crate) mod correction;
pub mod decide;
pub mod dispute;
pub(crate) mod plan;
pub(crate) mod purpose;
pub mod refund;
pub(crate) mod replay;
pub(crate) mod reported;
#[cfg(test)]
pub(crate) mod samples;
pub(crate) mod settlement;
pub(crate) mod step;
pub mod tip;
mod transition_error;

pub use answer::{AnswerState, FinalAnswer};
pub use purpose::Purpose;
pub use refund::Refund;
pub use settlement::Ending;
pub use step::{HoldStep, Step, StepKind};

/// The id that the processor gave to a payment or refund.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct ProcessorId(pub String);

impl fmt::Display for ProcessorId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

hexcab_types::text_enum! {
    /// How the rider pays.
    pub enum Method {
        /// By card: the processor first holds and later captures the amount.
        Card = "CARD",
        /// In cash to the driver, without the processor.
        Cash = "CASH",
        /// By card at the terminal in the car, without the processor. The terminal's provider owes
        /// the money to the house.
        Terminal = "TERMINAL",
        /// A customer pays by invoice, without a hold.
        Account = "ACCOUNT",
    }
}

impl Method {
    /// Whether the rider pays in the car at the end of the ride, so that nothing is held.
    pub const fn is_in_car(self) -> bool {
        match self {
            Self::Card | Self::Account => false,
            Self::Cash | Self::Terminal => true,
        }
    }
}

/// An amount that the processor holds on the rider's card.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hold {
    pub id: ProcessorId,
    /// The held amount, more than zero.
    pub amount: Money,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum State {
    /// The hold has not been requested yet, or its first request is in progress.
    RequiresHold,
    Held(Hold),
    /// The processor captured the hold. Terminal, but later refunds and charges are still counted.
    Captured {
        /// The hold before the capture.
        hold: Hold,
        /// The amounts that were captured, charged and refunded.
        taken: TakenAmounts,
    },
    /// The processor refused the capture. Terminal.
    CaptureFailed {
        /// The hold before the capture.
        hold: Hold,
        code: String,
        /// The amount that the rider owes.
        owed: Money,
    },
    /// The hold was released, or no hold was needed. Terminal.
    Voided {
        /// The released hold; `None` if the trip ended before a hold was requested.
        hold: Option<Hold>,
    },
    /// The processor refused the hold. Terminal: a refused payment cannot succeed later.
    Declined {
        code: String,
        /// The amount that the rider owes; `None` until the trip has ended.
        owed: Option<Money>,
    },
    /// The processor did not respond clearly to a request. The next attempt asks it for the result.
    Unknown(Unanswered),
    /// A trip that is paid in the car and has not ended.
    AwaitsPaymentInCar,
    /// The rider paid in the car, with the intent's method. Terminal.
    PaidInCar,
    /// A trip that was to be paid in the car had no ride, and the rider owes a fee. Terminal.
    Owed {
        /// The amount that the rider owes.
        owed: Money,
    },
    /// A trip on account that has not ended.
    AwaitsBilling,
    /// The customer owes the charge, and gets it on an invoice. Terminal.
    Billed,
}

/// The step whose result is unknown.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Unanswered {
    /// It is unknown whether the amount is held.
    Hold,
    /// The amount is held; it is unknown whether the hold was increased.
    IncrementAuthorization(Hold),
    /// The amount was held; it is unknown whether it was captured.
    Capture(Hold),
    /// The amount was held; it is unknown whether it was released.
    Void(Hold),
}

impl Unanswered {
    pub const fn step(&self) -> StepKind {
        match self {
            Self::Hold => StepKind::Hold,
            Self::IncrementAuthorization(_) => StepKind::IncrementAuthorization,
            Self::Capture(_) => StepKind::Capture,
            Self::Void(_) => StepKind::Void,
        }
    }
}

/// What the rider paid and owes for a trip, and what was refunded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TakenAmounts {
    /// Captured from the hold, more than zero.
    pub captured: Money,
    /// Charged separately, because the trip cost more than the hold.
    pub remainder: Money,
    /// The separate charge that the processor refused; the rider owes it.
    pub owed: Money,
    pub refunded: Money,
}

impl TakenAmounts {
    pub const fn captured(captured: Money) -> Self {
        let zero = Money::zero(captured.currency);
        Self {
            captured,
            remainder: zero,
            owed: zero,
            refunded: zero,
        }
    }
}

impl State {
    /// Whether the hold can no longer change.
    pub const fn is_terminal(&self) -> bool {
        match self {
            Self::Captured { .. }
            | Self::CaptureFailed { .. }
            | Self::Voided { .. }
            | Self::Declined { .. }
            | Self::PaidInCar
            | Self::Owed { .. }
            | Self::Billed => true,
            Self::RequiresHold
            | Self::Held(_)
            | Self::Unknown(_)
            | Self::AwaitsPaymentInCar
            | Self::AwaitsBilling => false,
        }
    }

    /// The hold, if the processor confirmed one.
    pub const fn hold(&self) -> Option<&Hold> {
        match self {
            Self::Held(hold)
            | Self::Captured { hold, .. }
            | Self::CaptureFailed { hold, .. }
            | Self::Unknown(
                Unanswered::IncrementAuthorization(hold)
                | Unanswered::Capture(hold)
                | Unanswered::Void(hold),
            ) => Some(hold),
            Self::Voided { hold } => hold.as_ref(),
            Self::RequiresHold
            | Self::Declined { .. }
            | Self::Unknown(Unanswered::Hold)
            | Self::AwaitsPaymentInCar
            | Self::PaidInCar
            | Self::Owed { .. }
            | Self::AwaitsBilling
            | Self::Billed => None,
        }
    }

    /// The amount that the rider owes because it could not be charged; `None` while this is not
    /// known.
    pub const fn owed(&self) -> Option<Money> {
        match self {
            Self::Captured { taken, .. } => Some(taken.owed),
            Self::CaptureFailed { owed, .. } | Self::Owed { owed } => Some(*owed),
            Self::Declined { owed, .. } => *owed,
            Self::RequiresHold
            | Self::Held(_)
            | Self::Voided { .. }
            | Self::Unknown(_)
            | Self::AwaitsPaymentInCar
            | Self::PaidInCar
            | Self::AwaitsBilling
            | Self::Billed => None,
        }
    }

    /// The paid amounts, if the hold was captured.
    pub const fn taken(&self) -> Option<&TakenAmounts> {
        match self {
            Self::Captured { taken, .. } => Some(taken),
            Self::RequiresHold
            | Self::Held(_)
            | Self::CaptureFailed { .. }
            | Self::Voided { .. }
            | Self::Declined { .. }
            | Self::Unknown(_)
            | Self::AwaitsPaymentInCar
            | Self::PaidInCar
            | Self::Owed { .. }
            | Self::AwaitsBilling
            | Self::Billed => None,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Intent {
    /// Created when the service receives the trip's first event.
    pub id: IntentId,
    /// The trip. Its earlier intents, if it has any, ended without a charge.
    pub trip: TripId,
    pub rider: RiderId,
    /// How the rider pays. A trip that is paid in the car can end with the other method for that.
    pub method: Method,
    /// The amount to hold, to pay in the car, or to bill. Zero if nothing will be held.
    pub amount: Money,
    /// The requested increase of the hold. Zero if there was no request or the processor refused
    /// it.
    pub increment: Money,
    pub state: State,
    /// How the trip ended; `None` while it has not.
    pub ending: Option<Ending>,
    /// The number of published events; it begins at 0.
    pub version: i64,
    /// The latest event of the trip that has opened the intent, ended the trip or increased the
    /// hold. `None` for intents from before this was recorded.
    pub trip_event: Option<EventId>,
    /// City time.
    pub created_at: Timestamp,
    /// City time.
    pub updated_at: Timestamp,
}

/// What a rider has to pay for a trip, and how it is divided.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Charge {
    /// The total including tax, zero or more.
    pub amount: Money,
    /// The driver's share; `None` if the trip had no driver.
    pub driver: Option<DriverPay>,
    /// The tax contained in `amount`, zero or more.
    pub tax: Money,
    /// The costs in `amount` that the driver entered, such as tolls; zero or more. They are a part
    /// of the driver's share, too.
    pub extras: Money,
    /// What rounding to the smallest coin added to `amount`; may be negative. It belongs to the
    /// platform.
    pub rounding: Money,
}

impl Charge {
    /// A charge without a driver, tax, extras and rounding.
    pub const fn new(amount: Money) -> Self {
        let zero = Money::zero(amount.currency);
        Self {
            amount,
            driver: None,
            tax: zero,
            extras: zero,
            rounding: zero,
        }
    }

    /// The amount without extras and rounding. It contains the tax, and commissions are a part of
    /// it.
    pub fn price(&self) -> Money {
        let minor = self
            .amount
            .minor
            .saturating_sub(self.extras.minor)
            .saturating_sub(self.rounding.minor);
        Money::new(minor.max(0), self.amount.currency)
    }

    pub const fn driver_due(&self) -> Money {
        match self.driver {
            Some(pay) => pay.amount,
            None => Money::zero(self.amount.currency),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DriverPay {
    pub driver: DriverId,
    /// Zero or more.
    pub amount: Money,
}

/// A charge in addition to the hold. It is a separate payment at the processor.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AdditionalCharge {
    pub id: ChargeId,
    pub kind: AdditionalChargeKind,
    /// More than zero.
    pub amount: Money,
    pub answer: AnswerState,
    /// City time.
    pub created_at: Timestamp,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AdditionalChargeKind {
    /// The part of a trip's charge that exceeds the hold. A trip has at most one; it is created
    /// when the hold is captured.
    Remainder,
    /// A tip, which the driver receives in full.
    Tip {
        /// The driver who receives the tip.
        driver: DriverId,
    },
}
