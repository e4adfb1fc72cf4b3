//! Constraints of single columns and keys. They also hold while the triggers are disabled.

use super::*;

/// Disables the triggers, like a restore does.
const NO_TRIGGERS: &str = "SET LOCAL session_replication_role = replica;";

#[tokio::test]
async fn checks_and_keys_hold_without_triggers() {
    let cases = [
        (
            Guard::Check,
            "trips_start_code_is_four_digits",
            "UPDATE trips SET start_code = '12a4'",
        ),
        (
            Guard::Check,
            "trips_cancelled_by_is_known",
            "UPDATE trips SET state = 'CANCELLED', cancelled_by = 'NOBODY', ended_at = now(), charge_minor = 0, driver_due_minor = 0",
        ),
        (
            Guard::Check,
            "trips_state_is_known",
            "UPDATE trips SET state = 'LOST'",
        ),
        (
            Guard::Check,
            "trips_version_is_positive",
            "UPDATE trips SET version = 0",
        ),
        (
            Guard::Check,
            "trips_exclusions_are_one_list",
            "UPDATE trips SET excluded_epochs = '{1}'",
        ),
        (
            Guard::Table("trip_events"),
            "trip_events_version_is_positive",
            "UPDATE trip_events SET version = 0",
        ),
        (
            Guard::Table("trip_events"),
            "trip_events_pkey",
            "INSERT INTO trip_events SELECT * FROM trip_events",
        ),
        (
            Guard::Table("trip_transitions"),
            "trip_transitions_pkey",
            "INSERT INTO trip_transitions VALUES ('COMPLETED', 'TripCancelled', 'OPERATOR', 'CANCELLED'), \
             ('COMPLETED', 'TripCancelled', 'OPERATOR', 'CANCELLED')",
        ),
        (
            Guard::Table("requests"),
            "requests_pkey",
            "INSERT INTO requests SELECT * FROM requests",
        ),
        (
            Guard::Table("requests"),
            "requests_body_hash_is_sha256",
            "UPDATE requests SET body_hash = 'x'",
        ),
        (
            Guard::Table("requests"),
            "requests_one_answer",
            "UPDATE requests SET refusal = 'TRIP_CANCELLED'",
        ),
        (
            Guard::Table("requests"),
            "requests_one_answer",
            "UPDATE requests SET version = NULL",
        ),
        (
            Guard::Table("start_code_attempts"),
            "start_code_attempts_pkey",
            "INSERT INTO start_code_attempts SELECT id, 1 FROM trips UNION ALL SELECT id, 2 FROM trips",
        ),
        (
            Guard::Table("start_code_attempts"),
            "start_code_attempts_within_limit",
            "INSERT INTO start_code_attempts SELECT id, 11 FROM trips",
        ),
    ];
    let store = Store::new().await;
    store.request(1).await;
    for (guard, name, sql) in cases {
        let sql = format!("{NO_TRIGGERS} {sql}");
        assert_guarded_by(&store, guard, name, &sql).await;
    }
}

#[tokio::test]
async fn a_trip_id_is_unique_and_start_codes_refer_to_a_trip() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    let unknown = format!(
        "INSERT INTO start_code_attempts VALUES ('{}', 1)",
        new_trip_id()
    );
    let name = "start_code_attempts_trip_fkey";
    let attempts = Guard::Trigger("start_code_attempts", name);
    assert_guarded_by(&store, attempts, name, &unknown).await;
    let twice = format!("{NO_TRIGGERS} {}", copy_trip(trip, trip, &[]))
        .replace(&format!("'{trip}', 1, "), &format!("'{trip}', 2, "));
    assert_guarded_by(&store, Guard::Table("trips"), "trips_pkey", &twice).await;
}

#[tokio::test]
async fn a_new_trip_has_no_offers_and_exclusions() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    for (column, value) in [
        ("epoch", "1"),
        ("excluded_drivers", "ARRAY[gen_random_uuid()]"),
    ] {
        let mut changed = vec![(column, value.to_owned())];
        if column == "excluded_drivers" {
            changed.push(("excluded_epochs", "ARRAY[1]".to_owned()));
            changed.push(("excluded_reasons", "ARRAY['DECLINED']".to_owned()));
        }
        let sql = copy_trip(trip, new_trip_id(), &changed);
        assert_guarded_by(&store, ON_INSERT, "trips_version_steps_by_one", &sql).await;
    }
}

#[tokio::test]
async fn i3_a_trip_begins_requested_or_booked() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    let begun = [
        ("state", "'OFFERED'".to_owned()),
        ("last_event", "'OfferMade'".to_owned()),
    ];
    let sql = copy_trip(trip, new_trip_id(), &begun)
        .replace("'TripRequested', now()", "'OfferMade', now()")
        .replace(
            "updated_at) SELECT",
            "updated_at, offer_driver, offer_expires_at, offer_eta_s, offer_distance_m) SELECT",
        )
        .replace(
            " FROM trips WHERE",
            ", gen_random_uuid(), now(), 1, 1 FROM trips WHERE",
        );
    assert_guarded_by(&store, ON_INSERT, "trips_transition_is_known", &sql).await;
}

/// If the table of transitions is empty, the trigger must refuse every change.
#[tokio::test]
async fn i3_an_empty_table_of_transitions_allows_no_change() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    run(&store, "TRUNCATE trip_transitions").await.unwrap();
    let cancelled = change_trip(
        trip,
        2,
        "TripCancelled",
        &format!("{CANCELLED}, charge_minor = 0, driver_due_minor = 0"),
    );
    for sql in [cancelled, copy_trip(trip, new_trip_id(), &[])] {
        let refused = run(&store, &sql).await.expect_err(&sql);
        let guard = refused.constraint();
        assert_eq!(guard, Some("trips_transition_is_known"), "{refused:?}");
    }
}

/// I9: the database computes the same deadline as the domain, in every state.
#[tokio::test]
async fn i9_the_deadline_follows_from_the_state() {
    let store = Store::new().await;
    let booked = store.book(1, 3600).await.id;
    let searched = store.request(2).await.id;
    let offered = store.offered(3).await.id;
    let driven = store.offered(4).await.id;
    store.execute_all(driven, [accept(driver(4), 1)]).await;
    let there = store.offered(5).await.id;
    store
        .execute_all(there, [accept(driver(5), 1), arrive(driver(5))])
        .await;
    let riding = store.offered(6).await.id;
    let ride = [
        accept(driver(6), 1),
        arrive(driver(6)),
        start_ride(driver(6)),
    ];
    store.execute_all(riding, ride).await;
    for trip in [booked, searched, offered, driven, there, riding] {
        let kept: Option<hexcab_types::Timestamp> =
            sqlx::query_scalar("SELECT least(due_at, CASE state WHEN 'SCHEDULED' THEN
                     trip_booking_due_at(activates_at, reminded, promised_driver, promise_confirmed) END) FROM trips WHERE id = $1")
                .bind(trip.uuid())
                .fetch_one(store.pg.pool())
                .await
                .unwrap();
        let trip = store.trips.get(trip).await.unwrap();
        let deadline = hexcab_trip::domain::deadline(&trip).map(|it| it.due_at);
        assert_eq!(kept, deadline, "{}", trip.state.name());
    }
}
