//! The options of the tables, and reads that never have to skip tombstones.

use std::{collections::HashMap, process::Command, time::Duration};

use hexcab_chassis::Clock;
use hexcab_proto::location::v1::Ping;
use hexcab_testkit::{TEST_TIMEOUT, eventually, seeded};
use rand::RngExt as _;
use scylla::client::{session::Session, session_builder::SessionBuilder};

use super::{found, keyspace, north, ping_at, wait_for_store};
use crate::service::{Service, start};

/// Number of rounds in which drivers come, go and change cells, and the time between two of them:
/// five minutes in total.
const TURNS: usize = 75;
const TURN: Duration = Duration::from_secs(4);
const DRIVERS: u128 = 300;

pub async fn session(nodes: &str) -> Session {
    SessionBuilder::new()
        .known_node(nodes)
        .connection_timeout(TEST_TIMEOUT)
        .build()
        .await
        .unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn rows_expire_and_an_erasure_outlasts_its_tracks() {
    let Some(store) = keyspace().await else {
        return;
    };
    hexcab_location::store::migrate(&store).await.unwrap();
    let session = session(&store.nodes).await;
    // The migration also corrects a table that exists.
    let shorten = format!(
        "ALTER TABLE {}.track_chunks WITH gc_grace_seconds = 10800",
        store.keyspace
    );
    session.query_unpaged(shorten, ()).await.unwrap();
    hexcab_location::store::migrate(&store).await.unwrap();
    let cql = "SELECT table_name, default_time_to_live, gc_grace_seconds FROM system_schema.tables WHERE keyspace_name = ?";
    let answer = session
        .query_unpaged(cql, (&store.keyspace,))
        .await
        .unwrap()
        .into_rows_result()
        .unwrap();
    let tables: Vec<(String, i32, i32)> = answer.rows().unwrap().map(Result::unwrap).collect();
    assert_eq!(
        tables,
        [
            ("driver_by_cell".to_owned(), 180, 120),
            ("driver_last".to_owned(), 180, 120),
            ("position_chunks".to_owned(), 180, 120),
            ("position_logs".to_owned(), 180, 120),
            ("track_chunks".to_owned(), 86_400, 86_400)
        ]
    );
    if is_scylla(&session).await {
        assert_tombstones_need_no_repair(&session, &store.keyspace).await;
    }
}

async fn is_scylla(session: &Session) -> bool {
    let cql = "SELECT table_name FROM system_schema.tables \
               WHERE keyspace_name = 'system_schema' AND table_name = 'scylla_tables'";
    let response = session.query_unpaged(cql, ()).await.unwrap();
    response.into_rows_result().unwrap().rows_num() > 0
}

/// The migration ignores a syntax error in `tombstone_gc`, because Cassandra lacks the option.
async fn assert_tombstones_need_no_repair(session: &Session, keyspace: &str) {
    let cql = "SELECT table_name, extensions FROM system_schema.tables WHERE keyspace_name = ?";
    let response = session.query_unpaged(cql, (keyspace,)).await.unwrap();
    let tables = response.into_rows_result().unwrap();
    for row in tables.rows::<(String, HashMap<String, Vec<u8>>)>().unwrap() {
        let (table, extensions) = row.unwrap();
        // ScyllaDB serializes the option as strings with their lengths.
        let option = String::from_utf8_lossy(&extensions["tombstone_gc"]);
        let mode = if table == "track_chunks" {
            "timeout"
        } else {
            "immediate"
        };
        assert!(option.contains(mode), "{table}: {option:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn migrate_reports_a_keyspace_with_another_replication() {
    let Some(store) = keyspace().await else {
        return;
    };
    hexcab_location::store::migrate(&store).await.unwrap();
    let advises_to_drop = |factor: u8| {
        let replication =
            format!("{{'class': 'NetworkTopologyStrategy', 'replication_factor': {factor}}}");
        let output = Command::new(env!("CARGO_BIN_EXE_hexcab-location"))
            .arg("migrate")
            .env_clear()
            .env("HEXCAB_STORE__NODES", &store.nodes)
            .env("HEXCAB_STORE__KEYSPACE", &store.keyspace)
            .env("HEXCAB_STORE__REPLICATION", replication)
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        let log = [output.stdout, output.stderr].concat();
        String::from_utf8_lossy(&log).contains(&format!("DROP KEYSPACE {}", store.keyspace))
    };
    assert!(!advises_to_drop(1));
    assert!(advises_to_drop(3));
}

#[tokio::test(flavor = "multi_thread")]
async fn no_read_has_to_skip_tombstones() {
    let Some(store) = keyspace().await else {
        return;
    };
    let session = session(&store.nodes).await;
    // Only Cassandra has a table that counts them. The service's statements are the same for both.
    if is_scylla(&session).await {
        return;
    }
    let (_, mut chance) = seeded("churn");
    let clock = Clock::manual(start());
    let mut service = Service::with_store(store.clone(), clock.clone()).await;
    wait_for_store(&service.endpoint).await;
    let other = Service::with_store(store.clone(), clock).await;
    for _ in 0..TURNS {
        let mut pings: Vec<Ping> = Vec::new();
        for number in 1..=DRIVERS {
            if chance.random_bool(0.5) {
                pings.push(ping_at(
                    &service,
                    number,
                    north(chance.random_range(0..9_000)),
                ));
            }
        }
        service.report(pings).await;
        for metres in [0, 4_000, 8_000] {
            found(&other.client, north(metres)).await;
        }
        service.manual_clock.advance(TURN);
    }
    let read = |table| tombstones(&session, &store.keyspace, table);
    // Active cells are read in the background.
    let (most, _) = eventually(|| async {
        found(&other.client, north(0)).await;
        let read = read("driver_by_cell").await;
        (read.1 > 10).then_some(read)
    })
    .await;
    let (most_by_driver, _) = read("driver_last").await;
    // Cassandra's histogram has no 0: the value 1 means none or one.
    assert!(
        most <= 1.0 && most_by_driver <= 1.0,
        "{most} {most_by_driver}"
    );
    service.stop().await;
    other.stop().await;
}

/// The maximum number of tombstones in a read of this table, and the number of reads. A table
/// without reads has no row.
async fn tombstones(session: &Session, keyspace: &str, table: &str) -> (f64, i64) {
    let cql = "SELECT max, count FROM system_views.tombstones_per_read WHERE keyspace_name = ? AND table_name = ?";
    let answer = session
        .query_unpaged(cql, (keyspace, table))
        .await
        .unwrap()
        .into_rows_result()
        .unwrap();
    answer.maybe_first_row().unwrap().unwrap_or_default()
}
