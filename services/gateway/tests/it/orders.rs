//! Tests of what an order says besides two points: who rides, the chosen places and stops, and who
//! may see them.

use hexcab_proto::trip::v1::{Passenger, Place, State, Stop, Trip};
use hexcab_types::Point;
use serde_json::{Value, json};

use crate::{
    bookings::with_key,
    fleets::{ACME, of_acme},
    harness::{Harness, PICKUP, driver, id, offered, operator, read, rider, then, trip},
    peers::{ACCOUNT, signed_quote},
};

/// A quote in San Francisco for [`ACCOUNT`], with two stops.
fn quote(pickup_lat: f64) -> String {
    let pickup = Point::from_degrees(pickup_lat, -122.41).unwrap();
    let stop = json!({"point": pickup, "wait_s": 0});
    let claims = json!({"rider": id(ACCOUNT), "pickup": pickup, "stops": [stop, stop]});
    signed_quote(&claims)
}

fn for_patient(trip: Trip) -> Trip {
    let place = |name: &str| {
        Some(Place {
            name: name.to_owned(),
            note: "ring twice".to_owned(),
            ..Place::default()
        })
    };
    Trip {
        passenger: Some(Passenger {
            name: "Maria Gruber".to_owned(),
            phone: "+14155550101".to_owned(),
        }),
        pickup_place: place("Clinic"),
        stops: vec![Stop {
            point: Some(PICKUP),
            wait_s: 60,
            place: place("Pharmacy"),
            arrive_time: None,
            leave_time: None,
        }],
        ..trip
    }
}

#[tokio::test]
async fn a_quote_has_stops_and_counts_or_no_destination() {
    let harness = Harness::open().await;
    let me = harness.user(&rider());
    let at = json!({"lat": 37.77, "lon": -122.41});
    let stops = json!([{"lat": 37.78, "lon": -122.4, "wait_s": 300}]);
    let mut wanted = json!({"city": "sf", "pickup": at});
    let open = me.post("/v1/quotes", wanted.clone()).await;
    assert_eq!((open.status, &open.body["dropoff"]), (201, &Value::Null));

    wanted["stops"] = stops.clone();
    let refused = me.post("/v1/quotes", wanted.clone()).await;
    assert_eq!(refused.body["field"], "dropoff");
    wanted["dropoff"] = at;
    wanted["passengers"] = json!(3);
    let quote = me.post("/v1/quotes", wanted.clone()).await.body;
    assert_eq!((&quote["stops"], &quote["passengers"]), (&stops, &json!(3)));
    wanted["stops"][0]["lat"] = json!(91);
    let refused = me.post("/v1/quotes", wanted).await;
    assert_eq!(refused.body["field"], "stops[0].lat");
}

#[tokio::test]
async fn a_caller_with_a_national_number_orders_for_a_passenger_and_gets_the_place_again() {
    let harness = Harness::open().await;
    let operator = harness.user(&operator());
    let place = json!({"name": "Clinic", "address": null, "entrance": "gate 2", "note": "ring"});
    let order = json!({
        "phone": "(415) 555-0100", "quote_token": quote(37.77), "pickup_place": place,
        "passenger": {"name": "Maria Gruber", "phone": "415 555 0101"}, "payment_method": "cash",
    });
    let trip = with_key(&operator, "/v1/operator/trips", order).await.body;
    assert_eq!(trip["rider"], id(ACCOUNT), "{trip}");
    assert_eq!(trip["passenger"]["phone"], "+14155550101");

    let who = json!({"phone": "1 415 555 0100"});
    let caller = operator.post("/v1/operator/callers/find", who).await.body;
    assert_eq!(caller["open_trips"][0]["id"], trip["id"], "{caller}");
    assert_eq!(caller["addresses"][0]["place"], place);
    assert_eq!(caller["addresses"][0]["name"], "Clinic, gate 2");
}

#[tokio::test]
async fn the_way_back_of_a_series_has_the_places_in_reverse_order_and_waits_for_the_call() {
    let harness = Harness::open().await;
    let ride = |lat| json!({"quote_token": quote(lat), "pickup_at": "2030-07-02T14:30:00Z"});
    let order = json!({
        "rides": [ride(37.77), ride(37.78)], "back_waits_for_call": true,
        "pickup_place": {"name": "Home"}, "dropoff_place": {"name": "Clinic"},
        "stop_places": [{"name": "Pharmacy"}],
    });
    let booked = with_key(&harness.user(ACCOUNT), "/v1/series", order).await;
    let summary = |trip: &Value| {
        json!([
            trip["pickup_place"]["name"],
            trip["stops"][0]["place"]["name"],
            trip["stops"][1]["place"]["name"],
            trip["dropoff_place"]["name"],
            trip["waits_for_call"],
        ])
    };
    let there = json!(["Home", "Pharmacy", null, "Clinic", false]);
    let back = json!(["Clinic", null, "Pharmacy", "Home", true]);
    assert_eq!(summary(&booked.body["trips"][0]), there, "{booked:?}");
    assert_eq!(summary(&booked.body["trips"][1]), back);
}

