//! Tips: a separate charge after the ride. The driver gets all of it.

use std::time::Duration;

use hexcab_chassis::status;
use hexcab_payment::{
    database::RequestError,
    intents::domain::{
        AdditionalCharge, AnswerState, FinalAnswer, State, StepKind, tip::TipRefusal,
    },
    refusal::RequestRefusal,
};
use hexcab_types::{Currency, Money, RequestKey};
use serde_json::json;
use tonic::{Code, Status};

use crate::{
    cards::VISA,
    confirmations::MUST_CONFIRM,
    rig::{Ride, Rig, request_key, submit},
};

const TIP: Money = Money::new(200, Currency::Usd);

fn refused(answer: Result<AdditionalCharge, RequestError>) -> TipRefusal {
    match answer {
        Err(RequestError::Refused(RequestRefusal::Tip(refusal))) => refusal,
        other => panic!("{other:?}"),
    }
}

async fn tip_with_key(
    rig: &Rig,
    ride: &Ride,
    key: &RequestKey,
) -> Result<AdditionalCharge, RequestError> {
    rig.intents.tip(key, ride.trip, ride.rider, TIP).await
}

#[tokio::test]
async fn a_tip_is_a_separate_charge_for_the_driver() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let tip = rig.try_tip(&ride, TIP).await.unwrap();
    let reserved = rig.balances(&ride).await;
    assert_eq!(reserved["rider"], (0, 200));
    assert_eq!(reserved["driver"], (1_400, 0));
    rig.run_due_steps().await;
    let paid = |minor| ("succeeded".to_owned(), minor);
    assert_eq!(rig.sandbox.payments(&ride).await, [paid(2_000), paid(200)]);
    let balances = rig.balances(&ride).await;
    assert_eq!(balances["processor"], (-2_200, 0));
    assert_eq!(balances["driver"], (1_600, 0));
    rig.assert_published(&ride, &["HoldPlaced", "Captured", "TipCharged"])
        .await;
    let stored = &rig
        .intent_with_details(&ride)
        .await
        .details
        .additional_charges[0];
    assert_eq!(stored.id, tip.id);
    assert!(matches!(
        stored.answer,
        AnswerState::Final(FinalAnswer::Done { .. })
    ));
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_cash_ride_can_be_tipped_only_with_a_card() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    for event in [ride.requested(), ride.completed(2_000)] {
        rig.deliver(&Ride::in_cash(&event)).await;
    }
    let key = request_key();
    let without_card = tip_with_key(&rig, &ride, &key).await;
    assert_eq!(refused(without_card), TipRefusal::NoCard);
    assert_eq!(rig.balances(&ride).await["driver"], (-600, 0));
    rig.add_card(ride.rider, VISA).await;
    tip_with_key(&rig, &ride, &key).await.unwrap();
    rig.run_due_steps().await;
    assert_eq!(rig.balances(&ride).await["driver"], (-400, 0));
    assert_eq!(rig.intent(&ride).await.state, State::PaidInCar);
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_rider_who_has_removed_their_only_card_cannot_tip() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let card = rig.add_card(ride.rider, VISA).await.remove(0);
    rig.deliver(&ride.requested()).await;
    rig.deliver_and_run(&ride.completed(2_000)).await;
    rig.cards
        .remove_card(&request_key(), ride.rider, card.id)
        .await
        .unwrap();
    let tip = rig.try_tip(&ride, TIP).await;
    assert_eq!(refused(tip), TipRefusal::NoCard);
}

#[tokio::test]
async fn an_early_tip_can_be_retried_with_the_same_key() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let key = request_key();
    let tip = async || tip_with_key(&rig, &ride, &key).await;
    let assert_retryable = async |code: Code, reason: &str| {
        let error = Status::from(tip().await.unwrap_err());
        assert_eq!(error.code(), code);
        assert_eq!(status::reason(&error).as_deref(), Some(reason));
        assert_eq!(status::retry_after(&error), Some(Duration::from_secs(1)));
    };
    assert_retryable(Code::NotFound, "INTENT_NOT_FOUND").await;
    for event in [ride.requested(), ride.completed(2_000)] {
        rig.deliver(&event).await;
        assert_retryable(Code::FailedPrecondition, "NOT_DRIVEN").await;
        rig.run_due_steps().await;
    }
    tip().await.unwrap();
    rig.run_due_steps().await;
    assert_eq!(rig.balances(&ride).await["driver"], (1_600, 0));
}

