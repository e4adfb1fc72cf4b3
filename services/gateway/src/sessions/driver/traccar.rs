//! Reads the positions that the open-source app Traccar Client sends. It has used three forms of
//! the OsmAnd protocol:
//!
//! | version | form | speed |
//! |---|---|---|
//! | up to 8 | the query of a POST without a body | knots |
//! | 9 | JSON | metres per second |
//! | from 10 | a form in the body | knots |
//!
//! Its SOS button adds `alarm=sos` to a position; version 9 sends it as `location.extras.alarm`.
//! Unknown fields, such as the battery level, are ignored.

use chrono::NaiveDateTime;
use hexcab_proto::location::v1::DriverStatus;
use hexcab_types::Timestamp;
use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

use super::message::PingMessage;
use crate::{
    api::{problem::Problem, text::Label},
    views::PointView,
};

/// Centimetres per second in a knot.
const CM_S_PER_KNOT: f64 = 51.444_4;
/// Times below this are seconds, others milliseconds.
const SECONDS_MAX: f64 = 2_147_483_647.0;
/// The value of `alarm` after the SOS button.
const SOS: &str = "sos";

/// A position as Traccar Client 9 sends it.
#[derive(Debug, Deserialize, JsonSchema)]
pub struct TraccarReport {
    /// The position with its time.
    location: TraccarLocation,
}

/// The position with its time.
#[derive(Debug, Deserialize, JsonSchema)]
struct TraccarLocation {
    /// When the phone recorded the position.
    #[serde(default)]
    #[schemars(example = &"2026-05-30T17:00:00.000Z")]
    timestamp: Option<String>,
    /// Where it was.
    coords: TraccarCoordinates,
    /// Whether the operating system has marked the position as faked.
    #[serde(default)]
    mock: Option<bool>,
}

/// Where the phone was. Negative values mean unknown.
#[derive(Debug, Deserialize, JsonSchema)]
struct TraccarCoordinates {
    /// Latitude in degrees.
    #[serde(default)]
    #[schemars(example = 37.7793)]
    latitude: Option<f64>,
    /// Longitude in degrees.
    #[serde(default)]
    #[schemars(example = -122.4193)]
    longitude: Option<f64>,
    /// Metres.
    #[serde(default)]
    #[schemars(example = 12.5)]
    accuracy: Option<f64>,
    /// Metres per second.
    #[serde(default)]
    #[schemars(example = 8.3)]
    speed: Option<f64>,
    /// Degrees clockwise from north.
    #[serde(default)]
    #[schemars(example = 90)]
    heading: Option<f64>,
}

#[derive(Debug, Clone, Default, PartialEq)]
pub struct TraccarPosition {
    lat: Option<f64>,
    lon: Option<f64>,
    recorded_at_ms: Option<i64>,
    heading_deg: Option<f64>,
    speed_cm_s: Option<f64>,
    accuracy_m: Option<f64>,
    is_invalid: bool,
    is_mock: bool,
}

impl TraccarPosition {
    /// Reads a request.
    ///
    /// # Errors
    /// 400 FIELD_INVALID with the field that cannot be read.
    pub fn read(query: &str, body: &[u8]) -> Result<Self, Problem> {
        if body.trim_ascii_start().starts_with(b"{") {
            return Self::from_json(body);
        }
        let mut position = Self::default();
        let fields = form_urlencoded::parse(query.as_bytes());
        for (name, value) in fields.chain(form_urlencoded::parse(body)) {
            position.set(&name, value.trim())?;
        }
        Ok(position)
    }

    /// Where the phone was, if it knows.
    pub fn point(&self) -> Option<PointView> {
        let point = PointView {
            lat: self.lat?,
            lon: self.lon?,
        };
        (!self.is_invalid).then_some(point)
    }

    /// The accuracy that the phone reports, metres.
    pub const fn accuracy_m(&self) -> Option<f64> {
        self.accuracy_m
    }

    fn from_json(body: &[u8]) -> Result<Self, Problem> {
        let report: TraccarReport = serde_json::from_slice(body)
            .map_err(|error| Problem::field("location", error.to_string()))?;
        let TraccarLocation {
            timestamp,
            coords,
            mock,
        } = report.location;
        let recorded_at_ms = timestamp.as_deref().map(milliseconds).transpose()?;
        Ok(Self {
            lat: coords.latitude,
            lon: coords.longitude,
            recorded_at_ms,
            heading_deg: coords.heading,
            speed_cm_s: coords.speed.map(|speed| speed * 100.0),
            accuracy_m: coords.accuracy,
            is_invalid: false,
            is_mock: mock.unwrap_or_default(),
        })
    }

