//! The maximum age of search results with several replicas. Pings are lost, late or duplicated, the
//! store is disturbed, and all clocks differ. No result may be too old, every result must be a
//! place where the driver was, and no replica may return an older position than before.

use std::{collections::BTreeMap, time::Duration};

use hexcab_chassis::Clock;
use hexcab_location::store::StoreConfig;
use hexcab_proto::{
    common::v1::LatLng,
    location::v1::{FindNearbyRequest, NearbyDriver, Ping},
};
use hexcab_proxy::{Mode, Proxy};
use hexcab_testkit::{ChaCha8Rng, eventually, seeded};
use rand::{RngExt as _, seq::SliceRandom as _};

use super::{keyspace, north, outage::behind_proxy, ping_at, wait_for_store};
use crate::service::{Service, start};

const DRIVERS: u128 = 20;
const STEPS: i64 = 150;
/// How far the clocks of the replicas and of the phones are from the city's clock, in milliseconds.
/// With these values no two pings of a driver have the same time, and no phone's clock needs a
/// correction.
const SKEWS_MS: [i64; 3] = [0, 437, -391];
const DRIVER_SKEW_MS: i64 = 500;
/// How many steps of half a second a ping may be late.
const LATE_STEPS: i64 = 8;

/// A replica with its own clock and its own proxy to the store.
struct SkewedReplica {
    service: Service,
    proxy: Proxy,
    skew_ms: i64,
    /// The time of the newest position of each driver that the replica has returned.
    answered: BTreeMap<String, i64>,
}

impl SkewedReplica {
    async fn start(store: &StoreConfig, skew_ms: i64) -> Self {
        let (proxy, store) = behind_proxy(store).await;
        let clock = Clock::manual(start() + chrono::TimeDelta::milliseconds(skew_ms));
        let service = Service::with_store(store, clock).await;
        wait_for_store(&service.endpoint).await;
        Self {
            service,
            proxy,
            skew_ms,
            answered: BTreeMap::new(),
        }
    }

    async fn find(&self, max_age_ms: i32) -> Vec<NearbyDriver> {
        let asked = FindNearbyRequest {
            city: "sf".into(),
            point: Some(north(2_000)),
            limit: 200,
            max_age_ms,
            ..FindNearbyRequest::default()
        };
        self.service.find(asked).await
    }

    /// Searches and compares the result with the reported pings.
    async fn check(&mut self, reported: &Reported, max_age_ms: i32) {
        let now_ms = self.service.now_ms();
        let found = self.find(max_age_ms).await;
        let mut names: Vec<&str> = found.iter().map(|seen| seen.driver.as_str()).collect();
        names.sort_unstable();
        names.dedup();
        assert_eq!(names.len(), found.len(), "a driver was found twice");
        for seen in found {
            let place = seen.position.unwrap();
            let recorded = reported
                .get(&(seen.driver.clone(), place.lat_e7))
                .expect("the driver was reported at this place");
            let age_ms = i64::from(seen.age_ms);
            let fits = |ms: &&i64| (now_ms - **ms).max(0) == age_ms;
            let fitting: Vec<i64> = recorded.iter().filter(fits).copied().collect();
            let recorded_ms = *fitting.first().expect("the age matches a reported time");
            assert!(seen.age_ms <= max_age_ms, "{age_ms} of {max_age_ms} ms");
            // By the city's clock, the position may be older by the error of this replica's clock,
            // but not more.
            let true_age_ms = now_ms - self.skew_ms - recorded_ms;
            assert!(true_age_ms <= i64::from(max_age_ms) + self.skew_ms.abs());
            // For a ping from the future of this clock, the result does not tell which replica
            // received it.
            if fitting.iter().all(|ms| *ms == recorded_ms) {
                let before = self.answered.entry(seen.driver).or_insert(recorded_ms);
                assert!(
                    recorded_ms >= *before,
                    "the replica returned an older position than before"
                );
                *before = recorded_ms;
            }
        }
    }

    fn disturb_store(&self, chance: &mut ChaCha8Rng) {
        self.proxy.set(match chance.random_range(0..10) {
            0 => Mode::Refuse,
            1 => Mode::HalfOpen,
            2 => Mode::Slow(Duration::from_millis(chance.random_range(10..400))),
            _ => Mode::Pass,
        });
    }
}

