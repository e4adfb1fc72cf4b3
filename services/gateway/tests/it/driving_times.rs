//! A city learns its driving times, closes streets, and shows how good its times are.

use std::{fs, time::Duration};

use chrono::TimeDelta;
use hexcab_chassis::status;
use hexcab_cities::City;
use hexcab_proto::{
    common::v1::LatLng, convert::to_timestamp, pricing::v1::SurgeLevel, trip::v1::TripRecord,
};
use hexcab_road::graph::{EDGES_FILE, NODES_FILE};
use hexcab_testkit::eventually;
use serde_json::{Value, json};
use tempfile::TempDir;
use tonic::Code;
use uuid::Uuid;

use crate::harness::{Harness, PICKUP, driver, evening, rider};

const SIDE: i32 = 10;
const BLOCK_S: i32 = 25;
const LEARNING: &str = "/v1/operator/learning";
const CLOSURES: &str = "/v1/operator/closures";

/// The fake of location has its car at the corner 0, 0.
fn corner(west: i32, north: i32) -> LatLng {
    LatLng {
        lat_e7: PICKUP.lat_e7 + north * 20_000,
        lon_e7: PICKUP.lon_e7 - west * 25_000,
    }
}

fn degrees(at: LatLng) -> [f64; 2] {
    [at.lat_e7, at.lon_e7].map(|e7| f64::from(e7) / 1e7)
}

/// San Francisco's rules, with a grid of streets.
fn town() -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let mut nodes = "node,lat,lon\n".to_owned();
    let mut edges = "from,to,length_m,time_s\n".to_owned();
    for node in 0..SIDE * SIDE {
        let [lat, lon] = degrees(corner(node % SIDE, node / SIDE));
        nodes += &format!("{node},{lat},{lon}\n");
        let west = (node % SIDE + 1 < SIDE).then_some(node + 1);
        let north = (node / SIDE + 1 < SIDE).then_some(node + SIDE);
        for next in west.into_iter().chain(north) {
            edges += &format!("{node},{next},220,{BLOCK_S}\n{next},{node},220,{BLOCK_S}\n");
        }
    }
    let rules = include_str!("../../../../infra/cities/sf/city.toml");
    for (name, text) in [
        ("city.toml", rules),
        (NODES_FILE, &nodes),
        (EDGES_FILE, &edges),
    ] {
        fs::write(folder.path().join(name), text).unwrap();
    }
    folder
}

async fn gateway(town: &TempDir) -> Harness {
    let city = town.path().display().to_string();
    Harness::with(|config| config.web.cities = vec![city]).await
}

fn owner() -> String {
    format!("operators/{}", Uuid::new_v4())
}

/// Waits until a rider four blocks north of the car sees about this time.
async fn rider_sees(harness: &Harness, expected_s: i64) {
    let [lat, lon] = degrees(corner(0, 4));
    let nearby = format!("/v1/nearby?city=sf&lat={lat}&lon={lon}");
    let rider = harness.user(&rider());
    eventually(async || {
        let eta_s = rider.get(&nearby).await.body["drivers"][0]["eta_s"].as_i64()?;
        ((eta_s - expected_s).abs() <= expected_s / 10).then_some(())
    })
    .await;
}

/// A ride of the last hours that took twice as long as the map says. Its car came in 400 s, and 100 s
/// were announced.
fn slow_ride(number: i32) -> TripRecord {
    let city = City::built_in("sf").unwrap();
    let [from, to] = [number * 7, number * 13 + 41].map(|it| it % (SIDE * SIDE));
    let blocks = (from % SIDE - to % SIDE).abs() + (from / SIDE - to / SIDE).abs();
    let boarding_s = i64::from(city.trip.boarding_s);
    let map_s = i64::from(blocks * BLOCK_S);
    let ordered = evening() - TimeDelta::hours(4) + TimeDelta::seconds(number.into()) * 15;
    let after = |seconds| Some(to_timestamp(ordered + TimeDelta::seconds(seconds)));
    TripRecord {
        quote: format!("quotes/{}", Uuid::new_v4()),
        driver: driver(),
        pickup: Some(corner(from % SIDE, from / SIDE)),
        dropoff: Some(corner(to % SIDE, to / SIDE)),
        create_time: after(0),
        accept_time: after(0),
        exchange_limit_time: after(100 - i64::from(city.dispatch.exchange.until_s)),
        arrive_time: after(400),
        start_time: after(400),
        end_time: after(400 + 2 * map_s + boarding_s),
        trip_duration_s: (map_s + boarding_s) as i32,
        is_direct: true,
        ..TripRecord::default()
    }
}

