//! Trips move into tables by month some time after their end, and nobody notices.

use std::sync::atomic::{AtomicBool, Ordering};

use hexcab_chassis::Clock;
use hexcab_pg::Pg;
use hexcab_proto::erased::ErasedPerson;
use hexcab_testkit::TestDb;
use hexcab_trip::{app, domain::Actor, store::TripFilter};
use hexcab_types::{Page, TripId};
use sqlx::migrate::Migrator;
use tokio::sync::Notify;
use uuid::Uuid;

use crate::fixture::*;

/// The tables that have trips or events, with the number of their rows.
async fn tables(store: &Store) -> String {
    let counts = "SELECT string_agg(name || ' ' || rows, ', ' ORDER BY name COLLATE \"C\") FROM (
        SELECT tableoid::regclass::text, count(*) FROM trips GROUP BY 1 UNION ALL
        SELECT tableoid::regclass::text, count(*) FROM trip_events GROUP BY 1) AS counts (name, rows)";
    text(store, counts).await
}

async fn text(store: &Store, sql: &'static str) -> String {
    let text = sqlx::query_scalar(sql).fetch_one(store.pg.pool());
    text.await.unwrap()
}

#[tokio::test]
async fn a_trip_moves_30_days_after_its_end_and_is_found_as_before() {
    let store = Store::new().await;
    let trip = store.en_route(1).await.id;
    let ending = key();
    let result = store.trips.execute(ending, trip, force_end()).await;
    let ended = result.unwrap();
    let events = store.trips.events(trip).await.unwrap();
    let refusal = state_or_reason(&store.execute(trip, cancel(rider(1))).await);
    store
        .trips
        .block(trip, Actor::Rider(rider(1)))
        .await
        .unwrap();
    store.request(2).await;

    store.advance(UNTIL_MOVED_S - 1);
    store.move_ended_trips().await;
    assert_eq!(tables(&store).await, "trip_events 5, trips 2");
    store.advance(1);
    store.move_ended_trips().await;
    assert_eq!(
        tables(&store).await,
        "trip_events 1, trip_events_2026_06 4, trips 1, trips_2026_06 1"
    );

    assert_eq!(store.trips.get(trip).await.unwrap(), ended);
    assert_eq!(store.trips.events(trip).await.unwrap(), events);
    let filter = TripFilter {
        rider: Some(rider(1)),
        page: Page::first(9),
        ..TripFilter::default()
    };
    let (listed, _) = store.trips.list(&filter).await.unwrap();
    assert_eq!(listed, std::slice::from_ref(&ended));
    let repeated = store.trips.execute(ending, trip, force_end()).await;
    assert_eq!(repeated.unwrap(), ended);
    let cancelled = store.execute(trip, cancel(rider(1))).await;
    assert_eq!(state_or_reason(&cancelled), refusal);
    let blocked = store.trips.block(trip, Actor::Driver(driver(1))).await;
    blocked.unwrap();

    let person = ErasedPerson::Rider(rider(1));
    let erased = store.trips.erase(person, |_, _| Ok(Some(Vec::new())));
    erased.await.unwrap();
    let left = store.trips.get(trip).await.unwrap();
    assert_ne!(left.order.pickup, ended.order.pickup);
    let events = store.trips.events(trip).await.unwrap();
    assert!(events.iter().all(Vec::is_empty));
}

#[tokio::test]
async fn no_trip_moves_into_a_table_that_was_just_created() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    store.execute_all(trip, [force_end()]).await;
    store.advance(UNTIL_MOVED_S);
    // A time in the future stays recent, however slow the test is.
    let create = "SELECT create_trip_month('2026-06-01Z');
        UPDATE trip_months SET create_time = now() + interval '1 day'";
    sqlx::raw_sql(create)
        .execute(store.pg.pool())
        .await
        .unwrap();
    assert_eq!(store.trips.move_ended_trips().await.unwrap(), 0);
}

/// How the first release creates a trip. `$2` is a number of days after 1 January 2026.
const REQUEST: &str = "
    INSERT INTO trips (id, version, epoch, state, last_event, rider, city, product, pickup_lat_e7, pickup_lon_e7,
        dropoff_lat_e7, dropoff_lon_e7, quote, currency, fare_minor, driver_pay_minor, tax_minor, cancellation_minor,
        duration_s, distance_m, start_code, payment_method, created_at, request_expires_at, excluded_drivers,
        excluded_epochs, excluded_reasons, updated_at)
    SELECT $1, 1, 0, 'REQUESTED', 'TripRequested', $1, 'sf', 'standard', 377749000, -1224194000, 377955000, -1223937000,
        $1, 'USD', 1840, 1120, 58, 500, 720, 4100, '4711', 'CARD', at, at, '{}', '{}', '{}', at
    FROM (SELECT timestamptz '2026-01-01Z' + $2 * interval '24 hours') AS now (at)";
