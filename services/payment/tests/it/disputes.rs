//! Chargebacks. The service reads each dispute from the processor and posts each of its changes
//! once.

use hexcab_payment::{
    database::{RequestError, StoreError},
    intents::{
        domain::{ProcessorId, refund::RefundRefusal},
        store::DisputeEffect,
    },
    processor::{Dispute, DisputeStatus, Processor as _},
    reconciler::finding::Kind,
    refusal::RequestRefusal,
};
use serde_json::json;

use crate::rig::{Ride, Rig, refund_terms};

/// Opens a dispute about the ride's payment and reads it from the processor.
async fn disputed(rig: &Rig, ride: &Ride) -> Dispute {
    let hold = rig.intent(ride).await.state.hold().unwrap().id.clone();
    let opened = rig
        .sandbox
        .trigger("disputes", json!({"payment_intent": hold.0}))
        .await;
    let id = opened["id"].as_str().unwrap();
    rig.sandbox.processor().dispute(id).await.unwrap()
}

/// Applies the dispute as if the processor reported it with this status.
async fn report(rig: &Rig, dispute: &Dispute, status: DisputeStatus) -> DisputeEffect {
    let reported = Dispute {
        status,
        ..dispute.clone()
    };
    rig.reports.dispute(&reported).await.unwrap()
}

async fn dispute_balances(rig: &Rig) -> (i64, i64, i64) {
    let balances = rig.all_balances().await;
    let posted = |account: &str| balances.get(account).map_or(0, |balance| balance.0);
    (
        posted("processor"),
        posted("processor:disputes"),
        posted("platform:losses"),
    )
}

#[tokio::test]
async fn the_platform_bears_the_loss_of_a_lost_dispute() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let dispute = disputed(&rig, &ride).await;
    assert_eq!(
        rig.reports.dispute(&dispute).await.unwrap(),
        DisputeEffect::Changed
    );
    assert_eq!(dispute_balances(&rig).await, (0, -2_000, 0));
    let effect = report(&rig, &dispute, DisputeStatus::Lost).await;
    assert_eq!(effect, DisputeEffect::Changed);
    assert_eq!(dispute_balances(&rig).await, (0, 0, -2_000));
    assert_eq!(
        rig.balances(&ride).await["driver"],
        (1_400, 0),
        "the driver keeps their pay"
    );
    assert_eq!(
        rig.published_kinds(&ride).await,
        [
            "HoldPlaced",
            "Captured",
            "ChargebackOpened",
            "ChargebackClosed"
        ]
    );
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_won_dispute_returns_the_money() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let dispute = disputed(&rig, &ride).await;
    rig.reports.dispute(&dispute).await.unwrap();
    report(&rig, &dispute, DisputeStatus::Won).await;
    assert_eq!(dispute_balances(&rig).await, (-2_000, 0, 0));
    rig.assert_settled().await;
}

#[tokio::test]
async fn repeated_and_reordered_updates_of_a_dispute_are_posted_once() {
    use DisputeStatus as S;
    let rig = Rig::start().await;
    for (updates, end) in [
        (vec![S::Inquiry], (-2_000, 0, 0)),
        (vec![S::Open, S::Open, S::Inquiry], (0, -2_000, 0)),
        (vec![S::Lost, S::Open, S::Lost], (0, 0, -2_000)),
        (vec![S::Open, S::Won, S::Won, S::Open], (-2_000, 0, 0)),
    ] {
        let before = dispute_balances(&rig).await;
        let ride = rig.completed_ride(2_000).await;
        let dispute = disputed(&rig, &ride).await;
        for status in &updates {
            report(&rig, &dispute, *status).await;
        }
        let after = dispute_balances(&rig).await;
        let moved = (after.0 - before.0, after.1 - before.1, after.2 - before.2);
        assert_eq!(moved, end, "{updates:?}");
    }
    rig.assert_settled().await;
}

#[tokio::test]
async fn concurrent_updates_of_a_dispute_are_posted_once() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let dispute = disputed(&rig, &ride).await;
    let updates = (0..8).map(|_| async {
        loop {
            match rig.reports.dispute(&dispute).await {
                Err(StoreError::Pg(_) | StoreError::LeaseLost) => {}
                answer => break answer.unwrap(),
            }
        }
    });
    let updates = futures::future::join_all(updates).await;
    let changed = updates
        .iter()
        .filter(|one| **one == DisputeEffect::Changed)
        .count();
    assert_eq!(changed, 1);
    assert_eq!(dispute_balances(&rig).await, (0, -2_000, 0));
}

#[tokio::test]
async fn the_money_follows_each_changed_decision_of_the_bank() {
    use DisputeStatus::{Lost, Won};
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let dispute = disputed(&rig, &ride).await;
    for (status, expected) in [
        (Lost, (0, 0, -2_000)),
        (Won, (-2_000, 0, 0)),
        (Won, (-2_000, 0, 0)),
        (Lost, (0, 0, -2_000)),
        (Won, (-2_000, 0, 0)),
    ] {
        report(&rig, &dispute, status).await;
        assert_eq!(dispute_balances(&rig).await, expected, "{status:?}");
    }
    let known = rig.intent_with_details(&ride).await.details.disputes;
    assert_eq!(known[0].reversals, 3);
    rig.assert_settled().await;
}

#[tokio::test]
async fn operators_know_until_when_they_can_answer_a_dispute() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let dispute = disputed(&rig, &ride).await;
    let deadline = dispute.respond_by;
    assert!(deadline > Some(dispute.created_at));
    assert_eq!(rig.reconcile().await.open, 1);
    let open = rig.reconciler().mismatches().open(None).await.unwrap();
    assert_eq!(open[0].kind, Kind::ChargebackUnanswered);
    let until = deadline.unwrap().format("answer until %Y-%m-%d %H:%M UTC");
    assert!(open[0].ours.contains(&until.to_string()), "{open:?}");
    let known = async || {
        let details = rig.intent_with_details(&ride).await.details;
        details.disputes[0].respond_by
    };
    assert_eq!(known().await, deadline);

    // The operator has sent the evidence, and the bank has not decided yet.
    let answered = Dispute {
        respond_by: None,
        ..dispute
    };
    rig.reports.dispute(&answered).await.unwrap();
    assert_eq!(known().await, None);
    let open = rig.reconciler().mismatches().open(None).await.unwrap();
    assert_eq!(open.len(), 1);
    assert_eq!(dispute_balances(&rig).await, (0, -2_000, 0));
}

#[tokio::test]
async fn a_dispute_about_an_unknown_payment_is_ignored() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let dispute = disputed(&rig, &ride).await;
    for payment in [Some(ProcessorId("pi_other".into())), None] {
        let other = Dispute {
            payment,
            ..dispute.clone()
        };
        let effect = rig.reports.dispute(&other).await.unwrap();
        assert_eq!(effect, DisputeEffect::NotOurs, "{other:?}");
    }
    assert_eq!(dispute_balances(&rig).await, (-2_000, 0, 0));
}

#[tokio::test]
async fn a_disputed_payment_cannot_be_refunded() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let dispute = disputed(&rig, &ride).await;
    rig.reports.dispute(&dispute).await.unwrap();
    let refund = async || match rig.try_refund(&ride, &refund_terms(None, false)).await {
        Err(RequestError::Refused(RequestRefusal::Refund(refusal))) => refusal,
        other => panic!("{other:?}"),
    };
    assert_eq!(refund().await, RefundRefusal::Disputed);
    report(&rig, &dispute, DisputeStatus::Lost).await;
    assert_eq!(refund().await, RefundRefusal::NothingTaken);
}
