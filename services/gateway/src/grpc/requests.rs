//! Converts requests to the arguments of handlers, with the checks that JSON gets when it is parsed.

pub(super) mod change;
pub(super) mod order;
pub(super) mod profile;
pub(super) mod session;

use std::fmt::Display;

use hexcab_proto::{
    common::v1::LatLng,
    convert::{self, EnumText},
    gateway::v1 as proto,
    trip::v1::State,
};

use crate::{api::problem::Problem, views::PointView};

/// Handlers name fields as REST does. These have another name in protobuf.
const PROTO_FIELDS: [(&str, &str); 8] = [
    ("Idempotency-Key", "request_id"),
    ("costs", "extras"),
    ("currency", "currency_code"),
    ("expires_on", "expire_date"),
    ("luggage", "luggage_count"),
    ("passengers", "passenger_count"),
    ("pickup_at", "pickup_time"),
    ("state", "states"),
];
/// An error travels in trailers, three times, and clients accept 8 KiB of them by default.
const DETAIL_MAX_BYTES: usize = 600;

/// The fields that the admission reads. `name` or `trip` is the resource name of the trip.
pub(super) trait Envelope {
    fn request_id(&self) -> Option<&str> {
        None
    }
    fn name(&self) -> Option<&str> {
        None
    }
    fn trip(&self) -> Option<&str> {
        None
    }
    fn quote_token(&self) -> Option<&str> {
        None
    }
}

macro_rules! envelopes {
    ($($request:ident($($field:ident),*))*) => {$(
        impl Envelope for proto::$request {
            $(fn $field(&self) -> Option<&str> { Some(&self.$field) })*
        }
    )*};
}

envelopes! {
    CreateCallerQuoteRequest(request_id)
    CreateCallerTripRequest(request_id, quote_token)
    CancelCallerTripRequest(request_id, name)
    WatchCallerTripRequest(name)
    GetCallerTripRequest(name)
    ListCallerTripsRequest()
    ReportCallerReadyRequest(request_id, name)
    QuoteCallerEditRequest(request_id, name)
    EditCallerTripRequest(request_id, name)
    ListCitiesRequest()
    SearchPlacesRequest()
    FindNearestPlaceRequest()
    FindNearbyDriversRequest()
    GetSurgeRequest()
    GetRouteRequest()
    SubmitProfileRequest(request_id)
    GetProfileRequest()
    ReportPingsRequest()
    GetCurrentOfferRequest()
    AcceptOfferRequest(request_id, name)
    DeclineOfferRequest(request_id, name)
    ArriveTripRequest(request_id, name)
    StartTripRequest(request_id, name)
    GetDrivenPriceRequest(trip)
    CompleteTripRequest(request_id, name)
    ReleaseTripRequest(request_id, name)
    ReportNoShowRequest(request_id, name)
    CreateQuoteRequest(request_id)
    CreateTripRequest(request_id, quote_token)
    GetTripRequest(name)
    ListTripsRequest()
    WatchTripRequest(name)
    CancelTripRequest(request_id, name)
    GetPaymentRequest(trip)
    GetReceiptRequest(trip)
    TipTripRequest(request_id, name)
    RateTripRequest(name)
    GetRatingRequest(trip)
    AddCardRequest(request_id)
    ListCardsRequest()
    CorrectPickupRequest(request_id, name)
    QuoteDestinationRequest(request_id, name)
    SetDestinationRequest(request_id, name)
    ReportReadyRequest(request_id, name)
    ListDebtsRequest()
    PayDebtRequest(request_id)
    AddDeviceRequest(request_id)
    SendCodeRequest(request_id)
    SignInRequest(request_id)
    RefreshSessionRequest()
    SignOutRequest()
}

/// Names the invalid field of a problem as the request has it.
pub(super) fn with_proto_field(mut problem: Problem, trip_field: &str) -> Problem {
    problem
        .detail
        .truncate(problem.detail.floor_char_boundary(DETAIL_MAX_BYTES));
    let Some(path) = problem.field.take() else {
        return problem;
    };
    let parts = path.split('.').map(|part| {
        PROTO_FIELDS
            .into_iter()
            .chain([("id", trip_field)])
            .find(|(rest, _)| *rest == part)
            .map_or(part, |(_, proto)| proto)
    });
    let field = match &*path {
        // In protobuf, the `name` of a request is a resource name.
        "name" => "caller_name".to_owned(),
        _ => parts.collect::<Vec<_>>().join("."),
    };
    if let Some(cause) = problem.detail.strip_prefix(&format!("{path}: ")) {
        problem.detail = format!("{field}: {cause}");
    }
    problem.field = Some(field);
    problem
}

/// Checks a text, which may be empty.
pub(super) fn text<T: TryFrom<String, Error: Display>>(
    sent: String,
    field: &str,
) -> Result<T, Problem> {
    T::try_from(sent).map_err(|error| Problem::field(field, error.to_string()))
}

pub(super) fn optional_text<T: TryFrom<String, Error: Display>>(
    sent: String,
    field: &str,
) -> Result<Option<T>, Problem> {
    (!sent.is_empty()).then(|| text(sent, field)).transpose()
}

pub(super) fn required_text<T: TryFrom<String, Error: Display>>(
    sent: String,
    field: &str,
) -> Result<T, Problem> {
    Ok(convert::required(optional_text(sent, field)?, field)?)
}

/// Converts each entry of a list, with its path, such as `stops[1]`.
fn each<S, T>(
    sent: Vec<S>,
    field: &str,
    read: impl Fn(S, &str) -> Result<T, Problem>,
) -> Result<Vec<T>, Problem> {
    sent.into_iter()
        .enumerate()
        .map(|(index, entry)| read(entry, &format!("{field}[{index}]")))
        .collect()
}

pub(super) fn point(sent: Option<LatLng>, field: &str) -> Result<PointView, Problem> {
    Ok(convert::point(sent, field)?.into())
}

/// The value of an enum; `None` if it is unspecified. prost's getters would hide an unknown one.
pub(super) fn choice<T: EnumText>(number: i32, field: &str) -> Result<Option<T>, Problem> {
    let value = T::try_from(number)
        .map_err(|_| Problem::field(field, format!("has the unknown value {number}")))?;
    Ok((number != 0).then_some(value))
}

/// The states of trips as a query names them.
pub(super) fn states(sent: Vec<i32>) -> Result<String, Problem> {
    let mut states = Vec::new();
    for number in sent {
        let state: State = choice(number, "states")?
            .ok_or_else(|| Problem::field("states", "must not contain STATE_UNSPECIFIED"))?;
        states.push(state.text());
    }
    Ok(states.join(","))
}
