//! The way between two points along the streets, for maps, and with its turns for guidance.

use axum::{Json, extract::State};
use hexcab_proto::pricing::v1::GetRouteRequest;
use hexcab_road::Origin;
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{problem::Problem, text::Label},
    call,
    callers::{
        access::{Access, Scope},
        fleet_access::FleetRule,
    },
    rest::{
        Shared,
        input::{Caller, Query, point},
        route::{Route, get},
    },
    views::{PointView, turn::TurnView},
};

pub fn routes() -> Vec<Route> {
    const ALL: Access = Access::UsersAndKeys(Scope::TripsRead);
    vec![
        get("/v1/route", ALL, way, "Get the way between two points")
            .for_fleets(FleetRule::Shared)
            .details(
                "The fastest way along the streets, for a map or for guidance. It begins and ends where a car can stop. If that is far from a point, \
                 it is the meeting point.",
            )
            .calls(&["PricingService/GetRoute"])
            .fails(&[(StatusCode::BAD_REQUEST, "CITY_UNKNOWN")]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct WayQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    pub(crate) city: Label,
    /// Latitude and longitude, separated by a comma.
    #[schemars(example = &"37.713,-122.408")]
    pub(crate) from: String,
    /// Latitude and longitude, separated by a comma.
    #[schemars(example = &"37.795,-122.395")]
    pub(crate) to: String,
    /// Whether the response has the turns.
    #[serde(default)]
    pub(crate) turns: bool,
    /// With `turns`: the direction of a moving car, degrees clockwise from north. The route then
    /// begins in this direction.
    #[schemars(range(max = 360))]
    pub(crate) heading_deg: Option<u32>,
}

/// A way along the streets.
#[derive(Serialize, JsonSchema)]
pub struct WayView {
    /// At least two points. It is empty for some seconds after the first request to a city, while
    /// its streets are read: ask again.
    pub(crate) line: Vec<PointView>,
    /// The driving time at present, seconds.
    #[schemars(example = 840)]
    pub(crate) duration_s: i32,
    /// The manoeuvres from `depart` to `arrive`, if the request asks for them. There are none if an
    /// end of the route is beyond the street graph.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) turns: Option<Vec<TurnView>>,
}

/// `GET /v1/route`
pub async fn way(
    State(gateway): Shared,
    Caller(_): Caller,
    Query(query): Query<WayQuery>,
) -> Result<Json<WayView>, Problem> {
    let city = query.city.as_str();
    if !gateway.shown_cities.is_served(city) {
        return Err(gateway.shown_cities.unknown(city));
    }
    let from = point(&query.from, "from")?;
    let to = point(&query.to, "to")?;
    let request = GetRouteRequest {
        city: city.to_owned(),
        start: Some(from.into()),
        end: Some(to.into()),
        with_turns: query.turns,
        heading_deg: query.heading_deg,
    };
    let route = call!(gateway.peers.pricing, get_route(request)).await?;
    let car = Origin::car(from, query.heading_deg, 0);
    let duration_s = gateway
        .shown_cities
        .arrival_s(city, car, to, gateway.clock.now());
    Ok(Json(WayView {
        duration_s: duration_s.round() as i32,
        line: route.line.into_iter().map(Into::into).collect(),
        turns: query
            .turns
            .then(|| route.turns.into_iter().map(Into::into).collect()),
    }))
}
