//! Tells the gateways of other cells the cities of this one, and adds theirs to the lists.

use axum::{Json, extract::State};
use http::{HeaderMap, StatusCode};
use serde_json::Value;

use super::{Shared, city, live};
use crate::{api::problem::Problem, cells::other::CityLists, gateway::Gateway};

/// `GET /cell.json`. It is no route of the API.
///
/// # Errors
/// 403 NOT_A_GATEWAY without the key of the gateways.
pub async fn own(State(gateway): Shared, headers: HeaderMap) -> Result<Json<CityLists>, Problem> {
    if !gateway.cells.is_from_gateway(&headers) {
        let detail = "only the gateways of other cells may read this; call GET /v1/cities";
        return Err(Problem::new(StatusCode::FORBIDDEN, "NOT_A_GATEWAY", detail));
    }
    Ok(Json(CityLists {
        served: city::own_cities(&gateway),
        on_map: live::own_cities(&gateway),
    }))
}

/// The cities of this cell, and then those in one list of each other cell.
pub(super) fn with_others(
    gateway: &Gateway,
    mut cities: Vec<Value>,
    list: fn(&CityLists) -> &[Value],
) -> Vec<Value> {
    for cell in gateway.cells.others() {
        cities.extend_from_slice(list(&cell.cities()));
    }
    cities
}
