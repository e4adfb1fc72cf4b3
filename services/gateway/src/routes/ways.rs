//! The way between two points along the streets, which apps and pages draw on their maps.

use std::time::Duration;

use axum::{Json, extract::State};
use hexcab_proto::{common::v1::LatLng, pricing::v1::GetRouteRequest};
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    Shared,
    input::{Caller, Query},
    places::point,
    route::{Route, get},
};
use crate::{
    api::{problem::Problem, text::Label},
    call,
    callers::{
        access::{Access, Scope},
        fleet_access::FleetRule,
    },
    gateway::Gateway,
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
    city: Label,
    /// Latitude and longitude, separated by a comma.
    #[schemars(example = &"37.713,-122.408")]
    from: String,
    /// Latitude and longitude, separated by a comma.
    #[schemars(example = &"37.795,-122.395")]
    to: String,
}

/// A way along the streets.
#[derive(Serialize, JsonSchema)]
pub struct WayView {
    /// At least two points. It is empty for some seconds after the first request to a city, while
    /// its streets are read: ask again.
    line: Vec<PointView>,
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
    let from = point(&query.from, "from")?.into();
    let to = point(&query.to, "to")?.into();
    let line = line(&gateway, city, from, to).await?;
    Ok(Json(WayView {
        line: line.into_iter().map(Into::into).collect(),
    }))
}

async fn line(
    gateway: &Gateway,
    city: &str,
    start: LatLng,
    end: LatLng,
) -> Result<Vec<LatLng>, Problem> {
    let request = GetRouteRequest {
        city: city.to_owned(),
        start: Some(start),
        end: Some(end),
    };
    Ok(call!(gateway.peers.pricing, get_route(request)).await?.line)
}

/// The way through these points, for a page. It is empty if a part of it is missing.
pub(super) async fn line_through(gateway: &Gateway, city: &str, points: &[LatLng]) -> Vec<LatLng> {
    let parts = points
        .windows(2)
        .map(|ends| line_for_page(gateway, city, Some(ends[0]), Some(ends[1])));
    let parts = futures::future::join_all(parts).await;
    if parts.iter().any(Vec::is_empty) {
        return Vec::new();
    }
    parts.concat()
}

/// For a page, which is also useful without the way. It is empty if pricing has none, or does not
/// answer soon.
pub(super) async fn line_for_page(
    gateway: &Gateway,
    city: &str,
    start: Option<LatLng>,
    end: Option<LatLng>,
) -> Vec<LatLng> {
    const PATIENCE: Duration = Duration::from_secs(1);
    let Some((start, end)) = start.zip(end) else {
        return Vec::new();
    };
    let found = tokio::time::timeout(PATIENCE, line(gateway, city, start, end)).await;
    found.ok().and_then(Result::ok).unwrap_or_default()
}
