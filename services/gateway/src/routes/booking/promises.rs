//! The routes with which drivers promise to drive trips that are booked ahead, and operators give
//! such trips to drivers.

use axum::{Json, extract::State};
use hexcab_proto::{
    common::v1::LatLng,
    convert::to_timestamp,
    trip::v1::{
        ConfirmPromiseRequest, EndPromiseRequest, ListBookingsRequest, PromiseTripRequest,
        State as TripState, Trip as TripProto,
    },
};
use hexcab_types::DriverId;
use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;
use uuid::Uuid;

use crate::{
    api::{
        problem::Problem,
        text::{FreeText, Label},
    },
    call,
    callers::access::{Access, Scope},
    gateway::Gateway,
    peers::required_trip,
    rest::{
        Shared,
        input::{Body, Driver, IdempotencyKey, Operator, Query, Trip},
        paging::{Page, page_of},
        route::{Route, get, post},
    },
    sessions::trip_cache::current_driver,
    views::{
        PointView,
        place::OrderView,
        trip::{OperatorTripView, TripView},
    },
};

/// Number of trips per page.
const PAGE: i32 = 100;

/// The error for a trip that the driver's vehicle cannot serve.
const NOT_SUITABLE: &[(StatusCode, &str)] = &[
    (StatusCode::FORBIDDEN, "VEHICLE_NOT_SUITABLE"),
    (StatusCode::FORBIDDEN, "MAY_NOT_DRIVE"),
];
/// The error for a driver who is not approved, or whose papers have expired.
const MAY_NOT_DRIVE: &[(StatusCode, &str)] = &[(StatusCode::FORBIDDEN, "MAY_NOT_DRIVE")];

