//! Rules about the states of a trip (I3, I9): which follows which, the data of each one, and start
//! codes.

use super::*;

#[tokio::test]
async fn i3_a_terminal_state_has_no_transition() {
    let store = Store::new().await;
    for (command, back) in [
        (cancel(rider(1)), "TripReleased"),
        (force_end(), "OfferDeclined"),
    ] {
        remove_trips(&store).await;
        let trip = store.request(1).await.id;
        store.execute_all(trip, [command]).await;
        let undead = "state = 'REQUESTED', ended_at = NULL, charge_minor = NULL, driver_due_minor = NULL, cancelled_by = NULL, cancel_operator = NULL, cancel_note = NULL";
        assert_guarded_by(
            &store,
            ON_UPDATE,
            "trips_transition_is_known",
            &change_trip(trip, 3, back, undead),
        )
        .await;
    }
    remove_trips(&store).await;
    let trip = store.request(1).await.id;
    store.advance(481);
    store.execute_all(trip, [Command::ExpireRequest]).await;
    assert_guarded_by(
        &store,
        ON_UPDATE,
        "trips_transition_is_known",
        &change_trip(
            trip,
            3,
            "OfferMade",
            &format!(
                "{}, ended_at = NULL, charge_minor = NULL, driver_due_minor = NULL",
                offer(1)
            ),
        ),
    )
    .await;
}

#[tokio::test]
async fn i3_a_completed_trip_cannot_be_cancelled() {
    let store = Store::new().await;
    let trip = store.offered(1).await.id;
    let ride = [
        accept(driver(1), 1),
        arrive(driver(1)),
        start_ride(driver(1)),
        complete_ride(driver(1)),
    ];
    store.execute_all(trip, ride).await;
    let undone = "state = 'CANCELLED', cancelled_by = 'RIDER_CHANGED_MIND', charge_minor = 0, driver_due_minor = 0";
    assert_guarded_by(
        &store,
        ON_UPDATE,
        "trips_transition_is_known",
        &change_trip(trip, 7, "TripCancelled", undone),
    )
    .await;
}

#[tokio::test]
async fn an_offered_trip_cannot_go_directly_to_in_progress() {
    let store = Store::new().await;
    let trip = store.offered(1).await.id;
    let skipped = format!(
        "{}, arrived_at = now(), no_show_from = now(), started_at = now(), waiting_fee_minor = 0",
        accepted(1, 1, "0").replace("EN_ROUTE", "IN_PROGRESS")
    );
    assert_guarded_by(
        &store,
        ON_UPDATE,
        "trips_driver_is_who_accepted",
        &change_trip(trip, 3, "TripStarted", &skipped),
    )
    .await;
}

#[tokio::test]
async fn i3_an_acceptance_cannot_lead_to_arrived() {
    let store = Store::new().await;
    let trip = store.offered(1).await.id;
    let there = accepted(1, 1, "0").replace("EN_ROUTE", "ARRIVED");
    let skipped = format!("{there}, arrived_at = now(), no_show_from = now()");
    let sql = change_trip(trip, 3, "OfferAccepted", &skipped);
    assert_guarded_by(&store, ON_UPDATE, "trips_transition_is_known", &sql).await;
}

#[tokio::test]
async fn a_trip_does_not_start_after_too_many_wrong_codes() {
    let store = Store::new().await;
    let trip = store.offered(1).await.id;
    store
        .execute_all(trip, [accept(driver(1), 1), arrive(driver(1))])
        .await;
    for n in 0..10 {
        let wrong = Command::Start {
            driver: driver(1),
            code: Some(hexcab_trip::domain::StartCode::from_number(n)),
        };
        assert!(store.execute(trip, wrong).await.is_err());
    }
    let started = change_trip(
        trip,
        5,
        "TripStarted",
        "state = 'IN_PROGRESS', started_at = now(), waiting_fee_minor = 0",
    );
    assert_guarded_by(&store, ON_UPDATE, "trips_start_is_not_locked", &started).await;
}

