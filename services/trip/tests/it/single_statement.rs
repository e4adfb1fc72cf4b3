//! Commands in one round trip: which answers they can give, and that an outdated cache decides
//! nothing.

use hexcab_chassis::Clock;
use hexcab_trip::{
    domain::{Command, StartCode},
    store::ExecuteError,
};

use crate::{fixture::*, trip_client::TripClient};

impl Store {
    /// Another replica on the same database, with its own cache and its clock at [`start`].
    fn replica(&self) -> TripClient {
        Self::client(&self.pg, Clock::manual(start()).0)
    }
}

#[tokio::test]
async fn every_command_of_a_ride_takes_one_round_trip() {
    let store = Store::new().await;
    // Transactions and reads use this pool. Without it only single statements work.
    store.pg.pool().close().await;
    let trip = store.request(1).await.id;
    for command in [
        offer_to(driver(1)),
        decline(driver(1), 1),
        offer_to(driver(2)),
        accept(driver(2), 2),
        arrive(driver(2)),
        start_ride(driver(2)),
        complete_ride(driver(2)),
    ] {
        store.execute(trip, command).await.unwrap();
    }
    // The trip has ended and left the cache, and a refusal is never made from the cache. So the
    // store needs the pool.
    let late = store.execute(trip, cancel(rider(1))).await;
    assert!(matches!(late, Err(ExecuteError::Pg(_))), "{late:?}");
}

#[tokio::test]
async fn a_refusal_is_never_based_on_a_cached_trip() {
    let store = Store::new().await;
    let trip = store.offered(1).await.id;
    store
        .replica()
        .execute(key(), trip, accept(driver(1), 1))
        .await
        .unwrap();
    // The cached trip is still offered, which would give OFFER_PENDING.
    let result = store.execute(trip, offer_to(driver(2))).await;
    assert_eq!(state_or_reason(&result), "TRIP_TAKEN");
}

#[tokio::test]
async fn a_decision_on_an_outdated_cached_trip_changes_nothing() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    let elsewhere = store.replica();
    for command in [offer_to(driver(1)), decline(driver(1), 1)] {
        elsewhere.execute(key(), trip, command).await.unwrap();
    }
    // In the cached trip this would be offer 1 at version 2.
    let offered = store.execute(trip, offer_to(driver(2))).await.unwrap();
    assert_eq!((offered.version, offered.offer_number), (4, 2));
    // The cached trip is older than that offer, which would give OFFER_DECLINED.
    let result = elsewhere.execute(key(), trip, accept(driver(1), 1)).await;
    assert_eq!(state_or_reason(&result), "OFFER_SUPERSEDED");
}

#[tokio::test]
async fn an_outdated_cached_trip_is_detected_by_its_version_at_the_same_location() {
    let store = Store::new().await;
    let trip = store.offered(1).await.id;
    let place = async || -> String {
        sqlx::query_scalar("SELECT ctid::text FROM trips WHERE id = $1")
            .bind(trip.uuid())
            .fetch_one(store.pg.pool())
            .await
            .unwrap()
    };
    store.execute_all(trip, [accept(driver(1), 1)]).await;
    let remembered = place().await;
    // Two new rows take the place of the row's earlier versions, so that after VACUUM the row is at
    // its old location again.
    for n in [2, 3] {
        store.request(n).await;
    }
    let elsewhere = store.replica();
    elsewhere
        .execute(key(), trip, arrive(driver(1)))
        .await
        .unwrap();
    sqlx::raw_sql("VACUUM FULL trips")
        .execute(store.pg.pool())
        .await
        .unwrap();
    assert_eq!(place().await, remembered);
    // In the cached trip the driver has not arrived.
    let cancelled = store.execute(trip, cancel(rider(1))).await.unwrap();
    assert_eq!(cancelled.version, 5);
    assert!(cancelled.state.progress().arrival().is_some());
}

