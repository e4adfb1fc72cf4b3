//! The routes for riders: quotes, trips and the WebSocket.

use std::num::NonZeroU32;

use axum::{
    Json,
    extract::{State, WebSocketUpgrade, ws::rejection::WebSocketUpgradeRejection},
};
use hexcab_proto::{
    convert::to_timestamp,
    trip::v1::{
        CancelReason, CancelTripRequest, CreateTripRequest, ListTripsRequest, PaymentMethod,
        Trip as TripProto, cancel_trip_request::By,
    },
};
use hexcab_types::{CardId, DriverId, Timestamp};
use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;
use uuid::Uuid;

use crate::{
    api::{
        billing::BillingBody,
        order::{PassengerBody, PlaceBody},
        problem::Problem,
        text::{EnumName, FreeText, non_empty, optional_enum_value},
    },
    call,
    callers::{
        access::{Access, Objects},
        auth::User,
        fleet_access::FleetRule,
    },
    gateway::Gateway,
    peers::required_trip,
    rest::{
        Shared,
        errors::NO_IDENTITY,
        input::{
            Body, Caller, HasQuote, IdempotencyKey, LoggedIn, Query, Quoted, RequiredKey, Rider,
            Trip,
        },
        output::{Created, Upgraded},
        paging::{Page, states},
        route::{Route, get, post},
        websocket::{serve, sized},
    },
    sessions::tracks::pickup::{Occasion, check},
    sessions::{
        arrival::NextStop, rider::RiderSession, trip_cache::current_driver, trip_state::is_driven,
    },
    views::{quote::QuoteView, trip::TripView},
    workflows::{
        on_account::{self, AccountOrder, OrderedBy, payer_of_quotes},
        order::{OrderDetails, create_trip},
        quote_request::{PriceBasis, QuoteRequest, create_quote},
        trip_payment::{self, pickup_price},
    },
};

pub fn routes() -> Vec<Route> {
    vec![
        post("/v1/quotes", Access::Rider, quote, "Get the price of a ride")
            .details(
                "The price is signed and valid for some minutes. For a pre-booked ride, send its `pickup_at`: prices depend \
                 on the time.",
            )
            .calls(&["CustomerService/FindPayer", "PricingService/CreateQuote"])
            .fails(&[on_account::IN_OTHER_CITY, NO_IDENTITY]),
        post("/v1/trips", Access::Rider, request, "Book a trip")
            .continues_quote::<TripRequest>()
            .details(
                "With `pickup_at` the trip is pre-booked, and the search for a driver begins some time before it. Send the same \
                 `pickup_at` with the quote. A quote without it counts only if the ride does not cost more at that time. A rider has \
                 one immediate trip for themselves at a time, and any number that are pre-booked or name a `passenger`.",
            )
            .calls(&[
                "TripService/CreateTrip",
                "PaymentMethodService/CheckTripPayment",
                "PricingService/GetPriceAt",
                "CustomerService/FindPayer",
                "CustomerService/AuthorizeOrder",
                "CreditService/ReserveCredit",
            ])
            .fails(&[
                trip_payment::CARDS_NOT_TAKEN,
                (StatusCode::CONFLICT, trip_payment::DEBTS_OPEN),
                (StatusCode::BAD_REQUEST, "PHONE_INVALID"),
                on_account::DESTINATION_REQUIRED,
                NO_IDENTITY,
            ]),
        get("/v1/trips", Access::RiderOrDriver, list, "List your trips")
            .details("The newest first, 50 per page.")
            .calls(&["TripService/ListTrips"]),
        get("/v1/trips/{id}", Access::Users(Objects::Own), show, "Get your trip")
            .for_fleets(FleetRule::Trip)
            .details("Only its rider gets the start code and the driver's position. Operators use `/v1/operator/trips/{id}`.")
            .calls(&["TripService/GetTrip"]),
        post("/v1/trips/{id}/cancel", Access::Rider, cancel, "Cancel your trip")
            .details("This is possible until the ride starts. After the free time it costs a fee.")
            .calls(&["TripService/CancelTrip"]),
        get("/v1/rider/ws", Access::Rider, ws, "Open the rider's WebSocket")
            .details("The gateway sends every change of the rider's trips, and the position of each driver.")
            .calls(&["TripService/ListTrips"]),
    ]
}

/// Number of trips per page.
const PAGE: i32 = 50;

