//! Tests of drivers with an account: their profile, who may go online, and what riders see.

use hexcab_proto::{
    identity::v1::{
        self as pb, Driver, DriverState, Obstacle, Vehicle, driver_service_server::DriverService,
    },
    trip::v1::{OfferAccepted, State, trip_event::Event},
};
use hexcab_testkit::eventually;
use serde_json::{Value, json};
use tonic::{Code, Request, Response, Status};
use uuid::Uuid;

use crate::{
    harness::{Harness, driver, id, rider, then, trip},
    peers::{FakeServer, GrpcResult, refuse},
};

/// Returns the stored driver. A request changes nothing.
macro_rules! answer {
    ($self:ident, $request:ident, $method:literal, $field:ident, $answer:ident) => {{
        let request = $self.0.record($method, $request)?;
        let driver = $self.driver(&request.$field)?;
        let driver = Some(driver);
        Ok(Response::new(pb::$answer { driver }))
    }};
}

impl FakeServer {
    fn driver(&self, name: &str) -> Result<Driver, Status> {
        let driver = self.0.drivers.lock().get(name).cloned();
        driver.ok_or_else(|| refuse(Code::NotFound, "DRIVER_NOT_FOUND"))
    }
}

#[tonic::async_trait]
impl DriverService for FakeServer {
    async fn submit_driver(
        &self,
        request: Request<pb::SubmitDriverRequest>,
    ) -> GrpcResult<pb::SubmitDriverResponse> {
        answer!(self, request, "submit_driver", driver, SubmitDriverResponse)
    }

    async fn remove_vehicle(
        &self,
        request: Request<pb::RemoveVehicleRequest>,
    ) -> GrpcResult<pb::RemoveVehicleResponse> {
        answer!(
            self,
            request,
            "remove_vehicle",
            driver,
            RemoveVehicleResponse
        )
    }

    async fn get_driver(
        &self,
        request: Request<pb::GetDriverRequest>,
    ) -> GrpcResult<pb::GetDriverResponse> {
        answer!(self, request, "get_driver", name, GetDriverResponse)
    }

    async fn list_drivers(
        &self,
        request: Request<pb::ListDriversRequest>,
    ) -> GrpcResult<pb::ListDriversResponse> {
        self.0.record("list_drivers", request)?;
        Ok(Response::new(pb::ListDriversResponse {
            drivers: self.0.drivers.lock().values().cloned().collect(),
            next_page_token: "next".to_owned(),
        }))
    }

    async fn approve_driver(
        &self,
        request: Request<pb::ApproveDriverRequest>,
    ) -> GrpcResult<pb::ApproveDriverResponse> {
        answer!(self, request, "approve_driver", name, ApproveDriverResponse)
    }

    async fn suspend_driver(
        &self,
        request: Request<pb::SuspendDriverRequest>,
    ) -> GrpcResult<pb::SuspendDriverResponse> {
        answer!(self, request, "suspend_driver", name, SuspendDriverResponse)
    }

    async fn import_drivers(
        &self,
        request: Request<pb::ImportDriversRequest>,
    ) -> GrpcResult<pb::ImportDriversResponse> {
        let request = self.0.record("import_drivers", request)?;
        let result = |new: pb::NewDriver| match new.first_name.as_str() {
            "" => pb::ImportedDriver {
                problem: "first_name: is required".to_owned(),
                ..pb::ImportedDriver::default()
            },
            _ => pb::ImportedDriver {
                driver: Some(ana(&driver())),
                created: true,
                problem: String::new(),
            },
        };
        let drivers = request.drivers.into_iter().map(result).collect();
        Ok(Response::new(pb::ImportDriversResponse { drivers }))
    }
}

