//! The requests and the WebSockets of the fake gateway.

use std::net::SocketAddr;

use axum::{
    Json, Router,
    extract::{
        Path, State, WebSocketUpgrade,
        ws::{Message, WebSocket},
    },
    http::{HeaderMap, StatusCode},
    response::{IntoResponse, Response},
    routing::{get, post},
};
use serde_json::{Value, json};
use tokio::sync::broadcast;
use uuid::Uuid;

use super::{Failure, Gateway, Reaction, header, refusal, text, without_code};
use crate::accounts::Accounts;

pub async fn serve(gateway: Gateway, accounts: &Accounts) -> SocketAddr {
    let routes = Router::new()
        .route("/v1/tokens", post(token))
        .route("/v1/quotes", post(quote))
        .route("/v1/trips", post(request))
        .route("/v1/trips/{id}", get(trip))
        .route("/v1/trips/{id}/cancel", post(cancel))
        .route("/v1/driver/current", get(current))
        .route("/v1/rider/ws", get(rider))
        .route("/v1/driver/ws", get(driver))
        .with_state(gateway)
        .merge(accounts.routes());
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let addr = listener.local_addr().unwrap();
    let tasks = hexcab_chassis::Tasks::new();
    tasks.spawn("gateway", async move {
        Ok(axum::serve(listener, routes).await?)
    });
    addr
}

async fn token(Json(body): Json<Value>) -> Response {
    let role = text(&body["role"]);
    let id = text(&body["id"]);
    let answer =
        json!({ "token": format!("{role}-{id}"), "role": role, "id": id, "expires_in_s": 600 });
    (StatusCode::CREATED, Json(answer)).into_response()
}

async fn quote(Json(body): Json<Value>) -> Response {
    let token = json!({ "pickup": body["pickup"], "dropoff": body["dropoff"] }).to_string();
    (
        StatusCode::CREATED,
        Json(json!({ "id": Uuid::nil(), "token": token, "duration_s": 120 })),
    )
        .into_response()
}

async fn request(
    State(gateway): State<Gateway>,
    headers: HeaderMap,
    Json(body): Json<Value>,
) -> Response {
    let key = header(&headers, "idempotency-key");
    let mut data = gateway.0.lock();
    let id = match data.requests.get(&key) {
        Some(known) => *known,
        None => {
            let id = data.create(body["quote_token"].as_str().unwrap());
            data.requests.insert(key, id);
            data.unconnected
                .push((header(&headers, "authorization"), id));
            id
        }
    };
    if data.take_failure(Failure::LoseRequest) {
        return refusal(StatusCode::SERVICE_UNAVAILABLE, "UNAVAILABLE");
    }
    (StatusCode::CREATED, Json(data.trips[&id].clone())).into_response()
}

async fn trip(State(gateway): State<Gateway>, Path(id): Path<Uuid>) -> Json<Value> {
    Json(gateway.0.lock().trips[&id].clone())
}

async fn cancel(
    State(gateway): State<Gateway>,
    Path(id): Path<Uuid>,
    Json(body): Json<Value>,
) -> Response {
    let mut data = gateway.0.lock();
    let state = text(&data.trip(id)["state"]);
    if ["IN_PROGRESS", "COMPLETED"].contains(&state.as_str()) {
        return refusal(StatusCode::CONFLICT, &format!("NOT_WHILE_{state}"));
    }
    data.trip(id)["cancellation"] = json!({ "by": "RIDER", "reason": body["reason"] });
    data.waiting.retain(|waiting| *waiting != id);
    let view = data.set(id, "CANCELLED", None);
    data.offer_next();
    Json(view).into_response()
}

async fn current(State(gateway): State<Gateway>) -> Json<Value> {
    let data = gateway.0.lock();
    Json(match data.driven() {
        Some(trip) if trip["state"] == "OFFERED" => {
            json!({ "offer": data.offer_of(trip), "trip": null })
        }
        Some(trip) => json!({ "offer": null, "trip": without_code(trip) }),
        None => json!({ "offer": null, "trip": null }),
    })
}

/// Messages since the last state that the app requested. The gateway subscribes before it answers
/// the app, so that no change is lost while the WebSocket opens.
type Changes = broadcast::Receiver<(Value, Value)>;

async fn rider(
    State(gateway): State<Gateway>,
    headers: HeaderMap,
    upgrade: WebSocketUpgrade,
) -> Response {
    let changes = gateway.0.lock().changes.subscribe();
    let rider = header(&headers, "authorization");
    upgrade.on_upgrade(move |socket| serve_rider(gateway, socket, changes, rider))
}

async fn serve_rider(gateway: Gateway, mut socket: WebSocket, mut changes: Changes, rider: String) {
    let known: Vec<_> = gateway.0.lock().trips.values().cloned().collect();
    gateway.0.lock().connected(&rider);
    // Every rider receives all trips; the simulator ignores those of others.
    for trip in known {
        let _ = socket
            .send(Message::text(
                json!({ "type": "trip", "trip": trip }).to_string(),
            ))
            .await;
    }
    while let Ok((change, _)) = changes.recv().await {
        if gateway.0.lock().disconnects(&change["trip"]) {
            return;
        }
        if socket
            .send(Message::text(change.to_string()))
            .await
            .is_err()
        {
            return;
        }
    }
}

async fn driver(State(gateway): State<Gateway>, upgrade: WebSocketUpgrade) -> Response {
    let changes = gateway.0.lock().changes.subscribe();
    upgrade.on_upgrade(move |socket| serve_driver(gateway, socket, changes))
}

async fn serve_driver(gateway: Gateway, mut socket: WebSocket, mut changes: Changes) {
    let mut has_pinged = false;
    loop {
        let reaction = tokio::select! {
            change = changes.recv() => match change {
                Ok((_, message)) => Reaction::Send(message),
                Err(_) => return,
            },
            up = socket.recv() => {
                let Some(Ok(Message::Text(up))) = up else { return };
                let up: Value = serde_json::from_str(&up).unwrap();
                gateway.0.lock().on_driver_message(&up, &mut has_pinged)
            }
        };
        match reaction {
            Reaction::Nothing => {}
            Reaction::Disconnect => return,
            Reaction::Send(message) => {
                // The last ping of a driver who has closed the connection may still be unread.
                let _ = socket.send(Message::text(message.to_string())).await;
            }
        }
    }
}
