//! The routes with which operators manage customers whose rides are paid by invoice.
//!
//! - [`view`]: a customer in JSON; `files` and `table`: customers in a CSV file
//! - `orderers`: their members and desks; `vouchers`: their vouchers

mod files;
mod orderers;
mod table;
pub mod view;
mod vouchers;

use axum::{Json, extract::State};
use hexcab_proto::identity::v1::{
    Customer, GetCustomerRequest, ListCustomersRequest, SaveCustomerRequest,
};
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::view::CustomerData;
use crate::{
    api::{
        problem::Problem,
        text::{Label, Line, non_empty},
    },
    call,
    callers::{
        access::{Access, Scope},
        audit::ActionDetails,
    },
    gateway::Gateway,
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::{Body, CustomerInPath, IdempotencyKey, Query},
        output::Created,
        route::{Route, get, post, put},
    },
};

const READ: Access = Access::Operator(Scope::PaymentsRead);
const WRITE: Access = Access::Operator(Scope::PaymentsWrite);
const NOT_SAVED: &[(StatusCode, &str)] =
    &[NOT_CONFIGURED[0], (StatusCode::BAD_REQUEST, "CITY_UNKNOWN")];

pub fn routes() -> Vec<Route> {
    // Dispatchers choose the customer, a cost centre and the fields when they book a ride.
    const BOOK: Access = Access::Operator(Scope::TripsRead);
    let mut routes = vec![
        get("/v1/operator/customers", BOOK, list, "List customers")
            .details("In the order of their numbers, 100 per page.")
            .calls(&["CustomerService/ListCustomers"])
            .fails(NOT_CONFIGURED),
        post("/v1/operator/customers", WRITE, create, "Create a customer")
            .calls(&["CustomerService/SaveCustomer"])
            .fails(NOT_SAVED),
        get("/v1/operator/customers/{id}", BOOK, read, "Get a customer")
            .calls(&["CustomerService/GetCustomer"])
            .fails(NOT_CONFIGURED),
        put("/v1/operator/customers/{id}", WRITE, change, "Change a customer")
            .details(
                "The body replaces all data, so send the customer as you got it, with your changes. Rides that were ordered and \
                 invoices that were issued do not change. A customer cannot be deleted; set `is_blocked`.",
            )
            .calls(&["CustomerService/SaveCustomer"])
            .fails(NOT_SAVED),
    ];
    routes.extend(files::routes());
    routes.extend(orderers::routes());
    routes.extend(vouchers::routes());
    routes
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CustomersQuery {
    /// Only customers in this city.
    #[serde(default)]
    #[schemars(example = &"sf")]
    city: Label,
    /// A part of the title, or the number.
    #[serde(default)]
    text: Line<100>,
    /// `next_page_token` of the previous page.
    #[serde(default)]
    page_token: Label,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PageQuery {
    /// `next_page_token` of the previous page.
    #[serde(default)]
    page_token: Label,
}

#[derive(Serialize, JsonSchema)]
pub struct CustomerPage {
    /// The customers, in the order of their numbers.
    customers: Vec<CustomerData>,
    /// The token of the next page; null on the last one.
    next_page_token: Option<String>,
}

/// `GET /v1/operator/customers`
pub async fn list(
    State(gateway): Shared,
    Query(query): Query<CustomersQuery>,
) -> Result<Json<CustomerPage>, Problem> {
    let request = ListCustomersRequest {
        city: query.city.into(),
        text: query.text.into(),
        page_size: 0,
        page_token: query.page_token.into(),
    };
    let customers = &gateway.peers.identity()?.customers;
    let page = call!(customers, list_customers(request)).await?;
    Ok(Json(CustomerPage {
        customers: page.customers.into_iter().map(Into::into).collect(),
        next_page_token: non_empty(page.next_page_token),
    }))
}

/// `GET /v1/operator/customers/{id}`
pub async fn read(
    State(gateway): Shared,
    CustomerInPath(id): CustomerInPath,
) -> Result<Json<CustomerData>, Problem> {
    let request = GetCustomerRequest { name: id.name() };
    let customers = &gateway.peers.identity()?.customers;
    let found = call!(customers, get_customer(request)).await?.customer;
    Ok(Json(found.ok_or_else(Problem::internal)?.into()))
}

/// `POST /v1/operator/customers`
pub async fn create(
    State(gateway): Shared,
    key: IdempotencyKey,
    details: ActionDetails,
    Body(body): Body<CustomerData>,
) -> Result<Created<CustomerData>, Problem> {
    let created = save(&gateway, key, body.into_proto(String::new())?).await?;
    details.set_object(created.name.clone());
    Ok(Created(created.into()))
}

/// `PUT /v1/operator/customers/{id}`
pub async fn change(
    State(gateway): Shared,
    CustomerInPath(id): CustomerInPath,
    key: IdempotencyKey,
    Body(body): Body<CustomerData>,
) -> Result<Json<CustomerData>, Problem> {
    let changed = save(&gateway, key, body.into_proto(id.name())?).await?;
    Ok(Json(changed.into()))
}

async fn save(
    gateway: &Gateway,
    key: IdempotencyKey,
    customer: Customer,
) -> Result<Customer, Problem> {
    check_city(gateway, &customer)?;
    let request = SaveCustomerRequest {
        request_id: key.or_generate().to_string(),
        customer: Some(customer),
    };
    let customers = &gateway.peers.identity()?.customers;
    let saved = call!(customers, save_customer(request)).await?;
    saved.customer.ok_or_else(Problem::internal)
}

/// Checks the city of a customer and the vehicle classes of its rates. Identity knows neither.
fn check_city(gateway: &Gateway, customer: &Customer) -> Result<(), Problem> {
    gateway.pings.queue(&gateway.shown_cities, &customer.city)?;
    let Some(city) = gateway.shown_cities.get(&customer.city) else {
        return Ok(());
    };
    let rules = city.rules();
    let mut rates = customer.price_terms.iter().flat_map(|terms| &terms.rates);
    let is_known = |product: &str| {
        rules
            .products
            .iter()
            .any(|known| known.id.as_str() == product)
    };
    match rates.position(|rate| !is_known(&rate.product)) {
        Some(index) => Err(Problem::field(
            format!("price_terms.rates[{index}].product"),
            "must be one of the city's vehicle classes, such as standard",
        )),
        None => Ok(()),
    }
}
