//! Converts between protobuf messages and the types of `hexcab-types`. A value that cannot be
//! converted is a [`FieldError`] with the field's name, and becomes the status INVALID_ARGUMENT.

use hexcab_types::{Currency, Money, Named, Page, Point, RequestKey, Timestamp};
use prost::Message;
use sha2::{Digest as _, Sha256};
use tonic_types::{ErrorDetails, StatusExt};

use crate::common::v1 as common;

const PAGE_SIZE: u32 = 100;
const PAGE_SIZE_MAX: u32 = 1_000;

/// An enum in `proto/`. Columns and REST use the names of its values without the prefix: `EN_ROUTE`
/// for `STATE_EN_ROUTE`.
pub trait EnumText: Copy + TryFrom<i32> {
    /// The name without the prefix.
    fn text(self) -> &'static str;

    /// The value with this name. `UNSPECIFIED` is none.
    fn from_text(text: &str) -> Option<Self>;
}

macro_rules! enum_text {
    ($name:path, $prefix:literal) => {
        impl EnumText for $name {
            fn text(self) -> &'static str {
                let name = self.as_str_name();
                name.strip_prefix($prefix).unwrap_or(name)
            }

            fn from_text(text: &str) -> Option<Self> {
                Self::from_str_name(&format!("{}{text}", $prefix))
                    .filter(|value| *value != Self::Unspecified)
            }
        }
    };
}
// One line for each enum, written by build.rs.
include!(concat!(env!("OUT_DIR"), "/enum_texts.rs"));

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{field}: {problem}")]
pub struct FieldError {
    /// The path of the field, such as `pickup.lat_e7`.
    pub field: String,
    pub problem: String,
}

impl FieldError {
    pub fn new(field: impl Into<String>, problem: impl Into<String>) -> Self {
        Self {
            field: field.into(),
            problem: problem.into(),
        }
    }
}

/// INVALID_ARGUMENT with ErrorInfo `FIELD_INVALID` and the field in BadRequest.
impl From<FieldError> for tonic::Status {
    fn from(error: FieldError) -> Self {
        let mut details = ErrorDetails::with_error_info(
            "FIELD_INVALID",
            "hexcab",
            [("field".to_owned(), error.field.clone())],
        );
        details.add_bad_request_violation(error.field.clone(), error.problem.clone());
        tonic::Status::with_error_details(tonic::Code::InvalidArgument, error.to_string(), details)
    }
}

/// Returns the value of a required message field.
///
/// # Errors
/// If it is missing.
pub fn required<T>(value: Option<T>, field: &str) -> Result<T, FieldError> {
    value.ok_or_else(|| FieldError::new(field, "is required"))
}

/// Parses a required resource name, `collection/{uuid}`.
///
/// # Errors
/// If it is empty, belongs to another collection, or contains no UUID.
pub fn name<T: Named>(value: &str, field: &str) -> Result<T, FieldError> {
    if value.is_empty() {
        return Err(FieldError::new(field, "is required"));
    }
    T::from_name(value).map_err(|error| FieldError::new(field, error.to_string()))
}

/// Parses an optional resource name. An empty one is none.
///
/// # Errors
/// If it is neither empty nor valid.
pub fn optional_name<T: Named>(value: &str, field: &str) -> Result<Option<T>, FieldError> {
    if value.is_empty() {
        Ok(None)
    } else {
        name(value, field).map(Some)
    }
}

/// Parses required text as `T`, such as a UUID, a slug or a cell.
///
/// # Errors
/// If it is empty or invalid.
pub fn parsed<T: std::str::FromStr<Err: std::fmt::Display>>(
    value: &str,
    field: &str,
) -> Result<T, FieldError> {
    if value.is_empty() {
        return Err(FieldError::new(field, "is required"));
    }
    value
        .parse()
        .map_err(|error: T::Err| FieldError::new(field, error.to_string()))
}

