//! Tests of the REST API.

use std::time::Duration;

use hexcab_chassis::status;
use hexcab_proto::trip::v1::State;
use hexcab_telemetry::trace_id;
use hexcab_testkit::eventually;
use serde_json::json;
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::TcpStream,
    time::timeout,
};
use tonic::{Code, Status};
use uuid::Uuid;

use crate::{
    bookings::with_key,
    harness::{
        Harness, HttpResponse, PICKUP, RIDE_TRACE, TEST_TIMEOUT, driver, id, offered, operator,
        ping, read, rider, then, trip,
    },
    peers::{refuse, signed_quote},
};

fn point() -> serde_json::Value {
    json!({"lat": 37.77, "lon": -122.41})
}

/// The body of a valid request for a trip.
fn order() -> serde_json::Value {
    json!({"quote_token": signed_quote(&json!({}))})
}

#[tokio::test]
async fn a_rider_gets_a_quote_and_requests_a_trip() {
    let harness = Harness::open().await;
    let name = rider();
    let me = harness.user(&name);
    let route = json!({"city": "sf", "pickup": point(), "dropoff": point()});
    let quote = me.post("/v1/quotes", route).await;
    assert_eq!(quote.status, 201, "{quote:?}");
    assert_eq!(quote.body["pickup"], point());
    assert_eq!(
        quote.body["price"],
        json!({"amount_minor": 500, "currency": "USD"})
    );
    assert_eq!(quote.body["lines"][0]["label"], "base");
    let token = json!({"quote_token": quote.body["token"]});
    let made = with_key(&me, "/v1/trips", token).await;
    assert_eq!(made.status, 201, "{made:?}");
    assert_eq!(made.body["state"], "REQUESTED");
    assert_eq!(made.body["start_code"], "1234");
    let call = harness.peers.calls("create_trip").remove(0);
    assert!(call.body.contains(&name), "{call:?}");
    assert_eq!(call.authorization.as_deref(), Some("Bearer between-us"));
    assert!(call.timeout.is_some());
}

#[tokio::test]
async fn idempotency_keys_are_unique_per_user_and_may_have_quotes() {
    let harness = Harness::open().await;
    let me = harness.user(&rider());
    let other = harness.user(&rider());
    let key = Uuid::new_v4().to_string();
    let quoted = format!("\"{key}\"");
    for (user, key) in [(&me, &key), (&me, &quoted), (&other, &key)] {
        let headers = [("idempotency-key", key.as_str())];
        let made = user.post_with("/v1/trips", &headers, order()).await;
        assert_eq!(made.status, 201, "{made:?}");
    }
    let calls = harness.peers.calls("create_trip");
    let [first, again, others] = &calls[..] else {
        panic!("{calls:?}")
    };
    assert_eq!(first.request_id(), again.request_id());
    assert_ne!(first.request_id(), others.request_id());
}

#[tokio::test]
async fn a_request_for_a_trip_needs_an_idempotency_key() {
    let harness = Harness::open().await;
    let me = harness.user(&rider());
    let answer = me
        .post("/v1/trips", order())
        .await
        .refused(400, "FIELD_INVALID");
    assert_eq!(answer.body["field"], "Idempotency-Key");
    let too_long = "7".repeat(256);
    let bad = [("idempotency-key", too_long.as_str())];
    me.post_with("/v1/trips", &bad, order())
        .await
        .refused(400, "FIELD_INVALID");
    assert!(harness.peers.calls("create_trip").is_empty());
}

#[tokio::test]
async fn a_call_to_an_unavailable_service_is_retried_with_the_same_request_id() {
    let harness = Harness::open().await;
    let me = harness.user(&rider());
    let key = Uuid::new_v4().to_string();
    let headers = [("idempotency-key", key.as_str())];
    let ask = || me.post_with("/v1/trips", &headers, order());
    harness.fail_calls("create_trip", 2, &Status::unavailable("away"));
    assert_eq!(ask().await.status, 201);
    let calls = harness.peers.calls("create_trip");
    assert_eq!(calls.len(), 3);
    let id = calls[0].request_id();
    assert!(
        calls.iter().all(|call| call.request_id() == id),
        "{calls:?}"
    );
    harness.fail_calls("create_trip", 3, &Status::unavailable("away"));
    let answer = ask().await.refused(503, "UNAVAILABLE");
    assert!(answer.header("retry-after").is_some());
}