/// An approved driver with a large white car.
pub fn ana(name: &str) -> Driver {
    let vehicle = Vehicle {
        plate: "7ABC123".to_owned(),
        make: "Toyota".to_owned(),
        model: "Prius".to_owned(),
        colour: "white".to_owned(),
        seats: 6,
        products: vec!["xl".to_owned()],
        approved: true,
        ..Vehicle::default()
    };
    Driver {
        name: name.to_owned(),
        phone: "+14155550100".to_owned(),
        state: DriverState::Approved.into(),
        first_name: "Ana".to_owned(),
        last_name: "Silva".to_owned(),
        vehicle_in_use: vehicle.plate.clone(),
        vehicles: vec![vehicle],
        version: 2,
        ..Driver::default()
    }
}

pub fn suspended(name: &str) -> Driver {
    Driver {
        state: DriverState::Suspended.into(),
        suspension_reason: "fraud".to_owned(),
        obstacles: vec![Obstacle {
            reason: "DRIVER_SUSPENDED".to_owned(),
            detail: "you are suspended: fraud".to_owned(),
        }],
        ..ana(name)
    }
}

pub fn position(status: &str) -> Value {
    json!({"type": "ping", "lat": 37.77, "lon": -122.41, "recorded_at_ms": 1, "status": status})
}

impl Harness {
    pub fn put_driver(&self, driver: Driver) {
        let name = driver.name.clone();
        self.peers.drivers.lock().insert(name, driver);
    }

    /// Waits until location has this number of positions. Returns the product of the last one.
    async fn positions(&self, count: usize) -> String {
        eventually(async || {
            let pings = self.peers.pings.lock();
            let last = pings.last().filter(|_| pings.len() == count)?;
            Some(last.product.clone())
        })
        .await
    }
}

