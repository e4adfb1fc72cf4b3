//! The channels besides push notifications: which messages they carry, and for how long.

use std::time::Duration;

use hexcab_types::text_enum;

use super::{message::Kind, user::User};

text_enum! {
    /// A way to reach somebody whose app is not open.
    pub enum Channel {
        /// A text message to the phone of the account.
        Sms = "SMS",
        /// An e-mail to the address that the user has confirmed.
        Email = "EMAIL",
    }
}

/// For how long after the event a text message is useful. Later, the trip has changed again.
const SMS_KEPT: Duration = Duration::from_secs(10 * 60);
/// For how long after the event a receipt is sent, if the server for e-mail or the payment service
/// is down.
const EMAIL_KEPT: Duration = Duration::from_secs(3 * 24 * 3_600);

impl Channel {
    /// The channel for a message, if any. Only riders get text messages, and only about what they
    /// must know to get their ride. Drivers have the app open while they work, and an offer expires
    /// before they would read a text message.
    pub const fn for_message(kind: Kind, user: User) -> Option<Self> {
        match (kind, user) {
            (
                Kind::DriverFound
                | Kind::DriverLost
                | Kind::DriverArrived
                | Kind::TripCancelled
                | Kind::NoDriverFound
                | Kind::PickupReminder
                | Kind::RideMoved
                | Kind::RideEdited
                | Kind::LineWritten
                | Kind::DestinationChanged
                | Kind::ConfirmationRequired
                | Kind::DriverLate,
                User::Rider(_),
            ) => Some(Self::Sms),
            (Kind::ReceiptIssued, User::Rider(_)) => Some(Self::Email),
            (
                Kind::OfferMade
                | Kind::OfferWithdrawn
                | Kind::TripAssigned
                | Kind::TripTaken
                | Kind::SearchStarted
                | Kind::RideStarted
                | Kind::RideCompleted
                | Kind::PaymentRefused
                | Kind::Refunded
                | Kind::RefundReturned
                | Kind::FareCorrected
                | Kind::RidePromised
                | Kind::PromiseEnded
                | Kind::DepartureCheck
                | Kind::DriverPaused
                | Kind::OperatorMessage,
                User::Rider(_),
            )
            | (_, User::Driver(_)) => None,
        }
    }

    /// The channel for a message to a driver without the app: what they must know to get a ride and
    /// to drive it.
    pub const fn of_text_driver(kind: Kind) -> Option<Self> {
        match kind {
            Kind::OfferMade
            | Kind::TripAssigned
            | Kind::TripTaken
            | Kind::TripCancelled
            | Kind::PickupReminder
            | Kind::RidePromised
            | Kind::PromiseEnded
            | Kind::RideMoved
            | Kind::RideEdited
            | Kind::LineWritten
            | Kind::DestinationChanged => Some(Self::Sms),
            Kind::OfferWithdrawn
            | Kind::SearchStarted
            | Kind::DriverFound
            | Kind::DriverLost
            | Kind::DriverArrived
            | Kind::DriverLate
            | Kind::RideStarted
            | Kind::RideCompleted
            | Kind::NoDriverFound
            | Kind::PaymentRefused
            | Kind::ConfirmationRequired
            | Kind::Refunded
            | Kind::RefundReturned
            | Kind::FareCorrected
            | Kind::ReceiptIssued
            | Kind::DepartureCheck
            | Kind::DriverPaused
            | Kind::OperatorMessage => None,
        }
    }

    /// Whether a text message to a rider has the link to follow the car.
    pub fn follows_car(kind: Kind) -> bool {
        kind == Kind::DriverFound
    }

    /// Whether a message to a driver without the app has the link with which they answer the offer
    /// and drive the trip.
    pub fn has_offer_link(kind: Kind) -> bool {
        kind == Kind::OfferMade || kind == Kind::TripAssigned
    }

    /// For how long from now on a message is useful. `age` is the time since the event, which is
    /// long after an outage.
    pub fn useful_for(self, age: Duration) -> Duration {
        let kept = match self {
            Self::Sms => SMS_KEPT,
            Self::Email => EMAIL_KEPT,
        };
        kept.saturating_sub(age)
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[test]
    fn riders_get_text_messages_about_their_ride_and_e_mails_with_receipts() {
        let id = Uuid::from_u128(7);
        let kinds = |channel: Channel, user| {
            Kind::ALL
                .into_iter()
                .filter(move |kind| Channel::for_message(*kind, user) == Some(channel))
                .map(Kind::as_str)
                .collect::<Vec<_>>()
        };
        let rider = User::Rider(id.into());
        let driver = User::Driver(id.into());
        let expected = [
            "DRIVER_FOUND",
            "DRIVER_LOST",
            "DRIVER_ARRIVED",
            "TRIP_CANCELLED",
            "NO_DRIVER_FOUND",
            "CONFIRMATION_REQUIRED",
            "PICKUP_REMINDER",
            "RIDE_MOVED",
            "LINE_WRITTEN",
            "DESTINATION_CHANGED",
            "DRIVER_LATE",
            "RIDE_EDITED",
        ];
        assert_eq!(kinds(Channel::Sms, rider), expected);
        assert_eq!(kinds(Channel::Email, rider), ["RECEIPT_ISSUED"]);
        assert!(kinds(Channel::Sms, driver).is_empty() && kinds(Channel::Email, driver).is_empty());
    }

    #[test]
    fn a_text_message_is_useless_ten_minutes_after_the_event() {
        let minutes = |minutes: u64| Duration::from_secs(minutes * 60);
        assert_eq!(Channel::Sms.useful_for(minutes(4)), minutes(6));
        assert_eq!(Channel::Sms.useful_for(minutes(11)), Duration::ZERO);
        assert!(Channel::Email.useful_for(minutes(60)) > minutes(24 * 60));
    }
}
