//! Invalid input gets a clear error and has no other effect.

use std::sync::Arc;

use hexcab_client::{Request, Socket};
use hexcab_e2e::{City, Rider, TEST_TIMEOUT, new_key};
use reqwest::Method;
use serde_json::{Value, json};

use crate::{DROPOFF, PICKUP, websocket::next_message};

pub async fn gets_a_clear_error(city: Arc<City>) {
    let api = &city.api;
    let rider = Rider::new(api).await;
    let good = json!({"city": "sf", "pickup": PICKUP.json(), "dropoff": DROPOFF.json()});
    let with = |field: &str, value: Value| {
        let mut body = good.clone();
        body[field] = value;
        body
    };
    // Invalid coordinates, positions outside the city, unknown values and missing fields: the
    // response has a 4xx status and a reason, and contains the field or the value.
    let cases = [
        (with("pickup", json!({"lat": 91.0, "lon": 0.0})), "pickup"),
        (
            with("pickup", json!({"lat": "north", "lon": 0.0})),
            "pickup",
        ),
        (with("pickup", json!(null)), "pickup"),
        (
            with("dropoff", json!({"lat": 40.7, "lon": -74.0})),
            "dropoff",
        ),
        (with("city", json!("atlantis")), "atlantis"),
        (with("city", json!("../../etc")), "city"),
        (with("product", json!("spaceship")), "spaceship"),
        (with("colour", json!("red")), "colour"),
        (json!([]), ""),
    ];
    for (body, word) in cases {
        let response = api.post(&rider.token, "/v1/quotes", &body).await;
        assert!(
            (400..500).contains(&response.status)
                && !response.reason().is_empty()
                && response
                    .content_type
                    .starts_with("application/problem+json")
                && response.body.to_string().contains(word),
            "{body}: {response:?}"
        );
    }
    let request = Request::post_text("/v1/quotes", "application/json", "{not json");
    let response = api.send(request.token(&rider.token)).await;
    assert_eq!(response.status, 400, "{response:?}");
    let body = json!({"quote_token": "abc.def.ghi"});
    api.post(&rider.token, "/v1/trips", &body)
        .await
        .expect_error(400, "QUOTE_FORGED");
    let response = api
        .post_with_key(&rider.token, "/v1/trips", &"7".repeat(256), &body)
        .await;
    assert_eq!(response.status, 400, "{response:?}");
    api.get(&rider.token, &format!("/v1/trips/{}", new_key()))
        .await
        .expect_error(404, "TRIP_NOT_FOUND");
    assert_eq!(api.get(&rider.token, "/v1/trips/7").await.status, 400);
    assert_eq!(api.get(&rider.token, "/v1/nothing").await.status, 404);
    let put = Request::new(Method::PUT, "/v1/quotes").token(&rider.token);
    assert_eq!(api.send(put).await.status, 405);
}

pub async fn cannot_access_the_trips_of_others(city: Arc<City>) {
    let api = &city.api;
    let rider = Rider::new(api).await;
    let other = Rider::new(api).await;
    let trip = rider.request_unserved().await;
    let path = format!("/v1/trips/{trip}");
    other.trip(&trip).await.expect_error(404, "TRIP_NOT_FOUND");
    other
        .cancel(&trip)
        .await
        .expect_error(404, "TRIP_NOT_FOUND");
    let driver = api.sign_in("driver").await.0;
    assert_eq!(api.get(&driver, &path).await.status, 404);
    let response = api
        .post(
            &driver,
            &format!("{path}/complete"),
            &json!({"position": PICKUP.json()}),
        )
        .await;
    response.expect_error(404, "TRIP_NOT_FOUND");

    api.post(&driver, "/v1/quotes", &json!({}))
        .await
        .expect_error(403, "WRONG_ROLE");
    api.get(&rider.token, "/v1/operator/trips")
        .await
        .expect_error(403, "WRONG_ROLE");
    let anonymous = api.get_without_token(&path).await;
    anonymous.expect_error(401, "TOKEN_MISSING");
    for bad in ["rubbish", "a.b.c", &tampered(&rider.token)] {
        api.get(bad, &path).await.expect_error(401, "TOKEN_INVALID");
    }
    // A quote token is signed by the city too, but is not an access token.
    let quote = other.unserved_quote_token().await;
    api.get(&quote, &path)
        .await
        .expect_error(401, "TOKEN_INVALID");
    rider.cancel(&trip).await.ok();
}

fn tampered(token: &str) -> String {
    let (rest, signature) = token.rsplit_once('.').expect("a JWT");
    let swapped: String = signature.chars().rev().collect();
    format!("{rest}.{swapped}")
}

pub async fn leaves_the_websocket_open(city: Arc<City>) {
    let (token, _) = city.api.sign_in("driver").await;
    let mut socket = city.api.open_driver_socket(&token).await;
    let now = city.clock().now().timestamp_millis();
    let invalid = [
        "{not json".to_owned(),
        json!({"type": "teleport"}).to_string(),
        json!({"type": "ping", "lat": 91.0, "lon": 0.0, "recorded_at_ms": now, "status": "available"}).to_string(),
        json!({"type": "ping", "lat": 37.7, "lon": -122.4, "recorded_at_ms": now, "status": "asleep"}).to_string(),
    ];
    for text in invalid {
        socket.send(text.clone()).await.unwrap();
        let response = next(&mut socket).await;
        assert_eq!(response["type"], "error", "{text}: {response}");
        assert!(
            response["reason"]
                .as_str()
                .is_some_and(|reason| !reason.is_empty()),
            "{response}"
        );
    }
    let accept = json!({"type": "accept", "request_id": new_key(), "trip": new_key(), "epoch": 1});
    socket.send(accept.to_string()).await.unwrap();
    let response = next(&mut socket).await;
    assert_eq!(
        (response["type"].as_str(), response["ok"].as_bool()),
        (Some("result"), Some(false)),
        "{response}"
    );
    assert_eq!(response["reason"], "TRIP_NOT_FOUND");

    // The valid pings of a batch are kept.
    let ping = |lat: f64| json!({"lat": lat, "lon": -122.4193, "recorded_at_ms": now, "status": "offline"});
    let batch = json!({"city": "sf", "pings": [ping(37.7), ping(123.0)]});
    let response = city.api.post(&token, "/v1/driver/pings", &batch).await.ok();
    assert_eq!(response["rejected"][0]["index"], 1, "{response}");
    assert_eq!(
        response["rejected"].as_array().map(Vec::len),
        Some(1),
        "{response}"
    );
}

/// Returns the next message. Panics if there is none.
async fn next(socket: &mut Socket) -> Value {
    tokio::time::timeout(TEST_TIMEOUT, next_message(socket))
        .await
        .expect("a response")
}