#[tokio::test]
async fn repeated_and_concurrent_requests_charge_one_tip() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let key = request_key();
    let first = tip_with_key(&rig, &ride, &key).await.unwrap();
    rig.run_due_steps().await;
    let again = tip_with_key(&rig, &ride, &key).await.unwrap();
    assert_eq!(again, first);

    let other = rig.completed_ride(2_000).await;
    let requests = (0..8).map(|_| async {
        let key = request_key();
        loop {
            match tip_with_key(&rig, &other, &key).await {
                Err(RequestError::Store(_)) => {}
                answer => break answer,
            }
        }
    });
    let answers = futures::future::join_all(requests).await;
    let (accepted, refused_requests): (Vec<_>, Vec<_>) =
        answers.into_iter().partition(Result::is_ok);
    assert_eq!(accepted.len(), 1);
    for answer in refused_requests {
        assert_eq!(refused(answer), TipRefusal::AlreadyTipped);
    }
    rig.run_due_steps().await;
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_declined_tip_causes_no_debt_and_can_be_repeated() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let before = rig.balances(&ride).await;
    rig.sandbox
        .add_fault(json!({"kind": "decline", "on": "charge", "count": 1}))
        .await;
    let refused_key = request_key();
    let refused_tip = tip_with_key(&rig, &ride, &refused_key).await.unwrap();
    rig.run_due_steps().await;
    assert_eq!(rig.balances(&ride).await, before);
    let again = tip_with_key(&rig, &ride, &refused_key).await.unwrap();
    assert_eq!(
        again, refused_tip,
        "the same request always gets the same answer"
    );
    rig.run_due_steps().await;
    assert_eq!(rig.balances(&ride).await, before);
    rig.try_tip(&ride, TIP).await.unwrap();
    rig.run_due_steps().await;
    assert_eq!(rig.balances(&ride).await["driver"], (1_600, 0));
    assert_eq!(
        rig.published_kinds(&ride).await,
        ["HoldPlaced", "Captured", "TipDeclined", "TipCharged"]
    );
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_tip_with_a_lost_answer_is_charged_once() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    rig.lose_answer(StepKind::Charge);
    rig.try_tip(&ride, TIP).await.unwrap();
    rig.run_due_steps().await;
    let answer = async || {
        rig.intent_with_details(&ride)
            .await
            .details
            .additional_charges[0]
            .answer
            .clone()
    };
    assert_eq!(answer().await, AnswerState::Unknown);
    rig.run_retries().await;
    assert!(matches!(
        answer().await,
        AnswerState::Final(FinalAnswer::Done { .. })
    ));
    assert_eq!(rig.sandbox.payments(&ride).await.len(), 2);
    rig.assert_settled().await;
}

#[tokio::test]
async fn invalid_tips_are_refused() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let open = rig.requested_ride().await;
    rig.run_due_steps().await;
    let tip = async |ride: &Ride, rider, minor| {
        let amount = Money::new(minor, Currency::Usd);
        refused(
            rig.intents
                .tip(&request_key(), ride.trip, rider, amount)
                .await,
        )
    };
    assert_eq!(tip(&ride, open.rider, 200).await, TipRefusal::NotYourTrip);
    assert_eq!(tip(&ride, ride.rider, 4_001).await, TipRefusal::TooLarge);
    rig.deliver(&open.cancelled(0)).await;
    assert_eq!(tip(&open, open.rider, 200).await, TipRefusal::NotDriven);
    // Pretend that one trip ended 30 days ago.
    rig.execute("ALTER TABLE intents DISABLE TRIGGER USER")
        .await;
    sqlx::query(
        "UPDATE intents SET ended_at = ended_at - interval '30 days 1 second' WHERE trip = $1",
    )
    .bind(ride.trip.uuid())
    .execute(rig.pg.pool())
    .await
    .unwrap();
    let too_late = rig.try_tip(&ride, TIP).await;
    assert_eq!(refused(too_late), TipRefusal::TooLate);
}

/// A tip that the rider has to confirm, for a ride that was paid in cash. Returns the page for it.
async fn unconfirmed(rig: &Rig) -> (Ride, String) {
    let ride = Ride::new();
    rig.add_card(ride.rider, MUST_CONFIRM).await;
    for event in [ride.requested(), ride.completed(2_000)] {
        rig.deliver(&Ride::in_cash(&event)).await;
    }
    let key = request_key();
    let tip = tip_with_key(rig, &ride, &key).await;
    tip.unwrap();
    rig.run_due_steps().await;
    let details = rig.intent_with_details(&ride).await.details;
    assert_eq!(details.additional_charges[0].answer, AnswerState::Unknown);
    (ride, details.confirmation.unwrap().url)
}

#[tokio::test]
async fn a_rider_confirms_a_tip_for_their_bank() {
    let rig = Rig::start().await;
    for (answer, driver, kind) in [("yes", -400, "TipCharged"), ("no", -600, "TipDeclined")] {
        let (ride, page) = unconfirmed(&rig).await;
        submit(&page, &[("answer", answer)]).await;
        rig.run_retries().await;
        let details = rig.intent_with_details(&ride).await.details;
        assert_eq!(details.confirmation, None);
        assert_eq!(rig.balances(&ride).await["driver"], (driver, 0), "{answer}");
        assert_eq!(rig.published_kinds(&ride).await, ["CashCollected", kind]);
    }
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_tip_that_is_not_confirmed_in_time_is_refused_and_can_be_repeated() {
    let rig = Rig::start().await;
    let (ride, page) = unconfirmed(&rig).await;
    let is_over = "UPDATE charge_confirmations SET expires_at = now() - interval '1 s'";
    sqlx::query(is_over).execute(rig.pg.pool()).await.unwrap();
    rig.run_retries().await;
    let details = rig.intent_with_details(&ride).await.details;
    let code = "not_confirmed".to_owned();
    let refused = AnswerState::Final(FinalAnswer::Refused { code });
    assert_eq!(details.additional_charges[0].answer, refused);
    assert_eq!(submit(&page, &[("answer", "yes")]).await.status, 410);
    let key = request_key();
    let again = tip_with_key(&rig, &ride, &key).await;
    again.unwrap();
}
