//! The routes for operators.

use axum::{Json, extract::State};
use hexcab_proto::{
    dispatch::v1::{ExplainOfferRequest, GetCityStatusRequest, explain_offer_request::What},
    trip::v1::{
        ForceCompleteTripRequest, ForceEndTripRequest, ListTripEventsRequest, ListTripsRequest,
        ReassignTripRequest, State as TripState,
    },
};
use hexcab_types::{DriverId, RiderId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::callers::request_ids;
use crate::{
    api::{
        problem::Problem,
        text::{FreeText, Label, non_empty},
    },
    call,
    callers::{
        access::{Access, Scope},
        fleet_access::{self, FleetRule},
    },
    console::rider_names::add_rider_names,
    gateway::Gateway,
    peers::required_trip,
    rest::{
        Shared,
        input::{Body, IdempotencyKey, LoggedIn, OfFleet, Operator, Query, Trip},
        note::OperatorNote,
        paging::{Page, states},
        route::{Route, get, post},
    },
    sessions::driver::driven,
    sessions::tracks::ride,
    views::{
        console::operator::{CityView, DecisionView, EventView, PeerView, StatusView},
        cost::{CostParam, extras},
        money::AmountParam,
        trip::OperatorTripView,
    },
};
use hexcab_proto::trip::v1::SettleTripRequest;

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::TripsRead);
    const WRITE: Access = Access::Operator(Scope::TripsWrite);
    const STATUS: Access = Access::Operator(Scope::StatusRead);
    vec![
        get("/v1/operator/trips", READ, list, "List trips")
            .for_fleets(FleetRule::Limited)
            .details("The newest first, 100 per page.")
            .calls(&["TripService/ListTrips"]),
        get("/v1/operator/trips/{id}", READ, show, "Get a trip and its events")
            .for_fleets(FleetRule::Trip)
            .calls(&["TripService/GetTrip", "TripService/ListTripEvents"]),
        get("/v1/operator/trips/{id}/decision", READ, decision, "Explain why the trip got its driver")
            .details("The latest dispatch decision for the trip, with the other drivers who were considered.")
            .calls(&["DispatchService/ExplainOffer"]),
        post("/v1/operator/trips/{id}/end", WRITE, end, "Cancel a trip in any state")
            .for_fleets(FleetRule::Trip)
            .details("The rider pays nothing.")
            .calls(&["TripService/ForceEndTrip"]),
        post("/v1/operator/trips/{id}/complete", WRITE, complete, "Complete a ride in place of its driver")
            .for_fleets(FleetRule::OwnTrip)
            .details("The rider pays the fare. Use this when the driver's phone has failed.")
            .calls(&["TripService/GetTrip", "PricingService/GetDrivenPrice", "TripService/ForceCompleteTrip", "TripService/SettleTrip"]),
        post("/v1/operator/trips/{id}/reassign", WRITE, reassign, "Take a trip from its driver")
            .for_fleets(FleetRule::OwnTrip)
            .details("This is possible until the ride starts. The search for another driver begins immediately.")
            .calls(&["TripService/ReassignTrip"]),
        get("/v1/operator/status", STATUS, status, "Get the state of services and cities")
            .details("It responds even when other services are unavailable."),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TripsQuery {
    /// Only trips in this city.
    #[serde(default)]
    #[schemars(example = &"sf")]
    city: Label,
    /// Only trips in these states, separated by commas.
    #[serde(default)]
    #[schemars(example = &"EN_ROUTE,ARRIVED")]
    state: Option<String>,
    /// Only trips of this rider.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    rider: Option<RiderId>,
    /// Only trips that this driver has or had, or was offered last.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    driver: Option<DriverId>,
    /// Only the trips that the caller has booked. A key with `orders:read` gets no others.
    #[serde(default)]
    own_orders: bool,
    /// `next_page_token` of the previous page.
    #[serde(default)]
    page_token: String,
}

impl TripsQuery {
    /// `state` has names of states, separated by commas.
    pub(crate) fn of_own_orders(state: Option<String>, page_token: String) -> Self {
        Self {
            city: Label::default(),
            state,
            rider: None,
            driver: None,
            own_orders: true,
            page_token,
        }
    }
}

/// `GET /v1/operator/trips`
pub async fn list(
    State(gateway): Shared,
    Operator(operator): Operator,
    LoggedIn(caller): LoggedIn,
    OfFleet(fleet): OfFleet,
    Query(query): Query<TripsQuery>,
) -> Result<Json<Page<OperatorTripView>>, Problem> {
    let booked_by = (query.own_orders || caller.has_only_own_orders()).then(|| operator.name());
    let request = ListTripsRequest {
        booked_by: booked_by.unwrap_or_default(),
        city: query.city.into(),
        rider: query.rider.map(RiderId::name).unwrap_or_default(),
        driver: query.driver.map(DriverId::name).unwrap_or_default(),
        states: states(query.state.as_deref())?,
        page_token: query.page_token,
        fleet: fleet_access::name(fleet.as_ref()),
        ..ListTripsRequest::default()
    };
    let page = gateway.peers.list_trips(request).await?;
    let next_page_token = non_empty(page.next_page_token);
    let mut trips: Vec<OperatorTripView> = page
        .trips
        .iter()
        .map(|trip| OperatorTripView::for_caller(trip, &caller))
        .collect();
    add_rider_names(&gateway.peers, &caller, &mut trips).await;
    Ok(Json(Page {
        trips,
        next_page_token,
    }))
}

#[derive(Serialize, JsonSchema)]
pub struct TripAndEvents {
    /// The trip.
    pub(crate) trip: OperatorTripView,
    /// Its events, the oldest first.
    events: Vec<EventView>,
}

/// `GET /v1/operator/trips/{id}`
pub async fn show(
    State(gateway): Shared,
    Operator(_): Operator,
    LoggedIn(caller): LoggedIn,
    Trip(id): Trip,
) -> Result<Json<TripAndEvents>, Problem> {
    let request = ListTripEventsRequest { name: id.name() };
    let (trip, events) = tokio::try_join!(
        gateway.peers.get_trip(id),
        call!(gateway.peers.trip, list_trip_events(request)),
    )?;
    let mut trip = OperatorTripView::for_caller(&trip, &caller);
    add_rider_names(&gateway.peers, &caller, std::slice::from_mut(&mut trip)).await;
    let events = events.events.iter().map(Into::into).collect();
    Ok(Json(TripAndEvents { trip, events }))
}

/// `POST /v1/operator/trips/{id}/end`
pub async fn end(
    State(gateway): Shared,
    Operator(operator): Operator,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<OperatorNote>,
) -> Result<Json<OperatorTripView>, Problem> {
    let request = ForceEndTripRequest {
        name: id.name(),
        request_id: key.or_generate().to_string(),
        operator: operator.name(),
        note: body.note()?,
    };
    let response = call!(gateway.peers.trip, force_end_trip(request)).await?;
    Ok(Json(OperatorTripView::from(&required_trip(response.trip)?)))
}

/// Why an operator completes a ride, and for which amount.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Completion {
    /// The reason. It is stored with the trip.
    #[schemars(example = &"the driver's phone has no power")]
    note: FreeText,
    /// What the taximeter showed, if the trip has `meter`. Without it, the rider pays the estimate,
    /// or with `meter.is_by_way` the price of the distance driven.
    #[serde(default)]
    metered: Option<AmountParam>,
    /// The tolls that the driver has paid, at most the city's limit.
    #[serde(default)]
    toll: Option<AmountParam>,
    /// Other costs of the driver, each kind once.
    #[serde(default)]
    costs: Vec<CostParam>,
}

