//! The routes for payments with which riders paid debts: an operator lists and refunds them. The
//! rules are in the payment service.

use axum::{Json, extract::State};
use hexcab_proto::payment::v1::{ListDebtPaymentsRequest, RefundDebtPaymentRequest};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{
        problem::Problem,
        text::{FreeText, non_empty},
    },
    call,
    callers::access::{Access, Scope},
    lookups::debts::{Debts, debts_of},
    rest::{
        Shared,
        input::{Body, DebtPaymentInPath, Operator, Query, RequiredKey, RiderInPath},
        output::Created,
        route::{Route, get, post},
    },
    views::{
        money::AmountParam,
        payments::debt::{DebtPaymentView, DebtRefundView},
    },
};

pub fn routes() -> Vec<Route> {
    vec![
        get(
            "/v1/operator/riders/{id}/debt-payments",
            Access::Operator(Scope::PaymentsRead),
            list,
            "List the payments with which a rider paid debts",
        )
        .details("The newest first, 100 per page, with their refunds and disputes.")
        .calls(&["DebtService/ListDebtPayments"]),
        get(
            "/v1/operator/riders/{id}/debts",
            Access::Operator(Scope::PaymentsRead),
            debts,
            "List what a rider owes",
        )
        .details("One amount for each currency.")
        .calls(&["DebtService/ListDebts"]),
        post(
            "/v1/operator/debt-payments/{id}/refund",
            Access::Operator(Scope::PaymentsWrite),
            refund,
            "Refund the payment of a debt",
        )
        .details("The platform bears it, and the rider does not owe the amount again.")
        .calls(&["DebtService/RefundDebtPayment"]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DebtPaymentsQuery {
    /// `next_page_token` of the previous page.
    #[serde(default)]
    page_token: String,
}

#[derive(Serialize, JsonSchema)]
pub struct DebtPayments {
    /// The payments.
    payments: Vec<DebtPaymentView>,
    /// The token of the next page, if there is one.
    next_page_token: Option<String>,
}

/// `GET /v1/operator/riders/{id}/debt-payments`
pub async fn list(
    State(gateway): Shared,
    Operator(_): Operator,
    RiderInPath(rider): RiderInPath,
    Query(query): Query<DebtPaymentsQuery>,
) -> Result<Json<DebtPayments>, Problem> {
    let request = ListDebtPaymentsRequest {
        rider: rider.name(),
        page_size: 0,
        page_token: query.page_token,
    };
    let page = call!(gateway.peers.debts, list_debt_payments(request)).await?;
    Ok(Json(DebtPayments {
        payments: page.payments.into_iter().map(Into::into).collect(),
        next_page_token: non_empty(page.next_page_token),
    }))
}

/// `GET /v1/operator/riders/{id}/debts`
pub async fn debts(
    State(gateway): Shared,
    Operator(_): Operator,
    RiderInPath(rider): RiderInPath,
) -> Result<Json<Debts>, Problem> {
    debts_of(&gateway, rider).await
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DebtRefund {
    /// The amount to refund. Without it, the whole remaining amount is refunded.
    #[serde(default)]
    amount: Option<AmountParam>,
    /// The reason.
    #[schemars(example = &"the waiting time was our fault")]
    reason: FreeText,
    /// The sum of the payment's refunds that you know, without declined ones. If there are others
    /// by now, the response is 409 REFUNDED_MEANWHILE. Without it, the amount is refunded in
    /// addition to all others.
    #[serde(default)]
    refunded: Option<AmountParam>,
}

/// `POST /v1/operator/debt-payments/{id}/refund`
pub async fn refund(
    State(gateway): Shared,
    Operator(operator): Operator,
    DebtPaymentInPath(payment): DebtPaymentInPath,
    key: RequiredKey,
    Body(body): Body<DebtRefund>,
) -> Result<Created<DebtRefundView>, Problem> {
    let request = RefundDebtPaymentRequest {
        request_id: key.id()?.to_string(),
        name: payment.name(),
        amount: body.amount.map(Into::into),
        reason: body.reason.into(),
        operator: operator.name(),
        seen: body.refunded.map(Into::into),
    };
    let response = call!(gateway.peers.debts, refund_debt_payment(request)).await?;
    let refund = response.refund.ok_or_else(Problem::internal)?;
    Ok(Created(refund.into()))
}
