//! Tests that requests which wait leave the gateway's capacity to others.

use futures::future::select_all;
use hexcab_testkit::eventually;
use serde_json::json;
use tokio::time::timeout;
use uuid::Uuid;

use crate::{
    grpc::App,
    harness::{Harness, TEST_TIMEOUT, User, driver, rider},
};

/// The long polls that a user may have with `http.max_per_user = 1`.
const POLLS_PER_USER: usize = 8;

/// A gateway that one request in progress fills.
async fn smallest_gateway() -> Harness {
    Harness::with(|config| {
        config.http.max_concurrent = 1;
        config.http.max_per_user = 1;
        config.server.max_concurrent_calls = 1;
    })
    .await
}

async fn is_quoted(harness: &Harness) -> bool {
    let point = json!({"lat": 37.77, "lon": -122.41});
    let body = json!({"city": "sf", "pickup": point, "dropoff": point});
    let rider = harness.user(&rider());
    rider.post("/v1/quotes", body).await.status == 201
}

/// Waits for alerts again and again, as a console does, until the user has too many long polls.
async fn poll_until_limited(operator: &User<'_>) {
    let mut path = "/v1/operator/alerts".to_owned();
    loop {
        let response = operator.get(&path).await;
        if response.status == 429 {
            return;
        }
        if let Some(version) = response.body["version"].as_str() {
            path = format!("/v1/operator/alerts?after={version}");
        }
    }
}

#[tokio::test]
async fn consoles_that_wait_for_alerts_leave_room_for_quotes_and_for_their_operator() {
    let harness = smallest_gateway().await;
    let operator = harness.user(&format!("operators/{}", Uuid::from_u128(7)));
    let consoles = (0..=POLLS_PER_USER).map(|_| Box::pin(poll_until_limited(&operator)));
    // The refusal of one console shows that all others wait at the same time.
    let ((), _, waiting) = timeout(TEST_TIMEOUT, select_all(consoles)).await.unwrap();
    // A console that asks again needs the only place for a moment.
    let others_are_served = eventually(async || {
        let is_served = is_quoted(&harness).await && operator.get("/v1/cities").await.status == 200;
        is_served.then_some(())
    });
    tokio::select! {
        () = others_are_served => {}
        _ = select_all(waiting) => panic!("a console within the limit was refused"),
    }
}

#[tokio::test]
async fn open_sessions_of_apps_leave_room_for_quotes() {
    let harness = smallest_gateway().await;
    let mut websockets = Vec::new();
    let mut streams = Vec::new();
    for _ in 0..3 {
        websockets.push(harness.user(&rider()).ws("/v1/rider/ws").await);
        let token = harness.token(&driver());
        streams.push(App::open(&harness, Some(&token)).await.unwrap());
    }
    assert!(is_quoted(&harness).await);
}
