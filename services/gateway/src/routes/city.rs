//! The routes about cities that all users may call: where they are, nearby drivers and surge.

use std::collections::BTreeMap;

use axum::{Json, extract::State};
use hexcab_cities::{Need, messages::ReceiptLanguages};
use hexcab_proto::{
    location::v1::{FindNearbyRequest, NearbyDriver},
    pricing::v1::GetSurgeRequest,
};
use hexcab_types::{Point, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{
    Shared,
    cell_cities::with_others,
    city_rules::shown_city,
    input::{Caller, Query},
    route::{Route, get},
};
use crate::{
    api::{problem::Problem, text::Label},
    call,
    callers::{
        access::{Access, Objects},
        fleet_access::FleetRule,
    },
    gateway::Gateway,
    views::{MoneyView, PointView, live::ring, quote::SurgeView},
};

pub fn routes() -> Vec<Route> {
    const ALL: Access = Access::Users(Objects::Any);
    vec![
        get("/v1/cities", ALL, cities, "List the cities")
            .for_fleets(FleetRule::Shared)
            .details(
                "With their area. Apps show it as long as they do not know where the user is.",
            ),
        get("/v1/nearby", ALL, nearby, "Find free drivers near a point")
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

/// A city in which riders can book trips.
#[derive(Serialize, JsonSchema)]
struct ServedCity {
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
    /// The country of national phone numbers (ISO 3166 alpha-2); null if it is unknown.
    #[schemars(example = &"US")]
    country: Option<String>,
    /// The service area in degrees: west, south, east, north.
    #[schemars(example = [-122.512, 37.684, -122.366, 37.84])]
    area: [f64; 4],
    /// The products.
    products: Vec<ServedProduct>,
    /// What riders can ask of a vehicle. Vehicles have the same ids as features.
    needs: Vec<ServedNeed>,
    /// The names of the lines of quotes and receipts, and of their `total`. A line with another
    /// label is a tariff, whose label is its name.
    price_lines: Vec<PriceLineNames>,
    /// Whether drivers queue for rides at ranks or airports.
    has_queues: bool,
    /// Whether shifts and rests of drivers have limits.
    limits_shifts: bool,
    /// Whether riders can pay by card in the app.
    cards: bool,
    /// Whether riders can pay the driver in cash.
    cash: bool,
    /// Cash is rounded to a multiple of this amount, in the currency's minor unit.
    #[schemars(example = 1)]
    cash_step_minor: u32,
    /// Whether riders can pay by card in the car.
    terminal: bool,
    /// Whether drivers can begin a ride at the kerb or a rank.
    street_rides: bool,
    /// The costs that drivers can enter at the end of a ride.
    extras: Vec<ServedExtra>,
    /// How far ahead riders can book a trip, seconds.
    #[schemars(example = 604_800)]
    book_ahead_s: u32,
    /// The corners of the cells where rides begin, longitude first, with the first corner again at
    /// the end.
    #[schemars(example = [[[-122.42, 37.77], [-122.41, 37.78], [-122.42, 37.77]]])]
    cells: Vec<Vec<[f64; 2]>>,
    /// Whether the gateway has a map of the city, at `/map.pmtiles?city=` with its id.
    has_map: bool,
}

/// A kind of cost that drivers can enter.
#[derive(Serialize, JsonSchema)]
struct ServedExtra {
    /// The id.
    #[schemars(example = &"toll")]
    id: String,
    /// The name.
    #[schemars(example = &"Toll")]
    name: String,
    /// The highest amount for one ride.
    max: MoneyView,
}

/// A product that riders can book.
#[derive(Serialize, JsonSchema)]
struct ServedProduct {
    /// The id.
    #[schemars(example = &"standard")]
    id: String,
    /// The name. `price_lines` of the city has its translations, with the name as the label.
    #[schemars(example = &"Standard")]
    name: String,
    /// The highest number of passengers.
    #[schemars(example = 4)]
    seats: u8,
    /// What it costs to cancel late or not to appear.
    cancellation_fee: MoneyView,
    /// Cancelling is free until this many seconds after a driver accepted.
    #[schemars(example = 120)]
    free_cancellation_s: u32,
}

/// What a line of a price is called.
#[derive(Serialize, JsonSchema)]
struct PriceLineNames {
    /// The `label` of the line in quotes and receipts.
    #[schemars(example = &"base")]
    label: String,
    /// The names in English, German and the other languages of the city. What the city has not
    /// translated is in English.
    #[schemars(example = json!({"en": "Base fare", "de": "Grundpreis"}))]
    names: BTreeMap<String, String>,
}

fn price_lines(languages: &ReceiptLanguages) -> Vec<PriceLineNames> {
    let line = |label: &String| PriceLineNames {
        label: label.clone(),
        names: languages
            .iter()
            .filter_map(|(code, texts)| Some((code.to_owned(), texts.lines.get(label)?.clone())))
            .collect(),
    };
    languages.english().lines.keys().map(line).collect()
}

/// Something that only some vehicles offer.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ServedNeed {
    /// The id.
    #[schemars(example = &"child_seat")]
    id: String,
    /// The names, by language.
    #[schemars(example = json!({"en": "Child seat", "de": "Kindersitz"}))]
    names: BTreeMap<String, String>,
}

impl ServedNeed {
    /// A need that the city's rules do not have.
    pub const fn unknown(id: String) -> Self {
        Self {
            id,
            names: BTreeMap::new(),
        }
    }
}

impl From<&Need> for ServedNeed {
    fn from(need: &Need) -> Self {
        Self {
            id: need.id.to_string(),
            names: need.names.clone(),
        }
    }
}

/// `GET /v1/cities`
pub async fn cities(State(gateway): Shared, Caller(_): Caller) -> Json<ServedCities> {
    Json(ServedCities {
        cities: with_others(&gateway, own_cities(&gateway), |lists| &lists.served),
        default_price_lines: price_lines(ReceiptLanguages::built_in()),
        now: gateway.clock.now(),
        speed: gateway.clock.speed(),
    })
}

pub(super) fn own_cities(gateway: &Gateway) -> Vec<Value> {
    let cities = gateway.shown_cities.iter().map(|shown| {
        let city = shown.rules();
        let area = city.area;
        let products = city.products.iter().map(|product| ServedProduct {
            id: product.id.to_string(),
            name: product.name.clone(),
            seats: product.seats(),
            cancellation_fee: MoneyView {
                amount_minor: product.fare.cancellation_minor,
                currency: city.currency.to_string(),
            },
            free_cancellation_s: product.fare.free_cancellation_s,
        });
        let extras = city.extras.iter().map(|extra| ServedExtra {
            id: extra.id.clone(),
            name: extra.name.clone(),
            max: MoneyView {
                amount_minor: extra.max_minor,
                currency: city.currency.to_string(),
            },
        });
        ServedCity {
            id: shown.id(),
            cell: gateway.cells.name().map(str::to_owned),
            name: city.name.clone(),
            time_zone: city.time_zone.to_string(),
            country: city.country().map(str::to_owned),
            area: [area.west, area.south, area.east, area.north],
            products: products.collect(),
            needs: city.needs.iter().map(Into::into).collect(),
            price_lines: price_lines(shown.receipt_languages()),
            has_queues: !city.queues.is_empty(),
            limits_shifts: city.shifts.has_limits(),
            cards: gateway.config.takes_cards,
            cash: city.trip.cash,
            cash_step_minor: city.trip.cash_step_minor,
            terminal: city.trip.terminal,
            street_rides: city.trip.street_rides,
            extras: extras.collect(),
            book_ahead_s: city.trip.schedule_ahead_s,
            cells: shown
                .pickups()
                .iter()
                .map(|(cell, _)| ring(*cell))
                .collect(),
            has_map: gateway.street_map.file(Some(&shown.id())).is_some(),
        }
    });
    cities.map(|city| json!(city)).collect()
}

/// Maximum number of drivers in a response.
const NEARBY_MAX: i32 = 20;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NearbyQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// Latitude in degrees.
    #[schemars(example = 37.7793)]
    lat: f64,
    /// Longitude in degrees.
    #[schemars(example = -122.4193)]
    lon: f64,
    /// Only drivers who offer this product.
    #[serde(default)]
    #[schemars(example = &"standard")]
    product: Option<Label>,
    /// Only drivers whose vehicle has all of these needs of the city, separated by commas.
    #[serde(default)]
    #[schemars(example = &"child_seat,pets")]
    needs: Option<String>,
}

#[derive(Serialize, JsonSchema)]
pub struct Nearby {
    /// The drivers, the nearest first.
    drivers: Vec<AnonymousDriver>,
}

/// A driver on the map, without their identity.
#[derive(Serialize, JsonSchema)]
struct AnonymousDriver {
    /// Latitude in degrees.
    #[schemars(example = 37.7793)]
    lat: f64,
    /// Longitude in degrees.
    #[schemars(example = -122.4193)]
    lon: f64,
    /// Degrees clockwise from north.
    #[schemars(example = 90)]
    heading_deg: u32,
    /// The age of the position, milliseconds by the city's clock.
    #[schemars(example = 1_200)]
    age_ms: i32,
    /// The estimated drive to the point, seconds.
    #[schemars(example = 180)]
    eta_s: i32,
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
            .driving_time_s(city, at.point("").ok()?, to, gateway.clock.now());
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
    city: Label,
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
