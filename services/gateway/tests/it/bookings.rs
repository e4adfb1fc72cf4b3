//! Tests of the routes for booked trips, promises and series, and the fakes of their services.

use hexcab_proto::{
    convert::to_timestamp,
    identity::v1 as identity,
    trip::v1::{self as pb, State, Trip, trip_service_server::TripService as _},
};
use hexcab_types::Timestamp;
use serde_json::{Value, json};
use tonic::{Code, Request, Response};
use uuid::Uuid;

use crate::{
    harness::{Harness, HttpResponse, User, driver, id, operator, read, rider, trip},
    peers::{ACCOUNT, FakeServer, GrpcResult, Peers, refuse, signed_quote},
};

fn found(peers: &Peers, name: &str) -> Result<Trip, tonic::Status> {
    let trips = peers.trips.lock();
    trips
        .get(name)
        .cloned()
        .ok_or_else(|| refuse(Code::NotFound, "TRIP_NOT_FOUND"))
}

/// The trip that this driver has promised or drives.
fn of_driver(peers: &Peers, name: &str, driver: &str) -> Result<Trip, tonic::Status> {
    let trip = found(peers, name)?;
    let promised = trip.promise.as_ref().map(|promise| &promise.driver);
    let is_theirs = trip.driver == driver || promised.is_some_and(|promised| promised == driver);
    let refused = || refuse(Code::FailedPrecondition, "NOT_PROMISED");
    is_theirs.then_some(trip).ok_or_else(refused)
}

#[tonic::async_trait]
impl pb::booking_service_server::BookingService for FakeServer {
    async fn list_bookings(
        &self,
        request: Request<pb::ListBookingsRequest>,
    ) -> GrpcResult<pb::ListBookingsResponse> {
        let request = self.0.record("list_bookings", request)?;
        let trips = self.0.trips.lock();
        let promised = |trip: &Trip| trip.promise.as_ref().map(|it| it.driver.clone());
        let fits = |trip: &&Trip| {
            trip.state() == State::Scheduled
                && (request.rider.is_empty() || trip.rider == request.rider)
                && (request.driver.is_empty() || promised(trip) == Some(request.driver.clone()))
                && !(request.without_promise && trip.promise.is_some())
        };
        Ok(Response::new(pb::ListBookingsResponse {
            trips: trips.values().filter(fits).cloned().collect(),
            next_page_token: String::new(),
        }))
    }

    async fn book_trips(
        &self,
        request: Request<pb::BookTripsRequest>,
    ) -> GrpcResult<pb::BookTripsResponse> {
        let mut trips = Vec::new();
        for trip in self.0.record("book_trips", request)?.trips {
            trips.push(match self.create_trip(Request::new(trip)).await {
                Ok(created) => pb::BookedTrip {
                    trip: created.into_inner().trip,
                    ..pb::BookedTrip::default()
                },
                Err(refused) => pb::BookedTrip {
                    reason: refused.message().replace("because ", ""),
                    ..pb::BookedTrip::default()
                },
            });
        }
        Ok(Response::new(pb::BookTripsResponse { trips }))
    }

    async fn move_trip(
        &self,
        request: Request<pb::MoveTripRequest>,
    ) -> GrpcResult<pb::MoveTripResponse> {
        let request = self.0.record("move_trip", request)?;
        let trip = Some(found(&self.0, &request.name)?);
        Ok(Response::new(pb::MoveTripResponse { trip }))
    }

    async fn call_trip(
        &self,
        request: Request<pb::CallTripRequest>,
    ) -> GrpcResult<pb::CallTripResponse> {
        let request = self.0.record("call_trip", request)?;
        let mut trip = self.0.trip_of(&request.name, &request.by)?;
        trip.set_state(State::Requested);
        Ok(Response::new(pb::CallTripResponse { trip: Some(trip) }))
    }

    async fn replace_trip(
        &self,
        request: Request<pb::ReplaceTripRequest>,
    ) -> GrpcResult<pb::ReplaceTripResponse> {
        let request = self.0.record("replace_trip", request)?;
        let trip = Some(found(&self.0, &request.name)?);
        Ok(Response::new(pb::ReplaceTripResponse { trip }))
    }

