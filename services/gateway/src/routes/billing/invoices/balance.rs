//! The route for what counts against a customer's credit limit.

use axum::{Json, extract::State};
use hexcab_proto::{
    common::v1::Money, identity::v1::GetCustomerRequest, payment::v1::GetCustomerBalanceRequest,
};
use http::StatusCode;
use schemars::JsonSchema;
use serde::Serialize;

use super::READ;
use crate::{
    api::problem::Problem,
    call,
    lookups::city::shown_city,
    rest::{
        Shared,
        input::{CustomerInPath, Operator},
        route::{Route, get},
    },
    views::MoneyView,
};

pub fn routes() -> Vec<Route> {
    vec![
        get(
            "/v1/operator/customers/{id}/balance",
            READ,
            balance,
            "Get what a customer owes and has ordered",
        )
        .details("An order is rejected if `total` and its price together exceed the credit limit.")
        .calls(&[
            "CustomerService/GetCustomer",
            "CreditService/GetCustomerBalance",
        ])
        .fails(&[(StatusCode::BAD_REQUEST, "CITY_UNKNOWN")]),
    ]
}

#[derive(Serialize, JsonSchema)]
struct CustomerBalance {
    /// Invoices less credit notes and payments. Negative if the customer has paid too much.
    invoiced: MoneyView,
    /// Trips that have ended and are on no invoice yet.
    uninvoiced: MoneyView,
    /// Trips that have not ended, including pre-bookings.
    ordered: MoneyView,
    /// The sum of the three.
    total: MoneyView,
}

/// `GET /v1/operator/customers/{id}/balance`
async fn balance(
    State(gateway): Shared,
    Operator(_): Operator,
    CustomerInPath(customer): CustomerInPath,
) -> Result<Json<CustomerBalance>, Problem> {
    let request = GetCustomerRequest {
        name: customer.name(),
    };
    let found = call!(gateway.peers.identity()?.customers, get_customer(request)).await?;
    let city = found.customer.ok_or_else(Problem::internal)?.city;
    let currency = shown_city(&gateway, &city)?.rules().currency;
    let request = GetCustomerBalanceRequest {
        customer: customer.name(),
        currency_code: currency.to_string(),
    };
    let balance = call!(gateway.peers.credit, get_customer_balance(request)).await?;
    let view = |amount: Option<Money>| amount.map(MoneyView::from).ok_or_else(Problem::internal);
    Ok(Json(CustomerBalance {
        invoiced: view(balance.invoiced)?,
        uninvoiced: view(balance.uninvoiced)?,
        ordered: view(balance.ordered)?,
        total: view(balance.total)?,
    }))
}
