//! A desk books, lists and cancels its trips.

use axum::{Json, extract::State};
use chrono::TimeDelta;
use futures::future::join_all;
use hexcab_proto::trip::v1::{
    CancelReason, CancelTripRequest, CreateTripRequest, ListTripsRequest, PaymentMethod,
    State as TripState, Trip, cancel_trip_request::By,
};
use hexcab_types::TripId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::Desk;
use crate::{
    api::{
        billing::BillingFieldBody,
        order::{PassengerBody, PlaceBody},
        problem::Problem,
        text::{FreeText, Line},
    },
    call,
    gateway::Gateway,
    peers::{RIDER_STATES, required_trip},
    rest::{
        Shared,
        input::{Body, SignInRequestId},
        output::Created,
        secret_page::PageKey,
    },
    sessions::tracks::pickup::{Occasion, check},
    views::{instant, trip::TripView},
    workflows::{
        on_account::AccountOrder,
        order::{OrderDetails, create_trip},
    },
};

/// Maximum number of open trips in the list.
const OPEN_MAX: i32 = 200;
/// Maximum number of ended trips in the list.
const ENDED_MAX: i32 = 30;
/// How long a trip stays in the list after its end. Everybody who has the link reads the names.
const ENDED_SHOWN_FOR: TimeDelta = TimeDelta::hours(24);

/// A trip that a desk orders.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DeskOrder {
    /// The `token` of the desk's quote. The trip has its pickup time.
    #[schemars(with = "String", example = &"eyJ0eXAiOiJxdW90ZStqd3QiLCJhbGciOiJFZERTQSJ9.…")]
    quote_token: String,
    /// Who rides. With a phone number they get SMS, once a driver has accepted the trip.
    passenger: PassengerBody,
    /// The code of a cost centre. It is needed if there are several to choose from.
    #[serde(default)]
    cost_centre: Option<Line<40>>,
    /// The values of the customer's fields, at most 10.
    #[serde(default)]
    fields: Vec<BillingFieldBody>,
    /// What the driver should know. At most 200 characters.
    #[serde(default)]
    #[schemars(example = &"waits in the lobby")]
    note: FreeText,
    /// What was chosen for the pickup.
    #[serde(default)]
    pickup_place: Option<PlaceBody>,
    /// What was chosen for the destination.
    #[serde(default)]
    dropoff_place: Option<PlaceBody>,
    /// What was chosen for the stops of the quote, in their order.
    #[serde(default)]
    stop_places: Vec<Option<PlaceBody>>,
}

/// `POST /v1/desks/{key}/trips`
pub async fn book(
    State(gateway): Shared,
    key: PageKey,
    SignInRequestId(id): SignInRequestId,
    Body(body): Body<DeskOrder>,
) -> Result<Created<TripView>, Problem> {
    let desk = Desk::find(&gateway, key).await?;
    let quote = gateway.quote_verifier.verify(&body.quote_token).await?;
    let order = OrderDetails {
        passenger: Some(body.passenger),
        pickup_place: body.pickup_place,
        dropoff_place: body.dropoff_place,
        stop_places: body.stop_places,
    }
    .request(&gateway.shown_cities, &quote)?;
    let request = CreateTripRequest {
        request_id: desk.request_id(id).to_string(),
        rider: desk.rider.name(),
        quote_token: quote.token().to_owned(),
        payment_method: PaymentMethod::Account.into(),
        note: body.note.into(),
        ..order
    };
    let account = AccountOrder::new(desk.orderer, body.cost_centre, body.fields);
    let trip = create_trip(&gateway, request, Some(&account)).await?;
    Ok(Created(TripView::for_rider(&trip)))
}

/// The trips of a desk.
#[derive(Serialize, JsonSchema)]
pub struct DeskTrips {
    /// Up to 200 open trips, the next one first. Then up to 30 that have ended within 24 hours, the
    /// newest first.
    trips: Vec<TripView>,
}

/// `GET /v1/desks/{key}/trips`
pub async fn list(State(gateway): Shared, key: PageKey) -> Result<Json<DeskTrips>, Problem> {
    let desk = Desk::find(&gateway, key).await?;
    let in_states = |states: &[TripState], page_size| {
        gateway.peers.list_trips(ListTripsRequest {
            rider: desk.rider.name(),
            states: states.iter().copied().map(i32::from).collect(),
            page_size,
            ..ListTripsRequest::default()
        })
    };
    let open_states = [&RIDER_STATES[..], &[TripState::Scheduled]].concat();
    let mut open = in_states(&open_states, OPEN_MAX).await?.trips;
    let ended_states = [
        TripState::Completed,
        TripState::Cancelled,
        TripState::Expired,
    ];
    let mut ended = in_states(&ended_states, ENDED_MAX).await?.trips;
    // A trip that ends between the two calls is in both lists.
    open.retain(|trip| ended.iter().all(|other| other.name != trip.name));
    open.sort_by_key(|trip| instant(trip.pickup_time.or(trip.create_time)));
    let since = gateway.clock.now() - ENDED_SHOWN_FOR;
    ended.retain(|trip| instant(trip.end_time).is_some_and(|at| at > since));
    open.append(&mut ended);
    let trips = join_all(open.iter().map(|trip| with_driver(&gateway, trip))).await;
    Ok(Json(DeskTrips { trips }))
}

async fn with_driver(gateway: &Gateway, trip: &Trip) -> TripView {
    gateway.profiles.load_driver_of(trip).await;
    TripView {
        driver_profile: gateway.profiles.seen_driver(trip),
        ..TripView::for_rider(trip)
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DeskCancellation {
    /// The id of the trip.
    #[schemars(with = "Uuid")]
    trip: TripId,
}

/// `POST /v1/desks/{key}/cancel`
pub async fn cancel(
    State(gateway): Shared,
    key: PageKey,
    SignInRequestId(id): SignInRequestId,
    Body(body): Body<DeskCancellation>,
) -> Result<Json<TripView>, Problem> {
    let desk = Desk::find(&gateway, key).await?;
    let request = CancelTripRequest {
        name: body.trip.name(),
        request_id: desk.request_id(id).to_string(),
        by: Some(By::Rider(desk.rider.name())),
        reason: CancelReason::ChangedMind.into(),
        evidence: check(&gateway.driver_context, body.trip, Occasion::Cancellation).await,
    };
    let response = call!(gateway.peers.trip, cancel_trip(request)).await?;
    Ok(Json(TripView::for_rider(&required_trip(response.trip)?)))
}
