//! Operators resolve mismatches, with a reason. A resolved mismatch is reported again only when it
//! changes.

use hexcab_payment::{
    intents::domain::ProcessorId,
    reconciler::{
        Mismatch,
        adopt::AdoptError,
        finding::Kind,
        mismatches::{ResolveError, ResolveRequest},
    },
};
use uuid::Uuid;

use super::without_triggers;
use crate::{debt_refunds::paid_debt, rig::Rig};

async fn found(rig: &Rig) -> Mismatch {
    rig.captured().await;
    without_triggers(
        &rig.sandbox.pg,
        "UPDATE payment_intents SET amount_received = 1999",
    )
    .await;
    rig.reconcile().await;
    let mut open = rig.reconciler().mismatches().open(None).await.unwrap();
    open.remove(0)
}

fn resolve(mismatch: &Mismatch) -> ResolveRequest {
    ResolveRequest {
        id: mismatch.id,
        request: Uuid::now_v7(),
        operator: Uuid::now_v7().into(),
        reason: "a cent was given back by hand".into(),
    }
}

#[tokio::test]
async fn a_mismatch_is_resolved_once_with_an_operator_and_a_reason() {
    let rig = Rig::start().await;
    let mismatch = found(&rig).await;
    let mismatches = rig.reconciler().mismatches().clone();
    let request = resolve(&mismatch);
    let resolved = mismatches.resolve(&request).await.unwrap();
    let resolution = resolved.resolution.clone().unwrap();
    assert_eq!(
        (resolution.operator, resolution.reason.as_str()),
        (Some(request.operator), request.reason.as_str())
    );
    assert_eq!(
        mismatches.resolve(&request).await.unwrap(),
        resolved,
        "the same request gets the same answer"
    );
    let other = ResolveRequest {
        reason: "another reason".into(),
        ..request.clone()
    };
    assert!(matches!(
        mismatches.resolve(&other).await,
        Err(ResolveError::RequestIdReused)
    ));
    let second = resolve(&mismatch);
    assert!(matches!(
        mismatches.resolve(&second).await,
        Err(ResolveError::Resolved)
    ));
    let none = ResolveRequest {
        id: Uuid::now_v7(),
        ..resolve(&mismatch)
    };
    assert!(matches!(
        mismatches.resolve(&none).await,
        Err(ResolveError::NotFound)
    ));
    assert!(!mismatches.close(mismatch.id).await.unwrap());
    assert_eq!(
        rig.mismatch_events().await,
        ["MismatchFound", "MismatchResolved"]
    );
}

#[tokio::test]
async fn a_resolved_mismatch_is_reported_again_only_when_it_changes() {
    let rig = Rig::start().await;
    let mismatch = found(&rig).await;
    let mismatches = rig.reconciler().mismatches().clone();
    mismatches.resolve(&resolve(&mismatch)).await.unwrap();
    let run = rig.reconcile().await;
    assert_eq!((run.tally.found, run.open), (0, 0));
    without_triggers(
        &rig.sandbox.pg,
        "UPDATE payment_intents SET amount_received = 1998",
    )
    .await;
    let run = rig.reconcile().await;
    assert_eq!(
        (run.tally.found, run.open),
        (1, 1),
        "the changed amount is a new mismatch"
    );
    // The mismatch disappears and comes back. The operator's decision does not apply to the new
    // one.
    without_triggers(
        &rig.sandbox.pg,
        "UPDATE payment_intents SET amount_received = 2000",
    )
    .await;
    assert_eq!(rig.reconcile().await.open, 0);
    without_triggers(
        &rig.sandbox.pg,
        "UPDATE payment_intents SET amount_received = 1998",
    )
    .await;
    assert_eq!(rig.reconcile().await.open, 1);
}

#[tokio::test]
async fn a_resolved_stuck_step_is_not_reported_again_after_further_attempts() {
    let rig = Rig::start().await;
    let ride = rig.captured().await;
    rig.refund(&ride, 500).await;
    rig.run_due_steps().await;
    rig.without_triggers(
        "UPDATE work SET finished_at = NULL, begun_at = now() - interval '1 hour', due_at = 'infinity' WHERE step = 'refund'",
    )
    .await;
    assert_eq!(rig.reconcile().await.open, 1);
    let mismatches = rig.reconciler().mismatches().clone();
    let mismatch = mismatches.open(None).await.unwrap().remove(0);
    mismatches.resolve(&resolve(&mismatch)).await.unwrap();
    rig.without_triggers("UPDATE work SET attempts = attempts + 1 WHERE step = 'refund'")
        .await;
    assert_eq!(rig.reconcile().await.open, 0);
}

async fn refused(rig: &Rig, sql: &'static str) -> String {
    let failure = sqlx::query(sql).execute(rig.pg.pool()).await.unwrap_err();
    let error = failure.as_database_error().expect("Postgres refuses");
    error.constraint().unwrap_or(error.message()).to_owned()
}

