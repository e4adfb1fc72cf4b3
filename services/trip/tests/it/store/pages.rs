//! Lists of trips.

use hexcab_pg::{Pg, PgConfig};
use hexcab_trip::store::TripFilter;
use hexcab_types::{CityId, Page};

use super::*;

#[tokio::test]
async fn pages_list_every_trip_once_newest_first() {
    type Narrow = fn(&mut TripFilter);
    let store = Store::new().await;
    let mut made = Vec::new();
    for n in 1..=7 {
        made.push(store.request(n).await.id);
        // Some trips have the same creation time, and a page must not skip them.
        if n % 2 == 0 {
            store.advance(1);
        }
    }
    store.execute_all(made[0], [offer_to(driver(1))]).await;
    // Without states, a list also has the trips that have ended.
    let ride = [
        offer_to(driver(2)),
        accept(driver(2), 1),
        start_ride(driver(2)),
        force_complete(),
    ];
    store.execute_all(made[1], ride).await;
    let ids = |trips: &[Trip]| trips.iter().map(|trip| trip.id).collect::<Vec<_>>();

    let mut seen = Vec::new();
    let mut filter = TripFilter {
        page: Page::first(3),
        ..TripFilter::default()
    };
    loop {
        let (page, next) = store.trips.list(&filter).await.unwrap();
        assert!(page.is_sorted_by_key(|trip| std::cmp::Reverse((trip.created_at, trip.id))));
        seen.extend(ids(&page));
        filter.page.after = next;
        if next.is_none() {
            break;
        }
    }
    assert_eq!(seen.len(), 7);
    made.sort();
    let mut sorted = seen.clone();
    sorted.sort();
    assert_eq!(sorted, made);

    let cases: [(Narrow, usize); 8] = [
        (|it| it.rider = Some(rider(3)), 1),
        (|it| it.rider = Some(rider(2)), 1),
        (|it| it.driver = Some(driver(1)), 1),
        (|it| it.driver = Some(driver(2)), 1),
        (|it| it.driver = Some(driver(3)), 0),
        (|it| it.states = vec!["REQUESTED", "OFFERED"], 6),
        (|it| it.city = Some(CityId::new("sf").unwrap()), 7),
        (|it| it.city = Some(CityId::new("nyc").unwrap()), 0),
    ];
    for (narrow, expected) in cases {
        let mut filter = TripFilter {
            page: Page::first(100),
            ..TripFilter::default()
        };
        narrow(&mut filter);
        let (found, _) = store.trips.list(&filter).await.unwrap();
        assert_eq!(found.len(), expected, "{filter:?}");
    }
}

/// Copies the only trip a thousand times.
const COPY: &str = "
    ALTER TABLE trips DISABLE TRIGGER USER;
    DO $$
    DECLARE
        copied text := (SELECT string_agg(attname, ', ') FROM pg_attribute WHERE attrelid = 'trips'::regclass AND attnum > 0
                            AND NOT attisdropped AND attgenerated = '' AND attname NOT IN ('id', 'quote'));
    BEGIN
        EXECUTE format('INSERT INTO trips (id, quote, %1$s) SELECT gen_random_uuid(), gen_random_uuid(), %1$s
                        FROM trips, generate_series(1, 1000)', copied);
    END $$;
    ALTER TABLE trips ENABLE TRIGGER USER;
    ANALYZE trips";

#[tokio::test]
async fn the_present_trip_of_a_person_is_found_without_reading_their_earlier_ones() {
    let store = Store::new().await;
    let complete = complete_ride(driver(1));
    let ended = store.en_route(1).await.id;
    store
        .execute_all(ended, [start_ride(driver(1)), complete])
        .await;
    store.run_sql(COPY).await;
    let present = store.en_route(1).await.id;

    // Postgres counts the rows that a transaction reads. All reads use the only connection, and so
    // the transaction that begins here.
    let config = config_with_long_timeouts(&store.db);
    let config = PgConfig {
        max_connections: 1,
        idle_in_transaction_timeout_ms: config.statement_timeout_ms,
        ..config
    };
    let pg = Pg::connect(&config, "one connection").await.unwrap();
    sqlx::raw_sql("BEGIN").execute(pg.pool()).await.unwrap();
    let rows_read = async || -> i64 {
        let sql = "SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_xact_user_tables WHERE relid = 'trips'::regclass";
        sqlx::query_scalar(sql).fetch_one(pg.pool()).await.unwrap()
    };
    let (clock, _manual_clock) = Clock::manual(start());
    let trips = Store::client(&pg, clock);
    let of_driver = TripFilter {
        driver: Some(driver(1)),
        states: vec!["OFFERED", "EN_ROUTE", "ARRIVED", "IN_PROGRESS"],
        page: Page::first(10),
        ..TripFilter::default()
    };
    let of_rider = TripFilter {
        driver: None,
        rider: Some(rider(1)),
        ..of_driver.clone()
    };
    for filter in [of_driver, of_rider] {
        let before = rows_read().await;
        let (found, _) = trips.list(&filter).await.unwrap();
        assert_eq!((found[0].id, found.len()), (present, 1));
        let read = rows_read().await - before;
        assert!(read < 100, "{read} rows were read for {filter:?}");
    }
}
