//! The messages to riders and drivers.

use std::time::Duration;

use hexcab_types::{Money, Timestamp, TripId, text_enum};

use super::user::User;

text_enum! {
    /// What happened, from the view of the user. The proto `MessageKind` describes each kind.
    pub enum Kind {
        /// To the driver: a trip is offered.
        OfferMade = "OFFER_MADE",
        /// To the driver: the trip was cancelled or given to another driver before they answered.
        OfferWithdrawn = "OFFER_WITHDRAWN",
        /// To the driver: an exchange gave them the trip.
        TripAssigned = "TRIP_ASSIGNED",
        /// To the driver: they do not have the trip any more.
        TripTaken = "TRIP_TAKEN",
        /// To the rider: the search for the driver of a booked trip began.
        SearchStarted = "SEARCH_STARTED",
        /// To the rider: the trip has a driver, or another one.
        DriverFound = "DRIVER_FOUND",
        /// To the rider: the trip has no driver any more.
        DriverLost = "DRIVER_LOST",
        /// To the rider: the driver is at the pickup.
        DriverArrived = "DRIVER_ARRIVED",
        RideStarted = "RIDE_STARTED",
        /// To both: the ride ended.
        RideCompleted = "RIDE_COMPLETED",
        /// To both, but not to the one who cancelled.
        TripCancelled = "TRIP_CANCELLED",
        /// To the rider: nobody took the trip.
        NoDriverFound = "NO_DRIVER_FOUND",
        /// To the rider: their card was refused.
        PaymentRefused = "PAYMENT_REFUSED",
        /// To the rider: their bank wants them to confirm the payment.
        ConfirmationRequired = "CONFIRMATION_REQUIRED",
        /// To the rider: they got money back.
        Refunded = "REFUNDED",
        /// To the rider: their bank did not accept a refund.
        RefundReturned = "REFUND_RETURNED",
        /// To the rider: there is a receipt or a credit note.
        ReceiptIssued = "RECEIPT_ISSUED",
        /// To either: an operator wrote to them.
        OperatorMessage = "OPERATOR_MESSAGE",
        /// To the rider of a booked trip, and to the driver who promised it and has to confirm it.
        PickupReminder = "PICKUP_REMINDER",
        /// To the rider: a driver promised the booked trip. To the driver: an operator gave it to
        /// them.
        RidePromised = "RIDE_PROMISED",
        /// To both: the driver who promised the booked trip will not drive it.
        PromiseEnded = "PROMISE_ENDED",
        /// To the rider: an operator moved the booked trip to another time. To the driver who
        /// promised it: they are asked again.
        RideMoved = "RIDE_MOVED",
        /// To either: the other side of the trip wrote to them.
        LineWritten = "LINE_WRITTEN",
        /// To both, but not to the one who changed it.
        DestinationChanged = "DESTINATION_CHANGED",
        /// To the rider: the car will be at the pickup much later than announced.
        DriverLate = "DRIVER_LATE",
        /// To both: an operator corrected the order. The reason names what has changed.
        RideEdited = "RIDE_EDITED",
        /// To the driver: the car has not set out, and another driver can get the trip.
        DepartureCheck = "DEPARTURE_CHECK",
        /// To the driver: they get no offers until they go online again.
        DriverPaused = "DRIVER_PAUSED",
        /// To the rider: a trip that has ended has another charge, or another unpaid part.
        FareCorrected = "FARE_CORRECTED",
    }
}

/// The reason of a message about an exchange of drivers.
pub(crate) const EXCHANGED: &str = "EXCHANGED";
/// The reason of a message about an edit lists its parts with this separator.
pub(crate) const PART_SEPARATOR: &str = ",";
/// The last part of such a reason, if the passenger has another phone number.
pub(crate) const NEW_PHONE: &str = "PHONE";
/// The reason of the cancellation of a trip that waited for a call.
const NOT_CALLED: &str = "NOT_CALLED";
/// That of a trip that stayed in doubt after a restore.
const UNCONFIRMED: &str = "UNCONFIRMED";

/// For how long after the event a device is notified about a message that has no expiry of its own.
/// Later, the trip has changed again.
const PUSH_KEPT: Duration = Duration::from_secs(10 * 60);

impl Kind {
    /// For how long from now on a device is notified about a message of this kind, which expires
    /// after `expires_in`. `age` is the time since the event, which is long after an outage. `None`
    /// if the user already knows, because they did it or sit in the car.
    pub fn push_for(self, expires_in: Option<Duration>, age: Duration) -> Option<Duration> {
        match self {
            Self::OfferMade
            | Self::OfferWithdrawn
            | Self::TripAssigned
            | Self::TripTaken
            | Self::DriverFound
            | Self::DriverLost
            | Self::DriverArrived
            | Self::TripCancelled
            | Self::NoDriverFound
            | Self::PaymentRefused
            | Self::ConfirmationRequired
            | Self::Refunded
            | Self::RefundReturned
            | Self::FareCorrected
            | Self::PickupReminder
            | Self::RidePromised
            | Self::PromiseEnded
            | Self::RideMoved
            | Self::RideEdited
            | Self::LineWritten
            | Self::DestinationChanged
            | Self::DriverLate
            | Self::DepartureCheck
            | Self::DriverPaused
            | Self::OperatorMessage => Some(expires_in.unwrap_or(PUSH_KEPT.saturating_sub(age))),
            Self::SearchStarted | Self::RideStarted | Self::RideCompleted | Self::ReceiptIssued => {
                None
            }
        }
    }

