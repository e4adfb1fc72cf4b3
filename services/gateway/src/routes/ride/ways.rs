//! The way between two points along the streets, which apps and pages draw on their maps.

use axum::{Json, extract::State};
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{problem::Problem, text::Label},
    callers::{
        access::{Access, Scope},
        fleet_access::FleetRule,
    },
    lookups::ways::line,
    rest::{
        Shared,
        input::{Caller, Query, point},
        route::{Route, get},
    },
    views::PointView,
};

pub fn routes() -> Vec<Route> {
    const ALL: Access = Access::UsersAndKeys(Scope::TripsRead);
    vec![
        get("/v1/route", ALL, way, "Get the way between two points")
            .for_fleets(FleetRule::Shared)
            .details(
                "The fastest way along the streets, for a map. It begins and ends where a car can stop. If that is far from a point, \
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
    let line = line(&gateway, city, from.into(), to.into()).await?;
    let duration_s = gateway
        .shown_cities
        .driving_time_s(city, from, to, gateway.clock.now());
    Ok(Json(WayView {
        duration_s: duration_s.round() as i32,
        line: line.into_iter().map(Into::into).collect(),
    }))
}
