//! The routes with which a rider, a driver or an operator says that the two people of a trip must
//! not meet again.

use axum::{Json, extract::State, response::NoContent};
use hexcab_proto::trip::v1::{
    Block, BlockedBy, CreateBlockRequest, DeleteBlockRequest, ListBlocksRequest,
};
use hexcab_types::TripId;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    api::problem::Problem,
    call,
    callers::{
        access::{Access, Scope},
        auth::User,
    },
    gateway::Gateway,
    rest::{
        Shared,
        input::{Caller, Trip},
        route::{Route, delete, get, put},
    },
};

pub fn routes() -> Vec<Route> {
    const OWN: &str = "/v1/trips/{id}/block";
    const ANY: &str = "/v1/operator/trips/{id}/block";
    const READ: Access = Access::Operator(Scope::TripsRead);
    const WRITE: Access = Access::Operator(Scope::TripsWrite);
    const EFFECT: &str = "This driver gets no further trips of this rider, and nobody is told. A rating of one star has the same effect.";
    const LIST: &[&str] = &["TripService/GetTrip", "BlockService/ListBlocks"];
    vec![
        put(
            OWN,
            Access::RiderOrDriver,
            create,
            "Block the other party of your trip",
        )
        .details(EFFECT)
        .calls(&["BlockService/CreateBlock"]),
        get(
            OWN,
            Access::RiderOrDriver,
            find,
            "Check whether you have blocked the other party of your trip",
        )
        .calls(LIST),
        delete(OWN, Access::RiderOrDriver, end, "Remove your block")
            .calls(&["BlockService/DeleteBlock"]),
        put(
            ANY,
            WRITE,
            create,
            "Keep the rider and the driver of a trip apart",
        )
        .details(EFFECT)
        .calls(&["BlockService/CreateBlock"]),
        get(
            ANY,
            READ,
            find,
            "See whether the rider and the driver of a trip are kept apart",
        )
        .calls(LIST),
        delete(
            ANY,
            WRITE,
            end,
            "End all blocks between the rider and the driver of a trip",
        )
        .calls(&["BlockService/DeleteBlock"]),
    ]
}

/// Whether the rider and the driver of a trip must not meet again.
#[derive(Serialize, JsonSchema)]
pub struct BlockView {
    /// Riders and drivers learn only about their own block.
    #[schemars(example = true)]
    is_blocked: bool,
}

async fn create(
    State(gateway): Shared,
    Caller(user): Caller,
    Trip(trip): Trip,
) -> Result<Json<BlockView>, Problem> {
    let request = CreateBlockRequest {
        trip: trip.name(),
        by: user.to_string(),
    };
    call!(gateway.peers.blocks, create_block(request)).await?;
    Ok(Json(BlockView { is_blocked: true }))
}

async fn end(
    State(gateway): Shared,
    Caller(user): Caller,
    Trip(trip): Trip,
) -> Result<NoContent, Problem> {
    let request = DeleteBlockRequest {
        trip: trip.name(),
        by: user.to_string(),
    };
    call!(gateway.peers.blocks, delete_block(request)).await?;
    Ok(NoContent)
}

async fn find(
    State(gateway): Shared,
    Caller(user): Caller,
    Trip(trip): Trip,
) -> Result<Json<BlockView>, Problem> {
    let blocks = blocks_of(&gateway, trip, user).await?;
    let is_blocked = blocks.iter().any(|block| match user {
        User::Rider(_) => block.by() == BlockedBy::Rider,
        User::Driver(_) => block.by() == BlockedBy::Driver,
        User::Operator(_) => true,
    });
    Ok(Json(BlockView { is_blocked }))
}

/// All blocks between the rider and the driver of a trip that the user may see.
async fn blocks_of(gateway: &Gateway, id: TripId, user: User) -> Result<Vec<Block>, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    let is_own = [&trip.rider, &trip.driver].contains(&&user.to_string());
    if !is_own && !matches!(user, User::Operator(_)) {
        return Err(Problem::no_such_trip());
    }
    if trip.driver.is_empty() {
        return Ok(Vec::new());
    }
    let request = ListBlocksRequest {
        riders: vec![trip.rider],
        driver: trip.driver,
    };
    Ok(call!(gateway.peers.blocks, list_blocks(request))
        .await?
        .blocks)
}
