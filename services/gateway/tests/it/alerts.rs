//! Tests of the SOS and of the alerts for operators.

use std::time::Duration;

use hexcab_proto::{
    identity::v1::Driver,
    notification::v1::{self as notification, AlertKind, alert_service_server::AlertService},
    trip::v1::{State, Trip},
};
use serde_json::{Value, json};
use tonic::{Code, Request, Response, Status};
use uuid::Uuid;

use crate::{
    fleets::{ACME, of_acme, trip_of_acme},
    harness::{Harness, HttpResponse, driver, evening, id, trip},
    peers::{ACCOUNT, FakeServer, GrpcResult, refuse},
};

impl FakeServer {
    fn change(
        &self,
        name: &str,
        change: impl FnOnce(&mut notification::Alert),
    ) -> Result<Option<notification::Alert>, Status> {
        let mut alerts = self.0.alerts.lock();
        let alert = alerts
            .iter_mut()
            .find(|alert| alert.name == name)
            .ok_or_else(|| refuse(Code::NotFound, "ALERT_NOT_FOUND"))?;
        change(alert);
        Ok(Some(alert.clone()))
    }
}

#[tonic::async_trait]
impl AlertService for FakeServer {
    async fn raise_sos(
        &self,
        request: Request<notification::RaiseSosRequest>,
    ) -> GrpcResult<notification::RaiseSosResponse> {
        let sos = self.0.record("raise_sos", request)?;
        let alert = notification::Alert {
            name: format!("alerts/{}", sos.request_id),
            kind: AlertKind::Sos.into(),
            user: sos.user,
            trip: sos.trip,
            driver: sos.driver,
            rider: sos.rider,
            position: sos.position,
            ..notification::Alert::default()
        };
        self.0.alerts.lock().push(alert.clone());
        Ok(Response::new(notification::RaiseSosResponse {
            alert: Some(alert),
        }))
    }

    async fn list_alerts(
        &self,
        request: Request<notification::ListAlertsRequest>,
    ) -> GrpcResult<notification::ListAlertsResponse> {
        let request = self.0.record("list_alerts", request)?;
        let mut alerts = self.0.alerts.lock().clone();
        alerts.retain(|alert| !request.open_only || alert.closed_by.is_empty());
        let kind = request.kind();
        alerts.retain(|alert| kind == AlertKind::Unspecified || alert.kind() == kind);
        // The newest first.
        alerts.reverse();
        if let Ok(size @ 1..) = usize::try_from(request.page_size) {
            alerts.truncate(size);
        }
        Ok(Response::new(notification::ListAlertsResponse {
            alerts,
            next_page_token: String::new(),
        }))
    }

    async fn take_alert(
        &self,
        request: Request<notification::TakeAlertRequest>,
    ) -> GrpcResult<notification::TakeAlertResponse> {
        let request = self.0.record("take_alert", request)?;
        let alert = self.change(&request.name, |alert| alert.taken_by = request.operator)?;
        Ok(Response::new(notification::TakeAlertResponse { alert }))
    }

    async fn close_alert(
        &self,
        request: Request<notification::CloseAlertRequest>,
    ) -> GrpcResult<notification::CloseAlertResponse> {
        let request = self.0.record("close_alert", request)?;
        let alert = self.change(&request.name, |alert| {
            alert.closed_by = request.operator;
            alert.note = request.note;
        })?;
        Ok(Response::new(notification::CloseAlertResponse { alert }))
    }
}

const OPERATOR: &str = "operators/00000000-0000-0000-0000-000000000007";

async fn open_alerts(harness: &Harness, operator: &str) -> HttpResponse {
    harness.user(operator).get("/v1/operator/alerts").await
}

fn ride() -> Trip {
    Trip {
        driver: driver(),
        ..trip(State::InProgress, 5)
    }
}

#[tokio::test]
async fn an_sos_is_the_first_open_alert_however_many_others_are_newer() {
    let harness = Harness::open().await;
    let alert = |kind: AlertKind| notification::Alert {
        name: format!("alerts/{}", Uuid::new_v4()),
        kind: kind.into(),
        ..notification::Alert::default()
    };
    let sos = alert(AlertKind::Sos);
    let others = (0..600).map(|_| alert(AlertKind::Detour));
    let all = [sos.clone()].into_iter().chain(others);
    harness.peers.alerts.lock().extend(all);
    let open = open_alerts(&harness, OPERATOR).await;
    assert_eq!(open.body["alerts"][0]["id"], id(&sos.name));
    assert_eq!(open.body["alerts"].as_array().unwrap().len(), 501);
}