/// Returns the text of an enum's value.
///
/// # Errors
/// If the value is unspecified or unknown.
pub fn enum_text<T: EnumText>(value: i32, field: &str) -> Result<&'static str, FieldError> {
    let known = T::try_from(value).ok().filter(|_| value != 0);
    known
        .map(T::text)
        .ok_or_else(|| FieldError::new(field, format!("{value} is not a valid value")))
}

/// Converts the fields `page_size` and `page_token`.
///
/// # Errors
/// If the size is negative or the token is invalid.
pub fn page(size: i32, token: &str) -> Result<Page, FieldError> {
    let size = match u32::try_from(size) {
        Ok(0) => PAGE_SIZE,
        Ok(size) => size.min(PAGE_SIZE_MAX),
        Err(_) => return Err(FieldError::new("page_size", "must not be negative")),
    };
    let after = (!token.is_empty())
        .then(|| parsed(token, "page_token"))
        .transpose()?;
    Ok(Page { after, size })
}

/// Reads the fields `start_time` and `end_time` of a report. The limit bounds how many rows one
/// request reads.
///
/// # Errors
/// If one is missing, or the end is not within 8 days after the start.
pub fn report_period(
    start: Option<prost_types::Timestamp>,
    end: Option<prost_types::Timestamp>,
) -> Result<std::ops::Range<Timestamp>, FieldError> {
    const PERIOD_MAX_S: i64 = 8 * 86_400;
    let period = timestamp(start, "start_time")?..timestamp(end, "end_time")?;
    if period.is_empty() || (period.end - period.start).num_seconds() > PERIOD_MAX_S {
        let problem = "must be within 8 days after start_time";
        return Err(FieldError::new("end_time", problem));
    }
    Ok(period)
}

/// Creates the key of an idempotent request from its field `request_id` and a hash of the method
/// and the request.
///
/// # Errors
/// If the id is missing or invalid.
pub fn request_key(
    method: &str,
    request_id: &str,
    request: &impl Message,
) -> Result<RequestKey, FieldError> {
    let mut hash = Sha256::new();
    hash.update(method.as_bytes());
    hash.update([0]);
    hash.update(request.encode_to_vec());
    Ok(RequestKey {
        id: parsed(request_id, "request_id")?,
        body_hash: hash.finalize().into(),
    })
}

/// Converts a required point.
///
/// # Errors
/// If it is missing or a coordinate is out of range.
pub fn point(value: Option<common::LatLng>, field: &str) -> Result<Point, FieldError> {
    let value = required(value, field)?;
    Point::from_e7(value.lat_e7, value.lon_e7)
        .map_err(|error| FieldError::new(field, error.to_string()))
}

/// Converts a required amount of money.
///
/// # Errors
/// If it is missing or its currency is unknown.
pub fn money(value: Option<common::Money>, field: &str) -> Result<Money, FieldError> {
    let value = required(value, field)?;
    let currency: Currency = value
        .currency_code
        .parse()
        .map_err(|error| FieldError::new(field, format!("{error}")))?;
    Ok(Money::new(value.amount_minor, currency))
}

/// Converts a required timestamp.
///
/// # Errors
/// If it is missing or out of range.
pub fn timestamp(
    value: Option<prost_types::Timestamp>,
    field: &str,
) -> Result<Timestamp, FieldError> {
    let value = required(value, field)?;
    u32::try_from(value.nanos)
        .ok()
        .and_then(|nanos| Timestamp::from_timestamp(value.seconds, nanos))
        .ok_or_else(|| FieldError::new(field, "is not a valid timestamp"))
}

pub fn to_timestamp(at: Timestamp) -> prost_types::Timestamp {
    prost_types::Timestamp {
        seconds: at.timestamp(),
        nanos: at.timestamp_subsec_nanos() as i32,
    }
}

impl From<Point> for common::LatLng {
    fn from(point: Point) -> Self {
        Self {
            lat_e7: point.lat_e7(),
            lon_e7: point.lon_e7(),
        }
    }
}

impl From<Money> for common::Money {
    fn from(money: Money) -> Self {
        Self {
            currency_code: money.currency.code().to_owned(),
            amount_minor: money.minor,
        }
    }
}
