//! Which messages and which event for webhooks follow from a trip event. [`payments`] has those
//! about payments, and `bookings` those about trips that are booked ahead.
//!
//! People are notified about what others did: the rider who cancels a trip gets no message, but its
//! driver does.

mod bookings;
mod edits;
pub(crate) mod payments;

use hexcab_proto::{
    common::v1 as common,
    convert::{self, EnumText as _, FieldError, name, optional_name, required, timestamp},
    trip::v1::{
        self as trip, CancelReason, CancelledBy, ExclusionReason, ReleaseReason, Trip, TripEvent,
        trip_event::Event,
    },
};
use hexcab_types::{DriverId, Money, RiderId, Timestamp, TripId};
use serde_json::{Value, json};

use crate::domain::{
    message::{EXCHANGED, Kind, NewMessage},
    user::User,
    webhook_event::WebhookEvent,
};

/// Why a driver loses a trip that another one has already driven.
const DRIVEN: &str = "DRIVEN";

/// What must be recorded for an event of a trip or its payment.
#[derive(Debug, Clone, PartialEq)]
pub struct TripNews {
    pub trip: TripId,
    /// When it happened, by the city's clock.
    pub at: Timestamp,
    /// The messages, at most one for each user.
    pub messages: Vec<NewMessage>,
    /// Whether the driver does not have to answer the last offer any more.
    pub ends_offer: bool,
    /// The event for webhooks. They get no events of payments.
    pub webhook_event: Option<WebhookEvent>,
    pub body: Value,
    /// The id of the city, or empty if the event does not name it.
    pub city: String,
    /// What text messages and e-mails are about besides the trip: its driver, a receipt, or the
    /// page of the rider's bank. Otherwise empty.
    pub about: String,
    /// Whether a passenger with a phone gets the rider's text messages, too.
    pub tells_passenger: bool,
    /// When the new car of an exchange arrives, seconds. Otherwise 0.
    pub pickup_eta_s: i32,
}

impl TripNews {
    /// Whether the trip itself has changed, and not its payment. Earlier text messages about it are
    /// then outdated for everybody who gets a message about the change. Others still need theirs: a
    /// driver who has lost the trip must know it. Another destination outdates nothing, because
    /// the rider still needs the plate and the code. Neither does an edit that keeps the driver.
    pub fn changes_trip(&self) -> bool {
        self.webhook_event.is_some_and(|event| {
            self.ends_offer
                || ![
                    WebhookEvent::DestinationChanged,
                    WebhookEvent::Edited,
                    WebhookEvent::StopReached,
                    WebhookEvent::StopLeft,
                    WebhookEvent::Doubted,
                ]
                .contains(&event)
        })
    }

    /// Reads a trip event. Returns `None` for an event that this version does not know.
    ///
    /// # Errors
    /// If a field is missing or invalid.
    pub fn read(event: &TripEvent) -> Result<Option<Self>, FieldError> {
        let Some(what) = &event.event else {
            return Ok(None);
        };
        let after = event
            .after
            .as_ref()
            .ok_or_else(|| FieldError::new("after", "is required"))?;
        let at = timestamp(event.occur_time, "occur_time")?;
        let webhook_event = webhook_event(what);
        let mut messages = messages(what, &event.displaced_driver, after, at)?;
        if after.is_street_ride {
            // The rider has no account, and the driver began the ride themselves.
            messages.retain(|message| {
                matches!(message.user, User::Driver(_)) && message.kind != Kind::OfferMade
            });
        }
        Ok(Some(Self {
            trip: name(&event.trip, "trip")?,
            at,
            messages,
            ends_offer: ends_offer(what),
            webhook_event: Some(webhook_event),
            city: after.city.clone(),
            about: after.driver.clone(),
            tells_passenger: tells_passenger(after),
            pickup_eta_s: if let Event::Exchanged(exchanged) = what {
                exchanged.pickup_eta_s
            } else {
                0
            },
            body: json!({
                "type": webhook_event.as_str(),
                "timestamp": at,
                "data": data(after),
            }),
        }))
    }
}

