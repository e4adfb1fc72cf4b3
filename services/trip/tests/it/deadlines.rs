//! I9: the sweeper executes every deadline.

use std::time::Duration;

use hexcab_chassis::ClockConfig;
use hexcab_trip::{
    domain::{ExclusionReason, State},
    store::{ExecuteError, TripStore},
    sweeper::{SweepResult, Sweeper, pause},
};
use hexcab_types::{Timestamp, TripId};
use tokio::time::Instant;

use crate::fixture::*;

/// Runs one sweep with a new sweeper, and returns the number of changed trips.
pub async fn sweep(trips: &TripStore) -> usize {
    let swept = Sweeper::new(trips.clone()).sweep(Instant::now()).await;
    swept.unwrap().executed
}

const fn swept(due: usize, executed: usize) -> SweepResult {
    SweepResult { due, executed }
}

/// Makes every change of this trip fail.
async fn break_trip(store: &Store, trip: TripId) {
    let sql = format!(
        "CREATE FUNCTION broken() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE EXCEPTION 'broken'; END $$;
         CREATE TRIGGER broken BEFORE UPDATE ON trips FOR EACH ROW WHEN (OLD.id = '{trip}') EXECUTE FUNCTION broken()"
    );
    store.run_sql(sqlx::AssertSqlSafe(sql)).await;
}

#[test]
fn the_sweeper_continues_at_once_only_after_a_full_batch_with_progress() {
    let clock = |speed| {
        let clock = ClockConfig::starting_now(Timestamp::UNIX_EPOCH, speed);
        clock.unwrap().clock()
    };
    let fast = clock(20.0);
    let poll = Duration::from_millis(50);
    let retry = Duration::from_secs(1);
    for (swept, expected) in [
        (Ok(swept(64, 64)), Duration::ZERO),
        (Ok(swept(64, 1)), Duration::ZERO),
        (Ok(swept(64, 0)), poll),
        (Ok(swept(1, 0)), poll),
        (Ok(swept(0, 0)), poll),
        (Err(ExecuteError::NoSuchTrip), retry),
    ] {
        assert_eq!(pause(&swept, &fast), expected, "{swept:?}");
    }
    let seldom = pause(&Ok(swept(0, 0)), &clock(1.0));
    assert_eq!(seldom, Duration::from_millis(500));
}

#[tokio::test]
async fn an_unanswered_offer_expires_after_the_grace_period() {
    let store = Store::new().await;
    let trip = store.offered(1).await.id;
    store.advance(16);
    assert_eq!(
        sweep(&store.trips).await,
        0,
        "the grace period has not ended"
    );
    store
        .manual_clock
        .advance(std::time::Duration::from_micros(1));
    assert_eq!(sweep(&store.trips).await, 1);
    let trip = store.trips.get(trip).await.unwrap();
    assert_eq!(trip.state, State::Requested);
    assert!(trip.is_excluded(driver(1)));
    assert_eq!(sweep(&store.trips).await, 0);
}

#[tokio::test]
async fn a_trip_that_no_driver_accepts_expires() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    store.advance(480);
    assert_eq!(sweep(&store.trips).await, 0);
    store.advance(1);
    assert_eq!(sweep(&store.trips).await, 1);
    assert_eq!(store.trips.get(trip).await.unwrap().state.name(), "EXPIRED");
}

#[tokio::test]
async fn a_search_that_is_over_during_an_offer_ends_after_the_offer() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    store.advance(475);
    store.execute_all(trip, [offer_to(driver(1))]).await;
    store.advance(17);
    sweep(&store.trips).await;
    assert_eq!(
        store.trips.get(trip).await.unwrap().state.name(),
        "REQUESTED"
    );
    sweep(&store.trips).await;
    assert_eq!(store.trips.get(trip).await.unwrap().state.name(), "EXPIRED");
}

#[tokio::test]
async fn deadlines_end_a_trip_without_any_phone() {
    let store = Store::new().await;
    let ride = |n| {
        [
            accept(driver(n), 1),
            arrive(driver(n)),
            start_ride(driver(n)),
        ]
    };
    let there = store.offered(1).await.id;
    store.execute_all(there, ride(1).into_iter().take(2)).await;
    let under_way = store.offered(2).await.id;
    store.execute_all(under_way, ride(2)).await;
    let state = async |trip| store.trips.get(trip).await.unwrap().state.name();

    store.advance(1200);
    assert_eq!(
        sweep(&store.trips).await,
        0,
        "the driver can still start the ride"
    );
    store.advance(1);
    assert_eq!(sweep(&store.trips).await, 1);
    assert_eq!(
        state(there).await,
        "REQUESTED",
        "the search must begin again"
    );
    store.advance(481);
    assert_eq!(sweep(&store.trips).await, 1);
    assert_eq!(state(there).await, "EXPIRED");

    assert_eq!(state(under_way).await, "IN_PROGRESS");
    store.advance(720 + 7200 - 1200 - 481);
    assert_eq!(sweep(&store.trips).await, 1);
    let done = store.trips.get(under_way).await.unwrap();
    assert_eq!(done.state.name(), "COMPLETED");
    assert_eq!(
        (done.charge(), done.driver_due()),
        (Some(usd(1840)), Some(usd(1120)))
    );
    store.advance(1_000_000);
    assert_eq!(
        sweep(&store.trips).await,
        0,
        "a trip that has ended has no deadline"
    );
}

