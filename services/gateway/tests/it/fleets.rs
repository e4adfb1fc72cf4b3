//! Tests of partner fleets and of rides that they hand to each other, with the fakes of both
//! services. `access/fleets` has what their operators may use.

use hexcab_gateway::{User, scoped_request_id};
use hexcab_proto::{
    convert::to_timestamp,
    identity::v1::{self as identity, fleet_service_server::FleetService},
    location::v1::{DriverStatus, WatchAreaResponse, WatchedDriver},
    payment::v1::{self as payment, commission_service_server::CommissionService},
    trip::v1::{
        self as trip, HandoverState, State, Trip, handover_service_server::HandoverService,
    },
};
use hexcab_testkit::eventually;
use hexcab_types::RequestId;
use serde_json::json;
use tonic::{Request, Response};
use uuid::Uuid;

use crate::{
    harness::{Harness, PICKUP, driver, evening, id, rider, trip, usd},
    peers::{FakeServer, GrpcResult, record_only, refuse},
};

pub const ACME: &str = "fleets/acme";

pub fn of_acme() -> String {
    format!("{ACME}/operators/{}", Uuid::new_v4())
}

pub fn trip_of_acme(state: State) -> Trip {
    Trip {
        fleet: ACME.to_owned(),
        ..trip(state, 1)
    }
}

#[tonic::async_trait]
impl FleetService for FakeServer {
    record_only! {
        move_driver(identity::MoveDriverRequest) -> identity::MoveDriverResponse;
    }

    async fn save_fleet(
        &self,
        request: Request<identity::SaveFleetRequest>,
    ) -> GrpcResult<identity::SaveFleetResponse> {
        let fleet = self.0.record("save_fleet", request)?.fleet;
        Ok(Response::new(identity::SaveFleetResponse { fleet }))
    }

    async fn list_fleets(
        &self,
        request: Request<identity::ListFleetsRequest>,
    ) -> GrpcResult<identity::ListFleetsResponse> {
        self.0.record("list_fleets", request)?;
        let fleet = |name: &str, accepts_rides| identity::Fleet {
            name: name.to_owned(),
            title: "A company".to_owned(),
            tax_id: "DE7".to_owned(),
            accepts_rides,
            max_commission_bp: 1_000,
            ..identity::Fleet::default()
        };
        Ok(Response::new(identity::ListFleetsResponse {
            fleets: vec![fleet(ACME, false), fleet("fleets/eager", true)],
        }))
    }
}

#[tonic::async_trait]
impl HandoverService for FakeServer {
    record_only! {
        end_handover(trip::EndHandoverRequest) -> trip::EndHandoverResponse;
    }

    async fn offer_handover(
        &self,
        request: Request<trip::OfferHandoverRequest>,
    ) -> GrpcResult<trip::OfferHandoverResponse> {
        let request = self.0.record("offer_handover", request)?;
        let offered = self
            .0
            .trips
            .lock()
            .get(&request.trip)
            .cloned()
            .ok_or_else(|| refuse(tonic::Code::NotFound, "TRIP_NOT_FOUND"))?;
        let handover = trip::Handover {
            name: format!("handovers/{}", request.request_id),
            from_fleet: offered.fleet.clone(),
            to_fleet: request.to_fleet,
            commission_bp: request.commission_bp,
            state: HandoverState::Open.into(),
            trip: Some(offered),
            ..trip::Handover::default()
        };
        Ok(Response::new(trip::OfferHandoverResponse {
            handover: Some(handover),
        }))
    }

    async fn accept_handover(
        &self,
        request: Request<trip::AcceptHandoverRequest>,
    ) -> GrpcResult<trip::AcceptHandoverResponse> {
        let request = self.0.record("accept_handover", request)?;
        let handover = trip::Handover {
            name: request.name,
            to_fleet: request.fleet,
            state: HandoverState::Accepted.into(),
            trip: Some(trip(State::Requested, 2)),
            ..trip::Handover::default()
        };
        Ok(Response::new(trip::AcceptHandoverResponse {
            handover: Some(handover),
        }))
    }

