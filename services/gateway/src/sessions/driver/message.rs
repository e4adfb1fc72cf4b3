//! Parses the JSON messages that driver apps send over a WebSocket. [`crate::grpc`] creates the
//! same types from protobuf.

use hexcab_chassis::Secret;
use hexcab_proto::{
    location::v1::{DriverStatus, Ping},
    trip::v1::PaymentMethod,
};
use hexcab_types::{DriverId, RequestId, SuggestionId, TripId};
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};
use uuid::Uuid;

use super::{
    command::{Command, Completion, Step},
    suggestion::SuggestionReply,
};
use crate::{
    api::{
        problem::Problem,
        text::{EnumName, Label, enum_value},
    },
    callers::request_ids::{KeyText, key_in_json},
    views::{
        PointView,
        cost::{CostParam, extras},
        money::AmountParam,
    },
};

#[derive(Debug, Clone, PartialEq)]
pub enum DriverInput {
    Ping(PingMessage),
    Command(Command),
    SuggestionReply(SuggestionReply),
    /// Asks for the messages of the driver's log after this one.
    Listen(i64),
    /// The driver has all messages up to this one.
    Acknowledge(i64),
    /// A newer access token, which keeps the session open.
    Renew {
        request: RequestId,
        token: Secret,
    },
    Invalid(Problem),
}

/// A message, with its request id as the app has written it. The result repeats that text.
pub(crate) struct Received {
    pub(crate) input: DriverInput,
    pub(crate) request_id: String,
}

impl Received {
    pub(crate) fn parse(text: &str) -> Self {
        #[derive(Deserialize)]
        struct Written {
            request_id: String,
        }
        let mut received = Self::from(parse(text));
        if !matches!(received.input, DriverInput::Ping(_))
            && let Ok(Written { request_id }) = serde_json::from_str(text)
        {
            received.set_request_id(request_id);
        }
        received
    }

    /// A UUID keeps its canonical spelling, which apps rely on.
    pub(crate) fn set_request_id(&mut self, written: String) {
        self.request_id = written
            .parse::<RequestId>()
            .map_or(written, |id| id.to_string());
    }
}

impl From<DriverInput> for Received {
    fn from(input: DriverInput) -> Self {
        let request_id = match &input {
            DriverInput::Command(command) => command.request_text(),
            DriverInput::SuggestionReply(SuggestionReply { request, .. })
            | DriverInput::Renew { request, .. } => request.to_string(),
            DriverInput::Ping(_)
            | DriverInput::Listen(_)
            | DriverInput::Acknowledge(_)
            | DriverInput::Invalid(_) => String::new(),
        };
        Self { input, request_id }
    }
}

/// A driver's position, as a phone sends it.
#[derive(Debug, Clone, PartialEq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PingMessage {
    /// Latitude in degrees.
    #[schemars(example = 37.7793)]
    pub lat: f64,
    /// Longitude in degrees.
    #[schemars(example = -122.4193)]
    pub lon: f64,
    /// Milliseconds since 1970, by the phone's clock.
    #[serde(deserialize_with = "milliseconds")]
    #[schemars(example = 1_780_160_400_000i64)]
    pub recorded_at_ms: i64,
    /// Whether the driver is free, has a trip or is offline.
    #[serde(deserialize_with = "enum_value")]
    #[schemars(with = "EnumName<DriverStatus>")]
    pub status: DriverStatus,
    /// Degrees clockwise from north. A negative value means unknown.
    #[serde(default)]
    pub heading_deg: Option<f64>,
    /// Centimetres per second. A negative value means unknown.
    #[serde(default)]
    pub speed_cm_s: Option<f64>,
    /// Metres. A negative value means that the phone has no position.
    #[serde(default)]
    pub accuracy_m: Option<f64>,
    /// The product that the driver serves. Empty means standard.
    #[serde(default)]
    pub product: Label,
    /// Whether the operating system has marked the position as faked. It is then rejected, and
    /// operators get an alert.
    #[serde(default, alias = "mock")]
    pub is_mock: bool,
}

/// Milliseconds since 1970, by the same clock as the phone's positions.
#[derive(Debug, Clone, Copy, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct TapTime(#[serde(deserialize_with = "milliseconds")] i64);