/// What the city has learned, when no run is in progress and there has been one.
async fn after_the_run(harness: &Harness) -> Value {
    let owner = harness.user(&owner());
    eventually(async || {
        let learning = owner.get(&format!("{LEARNING}?city=sf")).await.body;
        (learning["is_running"] == false && !learning["last_run"].is_null()).then_some(learning)
    })
    .await
}

#[tokio::test]
async fn all_replicas_take_over_learned_times_until_they_are_undone() {
    let town = town();
    let first = gateway(&town).await;
    let second = gateway(&town).await;
    rider_sees(&second, 100).await;
    *first.peers.trip_records.lock() = (0..600).map(slow_ride).collect();
    let owner = first.user(&owner());
    let runs = format!("{LEARNING}/runs");
    assert_eq!(owner.post(&runs, json!({"city": "sf"})).await.status, 200);

    let learning = after_the_run(&second).await;
    let run = &learning["changes"][0]["run"];
    assert_eq!(run["times"]["is_taken"], true, "{learning}");
    assert!(run["fare_change"].as_f64().unwrap() > 0.0, "{learning}");
    rider_sees(&second, 200).await;

    // The same rides teach nothing new.
    owner.post(&runs, json!({"city": "sf"})).await;
    let again = after_the_run(&first).await;
    assert_eq!(again["last_run"]["times"], Value::Null);
    assert_eq!(again["changes"], learning["changes"]);

    let undo = format!("{LEARNING}/undo");
    let unknown = owner.post(&undo, json!({"city": "sf", "number": 2})).await;
    unknown.refused(400, "FIELD_INVALID");
    let undone = owner.post(&undo, json!({"city": "sf", "number": 1})).await;
    assert_eq!(undone.body["changes"][0]["is_undone"], true);
    assert_eq!(undone.body["is_on"], false);
    rider_sees(&second, 100).await;
}

#[tokio::test]
async fn a_learning_process_that_dies_costs_only_its_run() {
    let town = town();
    let socket = town.path().join("socket");
    let harness = Harness::with(|config| {
        config.web.cities = vec![town.path().display().to_string()];
        config.learning_socket = Some(socket.clone());
    })
    .await;
    *harness.peers.trip_records.lock() = (0..600).map(slow_ride).collect();
    let owner = harness.user(&owner());
    let runs = format!("{LEARNING}/runs");

    let dying = tokio::net::UnixListener::bind(&socket).unwrap();
    owner.post(&runs, json!({"city": "sf"})).await;
    drop(dying.accept().await);
    drop(dying);
    let error = after_the_run(&harness).await["last_run"]["error"].to_string();
    assert!(error.contains("has ended without a result"), "{error}");

    let _container = tokio::process::Command::new(env!("CARGO_BIN_EXE_hexcab-gateway"))
        .arg("learn")
        .arg(&socket)
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    eventually(async || tokio::net::UnixStream::connect(&socket).await.ok()).await;
    owner.post(&runs, json!({"city": "sf"})).await;
    let learning = after_the_run(&harness).await;
    assert_eq!(
        learning["last_run"]["times"]["is_taken"], true,
        "{learning}"
    );
    rider_sees(&harness, 200).await;
}

#[tokio::test]
async fn learning_waits_for_an_overloaded_trip_service_but_not_for_ever() {
    let town = town();
    let harness = gateway(&town).await;
    *harness.peers.trip_records.lock() = (0..600).map(slow_ride).collect();
    let owner = harness.user(&owner());
    let run_with_rejections = async |count| {
        for _ in 0..count {
            let busy = status::error(Code::ResourceExhausted, "OVERLOADED", "trip", "very busy");
            let busy = status::with_retry(&busy, Duration::from_millis(1));
            harness.peers.fail_next("list_trip_records", busy);
        }
        let runs = format!("{LEARNING}/runs");
        owner.post(&runs, json!({"city": "sf"})).await;
        after_the_run(&harness).await["last_run"].clone()
    };

    let failed = run_with_rejections(31).await;
    assert_eq!(failed["error"], "cannot read the trips: very busy");
    let learned = run_with_rejections(30).await;
    assert_eq!(learned["trips"], 600, "{learned}");
}

#[tokio::test]
async fn a_city_learns_at_night() {
    let town = town();
    let harness = gateway(&town).await;
    *harness.peers.trip_records.lock() = (0..600).map(slow_ride).collect();
    // 04:30 in San Francisco.
    let night = evening() + TimeDelta::minutes(18 * 60 + 30);
    harness.clock.set(night);
    let learning = after_the_run(&harness).await;
    assert_eq!(learning["changes"][0]["run"]["trips"], 600, "{learning}");
}

