//! The messages about trips that are booked ahead: promises of drivers, and reminders.

use hexcab_proto::{
    convert::{FieldError, timestamp},
    trip::v1::{PickupReminded, PromiseEndReason, PromiseEnded, Trip, TripMoved, TripPromised},
};
use hexcab_types::Timestamp;

use super::{driver, text};
use crate::domain::{
    message::{Kind, NewMessage},
    user::User,
};

/// The rider learns who will drive them. A driver who promised the trip knows it, but not one who
/// got it from an operator.
pub fn of_promised(promised: &TripPromised, rider: User) -> Result<Vec<NewMessage>, FieldError> {
    let mut messages = vec![NewMessage::new(rider, Kind::RidePromised)];
    if !promised.operator.is_empty() {
        let driver = driver(&promised.driver, "promised.driver")?;
        messages.push(NewMessage::new(driver, Kind::RidePromised));
    }
    Ok(messages)
}

/// The rider learns that somebody else will come, and the driver that they lost the trip, unless
/// they withdrew themselves.
pub fn of_promise_ended(ended: &PromiseEnded, rider: User) -> Result<Vec<NewMessage>, FieldError> {
    let mut messages = vec![NewMessage::new(rider, Kind::PromiseEnded)];
    let reason = ended.reason();
    if reason != PromiseEndReason::Withdrawn {
        messages.push(NewMessage {
            reason: text(reason, PromiseEndReason::Unspecified),
            ..NewMessage::new(
                driver(&ended.driver, "promise_ended.driver")?,
                Kind::PromiseEnded,
            )
        });
    }
    Ok(messages)
}

/// Both are reminded.
pub fn of_reminded(
    reminded: &PickupReminded,
    after: &Trip,
    rider: User,
) -> Result<Vec<NewMessage>, FieldError> {
    let mut messages = vec![NewMessage::new(rider, Kind::PickupReminder)];
    if !reminded.driver.is_empty() {
        let driver = driver(&reminded.driver, "pickup_reminded.driver")?;
        messages.push(question(driver, Kind::PickupReminder, after)?);
    }
    Ok(messages)
}

/// The driver who promised the trip is asked whether they can come at the new time, too. The rider
/// knows it, unless an operator moved the trip. An open offer ends.
pub fn of_moved(
    moved: &TripMoved,
    after: &Trip,
    rider: User,
) -> Result<Vec<NewMessage>, FieldError> {
    let mut messages = Vec::new();
    if !moved.operator.is_empty() {
        messages.push(NewMessage::new(rider, Kind::RideMoved));
    }
    if !moved.driver.is_empty() {
        let driver = driver(&moved.driver, "moved.driver")?;
        messages.push(question(driver, Kind::RideMoved, after)?);
    }
    if !moved.offered_driver.is_empty() && moved.offered_driver != moved.driver {
        let driver = driver(&moved.offered_driver, "moved.offered_driver")?;
        messages.push(NewMessage {
            offer_number: after.epoch,
            ..NewMessage::new(driver, Kind::OfferWithdrawn)
        });
    }
    Ok(messages)
}

/// A message to the driver who promised the trip. It expires when they can no longer confirm it.
pub fn question(driver: User, kind: Kind, after: &Trip) -> Result<NewMessage, FieldError> {
    let promise = after.promise.as_ref();
    let confirm_until = promise.and_then(|promise| promise.confirm_until_time);
    let expires_at = confirm_until
        .map(|until| timestamp(Some(until), "after.promise.confirm_until_time"))
        .transpose()?;
    Ok(NewMessage {
        expires_at,
        ..NewMessage::new(driver, kind)
    })
}

/// The rider learns that a search begins. If it begins early, the trip goes to the driver who
/// promised it, and there is no search that the rider should know about.
pub fn of_activated(
    after: &Trip,
    at: Timestamp,
    rider: User,
) -> Result<Vec<NewMessage>, FieldError> {
    let others_from = after
        .activate_time
        .map(|at| timestamp(Some(at), "after.activate_time"))
        .transpose()?;
    match others_from {
        Some(others_from) if at <= others_from => Ok(Vec::new()),
        Some(_) | None => Ok(vec![NewMessage::new(rider, Kind::SearchStarted)]),
    }
}