#[tokio::test]
async fn a_rider_can_request_a_trip_when_the_last_ride_is_overdue() {
    let store = Store::new().await;
    let ride = store.offered(1).await.id;
    let commands = [
        accept(driver(1), 1),
        arrive(driver(1)),
        start_ride(driver(1)),
    ];
    store.execute_all(ride, commands).await;
    let order = || {
        let mut new = new_trip(rider(1));
        new.quote.expires_at += chrono::TimeDelta::days(1);
        store.trips.create(key(), new)
    };
    // The quote has a driving time of 720 s. The ride can take half an hour longer.
    store.advance(720 + 1800);
    assert_eq!(state_or_reason(&order().await), "RIDER_BUSY");
    store.advance(1);
    assert_eq!(state_or_reason(&order().await), "REQUESTED");
    let done = store.trips.get(ride).await.unwrap();
    assert_eq!(done.state.name(), "COMPLETED");
    assert_eq!(
        (done.charge(), done.driver_due()),
        (Some(usd(1840)), Some(usd(1120)))
    );
}

#[tokio::test]
async fn a_driver_who_does_not_arrive_in_time_loses_the_trip() {
    let store = Store::new().await;
    let trip = store.en_route(1).await.id;
    store.advance(900);
    assert_eq!(sweep(&store.trips).await, 0, "the deadline has not passed");
    store.manual_clock.advance(Duration::from_micros(1));
    assert_eq!(sweep(&store.trips).await, 1);
    let searched = store.trips.get(trip).await.unwrap();
    assert_eq!(searched.state, State::Requested);
    assert_eq!(searched.excluded[0].reason, ExclusionReason::PickupTimeout);
    let whole_search = searched.updated_at + chrono::TimeDelta::seconds(480);
    assert_eq!(searched.request_expires_at, whole_search);
    assert_eq!(
        state_or_reason(&store.execute(trip, arrive(driver(1))).await),
        "TRIP_STALLED"
    );
    assert_eq!(
        state_or_reason(&store.execute(trip, offer_to(driver(1))).await),
        "DRIVER_EXCLUDED"
    );
    let offered = store.execute(trip, offer_to(driver(2))).await.unwrap();
    assert_eq!(offered.offer_number, 2);
}

#[tokio::test]
async fn the_sweeper_activates_a_booked_trip() {
    let store = Store::new().await;
    let trip = store.book(1, 3600).await;
    assert_eq!(trip.state.name(), "SCHEDULED");
    store.advance(301);
    assert_eq!(sweep(&store.trips).await, 1, "the reminder");
    store.advance(2399);
    assert_eq!(sweep(&store.trips).await, 0);
    store.advance(1);
    assert_eq!(sweep(&store.trips).await, 1);
    let activated = store.trips.get(trip.id).await.unwrap();
    assert_eq!((activated.state, activated.version), (State::Requested, 3));
    assert_eq!(sweep(&store.trips).await, 0, "the search has just begun");
}

#[tokio::test]
async fn a_booked_trip_does_not_count_as_active() {
    let store = Store::new().await;
    let now = store.request(1).await.id;
    for hours in 1..=3 {
        assert_eq!(store.book(1, hours * 3600).await.state.name(), "SCHEDULED");
    }
    assert_eq!(
        state_or_reason(&store.trips.create(key(), new_trip(rider(1))).await),
        "RIDER_BUSY"
    );
    store.execute_all(now, [cancel(rider(1))]).await;
    store.request(1).await;
}

