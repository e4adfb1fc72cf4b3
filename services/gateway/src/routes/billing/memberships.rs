//! The routes with which riders learn on whose account they may order.

use axum::{Json, extract::State};
use hexcab_proto::identity::v1::Orderer;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{problem::Problem, text::Label},
    callers::access::Access,
    lookups::order_forms::order_forms,
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::{Body, Rider},
        route::{Route, get, post},
    },
    views::billing::OrderFormView,
    workflows::on_account::find_payer,
};

pub fn routes() -> Vec<Route> {
    vec![
        get("/v1/customers", Access::Rider, own, "List the customers on whose account the rider may order")
            .details("A customer names its members by phone number or confirmed e-mail address. Blocked customers are left out.")
            .calls(&["CustomerService/ListMemberships"]),
        post("/v1/vouchers/find", Access::Rider, voucher, "Find who pays with a voucher")
            .details("This does not use the voucher. Its dates, uses and budget are checked with the order.")
            .calls(&["CustomerService/FindPayer"])
            .fails(NOT_CONFIGURED),
    ]
}

/// The customers of which a rider is a member.
#[derive(Serialize, JsonSchema)]
pub struct MembershipsView {
    /// The customers, at most 100.
    customers: Vec<OrderFormView>,
}

/// `GET /v1/customers`
pub async fn own(
    State(gateway): Shared,
    Rider(rider): Rider,
) -> Result<Json<MembershipsView>, Problem> {
    let customers = order_forms(&gateway.peers, rider).await?;
    Ok(Json(MembershipsView { customers }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VoucherCodeBody {
    /// The code. Case, spaces and hyphens do not matter.
    #[schemars(example = &"GALA-2026")]
    code: Label,
}

/// A voucher as a rider sees it.
#[derive(Serialize, JsonSchema)]
pub struct FoundVoucherView {
    /// What the voucher is for.
    #[schemars(example = &"Summer party")]
    title: String,
    /// The customer who pays.
    customer: OrderFormView,
}

/// `POST /v1/vouchers/find`. The code is in the body, so that it gets into no log of addresses.
pub async fn voucher(
    State(gateway): Shared,
    Rider(rider): Rider,
    Body(body): Body<VoucherCodeBody>,
) -> Result<Json<FoundVoucherView>, Problem> {
    if body.code.as_str().is_empty() {
        return Err(Problem::field("code", "is empty"));
    }
    let orderer = Orderer {
        voucher_code: body.code.into(),
        rider: rider.name(),
        ..Orderer::default()
    };
    let payer = find_payer(&gateway.peers, orderer).await?;
    Ok(Json(FoundVoucherView {
        title: payer.voucher_title.clone(),
        customer: payer.into(),
    }))
}