#[tokio::test]
async fn an_operator_sees_an_sos_takes_it_and_closes_it() {
    let harness = Harness::open().await;
    let trip = ride();
    harness.peers.put(&trip);
    let operator = harness.user(OPERATOR);
    let before = operator.get("/v1/operator/alerts").await;
    assert_eq!(before.body["alerts"], json!([]));

    // The app knows only where it is. The gateway finds the trip.
    let sos = json!({"position": {"lat": 37.77, "lon": -122.41}});
    let answer = harness.user(&trip.rider).post("/v1/sos", sos).await;
    assert_eq!(answer.status, 201, "{answer:?}");
    assert_eq!(answer.body["stored"], true, "{answer:?}");
    let version = before.body["version"].as_str().unwrap();
    let open = operator
        .get(&format!("/v1/operator/alerts?after={version}"))
        .await;
    let alert = &open.body["alerts"][0];
    assert_eq!(alert["id"], answer.body["id"]);
    assert_eq!(alert["kind"], "SOS");
    assert_eq!(alert["from"], "rider");
    assert_eq!(alert["trip"], id(&trip.name));
    assert_eq!(alert["driver"], id(&trip.driver));

    let path = format!("/v1/operator/alerts/{}", alert["id"].as_str().unwrap());
    let taken = operator.post(&format!("{path}/take"), json!({})).await;
    assert!(taken.body["taken_by"].is_string(), "{taken:?}");
    let note = json!({"note": "She is well."});
    let closed = operator.post(&format!("{path}/close"), note).await;
    assert_eq!(closed.body["note"], "She is well.");
    let all = operator.get("/v1/operator/closed-alerts").await;
    assert_eq!(all.body["alerts"][0]["note"], "She is well.");
}

#[tokio::test]
async fn an_sos_reaches_operators_while_it_cannot_be_stored() {
    let harness = Harness::open().await;
    let driver = driver();
    harness.fail_calls("raise_sos", 2, &Status::unavailable("down"));
    harness.fail_calls("list_trips", 1, &Status::unavailable("down"));
    // An invalid position is no reason to refuse a call for help.
    let sos = json!({"city": "sf", "position": {"lat": 200.0, "lon": 0.0}});
    let answer = harness.user(&driver).post("/v1/sos", sos.clone()).await;
    assert_eq!(answer.status, 201, "{answer:?}");
    assert_eq!(answer.body["stored"], false, "{answer:?}");
    let operator = harness.user(OPERATOR);
    let open = operator.get("/v1/operator/alerts").await;
    let alert = &open.body["alerts"][0];
    assert_eq!(alert["id"], answer.body["id"], "{open:?}");
    assert_eq!(alert["from"], "driver", "{open:?}");
    // The gateway repeats it until it is stored.
    hexcab_testkit::eventually(async || {
        let open = operator.get("/v1/operator/alerts").await;
        (open.body["alerts"][0]["stored"] == json!(true)).then_some(())
    })
    .await;
    assert_eq!(harness.peers.alerts.lock().len(), 1);
}

#[tokio::test]
async fn an_sos_that_cannot_be_stored_shows_when_it_was_raised() {
    let harness = Harness::open().await;
    harness.fail_calls("raise_sos", 1_000, &Status::unavailable("down"));
    let answer = harness.user(&driver()).post("/v1/sos", json!({})).await;
    assert_eq!(answer.body["stored"], false, "{answer:?}");
    harness.clock.advance(Duration::from_secs(300));
    // The gateway tries to store it, and then shows it. When it tries again, it has shown it at the
    // new time.
    let before = harness.peers.calls("raise_sos").len();
    hexcab_testkit::eventually(async || {
        let tries = harness.peers.calls("raise_sos").len() - before;
        (tries > 2).then_some(())
    })
    .await;
    let open = open_alerts(&harness, OPERATOR).await;
    let alert = &open.body["alerts"][0];
    assert_eq!(alert["id"], answer.body["id"], "{open:?}");
    assert_eq!(alert["created_at"], json!(evening()));
}

fn sos(trip: &str, driver: &str) -> notification::Alert {
    notification::Alert {
        name: format!("alerts/{}", Uuid::new_v4()),
        kind: AlertKind::Sos.into(),
        trip: trip.to_owned(),
        driver: driver.to_owned(),
        ..notification::Alert::default()
    }
}

#[tokio::test]
async fn an_alert_about_a_trip_stays_with_its_fleet_when_the_driver_moves() {
    let harness = Harness::open().await;
    let joined = Driver {
        name: driver(),
        fleet: ACME.to_owned(),
        ..Driver::default()
    };
    let of_house = trip(State::Completed, 6);
    let own = trip_of_acme(State::Completed);
    harness.peers.put(&of_house);
    harness.peers.put(&own);
    let before_joining = sos(&of_house.name, &joined.name);
    let before_leaving = sos(&own.name, &driver());
    let without_trip = sos("", &joined.name);
    let expected = [id(&without_trip.name), id(&before_leaving.name)].map(|id| json!(id));
    harness
        .peers
        .drivers
        .lock()
        .insert(joined.name.clone(), joined);
    harness
        .peers
        .alerts
        .lock()
        .extend([before_joining, before_leaving, without_trip]);

    let open = open_alerts(&harness, &of_acme()).await.body;
    let seen: Vec<Value> = open["alerts"]
        .as_array()
        .unwrap()
        .iter()
        .map(|alert| alert["id"].clone())
        .collect();
    assert_eq!(seen, expected);
}

#[tokio::test]
async fn only_operators_who_can_help_get_the_phone_number_of_an_sos() {
    let harness = Harness::open().await;
    harness.peers.alerts.lock().push(notification::Alert {
        user: ACCOUNT.to_owned(),
        ..sos("", "")
    });
    for (role, has_phone) in [("dispatcher", true), ("viewer", false)] {
        let operator = format!("roles/{role}/operators/{}", Uuid::new_v4());
        let open = open_alerts(&harness, &operator).await.body;
        assert_eq!(open["alerts"][0]["from"], "rider");
        assert_eq!(open["alerts"][0]["phone"].is_string(), has_phone, "{role}");
    }
}
