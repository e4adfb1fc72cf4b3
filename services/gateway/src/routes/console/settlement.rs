//! The route with which the office settles a trip.

use axum::{Json, extract::State};
use hexcab_proto::{convert, payment::v1::Correction, trip::v1::SettleTripRequest};
use hexcab_types::DriverId;
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::{
    api::{
        problem::Problem,
        text::{FreeText, non_empty},
    },
    callers::access::{Access, Scope},
    callers::audit::ActionDetails,
    rest::{
        Shared,
        input::{Body, LoggedIn, Operator, RequiredKey, Trip},
        note::OperatorNote,
        route::{Route, post},
    },
    sessions::driver::{
        message::PaidWith,
        plausible::{AMOUNT_IMPLAUSIBLE, is_implausible, needs_confirmation},
    },
    views::{
        MoneyView,
        cost::{CostParam, extras},
        money::AmountParam,
        resource_id,
        trip::OperatorTripView,
    },
    workflows::settlement,
};

pub fn routes() -> Vec<Route> {
    vec![
        post("/v1/operator/trips/{id}/settle", Access::Operator(Scope::TripsWrite), settle, "Settle a trip: its driver, fare and payment")
            .moves_money()
            .details(
                "An open trip is completed. One that has ended keeps its state, and its payment is corrected: what is unpaid becomes the \
                 rider's debt, and what a card has paid too much is refunded. That needs `payments:write` if the trip had a charge.",
            )
            .calls(&[
                "TripService/GetTrip", "TripService/ListTrips",
                "DriverService/GetDriver",
                "TripService/SettleTrip",
                "PaymentService/CorrectTrip",
            ])
            .fails(&[AMOUNT_IMPLAUSIBLE, (StatusCode::NOT_FOUND, "DRIVER_NOT_FOUND")]),
    ]
}

/// What has really happened. What is left out stays as it is recorded.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct SettlementBody {
    /// The reason. The rider does not see it.
    #[schemars(example = &"driven without a network")]
    note: FreeText,
    /// The id of the driver who drove. By default it is the one who has the trip, or lost it without
    /// their doing.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    driver: Option<DriverId>,
    /// The price with tax and waiting, without tolls and other costs, and after all refunds.
    #[serde(default)]
    fare: Option<AmountParam>,
    /// Confirms a fare that is less than half of the quote, or more than twice of it.
    #[serde(default)]
    is_amount_confirmed: bool,
    /// What the passenger paid in the car, without a tip. By default it is all, if the trip is paid
    /// there.
    #[serde(default)]
    collected: Option<AmountParam>,
    /// How that was paid.
    #[serde(default)]
    paid_with: Option<PaidWith>,
    /// The tolls that the driver has paid. Only for an open trip.
    #[serde(default)]
    toll: Option<AmountParam>,
    /// Other costs of the driver, each kind once. Only for an open trip.
    #[serde(default)]
    costs: Vec<CostParam>,
}

#[derive(Serialize, JsonSchema)]
struct SettledTrip {
    /// The trip.
    trip: OperatorTripView,
    /// What was corrected, if the trip had ended.
    correction: Option<CorrectionView>,
}

/// How a trip that has ended is settled now.
#[derive(Serialize, JsonSchema)]
struct CorrectionView {
    /// What the trip costs, before `refunded`.
    charge: Option<MoneyView>,
    /// The id of the driver.
    #[schemars(with = "Option<Uuid>")]
    driver: Option<String>,
    /// The driver's share.
    driver_due: Option<MoneyView>,
    /// What was paid in the car.
    collected: Option<MoneyView>,
    /// What goes back to the card.
    refunded: Option<MoneyView>,
}

impl From<Correction> for CorrectionView {
    fn from(correction: Correction) -> Self {
        Self {
            charge: correction.charge.map(Into::into),
            driver: non_empty(resource_id(&correction.driver)),
            driver_due: correction.driver_due.map(Into::into),
            collected: correction.collected.map(Into::into),
            refunded: correction.refunded.map(Into::into),
        }
    }
}

/// `POST /v1/operator/trips/{id}/settle`
async fn settle(
    State(gateway): Shared,
    Operator(operator): Operator,
    LoggedIn(login): LoggedIn,
    Trip(id): Trip,
    key: RequiredKey,
    details: ActionDetails,
    Body(body): Body<SettlementBody>,
) -> Result<Json<SettledTrip>, Problem> {
    let request = SettleTripRequest {
        name: id.name(),
        request_id: key.id()?.to_string(),
        operator: operator.name(),
        note: OperatorNote { note: body.note }.note()?,
        driver: body.driver.map(DriverId::name).unwrap_or_default(),
        fare: body.fare.map(Into::into),
        extras: extras(body.toll, body.costs),
        collected: body.collected.map(Into::into),
        paid_with: PaidWith::method(body.paid_with).into(),
    };
    details.set_note(&audit_note(&request));
    let trip = gateway.peers.get_trip(id).await?;
    if !body.is_amount_confirmed
        && request
            .fare
            .as_ref()
            .is_some_and(|fare| is_implausible(&trip, fare))
    {
        return Err(needs_confirmation());
    }
    let (trip, correction) = settlement::settle(&gateway, login, id, &trip, request).await?;
    Ok(Json(SettledTrip {
        trip: OperatorTripView::from(&trip),
        correction: correction.map(Into::into),
    }))
}

/// The entries come first, because the audit log cuts a long note.
fn audit_note(request: &SettleTripRequest) -> String {
    let amounts = [("fare", &request.fare), ("collected", &request.collected)];
    amounts
        .into_iter()
        .filter_map(|(name, amount)| {
            Some(format!(
                "{name}: {}",
                convert::money(amount.clone(), name).ok()?
            ))
        })
        .chain(non_empty(request.driver.clone()))
        .chain([request.note.clone()])
        .collect::<Vec<_>>()
        .join("; ")
}
