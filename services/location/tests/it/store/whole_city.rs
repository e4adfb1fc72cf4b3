//! Counts, supply and watches of one replica include the drivers of the others.

use std::{sync::Arc, time::Duration};

use hexcab_bus::{BusConfig, topic};
use hexcab_chassis::{Clock, Tasks};
use hexcab_proto::{
    common::v1::LatLng,
    location::v1::{CountCellsRequest, GetDriverPositionRequest, Ping, WatchAreaRequest},
};
use hexcab_testkit::{Broker, TEST_TIMEOUT, eventually};
use hexcab_types::Point;

use super::{keyspace, north, ping_at, replicas::two_replicas, wait_for_store};
use crate::{
    service::{CENTRE, Service, driver, refusal, start},
    supply::{SupplyCounts, consume_supply, counted},
};

/// Pings of drivers all over the city, in cells where no client searches.
fn scattered(service: &Service, drivers: std::ops::Range<u128>) -> Vec<Ping> {
    let ping = |number: u128| {
        let number32 = number as i32;
        let place = LatLng {
            lat_e7: 376_900_000 + number32 % 10 * 140_000,
            lon_e7: -1_225_000_000 + number32 / 10 * 120_000,
        };
        ping_at(service, number, place)
    };
    drivers.map(ping).collect()
}

async fn count(service: &Service) -> i32 {
    let request = CountCellsRequest {
        city: "sf".into(),
        max_age_ms: 0,
    };
    let answer = service.client.clone().count_cells(request).await.unwrap();
    let cells = answer.into_inner().cells;
    cells.iter().map(|cell| cell.available).sum()
}

#[tokio::test(flavor = "multi_thread")]
async fn each_replica_counts_the_drivers_of_all_replicas() {
    let Some(store) = keyspace().await else {
        return;
    };
    let (mut one, mut other) = two_replicas(store).await;
    wait_for_store(&other.endpoint).await;
    assert_eq!((count(&one).await, count(&other).await), (0, 0));
    assert_eq!(one.report(scattered(&one, 1..51)).await, (50, 0, 0));
    assert_eq!(other.report(scattered(&other, 51..81)).await, (30, 0, 0));
    for replica in [&one, &other] {
        eventually(|| async { (count(replica).await == 80).then_some(()) }).await;
    }
    // A driver who goes offline at one replica is no longer counted by the other.
    one.manual_clock.advance(Duration::from_secs(1));
    let mut last = scattered(&other, 80..81);
    last[0].status = hexcab_proto::location::v1::DriverStatus::Offline.into();
    other.report(last).await;
    eventually(|| async { (count(&one).await == 79).then_some(()) }).await;
    one.stop().await;
    other.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_replica_publishes_the_supply_of_all_replicas() {
    let Some(store) = keyspace().await else {
        return;
    };
    let clock = Clock::manual(start());
    let mut replicas = Vec::new();
    let mut streams = Vec::new();
    for _ in 0..2 {
        // Each replica has its own broker, so that the test knows whose count it reads.
        let broker = Broker::start();
        broker.create_topic(topic::SUPPLY, 1);
        let kafka = BusConfig::for_tests(broker.brokers());
        let counts = Arc::new(SupplyCounts::default());
        let tasks = Tasks::new();
        consume_supply(&kafka, &counts, &tasks);
        let service = Service::with_store_and_supply(store.clone(), kafka, clock.clone()).await;
        wait_for_store(&service.endpoint).await;
        replicas.push(service);
        streams.push((counts, tasks, broker));
    }
    let first = scattered(&replicas[0], 1..51);
    let second = scattered(&replicas[1], 51..81);
    replicas[0].report(first).await;
    replicas[1].report(second).await;
    for (counts, tasks, _broker) in streams {
        // The clock is slow, so that no position becomes too old before the test times out.
        eventually(|| async {
            clock.1.advance(Duration::from_millis(50));
            (counted(&counts) == Some(80)).then_some(())
        })
        .await;
        tasks.stop(TEST_TIMEOUT).await;
    }
    for service in replicas {
        service.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_watch_includes_the_drivers_of_other_replicas() {
    let Some(store) = keyspace().await else {
        return;
    };
    let (mut one, other) = two_replicas(store).await;
    wait_for_store(&other.endpoint).await;
    let cell = Point::from_e7(CENTRE.lat_e7, CENTRE.lon_e7).unwrap();
    let request = WatchAreaRequest {
        city: "sf".into(),
        cells: vec![cell.cell(9).unwrap().to_u64()],
        interval_ms: 200,
        max_age_ms: 180_000,
        needs: Vec::new(),
    };
    one.report(vec![ping_at(&one, 1, CENTRE)]).await;
    let mut client = other.client.clone();
    let answers = client.watch_area(request).await.unwrap().into_inner();
    let answers = tokio::sync::Mutex::new(answers);
    let next = || async {
        other.manual_clock.advance(Duration::from_millis(10));
        let mut answers = answers.lock().await;
        tokio::time::timeout(Duration::from_millis(5), answers.message())
            .await
            .ok()
            .map(|answer| answer.unwrap().unwrap())
    };
    let come = eventually(next).await;
    assert_eq!(come.drivers[0].driver, driver(1));
    // The driver leaves the watched area, and only the other replica receives the ping.
    let away = Ping {
        record_time_ms: one.now_ms(),
        ..ping_at(&one, 1, north(1_000))
    };
    assert_eq!(one.report(vec![away]).await, (1, 0, 0));
    let left = eventually(next).await;
    assert_eq!(left.left_drivers, [driver(1)]);
    one.stop().await;
    other.stop().await;
}

/// A simulated city is restarted at an earlier time with the same store.
#[tokio::test(flavor = "multi_thread")]
async fn saved_positions_from_the_far_future_are_ignored() {
    let Some(store) = keyspace().await else {
        return;
    };
    let later = start() + chrono::TimeDelta::hours(1);
    let before = Service::with_store(store.clone(), Clock::manual(later)).await;
    wait_for_store(&before.endpoint).await;
    let mut before = before;
    before.report(scattered(&before, 1..21)).await;
    before.stop().await; // this includes the final flush
    let mut again = Service::with_store(store, Clock::manual(start())).await;
    wait_for_store(&again.endpoint).await;
    // This request reads the driver's row from the store.
    let asked = GetDriverPositionRequest { driver: driver(1) };
    let answer = again.client.get_driver_position(asked).await;
    assert_eq!(refusal(answer).0, "DRIVER_NOT_SEEN");
    again.report(scattered(&again, 1..21)).await;
    assert_eq!(count(&again).await, 20);
    again.stop().await;
}
