//! Tests of the work of a dispatcher: trips for callers, drivers for trips, and messages.

use hexcab_proto::{
    convert::to_timestamp,
    identity::v1::{self as pb, rider_service_server::RiderService},
    location::v1::GetDriverPositionResponse,
    trip::v1::{State, Trip},
};
use hexcab_types::Timestamp;
use serde_json::{Value, json};
use tonic::{Request, Response};
use uuid::Uuid;

use crate::{
    bookings::with_key,
    fleets::{of_acme, trip_of_acme},
    harness::{Harness, PICKUP, driver, evening, id, offered, operator, rider, then, trip},
    peers::{ACCOUNT, FakeServer, GrpcResult, signed_quote},
};

/// This number has the account [`ACCOUNT`], and all others have none.
const KNOWN: &str = "+14155550100";

fn known_rider() -> pb::Rider {
    pb::Rider {
        name: ACCOUNT.to_owned(),
        phone: KNOWN.to_owned(),
        full_name: "Ana Silva".to_owned(),
        create_time: Some(to_timestamp(evening())),
    }
}

/// The id that a number without an account gets.
fn derived_rider(phone: &str) -> String {
    let digits = phone.parse().unwrap_or(1);
    format!("riders/{}", Uuid::from_u128(digits))
}

#[tonic::async_trait]
impl RiderService for FakeServer {
    async fn find_rider(
        &self,
        request: Request<pb::FindRiderRequest>,
    ) -> GrpcResult<pb::FindRiderResponse> {
        let phone = self.0.record("find_rider", request)?.phone;
        let rider = (phone == KNOWN).then(known_rider);
        Ok(Response::new(pb::FindRiderResponse {
            rider,
            new_rider: derived_rider(&phone),
            phone,
        }))
    }

    async fn add_rider(
        &self,
        request: Request<pb::AddRiderRequest>,
    ) -> GrpcResult<pb::AddRiderResponse> {
        let request = self.0.record("add_rider", request)?;
        let rider = if request.phone == KNOWN {
            known_rider()
        } else {
            pb::Rider {
                name: request.new_rider,
                phone: request.phone,
                ..pb::Rider::default()
            }
        };
        Ok(Response::new(pb::AddRiderResponse { rider: Some(rider) }))
    }

    async fn rename_rider(
        &self,
        request: Request<pb::RenameRiderRequest>,
    ) -> GrpcResult<pb::RenameRiderResponse> {
        let request = self.0.record("rename_rider", request)?;
        let rider = pb::Rider {
            name: request.name,
            full_name: request.full_name,
            ..known_rider()
        };
        let rider = Some(rider);
        Ok(Response::new(pb::RenameRiderResponse { rider }))
    }

    async fn get_riders(
        &self,
        request: Request<pb::GetRidersRequest>,
    ) -> GrpcResult<pb::GetRidersResponse> {
        let request = self.0.record("get_riders", request)?;
        let is_known = request.names.iter().any(|name| name == ACCOUNT);
        let riders = is_known.then(known_rider).into_iter().collect();
        Ok(Response::new(pb::GetRidersResponse { riders }))
    }
}

/// A quote for this rider.
fn quote(rider: &str) -> String {
    let claims = json!({"rider": id(rider), "quote": Uuid::new_v4()});
    signed_quote(&claims)
}

#[tokio::test]
async fn a_caller_is_found_with_their_trips_and_addresses() {
    let harness = Harness::open().await;
    let operator = harness.user(&operator());
    let mut open = trip(State::Requested, 1);
    open.rider = ACCOUNT.to_owned();
    harness.peers.put(&open);
    let find = async |phone: &str| {
        let path = "/v1/operator/callers/find";
        operator.post(path, json!({"phone": phone})).await.body
    };
    let known = find(KNOWN).await;
    assert_eq!(known["rider"], id(ACCOUNT), "{known}");
    assert_eq!(known["name"], "Ana Silva");
    assert_eq!(known["open_trips"][0]["id"], id(&open.name));
    // The trip begins and ends at the same place.
    assert_eq!(known["addresses"][0]["used"], 2);
    let usual = &known["addresses"][0];
    let path = format!(
        "/v1/places/nearest?city=sf&lat={}&lon={}",
        usual["lat"], usual["lon"]
    );
    let nearest = operator.get(&path).await.body;
    assert!(usual["name"].is_string(), "{usual}");
    assert_eq!(usual["name"], nearest["place"]["name"]);
    let unknown = find("+14155550101").await;
    assert_eq!(unknown["rider"], Value::Null);
    assert_eq!(unknown["open_trips"], json!([]));
}

#[tokio::test]
async fn the_next_ride_of_a_caller_with_a_long_series_comes_first() {
    let harness = Harness::open().await;
    let operator = harness.user(&operator());
    for day in 0..150 {
        let pickup = evening() + chrono::TimeDelta::days(day);
        // The last rides of a series are its newest trips.
        let created = evening() + chrono::TimeDelta::seconds(day);
        harness.peers.put(&Trip {
            rider: ACCOUNT.to_owned(),
            pickup_time: Some(to_timestamp(pickup)),
            create_time: Some(to_timestamp(created)),
            ..trip(State::Scheduled, 1)
        });
    }
    let path = "/v1/operator/callers/find";
    let caller = operator.post(path, json!({"phone": KNOWN})).await.body;
    let open = caller["open_trips"].as_array().unwrap();
    assert_eq!(open.len(), 150);
    assert_eq!(open[0]["pickup_at"], json!(evening()));
}

