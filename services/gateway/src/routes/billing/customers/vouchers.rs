//! The routes for vouchers, with which guests ride at a customer's cost.

use axum::{Json, extract::State, response::NoContent};
use hexcab_proto::{
    identity::v1::{
        CreateVoucherRequest, EndVoucherRequest, GetCustomerRequest, ListVouchersRequest, Voucher,
    },
    payment::v1::{GetVoucherUseRequest, VoucherUse},
};
use hexcab_types::{
    Timestamp,
    id::{CustomerId, VoucherId},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{
    PageQuery, WRITE,
    view::{limit, shown_limit},
};
use crate::{
    api::{
        problem::Problem,
        text::{Label, Line, non_empty},
    },
    call,
    callers::audit::ActionDetails,
    gateway::Gateway,
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::{Body, CustomerInPath, IdempotencyKey, Query},
        output::Created,
        route::{Route, delete, get, post},
    },
    views::{instant, resource_id},
};

pub fn routes() -> Vec<Route> {
    const VOUCHERS: &str = "/v1/operator/customers/{id}/vouchers";
    vec![
        // Whoever sees a code can ride with it, so the right to read is not enough.
        get(VOUCHERS, WRITE, list, "List the vouchers of a customer")
            .details("The newest first, 100 per page, also those that have ended.")
            .calls(&["OrdererService/ListVouchers"])
            .fails(NOT_CONFIGURED),
        post(VOUCHERS, WRITE, create, "Create a voucher")
            .details("It needs `max_uses` or `budget_minor`. It pays a whole ride, or the order is rejected.")
            .calls(&["OrdererService/CreateVoucher"])
            .fails(NOT_CONFIGURED),
        delete(VOUCHERS, WRITE, end, "End a voucher")
            .details("Rides that were ordered with it stay on the customer's account.")
            .calls(&["OrdererService/EndVoucher"])
            .fails(NOT_CONFIGURED),
    ]
}

/// A code with which anybody rides at a customer's cost.
#[derive(Serialize, JsonSchema)]
pub struct CustomerVoucherView {
    /// The id.
    #[schemars(with = "Uuid")]
    id: String,
    /// What it is for.
    #[schemars(example = &"Summer party")]
    title: String,
    /// What a rider enters.
    #[schemars(example = &"GALA2026")]
    code: String,
    /// The cost centre of its rides.
    cost_centre: Option<String>,
    /// The highest price of a ride; null for only the customer's limit.
    max_ride_minor: Option<i64>,
    /// The number of rides of all riders together; null for no limit.
    max_uses: Option<i32>,
    /// The price of all its rides together; null for no limit.
    budget_minor: Option<i64>,
    /// The number of its rides, with those that have not ended. Only a list has it, and only while
    /// the payment service responds.
    uses: Option<i32>,
    /// The price of those rides.
    used_minor: Option<i64>,
    /// The first local date of a pickup.
    #[schemars(example = &"2026-05-30")]
    first_date: Option<String>,
    /// The last local date of a pickup.
    #[schemars(example = &"2026-05-31")]
    last_date: Option<String>,
    /// When it was created.
    created_at: Option<Timestamp>,
    /// When an operator ended it; null if none has.
    ended_at: Option<Timestamp>,
}

