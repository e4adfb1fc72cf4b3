//! The routes with which drivers see how long they may work, their place at a rank, and why
//! somebody else got a ride.

use axum::{Json, extract::State};
use hexcab_proto::dispatch::v1::{ListMissedRidesRequest, ListQueuesRequest};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{problem::Problem, text::Label},
    call,
    callers::access::Access,
    rest::{
        Shared,
        input::{Driver, Query},
        route::{Route, get},
    },
    views::work::{MissedRideView, QueuePlaceView, ShiftView},
};

pub fn routes() -> Vec<Route> {
    const DRIVER: Access = Access::Driver;
    vec![
        get("/v1/driver/shift", DRIVER, shift, "Get how long the driver may still work")
            .details("The WebSocket also sends this when the driver goes online, before a limit and when it is reached."),
        get("/v1/driver/queue", DRIVER, queue, "Get the place in the queue at a rank or an airport")
            .calls(&["DispatchService/ListQueues"]),
        get("/v1/driver/missed-rides", DRIVER, missed_rides, "List the rides near the driver that others got")
            .details("Those of the last hour, the newest first, and why. Nothing is said about the other driver and the rider.")
            .calls(&["DispatchService/ListMissedRides"]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CityQuery {
    /// The id of the city in which the driver works.
    #[schemars(example = &"sf")]
    city: Label,
}

#[derive(Serialize, JsonSchema)]
pub struct Shift {
    /// What is left of the limits; null if the city has none.
    shift: Option<ShiftView>,
}

/// `GET /v1/driver/shift`
pub async fn shift(
    State(gateway): Shared,
    Driver(driver): Driver,
    Query(query): Query<CityQuery>,
) -> Result<Json<Shift>, Problem> {
    gateway.shifts.report_work(driver).await;
    let shift = gateway.shifts.view(driver, &String::from(query.city));
    Ok(Json(Shift { shift }))
}

#[derive(Serialize, JsonSchema)]
pub struct Queue {
    /// The driver's place; null if they are in no queue.
    place: Option<QueuePlaceView>,
}

/// `GET /v1/driver/queue`
pub async fn queue(
    State(gateway): Shared,
    Driver(driver): Driver,
    Query(query): Query<CityQuery>,
) -> Result<Json<Queue>, Problem> {
    let request = ListQueuesRequest {
        city: query.city.into(),
    };
    let dispatch = &gateway.peers.dispatch;
    let queues = call!(dispatch, list_queues(request));
    let place = QueuePlaceView::find(&queues.await?.queues, &driver.name());
    Ok(Json(Queue { place }))
}

#[derive(Serialize, JsonSchema)]
pub struct MissedRides {
    /// The rides, the newest first. At most 100.
    rides: Vec<MissedRideView>,
}

/// `GET /v1/driver/missed-rides`
pub async fn missed_rides(
    State(gateway): Shared,
    Driver(driver): Driver,
    Query(query): Query<CityQuery>,
) -> Result<Json<MissedRides>, Problem> {
    let request = ListMissedRidesRequest {
        driver: driver.name(),
        city: query.city.into(),
    };
    let dispatch = &gateway.peers.dispatch;
    let rides = call!(dispatch, list_missed_rides(request))
        .await?
        .rides
        .into_iter();
    Ok(Json(MissedRides {
        rides: rides.map(Into::into).collect(),
    }))
}