/// Anybody can enter any number as that of a passenger in the app. So that orders which nobody
/// drives cannot send text messages to strangers, such a passenger gets none before a driver has
/// accepted.
pub(crate) fn tells_passenger(trip: &Trip) -> bool {
    let has_phone = trip
        .passenger
        .as_ref()
        .is_some_and(|passenger| !passenger.phone.is_empty());
    let had_driver = trip
        .exclusions
        .iter()
        .any(|exclusion| match exclusion.reason() {
            ExclusionReason::Released
            | ExclusionReason::Stalled
            | ExclusionReason::Reassigned
            | ExclusionReason::Exchanged => true,
            ExclusionReason::Unspecified
            | ExclusionReason::Declined
            | ExclusionReason::TimedOut
            | ExclusionReason::Withdrawn => false,
        });
    has_phone && (!trip.booked_by.is_empty() || !trip.driver.is_empty() || had_driver)
}

fn webhook_event(event: &Event) -> WebhookEvent {
    match event {
        Event::Requested(_) => WebhookEvent::Requested,
        Event::Scheduled(_) => WebhookEvent::Scheduled,
        Event::Activated(_) => WebhookEvent::Activated,
        Event::Promised(_) => WebhookEvent::Promised,
        Event::PromiseConfirmed(_) => WebhookEvent::PromiseConfirmed,
        Event::PromiseEnded(_) => WebhookEvent::PromiseEnded,
        Event::PickupReminded(_) => WebhookEvent::PickupReminded,
        Event::HandedOver(_) => WebhookEvent::HandedOver,
        Event::Moved(_) => WebhookEvent::Moved,
        Event::Edited(_) => WebhookEvent::Edited,
        Event::Overdue(_) => WebhookEvent::Overdue,
        Event::Doubted(_) => WebhookEvent::Doubted,
        Event::StopReached(_) => WebhookEvent::StopReached,
        Event::StopLeft(_) => WebhookEvent::StopLeft,
        Event::OfferMade(_) => WebhookEvent::OfferMade,
        Event::OfferAccepted(_) => WebhookEvent::OfferAccepted,
        Event::OfferDeclined(_) => WebhookEvent::OfferDeclined,
        Event::OfferExpired(_) => WebhookEvent::OfferExpired,
        Event::Exchanged(_) => WebhookEvent::Exchanged,
        Event::Released(_) => WebhookEvent::Released,
        Event::DriverArrived(_) => WebhookEvent::DriverArrived,
        Event::Started(_) => WebhookEvent::Started,
        Event::DestinationChanged(_) => WebhookEvent::DestinationChanged,
        Event::DriverKept(_) => WebhookEvent::DriverKept,
        Event::PaymentUnconfirmed(_) => WebhookEvent::PaymentUnconfirmed,
        Event::PaymentMethodChanged(_) => WebhookEvent::PaymentMethodChanged,
        Event::Completed(_) => WebhookEvent::Completed,
        Event::Cancelled(_) => WebhookEvent::Cancelled,
        Event::Expired(_) => WebhookEvent::Expired,
    }
}

/// Whether an offer has an answer or needs none.
fn ends_offer(event: &Event) -> bool {
    match event {
        Event::OfferAccepted(_)
        | Event::OfferDeclined(_)
        | Event::OfferExpired(_)
        | Event::Moved(_)
        | Event::Overdue(_)
        | Event::Cancelled(_) => true,
        Event::Edited(edited) => !edited.former_driver.is_empty(),
        Event::Started(started) => started.former_state() == trip::State::Offered,
        Event::Completed(completed) => completed.former_state() == trip::State::Offered,
        Event::Requested(_)
        | Event::Scheduled(_)
        | Event::Activated(_)
        | Event::Promised(_)
        | Event::PromiseConfirmed(_)
        | Event::PromiseEnded(_)
        | Event::PickupReminded(_)
        | Event::HandedOver(_)
        | Event::DestinationChanged(_)
        | Event::DriverKept(_)
        | Event::PaymentUnconfirmed(_)
        | Event::PaymentMethodChanged(_)
        | Event::OfferMade(_)
        | Event::Exchanged(_)
        | Event::Released(_)
        | Event::DriverArrived(_)
        | Event::StopReached(_)
        | Event::StopLeft(_)
        | Event::Doubted(_)
        | Event::Expired(_) => false,
    }
}

fn driver(of: &str, field: &str) -> Result<User, FieldError> {
    name::<DriverId>(of, field).map(User::Driver)
}