/// `POST /v1/quotes`
pub async fn quote(
    State(gateway): Shared,
    Rider(rider): Rider,
    key: IdempotencyKey,
    Body(mut body): Body<QuoteRequest>,
) -> Result<Created<QuoteView>, Problem> {
    let payer =
        payer_of_quotes(&gateway.peers, OrderedBy::Rider(rider), body.billing.take()).await?;
    let quote = create_quote(
        &gateway,
        rider,
        key.or_generate(),
        body,
        None,
        payer.as_ref(),
        PriceBasis::Tariff,
    )
    .await?;
    Ok(Created(quote))
}

#[derive(Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TripRequest {
    /// The `token` of the quote.
    #[schemars(with = "String", example = &"eyJ0eXAiOiJxdW90ZStqd3QiLCJhbGciOiJFZERTQSJ9.…")]
    pub(crate) quote_token: String,
    /// The pickup time of a pre-booking. Without it, the trip has the pickup time of the quote, or
    /// it begins as soon as possible.
    #[serde(default)]
    pub(crate) pickup_at: Option<Timestamp>,
    /// How the rider pays. The default is by card, or on account with `billing`.
    #[serde(default, deserialize_with = "optional_enum_value")]
    #[schemars(with = "Option<EnumName<PaymentMethod>>")]
    pub(crate) payment_method: Option<PaymentMethod>,
    /// The customer who pays by invoice, at its own prices. Without it, the rider pays.
    #[serde(default)]
    pub(crate) billing: Option<BillingBody>,
    /// The id of the rider's card that pays. Without it, their default card pays.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    pub(crate) card: Option<CardId>,
    /// What the driver should know, such as where the rider waits. At most 200 characters.
    #[serde(default)]
    #[schemars(example = &"at the back door")]
    pub(crate) note: FreeText,
    /// Who rides, if it is not the one who orders.
    #[serde(default)]
    pub(crate) passenger: Option<PassengerBody>,
    /// What was chosen for the pickup. Without it, apps show the nearest address.
    #[serde(default)]
    pub(crate) pickup_place: Option<PlaceBody>,
    /// What was chosen for the destination.
    #[serde(default)]
    pub(crate) dropoff_place: Option<PlaceBody>,
    /// What was chosen for the stops of the quote, in their order.
    #[serde(default)]
    pub(crate) stop_places: Vec<Option<PlaceBody>>,
    /// Whether the search for a driver begins only when the passenger is ready (`…/ready`). The
    /// trip needs a pickup time, which is then an estimate.
    #[serde(default)]
    pub(crate) waits_for_call: bool,
}

impl HasQuote for TripRequest {
    fn quote(&self) -> &str {
        &self.quote_token
    }
}

/// `POST /v1/trips`
pub async fn request(
    State(gateway): Shared,
    Rider(rider): Rider,
    key: RequiredKey,
    Quoted(body, quote): Quoted<TripRequest>,
) -> Result<Created<TripView>, Problem> {
    let request_id = key.id()?.to_string();
    let method = on_account::payment_method(body.payment_method, body.card, body.billing.as_ref())?;
    let order = OrderDetails {
        passenger: body.passenger,
        pickup_place: body.pickup_place,
        dropoff_place: body.dropoff_place,
        stop_places: body.stop_places,
    }
    .request(&gateway.shown_cities, &quote)?;
    let account = AccountOrder::read(&gateway.peers, OrderedBy::Rider(rider), body.billing).await?;
    pickup_price::check(&gateway.peers, &quote, body.pickup_at).await?;
    trip_payment::check(&gateway, rider, method, body.card, &quote).await?;
    let request = CreateTripRequest {
        request_id,
        rider: rider.name(),
        quote_token: quote.token().to_owned(),
        pickup_time: body.pickup_at.map(to_timestamp),
        payment_method: method.into(),
        card: body.card.map(CardId::name).unwrap_or_default(),
        note: body.note.into(),
        waits_for_call: body.waits_for_call,
        ..order
    };
    let trip = create_trip(&gateway, request, account.as_ref()).await?;
    Ok(Created(TripView::for_rider(&trip)))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CancelRequest {
    /// Why the rider cancels.
    pub(crate) reason: RiderReason,
}

#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub(crate) enum RiderReason {
    #[serde(alias = "changed_mind")]
    ChangedMind,
    #[serde(alias = "waited_too_long")]
    WaitedTooLong,
}