#[tokio::test]
async fn errors_of_other_services_keep_their_reasons() {
    let harness = Harness::open().await;
    let ride = trip(State::Requested, 1);
    harness.peers.put(&ride);
    let me = harness.user(&ride.rider);
    let path = format!("/v1/trips/{}/cancel", id(&ride.name));
    let busy = refuse(Code::Aborted, "REQUEST_IN_FLIGHT");
    let full = status::with_retry(
        &refuse(Code::ResourceExhausted, "OVERLOADED"),
        Duration::from_millis(2_500),
    );
    let reused = refuse(Code::InvalidArgument, "REQUEST_ID_REUSED");
    let missing = refuse(Code::NotFound, "TRIP_NOT_FOUND");
    let started = refuse(Code::FailedPrecondition, "TRIP_STARTED");
    let foreign = refuse(Code::PermissionDenied, "NOT_YOUR_TRIP");
    let late = refuse(Code::DeadlineExceeded, "DEADLINE_EXCEEDED");
    let untrusted = Status::unauthenticated("between services");
    for (failure, status, reason, retry_after) in [
        (reused, 400, "REQUEST_ID_REUSED", None),
        (missing, 404, "TRIP_NOT_FOUND", None),
        (started, 409, "TRIP_STARTED", None),
        (busy, 409, "REQUEST_IN_FLIGHT", Some("1")),
        (refuse(Code::Aborted, "CONTENDED"), 409, "CONTENDED", None),
        (foreign, 404, "TRIP_NOT_FOUND", None),
        (full, 429, "OVERLOADED", Some("3")),
        (late, 504, "DEADLINE_EXCEEDED", None),
        (refuse(Code::Internal, "SQL"), 500, "INTERNAL", None),
        (Status::unknown("a panic"), 500, "INTERNAL", None),
        (untrusted, 500, "INTERNAL", None),
    ] {
        harness.peers.fail_next("cancel_trip", failure);
        let answer = me
            .post(&path, json!({"reason": "changed_mind"}))
            .await
            .refused(status, reason);
        assert_eq!(answer.header("retry-after"), retry_after, "{reason}");
        assert!(!answer.body["detail"].as_str().unwrap().contains("panic"));
    }
    assert_eq!(
        harness.peers.calls("cancel_trip").len(),
        11,
        "none of these errors is retried"
    );
}

#[tokio::test]
async fn the_rider_and_the_driver_can_see_a_trip() {
    let harness = Harness::open().await;
    let driver = driver();
    let ride = then(&offered(&driver, 2), State::EnRoute, &driver);
    harness.peers.put(&ride);
    let path = format!("/v1/trips/{}", id(&ride.name));
    let me = harness.user(&ride.rider);
    let own = me.get(&path).await;
    assert_eq!((own.status, &own.body["start_code"]), (200, &json!("1234")));
    let driven = harness.user(&driver).get(&path).await;
    assert_eq!((driven.status, driven.body.get("start_code")), (200, None));
    // Responses use upper case, so requests accept it as well.
    let reason = json!({"reason": "WAITED_TOO_LONG"});
    let cancelled = me.post(&format!("{path}/cancel"), reason).await;
    assert_eq!(
        cancelled.body["cancellation"]["reason"], "WAITED_TOO_LONG",
        "{cancelled:?}"
    );
    let mine = me.get("/v1/trips?state=EN_ROUTE,ARRIVED").await;
    assert_eq!(
        mine.body["trips"].as_array().map(Vec::len),
        Some(1),
        "{mine:?}"
    );
    let others = harness.user(&rider()).get("/v1/trips").await;
    assert_eq!(others.body, json!({"trips": [], "next_page_token": null}));
}

