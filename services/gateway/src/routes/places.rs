//! The address search: places of a city by name, and the address of a point. The data is the city's
//! own, so that it needs no other server.

use axum::{Json, extract::State};
use hexcab_places::{Doubt, FoundPlace, PlaceKind, Places};
use hexcab_types::Point;
use http::StatusCode;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

use super::{
    Shared,
    city_rules::shown_city,
    input::{Body, Caller, Query},
    route::{Route, get, post},
};
use crate::{
    api::{problem::Problem, text::Label},
    callers::{
        access::{Access, Scope},
        fleet_access::FleetRule,
    },
    gateway::Gateway,
    views::PointView,
};

/// The credit that must be shown beside the places.
const ATTRIBUTION: &str = "© OpenStreetMap contributors";
/// The number of places in an answer, if the request has no `limit`.
const LIMIT_DEFAULT: usize = 8;
const LIMIT_MAX: usize = 20;
/// So many points fit into the address of a request.
const POINTS_MAX: usize = 200;
/// The errors of a city without places.
pub(super) const MISSING: &[(StatusCode, &str)] = &[
    (StatusCode::BAD_REQUEST, "CITY_UNKNOWN"),
    (StatusCode::NOT_FOUND, "PLACES_MISSING"),
];

pub fn routes() -> Vec<Route> {
    // Another system needs places to book trips for callers.
    const ALL: Access = Access::UsersAndKeys(Scope::TripsWrite);
    vec![
        get("/v1/places", ALL, search, "Find places by name")
            .for_fleets(FleetRule::Shared)
            .details(
                "Streets, house numbers, crossings, and places such as stations and hotels, the best first. The words can be in any \
                 order, abbreviated, and have typing mistakes. Apps can send what the user has typed so far, or a pasted \
                 address. A place with `unknown_number` or `unknown_words` is not the one that was typed: say so, and let the user \
                 choose.",
            )
            .fails(MISSING),
        post("/v1/places/search", ALL, search_by_body, "Find places by a text in the body")
            .for_fleets(FleetRule::Shared)
            .details("The same as `GET /v1/places`, for a text that can also be the name or the phone number of a person.")
            .fails(MISSING),
        get("/v1/places/names", ALL, names, "Get the addresses of many points")
            .for_fleets(FleetRule::Shared)
            .details("For each point, the name that `GET /v1/places/nearest` has.")
            .fails(MISSING),
        get("/v1/places/nearest", ALL, nearest, "Get the address of a point")
            .for_fleets(FleetRule::Shared)
            .details("The nearest house number, or else the nearest crossing.")
            .fails(MISSING),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SearchQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// What the user has typed.
    #[schemars(example = &"16th & val")]
    query: String,
    /// Places near this point come first: latitude and longitude, separated by a comma.
    #[serde(default)]
    #[schemars(example = &"37.7651,-122.4215")]
    near: Option<String>,
    /// The maximum number of places, 1 to 20. The default is 8.
    #[serde(default)]
    #[schemars(example = 8)]
    limit: Option<usize>,
}

/// A place.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct PlaceView {
    /// What it is.
    #[schemars(schema_with = "kinds")]
    kind: &'static str,
    /// The name, such as a street with a house number.
    #[schemars(example = &"Valencia Street & 16th Street")]
    name: String,
    /// The area around it.
    #[schemars(example = &"Mission District")]
    area: Option<String>,
    /// What a named place or an area is; null for streets, crossings and house numbers.
    #[schemars(example = &"hotel")]
    category: Option<String>,
    /// Latitude in degrees.
    #[schemars(example = 37.765)]
    lat: f64,
    /// Longitude in degrees.
    #[schemars(example = -122.4219)]
    lon: f64,
    /// The distance from the point in the request, metres; null without one.
    #[schemars(example = 320)]
    distance_m: Option<u32>,
    /// Whether the map lacks this house number, so that it was placed between its neighbours.
    is_estimated: bool,
    /// The typed house number, if the street does not have it. The place is then the street, at its
    /// nearest number.
    #[schemars(example = &"188")]
    unknown_number: Option<String>,
    /// The typed words that do not fit this place, which is only similar.
    #[schemars(example = &"Mozartstraße")]
    unknown_words: Option<String>,
}

fn kinds(_: &mut SchemaGenerator) -> Schema {
    json_schema!({"type": "string", "enum": PlaceKind::ALL.map(PlaceKind::as_str)})
}