/// `POST /v1/operator/trips/{id}/complete`: completes a ride for the quoted fare when its driver
/// cannot.
pub async fn complete(
    State(gateway): Shared,
    Operator(operator): Operator,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<Completion>,
) -> Result<Json<OperatorTripView>, Problem> {
    let note = OperatorNote { note: body.note }.note()?;
    let mut request_id = key.or_generate();
    let mut metered = body.metered.map(Into::into);
    let mut evidence = None;
    if metered.is_none() {
        let trip = gateway.peers.get_trip(id).await?;
        let now = gateway.clock.now();
        if driven::is_by_way(&trip) && trip.state() == TripState::InProgress {
            let measured = ride::measure(&gateway.peers, &trip, None, now).await;
            metered = Some(
                driven::price_for(&gateway.peers, &trip, &measured, now)
                    .await?
                    .price,
            );
            evidence = Some(measured);
        } else {
            metered = driven::amount(&gateway.peers, &trip, None, now).await?;
        }
        if let Some(amount) = &metered {
            request_id = driven::request_id(request_id, amount);
        }
    }
    let request = ForceCompleteTripRequest {
        name: id.name(),
        request_id: request_id.to_string(),
        operator: operator.name(),
        note,
        metered,
        extras: extras(body.toll, body.costs),
        evidence,
    };
    let trip = match call!(gateway.peers.trip, force_complete_trip(request.clone())).await {
        // The driver may have lost the trip in a dead spot.
        Err(problem) if problem.reason == "NO_DRIVER" => {
            let request = SettleTripRequest {
                name: request.name,
                request_id: request_ids::part(request_id, "settle").to_string(),
                operator: request.operator,
                note: request.note,
                fare: request.metered,
                extras: request.extras,
                ..SettleTripRequest::default()
            };
            call!(gateway.peers.trip, settle_trip(request)).await?.trip
        }
        completed => completed?.trip,
    };
    Ok(Json(OperatorTripView::from(&required_trip(trip)?)))
}

