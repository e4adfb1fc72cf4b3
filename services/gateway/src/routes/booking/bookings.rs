//! The routes for trips that are booked ahead, and the lists of them. [`cancel`] and [`move_to`]
//! change several at once.

mod cancel;
mod change;
mod move_to;

use axum::{Json, extract::State};
use futures::future::join_all;
use hexcab_proto::{convert::to_timestamp, trip::v1::ListBookingsRequest};
use hexcab_types::{DriverId, RiderId, SeriesId, Timestamp};
use schemars::JsonSchema;
use serde::Deserialize;
use uuid::Uuid;

pub use crate::rest::paging::page_of;
use crate::{
    api::{problem::Problem, text::Label},
    callers::access::{Access, Scope},
    console::rider_names::add_rider_names,
    rest::{
        Shared,
        input::{LoggedIn, Operator, Query, Rider},
        paging::Page,
        route::{Route, get, post},
    },
    views::trip::{OperatorTripView, TripView},
};

/// Number of trips per page.
const PAGE: i32 = 100;

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::TripsRead);
    const WRITE: Access = Access::Operator(Scope::TripsWrite);
    const ORDER: &str = "The next pickup first, 100 per page.";
    const CANCEL: &str = "Before the search for a driver begins, this is free. `failed` has the trips that could not be cancelled.";
    const MOVE: &str = "To this time of day, by the clocks of the city, and to another date if the request has one. Each trip gets the price of \
         its new time. A driver who has promised it is asked again, or loses it if they have another ride then. `failed` has the trips \
         that could not be moved; they stay as they are. A trip can be moved until a driver has accepted it; a search that has begun ends. \
         A rider who moves a ride on account must keep to the customer's rules and credit limit.";
    const PRICES: &str = "`trips` has the price of each trip, and `failed` has those that cannot be moved to this time. Nothing changes.";
    vec![
        get("/v1/bookings", Access::Rider, own, "List your pre-bookings")
            .details(ORDER)
            .calls(&["BookingService/ListBookings"]),
        post(
            "/v1/bookings/cancel",
            Access::Rider,
            cancel::cancel_own,
            "Cancel your pre-bookings",
        )
        .details(CANCEL)
        .calls(&[
            "TripService/GetTrip",
            "TripService/CancelTrip",
            "BookingService/ChangeBookings",
        ]),
        post(
            "/v1/bookings/move",
            Access::Rider,
            move_to::move_own,
            "Reschedule your pre-bookings",
        )
        .details(MOVE)
        .calls(MOVED_BY),
        post(
            "/v1/bookings/move/prices",
            Access::Rider,
            move_to::price_own,
            "Get the prices of own booked trips at another time",
        )
        .details(PRICES)
        .calls(PRICED_BY),
        get("/v1/operator/bookings", READ, list, "List pre-bookings")
            .details(ORDER)
            .calls(&["BookingService/ListBookings"]),
        post(
            "/v1/operator/bookings/cancel",
            WRITE,
            cancel::cancel,
            "Cancel pre-bookings",
        )
        .details(CANCEL)
        .calls(&[
            "TripService/GetTrip",
            "TripService/ForceEndTrip",
            "BookingService/ChangeBookings",
        ]),
        post(
            "/v1/operator/bookings/move",
            WRITE,
            move_to::move_to,
            "Reschedule pre-bookings",
        )
        .details(MOVE)
        .calls(MOVED_BY),
        post(
            "/v1/operator/bookings/move/prices",
            READ,
            move_to::price,
            "Get the prices of booked trips at another time",
        )
        .details(PRICES)
        .calls(PRICED_BY),
    ]
}

const PRICED_BY: &[&str] = &["TripService/GetTrip", "PricingService/CreateQuote"];
const MOVED_BY: &[&str] = &[
    "TripService/GetTrip",
    "PricingService/CreateQuote",
    "BookingService/MoveTrip",
    "BookingService/ChangeBookings",
];

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OwnBookingsQuery {
    /// Only trips of this series.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    series: Option<SeriesId>,
    /// `next_page_token` of the previous page.
    #[serde(default)]
    page_token: String,
}

/// `GET /v1/bookings`
pub async fn own(
    State(gateway): Shared,
    Rider(rider): Rider,
    Query(query): Query<OwnBookingsQuery>,
) -> Result<Json<Page<TripView>>, Problem> {
    let request = ListBookingsRequest {
        rider: rider.name(),
        series: query.series.map(SeriesId::name).unwrap_or_default(),
        page_size: PAGE,
        page_token: query.page_token,
        ..ListBookingsRequest::default()
    };
    let page = gateway.peers.list_bookings(request).await?;
    // The rider sees who has promised to drive them.
    join_all(
        page.trips
            .iter()
            .map(|trip| gateway.profiles.load_driver_of(trip)),
    )
    .await;
    Ok(Json(page_of(page, |trip| TripView {
        driver_profile: gateway.profiles.seen_driver(trip),
        ..TripView::for_rider(trip)
    })))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BookingsQuery {
    /// Only trips in this city.
    #[serde(default)]
    #[schemars(example = &"sf")]
    city: Label,
    /// Only trips of this rider.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    rider: Option<RiderId>,
    /// Only pre-bookings that this driver has accepted.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    driver: Option<DriverId>,
    /// Only trips of this series.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    series: Option<SeriesId>,
    /// Only pre-bookings that no driver has accepted.
    #[serde(default)]
    without_promise: bool,
    /// Only pickups at this time or later.
    #[serde(default)]
    from: Option<Timestamp>,
    /// Only pickups before this time.
    #[serde(default)]
    until: Option<Timestamp>,
    /// `next_page_token` of the previous page.
    #[serde(default)]
    page_token: String,
}

/// `GET /v1/operator/bookings`
pub async fn list(
    State(gateway): Shared,
    Operator(_): Operator,
    LoggedIn(caller): LoggedIn,
    Query(query): Query<BookingsQuery>,
) -> Result<Json<Page<OperatorTripView>>, Problem> {
    let request = ListBookingsRequest {
        city: query.city.into(),
        rider: query.rider.map(RiderId::name).unwrap_or_default(),
        driver: query.driver.map(DriverId::name).unwrap_or_default(),
        series: query.series.map(SeriesId::name).unwrap_or_default(),
        without_promise: query.without_promise,
        from_time: query.from.map(to_timestamp),
        until_time: query.until.map(to_timestamp),
        page_size: PAGE,
        page_token: query.page_token,
    };
    let page = gateway.peers.list_bookings(request).await?;
    join_all(
        page.trips
            .iter()
            .map(|trip| gateway.profiles.load_driver_of(trip)),
    )
    .await;
    let mut page = page_of(page, |trip| {
        let mut view = OperatorTripView::for_caller(trip, &caller);
        view.trip.driver_profile = gateway.profiles.seen_driver(trip);
        view
    });
    add_rider_names(&gateway.peers, &caller, &mut page.trips).await;
    Ok(Json(page))
}