    fn set(&mut self, name: &str, value: &str) -> Result<(), Problem> {
        let number = |value: &str| {
            let read = value.parse::<f64>().ok().filter(|value| value.is_finite());
            read.map(Some)
                .ok_or_else(|| Problem::field(name, format!("{value:?} is not a number")))
        };
        match name {
            "lat" => self.lat = number(value)?,
            "lon" => self.lon = number(value)?,
            "location" => {
                let (lat, lon) = value.split_once(',').unwrap_or((value, ""));
                self.lat = number(lat.trim())?;
                self.lon = number(lon.trim())?;
            }
            "timestamp" => self.recorded_at_ms = Some(milliseconds(value)?),
            "speed" => self.speed_cm_s = number(value)?.map(|knots| knots * CM_S_PER_KNOT),
            "bearing" | "heading" => self.heading_deg = number(value)?,
            "accuracy" => self.accuracy_m = number(value)?,
            "valid" => self.is_invalid = !["true", "1"].contains(&value),
            "mock" => self.is_mock = ["true", "1"].contains(&value),
            _ => {}
        }
        Ok(())
    }

    /// Converts the position to the form of the driver app. One without a time was recorded `now`.
    ///
    /// # Errors
    /// 400 POSITION_MISSING when the phone has no position.
    pub fn message(self, status: DriverStatus, now: Timestamp) -> Result<PingMessage, Problem> {
        let (Some(lat), Some(lon), false) = (self.lat, self.lon, self.is_invalid) else {
            let detail = "the phone has no position";
            return Err(Problem::new(
                StatusCode::BAD_REQUEST,
                "POSITION_MISSING",
                detail,
            ));
        };
        Ok(PingMessage {
            lat,
            lon,
            recorded_at_ms: self
                .recorded_at_ms
                .unwrap_or_else(|| now.timestamp_millis()),
            status,
            heading_deg: self.heading_deg,
            speed_cm_s: self.speed_cm_s,
            accuracy_m: self.accuracy_m,
            product: Label::default(),
            is_mock: self.is_mock,
        })
    }
}

/// Whether a request is a call for help. It is one also when its position cannot be read.
pub fn is_sos(query: &str, body: &[u8]) -> bool {
    if let Ok(report) = serde_json::from_slice::<Value>(body) {
        let alarm = report["location"]["extras"]["alarm"].as_str();
        return alarm.is_some_and(|alarm| alarm.eq_ignore_ascii_case(SOS));
    }
    form_urlencoded::parse(query.as_bytes())
        .chain(form_urlencoded::parse(body))
        .any(|(name, value)| name == "alarm" && value.trim().eq_ignore_ascii_case(SOS))
}

/// Reads a time: seconds or milliseconds since 1970, ISO 8601, or `2026-05-30 17:00:00` in UTC.
fn milliseconds(text: &str) -> Result<i64, Problem> {
    if let Ok(number) = text.parse::<f64>() {
        let factor = if number < SECONDS_MAX { 1_000.0 } else { 1.0 };
        return Ok((number * factor).round() as i64);
    }
    let time = text.parse::<Timestamp>().ok().or_else(|| {
        let time = NaiveDateTime::parse_from_str(text, "%Y-%m-%d %H:%M:%S");
        time.ok().map(|time| time.and_utc())
    });
    let problem = || Problem::field("timestamp", format!("{text:?} is not a time"));
    time.map(|time| time.timestamp_millis()).ok_or_else(problem)
}

#[cfg(test)]
mod tests {
    use super::*;

    const RECORDED_MS: i64 = 1_780_160_400_000;

    fn read(query: &str, body: &str) -> Result<PingMessage, Problem> {
        let now = Timestamp::from_timestamp_millis(7).unwrap();
        TraccarPosition::read(query, body.as_bytes())?.message(DriverStatus::Available, now)
    }

    fn expected() -> PingMessage {
        PingMessage {
            lat: 48.137154,
            lon: 11.576124,
            recorded_at_ms: RECORDED_MS,
            status: DriverStatus::Available,
            heading_deg: Some(271.5),
            speed_cm_s: Some(1_000.0),
            accuracy_m: Some(4.7),
            product: Label::default(),
            is_mock: false,
        }
    }

