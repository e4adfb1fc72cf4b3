//! A price that the rider's card did not pay is a debt, which the rider pays on a page of the
//! processor.

use hexcab_payment::{
    cards::{checkout::CheckoutError, store::checkout::StartedSession},
    database::{RequestError, StoreError},
    intents::domain::{State, StepKind},
    processor::Failure,
};
use hexcab_pg::PgError;
use hexcab_proto::payment::v1::{RestDeclined, payment_event::Event};
use hexcab_testkit::eventually;
use hexcab_types::{Currency, Money, RiderId};
use serde_json::json;

use crate::{
    cards::VISA,
    confirmations::MUST_CONFIRM,
    rig::{RETURN_URL, Ride, Rig, request_key, submit, usd},
};

const USD: Currency = Currency::Usd;

/// Completes a ride that costs more than the hold. The bank refuses the rest, because the rider is
/// not there to confirm it.
async fn ride_with_debt(rig: &Rig, rider: RiderId, debt: i64) {
    let ride = Ride {
        rider,
        ..Ride::new()
    };
    rig.deliver(&ride.requested()).await;
    rig.run_due_steps().await;
    let confirmation = rig.intent_with_details(&ride).await.details.confirmation;
    submit(&confirmation.unwrap().url, &[("answer", "yes")]).await;
    rig.run_until(&ride, |state| matches!(state, State::Held(_)))
        .await;
    rig.deliver(&ride.completed_with(2_000 + debt, 1_400)).await;
    rig.run_due_steps().await;
}

pub async fn rider_with_debt(rig: &Rig) -> RiderId {
    let rider = Ride::new().rider;
    rig.add_card(rider, MUST_CONFIRM).await;
    ride_with_debt(rig, rider, 500).await;
    rider
}

pub async fn pay(rig: &Rig, rider: RiderId, of: Currency) -> Result<StartedSession, CheckoutError> {
    let checkout = rig.checkout();
    checkout
        .pay_debt(&request_key(), rider, of, RETURN_URL)
        .await
}

/// Repeats the request after errors that allow it. Concurrent requests conflict in both databases,
/// and a transaction has only a few attempts.
async fn pay_with_retries(rig: &Rig, rider: RiderId) -> StartedSession {
    let checkout = rig.checkout();
    let key = request_key();
    eventually(|| async {
        match checkout.pay_debt(&key, rider, USD, RETURN_URL).await {
            Err(
                CheckoutError::Processor(Failure::Unanswered(_))
                | CheckoutError::Request(RequestError::Store(StoreError::Pg(PgError::Contended {
                    ..
                }))),
            ) => None,
            answer => Some(answer.unwrap()),
        }
    })
    .await
}

#[tokio::test]
async fn a_rider_sees_and_pays_a_debt_once() {
    let rig = Rig::start().await;
    let rider = rider_with_debt(&rig).await;
    let checkout = rig.checkout();
    let debt = Money::new(500, USD);
    assert_eq!(checkout.debts(rider).await.unwrap(), [debt]);
    let pages = futures::future::join_all((0..3).map(|_| pay_with_retries(&rig, rider))).await;
    assert_eq!(pages[0].price, Some(debt));
    assert!(pages.iter().all(|page| *page == pages[0]), "{pages:?}");

    let shown = submit(&pages[0].url, &[("card", VISA)]).await;
    assert_eq!(shown.location.as_deref(), Some(RETURN_URL));
    let again = pay(&rig, rider, USD).await;
    assert!(matches!(again, Err(CheckoutError::NoDebt)), "{again:?}");
    assert_eq!(checkout.debts(rider).await.unwrap(), []);
    let balances = rig.all_balances().await;
    assert_eq!(balances["processor"], (-2_500, 0));
    assert_eq!(balances[&rider.name()], (0, 0));
    rig.assert_settled().await;
    rig.reconcile().await;
    assert_eq!(rig.open_mismatches().await, []);
}

/// No webhook arrives in these tests.
#[tokio::test]
async fn a_debt_is_paid_however_many_other_pages_the_rider_has_opened_since() {
    let rig = Rig::start().await;
    let rider = rider_with_debt(&rig).await;
    let page = pay(&rig, rider, USD).await.unwrap();
    let checkout = rig.checkout();
    for _ in 0..4 {
        let card = checkout.add_card(&request_key(), rider, RETURN_URL).await;
        card.unwrap();
    }
    submit(&page.url, &[("card", VISA)]).await;
    assert_eq!(checkout.debts(rider).await.unwrap(), []);
}