#[tokio::test]
async fn a_suspended_driver_cannot_go_online_but_can_finish_a_trip() {
    let harness = Harness::open().await;
    let name = driver();
    harness.put_driver(suspended(&name));
    let mut app = harness.user(&name).ws("/v1/driver/ws?city=sf").await;
    app.send(position("available")).await;
    let refused = app.receive().await;
    let expected = json!({"type": "error", "reason": "DRIVER_SUSPENDED", "detail": "you are suspended: fraud"});
    assert_eq!(refused, expected);
    app.send(position("on_trip")).await;
    harness.positions(1).await;

    let mut batch = [position("available"), position("on_trip")];
    for ping in &mut batch {
        ping.as_object_mut().unwrap().remove("type");
    }
    let body = json!({"city": "sf", "pings": batch});
    let answer = harness.user(&name).post("/v1/driver/pings", body).await;
    let rejected = &answer.body["rejected"];
    assert_eq!(rejected[0]["index"], 0);
    assert_eq!(rejected[0]["reason"], "DRIVER_SUSPENDED");
    assert_eq!(rejected.as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn positions_do_not_wait_for_identity() {
    let harness = Harness::open().await;
    let name = driver();
    harness.put_driver(ana(&name));
    let mut app = harness.user(&name).ws("/v1/driver/ws?city=sf").await;
    for count in 1..=20 {
        app.send(position("available")).await;
        assert_eq!(
            harness.positions(count).await,
            "xl",
            "the product of the vehicle"
        );
    }
    let mut other = position("available");
    other["product"] = json!("premium");
    app.send(other).await;
    assert_eq!(app.receive().await["reason"], "PRODUCT_NOT_ALLOWED");
    assert!(harness.peers.calls("get_driver").len() < 20);
}

#[tokio::test]
async fn drivers_go_online_without_an_account_or_without_identity() {
    let harness = Harness::open().await;
    let stranger = driver();
    let known = driver();
    harness.put_driver(suspended(&known));
    let mut app = harness.user(&stranger).ws("/v1/driver/ws?city=sf").await;
    app.send(position("available")).await;
    harness.positions(1).await;
    let away = refuse(Code::Unavailable, "DEPENDENCY_UNAVAILABLE");
    harness.peers.fail_next("get_driver", away);
    let mut app = harness.user(&known).ws("/v1/driver/ws?city=sf").await;
    app.send(position("available")).await;
    harness.positions(2).await;
}

#[tokio::test]
async fn a_rider_sees_the_drivers_first_name_and_vehicle() {
    let harness = Harness::open().await;
    let driver = driver();
    let rider = rider();
    harness.put_driver(ana(&driver));
    let mut ride = trip(State::Requested, 1);
    ride.rider.clone_from(&rider);
    harness.peers.put(&ride);
    let me = harness.user(&rider);
    let mut app = me.ws("/v1/rider/ws").await;
    assert_eq!(app.receive().await["trip"]["driver_profile"], Value::Null);

    let ride = then(&ride, State::EnRoute, &driver);
    harness.peers.put(&ride);
    let accepted = OfferAccepted {
        driver: driver.clone(),
        epoch: 1,
    };
    harness
        .publish_as(&ride, Event::OfferAccepted(accepted))
        .await;
    let vehicle =
        json!({"plate": "7ABC123", "make": "Toyota", "model": "Prius", "colour": "white"});
    let expected = json!({"first_name": "Ana", "vehicle": vehicle});
    assert_eq!(app.receive().await["trip"]["driver_profile"], expected);
    let path = format!("/v1/trips/{}", id(&ride.name));
    assert_eq!(me.get(&path).await.body["driver_profile"], expected);
    let own = harness.user(&driver).get(&path).await;
    assert_eq!(own.body["driver_profile"], Value::Null);
}

#[tokio::test]
async fn drivers_manage_their_own_profile() {
    let harness = Harness::open().await;
    let name = driver();
    harness.put_driver(ana(&name));
    let me = harness.user(&name);
    let own = me.get("/v1/driver/profile").await;
    assert_eq!(own.body["id"], id(&name), "{own:?}");
    assert_eq!(own.body["state"], "APPROVED");
    assert_eq!(own.body["vehicles"][0]["plate"], "7ABC123");
    assert_eq!(own.body.get("decided_by"), None);
    let body = json!({
        "first_name": "Ana",
        "vehicles": [{"plate": "8XYZ999", "make": "Ford", "model": "Transit", "colour": "red", "seats": 6}],
        "documents": [{"kind": "insurance", "number": "P-779", "expires_on": "2099-01-31"}],
    });
    assert_eq!(me.post("/v1/driver/profile", body).await.status, 200);
    harness.assert_sent("submit_driver", &[&name, "8XYZ999", "P-779", "2099-01-31"]);
    let removed = me.delete("/v1/driver/vehicles?plate=B%20AB%20123").await;
    assert_eq!(removed.status, 200, "{removed:?}");
    harness.assert_sent("remove_vehicle", &[r#"plate: "B AB 123""#]);

    // An operator does the same for a driver without the app.
    let operator = harness.user(&format!("operators/{}", Uuid::new_v4()));
    let path = format!("/v1/operator/drivers/{}", id(&name));
    let submitted = operator
        .post(&format!("{path}/profile"), json!({"first_name": "Ana"}))
        .await;
    assert_eq!(submitted.body["id"], id(&name), "{submitted:?}");
    let removed = operator
        .delete(&format!("{path}/vehicles?plate=7ABC123"))
        .await;
    assert_eq!(removed.status, 200, "{removed:?}");
    for method in ["submit_driver", "remove_vehicle"] {
        let call = harness.peers.calls(method).remove(1);
        assert!(call.body.contains(&name), "{call:?}");
    }

    let stranger = harness.user(&driver()).get("/v1/driver/profile").await;
    stranger.refused(404, "DRIVER_NOT_FOUND");
    let rider = harness.user(&rider()).get("/v1/driver/profile").await;
    rider.refused(403, "WRONG_ROLE");
}

#[tokio::test]
async fn an_operator_imports_drivers_and_sees_which_were_refused() {
    let harness = Harness::open().await;
    let me = harness.user(&format!("operators/{}", Uuid::new_v4()));
    let vehicle = json!({"plate": "9CAB001", "make": "Ford", "model": "Transit", "colour": "red", "seats": 6});
    let mut jet = vehicle.clone();
    jet["features"] = json!(["wings"]);
    let body = json!({"drivers": [
        {"phone": "+14155550101", "first_name": "Li", "vehicles": [vehicle],
         "documents": [{"kind": "insurance", "number": "P-779"},
                       {"kind": "driving_licence", "number": "D1", "expires_on": null}]},
        {"phone": "+14155550103", "first_name": "Bo", "vehicles": [jet]},
        {"phone": "+14155550102", "first_name": ""},
    ]});
    let answer = me.post("/v1/operator/drivers", body).await;
    assert_eq!(answer.status, 200, "{answer:?}");
    let drivers = &answer.body["drivers"];
    assert_eq!(drivers[0]["created"], true, "{answer:?}");
    assert_eq!(drivers[0]["driver"]["state"], "APPROVED");
    let refused = json!({"created": false, "problem": "first_name: is required", "driver": null});
    assert_eq!(drivers[2], refused);
    let problem = drivers[1]["problem"].as_str().unwrap();
    assert!(problem.contains("wheelchair"), "{problem}");
    harness.assert_sent("import_drivers", &["+14155550101", "9CAB001", "P-779"]);
}

#[tokio::test]
async fn a_decision_of_an_operator_counts_at_once() {
    let harness = Harness::open().await;
    let name = driver();
    let operator = format!("operators/{}", Uuid::new_v4());
    harness.put_driver(ana(&name));
    let mut app = harness.user(&name).ws("/v1/driver/ws?city=sf").await;
    app.send(position("available")).await;
    harness.positions(1).await;

    let me = harness.user(&operator);
    let listed = me.get("/v1/operator/drivers?state=applied,approved").await;
    assert_eq!(listed.body["drivers"][0]["id"], id(&name), "{listed:?}");
    assert_eq!(listed.body["next_page_token"], "next");
    me.get("/v1/operator/drivers?state=new")
        .await
        .refused(400, "FIELD_INVALID");
    let path = format!("/v1/operator/drivers/{}", id(&name));
    assert_eq!(me.get(&path).await.body["phone"], "+14155550100");

    harness.put_driver(suspended(&name));
    let body = json!({"reason": "fraud"});
    let answer = me.post(&format!("{path}/suspend"), body).await;
    assert_eq!(answer.body["state"], "SUSPENDED", "{answer:?}");
    app.send(position("available")).await;
    assert_eq!(app.receive().await["reason"], "DRIVER_SUSPENDED");
    harness.put_driver(ana(&name));
    let answer = me
        .post(&format!("{path}/approve"), json!({"version": 2}))
        .await;
    assert_eq!(answer.status, 200, "{answer:?}");
    app.send(position("available")).await;
    harness.positions(2).await;
    for method in ["approve_driver", "suspend_driver"] {
        harness.assert_sent(method, &[&operator]);
    }
}

#[tokio::test]
async fn a_file_of_drivers_gets_a_response_of_limited_size() {
    let harness = Harness::open().await;
    let operator = harness.user(&format!("operators/{}", uuid::Uuid::new_v4()));
    let read = async |file: String| {
        let response = harness
            .client
            .post(harness.url("/v1/operator/driver-files"))
            .bearer_auth(&operator.token)
            .body(file)
            .send()
            .await
            .unwrap();
        response.json::<serde_json::Value>().await.unwrap()
    };
    let wrong = format!("{},Ana\n", "x".repeat(1_000)).repeat(150);
    let file = read(format!("phone,first_name\n{wrong}+14155550100,Ana")).await;
    assert_eq!(file["problem_count"], 150);
    assert_eq!(file["problems"].as_array().unwrap().len(), 100);
    assert_eq!(file["lines"][0]["line"], 152);
    assert!(file.to_string().len() < 60_000);

    let wide = read(format!("phone,first_name{}", ",x".repeat(999))).await;
    let detail = wide["detail"].as_str().unwrap();
    assert!(detail.contains("the limit is 1000"));
}