#[tokio::test]
async fn another_users_trip_and_a_missing_trip_have_the_same_response() {
    let harness = Harness::open().await;
    let theirs = driver();
    let ride = then(&offered(&theirs, 2), State::EnRoute, &theirs);
    harness.peers.put(&ride);
    let rider = harness.user(&rider());
    let driver = harness.user(&driver());
    let operator = harness.user(&operator());
    let at = json!({"position": point()});
    let commands = [
        (&rider, "/cancel", json!({"reason": "changed_mind"})),
        (&driver, "/accept", json!({"epoch": 1})),
        (&driver, "/decline", json!({"epoch": 1})),
        (&driver, "/arrive", at.clone()),
        (&driver, "/start", json!({"code": "1234"})),
        (&driver, "/complete", at),
        (&driver, "/release", json!({})),
        (&driver, "/no-show", json!({})),
    ];
    let missing = Uuid::new_v4().to_string();
    let paths = [id(&ride.name), &missing].map(|id| format!("/v1/trips/{id}"));
    let same = |answers: [HttpResponse; 2], what: &str| {
        let [foreign, missing] = answers.map(|answer| {
            let trace = answer.header("traceparent").and_then(trace_id);
            assert_ne!(
                trace,
                Some(RIDE_TRACE),
                "{what}: the trace id reveals the ride"
            );
            let mut body = answer.refused(404, "TRIP_NOT_FOUND").body;
            body.as_object_mut().unwrap().remove("instance");
            body
        });
        assert_eq!(foreign, missing, "{what}");
    };
    for user in [&rider, &driver, &operator] {
        same(
            [user.get(&paths[0]).await, user.get(&paths[1]).await],
            "show",
        );
    }
    for (user, command, body) in commands {
        let [foreign, missing] = paths.each_ref().map(|path| format!("{path}{command}"));
        let foreign = user.post(&foreign, body.clone()).await;
        let missing = user.post(&missing, body).await;
        same([foreign, missing], command);
    }
    // Only drivers who had an offer of the trip may learn its state.
    let accept = format!("{}/accept", paths[0]);
    let over = refuse(Code::FailedPrecondition, "TRIP_COMPLETED");
    harness.fail_calls("accept_offer", 2, &over);
    let stranger = driver.post(&accept, json!({"epoch": 1})).await;
    stranger.refused(404, "TRIP_NOT_FOUND");
    let asked = harness
        .user(&theirs)
        .post(&accept, json!({"epoch": 1}))
        .await;
    asked.refused(409, "TRIP_COMPLETED");
}

#[tokio::test]
async fn an_invalid_request_names_the_field() {
    let harness = Harness::open().await;
    let me = harness.user(&rider());
    let quote = |change: serde_json::Value| {
        let mut body = json!({"city": "sf", "pickup": point(), "dropoff": point()});
        body.as_object_mut()
            .unwrap()
            .extend(change.as_object().unwrap().clone());
        body
    };
    for (body, field) in [
        (
            quote(json!({"pickup": {"lat": 91, "lon": 0}})),
            "pickup.lat",
        ),
        (quote(json!({"city": "x".repeat(20_000)})), "city"),
        (quote(json!({"dropoff": {"lat": 1}})), "dropoff.lon"),
        (quote(json!({"tip": 5})), "tip"),
        (quote(json!({"city": 7})), "city"),
        (json!({"city": "sf", "dropoff": point()}), "pickup"),
    ] {
        let answer = me
            .post("/v1/quotes", body)
            .await
            .refused(400, "FIELD_INVALID");
        assert_eq!(answer.body["field"], field);
    }
    for (path, field) in [
        ("/v1/trips/seven", "id"),
        ("/v1/trips?state=FLYING", "state"),
        ("/v1/trips?page=2", "page"),
        ("/v1/nearby?city=sf&lat=1", "lon"),
        ("/v1/nearby?city=sf&lat=1&lon=181", "lon"),
        ("/v1/nearby?city=sf&lat=north&lon=1", "lat"),
    ] {
        let answer = me.get(path).await.refused(400, "FIELD_INVALID");
        assert_eq!(answer.body["field"], field, "{path}");
    }
    let raw = reqwest::Client::new()
        .post(harness.url("/v1/quotes"))
        .bearer_auth(&me.token)
        .body("{");
    read(raw).await.refused(400, "BODY_NOT_JSON");
    assert!(harness.peers.calls("create_quote").is_empty());
}

