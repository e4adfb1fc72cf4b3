//! The gateway's JSON messages, with only the fields that this client needs.

use hexcab_types::{Point, Timestamp};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

const METRES_PER_DEGREE_OF_LATITUDE: f64 = 111_195.0;

/// Coordinates in degrees.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct LatLon {
    pub lat: f64,
    pub lon: f64,
}

impl From<Point> for LatLon {
    fn from(point: Point) -> Self {
        Self {
            lat: point.lat(),
            lon: point.lon(),
        }
    }
}

impl LatLon {
    /// The point; `None` if the coordinates are out of range.
    pub fn point(self) -> Option<Point> {
        Point::from_degrees(self.lat, self.lon).ok()
    }

    pub fn json(self) -> serde_json::Value {
        serde_json::json!(self)
    }

    /// The place this many metres to the north.
    #[must_use]
    pub fn north(self, metres: f64) -> Self {
        Self {
            lat: self.lat + metres / METRES_PER_DEGREE_OF_LATITUDE,
            ..self
        }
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
        matches!(self, Self::Completed | Self::Cancelled | Self::Expired)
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
    pub pickup: LatLon,
    /// `None` for an order without a destination.
    pub dropoff: Option<LatLon>,
    /// How the rider pays, such as `CARD`.
    #[serde(default)]
    pub payment_method: String,
    /// The code that the rider tells the driver. Only riders receive it.
    pub start_code: Option<String>,
    /// Who cancelled the trip, and why.
    pub cancellation: Option<Cancellation>,
    /// The quoted price.
    pub fare: Option<Amount>,
    /// Set if the taximeter decides the price.
    pub meter: Option<Meter>,
    /// The final price.
    pub charge: Option<Amount>,
    /// When the trip was requested, in city time.
    pub created_at: Option<Timestamp>,
    /// When a driver accepted, in city time.
    pub accepted_at: Option<Timestamp>,
    /// When the driver arrived at the pickup, in city time.
    pub arrived_at: Option<Timestamp>,
    /// When the driver may report a no-show, in city time.
    pub no_show_at: Option<Timestamp>,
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
    pub pickup: LatLon,
    /// `None` for an order without a destination.
    pub dropoff: Option<LatLon>,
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
    pub destination: LatLon,
}

/// A driver's current offer and trip.
#[derive(Debug, Clone, Default, PartialEq, Deserialize)]
pub struct CurrentWork {
    pub offer: Option<Offer>,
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
        reason: Option<String>,
        /// The trip after the command.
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
        at: LatLon,
    },
    Start {
        trip: Uuid,
        /// The start code that the rider told the driver.
        code: String,
    },
    Complete {
        trip: Uuid,
        #[serde(flatten)]
        at: LatLon,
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
    /// Completes a trip whose price and payment method are fixed.
    pub const fn complete(trip: Uuid, at: LatLon) -> Self {
        Self::Complete {
            trip,
            at,
            metered: None,
            paid_with: None,
        }
    }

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

hexcab_types::text_enum! {
    /// What a driver does.
    #[derive(Serialize)]
    #[serde(rename_all = "snake_case")]
    pub enum Status {
        Available = "available",
        /// The driver drives to a pickup or waits there.
        EnRoute = "en_route",
        OnTrip = "on_trip",
        Offline = "offline",
    }
}

#[derive(Debug, Clone, Copy, Serialize)]
pub struct Ping {
    #[serde(flatten)]
    pub at: LatLon,
    /// In city time.
    pub recorded_at_ms: i64,
    pub status: Status,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub heading_deg: Option<u16>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub speed_cm_s: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub accuracy_m: Option<u32>,
}

impl Ping {
    pub const fn new(at: LatLon, time: Timestamp, status: Status) -> Self {
        Self {
            at,
            recorded_at_ms: time.timestamp_millis(),
            status,
            heading_deg: None,
            speed_cm_s: None,
            accuracy_m: None,
        }
    }
}

/// A message of a driver's app in its session.
#[derive(Debug, Clone, Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum AppMessage {
    Ping(Ping),
    /// Replaces the session's access token.
    Renew {
        request_id: String,
        token: String,
    },
    #[serde(untagged)]
    Command {
        /// The idempotency key.
        request_id: String,
        #[serde(flatten)]
        command: Command,
        /// The time of the tap. Without it, the command counts from its arrival.
        #[serde(skip_serializing_if = "Option::is_none")]
        recorded_at_ms: Option<i64>,
    },
}

impl AppMessage {
    pub fn command(
        request_id: impl ToString,
        command: Command,
        tapped_at: Option<Timestamp>,
    ) -> Self {
        Self::Command {
            request_id: request_id.to_string(),
            command,
            recorded_at_ms: tapped_at.map(|at| at.timestamp_millis()),
        }
    }

    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("all keys are strings")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pings_and_commands_have_the_json_format_of_the_gateway() {
        let trip = Uuid::from_u128(1);
        let at = LatLon::from(Point::from_degrees(37.7749, -122.4194).unwrap());
        let now = Timestamp::from_timestamp_millis(7).unwrap();
        let ping = Ping {
            heading_deg: Some(271),
            ..Ping::new(at, now, Status::EnRoute)
        };
        assert_eq!(
            AppMessage::Ping(ping).to_json(),
            r#"{"type":"ping","lat":37.7749,"lon":-122.4194,"recorded_at_ms":7,"status":"en_route","heading_deg":271}"#
        );
        assert_eq!(
            AppMessage::command("k", Command::Arrive { trip, at }, Some(now)).to_json(),
            format!(
                r#"{{"request_id":"k","type":"arrive","trip":"{trip}","lat":37.7749,"lon":-122.4194,"recorded_at_ms":7}}"#
            )
        );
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