    async fn edit_trips(
        &self,
        request: Request<pb::EditTripsRequest>,
    ) -> GrpcResult<pb::EditTripsResponse> {
        let request = self.0.record("edit_trips", request)?;
        let trips = request
            .edits
            .iter()
            .map(|edit| found(&self.0, &edit.name))
            .collect::<Result<_, _>>()?;
        Ok(Response::new(pb::EditTripsResponse { trips }))
    }

    async fn pay_in_car(
        &self,
        request: Request<pb::PayInCarRequest>,
    ) -> GrpcResult<pb::PayInCarResponse> {
        let request = self.0.record("pay_in_car", request)?;
        let trip = pb::Trip {
            payment_method: request.payment_method,
            ..found(&self.0, &request.name)?
        };
        Ok(Response::new(pb::PayInCarResponse { trip: Some(trip) }))
    }

    async fn promise_trip(
        &self,
        request: Request<pb::PromiseTripRequest>,
    ) -> GrpcResult<pb::PromiseTripResponse> {
        let request = self.0.record("promise_trip", request)?;
        let mut trip = found(&self.0, &request.name)?;
        trip.promise = Some(pb::Promise {
            driver: request.driver,
            ..pb::Promise::default()
        });
        self.0.put(&trip);
        Ok(Response::new(pb::PromiseTripResponse { trip: Some(trip) }))
    }

    async fn confirm_promise(
        &self,
        request: Request<pb::ConfirmPromiseRequest>,
    ) -> GrpcResult<pb::ConfirmPromiseResponse> {
        let request = self.0.record("confirm_promise", request)?;
        let trip = Some(of_driver(&self.0, &request.name, &request.driver)?);
        Ok(Response::new(pb::ConfirmPromiseResponse { trip }))
    }

    async fn end_promise(
        &self,
        request: Request<pb::EndPromiseRequest>,
    ) -> GrpcResult<pb::EndPromiseResponse> {
        let request = self.0.record("end_promise", request)?;
        let mut trip = of_driver(&self.0, &request.name, &request.driver)?;
        trip.promise = None;
        self.0.put(&trip);
        Ok(Response::new(pb::EndPromiseResponse { trip: Some(trip) }))
    }
}

/// Sends a request that needs an idempotency key.
pub async fn with_key(user: &User<'_>, path: &str, body: Value) -> HttpResponse {
    let key = Uuid::new_v4().to_string();
    user.post_with(path, &[("idempotency-key", &key)], body)
        .await
}

fn booked(harness: &Harness, rider: &str, at: &str) -> Trip {
    let at: Timestamp = at.parse().unwrap();
    let trip = Trip {
        rider: rider.to_owned(),
        pickup_time: Some(to_timestamp(at)),
        ..trip(State::Scheduled, 1)
    };
    harness.peers.put(&trip);
    trip
}

/// Tuesdays and Fridays in the first week of July 2030, there and back.
fn dialysis() -> Value {
    let place = json!({"lat": 37.77, "lon": -122.42});
    json!({
        "city": "sf", "pickup": place, "dropoff": {"lat": 37.78, "lon": -122.41},
        "from": "2030-07-01", "until": "2030-07-07", "days": ["TUE", "FRI"], "time": "07:30", "back": "12:15",
    })
}

#[tokio::test]
async fn a_series_is_priced_for_the_time_of_each_ride_and_booked_once() {
    let harness = Harness::open().await;
    let me = harness.user(&rider());
    let priced = me.post("/v1/series/quotes", dialysis()).await;
    assert_eq!(priced.status, 201, "{priced:?}");
    let rides = priced.body["rides"].as_array().unwrap();
    let times: Vec<_> = rides.iter().map(|ride| ride["pickup_at"].clone()).collect();
    // San Francisco is seven hours behind in summer.
    let expected = [
        "2030-07-02T14:30:00Z",
        "2030-07-02T19:15:00Z",
        "2030-07-05T14:30:00Z",
        "2030-07-05T19:15:00Z",
    ];
    assert_eq!(times, expected);
    assert_eq!(priced.body["total"]["amount_minor"], 2_000);

    let ride =
        |at: &str| json!({"quote_token": signed_quote(&json!({"pickup_at": at})), "pickup_at": at});
    let order = json!({"rides": expected.map(ride), "payment_method": "cash"});
    let refused = refuse(Code::FailedPrecondition, "QUOTE_EXPIRED");
    harness.peers.fail_next("create_trip", refused);
    let key = Uuid::new_v4().to_string();
    let book = async || {
        let headers = [("idempotency-key", key.as_str())];
        me.post_with("/v1/series", &headers, order.clone()).await
    };
    let first = book().await;
    assert_eq!(
        first.body["trips"].as_array().unwrap().len(),
        3,
        "{first:?}"
    );
    assert_eq!(first.body["failed"][0]["reason"], "QUOTE_EXPIRED");
    book().await;
    let calls = harness.peers.calls("create_trip");
    let mut ids: Vec<&str> = calls.iter().map(|call| call.request_id()).collect();
    ids.sort_unstable();
    ids.dedup();
    assert_eq!((calls.len(), ids.len()), (8, 4), "each ride has its own id");
}

