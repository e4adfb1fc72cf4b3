//! A track is whole on every replica, wherever its positions went and whichever process has died.

use std::{ops::Range, time::Duration};

use hexcab_chassis::Clock;
use hexcab_proto::location::v1::{
    DriverStatus, EraseTracksRequest, GetDriverTrackRequest, ListTrackPositionsRequest,
    ListTrackPositionsResponse, Ping, ReportPingsRequest,
    track_erasure_service_client::TrackErasureServiceClient,
};
use hexcab_proxy::Mode;
use hexcab_testkit::eventually;

use super::{
    for_each_layout, keyspace, north, outage::behind_proxy, replica::Replica, tables::session,
    wait_for_store,
};
use crate::service::{Client, Service, channel_to, driver, refusal, start};

const STEP: Duration = Duration::from_secs(4);

/// A ride to the north at 10 m/s.
struct Ride {
    start_ms: i64,
    /// How far the phone's clock is behind.
    lag_ms: i64,
}

impl Ride {
    fn time_ms(&self, step: i32) -> i64 {
        self.start_ms + i64::from(step) * 4_000
    }

    fn ping(&self, number: u128, step: i32) -> Ping {
        let at = north(step * 40);
        Ping {
            driver: driver(number),
            lat_e7: at.lat_e7,
            lon_e7: at.lon_e7,
            record_time_ms: self.time_ms(step) - self.lag_ms,
            status: DriverStatus::OnTrip.into(),
            ..Ping::default()
        }
    }

    /// Reports each position at its time.
    async fn drive(&self, service: &mut Service, steps: Range<i32>) {
        for step in steps {
            service.report(vec![self.ping(1, step)]).await;
            service.manual_clock.advance(STEP);
        }
    }

    /// Waits until the replica lists exactly these steps. On a busy machine, the store can be late.
    async fn expect(&self, client: &Client, steps: Range<i32>) {
        let expected: Vec<(i64, i32)> = steps
            .map(|step| (self.time_ms(step), north(step * 40).lat_e7))
            .collect();
        eventually(|| async {
            let listed: Vec<(i64, i32)> = list(client)
                .await
                .positions
                .iter()
                .map(|it| (it.record_time_ms, it.point.unwrap().lat_e7))
                .collect();
            (listed == expected).then_some(())
        })
        .await;
    }
}

async fn list(client: &Client) -> ListTrackPositionsResponse {
    let request = ListTrackPositionsRequest {
        driver: driver(1),
        start_time_ms: 0,
        includes_earlier_trips: true,
    };
    let listed = client.clone().list_track_positions(request).await;
    listed.unwrap().into_inner()
}

async fn erase(endpoint: &str) -> Result<(), tonic::Status> {
    let mut client = TrackErasureServiceClient::new(channel_to(endpoint));
    let request = EraseTracksRequest { driver: driver(1) };
    client.erase_tracks(request).await.map(drop)
}