#[tokio::test]
async fn i9_every_active_trip_has_a_deadline() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    store.offered(2).await;
    store.book(3, 3600).await;
    let taken = store.offered(4).await.id;
    store.execute_all(taken, [accept(driver(4), 1)]).await;
    let refused = run(
        &store,
        &format!("UPDATE trips SET due_at = NULL WHERE id = '{trip}'"),
    )
    .await
    .unwrap_err();
    assert!(refused.message().unwrap().contains("due_at"), "{refused:?}");
    let none: i64 = sqlx::query_scalar("SELECT count(*) FROM trips WHERE due_at IS NULL")
        .fetch_one(store.pg.pool())
        .await
        .unwrap();
    assert_eq!(none, 0);
}

#[tokio::test]
async fn only_the_driver_who_accepted_can_arrive() {
    let store = Store::new().await;
    let trip = store.offered(1).await.id;
    store.execute_all(trip, [accept(driver(1), 1)]).await;
    let swapped = change_trip(
        trip,
        4,
        "DriverArrived",
        &format!(
            "state = 'ARRIVED', arrived_at = now(), no_show_from = now(), driver = '{}'",
            driver(2)
        ),
    );
    assert_guarded_by(&store, ON_UPDATE, "trips_driver_is_who_accepted", &swapped).await;
}

#[tokio::test]
async fn wrong_start_codes_are_counted_up_to_ten() {
    const STEP: Guard = Guard::Trigger("start_code_attempts", "guard_step");
    const KEPT: Guard = Guard::Trigger("start_code_attempts", "guard_kept");
    let more = "UPDATE start_code_attempts SET wrong = wrong + 1";
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    let begin = format!("INSERT INTO start_code_attempts VALUES ('{trip}', 1)");
    run(&store, &begin).await.unwrap();
    for _ in 2..=10 {
        run(&store, more).await.unwrap();
    }
    let refused = run(&store, more).await.unwrap_err();
    assert_eq!(
        refused.constraint(),
        Some("start_code_attempts_within_limit")
    );
    let ahead = format!(
        "INSERT INTO start_code_attempts VALUES ('{}', 2)",
        store.request(2).await.id
    );
    assert_guarded_by(&store, STEP, "start_code_attempts_step_by_one", &ahead).await;
    let again = "UPDATE start_code_attempts SET wrong = 1";
    assert_guarded_by(&store, STEP, "start_code_attempts_step_by_one", again).await;
    let forget = "DELETE FROM start_code_attempts";
    assert_guarded_by(&store, KEPT, "start_code_attempts_are_kept", forget).await;
}

#[tokio::test]
async fn a_state_has_exactly_its_own_data() {
    let cases: [(&str, &str, String); 5] = [
        (
            "trips_offer_iff_offered",
            "OfferMade",
            "state = 'OFFERED', epoch = 1".into(),
        ),
        (
            "trips_ended_iff_terminal",
            "TripExpired",
            format!("state = 'EXPIRED', {LATE}"),
        ),
        (
            "trips_cancelled_by_someone",
            "TripCancelled",
            format!("state = 'CANCELLED', cancelled_by = 'OPERATOR', {ENDED}"),
        ),
        (
            "trips_money_is_not_negative",
            "TripCancelled",
            format!("{CANCELLED}, charge_minor = 0, driver_due_minor = -1"),
        ),
        (
            "trips_driver_once_accepted",
            "TripExpired",
            format!(
                "state = 'EXPIRED', {ENDED}, driver = gen_random_uuid(), accepted_epoch = 1, accepted_at = now(), stalls_at = now(), exchange_until = now()"
            ),
        ),
    ];
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    for (name, event, set) in cases {
        let mut sql = change_trip(trip, 2, event, &set);
        if name == "trips_driver_once_accepted" {
            // The trigger `guard_update` also refuses this change.
            sql = format!("ALTER TABLE trips DISABLE TRIGGER guard_update; {sql}");
        }
        assert_guarded_by(&store, Guard::Check, name, &sql).await;
    }
}
