//! How an operator decides about an objection.
//!
//! Two operators can decide at the same moment, and this process can fail between two calls. So a
//! decision with an amount has three steps:
//!
//! 1. Trip claims the objection for this decision. From then on, every other decision is refused.
//! 2. Payment moves the money. The id of the request follows from the claim, so a repeated one
//!    moves it once. What the rider got back since they objected, for example on the trip's page,
//!    is a part of the amount. Payment subtracts it in the transaction of the refund. If payment
//!    refuses the refund, the claim ends, and the objection is open again.
//! 3. Trip records the decision.
//!
//! After a failure in between, [`super::unfinished`] continues with the claim. So does an operator who
//! repeats the decision.

use hexcab_chassis::crash;
use hexcab_proto::{
    common::v1::Money,
    notification::v1::SendMessageRequest,
    payment::v1::{CompensateDriverRequest, RefundTripRequest, refund_trip_request::Earlier},
    trip::v1::{
        ClaimObjectionRequest, DecideObjectionRequest, Objection, ObjectionClaim,
        ReleaseObjectionRequest,
    },
};
use hexcab_types::{ObjectionId, RequestId};
use uuid::Uuid;

use crate::{
    api::{problem::Problem, text::non_empty},
    call,
    callers::request_ids,
    gateway::Gateway,
};

/// The reasons with which payment refuses to move the money. After any other error the money can
/// have moved.
const REFUSALS: [&str; 8] = [
    "COMPENSATION_AMOUNT_INVALID",
    "DISPUTED",
    "INTENT_NOT_FOUND",
    "MORE_THAN_TAKEN",
    "NOTHING_TAKEN",
    "REFUND_AMOUNT_INVALID",
    "RIDE_ON_ACCOUNT",
    "UNSETTLED",
];

/// The reason of a refund. It is not the answer, which can be erased with the person's account: a
/// repeated request must be equal to the first one, and payment needs a reason.
pub(super) const REFUND_REASON: &str = "objection accepted";

/// Claims the objection, moves the money, and records the decision. Returns what was paid.
pub async fn accept(
    gateway: &Gateway,
    id: ObjectionId,
    wanted: ObjectionClaim,
) -> Result<(Objection, Option<Money>), Problem> {
    let objections = &gateway.peers.objections;
    let request = ClaimObjectionRequest {
        request_id: Uuid::now_v7().to_string(),
        objection: id.name(),
        payment: wanted.amount.clone(),
        operator: wanted.operator,
        answer: wanted.answer.clone(),
        amount: wanted.amount,
        clawback: wanted.clawback,
    };
    let objection = call!(objections, claim_objection(request))
        .await?
        .objection
        .ok_or_else(Problem::internal)?;
    let Some(claim) = objection.claim.clone() else {
        // The same decision was recorded before.
        return Ok((objection, None));
    };
    crash::point("gateway.dispute.claimed");
    carry_out(gateway, id, &objection, claim, wanted.answer).await
}

/// Moves the money of a claim, and records its decision.
pub(super) async fn carry_out(
    gateway: &Gateway,
    id: ObjectionId,
    objection: &Objection,
    claim: ObjectionClaim,
    fallback_answer: String,
) -> Result<(Objection, Option<Money>), Problem> {
    let paid = match move_money(gateway, id, objection, &claim).await {
        Ok(paid) => paid,
        Err(problem) => {
            // After any other error the money can have moved, so the claim must stay.
            if REFUSALS.contains(&problem.reason.as_str()) {
                release(gateway, id, claim.id).await;
            }
            return Err(problem);
        }
    };
    crash::point("gateway.dispute.paid");
    // The answer of a claim is empty if it was erased with the person's account.
    let answer = non_empty(claim.answer).unwrap_or(fallback_answer);
    // The operator of the claim, who may not be the one who repeats the decision.
    let recorded = record(gateway, id, claim.operator, answer, claim.amount);
    Ok((recorded.await?, paid))
}

fn is_of_driver(objection: &Objection) -> bool {
    objection.user.starts_with("drivers/")
}

/// Refunds the rider, or pays the driver, and returns the amount. A repeated call has no further
/// effect.
async fn move_money(
    gateway: &Gateway,
    id: ObjectionId,
    objection: &Objection,
    claim: &ObjectionClaim,
) -> Result<Option<Money>, Problem> {
    if is_of_driver(objection) {
        // A driver is compensated once for an objection, whatever was claimed before.
        let request = CompensateDriverRequest {
            request_id: id.uuid().to_string(),
            trip: objection.trip.clone(),
            driver: objection.user.clone(),
            amount: claim.amount.clone(),
        };
        let compensations = &gateway.peers.compensations;
        call!(compensations, compensate_driver(request)).await?;
        return Ok(claim.amount.clone());
    }
    let claimed: Uuid = claim.id.parse().map_err(|_| Problem::internal())?;
    let request = RefundTripRequest {
        request_id: request_ids::part(RequestId::from(claimed), "refund").to_string(),
        trip: objection.trip.clone(),
        amount: claim.amount.clone(),
        reason: REFUND_REASON.to_owned(),
        operator: claim.operator.clone(),
        clawback: claim.clawback,
        earlier: objection.create_time.map(Earlier::IncludedSinceTime),
    };
    let payments = &gateway.peers.payment;
    let refunds = call!(payments, refund_trip(request)).await?.refunds;
    let amounts = refunds.iter().filter_map(|refund| refund.amount.as_ref());
    Ok(claim.amount.clone().map(|granted| Money {
        amount_minor: amounts.map(|amount| amount.amount_minor).sum(),
        ..granted
    }))
}

/// Ends a claim. If that fails, the objection stays claimed, and the next attempt with the same
/// decision ends it.
async fn release(gateway: &Gateway, id: ObjectionId, claim: String) {
    let request = ReleaseObjectionRequest {
        objection: id.name(),
        claim,
    };
    let objections = &gateway.peers.objections;
    let released = call!(objections, release_objection(request));
    if let Err(problem) = released.await {
        tracing::warn!(%problem, objection.id = %id, "cannot reopen a fare dispute whose refund was rejected");
    }
}

pub async fn record(
    gateway: &Gateway,
    id: ObjectionId,
    operator: String,
    answer: String,
    amount: Option<Money>,
) -> Result<Objection, Problem> {
    let request = DecideObjectionRequest {
        request_id: request_ids::part(RequestId::from(id.uuid()), "decision").to_string(),
        objection: id.name(),
        operator,
        answer,
        amount,
    };
    let objections = &gateway.peers.objections;
    call!(objections, decide_objection(request))
        .await?
        .objection
        .ok_or_else(Problem::internal)
}

/// Sends the answer to the person, once. The decision counts also if notification is not available;
/// the app shows it.
pub async fn notify(gateway: &Gateway, id: ObjectionId, decided: &Objection) {
    crash::point("gateway.dispute.decided");
    if let Err(problem) = send_answer(gateway, id, decided).await {
        tracing::warn!(%problem, "cannot send the decision on a fare dispute; retrying");
    }
}

pub(super) async fn send_answer(
    gateway: &Gateway,
    id: ObjectionId,
    decided: &Objection,
) -> Result<(), Problem> {
    let Ok(notification) = gateway.peers.notification() else {
        return Ok(());
    };
    let request = SendMessageRequest {
        request_id: request_ids::part(RequestId::from(id.uuid()), "message").to_string(),
        user: decided.user.clone(),
        text: decided.answer.clone(),
        trip: decided.trip.clone(),
        fleet_title: String::new(),
    };
    call!(notification.messages, send_message(request))
        .await
        .map(drop)
}
