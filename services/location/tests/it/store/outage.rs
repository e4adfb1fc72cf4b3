//! The store is slow, silent or refuses connections. Pings and searches still work, and only the
//! health service reports the outage. `./dev bench location --outage` measures the latency during
//! an outage.

use std::{
    net::{Ipv4Addr, SocketAddr},
    time::Duration,
};

use hexcab_chassis::Clock;
use hexcab_location::store::{HEALTH, StoreConfig};
use hexcab_proto::{common::v1::LatLng, location::v1::NearbyDriver};
use hexcab_proxy::{Mode, Proxy};
use hexcab_testkit::eventually;
use tonic_health::pb::{
    HealthCheckRequest, health_check_response::ServingStatus, health_client::HealthClient,
};

use super::{for_each_layout, found, keyspace, north, ping_at, replica::Replica, wait_for_store};
use crate::service::{CENTRE, Service, channel_to, start};

/// Number of drivers who send pings during the outage.
const DRIVERS: u128 = 200;
/// Number of rounds in each mode of the proxy.
const TURNS: i32 = 20;

fn any_port() -> SocketAddr {
    SocketAddr::from((Ipv4Addr::LOCALHOST, 0))
}

/// A proxy in front of the store, and a configuration that connects through it.
pub async fn behind_proxy(store: &StoreConfig) -> (Proxy, StoreConfig) {
    let node = store.nodes.parse().unwrap();
    let proxy = Proxy::start(any_port(), node).await.unwrap();
    let nodes = proxy.addr().to_string();
    let store = StoreConfig {
        nodes,
        ..store.clone()
    };
    (proxy, store)
}

async fn health(endpoint: &str, service: &str) -> ServingStatus {
    let request = HealthCheckRequest {
        service: service.to_owned(),
    };
    let mut client = HealthClient::new(channel_to(endpoint));
    let answer = client.check(request).await.unwrap();
    answer.into_inner().status()
}

/// Whether the health service reports the store as available.
pub async fn is_store_available(endpoint: &str) -> bool {
    health(endpoint, HEALTH).await == ServingStatus::Serving
}

async fn wait_for_outage(endpoint: &str) {
    eventually(|| async { (!is_store_available(endpoint).await).then_some(()) }).await;
}

/// All drivers report a new place one second later and are found there.
async fn turn(service: &mut Service, place: LatLng) {
    service.manual_clock.advance(Duration::from_secs(1));
    let pings = (1..=DRIVERS).map(|driver| ping_at(service, driver, place));
    assert_eq!(
        service.report(pings.collect()).await,
        (DRIVERS as i32, 0, 0)
    );
    let drivers = found(&service.client, CENTRE).await;
    assert_eq!(all_at(&drivers, place), DRIVERS as usize);
}

fn all_at(drivers: &[NearbyDriver], place: LatLng) -> usize {
    drivers
        .iter()
        .filter(|seen| seen.position == Some(place))
        .count()
}

#[tokio::test(flavor = "multi_thread")]
async fn pings_and_searches_work_during_an_outage_and_positions_are_saved_after_it() {
    for_each_layout(work_through_an_outage).await;
}

async fn work_through_an_outage(direct: StoreConfig) {
    let (proxy, store) = behind_proxy(&direct).await;
    let clock = Clock::manual(start());
    let mut service = Service::with_store(store, clock.clone()).await;
    wait_for_store(&service.endpoint).await;
    let mut metres = 0;
    for mode in [
        Mode::Pass,
        Mode::Slow(Duration::from_secs(1)),
        Mode::HalfOpen,
        Mode::Refuse,
    ] {
        proxy.set(mode);
        for _ in 0..TURNS {
            metres += 1;
            turn(&mut service, north(metres)).await;
        }
        if mode != Mode::Pass {
            wait_for_outage(&service.endpoint).await;
        }
    }
    let status = health(&service.endpoint, "").await;
    assert_eq!(
        status,
        ServingStatus::Serving,
        "the service stays healthy during the outage"
    );

    proxy.set(Mode::Pass);
    wait_for_store(&service.endpoint).await;
    // Another replica, which knows the drivers only from the store, finds them at their last place.
    let other = Service::with_store(direct, clock).await;
    eventually(|| async {
        let drivers = found(&other.client, CENTRE).await;
        (all_at(&drivers, north(metres)) == DRIVERS as usize).then_some(())
    })
    .await;
    service.stop().await;
    other.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_outage_is_logged_only_when_it_begins_and_ends() {
    const UNAVAILABLE: &str = "the store is unavailable";
    const RECOVERED: &str = "the store is available again";
    let Some(store) = keyspace().await else {
        return;
    };
    let (proxy, store) = behind_proxy(&store).await;
    let replica = Replica::start(&store).await;
    wait_for_store(&replica.endpoint).await;
    proxy.set(Mode::HalfOpen);
    eventually(|| async {
        replica.report_drivers(1..101).await;
        (!replica.log_lines(UNAVAILABLE).is_empty()).then_some(())
    })
    .await;
    for _ in 0..TURNS {
        replica.report_drivers(1..101).await;
        found(&replica.client, CENTRE).await;
    }
    proxy.set(Mode::Pass);
    let changes = eventually(|| async {
        let mut lines = replica.log_lines("the store");
        lines.retain(|line| line.contains(UNAVAILABLE) || line.contains(RECOVERED));
        lines.last()?.contains(RECOVERED).then_some(lines)
    })
    .await;
    // On a busy machine there may be more than one outage.
    for (number, line) in changes.iter().enumerate() {
        let expected = if number % 2 == 0 {
            UNAVAILABLE
        } else {
            RECOVERED
        };
        assert!(line.contains(expected), "{changes:#?}");
    }
    assert_eq!(replica.log_lines("ERROR"), [""; 0]);
    assert_eq!(
        replica.log_lines("scylla"),
        [""; 0],
        "the log of the scylla crate is off"
    );
}