fn messages(
    event: &Event,
    displaced: &str,
    after: &Trip,
    at: Timestamp,
) -> Result<Vec<NewMessage>, FieldError> {
    let rider = User::Rider(name::<RiderId>(&after.rider, "after.rider")?);
    let to_rider = |kind| vec![NewMessage::new(rider, kind)];
    Ok(match event {
        // The rider has just requested the trip, or the driver answered or missed the offer.
        Event::Requested(_) | Event::Scheduled(_) | Event::OfferDeclined(_) => Vec::new(),
        // The rider knows of the promise, and does not care which company drives them.
        Event::PromiseConfirmed(_) | Event::HandedOver(_) => Vec::new(),
        // An operator has told the rider which car comes.
        Event::DriverKept(_) => Vec::new(),
        // Both are in the car.
        Event::StopReached(_) | Event::StopLeft(_) => Vec::new(),
        // An operator gets an alert, and calls the rider.
        Event::PaymentUnconfirmed(_) | Event::Doubted(_) => Vec::new(),
        Event::PaymentMethodChanged(_) => edits::of_payment_in_car(after)?,
        Event::DestinationChanged(changed) => of_new_destination(changed, after, rider)?,
        Event::Edited(edited) => edits::of_edited(edited, after, rider)?,
        Event::Overdue(overdue) => edits::of_overdue(overdue, after)?,
        Event::Promised(promised) => bookings::of_promised(promised, rider)?,
        Event::PromiseEnded(ended) => bookings::of_promise_ended(ended, rider)?,
        Event::PickupReminded(reminded) => bookings::of_reminded(reminded, after, rider)?,
        Event::Moved(moved) => bookings::of_moved(moved, after, rider)?,
        Event::OfferExpired(expired) if expired.operator.is_empty() => Vec::new(),
        // An operator gives the trip to another driver.
        Event::OfferExpired(expired) => vec![NewMessage {
            offer_number: expired.epoch,
            ..NewMessage::new(
                driver(&expired.driver, "offer_expired.driver")?,
                Kind::OfferWithdrawn,
            )
        }],
        Event::Activated(_) => bookings::of_activated(after, at, rider)?,
        Event::OfferMade(made) => {
            let offer = required(after.offer.clone(), "after.offer")?;
            let expires_at = timestamp(offer.expire_time, "after.offer.expire_time")?;
            vec![NewMessage {
                offer_number: made.epoch,
                expires_at: Some(expires_at),
                ..NewMessage::new(driver(&made.driver, "offer_made.driver")?, Kind::OfferMade)
            }]
        }
        Event::OfferAccepted(_) => to_rider(Kind::DriverFound),
        Event::DriverArrived(_) => to_rider(Kind::DriverArrived),
        Event::Started(started) => {
            let mut messages =
                edits::to_former_driver(displaced, started.former_state(), DRIVEN, after)?;
            messages.push(NewMessage::new(rider, Kind::RideStarted));
            messages
        }
        Event::Expired(_) => to_rider(Kind::NoDriverFound),
        Event::Completed(completed) => of_completed(*completed, displaced, after, rider)?,
        Event::Released(released) => {
            let reason = released.reason();
            let mut messages = to_rider(Kind::DriverLost);
            if reason != ReleaseReason::Driver {
                messages.push(NewMessage {
                    reason: text(reason, ReleaseReason::Unspecified),
                    ..NewMessage::new(
                        driver(&released.driver, "released.driver")?,
                        Kind::TripTaken,
                    )
                });
            }
            messages
        }
        Event::Exchanged(exchanged) => {
            let has_car_changed = !exchanged.former_driver.is_empty();
            let mut messages = vec![NewMessage {
                reason: if has_car_changed { EXCHANGED } else { "" },
                ..NewMessage::new(rider, Kind::DriverFound)
            }];
            messages.push(NewMessage {
                offer_number: exchanged.epoch,
                ..NewMessage::new(
                    driver(&exchanged.driver, "exchanged.driver")?,
                    Kind::TripAssigned,
                )
            });
            if let Some(former) =
                optional_name(&exchanged.former_driver, "exchanged.former_driver")?
            {
                messages.push(NewMessage {
                    offer_number: exchanged.former_epoch,
                    reason: EXCHANGED,
                    amount: amount(exchanged.compensation.clone())?,
                    ..NewMessage::new(User::Driver(former), Kind::TripTaken)
                });
            }
            messages
        }
        Event::Cancelled(cancelled) => of_cancelled(cancelled, after, rider)?,
    })
}

