//! Alerts for operators about the safety of riders and drivers.

use hexcab_types::{
    DriverId, OperatorId, Point, RiderId, Timestamp, TripId,
    id::{AlertId, InvoiceId},
    text_enum,
};
use serde_json::{Value, json};

use super::user::User;

text_enum! {
    pub enum AlertKind {
        /// A rider or driver calls for help.
        Sos = "SOS",
        /// The car stands still with the rider, while others around it drive.
        LongStop = "LONG_STOP",
        /// The ride is much longer than the way to its destination.
        Detour = "DETOUR",
        /// A text message about the trip has not reached the rider.
        NotReached = "NOT_REACHED",
        /// A driver's phone has marked a position as faked.
        FakedPosition = "FAKED_POSITION",
        /// The driver's positions do not support the fee for a no-show or a cancellation.
        FeeWaived = "FEE_WAIVED",
        /// A ride was charged by its distance, and a part of it has no positions.
        DistanceEstimated = "DISTANCE_ESTIMATED",
        /// A ride with a fixed price has ended far from its destination.
        EndedFar = "ENDED_FAR",
        /// The rider of a booked ride has not confirmed its payment for their bank.
        PaymentUnconfirmed = "PAYMENT_UNCONFIRMED",
        /// The pickup time of a booking has passed during an outage.
        BookingOverdue = "BOOKING_OVERDUE",
        /// A driver's step has arrived late, and does not fit the trip or its track.
        StepConflict = "STEP_CONFLICT",
        /// A pre-booking has no driver after its departure time, or its car will be late.
        BookingAtRisk = "BOOKING_AT_RISK",
        /// The car stands on its way to the pickup, and keeps the trip.
        DriverStanding = "DRIVER_STANDING",
        /// The driver reports that the passenger has left without paying.
        FareUnpaid = "FARE_UNPAID",
        /// The amount of a taximeter is far from the estimate, and is not confirmed.
        FareImplausible = "FARE_IMPLAUSIBLE",
        /// The trip was open in a restored backup, and may have been driven since.
        TripInDoubt = "TRIP_IN_DOUBT",
        /// The e-mail with an invoice, credit note or reminder was refused, or has failed for a week.
        InvoiceNotSent = "INVOICE_NOT_SENT",
    }
}

impl AlertKind {
    /// The event for webhooks. They get it only if they name it, because their subscription to all
    /// events is one to trips.
    pub const fn webhook_event(self) -> &'static str {
        match self {
            Self::Sos => "alert.sos",
            Self::LongStop => "alert.long_stop",
            Self::Detour => "alert.detour",
            Self::NotReached => "alert.not_reached",
            Self::FakedPosition => "alert.faked_position",
            Self::FeeWaived => "alert.fee_waived",
            Self::DistanceEstimated => "alert.distance_estimated",
            Self::EndedFar => "alert.ended_far",
            Self::PaymentUnconfirmed => "alert.payment_unconfirmed",
            Self::BookingOverdue => "alert.booking_overdue",
            Self::StepConflict => "alert.step_conflict",
            Self::BookingAtRisk => "alert.booking_at_risk",
            Self::DriverStanding => "alert.driver_standing",
            Self::FareUnpaid => "alert.fare_unpaid",
            Self::FareImplausible => "alert.fare_implausible",
            Self::TripInDoubt => "alert.trip_in_doubt",
            Self::InvoiceNotSent => "alert.invoice_not_sent",
        }
    }
}

/// What was measured about a ride.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Measured {
    /// For how long the car had not moved, in seconds.
    pub stopped_s: i32,
    /// The distance of the ride until then, in metres.
    pub driven_m: i32,
    /// The estimated distance to the destination, in metres.
    pub remaining_m: i32,
    /// The distance of the whole ride in its quote, in metres.
    pub expected_m: i32,
}

/// An alert that is about to be written.
#[derive(Debug, Clone, PartialEq)]
pub struct NewAlert {
    pub id: AlertId,
    pub kind: AlertKind,
    /// The id of the city, or empty if it is unknown.
    pub city: String,
    /// The trip, if there is one.
    pub trip: Option<TripId>,
    /// Who calls for help.
    pub user: Option<User>,
    pub driver: Option<DriverId>,
    pub rider: Option<RiderId>,
    pub invoice: Option<InvoiceId>,
    pub position: Option<Point>,
    /// Its accuracy in metres; 0 if unknown.
    pub accuracy_m: i32,
    /// What was measured about the ride.
    pub measured: Measured,
    /// The time, by the city's clock.
    pub at: Timestamp,
}

impl NewAlert {
    /// An alert that names no trip, person or place yet.
    pub fn new(id: AlertId, kind: AlertKind, city: String, at: Timestamp) -> Self {
        Self {
            id,
            kind,
            city,
            trip: None,
            user: None,
            driver: None,
            rider: None,
            invoice: None,
            position: None,
            accuracy_m: 0,
            measured: Measured::default(),
            at,
        }
    }

    pub fn body(&self) -> Value {
        let position = self
            .position
            .map(|at| json!({"lat": at.lat(), "lon": at.lon()}));
        json!({
            "type": self.kind.webhook_event(),
            "timestamp": self.at,
            "data": {
                "alert": self.id.to_string(),
                "city": self.city,
                "trip": self.trip.map(|id| id.to_string()),
                "user": self.user.map(|user| user.to_string()),
                "driver": self.driver.map(|id| id.to_string()),
                "rider": self.rider.map(|id| id.to_string()),
                "invoice": self.invoice.map(|id| id.to_string()),
                "position": position,
            },
        })
    }
}

/// An alert with what operators have done about it.
#[derive(Debug, Clone, PartialEq)]
pub struct Alert {
    /// What was raised. `position` is the newest one.
    pub raised: NewAlert,
    /// When the position or the state changed last, by the city's clock.
    pub updated_at: Timestamp,
    /// Who takes care of it, and since when.
    pub taken: Option<(OperatorId, Timestamp)>,
    pub closed: Option<(OperatorId, Timestamp)>,
    /// What was done.
    pub note: String,
}
