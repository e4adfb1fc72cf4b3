//! Holds that the rider has to confirm for their bank (3-D Secure).

use hexcab_payment::intents::{
    domain::{State, StepKind},
    store::Confirmation,
};
use hexcab_proto::payment::v1::payment_event::Event;

use crate::rig::{RETURN_URL, Ride, Rig, submit, with_trip};

/// The number of the test card that needs a confirmation of each payment.
pub const MUST_CONFIRM: &str = "4000002760003184";
/// The number of the test card that needs no confirmation if the cardholder is absent.
const CONFIRM_IF_PRESENT: &str = "4000002500003155";

/// A trip whose hold the rider has to confirm.
async fn unconfirmed() -> (Rig, Ride, Confirmation) {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.add_card(ride.rider, MUST_CONFIRM).await;
    rig.deliver_and_run(&ride.requested()).await;
    let confirmation = rig.intent_with_details(&ride).await.details.confirmation;
    (rig, ride, confirmation.unwrap())
}

async fn time_is_over(rig: &Rig) {
    rig.execute("UPDATE confirmations SET expires_at = now() - interval '1 s'")
        .await;
}

#[tokio::test]
async fn a_rider_confirms_a_hold_on_the_page_of_their_bank() {
    let (rig, ride, confirmation) = unconfirmed().await;
    let published = rig.published_events(&ride).await;
    let [(_, event)] = &published[..] else {
        panic!("{published:?}")
    };
    let Some(Event::ConfirmationRequired(required)) = &event.event else {
        panic!("{event:?}")
    };
    assert_eq!(required.url, confirmation.url);
    let shown = submit(&confirmation.url, &[("answer", "yes")]).await;
    assert_eq!(shown.location.as_deref(), Some(RETURN_URL));
    rig.run_until_held(&ride).await;
    let details = rig.intent_with_details(&ride).await.details;
    assert_eq!(details.confirmation, None);
    rig.deliver_and_run(&ride.completed(2_000)).await;
    let kinds = rig.published_kinds(&ride).await;
    assert_eq!(kinds, ["ConfirmationRequired", "HoldPlaced", "Captured"]);
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_refused_confirmation_declines_the_hold() {
    let (rig, ride, confirmation) = unconfirmed().await;
    submit(&confirmation.url, &[("answer", "no")]).await;
    rig.run_until(&ride, |state| matches!(state, State::Declined { .. }))
        .await;
    let kinds = rig.published_kinds(&ride).await;
    assert_eq!(kinds, ["ConfirmationRequired", "HoldDeclined"]);
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_hold_that_is_not_confirmed_in_time_is_declined_once() {
    let (rig, ride, confirmation) = unconfirmed().await;
    rig.run_retries().await;
    let still = rig.intent_with_details(&ride).await.details.confirmation;
    assert_eq!(
        still.as_ref(),
        Some(&confirmation),
        "the time does not begin again"
    );
    time_is_over(&rig).await;
    let is_declined =
        |state: &State| matches!(state, State::Declined { code, .. } if code == "not_confirmed");
    rig.run_until(&ride, is_declined).await;
    let late = submit(&confirmation.url, &[("answer", "yes")]).await;
    assert!(
        late.status == 410 && late.html.contains("already used"),
        "{late:?}"
    );
    let payments = rig.sandbox.payments(&ride).await;
    assert_eq!(payments, [("canceled".to_owned(), 0)]);
    let kinds = rig.published_kinds(&ride).await;
    assert_eq!(kinds, ["ConfirmationRequired", "HoldDeclined"]);
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_waiting_fee_ends_with_an_unconfirmed_hold() {
    let (rig, ride, _) = unconfirmed().await;
    // The driver waited and started the ride before the rider has confirmed the hold.
    rig.deliver_and_run(&ride.started(300)).await;
    time_is_over(&rig).await;
    rig.run_until(&ride, |state| matches!(state, State::Declined { .. }))
        .await;
    rig.run_due_steps().await;
    assert!(rig.balances(&ride).await.is_empty());
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_confirmation_after_a_waiting_fee_raises_the_hold() {
    let (rig, ride, confirmation) = unconfirmed().await;
    rig.deliver(&ride.started(300)).await;
    submit(&confirmation.url, &[("answer", "yes")]).await;
    let is_raised =
        |state: &State| matches!(state, State::Held(hold) if hold.amount.minor == 2_300);
    rig.run_until(&ride, is_raised).await;
}

#[tokio::test]
async fn a_trip_that_is_cancelled_needs_no_confirmation() {
    let (rig, ride, confirmation) = unconfirmed().await;
    rig.deliver(&ride.cancelled(0)).await;
    time_is_over(&rig).await;
    rig.run_until(&ride, |state| matches!(state, State::Declined { .. }))
        .await;
    rig.run_due_steps().await;
    let late = submit(&confirmation.url, &[("answer", "yes")]).await;
    assert_eq!(late.status, 410);
    rig.assert_settled().await;
}

#[tokio::test]
async fn rides_that_were_booked_ahead_or_by_an_operator_are_held_without_the_rider() {
    let rig = Rig::start().await;
    let new_ride = async || {
        let ride = Ride::new();
        rig.add_card(ride.rider, CONFIRM_IF_PRESENT).await;
        ride
    };
    let now = new_ride().await;
    let ahead = new_ride().await;
    let phoned = new_ride().await;
    rig.deliver(&now.requested()).await;
    let activated = with_trip(&ahead.activated(), |trip| {
        trip.activate_time = Some(hexcab_proto::convert::to_timestamp(rig.db.now()));
    });
    rig.deliver(&activated).await;
    let booked = with_trip(&phoned.requested(), |trip| {
        trip.booked_by = "operators/019b3f5c-0000-7000-8000-000000000001".into();
    });
    rig.deliver_and_run(&booked).await;
    let at_screen = rig.intent_with_details(&now).await.details;
    assert!(at_screen.confirmation.is_some());
    for ride in [ahead, phoned] {
        let state = rig.intent(&ride).await.state;
        assert!(matches!(state, State::Held(_)), "{state:?}");
    }
}

#[tokio::test]
async fn an_absent_rider_is_asked_only_after_their_bank_has_declined() {
    let rig = Rig::start().await;
    for is_answer_lost in [false, true] {
        let ride = Ride::new();
        rig.add_card(ride.rider, MUST_CONFIRM).await;
        let booked = with_trip(&ride.requested(), |trip| {
            trip.booked_by = "operators/019b3f5c-0000-7000-8000-000000000001".into();
        });
        if is_answer_lost {
            rig.lose_answer(StepKind::Hold);
        }
        rig.deliver_and_run(&booked).await;
        rig.run_retries().await;
        let confirmation = rig.intent_with_details(&ride).await.details.confirmation;
        submit(&confirmation.unwrap().url, &[("answer", "yes")]).await;
        rig.run_until_held(&ride).await;
        let held = ("requires_capture".to_owned(), 0);
        assert_eq!(rig.sandbox.payments(&ride).await, [held], "one payment");
    }
}
