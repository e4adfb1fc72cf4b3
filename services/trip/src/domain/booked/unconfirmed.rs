//! A hold that the rider has not confirmed for their bank (3-D Secure).
//!
//! Somebody who orders in the app has it open, so their trip is cancelled as for a declined card.
//! The rider of a booked ride may be asleep, or have no app. Their trip goes on without a hold, and
//! an operator can have it paid in the car. Otherwise its charge becomes the rider's debt.

use hexcab_types::{OperatorId, Timestamp};

use crate::domain::{
    Actor, Canceller, Command, Edit, Event, PaymentMethod, Refusal, Rules, State, Trip,
    decide::decide,
};

pub fn note(trip: &Trip, rules: &Rules, now: Timestamp) -> Result<Event, Refusal> {
    if trip.order.activates_at.is_some() || trip.order.booked_by.is_some() {
        return Ok(Event::PaymentUnconfirmed);
    }
    decide(
        trip,
        &Command::Cancel(Canceller::PaymentDeclined),
        rules,
        now,
    )
}

/// Only a trip whose hold has certainly failed can change, because the rider would otherwise pay
/// twice.
pub fn pay_in_car(
    trip: &Trip,
    operator: OperatorId,
    method: PaymentMethod,
    rules: &Rules,
) -> Result<Event, Refusal> {
    if !trip.is_payment_unconfirmed || !method.is_in_car() {
        return Err(Refusal::PaymentMethodFixed);
    }
    rules.check_payment_method(method)?;
    Ok(Event::PaymentMethodChanged { method, operator })
}

/// Whether a declined hold belongs to a card that an edit has chosen, or has given up.
pub(crate) fn has_edited_payment(trip: &Trip) -> bool {
    trip.card_edit.is_some() || trip.order.payment_method != PaymentMethod::Card
}

/// The ride stays as it was: it goes back to its former card, or is paid in the car again.
pub(crate) fn decline_edited_card(
    trip: &Trip,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    let edit = trip.card_edit.ok_or(Refusal::PaymentMethodFixed)?;
    if let Some(held) = edit.held_card
        && !matches!(trip.state, State::InProgress(_))
    {
        let back = Edit {
            payment_method: Some(PaymentMethod::Card),
            card: held.card,
            ..Edit::new(Actor::Operator(edit.operator), trip.version)
        };
        return decide(trip, &Command::Edit(Box::new(back)), rules, now);
    }
    Ok(edit.in_car.map_or(Event::PaymentUnconfirmed, |method| {
        Event::PaymentMethodChanged {
            method: method.into(),
            operator: edit.operator,
        }
    }))
}
