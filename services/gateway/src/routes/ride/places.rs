//! The address search: places of a city by name, and the address of a point. The data is the city's
//! own, so that it needs no other server.

use axum::{Json, extract::State};
use hexcab_places::Places;
use hexcab_types::Point;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{problem::Problem, text::Label},
    callers::{
        access::{Access, Scope},
        fleet_access::FleetRule,
    },
    lookups::places::{
        ATTRIBUTION, FoundPlaces, LIMIT_MAX, MISSING, PlaceView, served_places, with_places,
    },
    rest::{
        Shared,
        input::{Body, Caller, Query, point},
        route::{Route, get, post},
    },
    views::PointView,
};

/// The number of places in an answer, if the request has no `limit`.
const LIMIT_DEFAULT: usize = 8;
/// So many points fit into the address of a request.
const POINTS_MAX: usize = 200;

pub fn routes() -> Vec<Route> {
    // Another system needs places to book trips for callers.
    const ALL: Access = Access::UsersAndKeys(Scope::TripsWrite);
    vec![
        get("/v1/places", ALL, search, "Find places by name")
            .for_fleets(FleetRule::Shared)
            .details(
                "Streets, house numbers, crossings, and places such as stations and hotels, the best first. The words can be in any \
                 order, abbreviated, and have typos. Apps can send what the user has typed so far, or a pasted \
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
    pub(crate) city: Label,
    /// What the user has typed.
    #[schemars(example = &"16th & val")]
    pub(crate) query: String,
    /// Places near this point come first: latitude and longitude, separated by a comma.
    #[serde(default)]
    #[schemars(example = &"37.7651,-122.4215")]
    pub(crate) near: Option<String>,
    /// The maximum number of places, 1 to 20. The default is 8.
    #[serde(default)]
    #[schemars(example = 8)]
    pub(crate) limit: Option<usize>,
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

/// `POST /v1/places/search`. The text is in the body, so that it gets into no log of addresses.
pub async fn search_by_body(
    gateway: Shared,
    caller: Caller,
    Body(body): Body<SearchQuery>,
) -> Result<Json<FoundPlaces>, Problem> {
    search(gateway, caller, Query(body)).await
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PointQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    pub(crate) city: Label,
    /// Latitude in degrees.
    #[schemars(example = 37.7651)]
    pub(crate) lat: f64,
    /// Longitude in degrees.
    #[schemars(example = -122.4215)]
    pub(crate) lon: f64,
}

#[derive(Serialize, JsonSchema)]
pub struct NearestPlace {
    /// The address; null if no street is near.
    pub(crate) place: Option<PlaceView>,
    /// The credit for the data. Show it beside the place.
    #[schemars(example = ATTRIBUTION)]
    pub(crate) attribution: &'static str,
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
    let find = move |places: &Places| Some(PlaceView::new(places.nearest(point)?, places));
    let place = with_places(&gateway, query.city.as_str(), find).await?;
    Ok(Json(NearestPlace {
        place,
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
