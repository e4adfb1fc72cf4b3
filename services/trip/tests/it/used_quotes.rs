//! A quote is used once, also after a change has replaced it, and gives the trip its terms.

use hexcab_proto::trip::v1 as proto;
use hexcab_trip::{
    domain::{Actor, Command, NewTrip, Refusal},
    store::ExecuteError,
};

use crate::fixture::*;

#[tokio::test]
async fn every_quote_that_a_moved_trip_has_had_stays_used() {
    // The second trip is older than the table `trip_keys`.
    for has_keys in [true, false] {
        let store = Store::new().await;
        let first = booking(rider(1), 3600);
        let trip = store.trips.create(key(), first.clone()).await.unwrap();
        if !has_keys {
            let sql = "BEGIN; SET LOCAL session_replication_role = replica; DELETE FROM trip_keys; COMMIT";
            sqlx::raw_sql(sql).execute(store.pg.pool()).await.unwrap();
        }
        let moves = [600, 1200].map(|seconds| new_time(&trip, rider(1), seconds));
        for new in &moves {
            store
                .trips
                .move_to(key(), trip.id, new.clone())
                .await
                .unwrap();
        }
        for quote in [&first.quote, &moves[0].quote, &moves[1].quote] {
            let again = NewTrip {
                quote: quote.clone(),
                ..new_trip(rider(1))
            };
            let ordered = store.trips.create(key(), again).await;
            assert_eq!(state_or_reason(&ordered), "QUOTE_USED");
        }
        let other = store.book(1, 3600).await;
        for id in [trip.id, other.id] {
            for new in &moves {
                let moved = store.trips.move_to(key(), id, new.clone()).await;
                assert_eq!(state_or_reason(&moved), "QUOTE_USED");
            }
        }
    }
}

#[tokio::test]
async fn the_quote_before_a_new_destination_stays_used() {
    let store = Store::new().await;
    let trip = store.en_route(1).await;
    let new = new_destination(&trip, Actor::Rider(rider(1)));
    let change = Command::ChangeDestination(Box::new(new));
    store.execute(trip.id, change).await.unwrap();
    let mut again = booking(rider(1), 3600);
    again.quote.quote = trip.order.quote;
    let ordered = store.trips.create(key(), again).await;
    assert_eq!(state_or_reason(&ordered), "QUOTE_USED");
}

#[tokio::test]
async fn a_change_that_was_checked_against_a_replaced_quote_can_be_retried() {
    let store = Store::new().await;
    let trip = store.book(1, 3600).await;
    let outdated = Some(trip.order.quote);
    let new = new_time(&trip, rider(1), 600);
    let moved = store.trips.move_to(key(), trip.id, new).await.unwrap();
    let key = key();
    let by = Actor::Rider(rider(1));
    let new = new_time(&trip, rider(1), 1200);
    for result in [
        store.trips.0.move_to(key, trip.id, new, outdated).await,
        store.trips.0.call(key, trip.id, by, outdated).await,
    ] {
        let is_stale = matches!(result, Err(ExecuteError::Refused(Refusal::TripChanged)));
        assert!(is_stale, "{result:?}");
    }
    let present = Some(moved.order.quote);
    store.trips.0.call(key, trip.id, by, present).await.unwrap();
}

#[tokio::test]
async fn a_trip_has_taxed_fees_if_its_latest_quote_says_so() {
    let store = Store::new().await;
    let mut new = booking(rider(1), 3600);
    new.quote.taxed_fees = Some(true);
    let trip = store.trips.create(key(), new).await.unwrap();
    let stored = async || proto::Trip::from(&store.trips.get(trip.id).await.unwrap()).taxed_fees;
    assert_eq!(stored().await, Some(true));
    for taxed_fees in [Some(false), None] {
        let mut new = new_time(&trip, rider(1), 600);
        new.quote.taxed_fees = taxed_fees;
        store.trips.move_to(key(), trip.id, new).await.unwrap();
        assert_eq!(stored().await, taxed_fees);
    }
}
