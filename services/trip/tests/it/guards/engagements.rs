//! Rules about engagements (I1): riders and drivers have one trip at a time, and a quote is for one
//! trip.

use super::*;

#[tokio::test]
async fn i1_a_rider_has_one_trip_at_a_time() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    let again = copy_trip(trip, new_trip_id(), &[("rider", "rider".into())]);
    assert_guarded_by(&store, Guard::Index, "trips_one_alive_per_rider", &again).await;
}

#[tokio::test]
async fn i1_a_driver_has_one_open_offer() {
    let store = Store::new().await;
    store.offered(1).await;
    let other = store.request(2).await.id;
    assert_guarded_by(
        &store,
        Guard::Index,
        "trips_one_engagement_per_driver",
        &change_trip(other, 2, "OfferMade", &offer(1)),
    )
    .await;
}

#[tokio::test]
async fn i1_a_driver_has_one_active_trip() {
    let store = Store::new().await;
    let one = store.offered(1).await.id;
    let other = store.request(2).await.id;
    store
        .execute_all(
            one,
            [
                accept(driver(1), 1),
                arrive(driver(1)),
                start_ride(driver(1)),
            ],
        )
        .await;
    assert_guarded_by(
        &store,
        Guard::Index,
        "trips_one_engagement_per_driver",
        &change_trip(other, 2, "OfferMade", &offer(1)),
    )
    .await;
}

#[tokio::test]
async fn a_quote_is_used_once() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    // The trip of an earlier release has no row there.
    let no_keys = "SET LOCAL session_replication_role = replica; DELETE FROM trip_keys";
    run(&store, no_keys).await.unwrap();
    assert_guarded_by(
        &store,
        Guard::Index,
        "trips_quote_once",
        &copy_trip(trip, new_trip_id(), &[("quote", "quote".into())]),
    )
    .await;
}
