//! Tests of objections to what a trip cost or paid, and the fakes of their services.

use hexcab_proto::{payment::v1 as payment, trip::v1 as pb};
use pb::{ObjectionState, State};
use serde_json::{Value, json};
use tonic::{Code, Request, Response};
use uuid::Uuid;

use crate::{
    harness::{Harness, HttpResponse, driver, operator, rider, trip, usd},
    peers::{FakeServer, GrpcResult, refuse},
};

fn objection(user: &str, trip: &str) -> pb::Objection {
    pb::Objection {
        name: format!("objections/{}", Uuid::new_v4()),
        trip: trip.to_owned(),
        user: user.to_owned(),
        city: "sf".to_owned(),
        text: "The driver was at another door.".to_owned(),
        charge: Some(usd(500)),
        state: ObjectionState::Open.into(),
        create_time: Some(prost_types::Timestamp::default()),
        ..pb::Objection::default()
    }
}

/// An objection with this name. The last letter decides who objects, so that a test can choose.
fn named(name: String) -> pb::Objection {
    let user = if name.ends_with('d') {
        driver()
    } else {
        rider()
    };
    pb::Objection {
        name,
        ..objection(&user, &trip(State::Cancelled, 4).name)
    }
}

#[tonic::async_trait]
impl pb::objection_service_server::ObjectionService for FakeServer {
    async fn create_objection(
        &self,
        request: Request<pb::CreateObjectionRequest>,
    ) -> GrpcResult<pb::CreateObjectionResponse> {
        let request = self.0.record("create_objection", request)?;
        let trips = self.0.trips.lock();
        let trip = trips.get(&request.trip);
        if trip.is_none_or(|trip| ![&trip.rider, &trip.driver].contains(&&request.user)) {
            return Err(refuse(Code::NotFound, "TRIP_NOT_FOUND"));
        }
        Ok(Response::new(pb::CreateObjectionResponse {
            objection: Some(objection(&request.user, &request.trip)),
        }))
    }

    async fn list_objections(
        &self,
        request: Request<pb::ListObjectionsRequest>,
    ) -> GrpcResult<pb::ListObjectionsResponse> {
        let request = self.0.record("list_objections", request)?;
        let listed = request.trip.is_empty() && request.user.is_empty();
        let all = listed.then(|| pb::Objection {
            claim: Some(pb::ObjectionClaim {
                operator: operator(),
                amount: Some(usd(300)),
                ..pb::ObjectionClaim::default()
            }),
            ..objection(&rider(), &trip(State::Cancelled, 4).name)
        });
        Ok(Response::new(pb::ListObjectionsResponse {
            objections: all.into_iter().collect(),
            next_page_token: String::new(),
        }))
    }

    async fn claim_objection(
        &self,
        request: Request<pb::ClaimObjectionRequest>,
    ) -> GrpcResult<pb::ClaimObjectionResponse> {
        let request = self.0.record("claim_objection", request)?;
        let claim = pb::ObjectionClaim {
            id: request.request_id,
            operator: request.operator,
            answer: if request.objection.ends_with('e') {
                // An earlier claim whose answer was erased with the account.
                String::new()
            } else {
                request.answer
            },
            amount: request.amount,
            payment: request.payment,
            clawback: request.clawback,
            claim_time: None,
        };
        Ok(Response::new(pb::ClaimObjectionResponse {
            objection: Some(pb::Objection {
                claim: Some(claim),
                ..named(request.objection)
            }),
        }))
    }

    async fn release_objection(
        &self,
        request: Request<pb::ReleaseObjectionRequest>,
    ) -> GrpcResult<pb::ReleaseObjectionResponse> {
        self.0.record("release_objection", request)?;
        Ok(Response::new(pb::ReleaseObjectionResponse {}))
    }

    async fn decide_objection(
        &self,
        request: Request<pb::DecideObjectionRequest>,
    ) -> GrpcResult<pb::DecideObjectionResponse> {
        let request = self.0.record("decide_objection", request)?;
        let state = match request.amount {
            Some(_) => ObjectionState::Accepted,
            None => ObjectionState::Rejected,
        };
        let decided = pb::Objection {
            state: state.into(),
            answer: request.answer,
            amount: request.amount,
            ..named(request.objection)
        };
        Ok(Response::new(pb::DecideObjectionResponse {
            objection: Some(decided),
        }))
    }
}

#[tonic::async_trait]
impl payment::compensation_service_server::CompensationService for FakeServer {
    async fn compensate_driver(
        &self,
        request: Request<payment::CompensateDriverRequest>,
    ) -> GrpcResult<payment::CompensateDriverResponse> {
        self.0.record("compensate_driver", request)?;
        Ok(Response::new(payment::CompensateDriverResponse {}))
    }
}