/// `POST /v1/operator/trips/{id}/reassign`: takes a trip from its driver before the ride starts,
/// and searches for another one.
pub async fn reassign(
    State(gateway): Shared,
    Operator(operator): Operator,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<OperatorNote>,
) -> Result<Json<OperatorTripView>, Problem> {
    let request = ReassignTripRequest {
        name: id.name(),
        request_id: key.or_generate().to_string(),
        operator: operator.name(),
        note: body.note()?,
    };
    let response = call!(gateway.peers.trip, reassign_trip(request)).await?;
    Ok(Json(OperatorTripView::from(&required_trip(response.trip)?)))
}

/// `GET /v1/operator/trips/{id}/decision`: the latest dispatch decision for the trip.
pub async fn decision(
    State(gateway): Shared,
    Operator(_): Operator,
    Trip(id): Trip,
) -> Result<Json<DecisionView>, Problem> {
    let request = ExplainOfferRequest {
        what: Some(What::Trip(id.name())),
    };
    let response = call!(gateway.peers.dispatch, explain_offer(request)).await?;
    let decision = response.decision.ok_or_else(Problem::internal)?;
    Ok(Json(DecisionView {
        words: response.words,
        ..decision.into()
    }))
}

/// `GET /v1/operator/status`. It responds even when other services are unavailable.
pub async fn status(State(gateway): Shared, Operator(_): Operator) -> Json<StatusView> {
    let ids = gateway.shown_cities.served_ids();
    let cities = futures::future::join_all(ids.into_iter().map(|id| city_status(&gateway, id)));
    let (peers, cities) = tokio::join!(gateway.peers.health(), cities);
    let peers = peers.into_iter().map(|(name, health)| PeerView {
        name,
        serving: health.is_ok(),
        problem: health.err(),
    });
    Json(StatusView {
        peers: peers.collect(),
        cities,
        rider_sessions: gateway.riders.count(),
        driver_sessions: gateway.drivers.count(),
        pings_dropped: gateway.pings.dropped(),
    })
}

async fn city_status(gateway: &Gateway, city: &str) -> CityView {
    let request = GetCityStatusRequest {
        city: city.to_owned(),
    };
    match call!(gateway.peers.dispatch, get_city_status(request)).await {
        Ok(status) => status.into(),
        Err(problem) => CityView::unknown(city.to_owned(), problem.reason),
    }
}
