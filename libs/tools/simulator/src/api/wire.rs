//! The gateway's JSON messages, with only the fields that the simulator needs.

use chrono::{DateTime, Utc};
use hexcab_types::{Point, Timestamp};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

/// Coordinates in degrees.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Place {
    pub lat: f64,
    pub lon: f64,
}

impl From<Point> for Place {
    fn from(point: Point) -> Self {
        Self {
            lat: point.lat(),
            lon: point.lon(),
        }
    }
}

impl Place {
    /// The point; `None` if the coordinates are out of range.
    pub fn point(self) -> Option<Point> {
        Point::from_degrees(self.lat, self.lon).ok()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum State {
    /// The platform searches for a driver.
    Requested,
    Offered,
    /// The driver is on the way to the pickup.
    EnRoute,
    /// The driver waits at the pickup.
    Arrived,
    InProgress,
    Completed,
    /// The trip was cancelled before the ride, or ended by an operator.
    Cancelled,
    /// No driver was found in time.
    Expired,
    /// A state that this version does not know. It is ignored.
    #[serde(other)]
    Unknown,
}

impl State {
    pub const fn is_final(self) -> bool {
        match self {
            Self::Completed | Self::Cancelled | Self::Expired => true,
            Self::Requested
            | Self::Offered
            | Self::EnRoute
            | Self::Arrived
            | Self::InProgress
            | Self::Unknown => false,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Deserialize)]
pub struct TripView {
    pub id: Uuid,
    pub state: State,
    /// The number of the trip's last event.
    #[serde(default)]
    pub version: i64,
    /// The number of the trip's last offer; 0 before the first.
    #[serde(default)]
    pub epoch: i32,
    pub pickup: Place,
    /// `None` for an order without a destination.
    pub dropoff: Option<Place>,
    /// How the rider pays, such as `CARD`.
    #[serde(default)]
    pub payment_method: String,
    /// The code that the rider tells the driver. Only riders receive it.
    #[serde(default)]
    pub start_code: Option<String>,
    /// Who cancelled the trip, and why.
    #[serde(default)]
    pub cancellation: Option<Cancellation>,
    /// The quoted price.
    #[serde(default)]
    pub fare: Option<Amount>,
    /// Set if the taximeter decides the price.
    #[serde(default)]
    pub meter: Option<Meter>,
    /// The final price.
    #[serde(default)]
    pub charge: Option<Amount>,
    /// When the trip was requested, in city time.
    #[serde(default)]
    pub created_at: Option<DateTime<Utc>>,
    /// When a driver accepted, in city time.
    #[serde(default)]
    pub accepted_at: Option<DateTime<Utc>>,
    /// When the driver arrived at the pickup, in city time.
    #[serde(default)]
    pub arrived_at: Option<DateTime<Utc>>,
    /// When the driver may report a no-show, in city time.
    #[serde(default)]
    pub no_show_at: Option<DateTime<Utc>>,
}

/// The terms of a trip whose price the taximeter decides.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Meter {
    /// The highest amount that the driver can enter.
    pub limit: Option<Amount>,
}

impl TripView {
    /// How a simulated driver reports the payment, if the trip needs that.
    pub fn paid_with(&self) -> Option<&'static str> {
        (self.payment_method == "TERMINAL").then_some("TERMINAL")
    }

    /// What the taximeter of a simulated car shows: the estimate. `None` if the price was fixed
    /// before the ride.
    pub fn metered(&self) -> Option<Amount> {
        self.meter.as_ref().and(self.fare.clone())
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Amount {
    pub amount_minor: i64,
    /// The ISO 4217 code of the currency.
    pub currency: String,
}

/// Who cancelled a trip, and why.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Cancellation {
    /// Who cancelled it, such as `RIDER`.
    #[serde(default)]
    pub by: String,
    /// The reason, such as `CHANGED_MIND`.
    #[serde(default)]
    pub reason: String,
}

/// A signed price.
#[derive(Debug, Clone, PartialEq, Deserialize)]
pub struct Quote {
    /// The token to send with the trip request.
    pub token: String,
    /// The estimated duration of the ride in seconds.
    #[serde(default)]
    pub duration_s: f64,
}

#[derive(Debug, Clone, PartialEq, Deserialize)]
pub struct Offer {
    pub trip: Uuid,
    /// The offer number.
    pub epoch: i32,
    /// When the offer expires, in city time.
    pub expires_at: Timestamp,
    pub pickup: Place,
    /// `None` for an order without a destination.
    pub dropoff: Option<Place>,
    /// The estimated duration of the ride in seconds.
    #[serde(default)]
    pub duration_s: f64,
}

/// A suggestion to an idle driver to wait elsewhere.
#[derive(Debug, Clone, Copy, PartialEq, Deserialize)]
pub struct Suggestion {
    pub suggestion: Uuid,
    /// When the suggestion expires, in city time.
    pub expires_at: Timestamp,
    pub destination: Place,
}

/// A driver's current offer and trip.
#[derive(Debug, Clone, Default, PartialEq, Deserialize)]
pub struct CurrentWork {
    #[serde(default)]
    pub offer: Option<Offer>,
    #[serde(default)]
    pub trip: Option<TripView>,
}

/// A WebSocket message from the gateway to a driver or a rider.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum ServerMessage {
    Offer(Box<Offer>),
    Trip {
        trip: Box<TripView>,
        /// Whether the trip is assigned to this driver. Riders receive only their own trips.
        #[serde(default = "yes")]
        yours: bool,
    },
    Suggestion(Suggestion),
    /// How often the driver should send positions.
    PingInterval {
        /// In city seconds.
        interval_s: u32,
    },
    Result {
        /// The idempotency key of the command.
        request_id: Uuid,
        ok: bool,
        #[serde(default)]
        reason: Option<String>,
        /// The trip after the command.
        #[serde(default)]
        trip: Option<Box<TripView>>,
    },
    /// The gateway could not handle a message.
    Error {
        #[serde(default)]
        reason: String,
    },
    /// A message that this version does not know or need.
    #[serde(other)]
    Other,
}

const fn yes() -> bool {
    true
}

#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Command {
    Accept {
        trip: Uuid,
        epoch: i32,
    },
    Decline {
        trip: Uuid,
        epoch: i32,
    },
    /// Reports the arrival at the pickup.
    Arrive {
        trip: Uuid,
        #[serde(flatten)]
        at: Place,
    },
    Start {
        trip: Uuid,
        /// The start code that the rider told the driver.
        code: String,
    },
    Complete {
        trip: Uuid,
        #[serde(flatten)]
        at: Place,
        /// What the taximeter shows, if it decides the price.
        #[serde(skip_serializing_if = "Option::is_none")]
        metered: Option<Amount>,
        #[serde(skip_serializing_if = "Option::is_none")]
        paid_with: Option<&'static str>,
    },
    /// Gives the trip back before the ride.
    Release {
        trip: Uuid,
    },
    /// Reports that the rider did not come.
    NoShow {
        trip: Uuid,
    },
    /// Confirms a suggestion that the driver follows.
    Follow {
        suggestion: Uuid,
    },
    Dismiss {
        suggestion: Uuid,
    },
}

