//! Tests of what operators see about past trips: recordings, ways, prices and traces; and of the
//! rules of a city.

use std::sync::Arc;

use axum::{Json, Router, extract::Path, routing::get};
use hexcab_chassis::Tasks;
use hexcab_proto::{
    convert::to_timestamp,
    location::v1::{DriverStatus, GetDriverTrackResponse, TrackLeg, WatchedDriver},
    trip::v1::{State, Trip},
};
use hexcab_testkit::{Broker, eventually};
use hexcab_types::Timestamp;
use serde_json::{Value, json};
use tokio::process::Command;
use uuid::Uuid;

use crate::{
    access::open,
    harness::{
        Harness, PICKUP, RIDE_TRACE, driver, evening, id, offered, operator, then, trip, usd,
    },
    peers::Peers,
};

fn after(seconds: i64) -> Timestamp {
    evening() + chrono::TimeDelta::seconds(seconds)
}

/// A ride of the last minutes.
fn ridden(by: &str) -> Trip {
    let at = |seconds| Some(to_timestamp(after(seconds)));
    Trip {
        quote: format!("quotes/{}", Uuid::new_v4()),
        accept_time: at(-600),
        arrive_time: at(-400),
        start_time: at(-200),
        end_time: at(60),
        waiting_fee: Some(usd(60)),
        charge: Some(usd(1_560)),
        driver_due: Some(usd(1_150)),
        tax: Some(usd(49)),
        ..then(&offered(by, 5), State::Completed, by)
    }
}

#[tokio::test]
async fn the_live_map_is_recorded_and_has_the_way_of_a_past_trip() {
    let car = driver();
    let dir = tempfile::tempdir().unwrap();
    let peers = Arc::new(Peers::default());
    peers.watched.lock().drivers.push(WatchedDriver {
        driver: car.clone(),
        position: Some(PICKUP),
        status: DriverStatus::EnRoute.into(),
        ..WatchedDriver::default()
    });
    let ride = ridden(&car);
    let waiting = trip(State::Requested, 1);
    peers.put(&ride);
    peers.put(&waiting);
    // The map shows every trip of the city, also those of other tests on a shared broker.
    let broker = Broker::start();
    let harness = Harness::with_peers(peers, |config| {
        config.recording.dir = Some(dir.path().to_owned());
        config.recording.interval_ms = 1;
        config.kafka.brokers = broker.brokers();
    })
    .await;
    let me = harness.user(&operator());
    let part = eventually(async || {
        let seen = me.get("/v1/operator/recording?city=sf").await.body;
        assert_eq!(seen["is_on"], true);
        assert_eq!(seen["max_days"], 7);
        let part = seen["parts"].get(0)?.clone();
        (part["drivers"] == 1 && part["waiting"] == 1).then_some(part)
    })
    .await;
    let until = part["until"].as_str().unwrap();
    let part = me
        .get(&format!("/v1/operator/recording/part?city=sf&at={until}"))
        .await;
    let updates = part.body["updates"].as_array().unwrap().clone();
    assert_eq!(updates[0]["full"], true);
    let has_driver = |update: &Value| update["new_drivers"][0]["id"] == id(&car);
    assert!(updates.iter().any(has_driver), "{updates:?}");
    let recorded = part.body.to_string();
    assert!(recorded.contains(id(&waiting.name)) && !recorded.contains(id(&waiting.rider)));

    let path = format!("/v1/operator/trips/{}/route", id(&ride.name));
    let legs = me.get(&path).await.body["legs"].clone();
    assert_eq!(legs[0]["with_rider"], false);
    assert_eq!(legs[0]["line"], json!([[-122.41, 37.77]]));
    me.get("/v1/operator/recording/part?city=sf&at=2001-01-01T00:00:00Z")
        .await
        .refused(404, "NOT_RECORDED");
    me.get("/v1/operator/recording?city=atlantis")
        .await
        .refused(400, "CITY_UNKNOWN");
    harness.close().await;
}

#[tokio::test]
async fn the_newest_trip_of_a_driver_has_the_exact_way() {
    let harness = open().await;
    let car = driver();
    let leg = |from, until, status: DriverStatus| TrackLeg {
        status: status.into(),
        start_time: Some(to_timestamp(after(from))),
        end_time: Some(to_timestamp(after(until))),
        distance_m: 812.4,
        tolerance_m: 5,
        line: vec![PICKUP, PICKUP],
        gaps: Vec::new(),
    };
    let legs = vec![
        leg(-610, -400, DriverStatus::EnRoute),
        leg(-200, 50, DriverStatus::OnTrip),
        // The next trip.
        leg(90, 120, DriverStatus::EnRoute),
    ];
    let track = GetDriverTrackResponse {
        driver: car.clone(),
        legs,
    };
    harness.peers.tracks.lock().insert(car.clone(), track);
    let ride = ridden(&car);
    harness.peers.put(&ride);
    let me = harness.user(&operator());
    let path = format!("/v1/operator/trips/{}/route", id(&ride.name));
    let legs = me.get(&path).await.body["legs"].clone();
    assert_eq!(legs.as_array().unwrap().len(), 2);
    assert_eq!(legs[1]["with_rider"], true);
    assert_eq!(legs[1]["distance_m"], json!(812.0));
}

