//! Sets or changes the destination of a trip that has a driver, with the new price shown before,
//! and tells the price of a ride that has no destination.

use axum::{Json, extract::State};
use hexcab_proto::{
    convert::EnumText as _,
    notification::v1::AlertKind,
    trip::v1::{State as TripState, Trip as TripProto},
};
use hexcab_types::{QuoteClaims, RequestId, TripId};
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{
        order::{PlaceBody, chosen_place},
        problem::Problem,
    },
    callers::{
        access::{Access, Scope},
        auth::User,
        fleet_access::FleetRule,
    },
    gateway::Gateway,
    rest::{
        Shared,
        input::{Body, Caller, IdempotencyKey, OfFleet, Operator, Trip},
        output::Created,
        route::{Route, get, post},
    },
    sessions::tracks::{self, redirect::RideSoFar},
    sessions::{
        driver::driven,
        trip_state::{is_driven, is_terminal},
    },
    views::{
        MoneyView, PointView,
        quote::{QuoteView, QuotedStop},
        trip::{OperatorTripView, TripView},
    },
    workflows::{
        on_account::{addresses, change::CHANGE_NEEDS_OPERATOR},
        order::{
            change::{Change, ChangedBy, change_trip, check_agreed_price},
            change_quote::quote_destination,
        },
    },
};

const CAR_NOT_SEEN: &str = "CAR_NOT_SEEN";
const NO_DRIVER: &str = "NO_DRIVER";
const NOT_BY_WAY: &str = "NOT_BY_WAY";
const NOT_STARTED: &str = "NOT_STARTED";

