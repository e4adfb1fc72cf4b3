//! Searches the places of a city.

use hexcab_places::{Doubt, FoundPlace, PlaceKind, Places};
use hexcab_types::Point;
use http::StatusCode;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Serialize;

use super::city::shown_city;
use crate::{api::problem::Problem, gateway::Gateway};

/// The credit that must be shown beside the places.
pub const ATTRIBUTION: &str = "© OpenStreetMap contributors";

pub const LIMIT_MAX: usize = 20;

/// The errors of a city without places.
pub const MISSING: &[(StatusCode, &str)] = &[
    (StatusCode::BAD_REQUEST, "CITY_UNKNOWN"),
    (StatusCode::NOT_FOUND, "PLACES_MISSING"),
];

/// A place.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct PlaceView {
    /// What it is.
    #[schemars(schema_with = "kinds")]
    pub(crate) kind: &'static str,
    /// The name, such as a street with a house number.
    #[schemars(example = &"Valencia Street & 16th Street")]
    pub(crate) name: String,
    /// The area around it.
    #[schemars(example = &"Mission District")]
    pub(crate) area: Option<String>,
    /// What a named place or an area is; null for streets, crossings and house numbers.
    #[schemars(example = &"hotel")]
    pub(crate) category: Option<String>,
    /// Latitude in degrees.
    #[schemars(example = 37.765)]
    pub(crate) lat: f64,
    /// Longitude in degrees.
    #[schemars(example = -122.4219)]
    pub(crate) lon: f64,
    /// The distance from the point in the request, metres; null without one.
    #[schemars(example = 320)]
    pub(crate) distance_m: Option<u32>,
    /// Whether the map lacks this house number, so that it was placed between its neighbours.
    pub(crate) is_estimated: bool,
    /// The typed house number, if the street does not have it. The place is then the street, at its
    /// nearest number.
    #[schemars(example = &"188")]
    pub(crate) unknown_number: Option<String>,
    /// The typed words that do not fit this place, which is only similar.
    #[schemars(example = &"Mozartstraße")]
    pub(crate) unknown_words: Option<String>,
    /// The typed flat or floor, which belongs into the `entrance` of an order.
    #[schemars(example = &"Apt 4")]
    pub(crate) flat: Option<String>,
    /// Whether it is an airport with scheduled flights, unlike an airfield or a heliport.
    pub(crate) has_scheduled_flights: bool,
}

pub fn kinds(_: &mut SchemaGenerator) -> Schema {
    json_schema!({"type": "string", "enum": PlaceKind::ALL.map(PlaceKind::as_str)})
}

impl PlaceView {
    pub(crate) fn new(place: FoundPlace, places: &Places) -> Self {
        let has_scheduled_flights = places.has_scheduled_flights(&place);
        let is_estimated = place.doubt == Some(Doubt::Estimated);
        let [unknown_number, unknown_words] = match place.doubt {
            Some(Doubt::UnknownNumber(number)) => [Some(number), None],
            Some(Doubt::UnknownWords(words)) => [None, Some(words)],
            Some(Doubt::Estimated) | None => [None, None],
        };
        Self {
            is_estimated,
            unknown_number,
            unknown_words,
            flat: None,
            has_scheduled_flights,
            kind: place.kind.as_str(),
            name: place.name,
            area: place.area,
            category: place.category,
            lat: place.at.lat(),
            lon: place.at.lon(),
            distance_m: place.distance_m.map(|metres| metres.round() as u32),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct FoundPlaces {
    /// The places, the best first.
    pub(crate) places: Vec<PlaceView>,
    /// The credit for the data. Show it beside the places.
    #[schemars(example = ATTRIBUTION)]
    pub(crate) attribution: &'static str,
}

/// The places in the service area of a city that fit a text best.
///
/// # Errors
/// 400 CITY_UNKNOWN, or 404 PLACES_MISSING.
pub async fn served_places(
    gateway: &Gateway,
    city: &str,
    text: String,
    near: Option<Point>,
    limit: usize,
) -> Result<FoundPlaces, Problem> {
    let rules = shown_city(gateway, city)?.rules();
    let flat = hexcab_places::flat_in(&text);
    let find = move |places: &Places| {
        let found = places.search(&text, near, limit + LIMIT_MAX);
        // A ride to a place outside of the service area would be refused.
        let served = found.into_iter().filter(|place| rules.reaches(place.at));
        let views = served.take(limit).map(|place| PlaceView {
            flat: flat.clone(),
            ..PlaceView::new(place, places)
        });
        views.collect()
    };
    Ok(FoundPlaces {
        places: with_places(gateway, city, find).await?,
        attribution: ATTRIBUTION,
    })
}

/// Runs a search in the places of a city. It runs in a thread of its own, because a search needs
/// some milliseconds, and the first one also reads the file.
///
/// # Errors
/// 400 CITY_UNKNOWN, or 404 PLACES_MISSING.
pub async fn with_places<T: Send + 'static>(
    gateway: &Gateway,
    city: &str,
    find: impl FnOnce(&Places) -> T + Send + 'static,
) -> Result<T, Problem> {
    let shown = shown_city(gateway, city)?.clone();
    let search = move || {
        let places = shown.places().map_err(str::to_owned)?;
        Ok::<_, String>(places.map(find))
    };
    let found = tokio::task::spawn_blocking(search)
        .await
        .map_err(|error| {
            tracing::error!(%error, "the search for a place failed");
            Problem::internal()
        })?
        .map_err(|error| {
            tracing::error!(%error, "the places of a city cannot be read");
            Problem::internal()
        })?;
    found.ok_or_else(|| {
        let detail = format!(
            "the city {city:?} has no places; write them to its directory with `hexcab city import` or `hexcab city places`, and \
             restart the gateway"
        );
        Problem::new(StatusCode::NOT_FOUND, "PLACES_MISSING", detail)
    })
}
