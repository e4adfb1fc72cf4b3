//! Refunds and chargebacks of the payments with which riders paid debts.

use hexcab_payment::{
    cards::domain::debt_payment::DebtPayment,
    database::RequestError,
    intents::domain::{
        AnswerState, FinalAnswer, Purpose,
        dispute::DisputeState,
        refund::{RefundRefusal, RefundTerms},
    },
    processor::{Processor as _, RefundRequest},
    refusal::RequestRefusal,
};
use hexcab_types::{Currency, Money, Page, RequestKey, RiderId};
use serde_json::json;
use uuid::Uuid;

use crate::{
    cards::VISA,
    debts,
    rig::{Rig, refund_terms, request_key, submit},
};

/// A rider who owed 5.00 and has paid it.
pub async fn paid_debt(rig: &Rig) -> DebtPayment {
    let rider = debts::rider_with_debt(rig).await;
    let page = debts::pay(rig, rider, Currency::Usd).await.unwrap();
    submit(&page.url, &[("card", VISA)]).await;
    assert_eq!(rig.checkout().debts(rider).await.unwrap(), []);
    payment_of(rig, rider).await
}

async fn payment_of(rig: &Rig, rider: RiderId) -> DebtPayment {
    let listed = rig.cards.debt_payments(rider, Page::first(10)).await;
    let (mut payments, next) = listed.unwrap();
    assert_eq!((payments.len(), next), (1, None));
    payments.remove(0)
}

async fn refund(
    rig: &Rig,
    payment: &DebtPayment,
    key: &RequestKey,
    terms: &RefundTerms,
) -> Result<AnswerState, RequestError> {
    let refund = rig.cards.refund_debt_payment(key, payment.id, terms).await;
    refund.map(|refund| refund.answer)
}

fn refused(answer: Result<AnswerState, RequestError>) -> RefundRefusal {
    match answer {
        Err(RequestError::Refused(RequestRefusal::Refund(refusal))) => refusal,
        other => panic!("{other:?}"),
    }
}

/// The posted balances of the accounts that a refund or a chargeback changes.
async fn posted(rig: &Rig, payment: &DebtPayment) -> [i64; 5] {
    let balances = rig.all_balances().await;
    let rider = payment.payer.rider().unwrap().name();
    [
        "processor",
        rider.as_str(),
        "platform:revenue",
        "processor:disputes",
        "platform:losses",
    ]
    .map(|account| balances.get(account).map_or(0, |balance| balance.0))
}

#[tokio::test]
async fn a_paid_debt_is_refunded_and_charged_back_at_the_expense_of_the_platform() {
    let rig = Rig::start().await;
    let payment = paid_debt(&rig).await;
    let [processor, rider, revenue, ..] = posted(&rig, &payment).await;
    assert_eq!((processor, rider), (-2_500, 0));
    let key = request_key();
    let terms = refund_terms(Some(200), false);
    for _ in 0..2 {
        let started = refund(&rig, &payment, &key, &terms).await.unwrap();
        assert_eq!(started, AnswerState::Awaited);
        rig.checkout().carry_out_refunds().await.unwrap();
    }
    let too_much = refund(
        &rig,
        &payment,
        &request_key(),
        &refund_terms(Some(301), false),
    )
    .await;
    assert_eq!(refused(too_much), RefundRefusal::MoreThanTaken);
    let expected = [processor + 200, 0, revenue - 200, 0, 0];
    assert_eq!(posted(&rig, &payment).await, expected);

    // No webhook arrives for the dispute, so the reconciler finds it.
    let about = json!({"payment_intent": payment.processor_id.0, "amount": 300});
    let dispute = rig.sandbox.trigger("disputes", about).await;
    assert_eq!(rig.reconcile().await.open, 1);
    assert_eq!(rig.open_mismatches().await[0].0, "CHARGEBACK_UNANSWERED");
    let expected = [processor + 500, 0, revenue - 200, -300, 0];
    assert_eq!(posted(&rig, &payment).await, expected);
    let disputed = refund(&rig, &payment, &request_key(), &refund_terms(None, false)).await;
    assert_eq!(refused(disputed), RefundRefusal::Disputed);
    let close = format!("disputes/{}/close", dispute["id"].as_str().unwrap());
    rig.sandbox.trigger(&close, json!({"status": "lost"})).await;
    assert_eq!(rig.reconcile().await.open, 0);
    let expected = [processor + 500, 0, revenue - 200, 0, -300];
    assert_eq!(posted(&rig, &payment).await, expected);

    let payment = payment_of(&rig, payment.payer.rider().unwrap()).await;
    assert_eq!(payment.disputes[0].state, DisputeState::Lost);
    assert!(matches!(
        payment.refunds[0].answer,
        AnswerState::Final(FinalAnswer::Done { .. })
    ));
    let nothing_left = refund(&rig, &payment, &request_key(), &refund_terms(None, false)).await;
    assert_eq!(refused(nothing_left), RefundRefusal::MoreThanTaken);
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_refund_of_a_debt_is_made_once_and_one_that_we_do_not_know_is_a_mismatch() {
    let rig = Rig::start().await;
    let payment = paid_debt(&rig).await;
    let terms = refund_terms(Some(200), false);
    let started = rig
        .cards
        .refund_debt_payment(&request_key(), payment.id, &terms)
        .await
        .unwrap();
    let processor = rig.sandbox.processor();
    let purpose = Purpose::Debt(payment.id);
    let request = |minor| RefundRequest {
        payment: payment.processor_id.clone(),
        purpose,
        amount: Money::new(minor, Currency::Usd),
    };
    // The processor has carried out the refund, and its answer was lost.
    let made = processor.refund(&started.key(purpose), &request(200)).await;
    rig.checkout().carry_out_refunds().await.unwrap();
    let refunds = processor.refunds_of(&payment.processor_id).await.unwrap();
    assert_eq!(refunds, [made.unwrap()]);
    assert_eq!(rig.reconcile().await.open, 0);

    processor.refund("another", &request(100)).await.unwrap();
    assert_eq!(rig.reconcile().await.open, 1);
    assert_eq!(rig.open_mismatches().await[0].0, "MISSING_HERE");
    let unknown = Uuid::now_v7().into();
    let missing = rig
        .cards
        .refund_debt_payment(&request_key(), unknown, &terms)
        .await;
    assert!(matches!(missing, Err(RequestError::NoDebtPayment)));
}
