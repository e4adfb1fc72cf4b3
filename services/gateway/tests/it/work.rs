//! Tests of what drivers offer, of the limits of their shifts, and of shared vehicles.

use chrono::TimeDelta;
use hexcab_proto::{
    common::v1::LatLng,
    convert::to_timestamp,
    identity::v1::{
        self as pb, Document, Driver, DriverState, Obstacle, shift_service_server::ShiftService,
    },
    location::v1::{DriverStatus, GetDriverPositionResponse},
    trip::v1::{Promise, State, Trip},
};
use hexcab_testkit::eventually;
use hexcab_types::Timestamp;
use serde_json::{Value, json};
use tonic::{Request, Response};

use crate::{
    drivers::position,
    harness::{Harness, driver, evening, rider, trip},
    peers::{FakeServer, GrpcResult},
};

/// The plate of a vehicle that the fake takes from every driver with a known position.
const SHARED_PLATE: &str = "SE TX 1";

#[tonic::async_trait]
impl ShiftService for FakeServer {
    async fn record_work(
        &self,
        request: Request<pb::RecordWorkRequest>,
    ) -> GrpcResult<pb::RecordWorkResponse> {
        let request = self.0.record("record_work", request)?;
        let mut spans = self.0.work.lock().clone();
        spans.extend(request.spans);
        Ok(Response::new(pb::RecordWorkResponse { spans }))
    }

    async fn report_vehicle_use(
        &self,
        request: Request<pb::ReportVehicleUseRequest>,
    ) -> GrpcResult<pb::ReportVehicleUseResponse> {
        let request = self.0.record("report_vehicle_use", request)?;
        let mut response = pb::ReportVehicleUseResponse::default();
        if request.plate == SHARED_PLATE {
            response.displaced_drivers = self.0.positions.lock().keys().cloned().collect();
        }
        Ok(Response::new(response))
    }
}

/// A folder with the rules of San Francisco, in which drivers may be online for ten hours.
fn city_with_limits() -> tempfile::TempDir {
    let sf = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../infra/cities/sf");
    let folder = tempfile::tempdir().unwrap();
    let rules = std::fs::read_to_string(sf.join("city.toml")).unwrap();
    let rules = format!("{rules}\n[shifts]\nonline_max_s = 36000\n");
    std::fs::write(folder.path().join("city.toml"), rules).unwrap();
    folder
}

async fn gateway_for(city: &tempfile::TempDir) -> Harness {
    let folder = city.path().to_str().unwrap().to_owned();
    Harness::with(|config| config.web.cities = vec![folder]).await
}

/// A time online that ended a minute ago.
fn worked(hours: i64) -> pb::WorkSpan {
    let ago = |minutes| -> Timestamp { evening() - chrono::TimeDelta::minutes(minutes) };
    pb::WorkSpan {
        start_time: Some(to_timestamp(ago(hours * 60 + 1))),
        end_time: Some(to_timestamp(ago(1))),
        driving: false,
    }
}

impl Harness {
    /// Waits until location has this number of positions. Returns the status of the last one.
    async fn status_after(&self, count: usize) -> DriverStatus {
        eventually(async || {
            let pings = self.peers.pings.lock();
            let last = pings.last().filter(|_| pings.len() == count)?;
            Some(last.status())
        })
        .await
    }
}

#[tokio::test]
async fn a_driver_at_the_limit_finishes_the_ride_and_gets_no_more_offers() {
    let folder = city_with_limits();
    let harness = gateway_for(&folder).await;
    harness.peers.work.lock().push(worked(10));
    let name = driver();
    let me = harness.user(&name);
    let mut app = me.ws("/v1/driver/ws?city=sf").await;
    app.send(position("on_trip")).await;
    assert_eq!(harness.status_after(1).await, DriverStatus::OnTrip);
    let told = app.receive().await;
    assert_eq!(told["type"], "shift");
    assert_eq!(told["limit"], "ONLINE");
    assert_eq!(told["left_s"], 0);
    assert!(told["continue_at"].is_string(), "{told}");
    app.send(position("available")).await;
    assert_eq!(harness.status_after(2).await, DriverStatus::Offline);
    let shift = me.get("/v1/driver/shift?city=sf").await;
    assert_eq!(shift.body["shift"]["left_s"], 0, "{shift:?}");
}

#[tokio::test]
async fn a_driver_is_warned_before_the_limit() {
    let folder = city_with_limits();
    let harness = gateway_for(&folder).await;
    harness.peers.work.lock().push(worked(10));
    let almost = to_timestamp(evening() - chrono::TimeDelta::minutes(15));
    harness.peers.work.lock()[0].end_time = Some(almost);
    let mut app = harness.user(&driver()).ws("/v1/driver/ws?city=sf").await;
    app.send(position("available")).await;
    assert_eq!(harness.status_after(1).await, DriverStatus::Available);
    let told = app.receive().await;
    assert_eq!(told["left_s"], 14 * 60, "{told}");
}

#[tokio::test]
async fn papers_that_expire_during_a_shift_stop_the_next_one() {
    let harness = Harness::open().await;
    let expired = |name: &str| Driver {
        name: name.to_owned(),
        state: DriverState::Approved.into(),
        obstacles: vec![Obstacle {
            reason: "DOCUMENT_EXPIRED".to_owned(),
            detail: "the insurance expired".to_owned(),
        }],
        documents: vec![Document {
            kind: "insurance".to_owned(),
            expire_date: "2025-01-31".to_owned(),
            ..Document::default()
        }],
        ..Driver::default()
    };
    let rested = driver();
    let working = driver();
    for name in [&rested, &working] {
        harness.put_driver(expired(name));
    }
    let mut app = harness.user(&rested).ws("/v1/driver/ws?city=sf").await;
    app.send(position("available")).await;
    assert_eq!(app.receive().await["reason"], "DOCUMENT_EXPIRED");
    harness.peers.work.lock().push(worked(3));
    let mut app = harness.user(&working).ws("/v1/driver/ws?city=sf").await;
    app.send(position("available")).await;
    assert_eq!(harness.status_after(1).await, DriverStatus::Available);
}

