//! Positions from Traccar Client, and the keys for them.

use hexcab_proto::{
    identity::v1::{self as pb, position_key_service_server::PositionKeyService},
    location::v1::{DriverStatus, Ping},
    notification::v1::AlertKind,
    trip::v1::{OfferAccepted, State, TripStarted, trip_event::Event},
};
use hexcab_testkit::eventually;
use serde_json::json;
use tonic::{Code, Request, Response, Status};

use crate::{
    harness::{Harness, HttpResponse, driver, evening, id, offered, read, spans_with, then},
    peers::{FakeServer, GrpcResult, record_only, refuse},
};

/// The key of a driver. The fake reads the driver from it.
pub fn position_key(driver: &str) -> String {
    format!("pos_{}", id(driver))
}

fn known(driver: &str, available: bool) -> pb::PositionKey {
    pb::PositionKey {
        name: format!("positionKeys/{}", id(driver)),
        driver: driver.to_owned(),
        title: "Pixel 9".to_owned(),
        city: "sf".to_owned(),
        available,
        ..pb::PositionKey::default()
    }
}

#[tonic::async_trait]
impl PositionKeyService for FakeServer {
    record_only! {
        end_position_key(pb::EndPositionKeyRequest) -> pb::EndPositionKeyResponse;
    }

    async fn create_position_key(
        &self,
        request: Request<pb::CreatePositionKeyRequest>,
    ) -> GrpcResult<pb::CreatePositionKeyResponse> {
        let request = self.0.record("create_position_key", request)?;
        Ok(Response::new(pb::CreatePositionKeyResponse {
            key: Some(known(&request.driver, request.available)),
            secret: position_key(&request.driver),
        }))
    }

    async fn list_position_keys(
        &self,
        request: Request<pb::ListPositionKeysRequest>,
    ) -> GrpcResult<pb::ListPositionKeysResponse> {
        let request = self.0.record("list_position_keys", request)?;
        Ok(Response::new(pb::ListPositionKeysResponse {
            keys: vec![known(&request.driver, true)],
        }))
    }

    async fn set_position_keys_available(
        &self,
        request: Request<pb::SetPositionKeysAvailableRequest>,
    ) -> GrpcResult<pb::SetPositionKeysAvailableResponse> {
        let request = self.0.record("set_position_keys_available", request)?;
        let mut offline = self.0.offline.lock();
        if request.available {
            offline.remove(&request.driver)
        } else {
            offline.insert(request.driver)
        };
        Ok(Response::new(pb::SetPositionKeysAvailableResponse {}))
    }

    async fn find_position_key(
        &self,
        request: Request<pb::FindPositionKeyRequest>,
    ) -> GrpcResult<pb::FindPositionKeyResponse> {
        let request = self.0.record("find_position_key", request)?;
        let driver = request.secret.to_lowercase().replace("pos_", "drivers/");
        let available = !self.0.offline.lock().contains(&driver);
        Ok(Response::new(pb::FindPositionKeyResponse {
            key: Some(known(&driver, available)),
        }))
    }
}

/// Sends what Traccar Client sends for a position: a POST with this query and body.
async fn report(harness: &Harness, key: &str, query: &str, body: &str) -> HttpResponse {
    let url = harness.url(&format!("/v1/traccar/{key}?{query}"));
    read(harness.client.post(url).body(body.to_owned())).await
}

fn position(lat: f64) -> String {
    let seconds = evening().timestamp();
    format!(
        "id=48241179&timestamp={seconds}&lat={lat}&lon=-122.41&speed=10.0&bearing=90.0&accuracy=4.7&batt=83.0"
    )
}

fn pings(harness: &Harness, driver: &str) -> Vec<Ping> {
    let pings = harness.peers.pings.lock();
    pings
        .iter()
        .filter(|ping| ping.driver == driver)
        .cloned()
        .collect()
}

#[tokio::test]
async fn positions_of_all_versions_of_the_app_reach_location() {
    let harness = Harness::open().await;
    let driver = driver();
    let key = position_key(&driver);
    let json = json!({"location": {
        "timestamp": "2008-05-30T17:00:00.000Z", "is_moving": true, "battery": {"level": 0.83, "is_charging": false},
        "coords": {"latitude": 37.77, "longitude": -122.41, "accuracy": 4.7, "speed": 5.14, "heading": 90, "altitude": 12},
    }, "device_id": "48241179"});
    let form = position(37.77);
    for (query, body) in [(&form[..], ""), ("", &form[..]), ("", &json.to_string())] {
        let answer = report(&harness, &key.to_uppercase(), query, body).await;
        assert_eq!(answer.status, 200);
        assert_eq!(answer.body["accepted"], true);
    }
    let pings = pings(&harness, &driver);
    assert_eq!(pings.len(), 3);
    for ping in pings {
        assert_eq!(ping.lat_e7, 377_700_000);
        assert_eq!(ping.speed_cm_s, 514);
        assert_eq!(ping.accuracy_m, 5);
        assert_eq!(ping.record_time_ms, evening().timestamp_millis());
        assert_eq!(ping.status(), DriverStatus::Available);
    }
    let secret = spans_with("url.path", &format!("/v1/traccar/{}", key.to_uppercase()));
    assert!(secret.is_empty(), "the key is in a trace");
}