#[tokio::test]
async fn operators_see_the_names_of_riders_in_lists_while_identity_answers() {
    let harness = Harness::open().await;
    let operator = harness.user(&operator());
    let known = booked(&harness, ACCOUNT, "2030-07-02T14:30:00Z");
    booked(&harness, &rider(), "2030-07-02T14:30:00Z");
    let names = async |path: &str| {
        let listed = operator.get(path).await.body;
        let trips = listed["trips"].as_array().unwrap().iter();
        let name = |trip: &Value| (trip["id"] == id(&known.name), trip["rider_name"].clone());
        let mut names: Vec<_> = trips.map(name).collect();
        names.sort_by_key(|(is_known, _)| !is_known);
        names
    };
    let expected = [(true, json!("Ana Silva")), (false, Value::Null)];
    assert_eq!(names("/v1/operator/bookings").await, expected);
    assert_eq!(names("/v1/operator/trips").await, expected);
    assert_eq!(harness.peers.calls("get_riders").len(), 2, "one for a page");
    let away = refuse(Code::Unavailable, "UNAVAILABLE");
    harness.peers.fail_next("get_riders", away);
    let expected = [(true, Value::Null), (false, Value::Null)];
    assert_eq!(names("/v1/operator/bookings").await, expected);
    // An API key that reads trips does not read who rides.
    let asked = harness.peers.calls("get_riders").len();
    for path in ["/v1/operator/bookings", "/v1/operator/trips"] {
        let request = harness.client.get(harness.url(path));
        let listed = read(request.bearer_auth("hexcab_key_trips:read")).await;
        assert_eq!(listed.body["trips"].as_array().unwrap().len(), 2);
        assert_eq!(listed.body["trips"][0]["rider_name"], Value::Null);
    }
    assert_eq!(harness.peers.calls("get_riders").len(), asked);
}

#[tokio::test]
async fn an_operator_moves_and_cancels_booked_trips() {
    let harness = Harness::open().await;
    let operator = harness.user(&operator());
    let booked = booked(&harness, &rider(), "2030-07-02T14:30:00Z");
    let trips = json!([id(&booked.name)]);
    let mut wanted = json!({"trips": trips, "time": "08:15"});
    let path = "/v1/operator/bookings/move";
    let priced = operator
        .post(&format!("{path}/prices"), wanted.clone())
        .await;
    assert_eq!(priced.body["trips"][0]["pickup_at"], "2030-07-02T15:15:00Z");
    assert!(harness.peers.calls("move_trip").is_empty());
    // The shown price counts, or else that of the moment.
    for token in [priced.body["trips"][0]["quote_token"].clone(), Value::Null] {
        if token.is_null() {
            wanted.as_object_mut().unwrap().remove("quote_tokens");
        } else {
            wanted["quote_tokens"] = json!([token]);
        }
        let moved = with_key(&operator, path, wanted.clone()).await;
        assert_eq!(
            (moved.status, moved.body["failed"].clone()),
            (200, json!([]))
        );
    }
    assert_eq!(harness.peers.calls("create_quote").len(), 2);
    let quoted = &harness.peers.calls("create_quote")[0].body;
    // 08:15 in San Francisco.
    let at: Timestamp = "2030-07-02T15:15:00Z".parse().unwrap();
    assert!(quoted.contains(&at.timestamp().to_string()), "{quoted}");
    assert_eq!(harness.peers.calls("move_trip").len(), 2);

    let active = trip(State::EnRoute, 4);
    harness.peers.put(&active);
    let wanted = json!({"trips": [id(&active.name)], "note": "ill"});
    let refused = with_key(&operator, "/v1/operator/bookings/cancel", wanted).await;
    assert_eq!(refused.body["failed"][0]["reason"], "NOT_SCHEDULED");
}

