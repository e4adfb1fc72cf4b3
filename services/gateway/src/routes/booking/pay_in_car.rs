//! The route with which an operator saves a booked ride whose card payment was not confirmed.

use axum::{Json, extract::State};
use hexcab_proto::trip::v1::PayInCarRequest;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::{
    api::problem::Problem,
    call,
    callers::access::{Access, Scope},
    peers::required_trip,
    rest::{
        Shared,
        input::{Body, IdempotencyKey, Operator, Trip},
        route::{Route, post},
    },
    sessions::driver::message::PaidWith,
    views::trip::OperatorTripView,
};

pub fn routes() -> Vec<Route> {
    vec![
        post("/v1/operator/trips/{id}/payment-method", Access::Operator(Scope::TripsWrite), change, "Have a booked ride paid in the car")
            .details("For a trip with `is_payment_unconfirmed`, until its ride ends. Otherwise its charge becomes the rider's debt.")
            .calls(&["BookingService/PayInCar"]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPaymentMethod {
    /// How the passenger pays in the car.
    payment_method: PaidWith,
}

/// `POST /v1/operator/trips/{id}/payment-method`
pub async fn change(
    State(gateway): Shared,
    Operator(operator): Operator,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<NewPaymentMethod>,
) -> Result<Json<OperatorTripView>, Problem> {
    let request = PayInCarRequest {
        name: id.name(),
        request_id: key.or_generate().to_string(),
        operator: operator.name(),
        payment_method: PaidWith::method(Some(body.payment_method)).into(),
    };
    let response = call!(gateway.peers.bookings, pay_in_car(request)).await?;
    Ok(Json(OperatorTripView::from(&required_trip(response.trip)?)))
}
