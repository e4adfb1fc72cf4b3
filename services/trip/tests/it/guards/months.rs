//! The guards of trips that have moved into the tables of their month.

use super::*;

#[tokio::test]
async fn a_trip_in_its_month_is_guarded_like_any_other() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    store.execute_all(trip, [force_end()]).await;
    let open = store.request(2).await.id;
    store.advance(UNTIL_MOVED_S);
    store.move_ended_trips().await;

    let old_quote = format!("(SELECT quote FROM trips WHERE id = '{trip}')");
    let nobody = new_trip_id();
    let cases = [
        (
            Guard::Table("trip_keys"),
            "trip_keys_quote_once",
            copy_trip(open, new_trip_id(), &[("quote", old_quote.clone())]),
        ),
        (
            Guard::Trigger("trips", "note_new_quote"),
            "trip_keys_quote_once",
            format!(
                "ALTER TABLE trips DISABLE TRIGGER guard_order; {}",
                change_trip(open, 2, "OfferMade", &format!("{}, quote = {old_quote}", offer(1)))
            ),
        ),
        (
            Guard::Trigger("trips", "note_keys"),
            "trip_keys_pkey",
            copy_trip(open, trip, &[]),
        ),
        (
            Guard::Trigger("trip_keys", "guard_kept"),
            "trip_keys_are_kept",
            "DELETE FROM trip_keys".to_owned(),
        ),
        (
            Guard::Trigger("trips", "guard_truncate"),
            "trips_are_kept",
            "TRUNCATE ONLY trips".to_owned(),
        ),
        (
            Guard::Trigger("trips_2026_06", "guard_truncate"),
            "trips_2026_06_are_kept",
            "TRUNCATE trips_2026_06".to_owned(),
        ),
        (
            Guard::Trigger("trips_2026_06", "guard_delete"),
            "trips_2026_06_are_kept",
            format!("DELETE FROM trips WHERE id = '{trip}'"),
        ),
        (
            Guard::Trigger("trips_2026_06", "guard_erasure"),
            "trips_erasure_only_removes",
            format!("UPDATE trips SET version = 3 WHERE id = '{trip}'"),
        ),
        (
            Guard::Trigger("trips_2026_06", "guard_sound"),
            "trips_billed_iff_on_account",
            "ALTER TABLE trips_2026_06 DISABLE TRIGGER guard_erasure; UPDATE trips_2026_06 SET billing = '{}'".to_owned(),
        ),
        (
            Guard::Trigger("trip_events_2026_06", "guard_kept"),
            "trip_events_are_kept",
            format!("DELETE FROM trip_events WHERE trip = '{trip}'"),
        ),
        (
            Guard::Trigger("trip_events_2026_06", "take_originals"),
            "months_take_originals",
            "INSERT INTO trip_events_2026_06 SELECT trip, version, kind, occurred_at, event, 'other' FROM ONLY trip_events".to_owned(),
        ),
        (
            Guard::Trigger("trip_ratings", "trip_ratings_trip_fkey"),
            "trip_ratings_trip_fkey",
            format!("INSERT INTO trip_ratings (trip, driver, stars, rated_at) VALUES ('{nobody}', '{nobody}', 5, now())"),
        ),
        (
            Guard::Trigger("blocks", "blocks_trip_fkey"),
            "blocks_trip_fkey",
            format!("INSERT INTO blocks VALUES ('{nobody}', '{nobody}', 'RIDER', '{nobody}', now())"),
        ),
    ];
    for (guard, name, sql) in cases {
        assert_guarded_by(&store, guard, name, &sql).await;
    }
}
