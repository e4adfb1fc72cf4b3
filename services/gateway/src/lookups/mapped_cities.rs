//! The cities of this cell, as the live map gets them.

use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

use crate::{cities::ShownCity, gateway::Gateway, views::console::live::ring};

/// A city on the live map.
#[derive(Serialize, JsonSchema)]
pub struct CityOnMap {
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

pub fn mapped_cities(gateway: &Gateway) -> Vec<Value> {
    let on_map = |city| json!(CityOnMap::new(gateway, city));
    gateway.shown_cities.iter().map(on_map).collect()
}
