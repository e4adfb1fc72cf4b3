//! The routes with which operators write to drivers and riders.

use axum::extract::State;
use hexcab_proto::notification::v1::SendMessageRequest;
use hexcab_types::{RequestId, TripId, id::FleetId};
use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;
use uuid::Uuid;

use crate::{
    api::problem::Problem,
    call,
    callers::{
        access::{Access, Scope},
        fleet_access::{self, FleetRule},
    },
    gateway::Gateway,
    lookups::fleets::all_fleets,
    rest::{
        Shared,
        input::{Body, DriverInPath, IdempotencyKey, OfFleet, Operator, RiderInPath},
        output::Created,
        route::{Route, post},
    },
    views::notification::MessageView,
};

const ERRORS: &[(StatusCode, &str)] = &[
    (StatusCode::NOT_FOUND, "MESSAGES_NOT_CONFIGURED"),
    (StatusCode::NOT_FOUND, "TRIP_NOT_FOUND"),
];

pub fn routes() -> Vec<Route> {
    const WRITE: Access = Access::Operator(Scope::TripsWrite);
    const DETAILS: &str = "It is a message in the log of the user, as those about their trips. A push notification says only that there is one. \
        A message of a partner fleet has its name as the sender.";
    vec![
        post(
            "/v1/operator/drivers/{id}/messages",
            WRITE,
            to_driver,
            "Write a message to a driver",
        )
        .for_fleets(FleetRule::Driver)
        .details(DETAILS)
        .calls(&["NotificationService/SendMessage"])
        .fails(ERRORS),
        post(
            "/v1/operator/riders/{id}/messages",
            WRITE,
            to_rider,
            "Write a message to a rider",
        )
        .for_fleets(FleetRule::Rider)
        .details(DETAILS)
        .calls(&["NotificationService/SendMessage"])
        .fails(ERRORS),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MessageBody {
    /// The text, at most 500 characters. Apps show it as it is.
    #[schemars(example = &"Please call the office.")]
    text: String,
    /// The trip that the message is about, if any.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    trip: Option<TripId>,
}

/// `POST /v1/operator/drivers/{id}/messages`
pub async fn to_driver(
    State(gateway): Shared,
    Operator(_): Operator,
    OfFleet(fleet): OfFleet,
    DriverInPath(driver): DriverInPath,
    key: IdempotencyKey,
    Body(body): Body<MessageBody>,
) -> Result<Created<MessageView>, Problem> {
    check_trip(&gateway, fleet.as_ref(), &body).await?;
    send(
        &gateway,
        fleet.as_ref(),
        driver.name(),
        key.or_generate(),
        body,
    )
    .await
}

/// `POST /v1/operator/riders/{id}/messages`
pub async fn to_rider(
    State(gateway): Shared,
    Operator(_): Operator,
    OfFleet(fleet): OfFleet,
    RiderInPath(rider): RiderInPath,
    key: IdempotencyKey,
    Body(body): Body<MessageBody>,
) -> Result<Created<MessageView>, Problem> {
    check_trip(&gateway, fleet.as_ref(), &body).await?;
    send(
        &gateway,
        fleet.as_ref(),
        rider.name(),
        key.or_generate(),
        body,
    )
    .await
}

/// Refuses a message of a partner fleet about a trip that it may not see.
async fn check_trip(
    gateway: &Gateway,
    fleet: Option<&FleetId>,
    body: &MessageBody,
) -> Result<(), Problem> {
    if let (Some(fleet), Some(trip)) = (fleet, body.trip)
        && fleet_access::trip_of_fleet(&gateway.peers, fleet, trip)
            .await?
            .is_none()
    {
        return Err(fleet_access::not_found("TRIP_NOT_FOUND"));
    }
    Ok(())
}

/// The name under which a partner fleet writes; empty for the house.
async fn fleet_title(gateway: &Gateway, fleet: Option<&FleetId>) -> Result<String, Problem> {
    let Some(fleet) = fleet else {
        return Ok(String::new());
    };
    let known = all_fleets(gateway)
        .await?
        .into_iter()
        .find(|known| known.name == fleet.name());
    Ok(known.map_or_else(|| fleet.to_string(), |known| known.title))
}

async fn send(
    gateway: &Gateway,
    fleet: Option<&FleetId>,
    user: String,
    id: RequestId,
    body: MessageBody,
) -> Result<Created<MessageView>, Problem> {
    let request = SendMessageRequest {
        request_id: id.to_string(),
        user,
        text: body.text,
        trip: body.trip.map(TripId::name).unwrap_or_default(),
        fleet_title: fleet_title(gateway, fleet).await?,
    };
    let messages = &gateway.peers.notification()?.messages;
    let message = call!(messages, send_message(request))
        .await?
        .message
        .ok_or_else(Problem::internal)?;
    Ok(Created(MessageView::from(&message)))
}
