//! Remembers how a ride was to be paid before an edit chose a card, because that card can be
//! declined.

use hexcab_types::{CardId, OperatorId};
use serde::{Deserialize, Serialize};

use crate::domain::{Actor, Edited, PaymentMethod, State, Trip};

/// An edit has chosen the card that pays. If its bank declines, the ride goes on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct CardEdit {
    pub(crate) operator: OperatorId,
    /// How the ride was to be paid before, if that was in the car.
    pub(crate) in_car: Option<InCar>,
    /// The card whose hold the edit has released.
    pub(crate) held_card: Option<HeldCard>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct HeldCard {
    /// `None` is the rider's default card.
    pub(crate) card: Option<CardId>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub(crate) enum InCar {
    Cash,
    Terminal,
}

impl From<InCar> for PaymentMethod {
    fn from(method: InCar) -> Self {
        match method {
            InCar::Cash => Self::Cash,
            InCar::Terminal => Self::Terminal,
        }
    }
}

impl CardEdit {
    /// What the trip remembers after this edit of its payment.
    pub(crate) fn after(trip: &Trip, edited: &Edited) -> Option<Self> {
        let Actor::Operator(operator) = edited.by else {
            return None;
        };
        let before = &trip.order;
        let in_car = match before.payment_method {
            PaymentMethod::Cash => Some(InCar::Cash),
            PaymentMethod::Terminal => Some(InCar::Terminal),
            PaymentMethod::Card => trip.card_edit.and_then(|edit| edit.in_car),
            PaymentMethod::Account => None,
        };
        let had_hold = before.payment_method == PaymentMethod::Card
            && !matches!(edited.former_state, State::Scheduled(_));
        let goes_back = trip
            .card_edit
            .and_then(|edit| edit.held_card)
            .is_some_and(|held| held.card == edited.order.card);
        (edited.order.payment_method == PaymentMethod::Card).then_some(Self {
            operator,
            in_car,
            held_card: (had_hold && !goes_back).then_some(HeldCard { card: before.card }),
        })
    }
}
