//! The routes about cities that all users may call: where they are, nearby drivers and surge.

use axum::{Json, extract::State};
use hexcab_cities::messages::ReceiptLanguages;
use hexcab_proto::{
    location::v1::{FindNearbyRequest, NearbyDriver},
    pricing::v1::GetSurgeRequest,
};
use hexcab_types::{Point, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{
    api::{problem::Problem, text::Label},
    call,
    callers::{
        access::{Access, Objects, Scope},
        fleet_access::FleetRule,
    },
    gateway::Gateway,
    lookups::{
        city::{shown_city, with_others},
        served_cities::{PriceLineNames, ServedCity, price_lines, served_cities},
    },
    peers::cars::nearby_car,
    rest::{
        Shared,
        input::{Caller, Query},
        route::{Route, get},
    },
    views::{PointView, quote::SurgeView},
};

pub fn routes() -> Vec<Route> {
    const ALL: Access = Access::Users(Objects::Any);
    const WITH_KEYS: Access = Access::UsersAndKeys(Scope::TripsRead);
    vec![
        get("/v1/cities", WITH_KEYS, cities, "List the cities")
            .for_fleets(FleetRule::Shared)
            .details(
                "With their area. Apps show it as long as they do not know where the user is.",
            ),
        get(
            "/v1/nearby",
            WITH_KEYS,
            nearby,
            "Find free drivers near a point",
        )
        .details("At most 20 drivers, without their identity.")
        .calls(&["LocationService/FindNearby"])
        .fails(&[(http::StatusCode::BAD_REQUEST, "CITY_UNKNOWN")]),
        get("/v1/surge", ALL, surge, "List the cells with surge")
            .for_fleets(FleetRule::Shared)
            .calls(&["PricingService/GetSurge"]),
    ]
}

#[derive(Serialize, JsonSchema)]
pub struct ServedCities {
    /// The cities that `web.cities` of the gateway names, and then those of the other cells.
    #[schemars(with = "Vec<ServedCity>")]
    cities: Vec<Value>,
    /// The built-in names of price lines, for the trips of a city that is not in `cities`.
    default_price_lines: Vec<PriceLineNames>,
    /// The time on the cities' clock. Apps compare deadlines with it, because the clock of a phone
    /// can be wrong.
    now: Timestamp,
    /// How many seconds pass on the cities' clock in one real second. It is 1, except in
    /// simulations.
    #[schemars(example = 1.0)]
    speed: f64,
}

/// `GET /v1/cities`
pub async fn cities(State(gateway): Shared, Caller(_): Caller) -> Json<ServedCities> {
    Json(ServedCities {
        cities: with_others(&gateway, served_cities(&gateway), |lists| &lists.served),
        default_price_lines: price_lines(ReceiptLanguages::built_in()),
        now: gateway.clock.now(),
        speed: gateway.clock.speed(),
    })
}

/// Maximum number of drivers in a response.
const NEARBY_MAX: i32 = 20;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NearbyQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    pub(crate) city: Label,
    /// Latitude in degrees.
    #[schemars(example = 37.7793)]
    pub(crate) lat: f64,
    /// Longitude in degrees.
    #[schemars(example = -122.4193)]
    pub(crate) lon: f64,
    /// Only drivers who offer this product.
    #[serde(default)]
    #[schemars(example = &"standard")]
    pub(crate) product: Option<Label>,
    /// Only drivers whose vehicle has all of these needs of the city, separated by commas.
    #[serde(default)]
    #[schemars(example = &"child_seat,pets")]
    pub(crate) needs: Option<String>,
}

#[derive(Serialize, JsonSchema)]
pub struct Nearby {
    /// The drivers, the nearest first.
    pub(crate) drivers: Vec<AnonymousDriver>,
}

/// A driver on the map, without their identity.
#[derive(Serialize, JsonSchema)]
pub(crate) struct AnonymousDriver {
    /// Latitude in degrees.
    #[schemars(example = 37.7793)]
    pub(crate) lat: f64,
    /// Longitude in degrees.
    #[schemars(example = -122.4193)]
    pub(crate) lon: f64,
    /// Degrees clockwise from north.
    #[schemars(example = 90)]
    pub(crate) heading_deg: u32,
    /// The age of the position, milliseconds by the city's clock.
    #[schemars(example = 1_200)]
    pub(crate) age_ms: i32,
    /// The estimated drive to the point, seconds.
    #[schemars(example = 180)]
    pub(crate) eta_s: i32,
}

/// `GET /v1/nearby`
pub async fn nearby(
    State(gateway): Shared,
    Caller(_): Caller,
    Query(query): Query<NearbyQuery>,
) -> Result<Json<Nearby>, Problem> {
    let point = PointView {
        lat: query.lat,
        lon: query.lon,
    }
    .point("")?;
    let city = String::from(query.city);
    let request = FindNearbyRequest {
        city: city.clone(),
        point: Some(point.into()),
        limit: NEARBY_MAX,
        product: query.product.unwrap_or_default().into(),
        needs: chosen_needs(&gateway, &city, query.needs.as_deref().unwrap_or_default())?,
        ..FindNearbyRequest::default()
    };
    let response = call!(gateway.peers.location, find_nearby(request)).await?;
    let drivers = response
        .drivers
        .iter()
        .filter_map(|driver| anonymous(&gateway, &city, driver, point));
    Ok(Json(Nearby {
        drivers: drivers.collect(),
    }))
}

/// Only needs that riders can choose are accepted. Others would tell the fleet of a car.
fn chosen_needs(gateway: &Gateway, city: &str, text: &str) -> Result<Vec<String>, Problem> {
    if text.is_empty() {
        return Ok(Vec::new());
    }
    let rules = shown_city(gateway, city)?.rules();
    let chosen: Vec<String> = rules
        .needs
        .iter()
        .map(|need| need.id.to_string())
        .filter(|id| text.split(',').any(|wanted| wanted == id))
        .collect();
    if chosen.len() != text.split(',').count() {
        let problem = "must be different needs of the city; GET /v1/cities lists them";
        return Err(Problem::field("needs", problem));
    }
    Ok(chosen)
}

fn anonymous(
    gateway: &Gateway,
    city: &str,
    driver: &NearbyDriver,
    to: Point,
) -> Option<AnonymousDriver> {
    let at = PointView::from(driver.position?);
    let seconds =
        gateway
            .shown_cities
            .arrival_s(city, nearby_car(driver)?, to, gateway.clock.now());
    Some(AnonymousDriver {
        lat: rounded(at.lat),
        lon: rounded(at.lon),
        heading_deg: driver.heading_deg,
        age_ms: driver.age_ms,
        eta_s: seconds.round() as i32,
    })
}

/// A coordinate with an accuracy of about 100 m. Otherwise, everybody with an account could follow
/// a car to the home of its driver.
fn rounded(degrees: f64) -> f64 {
    (degrees * 1_000.0).round() / 1_000.0
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CityQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    pub(crate) city: Label,
}

/// `GET /v1/surge`
pub async fn surge(
    State(gateway): Shared,
    Caller(_): Caller,
    Query(query): Query<CityQuery>,
) -> Result<Json<SurgeView>, Problem> {
    let request = GetSurgeRequest {
        city: query.city.into(),
    };
    let response = call!(gateway.peers.pricing, get_surge(request)).await?;
    Ok(Json(response.into()))
}