#[tokio::test]
async fn a_trip_is_moved_with_its_stops_and_counts_until_a_driver_has_accepted_it() {
    let harness = Harness::open().await;
    let operator = harness.user(&operator());
    let before = booked(&harness, &rider(), "2030-07-02T14:30:00Z");
    let stop = pb::Stop {
        point: before.pickup,
        wait_s: 300,
        place: None,
        arrive_time: None,
        leave_time: None,
    };
    let searching = Trip {
        state: State::Offered.into(),
        stops: vec![stop],
        passenger_count: 3,
        ..before.clone()
    };
    let open = Trip {
        has_no_destination: true,
        ..before.clone()
    };
    let accepted = Trip {
        state: State::EnRoute.into(),
        ..before
    };
    let move_trip = async |trip: &Trip| {
        harness.peers.put(trip);
        harness.peers.forget_calls();
        let wanted = json!({"trips": [id(&trip.name)], "time": "08:15"});
        let moved = with_key(&operator, "/v1/operator/bookings/move", wanted).await;
        moved.body["failed"].clone()
    };
    for (trip, parts) in [
        (&searching, ["wait_s: 300", "passenger_count: 3"]),
        (&open, ["dropoff: None", "has_no_destination: true"]),
    ] {
        assert_eq!(move_trip(trip).await, json!([]));
        let quoted = &harness.peers.calls("create_quote")[0].body;
        assert!(parts.iter().all(|part| quoted.contains(part)), "{quoted}");
    }
    assert_eq!(move_trip(&accepted).await[0]["reason"], "NOT_SCHEDULED");
}

#[tokio::test]
async fn a_driver_promises_a_ride_and_its_rider_sees_it() {
    let harness = Harness::open().await;
    let rider = rider();
    let stranger = driver();
    let driver = driver();
    let trip = booked(&harness, &rider, "2030-07-02T14:30:00Z");
    let path = format!("/v1/trips/{}/promise", id(&trip.name));
    let me = harness.user(&driver);
    let open = me.get("/v1/driver/bookings?city=sf").await;
    assert_eq!(open.body["trips"][0]["id"], id(&trip.name));
    assert_eq!(me.post(&path, json!({})).await.status, 200);
    let open = me.get("/v1/driver/bookings?city=sf").await;
    assert_eq!(open.body["trips"], json!([]));
    let mine = me.get("/v1/driver/promises").await;
    assert_eq!(mine.body["trips"][0]["promise"]["driver"], id(&driver));
    let seen = harness.user(&rider).get("/v1/bookings").await;
    assert_eq!(seen.body["trips"][0]["promise"]["driver"], id(&driver));
    // Another driver does not learn of the promise.
    let other = harness.user(&stranger);
    let withdraw = format!("{path}/withdraw");
    let refused = other.post(&withdraw, json!({})).await;
    refused.refused(404, "TRIP_NOT_FOUND");
    assert_eq!(me.post(&withdraw, json!({})).await.status, 200);
}

#[tokio::test]
async fn only_an_approved_driver_sees_booked_rides() {
    let harness = Harness::open().await;
    let applicant = driver();
    let trip = booked(&harness, &rider(), "2030-07-02T14:30:00Z");
    let obstacle = identity::Obstacle {
        reason: "DRIVER_NOT_APPROVED".to_owned(),
        detail: "your application waits for approval".to_owned(),
    };
    let known = identity::Driver {
        name: applicant.clone(),
        obstacles: vec![obstacle],
        ..identity::Driver::default()
    };
    harness
        .peers
        .drivers
        .lock()
        .insert(applicant.clone(), known);
    let me = harness.user(&applicant);
    let open = me.get("/v1/driver/bookings?city=sf").await;
    open.refused(403, "MAY_NOT_DRIVE");
    let path = format!("/v1/trips/{}/promise", id(&trip.name));
    let promised = me.post(&path, json!({})).await;
    promised.refused(403, "MAY_NOT_DRIVE");
}