#[tokio::test]
async fn a_closed_street_is_avoided_from_its_start_until_it_is_opened() {
    let town = town();
    let harness = gateway(&town).await;
    let owner = harness.user(&owner());
    let [lat, lon] = degrees(corner(0, 1));
    let closure = json!({
        "city": "sf", "reason": "road works", "from": evening() + TimeDelta::hours(1),
        "sections": [{"lat": lat + 0.001, "lon": lon}],
    });
    let key = Uuid::new_v4().to_string();
    let close = async |closure: &Value| {
        let headers = [("idempotency-key", key.as_str())];
        owner.post_with(CLOSURES, &headers, closure.clone()).await
    };
    let closed = close(&closure).await;
    assert_eq!(closed.status, 201, "{closed:?}");
    assert_eq!(close(&closure).await.body, closed.body);
    let list = format!("{CLOSURES}?city=sf");
    assert_eq!(
        owner.get(&list).await.body["closures"],
        json!([closed.body])
    );
    rider_sees(&harness, 100).await;
    harness.clock.set(evening() + TimeDelta::hours(1));
    rider_sees(&harness, 150).await;

    let id = closed.body["id"].as_str().unwrap();
    let unknown = format!("{CLOSURES}/{}?city=sf", Uuid::new_v4());
    owner
        .delete(&unknown)
        .await
        .refused(404, "CLOSURE_NOT_FOUND");
    let opened = owner.delete(&format!("{CLOSURES}/{id}?city=sf")).await;
    assert_eq!(opened.status, 204, "{opened:?}");
    rider_sees(&harness, 100).await;
    assert_eq!(owner.get(&list).await.body["closures"], json!([]));
}

#[tokio::test]
async fn a_closure_needs_a_street_and_an_end_in_the_future() {
    let town = town();
    let harness = gateway(&town).await;
    let owner = harness.user(&owner());
    let [lat, lon] = degrees(corner(0, 1));
    let street = json!({"lat": lat + 0.001, "lon": lon});
    let sea = json!({"lat": 37.7, "lon": -122.6});
    for (sections, until, field) in [
        (json!([]), None, "sections"),
        (json!([street, sea]), None, "sections[1]"),
        (json!([street]), Some(evening()), "until"),
    ] {
        let key = Uuid::new_v4().to_string();
        let body = json!({"city": "sf", "reason": "a fair", "until": until, "sections": sections});
        let headers = [("idempotency-key", key.as_str())];
        let answer = owner.post_with(CLOSURES, &headers, body).await;
        let problem = answer.refused(400, "FIELD_INVALID").body.to_string();
        assert!(problem.contains(field), "{problem}");
    }
}

#[tokio::test]
async fn a_city_without_streets_says_why_it_cannot_learn() {
    let town = town();
    fs::remove_file(town.path().join(EDGES_FILE)).unwrap();
    let harness = gateway(&town).await;
    let owner = harness.user(&owner());
    let learning = owner.get(&format!("{LEARNING}?city=sf")).await;
    assert_eq!(learning.body["has_streets"], false);
    let runs = format!("{LEARNING}/runs");
    let run = owner.post(&runs, json!({"city": "sf"})).await;
    run.refused(409, "NO_STREET_GRAPH");
}

#[tokio::test]
async fn the_reports_compare_what_was_announced_with_what_happened() {
    let harness = Harness::open().await;
    let unserved = TripRecord {
        driver: String::new(),
        start_time: None,
        ..slow_ride(3)
    };
    *harness.peers.trip_records.lock() = vec![slow_ride(1), slow_ride(2), unserved];
    *harness.peers.surge_levels.lock() = vec![SurgeLevel {
        surge_bp: 15_000,
        quotes: 10,
        orders: 3,
    }];
    let owner = harness.user(&owner());

    let path = "/v1/operator/arrival-report?city=sf";
    let arrivals = owner.get(path).await.body;
    let pickups =
        json!({"count": 2, "announced_s": 100, "real_s": 400, "error_s": 300, "late_share": 1.0});
    assert_eq!(arrivals["weeks"][0]["monday"], "2008-05-26");
    assert_eq!(arrivals["weeks"][0]["figures"]["pickups"], pickups);
    assert_eq!(arrivals["hours"][0]["hour"], 6);
    assert_eq!(arrivals["hours"][0]["figures"]["rides"]["count"], 2);
    let too_long = owner.get(&format!("{path}&weeks=9")).await;
    too_long.refused(400, "FIELD_INVALID");

    let surge = owner.get("/v1/operator/surge-report?city=sf").await.body;
    let level = json!({
        "surge_bp": 15_000, "quotes": 10, "orders": 3, "served": 2, "unserved": 1, "mean_wait_s": 400,
    });
    assert_eq!(surge["levels"], json!([level]));
}
