//! Replicas that share a real Cassandra. Without Cassandra these tests print a message to standard
//! error and test nothing.

mod log;
mod outage;
mod replica;
mod replicas;
mod restarts;
mod staleness;
mod tables;
mod tls;
mod tracks;
mod whole_city;

use std::sync::atomic::{AtomicU32, Ordering};

use hexcab_location::store::{Layout, StoreConfig};
use hexcab_proto::{
    common::v1::LatLng,
    location::v1::{FindNearbyRequest, NearbyDriver, Ping},
};
use hexcab_testkit::eventually;

use crate::service::{Client, Service, around_centre, north};

/// The configuration of a new keyspace on the shared node; `None` without Cassandra. Positions are
/// written and read more often than by default, so that tests finish sooner.
async fn keyspace() -> Option<StoreConfig> {
    static COUNT: AtomicU32 = AtomicU32::new(0);
    let node = tokio::task::spawn_blocking(hexcab_testkit::cassandra)
        .await
        .unwrap()?;
    let count = COUNT.fetch_add(1, Ordering::Relaxed);
    Some(StoreConfig {
        nodes: node.addr().to_string(),
        keyspace: format!("test_{}_{count}", std::process::id()),
        flush_ms: 100,
        refresh_ms: 200,
        count_refresh_ms: 1_000,
        // Some tests connect through a proxy, which has no such port.
        shard_aware_port: false,
        ..StoreConfig::default()
    })
}

/// Lets a test run with each layout, in a keyspace of its own.
async fn for_each_layout(test: impl AsyncFn(StoreConfig)) {
    for layout in [Layout::Cells, Layout::Log] {
        if let Some(store) = keyspace().await {
            eprintln!("layout: {layout:?}");
            test(StoreConfig { layout, ..store }).await;
        }
    }
}

/// The drivers near a point, nearest first.
async fn found(client: &Client, point: LatLng) -> Vec<NearbyDriver> {
    let asked = FindNearbyRequest {
        point: Some(point),
        limit: 200,
        ..around_centre()
    };
    client
        .clone()
        .find_nearby(asked)
        .await
        .unwrap()
        .into_inner()
        .drivers
}

fn ping_at(service: &Service, number: u128, point: LatLng) -> Ping {
    Ping {
        lat_e7: point.lat_e7,
        lon_e7: point.lon_e7,
        ..service.ping(number)
    }
}

/// Waits until the replica reports that the store is available.
async fn wait_for_store(endpoint: &str) {
    eventually(|| async { outage::is_store_available(endpoint).await.then_some(()) }).await;
}