    async fn list_handovers(
        &self,
        request: Request<trip::ListHandoversRequest>,
    ) -> GrpcResult<trip::ListHandoversResponse> {
        self.0.record("list_handovers", request)?;
        let ride = |charge: Option<i64>| trip::Handover {
            name: format!("handovers/{}", Uuid::new_v4()),
            from_fleet: String::new(),
            to_fleet: ACME.to_owned(),
            commission_bp: 1_250,
            state: HandoverState::Accepted.into(),
            create_time: Some("2026-12-22T07:00:00Z".parse().unwrap()),
            accept_time: Some("2026-12-22T08:00:00Z".parse().unwrap()),
            trip: Some(Trip {
                name: "trips/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f".to_owned(),
                charge: charge.map(usd),
                ..trip(State::Completed, 7)
            }),
        };
        // Its commission is in the ledger.
        let posted = || {
            let name = "handovers/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f".to_owned();
            let mut handover = ride(Some(3_000));
            handover.trip.as_mut().unwrap().commissions = vec![trip::Commission {
                handover: name.clone(),
                ..trip::Commission::default()
            }];
            trip::Handover { name, ..handover }
        };
        Ok(Response::new(trip::ListHandoversResponse {
            handovers: vec![ride(Some(2_000)), ride(None), ride(Some(0)), posted()],
            next_page_token: String::new(),
        }))
    }
}

#[tonic::async_trait]
impl CommissionService for FakeServer {
    async fn get_commission_statement(
        &self,
        request: Request<payment::GetCommissionStatementRequest>,
    ) -> GrpcResult<payment::GetCommissionStatementResponse> {
        self.0.record("get_commission_statement", request)?;
        let commission = payment::PostedCommission {
            handover: "handovers/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f".to_owned(),
            trip: "trips/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f".to_owned(),
            post_time: Some("2026-12-22T09:00:00Z".parse().unwrap()),
            debtor: "fleets/other".to_owned(),
            creditor: ACME.to_owned(),
            amount: Some(usd(240)),
            charge: Some(usd(3_000)),
        };
        Ok(Response::new(payment::GetCommissionStatementResponse {
            commissions: vec![commission],
        }))
    }
}

#[tokio::test]
async fn a_fleet_that_wants_every_ride_gets_it_at_once() {
    let harness = Harness::open().await;
    let offered = trip_of_acme(State::Requested);
    harness.peers.put(&offered);
    let me = harness.user(&of_acme());
    let path = format!("/v1/operator/trips/{}/handover", id(&offered.name));
    let offer = async |to: &str, commission_bp: i32| {
        let body = json!({"to": to, "commission_bp": commission_bp});
        me.post(&path, body).await
    };
    for (to, commission_bp, state, by) in [
        ("all", 1_000, "ACCEPTED", "eager"),
        ("all", 1_001, "OPEN", "all"),
        ("house", 0, "OPEN", "house"),
        ("eager", 500, "ACCEPTED", "eager"),
    ] {
        let made = offer(to, commission_bp).await;
        assert_eq!(made.status, 201, "{made:?}");
        let made_state = &made.body["state"];
        let made_to = &made.body["to"];
        assert_eq!((made_state, made_to), (&json!(state), &json!(by)));
        // Other fleets see no person.
        assert!(made.body["ride"].get("rider").is_none());
    }
    offer("nobody", 0).await.refused(404, "FLEET_NOT_FOUND");
}

#[tokio::test]
async fn the_id_of_a_handover_is_that_of_no_other_request_with_the_same_key() {
    let harness = Harness::open().await;
    let name = format!("operators/{}", Uuid::new_v4());
    let key = Uuid::new_v4();
    let offered = trip(State::Requested, 1);
    harness.peers.put(&offered);
    let path = format!("/v1/operator/trips/{}/handover", id(&offered.name));
    let user = harness.user(&name);
    let mut ids = Vec::new();
    for _ in 0..2 {
        let headers = [("idempotency-key", &key.to_string()[..])];
        let body = json!({"to": "house", "commission_bp": 0});
        let made = user.post_with(&path, &headers, body).await;
        ids.push(made.body["id"].as_str().unwrap().to_owned());
    }
    assert_eq!(ids[0], ids[1], "a repeated request");
    // A payment of a driver has this id in the ledger, which has the commission under the other
    // one.
    let other = scoped_request_id(User::from_name(&name).unwrap(), RequestId::from(key));
    assert_ne!(ids[0], other.to_string());
}

#[tokio::test]
async fn a_statement_says_which_fleet_owes_what() {
    let harness = Harness::with(|config| config.peers.payment = config.peers.trip.clone()).await;
    let me = harness.user(&of_acme());
    let path = "/v1/operator/handovers/statement?from=2026-12-01&to=2026-12-31";
    let file = me.get(path).await;
    assert_eq!(file.status, 200, "{file:?}");
    // The first ride has no commission in the ledger.
    let expected = "accepted_at,trip,from,to,charge,currency,commission,owed_by,owed_to,posted_at\r\n\
        2026-12-22T08:00:00Z,7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f,house,acme,20.00,USD,2.50,acme,house,\r\n\
        2026-12-22T08:00:00Z,7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f,acme,other,30.00,USD,2.40,other,acme,2026-12-22T09:00:00Z\r\n";
    assert_eq!(file.body, json!(expected));
    let backwards = path.replace("to=2026-12-31", "to=2026-11-30");
    me.get(&backwards).await.refused(400, "FIELD_INVALID");
}

