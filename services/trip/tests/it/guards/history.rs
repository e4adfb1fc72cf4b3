//! Rules about the history of a trip: its versions, events, outbox rows and stored results, and the
//! order, which is fixed.

use super::*;

#[tokio::test]
async fn i2_versions_increase_by_one() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    assert_guarded_by(
        &store,
        ON_UPDATE,
        "trips_version_steps_by_one",
        &change_trip(trip, 3, "OfferMade", &offer(1)),
    )
    .await;
}

#[tokio::test]
async fn i2_a_trip_begins_at_version_one() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    let id = new_trip_id();
    let sql = copy_trip(trip, id, &[("version", "2".into())])
        .replace(&format!("'{id}', 1, "), &format!("'{id}', 2, "));
    assert_guarded_by(&store, ON_INSERT, "trips_version_steps_by_one", &sql).await;
}

#[tokio::test]
async fn i2_a_change_needs_its_event() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    let silent = format!(
        "UPDATE trips SET version = 2, last_event = 'OfferMade', {} WHERE id = '{trip}'",
        offer(1)
    );
    assert_guarded_by(&store, ON_VERSION, "trips_version_has_its_event", &silent).await;
}

#[tokio::test]
async fn i2_an_event_needs_its_change() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    let invented = with_event(trip, 2, "OfferMade", "SELECT");
    assert_guarded_by(&store, ON_EVENT, "trip_events_happened", &invented).await;
}

#[tokio::test]
async fn i2_trips_and_events_cannot_be_deleted() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    for sql in [
        "UPDATE trip_events SET payload = ''",
        "DELETE FROM trip_events",
    ] {
        assert_guarded_by(
            &store,
            Guard::Trigger("trip_events", "guard_kept"),
            "trip_events_are_kept",
            sql,
        )
        .await;
    }
    let sql = format!(
        "ALTER TABLE trip_events DISABLE TRIGGER guard_kept; DELETE FROM trip_events WHERE trip = '{trip}'; \
         DELETE FROM trips WHERE id = '{trip}'"
    );
    assert_guarded_by(
        &store,
        Guard::Trigger("trips", "guard_delete"),
        "trips_are_kept",
        &sql,
    )
    .await;
}

#[tokio::test]
async fn i7_a_change_needs_an_outbox_row() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    let mute = format!(
        "UPDATE trips SET version = 2, last_event = 'OfferMade', {} WHERE id = '{trip}';
         INSERT INTO trip_events (trip, version, kind, occurred_at, event, payload)
         SELECT trip, 2, 'OfferMade', now(), event, '' FROM trip_events WHERE trip = '{trip}'",
        offer(1)
    );
    assert_guarded_by(&store, ON_VERSION, "trips_change_is_in_the_outbox", &mute).await;
}

#[tokio::test]
async fn i7_the_outbox_row_must_name_the_trip() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    let other = change_trip(trip, 2, "OfferMade", &offer(1))
        .replace(&format!("trips/{trip}"), "trips/another");
    assert_guarded_by(&store, ON_VERSION, "trips_change_is_in_the_outbox", &other).await;
}

#[tokio::test]
async fn i6_a_stored_result_cannot_be_changed() {
    const KEPT: Guard = Guard::Trigger("requests", "guard_answer");
    let store = Store::new().await;
    store.request(1).await;
    for forged in [
        "UPDATE requests SET version = 2",
        "UPDATE requests SET trip = NULL, version = NULL, refusal = 'TRIP_CANCELLED'",
        "UPDATE requests SET body_hash = sha256('another')",
        "DELETE FROM requests",
    ] {
        assert_guarded_by(&store, KEPT, "requests_answer_is_kept", forged).await;
    }
    // The row cannot change before the request has a result either.
    remove_trips(&store).await;
    let unanswered = "INSERT INTO requests VALUES (gen_random_uuid(), sha256('one'), now())";
    run(&store, unanswered).await.unwrap();
    for forged in [
        "UPDATE requests SET body_hash = sha256('another')",
        "DELETE FROM requests",
    ] {
        assert_guarded_by(&store, KEPT, "requests_answer_is_kept", forged).await;
    }
}

#[tokio::test]
async fn a_trip_that_has_ended_only_loses_places_and_notes() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    store.execute_all(trip, [force_end()]).await;
    let erased = "UPDATE trips SET pickup_lat_e7 = 378000000, cancel_note = ''";
    run(&store, erased).await.unwrap();
    const ON_ERASURE: Guard = Guard::Trigger("trips", "guard_erasure");
    for set in [
        "pickup_lat_e7 = 379000000",
        "passenger = '{}'",
        "places = '{}'",
        "journey = '{}'",
    ] {
        let sql = format!("UPDATE trips SET {set}");
        assert_guarded_by(&store, ON_ERASURE, "trips_erasure_only_removes", &sql).await;
    }
}

#[tokio::test]
async fn the_order_cannot_be_changed() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    let dearer = change_trip(
        trip,
        2,
        "OfferMade",
        &format!("{}, fare_minor = fare_minor * 10", offer(1)),
    );
    assert_guarded_by(&store, ON_ORDER, "trips_order_is_fixed", &dearer).await;
}

/// The trigger runs only if a statement sets one of its columns. It must watch all columns except
/// those that change with the state.
#[tokio::test]
async fn the_order_trigger_watches_every_column_of_the_order() {
    let store = Store::new().await;
    let unwatched: String = sqlx::query_scalar(
        "SELECT string_agg(column_name, ' ' ORDER BY ordinal_position) FROM information_schema.columns
         WHERE table_name = 'trips' AND column_name NOT IN (
             SELECT event_object_column FROM information_schema.triggered_update_columns WHERE trigger_name = 'guard_order')",
    )
    .fetch_one(store.pg.pool())
    .await
    .unwrap();
    assert_eq!(
        unwatched,
        "version epoch state last_event request_expires_at offer_driver offer_expires_at offer_decision offer_eta_s \
         offer_distance_m excluded_drivers excluded_epochs excluded_reasons driver accepted_epoch accepted_at stalls_at \
         exchange_until changes_hands arrived_at no_show_from started_at waiting_fee_minor ended_at charge_minor driver_due_minor cancelled_by \
         cancel_operator cancel_note updated_at due_at engaged_driver promised_driver promised_at promise_confirmed reminded \
         metered_minor metered_tax_minor fleet commissions keeps_driver started_by extras extras_minor rounding_minor \
         held_since evidence payment_unconfirmed replaced_by course"
    );
}

#[tokio::test]
async fn a_trip_on_account_stays_with_its_customer() {
    let store = Store::new().await;
    let private = store.request(1).await.id;
    let unbilled = copy_trip(
        private,
        new_trip_id(),
        &[("payment_method", "'ACCOUNT'".into())],
    );
    assert_guarded_by(
        &store,
        Guard::Check,
        "trips_billed_iff_on_account",
        &unbilled,
    )
    .await;

    let new = on_account(rider(2), 1);
    let trip = store.trips.create(key(), new).await.unwrap().id;
    let other = "billing = jsonb_set(billing, '{customer}', to_jsonb(gen_random_uuid()))";
    let offered = change_trip(trip, 2, "OfferMade", &format!("{}, {other}", offer(1)));
    assert_guarded_by(&store, ON_ORDER, "trips_order_is_fixed", &offered).await;

    store.execute_all(trip, [force_end()]).await;
    let ended = format!("UPDATE trips SET {other} WHERE id = '{trip}'");
    let on_erasure = Guard::Trigger("trips", "guard_erasure");
    assert_guarded_by(&store, on_erasure, "trips_erasure_only_removes", &ended).await;
}
