//! The messages that the gateway sends to apps over a session.

use hexcab_proto::{
    convert::EnumText as _,
    trip::v1::{Offer, PaymentMethod, Trip},
};
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use super::{
    MoneyView, PointView, instant,
    notification::MessageView,
    place::{OrderView, destination},
    resource_id,
    suggestion::{SuggestionOverView, SuggestionView},
    trip::{DriverPositionView, TripView, chosen_needs, note_to_driver},
    work::ShiftView,
};
use crate::api::{problem::Problem, text::EnumName};

/// A message to a rider.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum RiderMessage {
    /// The current state of the rider's trip.
    Trip {
        /// The trip.
        trip: Box<TripView>,
    },
    /// The position of the rider's driver.
    DriverPosition {
        /// The id of the trip.
        #[schemars(with = "Uuid")]
        trip: String,
        /// The position.
        #[serde(flatten)]
        at: DriverPositionView,
    },
    /// A message of the rider's log. Only after `listen`.
    Notification(MessageView),
    /// The rider sent a message that is invalid.
    Error(ErrorView),
}

/// A message to a driver.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum DriverMessage {
    /// An offer of a trip.
    Offer(Box<OfferView>),
    /// The current state of a trip that the driver has, had or was offered.
    Trip {
        /// The trip.
        trip: Box<TripView>,
        /// False when the driver has lost the trip or the offer.
        yours: bool,
    },
    /// A place where the driver could wait for a request.
    Suggestion(Box<SuggestionView>),
    /// A suggestion has ended.
    SuggestionOver(SuggestionOverView),
    /// How long the driver may still work. Only in a city with limits.
    Shift(ShiftView),
    /// How often the app should send positions. Every four seconds, until this message says
    /// something else.
    PingInterval(PingIntervalView),
    /// A message of the driver's log. Only after `listen`.
    Notification(MessageView),
    /// The result of a command.
    Result(ResultView),
    /// A message was invalid, or location rejected a ping.
    Error(ErrorView),
}

/// An offer of a trip to a driver.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct OfferView {
    /// The id of the trip.
    #[schemars(with = "Uuid")]
    pub trip: String,
    /// The offer number. The driver's reply must repeat it.
    #[schemars(example = 1)]
    pub epoch: i32,
    /// When the offer expires, by the city's clock.
    pub expires_at: Option<Timestamp>,
    /// The pickup point.
    pub pickup: Option<PointView>,
    /// The dropoff point; null for an open order.
    pub dropoff: Option<PointView>,
    /// The places, stops and counts.
    #[serde(flatten)]
    pub order: OrderView,
    /// Whether the taximeter or the distance driven decides the price. `driver_pay` is then an
    /// estimate, and for an open order the lowest pay.
    pub is_estimate: bool,
    /// Whether this is a swap. Accepting replaces the driver's present trip, if any. Declining has no
    /// consequence.
    pub is_swap: bool,
    /// The time of a pre-booked pickup, or null for a pickup as soon as possible.
    pub pickup_at: Option<Timestamp>,
    /// How the rider pays.
    #[schemars(with = "EnumName<PaymentMethod>")]
    pub payment_method: &'static str,
    /// Estimated drive to the pickup, seconds.
    #[schemars(example = 180)]
    pub pickup_eta_s: i32,
    /// Estimated duration of the ride, seconds.
    #[schemars(example = 840)]
    pub duration_s: i32,
    /// Estimated distance of the ride, metres.
    #[schemars(example = 5_200)]
    pub distance_m: i32,
    /// The driver's pay.
    pub driver_pay: Option<MoneyView>,
    /// What the vehicle must offer, such as wheelchair. The city's `needs` have the names.
    #[schemars(example = [&"wheelchair"])]
    pub needs: Vec<String>,
    /// What the driver should know, such as where the rider waits.
    #[schemars(example = &"rings at the back door")]
    pub note_to_driver: Option<String>,
    /// W3C trace context of the ride.
    #[schemars(example = &"00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01")]
    pub traceparent: String,
}

