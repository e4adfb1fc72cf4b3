//! Replicas are killed and restarted, and the others and the restarted one know the drivers.
//! `./dev bench location --outage` measures how long this takes with a large fleet.

use std::process::{Command, Stdio};

use hexcab_location::store::{Layout, StoreConfig};
use hexcab_testkit::eventually;

use super::{
    for_each_layout, keyspace,
    replica::{Replica, count},
    tables::session,
    wait_for_store,
};

/// More than fit into one chunk of a log.
const DRIVERS: u128 = 1_100;

async fn wait_for_all_drivers(replica: &Replica) {
    eventually(|| async { (count(&replica.client).await? == DRIVERS as i64).then_some(()) }).await;
}

/// A running replica reads the table of cells, and a starting one that of the newest positions. A
/// write can reach the first and time out for the second, which the next flush repairs.
async fn wait_for_newest_positions(store: &StoreConfig) {
    let session = session(&store.nodes).await;
    let cql = format!("SELECT count(*) FROM {}.driver_last", store.keyspace);
    eventually(|| async {
        let answer = session.query_unpaged(cql.as_str(), ()).await.ok()?;
        let rows = answer.into_rows_result().unwrap();
        let (saved,): (i64,) = rows.single_row().unwrap();
        (saved == DRIVERS as i64).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_drivers_of_a_killed_replica_are_known_to_others_and_after_its_restart() {
    for_each_layout(kill_and_restart).await;
}

async fn kill_and_restart(store: StoreConfig) {
    let mut killed = Replica::start(&store).await;
    wait_for_store(&killed.endpoint).await;
    let other = Replica::start(&store).await;
    killed.report_drivers(1..DRIVERS + 1).await;
    wait_for_all_drivers(&other).await;
    if store.layout == Layout::Cells {
        wait_for_newest_positions(&store).await;
    }
    killed.kill();
    // Without read-through, the replica knows only the positions that it loaded at its start.
    let successor = Replica::with_settings(&store, &["store.read_through=false"]).await;
    wait_for_all_drivers(&successor).await;
    // The drivers' streams reconnect to another replica.
    other.report_drivers(1..DRIVERS + 1).await;
    wait_for_all_drivers(&other).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn migrate_creates_the_tables_for_a_replica_that_does_not() {
    let without = Command::new(env!("CARGO_BIN_EXE_hexcab-location"))
        .arg("migrate")
        .env_clear()
        .stderr(Stdio::null())
        .status();
    assert!(
        !without.unwrap().success(),
        "migrate must fail without a store"
    );
    let Some(store) = keyspace().await else {
        return;
    };
    let migrate = || {
        Command::new(env!("CARGO_BIN_EXE_hexcab-location"))
            .args(["migrate", "--set", &format!("store.nodes={}", store.nodes)])
            .args(["--set", &format!("store.keyspace={}", store.keyspace)])
            .env_clear()
            .stderr(Stdio::null())
            .status()
            .unwrap()
    };
    let replica = Replica::with_settings(&store, &["store.make_tables=false"]).await;
    assert_eq!(
        count(&replica.client).await,
        Some(0),
        "the replica must work without tables"
    );
    assert!(migrate().success() && migrate().success());
    wait_for_store(&replica.endpoint).await;
}