#[tokio::test]
async fn the_status_follows_the_trip_and_the_choice_of_the_driver() {
    let harness = Harness::open().await;
    let name = driver();
    let key = position_key(&name);
    let app = harness.user(&name);
    let status = async || {
        let answer = report(&harness, &key, &position(37.77), "").await;
        assert_eq!(answer.body["accepted"], true, "{answer:?}");
        pings(&harness, &name).last().unwrap().status()
    };
    assert_eq!(status().await, DriverStatus::Available);
    let offline = json!({"available": false});
    let answer = app.put("/v1/driver/position-keys", offline).await;
    assert_eq!(answer.status, 204);
    assert_eq!(status().await, DriverStatus::Offline);

    let accepted = then(&offered(&name, 2), State::EnRoute, &name);
    let started = then(&accepted, State::InProgress, &name);
    for (trip, event, expected) in [
        (
            &accepted,
            Event::OfferAccepted(OfferAccepted::default()),
            DriverStatus::EnRoute,
        ),
        (
            &started,
            Event::Started(TripStarted::default()),
            DriverStatus::OnTrip,
        ),
    ] {
        harness.peers.put(trip);
        harness.publish_as(trip, event).await;
        eventually(async || (status().await == expected).then_some(())).await;
    }
}

#[tokio::test]
async fn the_app_never_repeats_a_position() {
    let harness = Harness::open().await;
    let driver = driver();
    let key = position_key(&driver);
    let refused = async |query: &str| {
        let answer = report(&harness, &key, query, "").await;
        assert_eq!(answer.status, 200);
        assert_eq!(answer.body["accepted"], false);
        answer.body["reason"].as_str().unwrap().to_owned()
    };
    for (query, reason) in [
        ("id=7&timestamp=1780160400&batt=50", "POSITION_MISSING"),
        ("lat=37.77&lon=-122.41&accuracy=-1", "POSITION_MISSING"),
        ("lat=137.77&lon=-122.41", "FIELD_INVALID"),
        ("lat=north&lon=-122.41", "FIELD_INVALID"),
        ("lat=37.77&lon=-122.41&timestamp=-7", "TIME_INVALID"),
    ] {
        assert_eq!(refused(query).await, reason, "{query}");
    }
    let gone = refuse(Code::NotFound, "CITY_UNKNOWN");
    harness.peers.fail_next("report_pings", gone);
    assert_eq!(refused(&position(37.77)).await, "CITY_UNKNOWN");
    // The app would wait for up to five minutes after an outage, and then send all old positions
    // first.
    harness.fail_calls("report_pings", 10, &Status::unavailable("away"));
    assert_eq!(refused(&position(37.77)).await, "UNAVAILABLE");
}

#[tokio::test]
async fn the_sos_button_calls_the_operators_also_without_a_position() {
    let harness = Harness::open().await;
    let json = json!({"location": {
        "timestamp": "2008-05-30T17:00:00.000Z", "extras": {"alarm": "sos"},
        "coords": {"latitude": 37.77, "longitude": -122.41},
    }});
    let form = format!("{}&alarm=sos", position(37.77));
    for (query, body, has_position) in [
        (&*form, "", true),
        ("", &*form, true),
        ("", &*json.to_string(), true),
        ("id=7&alarm=sos", "", false),
        ("lat=north&lon=-122.41&alarm=sos", "", false),
    ] {
        let driver = driver();
        let answer = report(&harness, &position_key(&driver), query, body).await;
        assert_eq!(answer.status, 200, "{query}{body}");
        let alerts = harness.peers.alerts.lock();
        let alert = alerts.last().unwrap();
        assert_eq!((&alert.user, alert.kind()), (&driver, AlertKind::Sos));
        assert_eq!(alert.position.is_some(), has_position, "{query}{body}");
    }
    let driver = driver();
    report(&harness, &position_key(&driver), &position(37.77), "").await;
    assert_ne!(harness.peers.alerts.lock().last().unwrap().user, driver);
}

#[tokio::test]
async fn the_app_repeats_an_sos_until_it_is_stored() {
    let harness = Harness::open().await;
    let driver = driver();
    harness.fail_calls("raise_sos", 1, &Status::unavailable("down"));
    let key = position_key(&driver);
    let sos = format!("{}&alarm=sos", position(37.77));
    let answer = report(&harness, &key, "", &sos).await;
    answer.refused(503, "UNAVAILABLE");
    let repeated = report(&harness, &key, "", &sos).await;
    assert_eq!(repeated.status, 200);
}

#[tokio::test]
async fn a_position_key_is_created_used_and_ended() {
    let harness = Harness::open().await;
    let name = driver();
    let app = harness.user(&name);
    let body = json!({"title": "Pixel 9", "city": "sf"});
    let unknown = json!({"title": "Pixel 9", "city": "atlantis"});
    let refused = app.post("/v1/driver/position-keys", unknown).await;
    refused.refused(400, "CITY_UNKNOWN");
    let created = app.post("/v1/driver/position-keys", body).await;
    assert_eq!(created.status, 201);
    let path = created.body["path"].as_str().unwrap();
    let url = harness.url(&format!("{path}?{}", position(37.77)));
    let answer = read(harness.client.post(&url)).await;
    assert_eq!(answer.body["accepted"], true);

    let key = created.body["id"].as_str().unwrap();
    let ended = app.delete(&format!("/v1/driver/position-keys/{key}")).await;
    assert_eq!(ended.status, 204);
    let over = refuse(Code::Unauthenticated, "KEY_INVALID");
    harness.peers.fail_next("find_position_key", over);
    let refused = read(harness.client.post(&url)).await;
    refused.refused(401, "TOKEN_INVALID");
    let listed = app.get("/v1/driver/position-keys").await;
    assert_eq!(listed.body["keys"][0]["title"], "Pixel 9");
}