#[tokio::test]
async fn the_passenger_and_the_notes_reach_only_those_who_need_them() {
    let harness = Harness::open().await;
    let car = driver();
    let offer = Trip {
        fleet: ACME.to_owned(),
        ..for_patient(offered(&car, 2))
    };
    let accepted = then(&offer, State::EnRoute, &car);
    let own = format!("/v1/trips/{}", id(&offer.name));
    let any = format!("/v1/operator/trips/{}", id(&offer.name));
    let link = format!("/v1/links/{}", id(&offer.name));
    let key = "hexcab_key_trips:read".to_owned();
    for (trip, token, path, expected) in [
        (
            &offer,
            harness.token(&offer.rider),
            &own,
            [true, true, true],
        ),
        (&offer, harness.token(&operator()), &any, [true, true, true]),
        (&offer, harness.token(&of_acme()), &any, [true, true, false]),
        (&offer, key, &any, [true, true, false]),
        (&offer, harness.token(&car), &own, [false, false, false]),
        (&accepted, harness.token(&car), &own, [true, true, false]),
        (
            &accepted,
            harness.token(&rider()),
            &link,
            [false, false, false],
        ),
    ] {
        harness.peers.put(trip);
        let request = harness.client.get(harness.url(path)).bearer_auth(token);
        let json = read(request).await.body.to_string();
        let seen = ["Gruber", "ring twice", "4155550101"].map(|secret| json.contains(secret));
        assert_eq!(seen, expected, "{path}: {json}");
        assert!(
            json.contains("Clinic") && json.contains("Pharmacy"),
            "{json}"
        );
    }
}

#[tokio::test]
async fn a_driver_reads_the_first_name_of_their_rider() {
    let harness = Harness::open().await;
    let car = driver();
    let accepted = Trip {
        rider: ACCOUNT.to_owned(),
        ..then(&offered(&car, 2), State::EnRoute, &car)
    };
    harness.peers.put(&accepted);
    let mut app = harness.user(&car).ws("/v1/driver/ws?city=sf").await;
    assert_eq!(app.receive().await["trip"]["passenger_name"], "Ana");
}

#[tokio::test]
async fn a_rider_gets_all_running_trips_and_their_own_one_last() {
    let harness = Harness::open().await;
    let own = trip(State::Requested, 1);
    harness.peers.put(&own);
    for _ in 0..12 {
        harness.peers.put(&Trip {
            rider: own.rider.clone(),
            ..for_patient(trip(State::Requested, 1))
        });
    }
    let me = harness.user(&own.rider);
    let mut app = me.ws("/v1/rider/ws").await;
    for _ in 0..12 {
        assert!(app.receive().await["trip"]["passenger"].is_object());
    }
    assert_eq!(app.receive().await["trip"]["id"], id(&own.name));
}

#[tokio::test]
async fn an_operator_calls_a_booked_trip_keeps_its_car_and_starts_it_without_the_code() {
    let harness = Harness::open().await;
    let operator = harness.user(&operator());
    let booked = trip(State::Scheduled, 1);
    harness.peers.put(&booked);
    let post = async |action: &str, body: Value| {
        let path = format!("/v1/operator/trips/{}/{action}", id(&booked.name));
        operator.post(&path, body).await
    };
    assert_eq!(post("ready", json!({})).await.body["state"], "REQUESTED");
    post("keep", json!({})).await.refused(409, "NO_DRIVER");

    let car = driver();
    harness.peers.put(&then(&booked, State::EnRoute, &car));
    let other = json!({"driver": id(&driver())});
    post("keep", other).await.refused(409, "TRIP_CHANGED");
    assert_eq!(post("keep", json!({"driver": id(&car)})).await.status, 200);

    let without_reason = post("start", json!({"note": " "})).await;
    without_reason.refused(400, "FIELD_INVALID");
    let started = post("start", json!({"note": "they have said their name"})).await;
    assert_eq!(started.body["state"], "IN_PROGRESS");

    let toll = json!({"amount_minor": 875, "currency": "USD"});
    post("complete", json!({"note": "no power", "toll": toll})).await;
    let sent = &harness.peers.calls("force_complete_trip")[0].body;
    assert!(sent.contains("\"toll\"") && sent.contains("875"), "{sent}");
}
