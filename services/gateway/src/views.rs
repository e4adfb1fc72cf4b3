//! The JSON objects of the API: ids without their collection, points in degrees, money in minor
//! units, times in RFC 3339.
//!
//! - [`trip`]: a trip as its rider, driver and operators see it; [`place`]: its places, stops and
//!   passenger; [`cost`]: tolls and other costs that its driver enters
//! - [`accounts::account`]: operators, API keys and the audit log; [`accounts::passkey`]: passkeys
//!   and recovery codes
//! - [`driver`]: a driver as they themselves, operators and riders see them;
//!   [`accounts::position_key`]: keys that report their position; [`photo`]: photos of their
//!   papers, vehicles and face
//! - [`fleet`]: partner fleets, and rides that they hand to each other
//! - [`quote`]: quotes and surge; [`billing`]: what orders on account say
//! - [`accounts::sign_in`]: tokens and sessions; [`accounts::session`]: the caller's own one
//! - [`suggestion`]: where an idle driver could wait; `turn`: the turns of a route
//! - [`payments::card`]: riders' cards, and the processor's pages for riders; [`payments::debt`]:
//!   payments of debts
//! - [`money`]: payments, statements and payouts; [`payments::payout`]: drivers' bank accounts and
//!   payments
//! - [`payments::receipt`]: receipts and credit notes; [`payments::objection`]: objections to
//!   charges; [`rating`]: ratings
//! - [`payments::invoice`]: invoices to customers, their payments, and transfers in statements of
//!   the bank
//! - [`message`]: messages to a session; [`console::live`]: those for the live map
//! - [`notification`]: users' messages and devices, and webhooks; [`preferences`]: how they are
//!   notified
//! - [`work`]: what a driver sees of their shift, a queue, and rides that others got
//! - [`console::operator`]: events, decisions and status; [`console::dry_run`]: the result of
//!   changed rules
//! - [`console::today`]: the figures of a day, and what waits for a decision
//!
//! Invariant: only the rider's view has the start code; the operator's has it for trips that an
//! operator booked. Only the operator's view has excluded drivers, notes and the traceparent.
//! A driver gets the passenger's name and the notes of places only while the trip is theirs, and
//! never the passenger's phone number. Only the rider and the house learn to whom a trip is billed.

pub(crate) mod accounts;
pub mod billing;
pub(crate) mod console;
pub mod cost;
pub mod driver;
pub mod evidence;
pub mod fleet;
pub mod message;
pub mod money;
pub mod notification;
pub(crate) mod payments;
pub mod photo;
pub mod place;
pub mod preferences;
pub mod quote;
pub mod rating;
pub mod suggestion;
pub mod table;
pub(crate) mod taximeter;
pub mod trip;
pub(crate) mod turn;
pub mod work;

use hexcab_proto::common::v1 as common;
use hexcab_types::{PlaceError, Point, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use crate::api::money::MoneyView;
use crate::api::problem::Problem;

/// A point in degrees.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PointView {
    /// Latitude.
    #[schemars(example = 37.7793)]
    pub lat: f64,
    /// Longitude.
    #[schemars(example = -122.4193)]
    pub lon: f64,
}

impl PointView {
    /// Converts the point and checks that its coordinates are in range.
    ///
    /// # Errors
    /// 400 FIELD_INVALID for the wrong coordinate, such as `pickup.lat`, or `lat` when `field` is
    /// empty.
    pub fn point(self, field: &str) -> Result<Point, Problem> {
        Point::from_degrees(self.lat, self.lon).map_err(|error| {
            let coordinate = match error {
                PlaceError::Latitude(_) => "lat",
                PlaceError::Longitude(_) | PlaceError::Cell(_) | PlaceError::Resolution(_) => "lon",
            };
            let field = match field {
                "" => coordinate.to_owned(),
                field => format!("{field}.{coordinate}"),
            };
            Problem::field(field, error.to_string())
        })
    }
}

impl From<common::LatLng> for PointView {
    fn from(point: common::LatLng) -> Self {
        Self {
            lat: f64::from(point.lat_e7) / 1e7,
            lon: f64::from(point.lon_e7) / 1e7,
        }
    }
}

impl From<Point> for PointView {
    fn from(point: Point) -> Self {
        Self {
            lat: point.lat(),
            lon: point.lon(),
        }
    }
}

/// The id in a resource name: the part after the last slash.
pub fn resource_id(name: &str) -> String {
    name.rsplit('/').next().unwrap_or(name).to_owned()
}

/// The id in a resource name, or `None` when the name is empty.
pub fn optional_resource_id(name: &str) -> Option<String> {
    (!name.is_empty()).then(|| resource_id(name))
}

/// Converts a timestamp; `None` when it is missing or out of range.
pub fn instant(at: Option<prost_types::Timestamp>) -> Option<Timestamp> {
    hexcab_proto::convert::timestamp(at, "").ok()
}