/// `POST /v1/trips/{id}/cancel`
pub async fn cancel(
    State(gateway): Shared,
    Rider(rider): Rider,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<CancelRequest>,
) -> Result<Json<TripView>, Problem> {
    let reason = match body.reason {
        RiderReason::ChangedMind => CancelReason::ChangedMind,
        RiderReason::WaitedTooLong => CancelReason::WaitedTooLong,
    };
    let request = CancelTripRequest {
        name: id.name(),
        request_id: key.or_generate().to_string(),
        by: Some(By::Rider(rider.name())),
        reason: reason.into(),
        evidence: check(&gateway.driver_context, id, Occasion::Cancellation).await,
    };
    let response = call!(gateway.peers.trip, cancel_trip(request)).await?;
    Ok(Json(TripView::for_rider(&required_trip(response.trip)?)))
}

/// `GET /v1/trips/{id}`, for the trip's rider and driver.
pub async fn show(
    State(gateway): Shared,
    Caller(user): Caller,
    Trip(id): Trip,
) -> Result<Json<TripView>, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    gateway.trip_cache.observe(id, &trip);
    let mut view = own_view(user, &trip).ok_or_else(Problem::no_such_trip)?;
    let has_driver = is_driven(trip.state()) || trip.promise.is_some();
    if matches!(user, User::Rider(_)) && has_driver {
        let (position, ()) = tokio::join!(
            position(&gateway, &trip),
            gateway.profiles.load_driver_of(&trip)
        );
        view.driver_position = position;
        view.driver_profile = gateway.profiles.seen_driver(&trip);
    }
    if matches!(user, User::Driver(_)) {
        view = gateway.push.rider_names.view_for_driver(&trip).await;
    }
    Ok(Json(view))
}

/// The view of the trip for this user, or `None` if they have no access to it.
fn own_view(user: User, trip: &TripProto) -> Option<TripView> {
    let promised = |driver: DriverId| {
        let promise = trip.promise.as_ref();
        promise.is_some_and(|promise| promise.driver == driver.name())
    };
    match user {
        User::Rider(rider) => (trip.rider == rider.name()).then(|| TripView::for_rider(trip)),
        User::Driver(driver) => {
            let is_theirs = current_driver(trip) == Some(driver) || promised(driver);
            is_theirs.then(|| TripView::for_driver(trip))
        }
        User::Operator(_) => None,
    }
}

async fn position(
    gateway: &Gateway,
    trip: &TripProto,
) -> Option<crate::views::trip::DriverPositionView> {
    let next_stop = NextStop::from_trip(trip);
    gateway
        .position_feed
        .position_of_driver(DriverId::from_name(&trip.driver).ok()?, next_stop.as_ref())
        .await
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TripsQuery {
    /// Only trips in these states, separated by commas.
    #[serde(default)]
    #[schemars(example = &"EN_ROUTE,ARRIVED")]
    pub(crate) state: Option<String>,
    /// The number of trips on a page. The default and the maximum is 50.
    #[serde(default)]
    #[schemars(example = 20)]
    pub(crate) page_size: Option<NonZeroU32>,
    /// `next_page_token` of the previous page.
    #[serde(default)]
    pub(crate) page_token: String,
}

/// `GET /v1/trips`: the caller's own trips.
pub async fn list(
    State(gateway): Shared,
    Caller(user): Caller,
    Query(query): Query<TripsQuery>,
) -> Result<Json<Page<TripView>>, Problem> {
    let mut request = ListTripsRequest {
        states: states(query.state.as_deref())?,
        page_size: query
            .page_size
            .and_then(|size| i32::try_from(size.get()).ok())
            .map_or(PAGE, |size| size.min(PAGE)),
        page_token: query.page_token,
        ..ListTripsRequest::default()
    };
    match user {
        User::Rider(rider) => request.rider = rider.name(),
        User::Driver(driver) => request.driver = driver.name(),
        User::Operator(_) => return Err(user.rider().err().unwrap_or_else(Problem::internal)),
    }
    let page = gateway.peers.list_trips(request).await?;
    let trips = page
        .trips
        .iter()
        .filter_map(|trip| own_view(user, trip))
        .collect();
    Ok(Json(Page {
        trips,
        next_page_token: non_empty(page.next_page_token),
    }))
}

/// `GET /v1/rider/ws`
pub async fn ws(
    State(gateway): Shared,
    Rider(rider): Rider,
    LoggedIn(login): LoggedIn,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
) -> Result<Upgraded, Problem> {
    let upgrade = sized(upgrade, &gateway)?;
    let (session, messages) =
        RiderSession::open(gateway.rider_context.clone(), rider, login.until).await?;
    let close_signal = session.close_signal();
    let handle = |frames| session.handle_messages(frames);
    Ok(serve(
        upgrade,
        gateway,
        login,
        messages,
        close_signal,
        handle,
    ))
}