#[tokio::test]
async fn a_new_debt_replaces_the_page_for_the_old_one() {
    let rig = Rig::start().await;
    let rider = rider_with_debt(&rig).await;
    let old = pay(&rig, rider, USD).await.unwrap();
    ride_with_debt(&rig, rider, 300).await;
    let new = pay(&rig, rider, USD).await.unwrap();
    assert_eq!(new.price, Some(Money::new(800, USD)));
    assert_eq!(submit(&old.url, &[("card", VISA)]).await.status, 410);
    assert_eq!(submit(&new.url, &[("card", VISA)]).await.status, 303);
    assert_eq!(rig.checkout().debts(rider).await.unwrap(), []);
}

/// Otherwise the rider could pay the same amount on a page, too.
#[tokio::test]
async fn an_amount_that_is_still_being_charged_is_no_debt() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.deliver(&ride.requested()).await;
    rig.run_due_steps().await;
    rig.lose_answer(StepKind::Charge);
    rig.deliver(&ride.completed_with(2_500, 1_900)).await;
    rig.run_due_steps().await;
    assert_eq!(rig.unfinished_steps().await, 1, "the charge has no answer");
    let checkout = rig.checkout();
    assert_eq!(checkout.debts(ride.rider).await.unwrap(), []);
    assert_eq!(checkout.debts_before_trip(ride.rider).await.unwrap(), []);
    let page = pay(&rig, ride.rider, USD).await;
    assert!(matches!(page, Err(CheckoutError::NoDebt)), "{page:?}");

    rig.skip_retry_delays().await;
    rig.run_due_steps().await;
    assert_eq!(checkout.debts(ride.rider).await.unwrap(), []);
    assert_eq!(rig.all_balances().await["processor"], (-2_500, 0));
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_debt_below_the_minimum_charge_cannot_be_paid() {
    let rig = Rig::start().await;
    let rider = Ride::new().rider;
    rig.add_card(rider, MUST_CONFIRM).await;
    ride_with_debt(&rig, rider, 20).await;
    let small = pay(&rig, rider, USD).await;
    assert!(
        matches!(small, Err(CheckoutError::DebtTooSmall(_))),
        "{small:?}"
    );
    let other = pay(&rig, rider, Currency::Eur).await;
    assert!(matches!(other, Err(CheckoutError::NoDebt)), "{other:?}");
}

/// The bank does not increase the hold, and wants the rider to confirm the separate charge. The
/// rider does so on the page on which they pay the debt.
#[tokio::test]
async fn a_waiting_fee_that_needs_a_confirmation_is_paid_on_a_page() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.add_card(ride.rider, MUST_CONFIRM).await;
    rig.deliver(&ride.requested()).await;
    rig.run_due_steps().await;
    let confirmation = rig.intent_with_details(&ride).await.details.confirmation;
    submit(&confirmation.unwrap().url, &[("answer", "yes")]).await;
    rig.run_until(&ride, |state| matches!(state, State::Held(_)))
        .await;
    let not_increased =
        json!({"kind": "decline", "on": "raise", "code": "authentication_required"});
    rig.sandbox.add_fault(not_increased).await;
    rig.deliver(&ride.started(300)).await;
    rig.deliver(&ride.completed_with(2_300, 1_640)).await;
    rig.run_due_steps().await;
    let published = rig.published_events(&ride).await;
    let Some((_, last)) = published.last() else {
        panic!("nothing was published")
    };
    let expected = RestDeclined {
        code: "authentication_required".to_owned(),
        owed: usd(300),
    };
    assert_eq!(last.event, Some(Event::RestDeclined(expected)));
    let page = pay(&rig, ride.rider, USD).await.unwrap();
    assert_eq!(page.price, Some(Money::new(300, USD)));
    submit(&page.url, &[("card", MUST_CONFIRM)]).await;
    assert_eq!(rig.checkout().debts(ride.rider).await.unwrap(), []);
    rig.assert_settled().await;
}