#[tokio::test]
async fn unknown_routes_and_long_bodies_give_problem_json() {
    let harness = Harness::with(|config| config.http.max_body_bytes = 1_000).await;
    let me = harness.user(&rider());
    assert_eq!(harness.get("/healthz").await.status, 200);
    me.get("/v1/nothing").await.refused(404, "ROUTE_NOT_FOUND");
    me.get("/v1/quotes")
        .await
        .refused(405, "METHOD_NOT_ALLOWED");
    me.get("/v1/rider/ws")
        .await
        .refused(400, "WEBSOCKET_WANTED");
    let long = json!({"quote_token": "x".repeat(2_000)});
    for path in ["/v1/quotes", "/v1/trips"] {
        me.post(path, long.clone())
            .await
            .refused(413, "BODY_TOO_LARGE");
    }
}

#[tokio::test]
async fn the_rate_limit_applies_per_user() {
    let harness = Harness::with(|config| {
        config.rate.per_second = 1;
        config.rate.burst = 3;
    })
    .await;
    let hasty = harness.user(&rider());
    let other = harness.user(&rider());
    let cancel = "/v1/trips/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f/cancel";
    // On a slow machine, more requests than the burst are accepted.
    let refused = eventually(async || {
        let asked = harness.peers.calls("get_trip").len();
        let answer = hasty.post(cancel, json!({"reason": "changed_mind"})).await;
        (answer.status != 404).then_some((answer, asked))
    });
    let (answer, asked) = refused.await;
    let answer = answer.refused(429, "RATE_LIMITED");
    assert_eq!(answer.header("retry-after"), Some("1"));
    assert!(
        asked >= 3,
        "fewer requests than the burst were accepted: {asked}"
    );
    let calls = harness.peers.calls("get_trip").len();
    assert_eq!(
        calls, asked,
        "a refused request causes no calls to other services"
    );
    assert_eq!(other.get("/v1/trips").await.status, 200);
}

#[tokio::test]
async fn commands_have_the_drivers_id() {
    let harness = Harness::open().await;
    let name = driver();
    let me = harness.user(&name);
    let ride = offered(&name, 2);
    harness.peers.put(&ride);
    let current = me.get("/v1/driver/current").await;
    assert_eq!(current.body["offer"]["trip"], id(&ride.name));
    assert!(current.body["trip"].is_null(), "{current:?}");
    let at = json!({"position": {"lat": 37.77, "lon": -122.41}});
    for (step, body, state) in [
        ("accept", json!({"epoch": 1}), "EN_ROUTE"),
        ("arrive", at.clone(), "ARRIVED"),
        ("start", json!({"code": "1234"}), "IN_PROGRESS"),
        ("complete", at, "COMPLETED"),
    ] {
        let answer = me
            .post(&format!("/v1/trips/{}/{step}", id(&ride.name)), body)
            .await;
        assert_eq!(answer.status, 200, "{step} {answer:?}");
        assert_eq!(answer.body["state"], state, "{step} {answer:?}");
    }
    for method in ["accept_offer", "arrive_trip", "start_trip", "complete_trip"] {
        harness.assert_sent(method, &[&name]);
    }
}

