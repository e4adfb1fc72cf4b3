//! The routes with which operators find free drivers, and give a trip to one of their choice.

use axum::{Json, extract::State};
use futures::future::join_all;
use hexcab_proto::{
    location::v1::{FindNearbyRequest, NearbyDriver},
    trip::v1::{AssignTripRequest, Trip as TripProto},
};
use hexcab_road::Origin;
use hexcab_types::{DriverId, TripId};
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::{
    api::{
        problem::Problem,
        text::{FreeText, Label, Line},
    },
    call,
    callers::{
        access::{Access, Scope},
        fleet_access::{self, FleetRule},
    },
    gateway::Gateway,
    lookups::city::shown_city,
    peers::cars::{located_car, nearby_car},
    peers::required_trip,
    rest::{
        Shared,
        input::{Body, IdempotencyKey, OfFleet, Operator, Query, Trip},
        route::{Route, get, post},
    },
    views::{PointView, driver::DriverProfileView, resource_id, trip::OperatorTripView},
};

const DRIVERS_MAX: i32 = 20;
/// Maximum distance between these drivers and the pickup, in metres.
const RADIUS_M: i32 = 20_000;

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::TripsRead);
    const WRITE: Access = Access::Operator(Scope::TripsWrite);
    vec![
        get("/v1/operator/trips/{id}/drivers", READ, drivers, "List free drivers near the pickup")
            .for_fleets(FleetRule::OwnTrip)
            .details("The nearest first, at most 20, from 20 km around.")
            .calls(&["TripService/GetTrip", "LocationService/FindNearby"]),
        get("/v1/operator/nearest-driver", READ, nearest, "Find the free driver who would be at a point first")
            .for_fleets(FleetRule::Limited)
            .details("To tell a caller how long they would wait. Dispatch can choose another driver.")
            .calls(&["LocationService/FindNearby"])
            .fails(&[(StatusCode::BAD_REQUEST, "CITY_UNKNOWN")]),
        post("/v1/operator/trips/{id}/assign", WRITE, assign, "Give a trip to a driver")
            .for_fleets(FleetRule::OwnTrip)
            .details(
                "The driver gets an offer, which they can accept or decline. Another driver who has the trip or its offer loses it. \
                 This is possible until the ride starts. If the driver does not accept, the search continues.",
            )
            .calls(&["TripService/GetTrip", "TripService/AssignTrip"])
            .fails(&[(StatusCode::NOT_FOUND, "DRIVER_NOT_FOUND"), (StatusCode::FORBIDDEN, "MAY_NOT_DRIVE")]),
    ]
}

#[derive(Serialize, JsonSchema)]
pub struct FreeDrivers {
    /// The drivers, the nearest first.
    drivers: Vec<FreeDriver>,
}

/// A free driver near the pickup.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
struct FreeDriver {
    /// The id of the driver.
    #[schemars(with = "Uuid")]
    driver: String,
    /// The first name and the vehicle; null for drivers without an account.
    profile: Option<DriverProfileView>,
    /// Latitude in degrees.
    #[schemars(example = 37.7793)]
    lat: f64,
    /// Longitude in degrees.
    #[schemars(example = -122.4193)]
    lon: f64,
    /// The straight line to the pickup, metres.
    #[schemars(example = 900)]
    distance_m: i32,
    /// The estimated drive to the pickup, seconds.
    #[schemars(example = 180)]
    eta_s: i32,
    /// Whether the driver declined or lost this trip, and cannot get it again.
    excluded: bool,
}

/// `GET /v1/operator/trips/{id}/drivers`
pub async fn drivers(
    State(gateway): Shared,
    Operator(_): Operator,
    OfFleet(fleet): OfFleet,
    Trip(id): Trip,
) -> Result<Json<FreeDrivers>, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    let mut needs = fleet_access::needs(fleet.as_ref());
    needs.extend(trip.needs.iter().cloned());
    let request = FindNearbyRequest {
        city: trip.city.clone(),
        point: trip.pickup,
        radius_m: RADIUS_M,
        limit: DRIVERS_MAX,
        product: trip.product.clone(),
        needs,
        ..FindNearbyRequest::default()
    };
    let location = &gateway.peers.location;
    let nearby = call!(location, find_nearby(request)).await?.drivers;
    let drivers = nearby
        .iter()
        .map(|driver| free_driver(&gateway, &trip, driver));
    Ok(Json(FreeDrivers {
        drivers: join_all(drivers).await.into_iter().flatten().collect(),
    }))
}

async fn free_driver(
    gateway: &Gateway,
    trip: &TripProto,
    nearby: &NearbyDriver,
) -> Option<FreeDriver> {
    let id = DriverId::from_name(&nearby.driver).ok()?;
    let at = PointView::from(nearby.position?);
    let drive = PickupDrive::new(gateway, trip, nearby_car(nearby)?)?;
    let profile = gateway.profiles.get(id).await;
    Some(FreeDriver {
        driver: resource_id(&nearby.driver),
        profile: profile.seen_by_riders().cloned(),
        lat: at.lat,
        lon: at.lon,
        distance_m: drive.distance_m,
        eta_s: drive.eta_s,
        excluded: is_excluded(trip, &nearby.driver),
    })
}