#[tokio::test]
async fn the_price_has_its_lines_surge_waiting_and_shares() {
    let harness = open().await;
    let car = driver();
    let ride = ridden(&car);
    harness.peers.put(&ride);
    let me = harness.user(&operator());
    let path = format!("/v1/operator/trips/{}/price", id(&ride.name));
    let price = me.get(&path).await.body;
    assert_eq!(price["surge_bp"], 12_000);
    assert_eq!(price["lines"][1]["label"], "surge");
    assert_eq!(price["waiting"]["waited_s"], 200);
    assert_eq!(price["waiting"]["free_s"], 120);
    let shares = ["total", "driver", "tax", "platform"];
    let minor = shares.map(|part| price["shares"][part]["amount_minor"].as_i64().unwrap());
    assert_eq!(minor, [1_560, 1_150, 49, 361]);

    // A cancelled trip pays no tax.
    let cancelled = Trip {
        charge: Some(usd(500)),
        driver_due: Some(usd(375)),
        ..then(&ride, State::Cancelled, &car)
    };
    harness.peers.put(&cancelled);
    let price = me.get(&path).await.body;
    assert_eq!(price["shares"]["platform"]["amount_minor"], 125);
}

#[tokio::test]
async fn the_trace_of_a_trip_comes_from_jaeger() {
    let trace = async |Path(id): Path<String>| {
        assert_eq!(id, RIDE_TRACE);
        let span = json!({
            "traceID": id, "spanID": "a", "operationName": "POST /v1/quotes", "startTime": 5, "duration": 9,
            "processID": "p1", "references": [], "tags": [],
        });
        let processes = json!({"p1": {"serviceName": "gateway"}});
        Json(json!({"data": [{"traceID": id, "spans": [span], "processes": processes}]}))
    };
    let tasks = Tasks::new();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let jaeger = format!("http://{}/", listener.local_addr().unwrap());
    let router = Router::new().route("/api/traces/{id}", get(trace));
    tasks.spawn(
        "jaeger",
        async move { Ok(axum::serve(listener, router).await?) },
    );
    let harness = Harness::with(|config| config.traces.jaeger = jaeger).await;
    let ride = ridden(&driver());
    harness.peers.put(&ride);
    let path = format!("/v1/operator/trips/{}/trace", id(&ride.name));
    let seen = harness.user(&operator()).get(&path).await.body;
    assert_eq!(seen["trace_id"], RIDE_TRACE);
    assert_eq!(seen["spans"][0]["service"], "gateway");

    let without = Harness::open().await;
    without.peers.put(&ride);
    let answer = without.user(&operator()).get(&path).await;
    answer.refused(404, "TRACES_OFF");
}

/// Stands for `hexcab`, whose own tests run the simulation: writes the result that the gateway
/// reads.
const PROGRAM: &str = r#"#!/bin/sh
for argument; do last=$json; json=$argument; [ "$last" = --changed ] && grep -q 'policy = "batched"' "$argument" && found=yes; [ "$last" = --json ] && out=$argument; done
[ "$found" ] || { echo "the rules have not changed" >&2; exit 1; }
echo "before: 99 % served" >&2
f='{"requests":9,"served_share":0.9,"wait_mean_s":60,"wait_p95_s":90,"within_5_min_share":0.8,"empty_m_a_ride":900,"fares_minor":1000,"driver_pay_minor":700}'
echo "{\"before\":{\"lines\":[{\"figures\":$f}]},\"after\":{\"lines\":[{\"figures\":$f}]}}" >"$out"
"#;

#[tokio::test]
async fn changed_rules_are_tried_one_at_a_time() {
    let dir = tempfile::tempdir().unwrap();
    let program = dir.path().join("hexcab");
    // A file cannot be executed while it is open for writing. A process that another thread starts
    // would inherit the open file, so a shell writes it.
    let written = Command::new("sh")
        .args(["-c", r#"printf %s "$1" >"$0" && chmod 700 "$0""#])
        .arg(&program)
        .arg(PROGRAM)
        .status()
        .await
        .unwrap();
    assert!(written.success());
    let harness = Harness::with(|config| {
        config.dry_run.program = program;
        config.dry_run.data = vec![dir.path().to_owned()];
    })
    .await;
    let me = harness.user(&operator());
    let rules = me.get("/v1/operator/rules?city=sf").await.body;
    assert_eq!(rules["can_try"], true);
    let all = rules["rules"].as_array().unwrap();
    let policy = all.iter().find(|rule| rule["key"] == "dispatch.policy");
    assert_eq!(policy.unwrap()["value"], "swaps");

    let run = async |changes: &str| {
        let path =
            format!("/v1/operator/dry-run?city=sf&day=2008-05-30&from_hour=17&changes={changes}");
        let mut run = me.ws(&path).await;
        loop {
            let message = run.receive().await;
            if message["type"] != "progress" {
                return message;
            }
        }
    };
    let result = run("dispatch.policy=batched").await;
    assert_eq!(result["type"], "result");
    assert_eq!(result["after"]["requests"], 9);
    for (changes, reason, detail) in [
        ("", "DRY_RUN_FAILED", "the rules have not changed"),
        ("dispatch.policy", "FIELD_INVALID", "is not key=value"),
        (
            "dispatch.window_ms=soon",
            "FIELD_INVALID",
            "must be of the type integer",
        ),
    ] {
        let error = run(changes).await;
        assert_eq!(error["reason"], reason, "{error}");
        assert!(
            error["detail"].as_str().unwrap().contains(detail),
            "{error}"
        );
    }
}

#[tokio::test]
async fn a_city_without_problems_has_no_dead_letters() {
    let harness = Harness::open().await;
    let answer = harness
        .user(&operator())
        .get("/v1/operator/dead-letters")
        .await;
    assert_eq!((answer.status, &answer.body["letters"]), (200, &json!([])));
}
