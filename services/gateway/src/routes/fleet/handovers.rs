//! The routes with which fleets hand rides to each other: a fleet offers a ride, and another one
//! accepts it.
//!
//! - [`statement`]: the file with what they owe each other

use axum::{Json, extract::State, response::NoContent};
use hexcab_proto::trip::v1::{
    AcceptHandoverRequest, EndHandoverRequest, Handover, HandoverState, ListHandoversRequest,
    OfferHandoverRequest,
};
use hexcab_types::{TripId, id::FleetId};
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::{
    api::{
        problem::Problem,
        text::{Label, non_empty},
    },
    call,
    callers::{
        access::{Access, Scope},
        fleet_access::{self, FleetRule},
        request_ids,
    },
    gateway::Gateway,
    lookups::fleets::all_fleets,
    rest::{
        Shared,
        errors::FLEET_NOT_FOUND,
        input::{Body, HandoverInPath, IdempotencyKey, OfFleet, Operator, Query, Trip},
        output::Created,
        route::{Route, delete, get, post},
    },
    views::fleet::{ALL, HOUSE, HandoverView},
    workflows::handover::{ALL_FLEETS, accept_automatically, send_acceptance},
};

mod statement;

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::TripsRead);
    const WRITE: Access = Access::Operator(Scope::TripsWrite);
    vec![
        get("/v1/operator/handovers", READ, list, "List rides that fleets offer each other")
            .for_fleets(FleetRule::Limited)
            .details("The newest first, 100 per page. A partner fleet sees the offers that it made or got.")
            .calls(&["HandoverService/ListHandovers"]),
        get("/v1/operator/handovers/statement", READ, statement::statement, "Get the handed rides of a time as a file")
            .for_fleets(FleetRule::Limited)
            .details(
                "A CSV file with a line for each ride that was handed over and charged: the charge, the commission, and which \
                 fleet owes it to which. A commission belongs to the day on which the ride ended. At most 10,000 rides.",
            )
            .calls(&["CommissionService/GetCommissionStatement", "HandoverService/ListHandovers"]),
        post("/v1/operator/trips/{id}/handover", WRITE, offer, "Offer a ride to another fleet")
            .for_fleets(FleetRule::OwnTrip)
            .details(
                "The trip must have no driver. The search among the own cars goes on until another fleet accepts. A fleet that \
                 accepts rides automatically gets it immediately.",
            )
            .calls(&["HandoverService/OfferHandover", "FleetService/ListFleets", "HandoverService/AcceptHandover"])
            .fails(FLEET_NOT_FOUND),
        post("/v1/operator/handovers/{id}/accept", WRITE, accept, "Accept a ride of another fleet")
            .for_fleets(FleetRule::Limited)
            .details("From now on, only cars of the own fleet are asked. What the host fleet accepts, all cars can serve.")
            .calls(&["HandoverService/AcceptHandover"]),
        delete("/v1/operator/handovers/{id}", WRITE, end, "Withdraw or decline the offer of a ride")
            .for_fleets(FleetRule::Limited)
            .calls(&["HandoverService/EndHandover"]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HandoversQuery {
    /// Only offers that can still be accepted.
    #[serde(default)]
    open: bool,
    /// Only offers of this trip.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    trip: Option<TripId>,
    /// `next_page_token` of the previous page.
    #[serde(default)]
    page_token: String,
}

/// A page of offers.
#[derive(Serialize, JsonSchema)]
pub struct Handovers {
    /// The offers, the newest first.
    handovers: Vec<HandoverView>,
    /// The token of the next page; null on the last one.
    next_page_token: Option<String>,
}

/// `GET /v1/operator/handovers`
pub async fn list(
    State(gateway): Shared,
    Operator(_): Operator,
    OfFleet(fleet): OfFleet,
    Query(query): Query<HandoversQuery>,
) -> Result<Json<Handovers>, Problem> {
    let open = query.open.then(|| HandoverState::Open.into());
    let request = ListHandoversRequest {
        fleet: name_or_all(fleet.as_ref()),
        states: open.into_iter().collect(),
        trip: query.trip.map(TripId::name).unwrap_or_default(),
        page_token: query.page_token,
        ..ListHandoversRequest::default()
    };
    let (handovers, next) = page(&gateway, request).await?;
    Ok(Json(Handovers {
        handovers: handovers.into_iter().map(Into::into).collect(),
        next_page_token: next,
    }))
}

async fn page(
    gateway: &Gateway,
    request: ListHandoversRequest,
) -> Result<(Vec<Handover>, Option<String>), Problem> {
    let handovers = &gateway.peers.handovers;
    let page = call!(handovers, list_handovers(request)).await?;
    let next = non_empty(page.next_page_token);
    Ok((page.handovers, next))
}

/// The fleet of the caller. The house sees the offers of all.
fn name_or_all(fleet: Option<&FleetId>) -> String {
    fleet.map_or_else(|| ALL_FLEETS.to_owned(), FleetId::name)
}

/// An offer to another fleet.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OfferBody {
    /// The id of the fleet that gets the offer, `house` for the host fleet, or `all`: the first one
    /// that accepts gets the ride.
    #[schemars(example = &"all")]
    to: Label,
    /// What the fleet that accepts owes yours, in hundredths of a percent of the charge.
    #[serde(default)]
    #[schemars(range(min = 0, max = 10_000), example = 1_000)]
    commission_bp: i32,
}

/// `POST /v1/operator/trips/{id}/handover`
pub async fn offer(
    State(gateway): Shared,
    Operator(operator): Operator,
    Trip(trip): Trip,
    key: IdempotencyKey,
    Body(body): Body<OfferBody>,
) -> Result<Created<HandoverView>, Problem> {
    // Without identity, there are no partner fleets.
    let fleets = all_fleets(&gateway).await.or_else(|problem| {
        let is_missing = problem.reason == "SIGN_IN_NOT_CONFIGURED";
        if is_missing {
            Ok(Vec::new())
        } else {
            Err(problem)
        }
    })?;
    let to_fleet = match body.to.as_str() {
        ALL => ALL_FLEETS.to_owned(),
        HOUSE => String::new(),
        id => {
            let name = format!("fleets/{id}");
            if !fleets.iter().any(|fleet| fleet.name == name) {
                let detail = "there is no fleet with this id; GET /v1/operator/fleets lists them";
                return Err(Problem::new(
                    StatusCode::NOT_FOUND,
                    "FLEET_NOT_FOUND",
                    detail,
                ));
            }
            name
        }
    };
    let request = OfferHandoverRequest {
        // Payment posts the commission under this id, and what a driver pays under the id of that
        // request. So an operator who uses one key for both must get two ids. Otherwise the ledger
        // refuses the end of the ride, and the rider pays nothing.
        request_id: request_ids::part(key.or_generate(), "handover").to_string(),
        trip: trip.name(),
        to_fleet,
        commission_bp: body.commission_bp,
        operator: operator.name(),
    };
    let handovers = &gateway.peers.handovers;
    let offered = call!(handovers, offer_handover(request))
        .await?
        .handover
        .ok_or_else(Problem::internal)?;
    let accepted = accept_automatically(&gateway, trip, &offered, &fleets).await;
    Ok(Created(accepted.unwrap_or(offered).into()))
}

/// `POST /v1/operator/handovers/{id}/accept`
pub async fn accept(
    State(gateway): Shared,
    Operator(operator): Operator,
    OfFleet(fleet): OfFleet,
    HandoverInPath(handover): HandoverInPath,
    key: IdempotencyKey,
) -> Result<Json<HandoverView>, Problem> {
    let request = AcceptHandoverRequest {
        request_id: key.or_generate().to_string(),
        name: handover.name(),
        fleet: fleet_access::name(fleet.as_ref()),
        operator: operator.name(),
    };
    Ok(Json(send_acceptance(&gateway, request).await?.into()))
}

/// `DELETE /v1/operator/handovers/{id}`
pub async fn end(
    State(gateway): Shared,
    Operator(_): Operator,
    OfFleet(fleet): OfFleet,
    HandoverInPath(handover): HandoverInPath,
) -> Result<NoContent, Problem> {
    let request = EndHandoverRequest {
        name: handover.name(),
        // The house can end every offer.
        fleet: name_or_all(fleet.as_ref()),
    };
    let handovers = &gateway.peers.handovers;
    call!(handovers, end_handover(request)).await?;
    Ok(NoContent)
}
