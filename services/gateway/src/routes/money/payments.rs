//! The routes for money: tips, statements, refunds and the ledger. Fares need no request, because
//! payment collects them when a trip ends.
//!
//! Invariant: every request that moves money needs an `Idempotency-Key`. The rules are in the
//! payment service.

use axum::{Json, extract::State};
use hexcab_proto::{
    convert::to_timestamp,
    payment::v1::{
        GetDriverStatementRequest, GetIntentRequest, GetTrialBalanceRequest, Intent,
        RefundTripRequest, TipTripRequest, refund_trip_request::Earlier,
    },
};
use hexcab_types::{DriverId, Timestamp, TripId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{problem::Problem, text::FreeText},
    call,
    callers::{
        access::{Access, Scope},
        fleet_access::{self, FleetRule},
    },
    gateway::Gateway,
    lookups::receipt::of_own_trip,
    rest::{
        Shared,
        input::{Body, Driver, DriverInPath, OfFleet, Operator, Query, RequiredKey, Rider, Trip},
        output::Created,
        route::{Route, get, post},
    },
    views::money::{AmountParam, BalanceView, ChargeView, IntentView, RefundView, StatementView},
};

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::PaymentsRead);
    const WRITE: Access = Access::Operator(Scope::PaymentsWrite);
    vec![
        post(
            "/v1/trips/{id}/tip",
            Access::Rider,
            tip,
            "Tip the driver of your trip",
        )
        .calls(&["PaymentService/TipTrip", "TripService/GetTrip"]),
        get(
            "/v1/trips/{id}/payment",
            Access::Rider,
            of_rider,
            "Get the payment of your trip",
        )
        .calls(&["PaymentService/GetIntent", "TripService/GetTrip"]),
        get(
            "/v1/driver/statement",
            Access::Driver,
            statement,
            "Get the driver's earnings and payouts",
        )
        .details("One statement per currency.")
        .calls(&["PaymentService/GetDriverStatement"]),
        get(
            "/v1/operator/drivers/{id}/statement",
            READ,
            statement_of_driver,
            "Get the earnings and payouts of a driver",
        )
            .for_fleets(FleetRule::Driver)
        .details("One statement per currency. A negative `closing` balance is what the driver owes the platform. \
                  For a partner fleet, it begins no earlier than the driver's first ride for that fleet.")
        .calls(&["PaymentService/GetDriverStatement"]),
        get(
            "/v1/operator/trips/{id}/payment",
            READ,
            of_trip,
            "Get the payment of a trip",
        )
            .for_fleets(FleetRule::Trip)
        .calls(&["PaymentService/GetIntent"]),
        post(
            "/v1/operator/trips/{id}/refund",
            WRITE,
            refund,
            "Refund a trip",
        )
        .calls(&["PaymentService/RefundTrip"]),
        get(
            "/v1/operator/balance",
            READ,
            balance,
            "List the accounts of the ledger",
        )
        .details("Per currency, the balances sum to zero.")
        .calls(&["PaymentService/GetTrialBalance"]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TipRequest {
    /// The amount of the tip.
    pub(crate) amount: AmountParam,
}

/// `POST /v1/trips/{id}/tip`
pub async fn tip(
    State(gateway): Shared,
    Rider(rider): Rider,
    Trip(id): Trip,
    key: RequiredKey,
    Body(body): Body<TipRequest>,
) -> Result<Created<ChargeView>, Problem> {
    let request = TipTripRequest {
        request_id: key.id()?.to_string(),
        trip: id.name(),
        rider: rider.name(),
        amount: Some(body.amount.into()),
    };
    let response = call!(gateway.peers.payment, tip_trip(request)).await;
    let response = of_own_trip(&gateway, rider, id, response).await?;
    let charge = response.charge.ok_or_else(Problem::internal)?;
    Ok(Created(charge.into()))
}

/// `GET /v1/trips/{id}/payment`, for the trip's rider.
pub async fn of_rider(
    State(gateway): Shared,
    Rider(rider): Rider,
    Trip(id): Trip,
) -> Result<Json<IntentView>, Problem> {
    let intent = intent(&gateway, id).await;
    let intent = of_own_trip(&gateway, rider, id, intent).await?;
    if intent.rider != rider.name() {
        return Err(Problem::no_such_trip());
    }
    Ok(Json(IntentView::for_rider(intent)))
}

/// `GET /v1/operator/trips/{id}/payment`
pub async fn of_trip(
    State(gateway): Shared,
    Operator(_): Operator,
    Trip(id): Trip,
) -> Result<Json<IntentView>, Problem> {
    Ok(Json(intent(&gateway, id).await?.into()))
}

async fn intent(gateway: &Gateway, trip: TripId) -> Result<Intent, Problem> {
    let request = GetIntentRequest { trip: trip.name() };
    let response = call!(gateway.peers.payment, get_intent(request)).await?;
    response.intent.ok_or_else(Problem::internal)
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Period {
    /// The start of the period, included. Without it, the period starts with the first entry.
    #[serde(default)]
    from: Option<Timestamp>,
    /// The end of the period, excluded. Without it, the period ends now.
    #[serde(default)]
    to: Option<Timestamp>,
}

#[derive(Serialize, JsonSchema)]
pub struct Statements {
    /// The statements, one per currency.
    statements: Vec<StatementView>,
}

/// `GET /v1/driver/statement`: the driver's own statements, one per currency.
pub async fn statement(
    State(gateway): Shared,
    Driver(driver): Driver,
    Query(query): Query<Period>,
) -> Result<Json<Statements>, Problem> {
    statements(&gateway, driver, query).await
}

/// `GET /v1/operator/drivers/{id}/statement`
pub async fn statement_of_driver(
    State(gateway): Shared,
    Operator(_): Operator,
    OfFleet(fleet): OfFleet,
    DriverInPath(driver): DriverInPath,
    Query(mut query): Query<Period>,
) -> Result<Json<Statements>, Problem> {
    if let Some(fleet) = &fleet {
        let start = fleet_access::start_of_earnings(&gateway.peers, fleet, driver, query.from);
        // An earlier end would reveal the balances from before that ride.
        query.from = start
            .await?
            .filter(|start| query.to.is_none_or(|to| *start < to));
        if query.from.is_none() {
            let statements = Vec::new();
            return Ok(Json(Statements { statements }));
        }
    }
    statements(&gateway, driver, query).await
}

async fn statements(
    gateway: &Gateway,
    driver: DriverId,
    query: Period,
) -> Result<Json<Statements>, Problem> {
    let request = GetDriverStatementRequest {
        driver: driver.name(),
        from_time: query.from.map(to_timestamp),
        to_time: query.to.map(to_timestamp),
    };
    let response = call!(gateway.peers.payment, get_driver_statement(request)).await?;
    let statements = response.statements.into_iter().map(Into::into).collect();
    Ok(Json(Statements { statements }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RefundRequest {
    /// The amount to refund. Without it, the whole remaining amount is refunded.
    #[serde(default)]
    amount: Option<AmountParam>,
    /// The reason. The rider sees it.
    #[schemars(example = &"the driver took a detour")]
    reason: FreeText,
    /// Whether the driver bears their share of the refund.
    #[serde(default)]
    clawback: bool,
    /// The sum of the trip's refunds that you know, without declined ones. If there are others by
    /// now, such as that of an accepted dispute, the response is 409 REFUNDED_MEANWHILE. Without
    /// it, the amount is refunded in addition to all others.
    #[serde(default)]
    refunded: Option<AmountParam>,
}

#[derive(Serialize, JsonSchema)]
pub struct Refunds {
    /// The started refunds: one, or two if the refund exceeds the amount captured from the hold.
    refunds: Vec<RefundView>,
}

/// `POST /v1/operator/trips/{id}/refund`
pub async fn refund(
    State(gateway): Shared,
    Operator(operator): Operator,
    Trip(id): Trip,
    key: RequiredKey,
    Body(body): Body<RefundRequest>,
) -> Result<Created<Refunds>, Problem> {
    let request = RefundTripRequest {
        request_id: key.id()?.to_string(),
        trip: id.name(),
        amount: body.amount.map(Into::into),
        reason: body.reason.into(),
        operator: operator.name(),
        clawback: body.clawback,
        earlier: body.refunded.map(|sum| Earlier::Seen(sum.into())),
    };
    let response = call!(gateway.peers.payment, refund_trip(request)).await?;
    let refunds = response.refunds.into_iter().map(Into::into).collect();
    Ok(Created(Refunds { refunds }))
}

#[derive(Serialize, JsonSchema)]
pub struct Balances {
    /// The accounts.
    accounts: Vec<BalanceView>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BalanceQuery {
    /// Leaves out the riders who owe nothing and are owed nothing. This is much faster in a city with
    /// many riders, and necessary with more than a million.
    #[serde(default)]
    without_settled: bool,
}

/// Enough for a million accounts.
const TRIAL_BALANCE_MAX_BYTES: usize = 100 << 20;

/// `GET /v1/operator/balance`: all accounts of the ledger. Per currency, the balances sum to zero.
pub async fn balance(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<BalanceQuery>,
) -> Result<Json<Balances>, Problem> {
    let request = GetTrialBalanceRequest {
        summed: false,
        without_settled: query.without_settled,
    };
    let payment = &gateway.peers.payment;
    let response = payment.call(request, |client, request| {
        Box::pin(async move {
            let mut client = client.max_decoding_message_size(TRIAL_BALANCE_MAX_BYTES);
            client.get_trial_balance(request).await
        })
    });
    let response = response.await?;
    let accounts = response.accounts.into_iter().map(Into::into).collect();
    Ok(Json(Balances { accounts }))
}