pub fn routes() -> Vec<Route> {
    const WRITE: Access = Access::Operator(Scope::TripsWrite);
    const NEXT: &str = "The next pickup first.";
    vec![
        get("/v1/driver/bookings", Access::Driver, open, "List unassigned pre-bookings")
            .details("Those that suit the driver's vehicle. A page can have fewer trips than others, or none, and still be followed by one.")
            .calls(&["BookingService/ListBookings"])
            .fails(MAY_NOT_DRIVE),
        get("/v1/driver/promises", Access::Driver, own, "List the pre-bookings that you have accepted")
            .details(NEXT)
            .calls(&["BookingService/ListBookings"]),
        post("/v1/trips/{id}/promise", Access::Driver, promise, "Accept a pre-booking")
            .details(
                "The driver needs enough time between this ride and their others. Before the pickup they get a reminder and confirm the pre-booking. Some minutes before others are asked, they get the offer.",
            )
            .calls(&["TripService/GetTrip", "BookingService/PromiseTrip"])
            .fails(NOT_SUITABLE),
        post("/v1/trips/{id}/promise/confirm", Access::Driver, confirm, "Confirm a pre-booking after the reminder")
            .calls(&["BookingService/ConfirmPromise"])
            .fails(MAY_NOT_DRIVE),
        post("/v1/trips/{id}/promise/withdraw", Access::Driver, withdraw, "Release a pre-booking")
            .details("The earlier, the more time is left to find another driver.")
            .calls(&["BookingService/EndPromise"]),
        post("/v1/operator/trips/{id}/promise", WRITE, give, "Assign a pre-booking to a driver")
            .details("The driver gets a message. Another driver who has accepted the pre-booking loses it.")
            .calls(&["TripService/GetTrip", "BookingService/PromiseTrip"])
            .fails(NOT_SUITABLE),
        post("/v1/operator/trips/{id}/promise/end", WRITE, take, "Unassign the driver of a pre-booking")
            .details("Another driver can accept it.")
            .calls(&["TripService/GetTrip", "BookingService/EndPromise"]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OpenQuery {
    /// The id of the city in which the driver works.
    #[schemars(example = &"sf")]
    city: Label,
    /// `next_page_token` of the previous page.
    #[serde(default)]
    page_token: String,
}

/// `GET /v1/driver/bookings`
pub async fn open(
    State(gateway): Shared,
    Driver(driver): Driver,
    Query(query): Query<OpenQuery>,
) -> Result<Json<Page<TripView>>, Problem> {
    let request = ListBookingsRequest {
        city: query.city.into(),
        without_promise: true,
        from_time: Some(to_timestamp(gateway.clock.now())),
        page_size: PAGE,
        page_token: query.page_token,
        ..ListBookingsRequest::default()
    };
    let profile = gateway.profiles.get(driver).await;
    // Somebody who has only applied must not see riders' trips.
    profile.check_approved()?;
    let mut page = gateway.peers.list_bookings(request).await?;
    page.trips
        .retain(|trip| profile.serves(&trip.product, &trip.needs));
    Ok(Json(page_of(page, |trip| TripView {
        // Only the driver of a trip may read the rider's note.
        note_to_driver: None,
        order: OrderView::for_all_drivers(trip),
        pickup: trip.pickup.map(roughly),
        dropoff: trip
            .dropoff
            .filter(|_| !trip.has_no_destination)
            .map(roughly),
        driver_earns: trip.driver_pay.clone().map(Into::into),
        ..TripView::for_other_driver(trip)
    })))
}

/// A point within about 300 m, which tells a driver the distance but not the house.
fn roughly(at: LatLng) -> PointView {
    const STEP_E7: i32 = 50_000;
    let round = |e7: i32| (e7 + e7.signum() * STEP_E7 / 2) / STEP_E7 * STEP_E7;
    LatLng {
        lat_e7: round(at.lat_e7),
        lon_e7: round(at.lon_e7),
    }
    .into()
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OwnQuery {
    /// `next_page_token` of the previous page.
    #[serde(default)]
    page_token: String,
}

/// `GET /v1/driver/promises`
pub async fn own(
    State(gateway): Shared,
    Driver(driver): Driver,
    Query(query): Query<OwnQuery>,
) -> Result<Json<Page<TripView>>, Problem> {
    let request = ListBookingsRequest {
        driver: driver.name(),
        page_size: PAGE,
        page_token: query.page_token,
        ..ListBookingsRequest::default()
    };
    let page = gateway.peers.list_bookings(request).await?;
    Ok(Json(page_of(page, |trip| TripView {
        driver_earns: trip.driver_pay.clone().map(Into::into),
        ..TripView::for_driver(trip)
    })))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EmptyBody {}

/// `POST /v1/trips/{id}/promise`
pub async fn promise(
    State(gateway): Shared,
    Driver(driver): Driver,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(EmptyBody {}): Body<EmptyBody>,
) -> Result<Json<TripView>, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    // A trip whose search has begun exists only for its own driver.
    if trip.state() != TripState::Scheduled && current_driver(&trip) != Some(driver) {
        return Err(Problem::no_such_trip());
    }
    check_suitable(&gateway, &trip, driver).await?;
    let request = PromiseTripRequest {
        name: id.name(),
        request_id: key.or_generate().to_string(),
        driver: driver.name(),
        ..PromiseTripRequest::default()
    };
    let trip = promise_trip(&gateway, request).await?;
    Ok(Json(TripView::for_driver(&trip)))
}

/// `POST /v1/trips/{id}/promise/confirm`
pub async fn confirm(
    State(gateway): Shared,
    Driver(driver): Driver,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(EmptyBody {}): Body<EmptyBody>,
) -> Result<Json<TripView>, Problem> {
    gateway.profiles.get(driver).await.check_approved()?;
    let request = ConfirmPromiseRequest {
        name: id.name(),
        request_id: key.or_generate().to_string(),
        driver: driver.name(),
    };
    let bookings = &gateway.peers.bookings;
    let confirmed = call!(bookings, confirm_promise(request));
    let trip = required_trip(confirmed.await.map_err(not_promised)?.trip)?;
    Ok(Json(TripView::for_driver(&trip)))
}

/// `POST /v1/trips/{id}/promise/withdraw`
pub async fn withdraw(
    State(gateway): Shared,
    Driver(driver): Driver,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(EmptyBody {}): Body<EmptyBody>,
) -> Result<Json<TripView>, Problem> {
    let request = EndPromiseRequest {
        name: id.name(),
        request_id: key.or_generate().to_string(),
        driver: driver.name(),
        ..EndPromiseRequest::default()
    };
    let trip = end_promise(&gateway, request).await.map_err(not_promised)?;
    Ok(Json(TripView {
        note_to_driver: None,
        ..TripView::for_other_driver(&trip)
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GiveBody {
    /// The driver who gets the trip.
    #[schemars(with = "Uuid")]
    driver: DriverId,
    /// The reason for this choice.
    #[schemars(example = &"knows the rider")]
    note: FreeText,
}

/// `POST /v1/operator/trips/{id}/promise`
pub async fn give(
    State(gateway): Shared,
    Operator(operator): Operator,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<GiveBody>,
) -> Result<Json<OperatorTripView>, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    check_suitable(&gateway, &trip, body.driver).await?;
    let request = PromiseTripRequest {
        name: id.name(),
        request_id: key.or_generate().to_string(),
        driver: body.driver.name(),
        operator: operator.name(),
        note: body.note.into(),
    };
    let trip = promise_trip(&gateway, request).await?;
    Ok(Json(OperatorTripView::from(&trip)))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TakeBody {
    /// The reason.
    #[schemars(example = &"the driver is ill")]
    note: FreeText,
}

/// `POST /v1/operator/trips/{id}/promise/end`
pub async fn take(
    State(gateway): Shared,
    Operator(operator): Operator,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<TakeBody>,
) -> Result<Json<OperatorTripView>, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    let promise = trip.promise.ok_or_else(|| {
        let detail = "no driver has promised the trip; read the booked trips again";
        Problem::new(StatusCode::CONFLICT, "NOT_PROMISED", detail)
    })?;
    let request = EndPromiseRequest {
        name: id.name(),
        request_id: key.or_generate().to_string(),
        driver: promise.driver,
        operator: operator.name(),
        note: body.note.into(),
    };
    let trip = end_promise(&gateway, request).await?;
    Ok(Json(OperatorTripView::from(&trip)))
}

async fn promise_trip(
    gateway: &Gateway,
    request: PromiseTripRequest,
) -> Result<TripProto, Problem> {
    let bookings = &gateway.peers.bookings;
    let promised = call!(bookings, promise_trip(request));
    required_trip(promised.await?.trip)
}

async fn end_promise(gateway: &Gateway, request: EndPromiseRequest) -> Result<TripProto, Problem> {
    let bookings = &gateway.peers.bookings;
    let ended = call!(bookings, end_promise(request));
    required_trip(ended.await?.trip)
}

/// A driver does not learn whether a trip exists that they have not promised.
fn not_promised(problem: Problem) -> Problem {
    match problem.reason.as_str() {
        "NOT_PROMISED" | "NOT_SCHEDULED" | "TRIP_NOT_FOUND" => Problem::no_such_trip(),
        _ => problem,
    }
}

/// Checks that the driver may drive, and that their vehicle serves the trip.
async fn check_suitable(
    gateway: &Gateway,
    trip: &TripProto,
    driver: DriverId,
) -> Result<(), Problem> {
    let profile = gateway.profiles.get(driver).await;
    profile.check_approved()?;
    if profile.serves(&trip.product, &trip.needs) {
        return Ok(());
    }
    let needs: Vec<&str> = [trip.product.as_str()]
        .into_iter()
        .chain(trip.needs.iter().map(String::as_str))
        .collect();
    let detail = format!(
        "the vehicle does not offer what the trip needs ({}); choose another trip or another driver",
        needs.join(", ")
    );
    Err(Problem::new(
        StatusCode::FORBIDDEN,
        "VEHICLE_NOT_SUITABLE",
        detail,
    ))
}
