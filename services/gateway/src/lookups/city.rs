//! Finds the city that a request names.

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