#[tokio::test]
async fn booked_trips_begin_on_time_whatever_other_trips_their_rider_has() {
    let store = Store::new().await;
    let booked = [store.book(1, 901).await.id, store.book(1, 901).await.id];
    let busy = store.en_route(1).await.id;
    let riding = store.execute_all(busy, [start_ride(driver(1))]).await;
    // The rider's next request would complete this ride as overdue.
    store.advance(720 + 1801);
    assert_eq!(sweep(&store.trips).await, 2);
    for trip in booked {
        assert_eq!(store.trips.get(trip).await.unwrap().state, State::Requested);
    }
    assert_eq!(store.trips.get(busy).await.unwrap(), riding);
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_sweepers_execute_a_deadline_once() {
    let store = Store::new().await;
    for n in 1..=10 {
        store.offered(n).await;
    }
    store.advance(20);
    let sweeps = (0..4).map(|_| sweep(&store.trips));
    // A sweeper may give up after a conflict. The next sweep finds the remaining trips.
    futures::future::join_all(sweeps).await;
    while sweep(&store.trips).await > 0 {}
    let versions: Vec<i64> = sqlx::query_scalar("SELECT version FROM trips")
        .fetch_all(store.pg.pool())
        .await
        .unwrap();
    assert_eq!(versions, [3; 10]);
}

#[tokio::test]
async fn a_locked_trip_is_skipped() {
    let store = Store::new().await;
    let trip = store.offered(1).await.id;
    store.advance(20);
    let mut elsewhere = store.begin("BEGIN; SELECT FROM trips FOR UPDATE").await;
    assert_eq!(store.trips.execute_due_deadline(trip).await.unwrap(), None);
    sqlx::raw_sql("ROLLBACK")
        .execute(&mut *elsewhere)
        .await
        .unwrap();
    assert!(
        store
            .trips
            .execute_due_deadline(trip)
            .await
            .unwrap()
            .is_some()
    );
}

#[tokio::test]
async fn a_failing_trip_is_delayed_and_does_not_block_others() {
    let store = Store::new().await;
    let broken = store.offered(1).await.id;
    break_trip(&store, broken).await;
    store.advance(1);
    let other = store.offered(2).await.id;
    store.advance(20);
    let mut sweeper = Sweeper::new(store.trips.0.clone());
    let mut now = Instant::now();
    assert_eq!(
        sweeper.sweep(now).await.unwrap(),
        swept(2, 1),
        "one failing trip must not fail the sweep"
    );
    let state = store.trips.get(other).await.unwrap().state;
    assert_eq!(state, State::Requested);
    for rest_ms in [100, 200, 400] {
        now += Duration::from_millis(rest_ms - 1);
        assert_eq!(sweeper.sweep(now).await.unwrap(), swept(0, 0), "{rest_ms}");
        // The delay is doubled as a float, so it can be some nanoseconds longer.
        now += Duration::from_millis(2);
        assert_eq!(sweeper.sweep(now).await.unwrap(), swept(1, 0), "{rest_ms}");
    }
    store.run_sql("DROP TRIGGER broken ON trips").await;
    now += Duration::from_secs(30);
    assert_eq!(
        sweeper.sweep(now).await.unwrap(),
        swept(1, 1),
        "the trip must be retried"
    );
}

#[tokio::test]
async fn a_booked_trip_that_waited_long_for_its_driver_is_retried_within_seconds() {
    let store = Store::new().await;
    let booked = store.book(2, 1500).await.id;
    let promise = promise_by(driver(1));
    store.trips.promise(key(), booked, promise).await.unwrap();
    let busy = store.en_route(1).await.id;
    store.execute_all(busy, [start_ride(driver(1))]).await;
    // The driver's offer is due, and the search for others begins in five minutes.
    store.advance(301);
    let mut sweeper = Sweeper::new(store.trips.0.clone());
    let mut now = Instant::now();
    for _ in 0..12 {
        assert_eq!(sweeper.sweep(now).await.unwrap(), swept(1, 0));
        now += Duration::from_secs(30);
    }
    assert_eq!(sweeper.sweep(now).await.unwrap(), swept(1, 0));
    store.execute_all(busy, [force_complete()]).await;
    now += Duration::from_secs(3);
    assert_eq!(sweeper.sweep(now).await.unwrap(), swept(1, 1));
    let state = store.trips.get(booked).await.unwrap().state;
    assert_eq!(state.name(), "OFFERED");
}

#[tokio::test]
async fn a_full_batch_of_locked_trips_does_not_block_the_next_trip() {
    let store = Store::new().await;
    for n in 1..=64 {
        store.request(n).await;
    }
    let _elsewhere = store.begin("BEGIN; SELECT FROM trips FOR UPDATE").await;
    store.advance(1);
    let last = store.request(65).await.id;
    store.advance(481);
    let mut sweeper = Sweeper::new(store.trips.0.clone());
    let now = Instant::now();
    assert_eq!(sweeper.sweep(now).await.unwrap(), swept(64, 0));
    assert_eq!(sweeper.sweep(now).await.unwrap(), swept(1, 1));
    assert_eq!(store.trips.get(last).await.unwrap().state.name(), "EXPIRED");
}