/// Whether the trip cannot be offered to this driver again. The trip service decides; this is what
/// it says about the trip.
fn is_excluded(trip: &TripProto, driver: &str) -> bool {
    use hexcab_proto::trip::v1::ExclusionReason::{Reassigned, TimedOut, Withdrawn};
    trip.exclusions
        .iter()
        .any(|it| it.driver == driver && ![TimedOut, Withdrawn, Reassigned].contains(&it.reason()))
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
struct PickupDrive {
    distance_m: i32,
    eta_s: i32,
}

impl PickupDrive {
    fn new(gateway: &Gateway, trip: &TripProto, from: Origin) -> Option<Self> {
        let pickup = PointView::from(trip.pickup?).point("").ok()?;
        let distance_m = from.at.distance_m(pickup);
        let eta_s = gateway
            .shown_cities
            .arrival_s(&trip.city, from, pickup, gateway.clock.now());
        Some(Self {
            distance_m: distance_m.round() as i32,
            eta_s: eta_s.round() as i32,
        })
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NearestDriverQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// Latitude of the pickup in degrees.
    #[schemars(example = 37.7793)]
    lat: f64,
    /// Longitude of the pickup in degrees.
    #[schemars(example = -122.4193)]
    lon: f64,
    /// Only drivers who serve this product.
    #[serde(default)]
    #[schemars(example = &"standard")]
    product: Label,
    /// What the vehicle must offer, separated by commas.
    #[serde(default)]
    #[schemars(example = &"wheelchair,pets")]
    needs: Line<200>,
}

#[derive(Serialize, JsonSchema)]
pub struct NearestDriver {
    /// The id of the driver; null if no suitable one is free within 20 km.
    #[schemars(with = "Option<Uuid>")]
    driver: Option<String>,
    /// Their estimated drive to the point, seconds.
    #[schemars(example = 240)]
    eta_s: Option<i32>,
}

/// `GET /v1/operator/nearest-driver`
pub async fn nearest(
    State(gateway): Shared,
    Operator(_): Operator,
    OfFleet(fleet): OfFleet,
    Query(query): Query<NearestDriverQuery>,
) -> Result<Json<NearestDriver>, Problem> {
    let city = shown_city(&gateway, query.city.as_str())?.id();
    let lat = query.lat;
    let lon = query.lon;
    let pickup = PointView { lat, lon }.point("")?;
    let wanted = String::from(query.needs);
    // Needs with a colon are those that services add, such as the fleet.
    if wanted.contains(':') {
        return Err(Problem::field("needs", "must be needs of the city"));
    }
    let mut needs = fleet_access::needs(fleet.as_ref());
    needs.extend(wanted.split_terminator(',').map(str::to_owned));
    let request = FindNearbyRequest {
        city: city.clone(),
        point: Some(pickup.into()),
        radius_m: RADIUS_M,
        limit: DRIVERS_MAX,
        product: query.product.into(),
        needs,
        ..FindNearbyRequest::default()
    };
    let nearby = call!(gateway.peers.location, find_nearby(request)).await?;
    let now = gateway.clock.now();
    let drives = nearby.drivers.iter().filter_map(|driver| {
        let from = nearby_car(driver)?;
        let eta_s = gateway.shown_cities.arrival_s(&city, from, pickup, now);
        Some((eta_s.round() as i32, resource_id(&driver.driver)))
    });
    let (eta_s, driver) = drives.min().unzip();
    Ok(Json(NearestDriver { driver, eta_s }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AssignmentBody {
    /// The driver who gets the trip.
    #[schemars(with = "Uuid")]
    driver: DriverId,
    /// The reason for this choice.
    #[schemars(example = &"knows the rider")]
    note: FreeText,
}

/// `POST /v1/operator/trips/{id}/assign`
pub async fn assign(
    State(gateway): Shared,
    Operator(operator): Operator,
    OfFleet(fleet): OfFleet,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<AssignmentBody>,
) -> Result<Json<OperatorTripView>, Problem> {
    let note = String::from(body.note);
    if note.trim().is_empty() {
        let problem = "is required: state the reason for this choice";
        return Err(Problem::field("note", problem));
    }
    if let Some(fleet) = &fleet
        && !fleet_access::is_driver_of_fleet(&gateway.peers, fleet, body.driver).await?
    {
        return Err(fleet_access::not_found("DRIVER_NOT_FOUND"));
    }
    let drive = way_of(&gateway, id, body.driver).await?;
    let profile = gateway.profiles.get(body.driver).await;
    profile.check_may_get_offer()?;
    let request = AssignTripRequest {
        name: id.name(),
        request_id: key.or_generate().to_string(),
        operator: operator.name(),
        note,
        driver: body.driver.name(),
        pickup_eta_s: drive.eta_s,
        pickup_distance_m: drive.distance_m,
    };
    let trips = &gateway.peers.trip;
    let assigned = call!(trips, assign_trip(request));
    let trip = required_trip(assigned.await?.trip)?;
    Ok(Json(OperatorTripView::from(&trip)))
}

/// The driver's way to the pickup. It is 0 if their position is not known, for example because the
/// operator calls them at home.
async fn way_of(gateway: &Gateway, trip: TripId, driver: DriverId) -> Result<PickupDrive, Problem> {
    let trip = gateway.peers.get_trip(trip).await?;
    let position = gateway.peers.driver_position(driver).await.ok();
    let from = position.as_ref().and_then(located_car);
    Ok(from
        .and_then(|from| PickupDrive::new(gateway, &trip, from))
        .unwrap_or_default())
}