#[tokio::test]
async fn a_driver_who_has_lost_their_vehicle_is_offline_and_is_told_why() {
    let harness = Harness::open().await;
    let day = driver();
    let night = driver();
    for name in [&day, &night] {
        let known = Driver {
            name: name.clone(),
            state: DriverState::Approved.into(),
            vehicle_in_use: SHARED_PLATE.to_owned(),
            vehicles: vec![pb::Vehicle {
                plate: SHARED_PLATE.to_owned(),
                approved: true,
                ..pb::Vehicle::default()
            }],
            ..Driver::default()
        };
        harness.put_driver(known);
    }
    let last = GetDriverPositionResponse {
        city: "sf".to_owned(),
        position: Some(LatLng::default()),
        record_time: Some(to_timestamp(evening())),
        status: DriverStatus::Available.into(),
        ..GetDriverPositionResponse::default()
    };
    harness.peers.put_position(&day, last);
    let has_position = async |status: DriverStatus| {
        let pings = harness.peers.pings.lock();
        pings.iter().find(|ping| ping.status() == status).cloned()
    };

    let mut app = harness.user(&night).ws("/v1/driver/ws?city=sf").await;
    app.send(position("available")).await;
    let offline = eventually(|| has_position(DriverStatus::Offline)).await;
    assert_eq!(offline.driver, day);
    assert!(offline.record_time_ms > evening().timestamp_millis());

    let mut forgotten = harness.user(&day).ws("/v1/driver/ws?city=sf").await;
    for _ in ["told after the report", "refused"] {
        forgotten.send(position("available")).await;
        assert_eq!(forgotten.receive().await["reason"], "VEHICLE_TAKEN");
    }
    forgotten.send(position("on_trip")).await;
    eventually(|| has_position(DriverStatus::OnTrip)).await;
}

#[tokio::test]
async fn a_rider_learns_with_the_price_whether_a_suitable_car_is_online() {
    let harness = Harness::open().await;
    let me = harness.user(&rider());
    let place = json!({"lat": 37.77, "lon": -122.41});
    let quote = async |needs: Value, pickup_at: Value| {
        let body = json!({"city": "sf", "pickup": place, "dropoff": place, "needs": needs, "pickup_at": pickup_at});
        me.post("/v1/quotes", body).await
    };
    let answer = quote(json!(["wheelchair"]), Value::Null).await;
    assert_eq!(answer.body["is_suitable_online"], true, "{answer:?}");
    harness.assert_sent("find_nearby", &[r#"needs: ["wheelchair"]"#]);
    harness.assert_sent("create_quote", &[r#"needs: ["wheelchair"]"#]);
    let answer = quote(json!([]), Value::Null).await;
    assert_eq!(answer.body["is_suitable_online"], true);
    let answer = quote(json!(["wheelchair"]), json!("2099-05-30T08:00:00Z")).await;
    assert_eq!(answer.body["is_suitable_online"], Value::Null);
    quote(json!(["fleet:acme"]), Value::Null)
        .await
        .refused(400, "FIELD_INVALID");
}

#[tokio::test]
async fn the_only_car_does_not_count_while_it_is_kept_for_a_booking() {
    let harness = Harness::open().await;
    let me = harness.user(&rider());
    let place = json!({"lat": 37.77, "lon": -122.41});
    let mut booked = Trip {
        promise: Some(Promise {
            // The car that the fake of location finds.
            driver: "drivers/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f".to_owned(),
            ..Promise::default()
        }),
        ..trip(State::Scheduled, 2)
    };
    for (departs_in_min, counts) in [(4, false), (120, true)] {
        let departs_at = evening() + TimeDelta::minutes(departs_in_min);
        booked.activate_time = Some(to_timestamp(departs_at));
        harness.peers.put(&booked);
        let body = json!({"city": "sf", "pickup": place, "dropoff": place});
        let quote = me.post("/v1/quotes", body).await;
        assert_eq!(quote.body["is_suitable_online"], counts, "{quote:?}");
    }
}

#[tokio::test]
async fn a_vehicle_offers_only_what_a_city_knows() {
    let harness = Harness::open().await;
    let name = driver();
    let known = Driver {
        name: name.clone(),
        state: DriverState::Applied.into(),
        ..Driver::default()
    };
    harness.put_driver(known);
    let me = harness.user(&name);
    let body = |feature: &str| {
        let vehicle = json!({"plate": "8XYZ999", "make": "Ford", "model": "Transit", "colour": "red", "seats": 6,
                             "features": [feature]});
        json!({"vehicles": [vehicle]})
    };
    let answer = me.post("/v1/driver/profile", body("wheelchair")).await;
    assert_eq!(answer.status, 200, "{answer:?}");
    let refused = me
        .post("/v1/driver/profile", body("helicopter"))
        .await
        .refused(400, "FIELD_INVALID");
    let detail = refused.body["detail"].as_str().unwrap();
    assert!(detail.contains("child_seat"), "{detail}");
}
