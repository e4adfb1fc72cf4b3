//! Begins a ride with somebody who stops the car in the street or gets in at a rank.
//!
//! It is an open order whose rider has no account, so it is priced, paid and receipted like others.

use axum::extract::State;
use hexcab_cities::City;
use hexcab_proto::{
    location::v1::{DriverStatus, Ping},
    pricing::v1::CreateQuoteRequest,
    trip::v1::StartStreetRideRequest,
};
use hexcab_types::{DriverId, RiderId, TripId};
use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::{
    api::{problem::Problem, text::Label},
    call,
    callers::{access::Access, request_ids},
    gateway::Gateway,
    lookups::city::shown_city,
    peers::required_trip,
    rest::{
        Shared,
        input::{Body, Driver, IdempotencyKey},
        output::Created,
        route::{Route, post},
    },
    sessions::{driver::message::PaidWith, profiles::Profile},
    views::{PointView, trip::TripView},
};

const MAY_NOT_DRIVE: &str = "MAY_NOT_DRIVE";

pub fn routes() -> Vec<Route> {
    vec![
        post("/v1/driver/street-rides", Access::Driver, start, "Start a street hail or a rank pickup")
            .details(
                "The trip is IN_PROGRESS immediately, without a destination. The taximeter or the distance driven decides its price, until a \
                 destination is set. The driver must be allowed to go online.",
            )
            .calls(&["PricingService/CreateQuote", "TripService/StartStreetRide"])
            .fails(&[
                (StatusCode::BAD_REQUEST, "CITY_UNKNOWN"),
                (StatusCode::FORBIDDEN, MAY_NOT_DRIVE),
            ]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StreetRideRequest {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// Where the passenger gets in.
    position: PointView,
    /// The product. The default is the first one of the city that the vehicle serves.
    #[serde(default)]
    product: Option<Label>,
    /// How the passenger will pay. The default is cash, or the terminal in a city without cash. The
    /// driver can change it at the end.
    #[serde(default)]
    payment_method: Option<PaidWith>,
}

/// `POST /v1/driver/street-rides`
pub async fn start(
    State(gateway): Shared,
    Driver(driver): Driver,
    key: IdempotencyKey,
    Body(body): Body<StreetRideRequest>,
) -> Result<Created<TripView>, Problem> {
    let pickup = body.position.point("position")?;
    let city = shown_city(&gateway, body.city.as_str())?.rules();
    let profile = gateway.profiles.get(driver).await;
    let product = body
        .product
        .map_or_else(|| first_product(&city, &profile), Into::into);
    gateway.profiles.attention.note_command(driver);
    check_may_work(&gateway, driver, body.city.as_str(), &product)?;
    // A repeated request must name the same rider and get the same quote.
    let key = key.or_generate();
    let rider = RiderId::from(request_ids::part(key, "rider").uuid());
    let features = profile.features();
    let request = CreateQuoteRequest {
        request_id: request_ids::part(key, "quote").to_string(),
        rider: rider.name(),
        city: body.city.into(),
        product,
        pickup: Some(pickup.into()),
        has_no_destination: true,
        is_street_hail: true,
        // The ride of a partner fleet's driver belongs to that fleet.
        needs: features
            .iter()
            .filter(|feature| feature.starts_with("fleet:"))
            .cloned()
            .collect(),
        ..CreateQuoteRequest::default()
    };
    let quote = call!(gateway.peers.pricing, create_quote(request))
        .await?
        .quote;
    let request = StartStreetRideRequest {
        request_id: key.to_string(),
        driver: driver.name(),
        quote_token: quote.ok_or_else(Problem::internal)?.token,
        payment_method: PaidWith::method(body.payment_method).into(),
        pickup_place: None,
        dropoff_place: None,
    };
    let response = call!(gateway.peers.trip, start_street_ride(request)).await?;
    let trip = required_trip(response.trip)?;
    if let Ok(id) = TripId::from_name(&trip.name) {
        gateway.trip_cache.observe(id, &trip);
    }
    gateway.driver_trips.forget(driver);
    Ok(Created(TripView::for_driver(&trip)))
}

fn first_product(city: &City, profile: &Profile) -> String {
    city.products
        .iter()
        .map(|product| product.id.to_string())
        .find(|product| profile.serves(product, &[]))
        .unwrap_or_default()
}

/// Applies the rules by which a driver may wait for requests with this product.
fn check_may_work(
    gateway: &Gateway,
    driver: DriverId,
    city: &str,
    product: &str,
) -> Result<(), Problem> {
    let refused = |detail: String| Problem::new(StatusCode::FORBIDDEN, MAY_NOT_DRIVE, detail);
    let mut ping = Ping {
        status: DriverStatus::Available.into(),
        product: product.to_owned(),
        ..Ping::default()
    };
    let admitted = gateway.profiles.admit_ping(driver, city, &mut ping);
    admitted.map_err(|problem| {
        if problem.status.is_server_error() {
            problem
        } else {
            refused(problem.detail)
        }
    })?;
    if ping.status() == DriverStatus::Offline {
        let detail = "you have reached a limit of your working time; rest before the next ride";
        return Err(refused(detail.to_owned()));
    }
    Ok(())
}