#[tokio::test]
async fn invalid_pings_are_rejected_one_by_one() {
    let harness = Harness::open().await;
    let name = driver();
    let me = harness.user(&name);
    let batch = |pings: &[serde_json::Value]| json!({"city": "sf", "pings": pings});
    let mut pings: Vec<_> = [1, 2, -1, 4].map(ping).into();
    for ping in &mut pings {
        ping.as_object_mut().unwrap().remove("type");
    }
    pings[0]["lat"] = json!(91);
    let answer = me.post("/v1/driver/pings", batch(&pings)).await;
    assert_eq!(answer.body["accepted"], 2, "{answer:?}");
    let rejected: Vec<_> = answer.body["rejected"]
        .as_array()
        .unwrap()
        .iter()
        .map(|ping| &ping["index"])
        .collect();
    assert_eq!(rejected, [0, 2]);
    let kept = harness.peers.pings.lock().clone();
    assert!(kept.iter().all(|ping| ping.driver == name), "{kept:?}");
    pings[0]["lat"] = json!(37.77);
    pings[0]["driver"] = json!("drivers/other");
    pings[1]["accuracy_m"] = json!("good");
    pings[2] = json!({});
    let answer = me.post("/v1/driver/pings", batch(&pings)).await;
    assert_eq!(answer.body["accepted"], 1, "{answer:?}");
    for (index, field) in ["driver", "accuracy_m", "lat"].into_iter().enumerate() {
        let refused = &answer.body["rejected"][index];
        assert_eq!(refused["index"], index);
        assert_eq!(refused["reason"], "FIELD_INVALID");
        let detail = refused["detail"].as_str().unwrap();
        assert!(detail.starts_with(&format!("{field}: ")), "{detail}");
    }
}

