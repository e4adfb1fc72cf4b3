//! Tells the gateways of other cells the cities of this one, and adds theirs to the lists.

use axum::{Json, extract::State};
use http::{HeaderMap, StatusCode};

use crate::{
    api::problem::Problem,
    cells::other::CityLists,
    lookups::{mapped_cities::mapped_cities, served_cities::served_cities},
    rest::Shared,
};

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
        served: served_cities(&gateway),
        on_map: mapped_cities(&gateway),
    }))
}
