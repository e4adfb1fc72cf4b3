//! Tests of suggestions to idle drivers.

use hexcab_proto::{
    convert::to_timestamp,
    dispatch::v1::{SuggestionEnded, SuggestionMade, SuggestionOutcome, SuggestionReason},
    gateway::v1::{
        SuggestionAnswer, open_session_request::Message as Up,
        open_session_response::Message as Down,
    },
};
use hexcab_types::{Point, Timestamp};
use serde_json::json;
use tonic::Code;
use uuid::Uuid;

use crate::{
    grpc::App,
    harness::{Harness, PICKUP, driver},
    peers::refuse,
};

const ID: &str = "7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e60";

/// Starts a gateway with a fake of dispatch.
async fn harness() -> Harness {
    // The fakes of all services have one address.
    Harness::with(|config| config.peers.dispatch = config.peers.trip.clone()).await
}

fn made(driver: &str) -> SuggestionMade {
    let there = Point::from_e7(PICKUP.lat_e7, PICKUP.lon_e7).unwrap();
    let until = Timestamp::from_timestamp(1_212_192_120, 0).unwrap();
    SuggestionMade {
        suggestion: format!("suggestions/{ID}"),
        driver: driver.to_owned(),
        expire_time: Some(to_timestamp(until)),
        destination: Some(PICKUP),
        cell: there.cell(9).unwrap().to_u64(),
        reason: SuggestionReason::BetterChance.into(),
        reason_text: "because".to_owned(),
        drive_s: 300,
        ..SuggestionMade::default()
    }
}

fn ended(driver: &str) -> SuggestionEnded {
    SuggestionEnded {
        suggestion: format!("suggestions/{ID}"),
        driver: driver.to_owned(),
        outcome: SuggestionOutcome::Dismissed.into(),
        ..SuggestionEnded::default()
    }
}

#[tokio::test]
async fn a_driver_gets_and_dismisses_a_suggestion_over_a_websocket() {
    let harness = harness().await;
    let name = driver();
    let mut app = harness.user(&name).ws("/v1/driver/ws?city=sf").await;
    harness
        .publish_dispatch("SuggestionMade", &name, &made(&name))
        .await;
    let message = app.receive().await;
    let expected = json!({
        "type": "suggestion", "suggestion": ID, "expires_at": "2008-05-31T00:02:00Z",
        "destination": {"lat": 37.77, "lon": -122.41}, "cell": message["cell"],
        "reason": "BETTER_CHANCE", "text": "because", "drive_s": 300,
    });
    assert_eq!(message, expected);
    assert!(
        message["cell"]
            .as_str()
            .is_some_and(|cell| cell.starts_with("89"))
    );
    let key = Uuid::new_v4().to_string();
    app.send(json!({"type": "dismiss", "request_id": key, "suggestion": ID}))
        .await;
    assert_eq!(
        app.receive().await,
        json!({"type": "result", "request_id": key, "ok": true})
    );
    harness.assert_sent("answer_suggestion", &[&name, ID, "follow: false"]);
    harness
        .publish_dispatch("SuggestionEnded", &name, &ended(&name))
        .await;
    assert_eq!(
        app.receive().await,
        json!({"type": "suggestion_over", "suggestion": ID, "outcome": "DISMISSED"})
    );
}

#[tokio::test]
async fn a_refused_reply_has_a_reason() {
    let harness = harness().await;
    let name = driver();
    let mut app = harness.user(&name).ws("/v1/driver/ws?city=sf").await;
    let over = refuse(Code::FailedPrecondition, "SUGGESTION_OVER");
    harness.peers.fail_next("answer_suggestion", over);
    let key = Uuid::new_v4().to_string();
    app.send(json!({"type": "follow", "request_id": key, "suggestion": ID}))
        .await;
    let result = app.receive().await;
    assert_eq!(result["request_id"], json!(key));
    assert_eq!(result["ok"], false);
    assert_eq!(result["reason"], "SUGGESTION_OVER");
}

#[tokio::test]
async fn a_new_session_gets_the_open_suggestion() {
    let harness = harness().await;
    let name = driver();
    harness
        .peers
        .suggestions
        .lock()
        .insert(name.clone(), made(&name));
    let mut app = harness.user(&name).ws("/v1/driver/ws?city=sf").await;
    let message = app.receive().await;
    assert_eq!(message["type"], "suggestion");
    assert_eq!(message["suggestion"], ID);
}

#[tokio::test]
async fn a_driver_gets_and_follows_a_suggestion_over_grpc() {
    let harness = harness().await;
    let name = driver();
    let mut app = App::for_driver(&harness, &name).await;
    harness
        .publish_dispatch("SuggestionMade", &name, &made(&name))
        .await;
    let Down::Suggestion(message) = app.receive().await else {
        panic!("no suggestion")
    };
    assert_eq!(message.suggestion, made(&name).suggestion);
    assert_eq!(message.destination, Some(PICKUP));
    assert_eq!(message.reason, "BETTER_CHANCE");
    let request_id = Uuid::new_v4().to_string();
    app.send(Up::SuggestionAnswer(SuggestionAnswer {
        request_id: request_id.clone(),
        suggestion: message.suggestion,
        follow: true,
    }))
    .await;
    let result = app.result().await;
    assert_eq!(result.request_id, request_id);
    assert_eq!(result.reason, "");
    harness.assert_sent("answer_suggestion", &["follow: true"]);
    harness
        .publish_dispatch("SuggestionEnded", &name, &ended(&name))
        .await;
    let Down::SuggestionOver(over) = app.receive().await else {
        panic!("no end")
    };
    assert_eq!(over.outcome, "DISMISSED");
}