impl From<TapTime> for i64 {
    fn from(time: TapTime) -> Self {
        time.0
    }
}

/// Some phones send fractions of a millisecond.
fn milliseconds<'de, D: Deserializer<'de>>(json: D) -> Result<i64, D::Error> {
    // An f64 holds whole numbers exactly up to 2^53, which is the year 287396.
    f64::deserialize(json).map(|time| time.round() as i64)
}

/// Rounds a measured value for the protobuf message, where 0 means unknown.
pub fn round_to_u32(measured: Option<f64>) -> u32 {
    // A value above the range becomes the largest u32.
    measured.map_or(0, |value| value.max(0.0).round() as u32)
}

/// A heading or a speed for location, where the largest number means unknown. iPhones send -1.
fn round_or_unknown(measured: Option<f64>) -> u32 {
    measured
        .filter(|value| *value >= 0.0)
        .map_or(u32::MAX, |value| value.round() as u32)
}

impl PingMessage {
    /// Converts the message to a ping of this driver for location.
    ///
    /// # Errors
    /// FIELD_INVALID when the coordinates are out of range, POSITION_MISSING when the phone has no
    /// position.
    pub fn ping(self, driver: DriverId) -> Result<Ping, Problem> {
        let point = PointView {
            lat: self.lat,
            lon: self.lon,
        }
        .point("")?;
        if self.accuracy_m.is_some_and(|accuracy| accuracy < 0.0) {
            let detail = "accuracy_m: is negative, which means that the phone has no position";
            return Err(Problem::new(
                StatusCode::BAD_REQUEST,
                "POSITION_MISSING",
                detail,
            ));
        }
        Ok(Ping {
            driver: String::new(),
            lat_e7: point.lat_e7(),
            lon_e7: point.lon_e7(),
            record_time_ms: self.recorded_at_ms,
            status: self.status.into(),
            product: self.product.into(),
            heading_deg: round_or_unknown(self.heading_deg),
            speed_cm_s: round_or_unknown(self.speed_cm_s),
            accuracy_m: round_to_u32(self.accuracy_m),
            driver_id: driver.uuid().into_bytes().to_vec(),
            feature_set: 0,
            is_mock: self.is_mock,
        })
    }
}

/// How a passenger pays in the car.
#[derive(Debug, Clone, Copy, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum PaidWith {
    #[serde(alias = "cash")]
    Cash,
    #[serde(alias = "terminal")]
    Terminal,
}

impl PaidWith {
    pub const fn method(said: Option<Self>) -> PaymentMethod {
        match said {
            Some(Self::Cash) => PaymentMethod::Cash,
            Some(Self::Terminal) => PaymentMethod::Terminal,
            None => PaymentMethod::Unspecified,
        }
    }
}

