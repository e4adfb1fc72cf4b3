//! The messages about a trip that an operator has edited, or that is overdue.

use std::{
    collections::BTreeSet,
    sync::{Mutex, PoisonError},
};

use hexcab_proto::{
    convert::{FieldError, optional_name},
    trip::v1::{EditedPart, State, Trip, TripEdited, TripOverdue},
};

use super::{amount, bookings::question, driver};
use crate::domain::{
    message::{Kind, NEW_PHONE, NewMessage, PART_SEPARATOR},
    user::User,
};

pub fn of_edited(
    edited: &TripEdited,
    after: &Trip,
    rider: User,
) -> Result<Vec<NewMessage>, FieldError> {
    let mut messages = to_former_driver(
        &edited.former_driver,
        edited.former_state(),
        "EDITED",
        after,
    )?;
    let Some(part) = edited.parts().next() else {
        return Ok(messages);
    };
    let to_rider = NewMessage {
        reason: reason(edited),
        amount: amount(after.fare.clone())?,
        ..NewMessage::new(rider, Kind::RideEdited)
    };
    let promised = after.promise.as_ref().map(|promise| &promise.driver);
    let name = promised.unwrap_or(&after.driver);
    if !name.is_empty() {
        let user = driver(name, "after.driver")?;
        messages.push(if promised.is_some() && part == EditedPart::Time {
            question(user, Kind::RideMoved, after)?
        } else {
            NewMessage { user, ..to_rider }
        });
    }
    if !edited.is_further_trip {
        messages.push(to_rider);
    }
    Ok(messages)
}

/// The card has failed, so the driver must collect the fare. The rider has heard that from payment.
pub(super) fn of_payment_in_car(after: &Trip) -> Result<Vec<NewMessage>, FieldError> {
    let Some(driver) = optional_name(&after.driver, "after.driver")? else {
        return Ok(Vec::new());
    };
    Ok(vec![NewMessage {
        reason: "PAYMENT",
        amount: amount(after.fare.clone())?,
        ..NewMessage::new(User::Driver(driver), Kind::RideEdited)
    }])
}

/// Lists the parts. A reason is a static text, and there are only about a thousand such lists.
fn reason(edited: &TripEdited) -> &'static str {
    static REASONS: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());

    let parts: BTreeSet<EditedPart> = edited.parts().collect();
    let names: Vec<&str> = parts
        .iter()
        .map(|part| part.as_str_name().trim_start_matches("EDITED_PART_"))
        .chain(edited.has_new_phone.then_some(NEW_PHONE))
        .collect();
    let reason = names.join(PART_SEPARATOR);
    let mut reasons = REASONS.lock().unwrap_or_else(PoisonError::into_inner);
    reasons.get(reason.as_str()).copied().unwrap_or_else(|| {
        let reason = &*reason.leak();
        reasons.insert(reason);
        reason
    })
}

/// The rider may have had their ride hours ago, so they get no message.
pub fn of_overdue(overdue: &TripOverdue, after: &Trip) -> Result<Vec<NewMessage>, FieldError> {
    to_former_driver(
        &overdue.former_driver,
        overdue.former_state(),
        "OVERDUE",
        after,
    )
}

pub(super) fn to_former_driver(
    name: &str,
    former_state: State,
    reason: &'static str,
    after: &Trip,
) -> Result<Vec<NewMessage>, FieldError> {
    let Some(driver) = optional_name(name, "former_driver")? else {
        return Ok(Vec::new());
    };
    let kind = if former_state == State::Scheduled {
        Kind::PromiseEnded
    } else if former_state == State::Offered {
        Kind::OfferWithdrawn
    } else {
        Kind::TripTaken
    };
    Ok(vec![NewMessage {
        offer_number: after.epoch,
        reason,
        ..NewMessage::new(User::Driver(driver), kind)
    }])
}
