//! Replicas find each other's drivers, each at one place.

use std::{collections::BTreeMap, time::Duration};

use hexcab_chassis::Clock;
use hexcab_location::store::StoreConfig;
use hexcab_proto::location::v1::{FindNearbyRequest, GetDriverPositionRequest, NearbyDriver, Ping};
use hexcab_testkit::{eventually, seeded};
use rand::{RngExt as _, seq::SliceRandom as _};

use super::{for_each_layout, north, ping_at};
use crate::service::{CENTRE, Client, Service, around_centre, driver, start};

pub async fn two_replicas(store: StoreConfig) -> (Service, Service) {
    let clock = Clock::manual(start());
    let one = Service::with_store(store.clone(), clock.clone()).await;
    // The first replica creates the tables, as in a deployment.
    super::wait_for_store(&one.endpoint).await;
    (one, Service::with_store(store, clock).await)
}

#[tokio::test(flavor = "multi_thread")]
async fn every_replica_finds_a_driver_by_name() {
    for_each_layout(find_by_name).await;
}

async fn find_by_name(store: StoreConfig) {
    let (mut one, other) = two_replicas(store).await;
    super::wait_for_store(&other.endpoint).await;
    assert_eq!(one.report(vec![one.ping(7)]).await, (1, 0, 0));
    let asked = GetDriverPositionRequest { driver: driver(7) };
    eventually(|| async {
        let mut client = other.client.clone();
        let answer = client.get_driver_position(asked.clone()).await.ok()?;
        (answer.into_inner().position == Some(CENTRE)).then_some(())
    })
    .await;
    one.stop().await;
    other.stop().await;
}

/// All drivers in one response. With two responses, a driver who moves in between could be in both.
async fn find_all(client: &Client) -> Vec<NearbyDriver> {
    let asked = FindNearbyRequest {
        point: Some(north(4_000)),
        radius_m: 6_000,
        limit: 200,
        ..around_centre()
    };
    let answer = client.clone().find_nearby(asked).await.unwrap();
    answer.into_inner().drivers
}

/// Pings go to either replica, from cells that are 8 km apart; some are late, duplicated or out of
/// order.
#[tokio::test(flavor = "multi_thread")]
async fn drivers_who_change_cells_and_replicas_are_found_exactly_once() {
    for_each_layout(change_cells_and_replicas).await;
}

async fn change_cells_and_replicas(store: StoreConfig) {
    const DRIVERS: u128 = 50;
    const STEPS: i64 = 40;
    let (_, mut chance) = seeded("drivers who cross cells");
    let (one, other) = two_replicas(store).await;
    super::wait_for_store(&other.endpoint).await;
    let mut replicas = [one, other];
    let mut newest: BTreeMap<String, Ping> = BTreeMap::new();
    for step in 0..STEPS {
        let mut pings: Vec<Ping> = (1..=DRIVERS)
            .flat_map(|number| {
                let metres = if chance.random_bool(0.5) { 0 } else { 8_000 };
                let ping = Ping {
                    // No two pings of a driver have the same time, because 64 and 101 have no
                    // common divisor.
                    record_time_ms: replicas[0].now_ms() + chance.random_range(-14..14) * 64 + step,
                    ..ping_at(
                        &replicas[0],
                        number,
                        north(metres + chance.random_range(0..500)),
                    )
                };
                vec![ping; chance.random_range(0..3)]
            })
            .collect();
        pings.shuffle(&mut chance);
        for ping in pings {
            let replica = &mut replicas[chance.random_range(0..2)];
            replica.report(vec![ping.clone()]).await;
            let known = newest
                .entry(ping.driver.clone())
                .or_insert_with(|| ping.clone());
            if ping.record_time_ms > known.record_time_ms {
                *known = ping;
            }
        }
        // No response may contain a driver twice.
        for replica in &replicas {
            let drivers = find_all(&replica.client).await;
            let mut names: Vec<_> = drivers.into_iter().map(|found| found.driver).collect();
            let all = names.len();
            names.sort();
            names.dedup();
            assert_eq!(names.len(), all, "a driver was found twice in step {step}");
        }
        replicas[0].manual_clock.advance(Duration::from_millis(100));
    }
    for replica in &replicas {
        eventually(|| async {
            let there: BTreeMap<_, _> = find_all(&replica.client)
                .await
                .into_iter()
                .map(|found| (found.driver, found.position))
                .collect();
            let right = newest.iter().filter(|(driver, ping)| {
                there.get(*driver).is_some_and(|position| {
                    position.is_some_and(|at| (at.lat_e7, at.lon_e7) == (ping.lat_e7, ping.lon_e7))
                })
            });
            (right.count() == newest.len() && there.len() == newest.len()).then_some(())
        })
        .await;
    }
    let [one, other] = replicas;
    one.stop().await;
    other.stop().await;
}
