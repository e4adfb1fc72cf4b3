//! Failed captures: the platform still pays the driver, and the rider has a debt. Also fees for
//! no-shows and prices below the driver's pay.

use hexcab_payment::intents::domain::State;
use hexcab_proto::payment::v1::payment_event::Event;
use serde_json::json;

use crate::rig::{Ride, Rig, query_value, usd};

#[tokio::test]
async fn after_a_declined_capture_the_driver_is_paid_and_the_rider_has_a_debt() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.sandbox
        .add_fault(json!({"kind": "decline", "on": "capture", "code": "expired_card"}))
        .await;
    rig.deliver(&ride.requested()).await;
    rig.deliver(&ride.completed(2_000)).await;
    rig.run_until(&ride, State::is_terminal).await;
    let State::CaptureFailed { code, owed, .. } = rig.intent(&ride).await.state else {
        panic!("not failed")
    };
    assert_eq!((code.as_str(), owed.minor), ("expired_card", 2_000));
    let balances = rig.balances(&ride).await;
    assert_eq!(balances["rider"], (-2_000, 0));
    assert_eq!(balances["driver"], (1_400, 0));
    assert_eq!(balances["platform:revenue"], (450, 0));
    assert_eq!(balances["platform:tax"], (150, 0));
    assert!(!balances.contains_key("processor"));
    let published = rig.published_events(&ride).await;
    let Some(Event::CaptureFailed(failed)) = &published[1].1.event else {
        panic!("{published:?}")
    };
    assert_eq!(failed.owed, usd(2_000));
    assert_eq!(failed.driver_pay, usd(1_400));
    rig.assert_settled().await;
}

#[tokio::test]
async fn storing_an_answer_is_retried_after_serialization_failures() {
    let rig = Rig::start().await;
    let ride = rig.requested_ride().await;
    // The first seven attempts fail, which is more than one call of the store makes.
    let others_win = "CREATE SEQUENCE tries;
        CREATE FUNCTION others_win() RETURNS trigger LANGUAGE plpgsql AS $$
        BEGIN
            IF nextval('tries') <= 7 THEN
                RAISE EXCEPTION 'others won' USING ERRCODE = 'serialization_failure';
            END IF;
            RETURN NEW;
        END $$;
        CREATE TRIGGER others_win BEFORE UPDATE ON intents FOR EACH ROW EXECUTE FUNCTION others_win()";
    sqlx::raw_sql(others_win)
        .execute(rig.pg.pool())
        .await
        .unwrap();
    assert!(rig.worker().work_once().await.unwrap());
    assert!(matches!(rig.intent(&ride).await.state, State::Held(_)));
    assert_eq!(rig.unfinished_steps().await, 0);
    let tries: i64 = query_value(&rig.pg, "SELECT last_value FROM tries").await;
    assert_eq!(tries, 8, "the trigger must have refused seven attempts");
}

#[tokio::test]
async fn capturing_an_expired_hold_fails() {
    let rig = Rig::start().await;
    let ride = rig.held().await;
    let id = rig.intent(&ride).await.state.hold().unwrap().id.clone();
    rig.sandbox
        .trigger(&format!("payment_intents/{id}/expire"), json!({}))
        .await;
    rig.deliver(&ride.completed(2_000)).await;
    rig.run_until(&ride, State::is_terminal).await;
    assert!(matches!(
        rig.intent(&ride).await.state,
        State::CaptureFailed { code, .. } if code == "canceled"
    ));
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_failed_capture_is_final() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.sandbox
        .add_fault(json!({"kind": "decline", "on": "capture", "count": 1}))
        .await;
    rig.deliver(&ride.requested()).await;
    rig.deliver(&ride.completed(2_000)).await;
    rig.run_until(&ride, State::is_terminal).await;
    let before = rig.intent(&ride).await;
    rig.deliver(&ride.completed(2_000)).await;
    rig.deliver_and_run(&ride.cancelled(0)).await;
    assert_eq!(rig.intent(&ride).await, before);
}

#[tokio::test]
async fn a_step_fails_when_the_processor_always_returns_an_error() {
    let rig = Rig::start().await;
    let hold = Ride::new();
    let charge = Ride::new();
    let stored_error = |on: &str, ride: &Ride| json!({"kind": "error_500_kept", "on": on, "trip": ride.trip.to_string()});
    rig.sandbox.add_fault(stored_error("create", &hold)).await;
    rig.deliver(&hold.requested()).await;
    rig.run_until(&hold, State::is_terminal).await;
    assert!(matches!(
        rig.intent(&hold).await.state,
        State::Declined { code, .. } if code == "processing_error"
    ));
    rig.sandbox.add_fault(stored_error("charge", &charge)).await;
    rig.deliver(&charge.requested()).await;
    rig.deliver(&charge.completed_with(2_500, 1_900)).await;
    let owes = |state: &State| state.owed().is_some_and(|owed| owed.minor == 500);
    rig.run_until(&charge, owes).await;
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_no_show_fee_is_shared_with_the_driver() {
    let rig = Rig::start().await;
    let ride = rig.requested_ride().await;
    rig.deliver_and_run(&ride.no_show(500, 350)).await;
    let balances = rig.balances(&ride).await;
    assert_eq!(balances["processor"], (-500, 0));
    assert_eq!(balances["driver"], (350, 0));
    assert_eq!(balances["platform:revenue"], (150, 0));
    let codes: Vec<String> = sqlx::query_scalar(
        "SELECT code::text FROM ledger.transfers WHERE credit = 'platform:revenue' AND kind = 'posted'",
    )
    .fetch_all(rig.pg.pool())
    .await
    .unwrap();
    assert_eq!(codes, ["no_show_fee"]);
    rig.assert_settled().await;
}

#[tokio::test]
async fn the_platform_pays_the_difference_when_the_price_is_below_the_drivers_pay() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride_with(1_000, 1_400).await;
    let balances = rig.balances(&ride).await;
    assert_eq!(balances["processor"], (-1_000, 0));
    assert_eq!(balances["driver"], (1_400, 0));
    assert_eq!(balances["platform:revenue"], (-550, 0));
    assert_eq!(balances["platform:tax"], (150, 0));
    rig.assert_settled().await;
}

#[tokio::test]
async fn the_driver_of_a_free_ride_is_paid() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride_with(0, 1_400).await;
    assert!(matches!(
        rig.intent(&ride).await.state,
        State::Voided { .. }
    ));
    let balances = rig.balances(&ride).await;
    assert_eq!(balances["driver"], (1_400, 0));
    assert_eq!(balances["platform:revenue"], (-1_400, 0));
    rig.assert_settled().await;
}