#[tokio::test]
async fn wrong_codes_on_another_replica_are_counted() {
    let store = Store::new().await;
    let trip = store.arrived(1).await.id;
    let elsewhere = store.replica();
    for n in 0..10 {
        let wrong = Command::Start {
            driver: driver(1),
            code: Some(StartCode::from_number(n)),
        };
        let result = elsewhere.execute(key(), trip, wrong).await;
        assert_eq!(state_or_reason(&result), "WRONG_START_CODE");
    }
    for client in [&store.trips, &elsewhere] {
        let result = client.execute(key(), trip, start_ride(driver(1))).await;
        assert_eq!(state_or_reason(&result), "START_CODE_LOCKED");
    }
}

#[tokio::test]
async fn a_request_repeated_on_another_replica_gets_the_same_answer() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    let offer = key();
    let elsewhere = store.replica();
    let result = elsewhere
        .execute(offer, trip, offer_to(driver(1)))
        .await
        .unwrap();
    // The cached trip would allow the offer again.
    for client in [&store.trips, &elsewhere, &store.trips] {
        let again = client.execute(offer, trip, offer_to(driver(1))).await;
        assert_eq!(again.unwrap(), result);
    }
    // A refusal also stays the same when the trip changes.
    let too_early = key();
    let refused = elsewhere.execute(too_early, trip, arrive(driver(1))).await;
    assert_eq!(state_or_reason(&refused), "OFFER_NOT_ACCEPTED");
    store.execute_all(trip, [accept(driver(1), 1)]).await;
    let again = store
        .trips
        .execute(too_early, trip, arrive(driver(1)))
        .await;
    assert_eq!(state_or_reason(&again), "OFFER_NOT_ACCEPTED");
}

#[tokio::test]
async fn a_command_works_after_the_row_has_moved() {
    let store = Store::new().await;
    let other = store.request(2).await.id;
    let trip = store.request(1).await.id;
    store.execute_all(other, [cancel(rider(2))]).await;
    sqlx::raw_sql("VACUUM FULL trips")
        .execute(store.pg.pool())
        .await
        .unwrap();
    let offered = store.execute(trip, offer_to(driver(1))).await.unwrap();
    assert_eq!(offered.version, 2);
    assert_eq!(store.trips.get(trip).await.unwrap(), offered);
}

#[tokio::test]
async fn an_offer_to_a_driver_who_is_busy_on_another_replica_is_refused() {
    let store = Store::new().await;
    let one = store.request(1).await.id;
    let two = store.request(2).await.id;
    store
        .replica()
        .execute(key(), one, offer_to(driver(1)))
        .await
        .unwrap();
    let request = key();
    let again = offer_to(driver(1));
    let result = store.trips.execute(request, two, again.clone()).await;
    assert_eq!(state_or_reason(&result), "DRIVER_BUSY");
    // The refusal is stored, although the driver is free now.
    store.execute_all(one, [decline(driver(1), 1)]).await;
    let result = store.trips.execute(request, two, again).await;
    assert_eq!(state_or_reason(&result), "DRIVER_BUSY");
}

/// A predicate lock on an index page conflicts with every transaction that writes to this page (ADR
/// 0009). So the commands of a trip may only lock pages of tables that are rarely written.
#[tokio::test]
async fn the_commands_of_a_trip_lock_only_pages_that_are_rarely_written() {
    let store = Store::new().await;
    // While this transaction is open, Postgres keeps the predicate locks of committed transactions.
    let mut meanwhile = store
        .begin("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT count(*) FROM outbox_cursor")
        .await;
    let trip = store.arrived(1).await.id;
    store
        .execute_all(trip, [start_ride(driver(1)), complete_ride(driver(1))])
        .await;
    let locked: Vec<String> = sqlx::query_scalar(
        "SELECT DISTINCT coalesce(i.indrelid, l.relation)::regclass::text
         FROM pg_locks l LEFT JOIN pg_index i ON i.indexrelid = l.relation
         WHERE l.mode = 'SIReadLock' AND l.locktype <> 'tuple'
           AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database()) ORDER BY 1",
    )
    .fetch_all(store.pg.pool())
    .await
    .unwrap();
    sqlx::raw_sql("ROLLBACK")
        .execute(&mut *meanwhile)
        .await
        .unwrap();
    assert_eq!(
        locked,
        [
            "blocks",
            "driver_fleets",
            "outbox_cursor",
            "start_code_attempts",
            "trip_transitions"
        ]
    );
}
