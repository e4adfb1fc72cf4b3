//! The views of objections to what a trip cost or paid.

use hexcab_proto::{
    convert::EnumText as _,
    trip::v1::{Objection, ObjectionClaim, ObjectionState},
};
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use crate::{
    api::text::{EnumName, non_empty},
    views::{MoneyView, instant, resource_id},
};

/// A dispute.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ObjectionView {
    /// The id.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The id of the trip.
    #[schemars(with = "Uuid")]
    pub trip: String,
    /// The id of the city.
    #[schemars(example = &"sf")]
    pub city: String,
    /// The rider who objects; null if the driver does.
    #[schemars(with = "Option<Uuid>")]
    pub rider: Option<String>,
    /// The driver who objects; null if the rider does.
    #[schemars(with = "Option<Uuid>")]
    pub driver: Option<String>,
    /// What they wrote.
    #[schemars(example = &"The driver was at another door.")]
    pub text: String,
    /// What the rider paid or owes, or what the driver got.
    pub charge: Option<MoneyView>,
    /// The state.
    #[schemars(with = "EnumName<ObjectionState>")]
    pub state: &'static str,
    /// When it was made, by the city's clock.
    pub created_at: Option<Timestamp>,
    /// The operator's answer.
    #[schemars(example = &"You are right. You get the fee back.")]
    pub answer: Option<String>,
    /// What the person gets.
    pub amount: Option<MoneyView>,
    /// What was paid with this decision: `amount`, without what the rider got back since they
    /// opened the dispute. Only the response to a decision has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub paid: Option<MoneyView>,
    /// When an operator decided.
    pub decided_at: Option<Timestamp>,
    /// A decision that is not complete: its money moves now, or a failure came in between. Only
    /// this decision is possible; a retry completes it. Only operators see it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pending: Option<PendingDecisionView>,
}

/// A decision that is not complete.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PendingDecisionView {
    /// The operator who decided.
    #[schemars(with = "Uuid")]
    operator: String,
    /// The answer.
    #[schemars(example = &"You are right. You get the fee back.")]
    answer: String,
    /// What the person gets.
    amount: Option<MoneyView>,
    /// Whether the driver bears their share.
    clawback: bool,
    /// When it was decided, by the city's clock.
    decided_at: Option<Timestamp>,
}

impl From<&ObjectionClaim> for PendingDecisionView {
    fn from(claim: &ObjectionClaim) -> Self {
        Self {
            operator: resource_id(&claim.operator),
            answer: claim.answer.clone(),
            amount: claim.amount.clone().map(Into::into),
            clawback: claim.clawback,
            decided_at: instant(claim.claim_time),
        }
    }
}

impl From<&Objection> for ObjectionView {
    fn from(objection: &Objection) -> Self {
        let (rider, driver) = if objection.user.starts_with("drivers/") {
            (None, Some(resource_id(&objection.user)))
        } else {
            (Some(resource_id(&objection.user)), None)
        };
        Self {
            id: resource_id(&objection.name),
            trip: resource_id(&objection.trip),
            city: objection.city.clone(),
            rider,
            driver,
            text: objection.text.clone(),
            charge: objection.charge.clone().map(Into::into),
            state: objection.state().text(),
            created_at: instant(objection.create_time),
            answer: non_empty(objection.answer.clone()),
            amount: objection.amount.clone().map(Into::into),
            paid: None,
            decided_at: instant(objection.decide_time),
            pending: None,
        }
    }
}