impl From<FoundPlace> for PlaceView {
    fn from(place: FoundPlace) -> Self {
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
    places: Vec<PlaceView>,
    /// The credit for the data. Show it beside the places.
    #[schemars(example = ATTRIBUTION)]
    attribution: &'static str,
}

/// `GET /v1/places`
pub async fn search(
    State(gateway): Shared,
    Caller(_): Caller,
    Query(query): Query<SearchQuery>,
) -> Result<Json<FoundPlaces>, Problem> {
    let near = query
        .near
        .as_deref()
        .map(|near| point(near, "near"))
        .transpose()?;
    let limit = query.limit.unwrap_or(LIMIT_DEFAULT);
    if !(1..=LIMIT_MAX).contains(&limit) {
        let problem = format!("must be from 1 to {LIMIT_MAX}");
        return Err(Problem::field("limit", problem));
    }
    let found = served_places(&gateway, query.city.as_str(), query.query, near, limit);
    found.await.map(Json)
}

/// The places in the service area of a city that fit a text best.
///
/// # Errors
/// 400 CITY_UNKNOWN, or 404 PLACES_MISSING.
pub(super) async fn served_places(
    gateway: &Gateway,
    city: &str,
    text: String,
    near: Option<Point>,
    limit: usize,
) -> Result<FoundPlaces, Problem> {
    let area = shown_city(gateway, city)?.rules().area;
    let find = move |places: &Places| places.search(&text, near, limit + LIMIT_MAX);
    let found = with_places(gateway, city, find).await?;
    // A ride to a place outside of the service area would be refused.
    let served = found.into_iter().filter(|place| area.contains(place.at));
    Ok(FoundPlaces {
        places: served.take(limit).map(Into::into).collect(),
        attribution: ATTRIBUTION,
    })
}

/// `POST /v1/places/search`. The text is in the body, so that it gets into no log of addresses.
pub async fn search_by_body(
    gateway: Shared,
    caller: Caller,
    Body(body): Body<SearchQuery>,
) -> Result<Json<FoundPlaces>, Problem> {
    search(gateway, caller, Query(body)).await
}

/// Parses `37.7651,-122.4215`.
pub(super) fn point(text: &str, field: &str) -> Result<Point, Problem> {
    let parse = || {
        let (lat, lon) = text.split_once(',')?;
        Point::from_degrees(lat.trim().parse().ok()?, lon.trim().parse().ok()?).ok()
    };
    let problem =
        "must be a latitude and a longitude with a comma between them, such as 37.7651,-122.4215";
    parse().ok_or_else(|| Problem::field(field, problem))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PointQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// Latitude in degrees.
    #[schemars(example = 37.7651)]
    lat: f64,
    /// Longitude in degrees.
    #[schemars(example = -122.4215)]
    lon: f64,
}

#[derive(Serialize, JsonSchema)]
pub struct NearestPlace {
    /// The address; null if no street is near.
    place: Option<PlaceView>,
    /// The credit for the data. Show it beside the place.
    #[schemars(example = ATTRIBUTION)]
    attribution: &'static str,
}

/// `GET /v1/places/nearest`
pub async fn nearest(
    State(gateway): Shared,
    Caller(_): Caller,
    Query(query): Query<PointQuery>,
) -> Result<Json<NearestPlace>, Problem> {
    let lat = query.lat;
    let lon = query.lon;
    let point = PointView { lat, lon }.point("")?;
    let find = move |places: &Places| places.nearest(point);
    let place = with_places(&gateway, query.city.as_str(), find).await?;
    Ok(Json(NearestPlace {
        place: place.map(Into::into),
        attribution: ATTRIBUTION,
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PointsQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// At most 200 points, separated by semicolons. Each is a latitude and a longitude, separated
    /// by a comma.
    #[schemars(example = &"37.7651,-122.4215;37.7955,-122.3937")]
    points: String,
}

#[derive(Serialize, JsonSchema)]
pub struct PlaceNames {
    /// The addresses in the order of the points; null where no street is near.
    names: Vec<Option<String>>,
    /// The credit for the data. Show it beside the addresses.
    #[schemars(example = ATTRIBUTION)]
    attribution: &'static str,
}

/// `GET /v1/places/names`
pub async fn names(
    State(gateway): Shared,
    Caller(_): Caller,
    Query(query): Query<PointsQuery>,
) -> Result<Json<PlaceNames>, Problem> {
    let points: Vec<Point> = query
        .points
        .split(';')
        .map(|text| point(text, "points"))
        .collect::<Result<_, _>>()?;
    if points.len() > POINTS_MAX {
        let problem = format!("has more than {POINTS_MAX} points");
        return Err(Problem::field("points", problem));
    }
    let find = move |places: &Places| -> Vec<Option<String>> {
        let name = |at: Point| places.nearest(at).map(|place| place.name);
        points.into_iter().map(name).collect()
    };
    Ok(Json(PlaceNames {
        names: with_places(&gateway, query.city.as_str(), find).await?,
        attribution: ATTRIBUTION,
    }))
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
            "the city {city:?} has no places; write them to its folder with `hexcab city import` or `hexcab city places`, and \
             restart the gateway"
        );
        Problem::new(StatusCode::NOT_FOUND, "PLACES_MISSING", detail)
    })
}
