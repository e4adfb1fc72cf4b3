//! What has happened in the course of a trip, and matters for a later command. Most trips have none
//! of it when they end.

use hexcab_types::{CardId, DriverId, OperatorId, Timestamp};
use serde::{Deserialize, Serialize};

use super::{Edited, EditedPart, Order, PaymentMethod, State, doubt::Doubt};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Course {
    /// While the driver is at the pickup: when the rider was told so.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) announced_at: Option<Timestamp>,
    /// One for each stop that the car has reached, in their order.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) stop_visits: Vec<StopVisit>,
    /// The driver who had accepted the trip until an edit took it from them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) unassigned_driver: Option<DriverId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) card_edit: Option<CardEdit>,
    /// What the passenger did not pay in the car.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) unpaid_minor: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) doubt: Option<Doubt>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StopVisit {
    pub(crate) reached_at: Timestamp,
    pub(crate) left_at: Option<Timestamp>,
}

/// An edit has chosen the card that pays. If its bank declines, the ride goes on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CardEdit {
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

impl Course {
    pub(super) fn note_edit(&mut self, before: &Order, edited: &Edited, at: Timestamp) {
        if matches!(edited.former_state, State::EnRoute(_) | State::Arrived(_)) {
            self.unassigned_driver = edited.former_driver().or(self.unassigned_driver);
        }
        if edited.state.progress().arrival() != edited.former_state.progress().arrival() {
            self.announced_at = Some(at);
        }
        if edited.parts.contains(&EditedPart::Payment) {
            let in_car = match before.payment_method {
                PaymentMethod::Cash => Some(InCar::Cash),
                PaymentMethod::Terminal => Some(InCar::Terminal),
                PaymentMethod::Card => self.card_edit.and_then(|edit| edit.in_car),
                PaymentMethod::Account => None,
            };
            let had_hold = before.payment_method == PaymentMethod::Card
                && !matches!(edited.former_state, State::Scheduled(_));
            let goes_back = self
                .card_edit
                .and_then(|edit| edit.held_card)
                .is_some_and(|held| held.card == edited.order.card);
            let held_card = (had_hold && !goes_back).then_some(HeldCard { card: before.card });
            self.card_edit =
                (edited.order.payment_method == PaymentMethod::Card).then_some(CardEdit {
                    operator: edited.operator,
                    in_car,
                    held_card,
                });
        }
    }

    /// The stop at which the car is.
    pub(crate) fn present_stop(&self) -> Option<(usize, StopVisit)> {
        let (index, visit) = self.stop_visits.iter().copied().enumerate().next_back()?;
        visit.left_at.is_none().then_some((index, visit))
    }
}
