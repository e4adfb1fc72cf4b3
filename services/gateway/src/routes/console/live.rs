//! The routes of the live map: the cities, and the WebSocket that shows what happens in one of
//! them.

use axum::{
    Json,
    extract::{State, WebSocketUpgrade, ws::rejection::WebSocketUpgradeRejection},
};
use futures::StreamExt as _;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{
    api::{problem::Problem, text::Label},
    callers::{
        access::{Access, Scope},
        fleet_access::FleetRule,
    },
    lookups::{
        city::with_others,
        mapped_cities::{CityOnMap, mapped_cities},
    },
    rest::{
        Shared,
        input::{LoggedIn, OfFleet, Operator, Query},
        output::Upgraded,
        route::{Route, get},
        websocket::{serve, sized},
    },
    sessions::driver::message::invalid,
    views::console::live::LiveMessage,
};

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::TripsRead);
    vec![
        get("/v1/operator/cities", READ, cities, "List the cities on the live map")
            .details("With their area, products, and where rides begin.")
            .for_fleets(FleetRule::Shared),
        get("/v1/operator/live", READ, live, "Open the WebSocket of the live map")
            .details("It sends the positions of all drivers, the open trips and surge of a city, and then every change, up to twice \
                      a second. An operator of a partner fleet sees its own drivers and trips.")
            .for_fleets(FleetRule::Limited)
            .fails(&[(http::StatusCode::BAD_REQUEST, "CITY_UNKNOWN")]),
    ]
}

#[derive(Serialize, JsonSchema)]
pub struct Cities {
    /// The cities of all cells.
    #[schemars(with = "Vec<CityOnMap>")]
    cities: Vec<Value>,
}

/// `GET /v1/operator/cities`
pub async fn cities(State(gateway): Shared, Operator(_): Operator) -> Json<Cities> {
    Json(Cities {
        cities: with_others(&gateway, mapped_cities(&gateway), |lists| &lists.on_map),
    })
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LiveQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// The middleware reads the token. The field is listed here so that it is not an unknown one.
    #[serde(default, rename = "access_token")]
    #[schemars(skip)]
    _access_token: Option<String>,
}

/// `GET /v1/operator/live`
pub async fn live(
    State(gateway): Shared,
    Operator(operator): Operator,
    LoggedIn(login): LoggedIn,
    OfFleet(fleet): OfFleet,
    Query(query): Query<LiveQuery>,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
) -> Result<Upgraded, Problem> {
    let upgrade = sized(upgrade, &gateway)?;
    let connected = gateway.operators.connect(operator, login.until);
    let session = connected.guard.session().clone();
    match &fleet {
        Some(fleet) => gateway
            .live
            .watch_fleet(fleet, query.city.as_str(), session.clone())?,
        None => gateway
            .live
            .watch_city(query.city.as_str(), session.clone())?,
    }
    let close_signal = connected.guard.close_signal();
    Ok(serve(
        upgrade,
        gateway,
        login,
        connected.messages,
        close_signal,
        |mut frames| async move {
            let _guard = connected.guard;
            while frames.next().await.is_some() {
                let error = invalid("this WebSocket accepts no messages; send commands over REST");
                session.send(LiveMessage::Error(error.into()).into());
            }
        },
    ))
}