impl OfferView {
    pub fn new(trip: &Trip, offer: &Offer) -> Self {
        Self {
            trip: resource_id(&trip.name),
            epoch: offer.epoch,
            expires_at: instant(offer.expire_time),
            pickup: trip.pickup.map(Into::into),
            dropoff: destination(trip),
            order: OrderView::for_offer(trip),
            is_swap: false,
            is_estimate: trip.meter.is_some(),
            pickup_at: instant(trip.pickup_time),
            payment_method: trip.payment_method().text(),
            pickup_eta_s: offer.pickup_eta_s,
            duration_s: trip.trip_duration_s,
            distance_m: trip.trip_distance_m,
            driver_pay: trip.driver_pay.clone().map(Into::into),
            needs: chosen_needs(trip),
            note_to_driver: note_to_driver(trip),
            traceparent: trip.traceparent.clone(),
        }
    }
}

/// How often an app should send positions. The interval is longer while the platform has too much
/// work.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PingIntervalView {
    /// Time between two positions, seconds by the city's clock.
    #[schemars(example = 8)]
    pub interval_s: u32,
}

/// The result of a command.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct ResultView {
    /// The request id of the command.
    #[schemars(example = &"accept-4711")]
    pub request_id: String,
    /// Whether the command succeeded.
    pub ok: bool,
    /// The reason code of the error.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(example = &"OFFER_EXPIRED")]
    pub reason: Option<String>,
    /// The description of the error for people.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(example = &"the deadline of the offer has passed")]
    pub detail: Option<String>,
    /// The trip after the command, if the command changed one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trip: Option<Box<TripView>>,
}

impl ResultView {
    /// Creates the result of a command that may have no trip.
    pub fn done(request_id: String, outcome: Result<Option<Box<TripView>>, Problem>) -> Self {
        match outcome {
            Ok(trip) => Self {
                request_id,
                ok: true,
                reason: None,
                detail: None,
                trip,
            },
            Err(problem) => Self {
                request_id,
                ok: false,
                reason: Some(problem.reason),
                detail: Some(problem.detail),
                trip: None,
            },
        }
    }
}

/// An error that belongs to no command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ErrorView {
    /// The reason code, such as MESSAGE_INVALID.
    #[schemars(example = &"MESSAGE_INVALID")]
    pub reason: String,
    /// A description for people.
    #[schemars(example = &"the message is empty")]
    pub detail: String,
}

impl From<Problem> for ErrorView {
    fn from(problem: Problem) -> Self {
        Self {
            reason: problem.reason,
            detail: problem.detail,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_look_as_promised() {
        let at = DriverPositionView {
            lat: 37.5,
            lon: -122.5,
            heading_deg: 90,
            age_ms: 1200,
            eta_s: Some(240),
        };
        let position = RiderMessage::DriverPosition {
            trip: "t".to_owned(),
            at,
        };
        assert_eq!(
            serde_json::to_string(&position).unwrap(),
            r#"{"type":"driver_position","trip":"t","lat":37.5,"lon":-122.5,"heading_deg":90,"age_ms":1200,"eta_s":240}"#
        );
        let refused = Problem::field("epoch", "is required");
        let result = DriverMessage::Result(ResultView::done("r".to_owned(), Err(refused)));
        assert_eq!(
            serde_json::to_string(&result).unwrap(),
            r#"{"type":"result","request_id":"r","ok":false,"reason":"FIELD_INVALID","detail":"epoch: is required"}"#
        );
        let trip = DriverMessage::Trip {
            trip: Box::new(TripView::for_driver(&Trip::default())),
            yours: false,
        };
        let json = serde_json::to_value(&trip).unwrap();
        assert_eq!(
            (json["type"].as_str(), json["yours"].as_bool()),
            (Some("trip"), Some(false))
        );
    }
}
