//! The routes with which riders and drivers object to what a trip cost or paid, and operators
//! decide.
//!
//! - [`decision`]: how an operator decides, and how the money moves exactly once

mod decision;

use axum::{Json, extract::State};
use hexcab_proto::trip::v1::{
    CreateObjectionRequest, ListObjectionsRequest, Objection, ObjectionState,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::decision::decide;
use crate::{
    api::{
        problem::Problem,
        text::{EnumName, FreeText, Label, enum_value, non_empty},
    },
    call,
    callers::{
        access::{Access, Scope},
        auth::User,
    },
    rest::{
        Shared,
        input::{Body, Caller, IdempotencyKey, Operator, Query, Trip},
        output::Created,
        route::{Route, get, post},
    },
    views::payments::objection::ObjectionView,
};

/// Number of objections per page.
const PAGE: i32 = 50;

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::PaymentsRead);
    const WRITE: Access = Access::Operator(Scope::PaymentsWrite);
    vec![
        post("/v1/trips/{id}/objection", Access::RiderOrDriver, create, "Dispute the charge or earnings of your trip")
            .details("Once, until 30 days after the end of the trip. An operator decides.")
            .calls(&["ObjectionService/CreateObjection"]),
        get("/v1/trips/{id}/objection", Access::RiderOrDriver, own, "Get your dispute of a trip")
            .calls(&["TripService/GetTrip", "ObjectionService/ListObjections"]),
        get("/v1/operator/objections", READ, list, "List disputes")
            .details("The newest first, 50 per page.")
            .calls(&["ObjectionService/ListObjections"]),
        post("/v1/operator/objections/{id}/decide", WRITE, decide, "Resolve a dispute")
            .details(
                "With an amount, the rider gets it back, or the driver gets it from the platform. What the rider got back since they opened the dispute is a part of it. Without an amount, the dispute is rejected. The person gets the answer as a message. If the response is an error of the server, the money can have moved: \
                 the dispute has the decision in `pending`, and a retry completes it.",
            )
            .calls(&[
                "ObjectionService/ClaimObjection",
                "PaymentService/RefundTrip",
                "CompensationService/CompensateDriver",
                "ObjectionService/ReleaseObjection",
                "ObjectionService/DecideObjection",
            ]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ObjectionBody {
    /// What was wrong, at most 500 characters.
    #[schemars(example = &"The driver was at another door.")]
    text: FreeText,
}

/// The resource name of a rider or driver.
fn name(user: User) -> Result<String, Problem> {
    match user {
        User::Rider(rider) => Ok(rider.name()),
        User::Driver(driver) => Ok(driver.name()),
        User::Operator(_) => Err(Problem::internal()),
    }
}

/// `POST /v1/trips/{id}/objection`
pub async fn create(
    State(gateway): Shared,
    Caller(user): Caller,
    Trip(trip): Trip,
    key: IdempotencyKey,
    Body(body): Body<ObjectionBody>,
) -> Result<Created<ObjectionView>, Problem> {
    let request = CreateObjectionRequest {
        request_id: key.or_generate().to_string(),
        trip: trip.name(),
        user: name(user)?,
        text: body.text.into(),
    };
    let objections = &gateway.peers.objections;
    let objection = call!(objections, create_objection(request))
        .await?
        .objection
        .ok_or_else(Problem::internal)?;
    Ok(Created((&objection).into()))
}

/// Your dispute about a trip.
#[derive(Serialize, JsonSchema)]
pub struct OwnObjection {
    /// The dispute; null if there is none.
    objection: Option<ObjectionView>,
}

/// `GET /v1/trips/{id}/objection`
pub async fn own(
    State(gateway): Shared,
    Caller(user): Caller,
    Trip(trip): Trip,
) -> Result<Json<OwnObjection>, Problem> {
    let user = name(user)?;
    let known = gateway.peers.get_trip(trip).await?;
    if ![&known.rider, &known.driver].contains(&&user) {
        return Err(Problem::no_such_trip());
    }
    let request = ListObjectionsRequest {
        user,
        trip: trip.name(),
        page_size: 1,
        ..ListObjectionsRequest::default()
    };
    let objections = &gateway.peers.objections;
    let listed = call!(objections, list_objections(request));
    Ok(Json(OwnObjection {
        objection: listed.await?.objections.first().map(Into::into),
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ObjectionsQuery {
    /// Only disputes in this state.
    #[serde(default, deserialize_with = "enum_value")]
    #[schemars(with = "Option<EnumName<ObjectionState>>")]
    state: ObjectionState,
    /// Only trips in this city.
    #[serde(default)]
    #[schemars(example = &"sf")]
    city: Label,
    /// `next_page_token` of the previous page.
    #[serde(default)]
    page_token: String,
}

fn for_operator(objection: &Objection) -> ObjectionView {
    ObjectionView {
        pending: objection.claim.as_ref().map(Into::into),
        ..objection.into()
    }
}

/// A page of disputes.
#[derive(Serialize, JsonSchema)]
pub struct Objections {
    /// The disputes, the newest first.
    objections: Vec<ObjectionView>,
    /// The token of the next page, or null on the last page.
    #[schemars(example = &"01980a526f3e7f438e3a1a2b3c4d5e6f")]
    next_page_token: Option<String>,
}

/// `GET /v1/operator/objections`
pub async fn list(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<ObjectionsQuery>,
) -> Result<Json<Objections>, Problem> {
    let request = ListObjectionsRequest {
        city: query.city.into(),
        state: query.state.into(),
        page_size: PAGE,
        page_token: query.page_token,
        ..ListObjectionsRequest::default()
    };
    let objections = &gateway.peers.objections;
    let listed = call!(objections, list_objections(request)).await?;
    Ok(Json(Objections {
        objections: listed.objections.iter().map(for_operator).collect(),
        next_page_token: non_empty(listed.next_page_token),
    }))
}