#[tokio::test]
async fn a_fleet_cannot_write_about_a_ride_of_others() {
    let harness = Harness::open().await;
    let own = Trip {
        rider: rider(),
        ..trip_of_acme(State::EnRoute)
    };
    let foreign = trip(State::EnRoute, 1);
    for one in [&own, &foreign] {
        harness.peers.put(one);
    }
    let me = harness.user(&of_acme());
    let path = format!("/v1/operator/riders/{}/messages", id(&own.rider));
    let about = |trip: &Trip| json!({"text": "Your cab is late.", "trip": id(&trip.name)});
    me.post(&path, about(&foreign))
        .await
        .refused(404, "TRIP_NOT_FOUND");
    assert_eq!(me.post(&path, about(&own)).await.status, 201);
}

#[tokio::test]
async fn the_live_map_of_a_fleet_has_its_own_cars_and_trips() {
    let harness = Harness::open().await;
    let own = trip_of_acme(State::Requested);
    let foreign = trip(State::Requested, 1);
    for one in [&own, &foreign] {
        harness.peers.put(one);
    }
    *harness.peers.watched.lock() = WatchAreaResponse {
        drivers: vec![WatchedDriver {
            driver: driver(),
            position: Some(PICKUP),
            status: DriverStatus::Available.into(),
            ..WatchedDriver::default()
        }],
        left_drivers: Vec::new(),
    };
    let me = harness.user(&of_acme());
    let mut map = me.ws("/v1/operator/live?city=sf").await;
    let trips = loop {
        let message = map.receive().await;
        if message["trips"]
            .as_array()
            .is_some_and(|trips| !trips.is_empty())
        {
            break message["trips"].clone();
        }
    };
    assert_eq!(trips.as_array().unwrap().len(), 1);
    assert_eq!(trips[0]["id"], json!(id(&own.name)));
    // Location selects the cars.
    let watched = eventually(async || harness.peers.calls("watch_area").pop()).await;
    assert!(watched.body.contains("fleet:acme"), "{watched:?}");
}

fn add_driver_of_acme(harness: &Harness) -> String {
    let name = driver();
    let driver = identity::Driver {
        name: name.clone(),
        fleet: ACME.to_owned(),
        ..identity::Driver::default()
    };
    harness.peers.drivers.lock().insert(name.clone(), driver);
    name
}

#[tokio::test]
async fn a_message_of_a_fleet_has_its_name_and_one_of_the_house_has_none() {
    let harness = Harness::open().await;
    let path = format!(
        "/v1/operator/drivers/{}/messages",
        id(&add_driver_of_acme(&harness))
    );
    let of_house = format!("operators/{}", Uuid::new_v4());
    for (operator, name) in [(of_acme(), json!("A company")), (of_house, json!(null))] {
        let sent = harness
            .user(&operator)
            .post(&path, json!({"text": "Please call."}))
            .await;
        assert_eq!(
            (sent.status, &sent.body["fleet_name"]),
            (201, &name),
            "{sent:?}"
        );
    }
}

#[tokio::test]
async fn a_fleet_sees_the_earnings_of_a_driver_only_from_their_first_ride_for_it() {
    let harness = crate::access::open().await;
    let driver = add_driver_of_acme(&harness);
    let me = harness.user(&of_acme());
    let requests = async |query: &str| {
        harness.peers.forget_calls();
        let path = format!("/v1/operator/drivers/{}/statement{query}", id(&driver));
        assert_eq!(me.get(&path).await.status, 200);
        harness.peers.calls("get_driver_statement")
    };
    let day = chrono::TimeDelta::days(1);
    let add_ride = |ride: Trip, accepted| {
        harness.peers.put(&Trip {
            driver: driver.clone(),
            accept_time: Some(to_timestamp(accepted)),
            ..ride
        });
    };
    add_ride(trip(State::Completed, 6), evening() - day);
    assert!(requests("").await.is_empty());

    add_ride(trip_of_acme(State::Completed), evening());
    add_ride(trip_of_acme(State::Completed), evening() + day + day);
    for (query, start) in [
        ("", evening()),
        ("?from=2008-05-01T00:00:00Z", evening()),
        ("?from=2008-05-31T17:00:00Z", evening() + day),
    ] {
        let call = requests(query).await.remove(0);
        let seconds = format!("seconds: {}", start.timestamp());
        assert!(call.body.contains(&seconds), "{query}: {call:?}");
    }
    assert!(requests("?to=2008-05-30T16:00:00Z").await.is_empty());
}
