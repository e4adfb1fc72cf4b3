//! Reads what a rider owes.

use axum::Json;
use hexcab_proto::payment::v1::ListDebtsRequest;
use hexcab_types::RiderId;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{api::problem::Problem, call, gateway::Gateway, views::MoneyView};

#[derive(Serialize, JsonSchema)]
pub struct Debts {
    /// The debts, one for each currency. Empty if the rider owes nothing.
    pub(crate) debts: Vec<MoneyView>,
}

pub async fn debts_of(gateway: &Gateway, rider: RiderId) -> Result<Json<Debts>, Problem> {
    let request = ListDebtsRequest {
        rider: rider.name(),
    };
    let response = call!(gateway.peers.debts, list_debts(request)).await?;
    let debts = response.debts.into_iter().map(Into::into).collect();
    Ok(Json(Debts { debts }))
}