/// A message of a driver's app over the WebSocket.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(tag = "type", rename_all = "snake_case", deny_unknown_fields)]
pub enum MessageJson {
    /// The driver's position.
    Ping(PingMessage),
    /// Accepts an offer.
    Accept {
        /// The id of the command: a new text, such as a UUID, and the same one for a retry.
        #[serde(deserialize_with = "key_in_json")]
        #[schemars(with = "KeyText")]
        request_id: RequestId,
        /// The id of the trip.
        #[schemars(with = "Uuid")]
        trip: TripId,
        /// The number of the offer.
        #[schemars(example = 1)]
        epoch: i32,
    },
    /// Declines an offer.
    Decline {
        /// The id of the command.
        #[serde(deserialize_with = "key_in_json")]
        #[schemars(with = "KeyText")]
        request_id: RequestId,
        /// The id of the trip.
        #[schemars(with = "Uuid")]
        trip: TripId,
        /// The number of the offer.
        #[schemars(example = 1)]
        epoch: i32,
    },
    /// Reports the arrival at the pickup.
    Arrive {
        /// The id of the command.
        #[serde(deserialize_with = "key_in_json")]
        #[schemars(with = "KeyText")]
        request_id: RequestId,
        /// The id of the trip.
        #[schemars(with = "Uuid")]
        trip: TripId,
        /// The latitude of the driver in degrees.
        #[schemars(example = 37.7793)]
        lat: f64,
        /// The longitude of the driver in degrees.
        #[schemars(example = -122.4193)]
        lon: f64,
        /// The accuracy that the phone reports, metres.
        #[serde(default)]
        accuracy_m: Option<f64>,
        /// When the driver tapped: milliseconds since 1970, by the same clock as the phone's positions.
        /// Without it, the step counts from its arrival.
        #[serde(default)]
        #[schemars(example = 1_780_160_400_000i64)]
        recorded_at_ms: Option<TapTime>,
    },
    /// Starts the ride.
    Start {
        /// The id of the command.
        #[serde(deserialize_with = "key_in_json")]
        #[schemars(with = "KeyText")]
        request_id: RequestId,
        /// The id of the trip.
        #[schemars(with = "Uuid")]
        trip: TripId,
        /// The four digits that the rider tells the driver. Not needed without `needs_code`.
        #[serde(default)]
        #[schemars(example = &"4711")]
        code: String,
        /// When the driver tapped: milliseconds since 1970, by the same clock as the phone's positions.
        /// Without it, the step counts from its arrival.
        #[serde(default)]
        #[schemars(example = 1_780_160_400_000i64)]
        recorded_at_ms: Option<TapTime>,
    },
    /// Completes the ride.
    Complete {
        /// The id of the command.
        #[serde(deserialize_with = "key_in_json")]
        #[schemars(with = "KeyText")]
        request_id: RequestId,
        /// The id of the trip.
        #[schemars(with = "Uuid")]
        trip: TripId,
        /// The latitude of the driver in degrees.
        #[schemars(example = 37.7793)]
        lat: f64,
        /// The longitude of the driver in degrees.
        #[schemars(example = -122.4193)]
        lon: f64,
        /// What the taximeter shows, if the trip has `meter`. With `is_by_way` it is optional, and
        /// the price that the passenger was shown.
        #[serde(default)]
        metered: Option<AmountParam>,
        /// The toll that the driver has paid.
        #[serde(default)]
        toll: Option<AmountParam>,
        /// Other costs that the driver has paid.
        #[serde(default)]
        costs: Vec<CostParam>,
        /// How the passenger has paid in the car. Required if the trip's method is TERMINAL.
        #[serde(default)]
        paid_with: Option<PaidWith>,
        /// The passenger has left without paying in the car. The charge becomes the rider's debt.
        #[serde(default)]
        is_unpaid: bool,
        /// With `false`, an amount outside of the trip's `metered_min` and `metered_max` is refused.
        /// Without this field, it is accepted, and the office gets an alert.
        #[serde(default)]
        is_amount_confirmed: Option<bool>,
        /// When the driver tapped: milliseconds since 1970, by the same clock as the phone's positions.
        /// Without it, the step counts from its arrival.
        #[serde(default)]
        #[schemars(example = 1_780_160_400_000i64)]
        recorded_at_ms: Option<TapTime>,
    },
    /// Gives the trip back before the ride starts.
    Release {
        /// The id of the command.
        #[serde(deserialize_with = "key_in_json")]
        #[schemars(with = "KeyText")]
        request_id: RequestId,
        /// The id of the trip.
        #[schemars(with = "Uuid")]
        trip: TripId,
    },
    /// Reports that the rider did not come.
    NoShow {
        /// The id of the command.
        #[serde(deserialize_with = "key_in_json")]
        #[schemars(with = "KeyText")]
        request_id: RequestId,
        /// The id of the trip.
        #[schemars(with = "Uuid")]
        trip: TripId,
    },
    /// Says that the driver goes to the suggested place.
    Follow {
        /// The id of the command.
        #[serde(deserialize_with = "key_in_json")]
        #[schemars(with = "KeyText")]
        request_id: RequestId,
        /// The id of the suggestion.
        #[schemars(with = "Uuid")]
        suggestion: SuggestionId,
    },
    /// Says that the driver does not go to the suggested place.
    Dismiss {
        /// The id of the command.
        #[serde(deserialize_with = "key_in_json")]
        #[schemars(with = "KeyText")]
        request_id: RequestId,
        /// The id of the suggestion.
        #[schemars(with = "Uuid")]
        suggestion: SuggestionId,
    },
    /// Asks for the messages of the driver's log: first those that are stored, then new ones.
    Listen {
        /// Only messages with a higher `seq`.
        #[serde(default)]
        #[schemars(example = 12)]
        since: i64,
    },
    /// Says that the app has all messages up to this one, so that no device is notified about them.
    Acknowledge {
        /// The `seq` of the last message.
        #[schemars(example = 12)]
        seq: i64,
    },
    /// Keeps the connection open until a newer access token of the same driver expires.
    Renew {
        /// The id of the command.
        #[serde(deserialize_with = "key_in_json")]
        #[schemars(with = "KeyText")]
        request_id: RequestId,
        /// The new access token.
        #[schemars(with = "String", example = &"eyJ0eXAiOiJhdCtqd3QifQ")]
        token: Secret,
    },
}

