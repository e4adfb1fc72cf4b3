//! Asks pricing for the route along the streets.

use std::time::Duration;

use hexcab_proto::{common::v1::LatLng, pricing::v1::GetRouteRequest};

use crate::{api::problem::Problem, call, gateway::Gateway};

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
        ..GetRouteRequest::default()
    };
    Ok(call!(gateway.peers.pricing, get_route(request)).await?.line)
}

/// The way through these points, for a page. It is empty if a part of it is missing.
pub async fn line_through(gateway: &Gateway, city: &str, points: &[LatLng]) -> Vec<LatLng> {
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
pub async fn line_for_page(
    gateway: &Gateway,
    city: &str,
    start: Option<LatLng>,
    end: Option<LatLng>,
) -> Vec<LatLng> {
    const PATIENCE: Duration = Duration::from_secs(1);
    let Some((start, end)) = start.zip(end) else {
        return Vec::new();
    };
    let patience = gateway.peers.patience(PATIENCE);
    let found = tokio::time::timeout(patience, line(gateway, city, start, end)).await;
    found.ok().and_then(Result::ok).unwrap_or_default()
}
