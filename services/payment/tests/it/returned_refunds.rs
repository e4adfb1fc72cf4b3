//! Refunds that succeed, and that the rider's bank returns days later.

use hexcab_payment::{
    intents::domain::{AnswerState, FinalAnswer, Purpose, refund::EarlierRefunds},
    receipts::grpc::Receipts,
};
use hexcab_proto::payment::v1::{
    GetReceiptRequest, Receipt, ReceiptKind, receipt_service_server::ReceiptService as _,
};
use hexcab_types::Page;
use serde_json::json;
use tonic::Request;

use crate::{
    debt_refunds::paid_debt,
    receipts::issue_all,
    rig::{Ride, Rig, refund_terms, request_key},
};

async fn return_newest_refund(rig: &Rig) {
    let id: String = sqlx::query_scalar("SELECT id FROM refunds ORDER BY seq DESC LIMIT 1")
        .fetch_one(rig.sandbox.pg.pool())
        .await
        .unwrap();
    let failure = json!({"reason": "expired_or_canceled_card"});
    rig.sandbox
        .trigger(&format!("refunds/{id}/fail"), failure)
        .await;
}

async fn refund(rig: &Rig, ride: &Ride) {
    let terms = refund_terms(Some(500), true);
    let refunded = rig.intents.refund(&request_key(), ride.trip, &terms).await;
    refunded.unwrap();
    rig.run_due_steps().await;
}

/// Returns the receipt of a ride, followed by its credit and debit notes.
async fn documents(rig: &Rig, ride: &Ride) -> Vec<Receipt> {
    issue_all(rig).await;
    let service = Receipts::new(rig.db.clone());
    let get = |name: &str, trip: &str| {
        let request = GetReceiptRequest {
            name: name.to_owned(),
            trip: trip.to_owned(),
            ..GetReceiptRequest::default()
        };
        service.get_receipt(Request::new(request))
    };
    let receipt = get("", &ride.trip.name())
        .await
        .unwrap()
        .into_inner()
        .receipt
        .unwrap();
    let mut documents = vec![receipt.clone()];
    for note in &receipt.credit_notes {
        let note = get(&note.name, "").await.unwrap().into_inner();
        documents.extend(note.receipt);
    }
    documents
}

#[tokio::test]
async fn a_refund_that_the_bank_returns_is_reversed_and_can_be_repeated() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let before = rig.balances(&ride).await;
    refund(&rig, &ride).await;
    issue_all(&rig).await;
    assert_ne!(rig.balances(&ride).await, before);

    return_newest_refund(&rig).await;
    // As after a webhook. It can be repeated.
    let intent = rig.intent(&ride).await;
    let payment = &intent.state.hold().unwrap().id;
    for _ in 0..2 {
        let purpose = Some(Purpose::Trip(intent.id));
        let examined = rig.reconciler().examine(payment, purpose).await;
        examined.unwrap();
    }
    assert_eq!(rig.balances(&ride).await, before);
    let after = rig.intent_with_details(&ride).await;
    let taken = *after.intent.state.taken().unwrap();
    assert_eq!(taken.refunded.minor, 0);
    let code = "expired_or_canceled_card".to_owned();
    let refused = AnswerState::Final(FinalAnswer::Refused { code });
    assert_eq!(after.details.refunds[0].answer, refused);
    let mut published = rig.published_kinds(&ride).await;
    published.retain(|kind| kind != "ReceiptIssued");
    assert_eq!(
        published,
        ["HoldPlaced", "Captured", "Refunded", "RefundReturned"]
    );
    let documents = documents(&rig, &ride).await;
    let shown: Vec<_> = documents[1..]
        .iter()
        .map(|one| {
            let total = one.total.as_ref().unwrap().amount_minor;
            (one.kind(), total, one.receipt_number.as_str())
        })
        .collect();
    assert_eq!(
        shown,
        [
            (ReceiptKind::CreditNote, -500, documents[0].number.as_str()),
            (ReceiptKind::DebitNote, 500, documents[1].number.as_str()),
        ]
    );

    // Operators see it until they have refunded the trip again.
    assert_eq!(rig.reconcile().await.open, 1);
    let subject = format!("intent:{}", intent.id);
    let returned = ("REFUND_RETURNED".to_owned(), subject, 1);
    assert_eq!(rig.open_mismatches().await, [returned]);
    refund(&rig, &ride).await;
    assert_eq!(rig.reconcile().await.open, 0);
    let refunded = rig.intent(&ride).await.state.taken().unwrap().refunded;
    assert_eq!(refunded.minor, 500);
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_returned_refund_of_a_debt_is_reversed() {
    let rig = Rig::start().await;
    let payment = paid_debt(&rig).await;
    let before = rig.all_balances().await;
    let terms = refund_terms(Some(200), false);
    let started = rig
        .cards
        .refund_debt_payment(&request_key(), payment.id, &terms)
        .await;
    started.unwrap();
    rig.checkout().carry_out_refunds().await.unwrap();
    return_newest_refund(&rig).await;
    // No webhook arrives, so the comparison finds it.
    rig.reconcile().await;
    assert_eq!(rig.all_balances().await, before);
    let subject = format!("debt:{}", payment.id);
    let open = rig.open_mismatches().await;
    assert_eq!(open, [("REFUND_RETURNED".to_owned(), subject, 1)]);
    let listed = rig
        .cards
        .debt_payments(payment.payer.rider().unwrap(), Page::first(10))
        .await;
    let payment = listed.unwrap().0.remove(0);
    assert_eq!(
        payment.refundable(None, EarlierRefunds::Added),
        Ok(payment.amount)
    );
    rig.assert_settled().await;
}