pub fn routes() -> Vec<Route> {
    const OWN: Access = Access::RiderOrDriver;
    const WRITE: Access = Access::Operator(Scope::TripsWrite);
    const QUOTE: &str = "The price is that of the whole ride, by the tariffs and the surge of the order. During the ride it \
                         includes the way to where the car is, and the stops that it has reached. Only the office can change an agreed price.";
    const QUOTE_CALLS: &[&str] = &["TripService/GetTrip", "PricingService/CreateQuote"];
    const NOT_DRIVEN: &[(StatusCode, &str)] = &[
        CHANGE_NEEDS_OPERATOR,
        (StatusCode::CONFLICT, NO_DRIVER),
        (StatusCode::CONFLICT, "TRIP_COMPLETED"),
        (StatusCode::CONFLICT, "TRIP_CANCELLED"),
        (StatusCode::CONFLICT, "TRIP_EXPIRED"),
    ];
    const CHANGE: &str = "This is possible from the acceptance to the end of the ride. The trip gets the price of the quote. \
                          A ride on account must keep to the customer's rules and limits, unless an operator of the host fleet changes it.";
    const CHANGE_CALLS: &[&str] = &[
        "TripService/GetTrip",
        "CustomerService/AuthorizeOrder",
        "CreditService/ReserveCredit",
        "TripService/ChangeDestination",
    ];
    vec![
        post("/v1/trips/{id}/destination/quote", OWN, quote_own, "Quote a new destination for your trip")
            .details(QUOTE)
            .calls(QUOTE_CALLS)
            .fails(NOT_DRIVEN),
        post("/v1/trips/{id}/destination", OWN, change_own, "Set or change the destination of your trip")
            .details(CHANGE)
            .calls(CHANGE_CALLS)
            .fails(&[CHANGE_NEEDS_OPERATOR, (StatusCode::CONFLICT, CAR_NOT_SEEN)]),
        get("/v1/trips/{id}/driven-price", OWN, driven_price, "Get the price of the way that was driven")
            .details("For a ride in progress with `meter.is_by_way`. It is without the fee for waiting at the pickup, and without extras.")
            .calls(&["TripService/GetTrip", "PricingService/GetDrivenPrice"])
            .fails(&[
                (StatusCode::CONFLICT, NOT_BY_WAY),
                (StatusCode::CONFLICT, NOT_STARTED),
                (StatusCode::CONFLICT, "TRIP_COMPLETED"),
                (StatusCode::CONFLICT, "TRIP_CANCELLED"),
                (StatusCode::CONFLICT, "TRIP_EXPIRED"),
            ]),
        post("/v1/operator/trips/{id}/destination/quote", WRITE, quote, "Get the price of a trip with another destination")
            .for_fleets(FleetRule::OwnTrip)
            .details(QUOTE)
            .calls(QUOTE_CALLS)
            .fails(NOT_DRIVEN),
        post("/v1/operator/trips/{id}/destination", WRITE, change, "Set or change the destination of a trip")
            .for_fleets(FleetRule::OwnTrip)
            .details(CHANGE)
            .calls(CHANGE_CALLS)
            .fails(&[CHANGE_NEEDS_OPERATOR]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DestinationQuoteRequest {
    /// Where the ride ends.
    pub(crate) dropoff: PointView,
    /// The stops that are still to come, in order. Without them, those of the trip stay, unless the
    /// ride ends where the car is.
    #[serde(default)]
    pub(crate) stops: Option<Vec<QuotedStop>>,
}

/// `POST /v1/trips/{id}/destination/quote`
pub async fn quote_own(
    State(gateway): Shared,
    Caller(user): Caller,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<DestinationQuoteRequest>,
) -> Result<Created<QuoteView>, Problem> {
    let trip = own_trip(&gateway, user, id).await?;
    create_quote(&gateway, trip, changed_by(user)?, key.or_generate(), body).await
}

/// `POST /v1/operator/trips/{id}/destination/quote`
pub async fn quote(
    State(gateway): Shared,
    Operator(operator): Operator,
    OfFleet(fleet): OfFleet,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<DestinationQuoteRequest>,
) -> Result<Created<QuoteView>, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    create_quote(
        &gateway,
        trip,
        ChangedBy::operator(operator, fleet.as_ref()),
        key.or_generate(),
        body,
    )
    .await
}

async fn create_quote(
    gateway: &Gateway,
    trip: TripProto,
    by: ChangedBy,
    key: RequestId,
    body: DestinationQuoteRequest,
) -> Result<Created<QuoteView>, Problem> {
    let dropoff = body.dropoff.point("dropoff")?;
    check_not_ended(&trip)?;
    if !is_driven(trip.state()) {
        let detail = "the trip has no driver yet; cancel it and order the other ride";
        return Err(Problem::new(StatusCode::CONFLICT, NO_DRIVER, detail));
    }
    let view = quote_destination(gateway, &trip, key, dropoff, body.stops.as_deref()).await?;
    // Nobody is shown a price that they cannot choose.
    let quote = gateway.quote_verifier.verify(&view.token).await?;
    check_agreed_price(&gateway.peers, &trip, by, Some(&quote)).await?;
    Ok(Created(view))
}

fn changed_by(user: User) -> Result<ChangedBy, Problem> {
    match user {
        User::Rider(rider) => Ok(ChangedBy::Rider(rider)),
        User::Driver(driver) => Ok(ChangedBy::Driver(driver)),
        User::Operator(_) => Err(Problem::no_such_trip()),
    }
}

/// Nobody knows how far a silent car has come, so only the driver or the office can lower its price.
fn check_rider_may_change(
    trip: &TripProto,
    quote: &QuoteClaims,
    ride: &RideSoFar,
) -> Result<(), Problem> {
    let fare = trip.fare.as_ref();
    let may_fall =
        trip.has_no_destination || fare.is_some_and(|fare| quote.price.minor < fare.amount_minor);
    if ride.is_recent || !may_fall {
        return Ok(());
    }
    let detail = "the car's position is unknown; ask the driver to change the destination";
    Err(Problem::new(StatusCode::CONFLICT, CAR_NOT_SEEN, detail))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DestinationRequest {
    /// The `token` of the quote for the new destination.
    #[schemars(example = &"eyJ0eXAiOiJxdW90ZStqd3QiLCJhbGciOiJFZERTQSJ9.…")]
    pub(crate) quote_token: String,
    /// What was chosen for the destination.
    #[serde(default)]
    pub(crate) dropoff_place: Option<PlaceBody>,
}

/// `POST /v1/trips/{id}/destination`
pub async fn change_own(
    State(gateway): Shared,
    Caller(user): Caller,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<DestinationRequest>,
) -> Result<Json<TripView>, Problem> {
    let before = own_trip(&gateway, user, id).await?;
    let is_rider = matches!(user, User::Rider(_));
    let by = changed_by(user)?;
    let trip = change_destination(&gateway, before, by, key, body).await?;
    Ok(Json(if is_rider {
        TripView::for_rider(&trip)
    } else {
        gateway.push.rider_names.view_for_driver(&trip).await
    }))
}

/// `POST /v1/operator/trips/{id}/destination`
pub async fn change(
    State(gateway): Shared,
    Operator(operator): Operator,
    OfFleet(fleet): OfFleet,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<DestinationRequest>,
) -> Result<Json<OperatorTripView>, Problem> {
    let before = gateway.peers.get_trip(id).await?;
    let by = ChangedBy::operator(operator, fleet.as_ref());
    let trip = change_destination(&gateway, before, by, key, body).await?;
    Ok(Json(OperatorTripView::from(&trip)))
}

async fn change_destination(
    gateway: &Gateway,
    trip: TripProto,
    by: ChangedBy,
    key: IdempotencyKey,
    body: DestinationRequest,
) -> Result<TripProto, Problem> {
    let token = body.quote_token;
    let quote = gateway.quote_verifier.verify(&token).await?;
    let claims = quote.claims();
    let mut needs_review = false;
    // A retry has nothing to check, a meter decides the price at the end, and an agreed one does not
    // depend on the way.
    if claims.quote.name() != trip.quote
        && claims.meter.is_none()
        && !claims.is_price_agreed
        && let Some(ride) = RideSoFar::read(&gateway.peers, &trip, gateway.clock.now()).await
    {
        if matches!(by, ChangedBy::Rider(_)) {
            check_rider_may_change(&trip, claims, &ride)?;
        }
        needs_review = !ride.supports(claims);
    }
    let mut place = chosen_place(body.dropoff_place);
    if trip.billing.is_some() {
        place = addresses::named(gateway, &trip.city, claims.dropoff, place).await;
    }
    let change = Change::Destination(quote, place);
    let trip = change_trip(gateway, trip, by, key.or_generate(), change).await?;
    if needs_review {
        tracks::review::request(
            &gateway.peers,
            AlertKind::DistanceEstimated,
            &trip,
            trip.driver.clone(),
        )
        .await;
    }
    Ok(trip)
}

/// What the distance driven costs up to this moment.
#[derive(Serialize, JsonSchema)]
pub struct DrivenPriceView {
    /// The price, including tax.
    pub(crate) price: MoneyView,
    /// The driven distance, metres.
    #[schemars(example = 5_200)]
    pub(crate) distance_m: i32,
    /// The time since the start of the ride, seconds.
    #[schemars(example = 840)]
    pub(crate) duration_s: i32,
    /// The part of the distance without positions, for which the route along the streets counts,
    /// metres.
    #[schemars(example = 0)]
    pub(crate) estimated_m: i32,
    /// The time without positions, seconds.
    #[schemars(example = 0)]
    pub(crate) missing_s: i32,
}

/// `GET /v1/trips/{id}/driven-price`
pub async fn driven_price(
    State(gateway): Shared,
    Caller(user): Caller,
    Trip(id): Trip,
) -> Result<Json<DrivenPriceView>, Problem> {
    let trip = own_trip(&gateway, user, id).await?;
    check_not_ended(&trip)?;
    if !driven::is_by_way(&trip) {
        let detail = "the price of this trip does not depend on the route taken; see its `fare`";
        return Err(Problem::new(StatusCode::CONFLICT, NOT_BY_WAY, detail));
    }
    if trip.state() != TripState::InProgress {
        let detail = "the ride has not started; ask again during the ride";
        return Err(Problem::new(StatusCode::CONFLICT, NOT_STARTED, detail));
    }
    let now = gateway.clock.now();
    let measured = tracks::ride::measure(&gateway.peers, &trip, None, now).await;
    let driven = driven::price_for(&gateway.peers, &trip, &measured, now).await?;
    Ok(Json(DrivenPriceView {
        price: driven.price.into(),
        distance_m: driven.distance_m,
        duration_s: driven.duration_s,
        estimated_m: measured.estimated_m,
        missing_s: measured.missing_s,
    }))
}

/// The trip of its rider, or of the driver who has accepted it. For others it does not exist.
async fn own_trip(gateway: &Gateway, user: User, id: TripId) -> Result<TripProto, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    let is_theirs = match user {
        User::Rider(rider) => trip.rider == rider.name(),
        User::Driver(driver) => trip.driver == driver.name(),
        User::Operator(_) => false,
    };
    is_theirs.then_some(trip).ok_or_else(Problem::no_such_trip)
}

fn check_not_ended(trip: &TripProto) -> Result<(), Problem> {
    if is_terminal(trip.state()) {
        let detail = "the trip has ended; its `charge` is final";
        let reason = format!("TRIP_{}", trip.state().text());
        return Err(Problem::new(StatusCode::CONFLICT, &reason, detail));
    }
    Ok(())
}
