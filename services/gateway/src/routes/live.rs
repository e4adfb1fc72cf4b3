//! The routes of the live map: the cities, and the WebSocket that shows what happens in one of
//! them.

use axum::{
    Json,
    extract::{State, WebSocketUpgrade, ws::rejection::WebSocketUpgradeRejection},
    response::IntoResponse as _,
};
use futures::StreamExt as _;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{
    Shared,
    cell_cities::with_others,
    input::{LoggedIn, OfFleet, Operator, Query},
    output::Upgraded,
    rider::sized,
    route::{Route, get},
};
use crate::{
    api::{problem::Problem, text::Label},
    callers::{
        access::{Access, Scope},
        fleet_access::FleetRule,
    },
    cities::ShownCity,
    gateway::Gateway,
    sessions::{driver::message::invalid, ws},
    views::live::{LiveMessage, ring},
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

/// A city on the live map.
#[derive(Serialize, JsonSchema)]
struct CityOnMap {
    /// The id of the city.
    #[schemars(example = &"sf")]
    id: String,
    /// The cell that serves the city. Calls about the city begin with `/cells/` and this name. Null
    /// in an installation without cells.
    #[schemars(example = &"west")]
    cell: Option<String>,
    /// The name of the city.
    #[schemars(example = &"San Francisco")]
    name: String,
    /// The time zone, as an IANA name.
    #[schemars(example = &"America/Los_Angeles")]
    time_zone: String,
    /// The currency of its fares, as an ISO 4217 code.
    #[schemars(example = &"USD")]
    currency: String,
    /// The service area in degrees: west, south, east, north.
    #[schemars(example = [-122.512, 37.684, -122.366, 37.84])]
    area: [f64; 4],
    /// The products.
    products: Vec<ProductOnMap>,
    /// Where rides begin.
    cells: Vec<PickupCell>,
    /// Whether the gateway has a map of the city, at `/map.pmtiles?city=` with its id.
    has_map: bool,
    /// The source of the city's data.
    source: String,
}

/// A product that riders can book.
#[derive(Serialize, JsonSchema)]
struct ProductOnMap {
    /// The id.
    #[schemars(example = &"standard")]
    id: String,
    /// The name.
    #[schemars(example = &"Standard")]
    name: String,
}

/// A cell where rides begin.
#[derive(Serialize, JsonSchema)]
struct PickupCell {
    /// The H3 cell at resolution 8, hexadecimal.
    #[schemars(example = &"882830828dfffff")]
    cell: String,
    /// The rides that begin there on an average day.
    #[schemars(example = 120.5)]
    rides_per_day: f64,
    /// The corners of the cell, longitude first, with the first one again at the end.
    #[schemars(example = [[-122.42, 37.77], [-122.41, 37.78], [-122.42, 37.77]])]
    ring: Vec<[f64; 2]>,
}

impl CityOnMap {
    fn new(gateway: &Gateway, shown: &ShownCity) -> Self {
        let city = shown.rules();
        let products = city.products.iter().map(|product| ProductOnMap {
            id: product.id.to_string(),
            name: product.name.clone(),
        });
        let cells = shown.pickups().iter().map(|(cell, rides)| PickupCell {
            cell: cell.to_string(),
            rides_per_day: (rides * 10.0).round() / 10.0,
            ring: ring(*cell),
        });
        let area = city.area;
        Self {
            id: shown.id(),
            cell: gateway.cells.name().map(str::to_owned),
            name: city.name.clone(),
            time_zone: city.time_zone.to_string(),
            currency: city.currency.to_string(),
            area: [area.west, area.south, area.east, area.north],
            products: products.collect(),
            cells: cells.collect(),
            has_map: gateway.street_map.file(Some(&shown.id())).is_some(),
            source: city.source.clone(),
        }
    }
}

/// `GET /v1/operator/cities`
pub async fn cities(State(gateway): Shared, Operator(_): Operator) -> Json<Cities> {
    Json(Cities {
        cities: with_others(&gateway, own_cities(&gateway), |lists| &lists.on_map),
    })
}

pub(super) fn own_cities(gateway: &Gateway) -> Vec<Value> {
    let on_map = |city| json!(CityOnMap::new(gateway, city));
    gateway.shown_cities.iter().map(on_map).collect()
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
    let upgraded = upgrade.on_upgrade(async move |socket| {
        let config = &gateway.config.session;
        let running = ws::run(
            socket,
            connected.messages,
            close_signal.clone(),
            config,
            async move |mut frames| {
                let _guard = connected.guard;
                while frames.next().await.is_some() {
                    let error =
                        invalid("this WebSocket accepts no messages; send commands over REST");
                    session.send(LiveMessage::Error(error.into()).into());
                }
            },
        );
        ws::run_until_signed_out(
            &gateway.browsers,
            &gateway.peers,
            login.session,
            close_signal,
            running,
        )
        .await;
    });
    Ok(Upgraded(upgraded.into_response()))
}