const CANCEL: &str = "
    UPDATE trips SET version = version + 1, state = 'CANCELLED', last_event = 'TripCancelled', charge_minor = 0,
        driver_due_minor = 0, cancelled_by = 'RIDER_CHANGED_MIND', ended_at = timestamptz '2026-01-01Z' + $2 * interval '24 hours'
    WHERE id = $1";

/// Requests and cancels a trip with the columns of the first release.
async fn write_as_first_release(pg: &Pg, day: i32) -> TripId {
    let trip = Uuid::new_v4();
    for change in [REQUEST, CANCEL] {
        let sql = format!(
            "WITH changed AS ({change} RETURNING id, version, last_event, updated_at),
             new_event AS (
                 INSERT INTO trip_events (trip, version, kind, occurred_at, event, payload)
                 SELECT id, version, last_event, updated_at, gen_random_uuid(), uuid_send(id) FROM changed RETURNING *)
             INSERT INTO outbox (event_id, topic, key, kind, source, subject, occur_time, payload)
             SELECT event, 'hexcab.trip.v1', 'sf', kind, 'trip', 'trips/' || trip, occurred_at, payload FROM new_event"
        );
        let query = sqlx::query(sqlx::AssertSqlSafe(sql)).bind(trip).bind(day);
        query.execute(pg.pool()).await.unwrap();
    }
    trip.into()
}

async fn migrate_up_to(pg: &Pg, version: i64) {
    let all = app::DATABASE.migrations.iter();
    let migrator = Migrator {
        migrations: all.filter(|it| it.version <= version).cloned().collect(),
        ..Migrator::DEFAULT
    };
    pg.migrate(&migrator).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn data_of_the_first_release_is_divided_while_that_release_writes() {
    let db = TestDb::create("months").await;
    let config = config_with_long_timeouts(&db);
    let pg = Pg::connect(&config, "test").await.unwrap();
    hexcab_bus::migrate(&pg).await.unwrap();
    migrate_up_to(&pg, 2).await;
    let mut written = vec![write_as_first_release(&pg, 0).await];
    migrate_up_to(&pg, 299).await;

    let is_writing = Notify::new();
    let is_migrated = AtomicBool::new(false);
    tokio::join!(
        async {
            is_writing.notified().await;
            app::DATABASE.migrate(&pg).await.unwrap();
            is_migrated.store(true, Ordering::Relaxed);
        },
        async {
            while !is_migrated.load(Ordering::Relaxed) {
                written.push(write_as_first_release(&pg, 1).await);
                is_writing.notify_one();
            }
        }
    );
    let old = written.len();
    written.push(write_as_first_release(&pg, 40).await);

    let (clock, manual_clock) = Clock::manual(start());
    let trips = Store::client(&pg, clock);
    let store = Store {
        db,
        pg,
        trips,
        manual_clock,
    };
    let checksum = "SELECT md5((SELECT string_agg(t::text, '' ORDER BY id) FROM trips t)
        || (SELECT string_agg(e::text, '' ORDER BY trip, version) FROM trip_events e))";
    let before = text(&store, checksum).await;
    store.move_ended_trips().await;
    let events = old * 2;
    assert_eq!(
        tables(&store).await,
        format!("trip_events {events}, trip_events_2026_02 2, trips {old}, trips_2026_02 1")
    );

    let all = "UPDATE trip_months_start SET created_after = '-infinity'";
    sqlx::query(all).execute(store.pg.pool()).await.unwrap();
    store.move_ended_trips().await;
    assert_eq!(
        tables(&store).await,
        format!(
            "trip_events_2026_01 {events}, trip_events_2026_02 2, trips_2026_01 {old}, trips_2026_02 1"
        )
    );
    assert_eq!(text(&store, checksum).await, before);
    let keys = text(&store, "SELECT count(*)::text FROM trip_keys").await;
    assert_eq!(keys, written.len().to_string());
    let first = store.trips.get(written[0]).await.unwrap();
    assert_eq!(first.state.name(), "CANCELLED");
    write_as_first_release(&store.pg, 41).await;
}
