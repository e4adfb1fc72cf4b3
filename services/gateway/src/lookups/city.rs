//! Finds the city that a request names.

use hexcab_cities::CurrentRoads;
use http::StatusCode;
use serde_json::Value;

use crate::{api::problem::Problem, cells::other::CityLists, cities::ShownCity, gateway::Gateway};

/// The city with this id.
///
/// # Errors
/// 400 CITY_UNKNOWN.
pub fn shown_city<'a>(gateway: &'a Gateway, id: &str) -> Result<&'a ShownCity, Problem> {
    let city = gateway.shown_cities.get(id);
    city.ok_or_else(|| gateway.shown_cities.unknown(id))
}

/// The street graph of a city.
///
/// # Errors
/// 409 NO_STREET_GRAPH.
pub fn streets(city: &ShownCity) -> Result<&CurrentRoads, Problem> {
    city.streets().ok_or_else(|| {
        let detail = "this city has no street graph; `hexcab city import` makes one from a map";
        Problem::new(StatusCode::CONFLICT, "NO_STREET_GRAPH", detail)
    })
}

/// The cities of this cell, and then those in one list of each other cell.
pub fn with_others(
    gateway: &Gateway,
    mut cities: Vec<Value>,
    list: fn(&CityLists) -> &[Value],
) -> Vec<Value> {
    for cell in gateway.cells.others() {
        cities.extend_from_slice(list(&cell.cities()));
    }
    cities
}
