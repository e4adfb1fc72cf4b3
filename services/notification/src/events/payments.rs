//! Which messages follow from an event of a payment: what a rider should know or do. The charge
//! itself is in the message that the ride has ended.

use hexcab_chassis::Clock;
use hexcab_proto::{
    convert::{FieldError, money, name, timestamp},
    payment::v1::{CaptureFailed, PaymentEvent, RestDeclined, payment_event::Event},
};
use hexcab_types::{EventId, Money, RiderId, Timestamp};
use serde_json::Value;
use uuid::Uuid;

use super::TripNews;
use crate::domain::{
    message::{Kind, NewMessage},
    user::User,
};

/// Reads an event of a payment. Returns `None` if it concerns no rider. `city` is the city's clock,
/// and `clock` the machine's.
///
/// # Errors
/// If a field is missing or invalid.
pub fn read(
    event: &PaymentEvent,
    city: &Clock,
    clock: &Clock,
) -> Result<Option<TripNews>, FieldError> {
    let Some(what) = &event.event else {
        return Ok(None);
    };
    let Some(message) = message(what, |at| in_city(at, city, clock))? else {
        return Ok(None);
    };
    let rider = User::Rider(name::<RiderId>(&event.rider, "rider")?);
    // Such an event is still recorded, so that `hexcab verify` can tell it from a lost one.
    let messages = if is_below_minimum_charge(what) {
        Vec::new()
    } else {
        vec![NewMessage {
            amount: message.amount,
            reason: message.reason,
            expires_at: message.expires_at,
            ..NewMessage::new(rider, message.kind)
        }]
    };
    Ok(Some(TripNews {
        trip: name(&event.trip, "trip")?,
        at: timestamp(event.occur_time, "occur_time")?,
        messages,
        ends_offer: false,
        webhook_event: None,
        body: Value::Null,
        city: message.city,
        about: message.about,
        tells_passenger: false,
        pickup_eta_s: 0,
    }))
}

/// Returns the event of the trip that this event follows, if payment knows it.
///
/// # Errors
/// If it is not an id of an event.
pub fn trip_event(event: &PaymentEvent) -> Result<Option<EventId>, FieldError> {
    if event.trip_event.is_empty() {
        return Ok(None);
    }
    let id: Uuid = event
        .trip_event
        .parse()
        .map_err(|_| FieldError::new("trip_event", "is not the id of an event"))?;
    Ok(Some(id.into()))
}

struct PaymentMessage {
    kind: Kind,
    reason: &'static str,
    amount: Option<Money>,
    expires_at: Option<Timestamp>,
    city: String,
    about: String,
}

impl PaymentMessage {
    const fn new(kind: Kind, amount: Option<Money>) -> Self {
        Self {
            kind,
            reason: "",
            amount,
            expires_at: None,
            city: String::new(),
            about: String::new(),
        }
    }
}

fn message(
    event: &Event,
    in_city: impl Fn(Timestamp) -> Timestamp,
) -> Result<Option<PaymentMessage>, FieldError> {
    let refused = |owed| Some(PaymentMessage::new(Kind::PaymentRefused, owed));
    Ok(match event {
        Event::HoldDeclined(_) | Event::TipDeclined(_) => refused(None),
        Event::CaptureFailed(failed) => {
            refused(Some(money(failed.owed.clone(), "capture_failed.owed")?))
        }
        Event::RestDeclined(declined) => {
            refused(Some(money(declined.owed.clone(), "rest_declined.owed")?))
        }
        Event::ConfirmationRequired(required) => {
            let until = timestamp(required.expire_time, "confirmation_required.expire_time")?;
            Some(PaymentMessage {
                expires_at: Some(in_city(until)),
                about: required.url.clone(),
                ..PaymentMessage::new(Kind::ConfirmationRequired, None)
            })
        }
        Event::Refunded(refunded) => {
            let amount = money(refunded.amount.clone(), "refunded.amount")?;
            Some(PaymentMessage::new(Kind::Refunded, Some(amount)))
        }
        Event::RefundReturned(returned) => {
            let amount = money(returned.amount.clone(), "refund_returned.amount")?;
            Some(PaymentMessage::new(Kind::RefundReturned, Some(amount)))
        }
        Event::TripCorrected(corrected) => {
            let charge = money(corrected.charge.clone(), "trip_corrected.charge")?;
            let is_owed = corrected
                .owed
                .as_ref()
                .is_some_and(|owed| owed.amount_minor > 0);
            Some(PaymentMessage {
                city: corrected.city.clone(),
                reason: if is_owed { "OWED" } else { "" },
                ..PaymentMessage::new(Kind::FareCorrected, Some(charge))
            })
        }
        Event::ReceiptIssued(issued) => {
            let total = money(issued.total.clone(), "receipt_issued.total")?;
            Some(PaymentMessage {
                city: issued.city.clone(),
                about: issued.receipt.clone(),
                ..PaymentMessage::new(Kind::ReceiptIssued, Some(total))
            })
        }
        Event::HoldPlaced(_)
        | Event::Captured(_)
        | Event::Voided(_)
        | Event::HoldRaised(_)
        | Event::RaiseDeclined(_)
        | Event::CashCollected(_)
        | Event::TerminalCollected(_)
        | Event::Billed(_)
        | Event::InvoiceMailRequested(_)
        | Event::DebtIncurred(_)
        | Event::RestCharged(_)
        | Event::RefundFailed(_)
        | Event::TipCharged(_)
        | Event::ChargebackOpened(_)
        | Event::ChargebackClosed(_)
        | Event::PayoutBatchCreated(_)
        | Event::PayoutBatchConfirmed(_)
        | Event::MismatchFound(_)
        | Event::MismatchResolved(_) => None,
    })
}

/// Nothing is wrong with the card then, and the rider cannot pay such an amount alone.
fn is_below_minimum_charge(event: &Event) -> bool {
    matches!(
        event,
        Event::CaptureFailed(CaptureFailed { code, .. })
        | Event::RestDeclined(RestDeclined { code, .. }) if code == "amount_too_small"
    )
}

/// A machine time on the city's clock.
fn in_city(at: Timestamp, city: &Clock, clock: &Clock) -> Timestamp {
    let left = (at - clock.now()).to_std().unwrap_or_default();
    city.now() + city.to_city(left)
}