impl From<Voucher> for CustomerVoucherView {
    fn from(voucher: Voucher) -> Self {
        Self {
            id: resource_id(&voucher.name),
            title: voucher.title,
            code: voucher.code,
            cost_centre: non_empty(voucher.cost_centre),
            max_ride_minor: shown_limit(voucher.max_ride_minor),
            max_uses: shown_limit(voucher.max_uses),
            budget_minor: shown_limit(voucher.budget_minor),
            uses: None,
            used_minor: None,
            first_date: non_empty(voucher.first_date),
            last_date: non_empty(voucher.last_date),
            created_at: instant(voucher.create_time),
            ended_at: instant(voucher.end_time),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct VoucherPage {
    /// The vouchers, the newest first.
    vouchers: Vec<CustomerVoucherView>,
    /// The token of the next page; null on the last one.
    next_page_token: Option<String>,
}

/// `GET /v1/operator/customers/{id}/vouchers`
pub async fn list(
    State(gateway): Shared,
    CustomerInPath(customer): CustomerInPath,
    Query(query): Query<PageQuery>,
) -> Result<Json<VoucherPage>, Problem> {
    let request = ListVouchersRequest {
        customer: customer.name(),
        page_size: 0,
        page_token: query.page_token.into(),
    };
    let page = call!(gateway.peers.identity()?.orderers, list_vouchers(request)).await?;
    // An operator must be able to find and end a voucher while payment is down.
    let uses = uses(&gateway, customer, &page.vouchers)
        .await
        .unwrap_or_default();
    let view = |voucher: Voucher| {
        let used = uses.iter().find(|used| used.voucher == voucher.name);
        CustomerVoucherView {
            uses: used.map(|used| used.ride_count),
            used_minor: used.and_then(|used| Some(used.amount.as_ref()?.amount_minor)),
            ..voucher.into()
        }
    };
    Ok(Json(VoucherPage {
        vouchers: page.vouchers.into_iter().map(view).collect(),
        next_page_token: non_empty(page.next_page_token),
    }))
}

/// How much of each voucher is used, or none if that cannot be read.
async fn uses(
    gateway: &Gateway,
    customer: CustomerId,
    vouchers: &[Voucher],
) -> Option<Vec<VoucherUse>> {
    if vouchers.is_empty() {
        return None;
    }
    let request = GetCustomerRequest {
        name: customer.name(),
    };
    let customers = &gateway.peers.identity().ok()?.customers;
    let city = call!(customers, get_customer(request))
        .await
        .ok()?
        .customer?
        .city;
    let request = GetVoucherUseRequest {
        vouchers: vouchers
            .iter()
            .map(|voucher| voucher.name.clone())
            .collect(),
        currency_code: gateway
            .shown_cities
            .get(&city)?
            .rules()
            .currency
            .to_string(),
    };
    Some(
        call!(gateway.peers.credit, get_voucher_use(request))
            .await
            .ok()?
            .uses,
    )
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewVoucherBody {
    /// What it is for.
    #[schemars(example = &"Summer party")]
    title: Line<100>,
    /// 8 to 20 letters and digits; case, spaces and hyphens do not matter. Without it, the code is
    /// random, which is harder to guess.
    #[serde(default)]
    #[schemars(example = &"GALA-2026")]
    code: Option<Label>,
    /// The code of the cost centre of its rides. It is required if the customer has any.
    #[serde(default)]
    #[schemars(example = &"4100")]
    cost_centre: Option<Line<40>>,
    /// The highest price of a ride, if it is lower than the customer's.
    #[serde(default)]
    #[schemars(example = 3_000)]
    max_ride_minor: Option<i64>,
    /// The number of rides of all riders together.
    #[serde(default)]
    #[schemars(example = 40)]
    max_uses: Option<i32>,
    /// The price of all its rides together.
    #[serde(default)]
    #[schemars(example = 80_000)]
    budget_minor: Option<i64>,
    /// The first local date of a pickup.
    #[serde(default)]
    #[schemars(example = &"2026-05-30")]
    first_date: Option<Label>,
    /// The last local date of a pickup.
    #[serde(default)]
    #[schemars(example = &"2026-05-31")]
    last_date: Option<Label>,
}

/// `POST /v1/operator/customers/{id}/vouchers`
pub async fn create(
    State(gateway): Shared,
    CustomerInPath(customer): CustomerInPath,
    key: IdempotencyKey,
    details: ActionDetails,
    Body(body): Body<NewVoucherBody>,
) -> Result<Created<CustomerVoucherView>, Problem> {
    let voucher = Voucher {
        title: body.title.into(),
        code: body.code.unwrap_or_default().into(),
        cost_centre: body.cost_centre.unwrap_or_default().into(),
        max_ride_minor: limit(body.max_ride_minor, "max_ride_minor")?,
        max_uses: limit(body.max_uses, "max_uses")?,
        budget_minor: limit(body.budget_minor, "budget_minor")?,
        first_date: body.first_date.unwrap_or_default().into(),
        last_date: body.last_date.unwrap_or_default().into(),
        ..Voucher::default()
    };
    let request = CreateVoucherRequest {
        request_id: key.or_generate().to_string(),
        customer: customer.name(),
        voucher: Some(voucher),
    };
    let created = call!(gateway.peers.identity()?.orderers, create_voucher(request)).await?;
    let voucher = created.voucher.ok_or_else(Problem::internal)?;
    details.set_note(&voucher.name);
    Ok(Created(voucher.into()))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VoucherQuery {
    /// The id of the voucher.
    #[schemars(with = "Uuid")]
    voucher: VoucherId,
}

/// `DELETE /v1/operator/customers/{id}/vouchers`
pub async fn end(
    State(gateway): Shared,
    CustomerInPath(customer): CustomerInPath,
    key: IdempotencyKey,
    details: ActionDetails,
    Query(query): Query<VoucherQuery>,
) -> Result<NoContent, Problem> {
    details.set_note(&query.voucher.name());
    let request = EndVoucherRequest {
        request_id: key.or_generate().to_string(),
        customer: customer.name(),
        voucher: query.voucher.name(),
    };
    call!(gateway.peers.identity()?.orderers, end_voucher(request)).await?;
    Ok(NoContent)
}
