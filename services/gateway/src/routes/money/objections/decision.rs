//! The route with which an operator decides about an objection.

use axum::{Json, extract::State};
use hexcab_proto::trip::v1::ObjectionClaim;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::{
    api::{problem::Problem, text::FreeText},
    rest::{
        Shared,
        input::{Body, ObjectionInPath, Operator},
    },
    views::{MoneyView, money::AmountParam, payments::objection::ObjectionView},
    workflows::objection::{accept, notify, record},
};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DecisionBody {
    /// The answer, which the person gets. At most 500 characters.
    #[schemars(example = &"You are right. You get the fee back.")]
    answer: FreeText,
    /// What the person gets. Without it, the dispute is rejected.
    #[serde(default)]
    amount: Option<AmountParam>,
    /// Whether the driver bears their share of a refund to the rider, because the failure was
    /// theirs.
    #[serde(default)]
    clawback: bool,
}

/// `POST /v1/operator/objections/{id}/decide`
pub async fn decide(
    State(gateway): Shared,
    Operator(operator): Operator,
    ObjectionInPath(id): ObjectionInPath,
    Body(body): Body<DecisionBody>,
) -> Result<Json<ObjectionView>, Problem> {
    let answer = String::from(body.answer);
    if answer.trim().is_empty() {
        return Err(Problem::field("answer", "is required: the person gets it"));
    }
    let (decided, paid) = match body.amount {
        Some(amount) => {
            let wanted = ObjectionClaim {
                operator: operator.name(),
                answer,
                amount: Some(amount.into()),
                clawback: body.clawback,
                ..ObjectionClaim::default()
            };
            accept(&gateway, id, wanted).await?
        }
        None => {
            let recorded = record(&gateway, id, operator.name(), answer, None);
            (recorded.await?, None)
        }
    };
    notify(&gateway, id, &decided).await;
    Ok(Json(ObjectionView {
        paid: paid.map(MoneyView::from),
        ..(&decided).into()
    }))
}