#[tokio::test]
async fn the_database_refuses_changes_to_resolved_mismatches() {
    let rig = Rig::start().await;
    let mismatch = found(&rig).await;
    let second = "INSERT INTO mismatches (id, kind, subject, ours, theirs) SELECT gen_random_uuid(), kind, subject, ours, theirs FROM mismatches";
    assert_eq!(refused(&rig, second).await, "one_open_mismatch");
    let silent = "UPDATE mismatches SET state = 'RESOLVED', resolved_at = now()";
    assert_eq!(
        refused(&rig, silent).await,
        "mismatch_resolved_says_when_and_why"
    );
    let alone = "UPDATE mismatches SET state = 'RESOLVED', resolved_at = now(), reason = 'x', operator = gen_random_uuid()";
    assert_eq!(refused(&rig, alone).await, "mismatch_operator_asked");
    assert_eq!(
        refused(&rig, "UPDATE mismatches SET subject = 'payment:x'").await,
        "mismatch_resolved_once"
    );
    assert_eq!(
        refused(&rig, "DELETE FROM mismatches").await,
        "mismatches_kept"
    );
    rig.reconciler()
        .mismatches()
        .resolve(&resolve(&mismatch))
        .await
        .unwrap();
    assert_eq!(
        refused(&rig, "UPDATE mismatches SET reason = 'another'").await,
        "mismatch_resolved_once"
    );
    let again = "UPDATE mismatches SET state = 'OPEN', resolved_at = NULL, reason = NULL, operator = NULL, resolved_request = NULL";
    assert_eq!(refused(&rig, again).await, "mismatch_resolved_once");
    let denied = sqlx::query("DELETE FROM mismatches")
        .execute(rig.service.pool())
        .await;
    assert!(
        denied
            .unwrap_err()
            .to_string()
            .contains("permission denied"),
        "the service has no permission to delete mismatches"
    );
}

/// Refunds 5.00 as Stripe's dashboard does: without our metadata.
async fn refund_in_dashboard(rig: &Rig, payment: &ProcessorId) {
    let refund = [("payment_intent", payment.0.as_str()), ("amount", "500")];
    let response = reqwest::Client::new()
        .post(format!("{}/v1/refunds", rig.sandbox.url()))
        .form(&refund)
        .send()
        .await
        .unwrap();
    assert_eq!(response.status(), 200);
}

#[tokio::test]
async fn a_refund_made_in_the_dashboard_is_taken_over_with_an_operator_and_a_reason() {
    let rig = Rig::start().await;
    let ride = rig.captured().await;
    let before = rig.balances(&ride).await;
    refund_in_dashboard(&rig, &rig.payment_of(&ride).await).await;
    assert_eq!(rig.reconcile().await.open, 1);
    let reconciler = rig.reconciler();
    let mismatch = reconciler.mismatches().open(None).await.unwrap().remove(0);
    assert_eq!(mismatch.kind, Kind::MissingHere);

    let request = resolve(&mismatch);
    let adopted = reconciler.adopt(&request, true).await.unwrap();
    assert_eq!(adopted, reconciler.adopt(&request, true).await.unwrap());
    let resolution = adopted.resolution.unwrap();
    assert_eq!(resolution.operator, Some(request.operator));
    let after = rig.balances(&ride).await;
    assert_eq!(after["driver"].0, before["driver"].0 - 350);
    assert_eq!(after["processor"].0, before["processor"].0 + 500);
    let refunds = rig.intent_with_details(&ride).await.details.refunds;
    let known: Vec<_> = refunds
        .iter()
        .map(|refund| (refund.amount.minor, &*refund.reason, refund.operator))
        .collect();
    assert_eq!(known, [(500, &*request.reason, request.operator)]);
    let published = rig.published_kinds(&ride).await;
    assert!(published.iter().any(|kind| kind == "Refunded"));
    assert_eq!(rig.reconcile().await.open, 0);
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_foreign_refund_of_a_debt_is_taken_over_and_other_differences_are_not() {
    let rig = Rig::start().await;
    let payment = paid_debt(&rig).await;
    refund_in_dashboard(&rig, &payment.processor_id).await;
    rig.reconcile().await;
    let reconciler = rig.reconciler();
    let mismatch = reconciler.mismatches().open(None).await.unwrap().remove(0);
    reconciler.adopt(&resolve(&mismatch), false).await.unwrap();
    assert_eq!(rig.reconcile().await.open, 0);
    rig.assert_settled().await;

    let rig = Rig::start().await;
    let other = found(&rig).await;
    let refused = rig.reconciler().adopt(&resolve(&other), false).await;
    assert!(matches!(refused, Err(AdoptError::NotARefund)));
}