/// The recorded times of each driver at each place. No two pings have the same place. There may be
/// several times, because replicas with different clocks correct a ping from the future
/// differently.
type Reported = BTreeMap<(String, i32), Vec<i64>>;

/// A ping that has not arrived yet.
#[derive(Clone)]
struct SentPing {
    ping: Ping,
    arrives: i64,
}

/// The pings of one step. Some are lost, some duplicated, and all may be late.
fn sent(service: &Service, skew_ms: i64, step: i64, chance: &mut ChaCha8Rng) -> Vec<SentPing> {
    let true_ms = service.now_ms() - skew_ms;
    let mut all = Vec::new();
    for number in 1..=DRIVERS {
        let driver_skew_ms = (number as i64 * 7_919) % (2 * DRIVER_SKEW_MS) - DRIVER_SKEW_MS;
        // Each ping has its own place: one row of places for each driver, a centimetre apart.
        let place = north(number as i32 * 90);
        let ping = Ping {
            record_time_ms: true_ms + driver_skew_ms,
            ..ping_at(
                service,
                number,
                LatLng {
                    lat_e7: place.lat_e7 + step as i32,
                    ..place
                },
            )
        };
        // The ping is lost when the number is 0.
        for _ in 0..chance.random_range(0..3) {
            all.push(SentPing {
                ping: ping.clone(),
                arrives: step + chance.random_range(0..LATE_STEPS),
            });
        }
    }
    all
}

#[tokio::test(flavor = "multi_thread")]
async fn no_replica_returns_a_position_that_is_too_old() {
    let Some(store) = keyspace().await else {
        return;
    };
    let (_, mut chance) = seeded("stale");
    let mut replicas = Vec::new();
    for skew_ms in SKEWS_MS {
        replicas.push(SkewedReplica::start(&store, skew_ms).await);
    }
    let mut reported = Reported::new();
    let mut under_way = Vec::new();
    for step in 0..STEPS {
        under_way.extend(sent(&replicas[0].service, SKEWS_MS[0], step, &mut chance));
        let (mut arriving, rest): (Vec<SentPing>, Vec<SentPing>) =
            under_way.into_iter().partition(|sent| sent.arrives <= step);
        under_way = rest;
        arriving.shuffle(&mut chance);
        for SentPing { ping, .. } in arriving {
            let replica = &mut replicas[chance.random_range(0..SKEWS_MS.len())];
            let recorded_ms = ping.record_time_ms;
            let key = (ping.driver.clone(), ping.lat_e7);
            let (accepted, _, rejected) = replica.service.report(vec![ping]).await;
            assert_eq!(rejected, 0);
            if accepted == 1 {
                reported.entry(key).or_default().push(recorded_ms);
            }
        }
        for replica in &mut replicas {
            if step % 25 == 24 {
                replica.disturb_store(&mut chance);
            }
            let max_age_ms = [2_000, 5_000, 15_000][chance.random_range(0..3)];
            replica.check(&reported, max_age_ms).await;
            replica
                .service
                .manual_clock
                .advance(Duration::from_millis(500));
        }
    }
    // After the disturbances, every replica finds the newest position of every driver.
    for replica in &replicas {
        replica.proxy.set(Mode::Pass);
    }
    let mut newest = BTreeMap::new();
    for ((driver, lat_e7), recorded_ms) in &reported {
        let last = recorded_ms.iter().max().map(|ms| (*ms, *lat_e7)).unwrap();
        let known = newest.entry(driver.clone()).or_insert(last);
        *known = last.max(*known);
    }
    for replica in &replicas {
        eventually(|| async {
            let found = replica.find(60_000).await;
            let right = found.iter().filter(|seen| {
                let place = seen.position.map(|place| place.lat_e7);
                newest.get(&seen.driver).map(|(_, lat_e7)| *lat_e7) == place
            });
            (right.count() == newest.len()).then_some(())
        })
        .await;
    }
    for replica in replicas {
        replica.service.stop().await;
    }
}
