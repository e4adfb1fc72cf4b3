//! Applies an event to an intent. This cannot fail, because [`super::decide`] has checked the
//! event.

use hexcab_types::Money;

use super::Event;
use crate::intents::domain::{Hold, Intent, State, TakenAmounts, Unanswered};

impl Intent {
    #[must_use]
    pub fn apply(self, event: &Event) -> Self {
        let version = self.version + i64::from(event.is_published());
        let state = match (self.state, event) {
            (_, Event::HoldPlaced { hold }) => State::Held(hold.clone()),
            (_, Event::HoldDeclined { code }) => State::Declined {
                code: code.clone(),
                owed: None,
            },
            (_, Event::ConfirmationRequired { .. }) => State::Unknown(Unanswered::Hold),
            (_, Event::AnswerLost(unanswered)) => State::Unknown(unanswered.clone()),
            (_, Event::PaidInCar { .. }) => State::PaidInCar,
            (_, Event::Billed { .. }) => State::Billed,
            (State::Declined { code, .. }, Event::DebtIncurred { owed }) => State::Declined {
                code,
                owed: Some(*owed),
            },
            (_, Event::DebtIncurred { owed }) => State::Owed { owed: *owed },
            (State::Captured { hold, taken }, event) => State::Captured {
                hold,
                taken: count(taken, event),
            },
            (state, Event::Voided) => State::Voided {
                hold: state.hold().cloned(),
            },
            (state, event) => match state.hold().cloned() {
                Some(hold) => of_hold(state, hold, event),
                None => state,
            },
        };
        let increment = match event {
            Event::IncrementDeclined { .. } => Money::zero(self.increment.currency),
            Event::HoldPlaced { .. }
            | Event::HoldDeclined { .. }
            | Event::ConfirmationRequired { .. }
            | Event::AuthorizationIncremented { .. }
            | Event::Captured { .. }
            | Event::CaptureFailed { .. }
            | Event::Voided
            | Event::AnswerLost(_)
            | Event::PaidInCar { .. }
            | Event::Billed { .. }
            | Event::DebtIncurred { .. }
            | Event::RemainderCharged { .. }
            | Event::RemainderDeclined { .. }
            | Event::Refunded(_)
            | Event::RefundFailed(..)
            | Event::RefundReturned(..)
            | Event::TipCharged(_)
            | Event::TipDeclined(..)
            | Event::ChargebackOpened(_)
            | Event::ChargebackClosed(_) => self.increment,
        };
        Self {
            state,
            increment,
            version,
            ..self
        }
    }
}

fn of_hold(state: State, hold: Hold, event: &Event) -> State {
    match event {
        Event::AuthorizationIncremented { to } => State::Held(Hold {
            amount: *to,
            ..hold
        }),
        Event::IncrementDeclined { .. } => State::Held(hold),
        Event::Captured { amount, .. } => State::Captured {
            hold,
            taken: TakenAmounts::captured(*amount),
        },
        Event::CaptureFailed { code, owed } => State::CaptureFailed {
            hold,
            code: code.clone(),
            owed: *owed,
        },
        Event::HoldPlaced { .. }
        | Event::HoldDeclined { .. }
        | Event::ConfirmationRequired { .. }
        | Event::Voided
        | Event::AnswerLost(_)
        | Event::PaidInCar { .. }
        | Event::Billed { .. }
        | Event::DebtIncurred { .. }
        | Event::RemainderCharged { .. }
        | Event::RemainderDeclined { .. }
        | Event::Refunded(_)
        | Event::RefundFailed(..)
        | Event::RefundReturned(..)
        | Event::TipCharged(_)
        | Event::TipDeclined(..)
        | Event::ChargebackOpened(_)
        | Event::ChargebackClosed(_) => state,
    }
}

/// Adds an event to the paid amounts. The sums cannot overflow, because `decide` has computed them
/// before.
fn count(taken: TakenAmounts, event: &Event) -> TakenAmounts {
    match event {
        Event::RemainderCharged { amount } => TakenAmounts {
            remainder: *amount,
            ..taken
        },
        Event::RemainderDeclined { owed, .. } => TakenAmounts {
            owed: *owed,
            ..taken
        },
        Event::Refunded(refund) => TakenAmounts {
            refunded: taken.refunded.plus(refund.amount).unwrap_or(taken.refunded),
            ..taken
        },
        Event::RefundReturned(refund, _) => TakenAmounts {
            refunded: taken
                .refunded
                .minus(refund.amount)
                .unwrap_or(taken.refunded),
            ..taken
        },
        Event::HoldPlaced { .. }
        | Event::HoldDeclined { .. }
        | Event::ConfirmationRequired { .. }
        | Event::AuthorizationIncremented { .. }
        | Event::IncrementDeclined { .. }
        | Event::Captured { .. }
        | Event::CaptureFailed { .. }
        | Event::Voided
        | Event::AnswerLost(_)
        | Event::PaidInCar { .. }
        | Event::Billed { .. }
        | Event::DebtIncurred { .. }
        | Event::RefundFailed(..)
        | Event::TipCharged(_)
        | Event::TipDeclined(..)
        | Event::ChargebackOpened(_)
        | Event::ChargebackClosed(_) => taken,
    }
}