fn ride(lag_ms: i64) -> Ride {
    Ride {
        start_ms: start().timestamp_millis(),
        lag_ms,
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backlog_of_a_slow_clock_that_goes_to_another_replica_keeps_its_times() {
    for_each_layout(async |store| {
        let clock = Clock::manual(start());
        let mut first = Service::with_store(store.clone(), clock.clone()).await;
        wait_for_store(&first.endpoint).await;
        let mut second = Service::with_store(store, clock).await;
        wait_for_store(&second.endpoint).await;
        let ride = ride(3_600_000);
        ride.drive(&mut first, 0..10).await;
        ride.expect(&second.client, 0..10).await;
        first.manual_clock.advance(STEP * 20);
        for step in 10..30 {
            second.report(vec![ride.ping(1, step)]).await;
        }
        ride.drive(&mut first, 30..35).await;
        for service in [first, second] {
            ride.expect(&service.client, 0..35).await;
            assert_eq!(list(&service.client).await.clock_lag_s, 3_600);
            let request = GetDriverTrackRequest { driver: driver(1) };
            let track = service.client.clone().get_driver_track(request).await;
            let distance_m = track.unwrap().into_inner().legs[0].distance_m;
            assert!((1_340.0..1_380.0).contains(&distance_m), "{distance_m}");
            service.stop().await;
        }
    })
    .await;
}

/// Reports the last two minutes of a ride in one batch.
async fn report_ride(replica: &Replica) {
    let ride = Ride {
        start_ms: Clock::system().now().timestamp_millis() - 29 * 4_000,
        lag_ms: 0,
    };
    let request = ReportPingsRequest {
        city: "sf".into(),
        pings: (0..30).map(|step| ride.ping(1, step)).collect(),
        feature_sets: Vec::new(),
    };
    replica.client.clone().report_pings(request).await.unwrap();
}

async fn wait_for_positions(replica: &Replica, count: usize) {
    eventually(|| async {
        let listed = list(&replica.client).await;
        (!listed.is_partial && listed.positions.len() == count).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn without_a_store_a_track_survives_a_kill_until_it_is_erased() {
    let state = tempfile::tempdir().unwrap();
    let mut killed = Replica::without_store(state.path()).await;
    report_ride(&killed).await;
    let successor = Replica::without_store(state.path()).await;
    wait_for_positions(&successor, 30).await;
    killed.kill();
    wait_for_positions(&successor, 30).await;
    erase(&successor.endpoint).await.unwrap();
    wait_for_positions(&successor, 0).await;
    assert_eq!(state.path().join("tracks").read_dir().unwrap().count(), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn during_an_outage_a_track_comes_from_memory_and_it_is_saved_afterwards() {
    let Some(direct) = keyspace().await else {
        return;
    };
    let (proxy, store) = behind_proxy(&direct).await;
    let clock = Clock::manual(start());
    let mut service = Service::with_store(store, clock.clone()).await;
    wait_for_store(&service.endpoint).await;
    let ride = ride(0);
    ride.drive(&mut service, 0..3).await;
    proxy.set(Mode::HalfOpen);
    ride.drive(&mut service, 3..8).await;
    ride.expect(&service.client, 0..8).await;
    assert!(list(&service.client).await.is_partial);
    let other_driver = EraseTracksRequest { driver: driver(2) };
    let mut erasure = TrackErasureServiceClient::new(channel_to(&service.endpoint));
    let refused = erasure.erase_tracks(other_driver).await;
    assert_eq!(refusal(refused).0, "TRACKS_UNAVAILABLE");

    proxy.set(Mode::Pass);
    let other = Service::with_store(direct, clock).await;
    ride.expect(&other.client, 0..8).await;
    other.stop().await;
    eventually(|| async {
        erase(&service.endpoint).await.ok()?;
        let listed = list(&service.client).await;
        (!listed.is_partial && listed.positions.is_empty()).then_some(())
    })
    .await;
    service.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_large_fleet_writes_several_positions_in_a_row() {
    let Some(store) = keyspace().await else {
        return;
    };
    let mut service = Service::with_store(store.clone(), Clock::manual(start())).await;
    wait_for_store(&service.endpoint).await;
    let ride = ride(0);
    for first in (2..5_002).step_by(1_000) {
        let pings = (first..first + 1_000).map(|number| ride.ping(number, 0));
        service.report(pings.collect()).await;
    }
    ride.drive(&mut service, 0..12).await;
    let session = session(&store.nodes).await;
    let cql = format!(
        "SELECT count FROM {}.track_chunks WHERE driver = {}",
        store.keyspace,
        uuid::Uuid::from_u128(1)
    );
    let (count,): (i32,) = eventually(|| async {
        let response = session.query_unpaged(cql.as_str(), ()).await.ok()?;
        response.into_rows_result().ok()?.first_row().ok()
    })
    .await;
    assert!(count >= 8, "{count}");
    ride.expect(&service.client, 0..12).await;
    service.stop().await;
}