#[tokio::test]
async fn an_operator_books_a_trip_for_a_caller() {
    let harness = Harness::open().await;
    let name = operator();
    let operator = harness.user(&name);
    let ride = json!({
        "phone": "+14155550101", "city": "sf",
        "pickup": {"lat": 37.77, "lon": -122.41}, "dropoff": {"lat": 37.78, "lon": -122.42},
    });
    let priced = operator.post("/v1/operator/quotes", ride).await;
    assert_eq!(priced.status, 201, "{priced:?}");
    assert!(
        harness.peers.calls("add_rider").is_empty(),
        "a price creates no account"
    );

    let order = |phone: &str, rider: &str| {
        json!({
            "phone": phone, "name": "Ben", "quote_token": quote(rider), "payment_method": "cash",
            "note": "rings at the back door",
        })
    };
    let book = async |order: Value| with_key(&operator, "/v1/operator/trips", order).await;
    let new = derived_rider("+14155550101");
    let booked = book(order("+14155550101", &new)).await;
    assert_eq!(booked.status, 201, "{booked:?}");
    assert_eq!(booked.body["rider"], id(&new));
    harness.assert_sent("create_trip", &[&name, "rings at the back door", &new]);

    // The price was made for another number.
    for (phone, rider) in [(KNOWN, &new[..]), ("+14155550101", ACCOUNT)] {
        let refused = book(order(phone, rider)).await;
        refused.refused(403, "NOT_YOUR_QUOTE");
    }
    let mut without_quote = order(KNOWN, ACCOUNT);
    without_quote["quote_token"] = json!("x");
    let refused = book(without_quote).await;
    refused.refused(400, "QUOTE_FORGED");
    assert_eq!(harness.peers.calls("create_trip").len(), 1);
}

#[tokio::test]
async fn a_new_account_gets_only_the_id_that_identity_derives_for_its_number() {
    let harness = Harness::open().await;
    let operator = harness.user(&operator());
    let phone = "+14155550101";
    let derived = derived_rider(phone);
    let book = async |token: Value| {
        let order = json!({"phone": phone, "quote_token": token, "payment_method": "cash"});
        with_key(&operator, "/v1/operator/trips", order).await
    };
    let refused = book(json!(quote(&rider()))).await;
    refused.refused(403, "NOT_YOUR_QUOTE");
    assert!(harness.peers.calls("add_rider").is_empty());

    let place = json!({"lat": 37.77, "lon": -122.41});
    let ride = json!({"phone": phone, "city": "sf", "pickup": place, "dropoff": place});
    let priced = operator.post("/v1/operator/quotes", ride).await;
    let booked = book(priced.body["token"].clone()).await;
    assert_eq!(booked.body["rider"], id(&derived), "{booked:?}");
}

#[tokio::test]
async fn a_fleet_charges_only_cards_of_riders_who_have_requested_its_rides() {
    let harness = Harness::with_payment().await;
    let me = harness.user(&of_acme());
    let claims = json!({"rider": id(ACCOUNT), "quote": Uuid::new_v4(), "needs": ["fleet:acme"]});
    let quote = signed_quote(&claims);
    let card = Uuid::new_v4();
    // Returns how the trip is paid, and whether it is with this card.
    let book = async || {
        let order = json!({"phone": KNOWN, "quote_token": quote, "card": card});
        let booked = with_key(&me, "/v1/operator/trips", order).await.body;
        let asked = harness.peers.calls("create_trip").pop().unwrap();
        let with_card = asked.body.contains(&card.to_string());
        (booked["payment_method"].clone(), with_card)
    };
    let cards = async || {
        let path = "/v1/operator/callers/find";
        let caller = me.post(path, json!({"phone": KNOWN})).await.body;
        caller["cards"].as_array().unwrap().len()
    };
    let in_cash = (json!("CASH"), false);
    assert_eq!((book().await, cards().await), (in_cash.clone(), 0));

    // Acme can book a ride for everybody, so that says nothing about the rider.
    let booked = Trip {
        rider: ACCOUNT.to_owned(),
        booked_by: operator(),
        ..trip_of_acme(State::Completed)
    };
    harness.peers.put(&booked);
    assert_eq!((book().await, cards().await), (in_cash, 0));

    harness.peers.put(&Trip {
        booked_by: String::new(),
        ..booked
    });
    let by_card = (json!("CARD"), true);
    assert_eq!((book().await, cards().await), (by_card, 1));
}