    /// The message with a rounded speed, because 19.44 knots are not exactly 10 m/s.
    fn rounded(message: PingMessage) -> PingMessage {
        let speed_cm_s = message
            .speed_cm_s
            .map(|speed| (speed / 10.0).round() * 10.0);
        PingMessage {
            speed_cm_s,
            ..message
        }
    }

    #[test]
    fn all_versions_of_the_app_are_understood() {
        let fields = "id=48241179&lat=48.137154&lon=11.576124&timestamp=1780160400&speed=19.438&bearing=271.5&\
                      altitude=519.0&accuracy=4.7&batt=83.0&charge=true";
        let json = r#"{"location": {"timestamp": "2026-05-30T17:00:00.000Z",
            "coords": {"latitude": 48.137154, "longitude": 11.576124, "accuracy": 4.7, "speed": 10, "heading": 271.5, "altitude": 519},
            "is_moving": true, "odometer": 1203, "event": "motionchange", "battery": {"level": 0.83, "is_charging": true},
            "activity": {"type": "in_vehicle"}, "extras": {}, "_": "&id=48241179&lat=48.137154&lon=11.576124&"},
            "device_id": "48241179"}"#;
        for (query, body) in [(fields, ""), ("", fields), ("", json)] {
            assert_eq!(
                read(query, body).map(rounded),
                Ok(expected()),
                "{query}{body}"
            );
        }
    }

    #[test]
    fn the_sos_of_all_versions_is_recognised_without_a_readable_position() {
        let json = r#"{"location": {"coords": {}, "extras": {"alarm": "sos"}}, "device_id": "7"}"#;
        for (query, body, expected) in [
            ("id=7&lat=48.1&lon=11.5&alarm=sos", "", true),
            ("", "id=7&timestamp=1780160400&alarm=sos", true),
            ("", "id=7&lat=north&alarm=SOS", true),
            ("", json, true),
            ("", "id=7&lat=48.1&lon=11.5&alarm=lowBattery", false),
            ("", r#"{"location": {"extras": []}}"#, false),
            ("", "", false),
        ] {
            assert_eq!(is_sos(query, body.as_bytes()), expected, "{query}{body}");
        }
    }

    #[test]
    fn the_mark_of_a_faked_position_is_read_in_both_forms() {
        let json =
            r#"{"location": {"mock": true, "coords": {"latitude": 48.1, "longitude": 11.5}}}"#;
        assert!(read("", json).unwrap().is_mock);
        assert!(read("lat=48.1&lon=11.5&mock=true", "").unwrap().is_mock);
        assert!(!read("lat=48.1&lon=11.5&mock=false", "").unwrap().is_mock);
    }

    #[test]
    fn a_phone_without_a_fix_has_no_position() {
        for (query, body) in [
            ("id=7&timestamp=1780160400&batt=83.0", ""),
            ("id=7&lat=48.1&lon=11.5&valid=false", ""),
            ("", r#"{"location":{"coords":{}}}"#),
        ] {
            let reason = read(query, body).unwrap_err().reason;
            assert_eq!(reason, "POSITION_MISSING", "{query}{body}");
        }
    }

    #[test]
    fn times_are_read_in_all_documented_forms() {
        for text in [
            "1780160400",
            "1780160400000",
            "1780160400.0",
            "2026-05-30T17:00:00Z",
            "2026-05-30T19:00:00+02:00",
            "2026-05-30 17:00:00",
        ] {
            assert_eq!(milliseconds(text), Ok(RECORDED_MS), "{text}");
        }
        let without_time = read("lat=48.1&lon=11.5", "").unwrap();
        assert_eq!(without_time.recorded_at_ms, 7);
    }

    #[test]
    fn an_error_names_the_field_that_cannot_be_read() {
        for (query, body, field) in [
            ("lat=north&lon=11.5", "", "lat"),
            ("lat=NaN&lon=11.5", "", "lat"),
            ("location=48.1", "", "location"),
            ("lat=48.1&lon=11.5&timestamp=yesterday", "", "timestamp"),
            ("", "{\"location\": 7}", "location"),
            ("", "{", "location"),
        ] {
            let problem = read(query, body).unwrap_err();
            assert_eq!(problem.field.as_deref(), Some(field), "{query}{body}");
        }
    }
}