fn of_completed(
    completed: trip::TripCompleted,
    displaced: &str,
    after: &Trip,
    rider: User,
) -> Result<Vec<NewMessage>, FieldError> {
    let mut messages = edits::to_former_driver(displaced, completed.former_state(), DRIVEN, after)?;
    messages.push(NewMessage {
        amount: amount(after.charge.clone())?,
        ..NewMessage::new(rider, Kind::RideCompleted)
    });
    messages.push(NewMessage {
        amount: amount(after.driver_due.clone())?,
        ..NewMessage::new(driver(&after.driver, "after.driver")?, Kind::RideCompleted)
    });
    Ok(messages)
}

/// The new fare, for everybody but the one who changed the destination.
fn of_new_destination(
    changed: &trip::DestinationChanged,
    after: &Trip,
    rider: User,
) -> Result<Vec<NewMessage>, FieldError> {
    let fare = amount(after.fare.clone())?;
    Ok([rider, driver(&after.driver, "after.driver")?]
        .into_iter()
        .filter(|user| user.to_string() != changed.by)
        .map(|user| NewMessage {
            amount: fare,
            ..NewMessage::new(user, Kind::DestinationChanged)
        })
        .collect())
}

fn of_cancelled(
    cancelled: &trip::TripCancelled,
    after: &Trip,
    rider: User,
) -> Result<Vec<NewMessage>, FieldError> {
    let cancellation = after.cancellation.clone().unwrap_or_default();
    let by = cancellation.by();
    let reason = cancellation.reason();
    let reason = text(reason, CancelReason::Unspecified);
    let mut messages = Vec::new();
    if by != CancelledBy::Rider && !hexcab_proto::replacement::was_replaced(after) {
        messages.push(NewMessage {
            reason,
            amount: amount(cancellation.fee)?,
            ..NewMessage::new(rider, Kind::TripCancelled)
        });
    }
    let Some(driver) = optional_name(&cancelled.driver, "cancelled.driver")? else {
        return Ok(messages);
    };
    let driver = User::Driver(driver);
    if after.driver.is_empty() {
        // Without an open offer, the driver had promised the trip. One that was moved during its
        // search can have had offers before.
        let has_offer_ended = after.exclusions.iter().any(|one| one.epoch == after.epoch);
        let kind = if after.epoch == 0 || has_offer_ended {
            Kind::PromiseEnded
        } else {
            Kind::OfferWithdrawn
        };
        messages.push(NewMessage {
            offer_number: after.epoch,
            ..NewMessage::new(driver, kind)
        });
    } else if by != CancelledBy::Driver {
        messages.push(NewMessage {
            reason,
            amount: amount(after.driver_due.clone())?,
            ..NewMessage::new(driver, Kind::TripCancelled)
        });
    }
    Ok(messages)
}

/// The name of a value, or an empty text for the unspecified one.
fn text<T: convert::EnumText + PartialEq>(value: T, unspecified: T) -> &'static str {
    if value == unspecified {
        ""
    } else {
        value.text()
    }
}

fn amount(money: Option<common::Money>) -> Result<Option<Money>, FieldError> {
    money
        .map(|money| convert::money(Some(money), "amount"))
        .transpose()
}

/// The trip as webhooks see it. Whoever needs more reads it over REST.
fn data(trip: &Trip) -> Value {
    let id = |name: &str| name.split_once('/').map(|(_, id)| id.to_owned());
    let money = |money: &Option<common::Money>| {
        money.as_ref().map(
            |money| json!({"currency": money.currency_code, "amount_minor": money.amount_minor}),
        )
    };
    // What people have chosen, without what services add, such as `fleet:acme`.
    let needs = trip.needs.iter().filter(|need| !need.contains(':'));
    let cancellation = trip.cancellation.as_ref().map(|cancellation| {
        json!({
            "by": text(cancellation.by(), CancelledBy::Unspecified),
            "reason": text(cancellation.reason(), CancelReason::Unspecified),
        })
    });
    json!({
        "trip": id(&trip.name),
        "version": trip.version,
        "state": trip.state().text(),
        "city": trip.city,
        "product": trip.product,
        "rider": id(&trip.rider),
        "driver": id(&trip.driver),
        "payment_method": trip.payment_method().text(),
        "needs": needs.collect::<Vec<_>>(),
        "fare": money(&trip.fare),
        "charge": money(&trip.charge),
        "cancellation": cancellation,
        "is_street_ride": trip.is_street_ride,
        "waits_for_call": trip.waits_for_call,
    })
}

#[cfg(test)]
mod tests;