#[tokio::test]
async fn a_card_that_a_rider_adds_later_does_not_pay_what_a_fleet_has_booked_ahead() {
    let harness = Harness::with_payment().await;
    harness.peers.cardless.lock().insert(ACCOUNT.to_owned());
    let me = harness.user(&of_acme());
    let book = async |quoted_for: Option<Timestamp>, pickup_at: Option<Timestamp>| {
        let claims =
            json!({"rider": id(ACCOUNT), "needs": ["fleet:acme"], "pickup_at": quoted_for});
        let quote = signed_quote(&claims);
        let order = json!({"phone": KNOWN, "quote_token": quote, "pickup_at": pickup_at});
        let booked = with_key(&me, "/v1/operator/trips", order).await;
        booked.body["payment_method"].clone()
    };
    let later = Some(evening());
    assert_eq!(book(None, None).await, "CARD");
    assert_eq!(book(None, later).await, "CASH");
    assert_eq!(book(later, None).await, "CASH");
}

#[tokio::test]
async fn only_roles_that_book_rides_read_the_number_of_a_rider() {
    let harness = Harness::open().await;
    let path = format!("/v1/operator/riders/{}", id(ACCOUNT));
    for (role, phone) in [("dispatcher", KNOWN), ("accountant", ""), ("viewer", "")] {
        let me = harness.user(&format!("roles/{role}/{}", operator()));
        let contact = me.get(&path).await.body;
        assert_eq!(contact["phone"], phone, "{role}");
        assert_eq!(contact["name"], "Ana Silva", "{role}");
    }
}

#[tokio::test]
async fn an_operator_gives_a_trip_to_a_driver() {
    let harness = Harness::open().await;
    let name = operator();
    let operator = harness.user(&name);
    let former = driver();
    let chosen = driver();
    let ride = then(&offered(&former, 2), State::EnRoute, &former);
    harness.peers.put(&ride);
    let position = GetDriverPositionResponse {
        position: Some(hexcab_proto::common::v1::LatLng {
            lat_e7: PICKUP.lat_e7 + 100_000,
            ..PICKUP
        }),
        ..GetDriverPositionResponse::default()
    };
    harness.peers.put_position(&chosen, position);
    let path = format!("/v1/operator/trips/{}/assign", id(&ride.name));
    let body = json!({"driver": id(&chosen), "note": "knows the rider"});
    let assigned = operator.post(&path, body).await;
    assert_eq!(
        assigned.body["offer"]["driver"],
        id(&chosen),
        "{assigned:?}"
    );
    let offer = &assigned.body["offer"];
    assert_eq!(offer["pickup_distance_m"], 1_112);
    assert!(
        (60..900).contains(&offer["pickup_eta_s"].as_i64().unwrap()),
        "{offer}"
    );
    harness.assert_sent("assign_trip", &[&name, "knows the rider"]);
    let without_reason = json!({"driver": id(&chosen), "note": " "});
    let refused = operator.post(&path, without_reason).await;
    refused.refused(400, "FIELD_INVALID");
}

#[tokio::test]
async fn an_operator_writes_to_a_driver() {
    let harness = Harness::open().await;
    let operator = harness.user(&operator());
    let driver = driver();
    let path = format!("/v1/operator/drivers/{}/messages", id(&driver));
    let text = "<b>Please</b> call the office.";
    let sent = operator.post(&path, json!({"text": text})).await;
    assert_eq!(sent.status, 201, "{sent:?}");
    assert_eq!(sent.body["kind"], "OPERATOR_MESSAGE");
    assert_eq!(sent.body["text"], json!(text));
    assert_eq!(sent.body["trip"], Value::Null);
    harness.assert_sent("send_message", &[&driver]);
}

#[tokio::test]
async fn a_fleet_learns_and_changes_nothing_about_a_rider_by_booking_for_their_number() {
    let harness = Harness::open().await;
    let me = harness.user(&of_acme());
    let path = format!("/v1/operator/riders/{}", id(ACCOUNT));
    // Returns the name on each of three pages, and the answers to a new name and to a message.
    let access = async || {
        let caller = me
            .post("/v1/operator/callers/find", json!({"phone": KNOWN}))
            .await;
        let contact = me.get(&path).await;
        assert_eq!(contact.body["phone"], KNOWN);
        assert_eq!(
            contact.body["created_at"].is_null(),
            contact.body["name"].is_null()
        );
        let list = me.get("/v1/operator/trips").await;
        let names = json!([
            caller.body["name"],
            contact.body["name"],
            list.body["trips"][0]["rider_name"]
        ]);
        let renamed = me.put(&format!("{path}/name"), json!({"name": "Bo"})).await;
        let written = me
            .post(&format!("{path}/messages"), json!({"text": "Hello"}))
            .await;
        (names, renamed.status, written.status)
    };
    let mut booked = Trip {
        rider: ACCOUNT.to_owned(),
        booked_by: operator(),
        ..trip_of_acme(State::Requested)
    };
    for state in [State::Requested, State::EnRoute, State::Cancelled] {
        booked.set_state(state);
        harness.peers.put(&booked);
        assert_eq!(access().await, (json!([null, null, null]), 404, 404));
    }
    booked.set_state(State::InProgress);
    harness.peers.put(&booked);
    let name = "Ana Silva";
    assert_eq!(access().await, (json!([name, name, name]), 200, 201));
}