/// A gateway whose payment service is a fake, too.
async fn harness() -> Harness {
    Harness::with(|config| config.peers.payment = config.peers.trip.clone()).await
}

/// An operator decides about the objection whose id ends with this letter.
async fn decide(harness: &Harness, last: char, body: &Value) -> HttpResponse {
    let objection = format!("7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6{last}");
    let path = format!("/v1/operator/objections/{objection}/decide");
    harness.user(&operator()).post(&path, body.clone()).await
}

fn accepted() -> Value {
    let amount = json!({"amount_minor": 300, "currency": "USD"});
    json!({"answer": "You are right.", "amount": amount})
}

#[tokio::test]
async fn an_accepted_objection_moves_the_money_before_the_decision() {
    let harness = harness().await;
    let refused = refuse(Code::FailedPrecondition, "NOTHING_TAKEN");
    harness.peers.fail_next("refund_trip", refused);
    let failed = decide(&harness, 'f', &accepted()).await;
    assert_eq!(failed.body["reason"], "NOTHING_TAKEN");
    assert!(harness.peers.calls("decide_objection").is_empty());
    // The objection is open again, so another decision is possible.
    assert_eq!(harness.peers.calls("release_objection").len(), 1);

    let done = decide(&harness, 'f', &accepted()).await;
    assert_eq!(
        (done.status, &done.body["state"]),
        (200, &json!("ACCEPTED"))
    );
    assert_eq!(decide(&harness, 'd', &accepted()).await.status, 200);
    assert_eq!(harness.peers.calls("compensate_driver").len(), 1);
    let rejected = json!({"answer": "The driver was there."});
    let rejected = decide(&harness, 'f', &rejected).await;
    assert_eq!(rejected.body["state"], "REJECTED");
    assert_eq!(harness.peers.calls("refund_trip").len(), 2);
}

#[tokio::test]
async fn refunds_of_a_trip_and_of_its_objection_count_together() {
    let harness = harness().await;
    let done = decide(&harness, 'f', &accepted()).await;
    // The fake has refunded nothing, because the rider had got the amount before.
    assert_eq!(done.body["amount"]["amount_minor"], 300, "{done:?}");
    assert_eq!(done.body["paid"]["amount_minor"], 0, "{done:?}");
    let path = format!("/v1/operator/trips/{}/refund", Uuid::new_v4());
    let known = json!({"reason": "late", "refunded": {"amount_minor": 300, "currency": "USD"}});
    let key = Uuid::new_v4().to_string();
    let operator = harness.user(&operator());
    operator
        .post_with(&path, &[("idempotency-key", &key)], known)
        .await;
    let calls = harness.peers.calls("refund_trip");
    assert!(calls[0].body.contains("IncludedSinceTime"), "{calls:?}");
    assert!(calls[1].body.contains("Seen"), "{calls:?}");
}

#[tokio::test]
async fn no_money_moves_for_an_operator_who_was_not_the_first() {
    let harness = harness().await;
    let claimed = refuse(Code::FailedPrecondition, "OBJECTION_CLAIMED");
    harness.peers.fail_next("claim_objection", claimed);
    let late = decide(&harness, 'f', &accepted()).await;
    late.refused(409, "OBJECTION_CLAIMED");
    for method in ["refund_trip", "release_objection", "decide_objection"] {
        assert!(harness.peers.calls(method).is_empty(), "{method}");
    }
}

#[tokio::test]
async fn a_refund_without_an_answer_keeps_the_decision_for_a_repetition() {
    let harness = harness().await;
    let lost = refuse(Code::Internal, "INTERNAL");
    harness.peers.fail_next("refund_trip", lost);
    assert_eq!(decide(&harness, 'f', &accepted()).await.status, 500);
    assert!(harness.peers.calls("release_objection").is_empty());
    assert!(harness.peers.calls("decide_objection").is_empty());
    let listed = harness
        .user(&operator())
        .get("/v1/operator/objections")
        .await;
    let pending = &listed.body["objections"][0]["pending"];
    assert_eq!(pending["amount"]["amount_minor"], 300, "{listed:?}");
}

#[tokio::test]
async fn a_decision_is_completed_after_its_answer_was_erased_with_the_account() {
    let harness = harness().await;
    assert_eq!(decide(&harness, 'e', &accepted()).await.status, 200);
    // Payment refuses a refund without a reason.
    let refund = harness.peers.calls("refund_trip").remove(0);
    let reason = r#"reason: "objection accepted""#;
    assert!(refund.body.contains(reason), "{refund:?}");
    let decided = harness.peers.calls("decide_objection").remove(0);
    let answer = r#"answer: "You are right.""#;
    assert!(decided.body.contains(answer), "{decided:?}");
}
