//! Property test for the maximum age of search results. Pings are lost, late, duplicated or dated
//! by a wrong clock. Every result must be a position that arrived within the maximum age, and every
//! driver whose ping arrived in time must be found.

use std::collections::HashMap;

use proptest::prelude::*;

use super::*;
use crate::domain::{FUTURE_MAX_MS, Ping, index::ingest::PositionBatch, ping::DriverReference};

const PING_MS: i64 = 4_000;
const DRIVERS: u32 = 12;
/// A ping that arrives within this time is in time.
const IN_TIME_MS: i64 = 300;
/// How much older than its arrival a position that is in time may appear.
const OLDER_MS: i64 = 6_000;

#[derive(Debug, Clone)]
struct SentPing {
    driver: u32,
    /// By the city's clock.
    at_ms: i64,
    /// The error of the phone's clock.
    skew_ms: i64,
    /// One delay for each arrival of the ping; empty when it is lost.
    delays_ms: Vec<i64>,
    lat_e7: i32,
    lon_e7: i32,
}

/// The pings of some drivers within two minutes.
fn sent() -> impl Strategy<Value = Vec<SentPing>> {
    let skews = proptest::collection::vec(
        prop_oneof![Just(0), -20_000..20_000_i64, Just(3_600_000)],
        DRIVERS as usize,
    );
    let delay = prop_oneof![6 => 0..IN_TIME_MS, 2 => 300..30_000_i64, 1 => Just(200_000)];
    let delays = prop_oneof![
        2 => Just(Vec::new()),
        6 => delay.clone().prop_map(|delay| vec![delay]),
        1 => proptest::collection::vec(delay, 2..4),
    ];
    let ping = (delays, -30_000..30_000_i32, -30_000..30_000_i32);
    let pings = proptest::collection::vec(ping, 30 * DRIVERS as usize);
    (skews, pings).prop_map(|(skews, pings)| {
        let numbered = pings.into_iter().zip(0_u32..);
        numbered
            .map(|((delays_ms, lat, lon), number)| SentPing {
                driver: number % DRIVERS,
                at_ms: now().timestamp_millis() + i64::from(number / DRIVERS) * PING_MS,
                skew_ms: skews[(number % DRIVERS) as usize],
                delays_ms,
                lat_e7: 377_700_000 + lat,
                lon_e7: -1_224_200_000 + lon,
            })
            .collect()
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn no_search_returns_a_position_that_is_too_old(sent in sent(), max_age_ms in 8_000..60_000_i64) {
        let mut arrivals: Vec<(i64, &SentPing)> = sent
            .iter()
            .flat_map(|sent| sent.delays_ms.iter().map(move |delay| (sent.at_ms + delay, sent)))
            .collect();
        arrivals.sort_by_key(|(at_ms, _)| *at_ms);
        let products = [ProductId::new("standard").unwrap()];
        let index = index();
        let mut arrived: HashMap<DriverId, Vec<(i64, Point)>> = HashMap::new();
        let mut in_time: HashMap<DriverId, i64> = HashMap::new();
        for (number, (at_ms, sent)) in arrivals.into_iter().enumerate() {
            let at = Timestamp::from_timestamp_millis(at_ms).unwrap();
            let id = driver(sent.driver).uuid().into_bytes();
            let ping = Ping {
                driver: DriverReference::Id(&id),
                lat_e7: sent.lat_e7,
                lon_e7: sent.lon_e7,
                recorded_ms: sent.at_ms + sent.skew_ms,
                status: Some(Status::Available),
                product: "",
                heading_deg: 0,
                speed_cm_s: 0,
                accuracy_m: 5, feature_set: 0,
                is_mock: false,
            };
            let position = ping.validate(&products, &[]).unwrap();
            let mut batch = PositionBatch::default();
            batch.push(0, position);
            index.correct_clocks(&mut batch, at);
            index.ingest(CITY, &mut batch, at);
            arrived.entry(position.driver).or_default().push((at_ms, position.point));
            if at_ms - sent.at_ms < IN_TIME_MS {
                in_time.insert(position.driver, at_ms);
            }
            if number % 5 > 0 {
                continue;
            }
            let query = Query { max_age_ms, ..query(point(37.77, -122.42), 50_000.0, 50) };
            let answers = index.nearest(CITY, &query, at);
            for answer in &answers {
                prop_assert!(answer.age_ms <= max_age_ms);
                prop_assert_eq!(answer.age_ms, (at_ms - answer.position.recorded_ms).max(0));
                let oldest_ms = at_ms - max_age_ms - FUTURE_MAX_MS;
                let was_there = |(arrived_ms, point): &(i64, Point)| {
                    *arrived_ms >= oldest_ms && *point == answer.position.point
                };
                let of_driver = &arrived[&answer.position.driver];
                prop_assert!(of_driver.iter().any(was_there), "no such position arrived recently: {answer:?}");
            }
            for (driver, arrived_ms) in &in_time {
                let is_missing = answers.iter().all(|answer| answer.position.driver != *driver);
                prop_assert!(!is_missing || at_ms - arrived_ms > max_age_ms - OLDER_MS, "{driver} is missing");
            }
        }
    }
}