pub fn parse(text: &str) -> DriverInput {
    let command = |request, trip, step, tapped: Option<TapTime>| {
        DriverInput::Command(Command {
            request,
            trip,
            step,
            recorded_ms: tapped.map(Into::into),
        })
    };
    let answer = |request, suggestion, follow| {
        DriverInput::SuggestionReply(SuggestionReply {
            request,
            suggestion,
            follow,
        })
    };
    let at = |lat, lon| PointView { lat, lon }.point("");
    match serde_json::from_str(text) {
        Ok(MessageJson::Ping(ping)) => DriverInput::Ping(ping),
        Ok(MessageJson::Accept {
            request_id,
            trip,
            epoch,
        }) => command(request_id, trip, Step::Accept { epoch }, None),
        Ok(MessageJson::Decline {
            request_id,
            trip,
            epoch,
        }) => command(request_id, trip, Step::Decline { epoch }, None),
        Ok(MessageJson::Start {
            request_id,
            trip,
            code,
            recorded_at_ms,
        }) => command(request_id, trip, Step::Start { code }, recorded_at_ms),
        Ok(MessageJson::Release { request_id, trip }) => {
            command(request_id, trip, Step::Release, None)
        }
        Ok(MessageJson::NoShow { request_id, trip }) => {
            command(request_id, trip, Step::NoShow, None)
        }
        Ok(MessageJson::Follow {
            request_id,
            suggestion,
        }) => answer(request_id, suggestion, true),
        Ok(MessageJson::Dismiss {
            request_id,
            suggestion,
        }) => answer(request_id, suggestion, false),
        Ok(MessageJson::Renew { request_id, token }) => DriverInput::Renew {
            request: request_id,
            token,
        },
        Ok(MessageJson::Listen { since }) => DriverInput::Listen(since),
        Ok(MessageJson::Acknowledge { seq }) => DriverInput::Acknowledge(seq),
        Ok(MessageJson::Arrive {
            request_id,
            trip,
            lat,
            lon,
            accuracy_m,
            recorded_at_ms,
        }) => match at(lat, lon) {
            Ok(position) => command(
                request_id,
                trip,
                Step::Arrive {
                    position,
                    accuracy_m: round_to_u32(accuracy_m),
                },
                recorded_at_ms,
            ),
            Err(problem) => DriverInput::Invalid(problem),
        },
        Ok(MessageJson::Complete {
            request_id,
            trip,
            lat,
            lon,
            metered,
            toll,
            costs,
            paid_with,
            is_unpaid,
            is_amount_confirmed,
            recorded_at_ms,
        }) => match at(lat, lon) {
            Ok(position) => command(
                request_id,
                trip,
                Step::Complete(Completion {
                    position: Some(position),
                    metered: metered.map(Into::into),
                    extras: extras(toll, costs),
                    paid_with: PaidWith::method(paid_with),
                    is_unpaid,
                    is_amount_confirmed,
                }),
                recorded_at_ms,
            ),
            Err(problem) => DriverInput::Invalid(problem),
        },
        Err(error) => DriverInput::Invalid(invalid(error.to_string())),
    }
}

/// The error for a message that cannot be read.
pub fn invalid(detail: impl Into<String>) -> Problem {
    Problem::new(StatusCode::BAD_REQUEST, "MESSAGE_INVALID", detail)
}

#[cfg(test)]
mod tests;
