//! The routes with which riders rate their rides, and others see the average of a driver.

use axum::{Json, extract::State};
use hexcab_proto::trip::v1::RateTripRequest;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::problem::Problem,
    call,
    callers::{
        access::{Access, Scope},
        fleet_access::FleetRule,
    },
    rest::{
        Shared,
        input::{Body, Driver, DriverInPath, Operator, Rider, Trip},
        route::{Route, get, put},
    },
    views::rating::DriverRatingView,
};

pub fn routes() -> Vec<Route> {
    const AVERAGE: &str =
        "The average of the last 100 ratings with one decimal, from the fifth rating on.";
    vec![
        get(
            "/v1/trips/{id}/rating",
            Access::Rider,
            of_trip,
            "Get the own rating of a trip",
        )
        .calls(&["RatingService/GetTripRating"]),
        put(
            "/v1/trips/{id}/rating",
            Access::Rider,
            rate,
            "Rate your trip",
        )
        .details("After the ride, and until a week later. A new rating replaces the last one.")
        .calls(&["RatingService/RateTrip"]),
        get(
            "/v1/driver/rating",
            Access::Driver,
            own,
            "Get the driver's rating",
        )
        .details(AVERAGE)
        .calls(&["RatingService/GetDriverRating"]),
        get(
            "/v1/operator/drivers/{id}/rating",
            Access::Operator(Scope::DriversRead),
            of_driver,
            "Get the rating of a driver",
        )
        .for_fleets(FleetRule::Driver)
        .details(AVERAGE)
        .calls(&["RatingService/GetDriverRating"]),
    ]
}

/// The rating of a trip.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RatingBody {
    /// One to five stars.
    #[schemars(example = 5, range(min = 1, max = 5))]
    pub(crate) stars: i32,
}

/// The rider's rating of a trip.
#[derive(Serialize, JsonSchema)]
pub struct RatingView {
    /// One to five stars; null if the rider has not rated the trip.
    #[schemars(example = 5)]
    pub(crate) stars: Option<i32>,
}

/// `GET /v1/trips/{id}/rating`
pub async fn of_trip(
    State(gateway): Shared,
    Rider(rider): Rider,
    Trip(trip): Trip,
) -> Result<Json<RatingView>, Problem> {
    let stars = gateway.peers.trip_rating(rider, trip.name()).await?;
    Ok(Json(RatingView { stars }))
}

/// `PUT /v1/trips/{id}/rating`
pub async fn rate(
    State(gateway): Shared,
    Rider(rider): Rider,
    Trip(trip): Trip,
    Body(body): Body<RatingBody>,
) -> Result<Json<RatingView>, Problem> {
    let request = RateTripRequest {
        trip: trip.name(),
        rider: rider.name(),
        stars: body.stars,
    };
    let ratings = &gateway.peers.ratings;
    call!(ratings, rate_trip(request)).await?;
    Ok(Json(RatingView {
        stars: Some(body.stars),
    }))
}

/// `GET /v1/driver/rating`
pub async fn own(
    State(gateway): Shared,
    Driver(driver): Driver,
) -> Result<Json<DriverRatingView>, Problem> {
    Ok(Json(gateway.peers.driver_rating(driver).await?.into()))
}

/// `GET /v1/operator/drivers/{id}/rating`
pub async fn of_driver(
    State(gateway): Shared,
    Operator(_): Operator,
    DriverInPath(driver): DriverInPath,
) -> Result<Json<DriverRatingView>, Problem> {
    Ok(Json(gateway.peers.driver_rating(driver).await?.into()))
}