impl Command {
    /// The name of the command in the JSON.
    pub const fn verb(&self) -> &'static str {
        match self {
            Self::Accept { .. } => "accept",
            Self::Decline { .. } => "decline",
            Self::Arrive { .. } => "arrive",
            Self::Start { .. } => "start",
            Self::Complete { .. } => "complete",
            Self::Release { .. } => "release",
            Self::NoShow { .. } => "no_show",
            Self::Follow { .. } => "follow",
            Self::Dismiss { .. } => "dismiss",
        }
    }
}

#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct CommandMessage<'a> {
    /// The idempotency key.
    pub request_id: Uuid,
    #[serde(flatten)]
    pub command: &'a Command,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_has_the_json_format_of_the_gateway() {
        let trip = Uuid::from_u128(1);
        let command = Command::Arrive {
            trip,
            at: Place {
                lat: 37.5,
                lon: -122.5,
            },
        };
        let text = serde_json::to_value(CommandMessage {
            request_id: Uuid::from_u128(2),
            command: &command,
        });
        let expected = serde_json::json!({
            "request_id": Uuid::from_u128(2), "type": "arrive", "trip": trip, "lat": 37.5, "lon": -122.5
        });
        assert_eq!(text.unwrap(), expected);
    }

    #[test]
    fn unknown_messages_and_states_are_accepted() {
        let down = |text: &str| serde_json::from_str::<ServerMessage>(text);
        assert_eq!(
            down(r#"{"type":"weather","sun":true}"#).unwrap(),
            ServerMessage::Other
        );
        assert_eq!(
            down(r#"{"type":"driver_position","trip":"x","lat":1,"lon":2}"#).unwrap(),
            ServerMessage::Other
        );
        assert_eq!(
            serde_json::from_str::<State>(r#""SCHEDULED""#).unwrap(),
            State::Unknown
        );
        assert_eq!(
            serde_json::from_str::<State>(r#""EN_ROUTE""#).unwrap(),
            State::EnRoute
        );
    }

    #[test]
    fn offers_suggestions_and_results_are_parsed() {
        let id = Uuid::from_u128(1);
        let offer = format!(
            r#"{{"type":"offer","trip":"{id}","epoch":2,"expires_at":"2008-05-31T00:00:15Z","pickup":{{"lat":37.7,"lon":-122.4}},
            "dropoff":{{"lat":37.8,"lon":-122.4}},"pickup_eta_s":60,"duration_s":300,"distance_m":900,
            "driver_pay":{{"amount_minor":900,"currency":"USD"}},"traceparent":"00-a"}}"#
        );
        assert!(
            matches!(serde_json::from_str::<ServerMessage>(&offer).unwrap(), ServerMessage::Offer(offer) if offer.epoch == 2)
        );
        let suggestion = format!(
            r#"{{"type":"suggestion","suggestion":"{id}","expires_at":"2008-05-31T00:02:00Z","destination":{{"lat":37.7,"lon":-122.4}},
            "cell":"8928308280fffff","reason":"BETTER_CHANCE","text":"…","drive_s":300}}"#
        );
        assert!(
            matches!(serde_json::from_str::<ServerMessage>(&suggestion).unwrap(), ServerMessage::Suggestion(it) if it.suggestion == id)
        );
        let result = format!(
            r#"{{"type":"result","request_id":"{id}","ok":false,"reason":"OFFER_EXPIRED"}}"#
        );
        assert!(matches!(
            serde_json::from_str::<ServerMessage>(&result).unwrap(),
            ServerMessage::Result { ok: false, .. }
        ));
    }
}
