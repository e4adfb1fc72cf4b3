//! The routes that move a finished ride to a customer's account, after it was recorded as paid in
//! the car by mistake.

use axum::{Json, extract::State};
use hexcab_proto::payment::v1::{GetMovedRideRequest, MoveRideToAccountRequest};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::{
    api::{billing::BillingBody, problem::Problem, text::non_empty},
    call,
    callers::access::{Access, Scope},
    rest::{
        Shared,
        errors::NO_IDENTITY,
        input::{Body, IdempotencyKey, Operator, Trip},
        route::{Route, get, post},
    },
    views::resource_id,
    workflows::on_account::{AccountOrder, OrderedBy, addresses, check::billing_of_finished},
};

const PATH: &str = "/v1/operator/trips/{id}/account";

pub fn routes() -> Vec<Route> {
    vec![
        post(PATH, Access::Operator(Scope::PaymentsWrite), move_ride, "Move a finished ride to an account")
            .details(
                "For a ride that was recorded as paid in cash or at the terminal, but was not. The customer owes the charged price, \
                 and the driver no longer owes the cash. The trip keeps its `payment_method`. This cannot be undone.",
            )
            .calls(&["TripService/GetTrip", "CustomerService/AuthorizeOrder", "CreditService/MoveRideToAccount"])
            .fails(&[NO_IDENTITY]),
        get(PATH, Access::Operator(Scope::PaymentsRead), show, "Get the account to which a ride was moved")
            .calls(&["CreditService/GetMovedRide"]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct MoveToAccount {
    /// The customer who pays, with the cost centre and the fields that an order would have.
    billing: BillingBody,
}

/// The account to which a ride was moved.
#[derive(Serialize, JsonSchema)]
struct MovedRide {
    /// The id of the customer; null if the ride was not moved.
    #[schemars(with = "Option<Uuid>")]
    customer: Option<String>,
    /// The code of the cost centre.
    cost_centre: Option<String>,
}

impl MovedRide {
    fn new(customer: &str, cost_centre: String) -> Self {
        Self {
            customer: (!customer.is_empty()).then(|| resource_id(customer)),
            cost_centre: non_empty(cost_centre),
        }
    }
}

/// `POST /v1/operator/trips/{id}/account`
async fn move_ride(
    State(gateway): Shared,
    Operator(operator): Operator,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<MoveToAccount>,
) -> Result<Json<MovedRide>, Problem> {
    let mut trip = gateway.peers.get_trip(id).await?;
    let order = AccountOrder::read(
        &gateway.peers,
        OrderedBy::Operator(None),
        Some(body.billing),
    )
    .await?;
    let billing =
        billing_of_finished(&gateway, &order.ok_or_else(Problem::internal)?, &trip).await?;
    if !billing.voucher.is_empty() {
        return Err(Problem::field(
            "billing.voucher",
            "cannot pay a finished ride; name a customer",
        ));
    }
    let moved = MovedRide::new(&billing.customer, billing.cost_centre.clone());
    trip.billing = Some(billing);
    addresses::add_to_trip(&gateway, &mut trip).await;
    let request = MoveRideToAccountRequest {
        request_id: key.or_generate().to_string(),
        trip: Some(trip),
        operator: operator.name(),
    };
    call!(gateway.peers.credit, move_ride_to_account(request)).await?;
    Ok(Json(moved))
}

/// `GET /v1/operator/trips/{id}/account`
async fn show(
    State(gateway): Shared,
    Operator(_): Operator,
    Trip(id): Trip,
) -> Result<Json<MovedRide>, Problem> {
    let request = GetMovedRideRequest { trip: id.name() };
    let moved = call!(gateway.peers.credit, get_moved_ride(request)).await?;
    Ok(Json(MovedRide::new(&moved.customer, moved.cost_centre)))
}