#[tokio::test]
async fn nearby_drivers_can_be_those_of_a_product_and_needs_but_not_of_a_fleet() {
    let harness = Harness::open().await;
    let me = harness.user(&rider());
    let near = "/v1/nearby?city=sf&lat=37.77&lon=-122.41";
    for needs in ["fleet:acme", "pets,helicopter"] {
        let answer = me.get(&format!("{near}&needs={needs}")).await;
        answer.refused(400, "FIELD_INVALID");
    }
    let path = format!("{near}&product=xl&needs=pets,child_seat");
    assert_eq!(me.get(&path).await.status, 200);
    harness.assert_sent(
        "find_nearby",
        &[r#"product: "xl""#, r#"needs: ["child_seat", "pets"]"#],
    );
}

#[tokio::test]
async fn nearby_drivers_are_anonymous() {
    let harness = Harness::open().await;
    let mut answer = harness
        .user(&rider())
        .get("/v1/nearby?city=sf&lat=37.77&lon=-122.41")
        .await;
    let shown = answer.body["drivers"][0].as_object_mut().unwrap();
    let eta_s = shown.remove("eta_s").and_then(|time| time.as_i64());
    assert!(
        eta_s.is_some_and(|time| (0..900).contains(&time)),
        "{eta_s:?}"
    );
    // Nobody can follow a car to the home of its driver.
    let about_100_m = |e7: i32| (f64::from(e7) / 1e4).round() / 1e3;
    let lat = about_100_m(PICKUP.lat_e7);
    let lon = about_100_m(PICKUP.lon_e7);
    let near = json!({"lat": lat, "lon": lon, "heading_deg": 0, "age_ms": 900});
    assert_eq!(answer.body, json!({"drivers": [near]}));
    let surge = harness.user(&driver()).get("/v1/surge?city=sf").await;
    assert_eq!(surge.body["cells"][0]["cell"], "882830828dfffff");
}

/// Sends a request whose body is incomplete. Each of the `headers` ends with a line break.
async fn slow_request(harness: &Harness, rider: &str, headers: &str) -> TcpStream {
    let mut stream = TcpStream::connect(harness.http).await.unwrap();
    let head = format!(
        "POST /v1/trips HTTP/1.1\r\nhost: x\r\nauthorization: Bearer {}\r\nidempotency-key: {}\r\n\
         content-type: application/json\r\ncontent-length: 100\r\n{headers}\r\n{{",
        harness.token(rider),
        Uuid::new_v4()
    );
    stream.write_all(head.as_bytes()).await.unwrap();
    stream
}

#[tokio::test]
async fn an_incomplete_body_times_out() {
    let harness = Harness::with(|config| config.http.body_ms = 1).await;
    let mut stream = slow_request(&harness, &rider(), "").await;
    let mut answer = [0; 4096];
    let size = timeout(TEST_TIMEOUT, stream.read(&mut answer))
        .await
        .expect("a response arrives in time")
        .unwrap();
    let answer = String::from_utf8_lossy(&answer[..size]).into_owned();
    assert!(answer.starts_with("HTTP/1.1 408 "), "{answer}");
    assert!(answer.contains("traceparent: "), "{answer}");
}

#[tokio::test]
async fn an_incomplete_request_does_not_block_other_users() {
    let harness = Harness::with(|config| {
        config.http.max_concurrent = 1;
        config.http.max_per_user = 1;
    })
    .await;
    let name = rider();
    let slow = harness.user(&name);
    let other = harness.user(&rider());
    // The gateway asks for the body when the request has the user's only place. Before that, the
    // next request could take the place.
    let mut stream = slow_request(&harness, &name, "expect: 100-continue\r\n").await;
    let mut status = [0; 12];
    timeout(TEST_TIMEOUT, stream.read_exact(&mut status))
        .await
        .expect("a response arrives in time")
        .unwrap();
    assert_eq!(&status, b"HTTP/1.1 100");
    slow.get("/v1/trips").await.refused(429, "RATE_LIMITED");
    assert_eq!(other.get("/v1/trips").await.status, 200);
    drop(stream);
    eventually(async || (slow.get("/v1/trips").await.status == 200).then_some(())).await;
}

#[tokio::test]
async fn requests_above_the_capacity_are_refused() {
    // The pricing service accepts connections and never responds.
    let silent = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let pricing = format!("http://{}", silent.local_addr().unwrap());
    let harness = Harness::with(|config| {
        config.http.max_concurrent = 1;
        config.peers.pricing = pricing;
    })
    .await;
    let me = harness.user(&rider());
    let other = harness.user(&rider());
    // If the other rider's request arrives first, this one is refused and sent again.
    let holds_the_place = async {
        loop {
            let answer = me.get("/v1/surge?city=sf").await;
            if !matches!(answer.status, 503 | 504) {
                return answer;
            }
        }
    };
    let refused = eventually(async || {
        let answer = other.get("/v1/trips").await;
        (answer.status != 200).then_some(answer)
    });
    let refused = tokio::select! {
        refused = refused => refused,
        answer = holds_the_place => panic!("{answer:?}"),
    };
    refused.refused(503, "OVERLOADED");
    eventually(async || (other.get("/v1/trips").await.status == 200).then_some(())).await;
}

#[tokio::test]
async fn a_web_app_may_call_if_its_origin_is_allowed() {
    const APP: &str = "https://rides.example";
    let harness = Harness::open().await;
    let me = harness.user(&rider());
    me.preflight(APP).await.refused(403, "ORIGIN_NOT_ALLOWED");
    let harness = Harness::with(|config| {
        config.http.allowed_origins = serde_json::from_value(json!(APP)).unwrap();
    })
    .await;
    let me = harness.user(&rider());
    let allowed = me.preflight(APP).await;
    assert_eq!(allowed.status, 204, "{allowed:?}");
    assert_eq!(allowed.header("access-control-allow-origin"), Some(APP));
    let headers = allowed.header("access-control-allow-headers").unwrap();
    assert!(headers.contains("authorization") && headers.contains("idempotency-key"));
    let other = me
        .preflight("https://other.example")
        .await
        .refused(403, "ORIGIN_NOT_ALLOWED");
    assert_eq!(other.header("access-control-allow-origin"), None);
    // The web app can also read errors.
    let refused = me
        .post_with("/v1/quotes", &[("origin", APP)], json!({}))
        .await
        .refused(400, "FIELD_INVALID");
    assert_eq!(refused.header("access-control-allow-origin"), Some(APP));
}

#[tokio::test]
async fn a_failed_call_for_a_position_is_not_retried() {
    let harness = Harness::open().await;
    let name = driver();
    let ride = then(&offered(&name, 2), State::EnRoute, &name);
    harness.peers.put(&ride);
    harness.fail_calls("get_driver_position", 2, &Status::unavailable("away"));
    let shown = harness
        .user(&ride.rider)
        .get(&format!("/v1/trips/{}", id(&ride.name)))
        .await;
    assert_eq!(shown.status, 200, "{shown:?}");
    assert_eq!(shown.body["driver_position"], json!(null));
    assert_eq!(harness.peers.calls("get_driver_position").len(), 1);
}

#[tokio::test]
async fn a_rider_can_book_ahead_and_pay_in_cash() {
    let harness = Harness::open().await;
    let me = harness.user(&rider());
    let ask = |body| with_key(&me, "/v1/trips", body);
    let booked = ask(json!({
        "quote_token": signed_quote(&json!({})),
        "pickup_at": "2008-05-30T20:00:00Z",
        "payment_method": "CASH",
    }))
    .await;
    assert_eq!(booked.status, 201, "{booked:?}");
    harness.assert_sent(
        "create_trip",
        &["payment_method: Cash", "seconds: 1212177600"],
    );
    for (field, wrong) in [("payment_method", "cheque"), ("pickup_at", "tomorrow")] {
        let refused = ask(json!({"quote_token": "x", field: wrong})).await;
        assert_eq!(refused.status, 400, "{refused:?}");
        assert!(
            refused.body["detail"].as_str().unwrap().contains(field),
            "{refused:?}"
        );
    }
}

#[tokio::test]
async fn drivers_report_no_shows_and_operators_reassign_trips() {
    let harness = Harness::open().await;
    let name = driver();
    let ride = then(&offered(&name, 2), State::Arrived, &name);
    harness.peers.put(&ride);
    let trip = id(&ride.name);
    let reported = harness
        .user(&name)
        .post(&format!("/v1/trips/{trip}/no-show"), json!({}))
        .await;
    assert_eq!(reported.status, 200, "{reported:?}");
    assert_eq!(reported.body["state"], "CANCELLED");
    harness.assert_sent("report_no_show", &[&name]);
    let operator = harness.user(&operator());
    let path = format!("/v1/operator/trips/{trip}/reassign");
    let silent = operator.post(&path, json!({"note": " "})).await;
    assert_eq!(silent.status, 400, "{silent:?}");
    let reassigned = operator
        .post(&path, json!({"note": "the car broke down"}))
        .await;
    assert_eq!(reassigned.status, 200, "{reassigned:?}");
    assert_eq!(reassigned.body["state"], "REQUESTED");
    let stranger = harness
        .user(&rider())
        .post(&path, json!({"note": "mine"}))
        .await;
    assert_eq!(stranger.status, 403, "{stranger:?}");
}

#[tokio::test]
async fn requests_that_move_money_need_an_idempotency_key() {
    let harness = Harness::open().await;
    let operator = harness.user(&operator());
    let me = harness.user(&rider());
    let trip = Uuid::new_v4();
    let payout = Uuid::new_v4();
    let amount = json!({"amount_minor": 200, "currency": "USD"});
    let tip = format!("/v1/trips/{trip}/tip");
    let refund = format!("/v1/operator/trips/{trip}/refund");
    for (user, path, body) in [
        (&me, tip.clone(), json!({"amount": amount})),
        (&operator, refund.clone(), json!({"reason": "late"})),
        (
            &operator,
            "/v1/operator/payouts".to_owned(),
            json!({"currency": "USD"}),
        ),
        (
            &operator,
            format!("/v1/operator/payouts/{payout}/confirm"),
            json!({}),
        ),
    ] {
        let refused = user.post_with(&path, &[], body).await;
        assert_eq!(refused.status, 400, "{path}: {refused:?}");
        let detail = refused.body["detail"].as_str().unwrap();
        assert!(detail.contains("Idempotency-Key"), "{path}: {detail}");
    }
    let key = Uuid::new_v4().to_string();
    let headers = [("idempotency-key", key.as_str())];
    let float = json!({"amount": {"amount_minor": 2.5, "currency": "USD"}});
    me.post_with(&tip, &headers, float)
        .await
        .refused(400, "FIELD_INVALID");
    operator
        .get("/v1/operator/payouts/soon")
        .await
        .refused(400, "FIELD_INVALID");
    // Only operators can refund.
    me.post_with(&refund, &headers, json!({"reason": "I was late"}))
        .await
        .refused(403, "WRONG_ROLE");
}