    /// Whether a message is sent in quiet hours, too: offers and changes of a driver's trips, and
    /// what a person needs who waits in the street or must act before the trip is lost. A ride can
    /// be booked ahead for such an hour.
    pub const fn ignores_quiet_hours(self) -> bool {
        match self {
            Self::OfferMade
            | Self::OfferWithdrawn
            | Self::TripAssigned
            | Self::TripTaken
            | Self::DriverLost
            | Self::DriverArrived
            | Self::TripCancelled
            | Self::NoDriverFound
            | Self::ConfirmationRequired
            | Self::PickupReminder
            | Self::PromiseEnded
            | Self::RideMoved
            | Self::RideEdited
            | Self::LineWritten
            | Self::DestinationChanged
            | Self::DriverLate
            | Self::DepartureCheck
            | Self::DriverPaused
            | Self::OperatorMessage => true,
            Self::SearchStarted
            | Self::RidePromised
            | Self::DriverFound
            | Self::RideStarted
            | Self::RideCompleted
            | Self::PaymentRefused
            | Self::Refunded
            | Self::RefundReturned
            | Self::FareCorrected
            | Self::ReceiptIssued => false,
        }
    }
}

/// A message that has no number yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewMessage {
    pub user: User,
    pub kind: Kind,
    /// The number of the offer, or 0.
    pub offer_number: i32,
    /// Why a trip was cancelled or taken, or an empty text.
    pub reason: &'static str,
    /// What the rider pays or the driver gets.
    pub amount: Option<Money>,
    /// When the message becomes useless, by the city's clock.
    pub expires_at: Option<Timestamp>,
}

impl NewMessage {
    /// A message without details.
    pub const fn new(user: User, kind: Kind) -> Self {
        Self {
            user,
            kind,
            offer_number: 0,
            reason: "",
            amount: None,
            expires_at: None,
        }
    }

    /// Whether the message is only in the log. A trip for which nobody called ends 12 hours after
    /// its estimate, which is usually at night, and nobody waits for its car. So does one in
    /// doubt. A note is for the driver, and the fields of an invoice concern neither side.
    pub fn is_silent(&self) -> bool {
        matches!(
            (self.reason, self.user),
            (NOT_CALLED | UNCONFIRMED | "INVOICE", _) | ("NOTE" | "NOTE,INVOICE", User::Rider(_))
        )
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Message {
    pub seq: i64,
    /// What happened. `None` for a kind of a newer version, which has written it before a rollback
    /// or during an upgrade.
    pub kind: Option<Kind>,
    /// The trip. Its id has only zeros if an operator's message is about none.
    pub trip: TripId,
    /// The number of the offer, or 0.
    pub offer_number: i32,
    /// Why a trip was cancelled or taken, or an empty text.
    pub reason: String,
    /// What an operator or the other side wrote, or an empty text.
    pub text: String,
    /// The name of the partner fleet whose operator wrote `text`, or an empty text.
    pub fleet_title: String,
    /// What the rider pays or the driver gets.
    pub amount: Option<Money>,
    /// When it happened, by the city's clock.
    pub created_at: Timestamp,
    /// When the message becomes useless, by the city's clock.
    pub expires_at: Option<Timestamp>,
}

#[cfg(test)]
mod tests {
    use hexcab_proto::{convert::EnumText as _, notification::v1::MessageKind};

    use super::*;

    #[test]
    fn the_proto_has_the_same_kinds() {
        for kind in Kind::ALL {
            assert!(MessageKind::from_text(kind.as_str()).is_some(), "{kind:?}");
        }
        let in_proto = (1..1_000).filter(|number| MessageKind::try_from(*number).is_ok());
        assert_eq!(in_proto.count(), Kind::ALL.len());
    }

    #[test]
    fn notifications_expire_with_the_offer_or_ten_minutes_after_the_event() {
        let minutes = |minutes: u64| Duration::from_secs(minutes * 60);
        let offer = Duration::from_secs(15);
        for (kind, expires_in, age, expected) in [
            (Kind::OfferMade, Some(offer), minutes(0), Some(offer)),
            (Kind::OfferMade, Some(offer), minutes(11), Some(offer)),
            (Kind::DriverArrived, None, minutes(0), Some(minutes(10))),
            (Kind::DriverArrived, None, minutes(4), Some(minutes(6))),
            (Kind::DriverArrived, None, minutes(11), Some(minutes(0))),
            (Kind::RideStarted, None, minutes(0), None),
        ] {
            assert_eq!(kind.push_for(expires_in, age), expected, "{kind:?} {age:?}");
        }
    }
}
