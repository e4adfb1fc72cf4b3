//! A fake gateway without services behind it. It supports the public API for a few trips and one
//! driver, stores the result of every command by its key, and fails when a test asks for it.

mod routes;

use std::{
    collections::{HashMap, VecDeque},
    net::SocketAddr,
    sync::Arc,
    time::Duration,
};

use axum::{
    Json,
    http::{HeaderMap, StatusCode},
    response::{IntoResponse, Response},
};
use hexcab_chassis::Clock;
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::sync::broadcast;
use uuid::Uuid;

use crate::accounts::Accounts;

/// A failure that happens once. Several may be combined.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Failure {
    /// The command is executed, but its result is lost and the driver's connection is closed.
    LoseResult(&'static str),
    /// The command is not executed, because a service is unavailable.
    Unavailable(&'static str),
    /// The rider's request is executed, but its response is lost.
    LoseRequest,
    /// The system cancels the trip before the driver answers the offer.
    CancelOffer,
    /// The connections of all riders are closed when a driver accepts.
    DisconnectRiders,
}

/// The gateway and everything it received. Every request reads and changes the data under one lock,
/// so that no other request can change a trip in between.
#[derive(Clone)]
pub struct Gateway(Arc<Mutex<GatewayData>>);

struct GatewayData {
    clock: Clock,
    /// Each change as the message for all riders and the message for the driver.
    changes: broadcast::Sender<(Value, Value)>,
    failures: Vec<Failure>,
    /// The trip whose change closes the riders' connections.
    disconnected_by: Option<Value>,
    /// All trips by id. At most one is offered or active.
    trips: HashMap<Uuid, Value>,
    /// The trips by the idempotency key of their request.
    requests: HashMap<String, Uuid>,
    /// The results of commands by request id.
    answers: HashMap<String, Value>,
    /// The name and key of every command, in order.
    commands: Vec<(String, String)>,
    /// The status and time of every ping.
    pings: Vec<(String, i64)>,
    /// Number of driver connections with at least one ping.
    drivers_connected: usize,
    /// Trips whose rider has not connected yet, with the rider's `Authorization` header.
    unconnected: Vec<(String, Uuid)>,
    /// Trips that wait for the driver.
    waiting: VecDeque<Uuid>,
    accounts: Accounts,
}

/// What the gateway does after a message of the driver.
enum Reaction {
    Nothing,
    Send(Value),
    Disconnect,
}

impl Gateway {
    /// Starts the gateway on a free port.
    pub async fn serve(clock: Clock, failures: &[Failure]) -> (Self, SocketAddr) {
        let (changes, _) = broadcast::channel(256);
        let accounts = Accounts::default();
        let gateway = Self(Arc::new(Mutex::new(GatewayData {
            clock,
            changes,
            failures: failures.to_vec(),
            disconnected_by: None,
            trips: HashMap::new(),
            requests: HashMap::new(),
            answers: HashMap::new(),
            commands: Vec::new(),
            pings: Vec::new(),
            drivers_connected: 0,
            unconnected: Vec::new(),
            waiting: VecDeque::new(),
            accounts: accounts.clone(),
        })));
        let addr = routes::serve(gateway.clone(), &accounts).await;
        (gateway, addr)
    }

    /// The name and key of every command, in order.
    pub fn commands(&self) -> Vec<(String, String)> {
        self.0.lock().commands.clone()
    }

    /// The keys of all commands with this name, including repeated ones.
    pub fn keys_of(&self, verb: &str) -> Vec<String> {
        self.commands()
            .into_iter()
            .filter(|(v, _)| v == verb)
            .map(|(_, key)| key)
            .collect()
    }

    /// The status and time in milliseconds of every ping.
    pub fn pings(&self) -> Vec<(String, i64)> {
        self.0.lock().pings.clone()
    }

    /// Waits until this many drivers have gone offline. The simulator ends without waiting for the
    /// gateway.
    pub async fn wait_for_offline(&self, drivers: usize) {
        let offline = || {
            let pings = self.pings();
            pings
                .iter()
                .filter(|(status, _)| status == "offline")
                .count()
        };
        let all = async {
            while offline() < drivers {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        };
        let waited = tokio::time::timeout(OFFLINE_TIMEOUT, all).await;
        assert!(
            waited.is_ok(),
            "{} of {drivers} drivers went offline",
            offline()
        );
    }

    /// Number of driver connections with at least one ping.
    pub fn drivers_connected(&self) -> usize {
        self.0.lock().drivers_connected
    }

    pub fn accounts(&self) -> Accounts {
        self.0.lock().accounts.clone()
    }

    pub fn trips(&self) -> usize {
        self.0.lock().trips.len()
    }
}

impl GatewayData {
    fn take_failure(&mut self, failure: Failure) -> bool {
        let at = self.failures.iter().position(|known| *known == failure);
        at.map(|at| self.failures.remove(at)).is_some()
    }

    /// Whether a change of this trip must close a rider's connection.
    fn disconnects(&mut self, trip: &Value) -> bool {
        if trip["state"] != "EN_ROUTE" {
            return false;
        }
        if self.take_failure(Failure::DisconnectRiders) {
            self.disconnected_by = Some(trip["id"].clone());
        }
        self.disconnected_by.as_ref() == Some(&trip["id"])
    }

    fn trip(&mut self, id: Uuid) -> &mut Value {
        self.trips.get_mut(&id).unwrap()
    }

    /// Creates a trip for a quote token.
    fn create(&mut self, quote_token: &str) -> Uuid {
        let quote: Value = serde_json::from_str(quote_token).unwrap();
        let id = Uuid::from_u128(100 + self.trips.len() as u128);
        let trip = json!({
            "id": id, "city": "sf", "product": "standard", "state": "REQUESTED", "version": 1, "epoch": 0, "start_code": "4711",
            "pickup": quote["pickup"], "dropoff": quote["dropoff"], "cancellation": null, "created_at": self.clock.now(),
        });
        self.trips.insert(id, trip);
        id
    }

    fn set(&mut self, id: Uuid, state: &str, stamp: Option<&str>) -> Value {
        let now = json!(self.clock.now());
        let trip = self.trip(id);
        trip["version"] = json!(trip["version"].as_i64().unwrap() + 1);
        trip["state"] = json!(state);
        if let Some(stamp) = stamp {
            trip[stamp] = now;
        }
        let view = trip.clone();
        let message = json!({ "type": "trip", "trip": without_code(&view), "yours": true });
        self.broadcast(&view, message);
        view
    }

    /// Sends a trip to all riders and a message to the driver.
    fn broadcast(&self, view: &Value, message: Value) {
        // Sending fails when nobody is connected, which is fine.
        let _ = self
            .changes
            .send((json!({ "type": "trip", "trip": view }), message));
    }

    /// The trip that is offered to the driver or active.
    fn driven(&self) -> Option<&Value> {
        self.trips.values().find(|trip| is_driven(trip))
    }

    fn offer_of(&self, trip: &Value) -> Value {
        let expires_at = self.clock.now() + chrono::TimeDelta::seconds(OFFER_TTL_S);
        json!({
            "type": "offer", "trip": trip["id"], "epoch": trip["epoch"], "expires_at": expires_at, "pickup": trip["pickup"],
            "dropoff": trip["dropoff"], "pickup_eta_s": 60, "duration_s": 120, "distance_m": 900, "traceparent": ""
        })
    }

    /// Offers the trips of a rider who has connected. The driver must not arrive earlier: a driver
    /// gives the trip back when the rider does not come within five minutes, which are 0.3 s of
    /// real time.
    fn connected(&mut self, rider: &str) {
        for (_, id) in self.unconnected.extract_if(.., |(by, _)| by == rider) {
            if self.trips[&id]["state"] == "REQUESTED" {
                self.waiting.push_back(id);
            }
        }
        self.offer_next();
    }

    /// Offers the next waiting trip if the driver has none.
    fn offer_next(&mut self) {
        if self.driven().is_some() {
            return;
        }
        let Some(id) = self.waiting.pop_front() else {
            return;
        };
        let trip = self.trip(id);
        trip["epoch"] = json!(trip["epoch"].as_i64().unwrap() + 1);
        trip["version"] = json!(trip["version"].as_i64().unwrap() + 1);
        trip["state"] = json!("OFFERED");
        let trip = trip.clone();
        self.broadcast(&trip, self.offer_of(&trip));
        if self.take_failure(Failure::CancelOffer) {
            self.trip(id)["cancellation"] = json!({ "by": "SYSTEM", "reason": "PAYMENT_DECLINED" });
            self.set(id, "CANCELLED", None);
            self.offer_next();
        }
    }

    /// Handles a ping or a command. `has_pinged` tells whether this connection has sent a ping
    /// before.
    fn on_driver_message(&mut self, up: &Value, has_pinged: &mut bool) -> Reaction {
        let verb = text(&up["type"]);
        if verb == "ping" {
            let ping = (text(&up["status"]), up["recorded_at_ms"].as_i64().unwrap());
            self.pings.push(ping);
            self.drivers_connected += usize::from(!std::mem::replace(has_pinged, true));
            return Reaction::Nothing;
        }
        let known = VERBS.into_iter().find(|known| *known == verb);
        if known.is_some_and(|verb| self.take_failure(Failure::Unavailable(verb))) {
            self.commands.push((verb, text(&up["request_id"])));
            return Reaction::Send(
                json!({ "type": "result", "request_id": up["request_id"], "ok": false, "reason": "UNAVAILABLE" }),
            );
        }
        let answer = self.command(up);
        if known.is_some_and(|verb| self.take_failure(Failure::LoseResult(verb))) {
            return Reaction::Disconnect;
        }
        self.offer_next();
        Reaction::Send(answer)
    }

    /// Executes a driver's command. A repeated key gets the stored result.
    fn command(&mut self, command: &Value) -> Value {
        let verb = text(&command["type"]);
        let key = text(&command["request_id"]);
        self.commands.push((verb.clone(), key.clone()));
        if let Some(answer) = self.answers.get(&key) {
            return answer.clone();
        }
        let id: Uuid = text(&command["trip"]).parse().unwrap();
        let trip = self.trip(id);
        let state = text(&trip["state"]);
        let code_matches = command["code"] == trip["start_code"];
        let view = match (verb.as_str(), state.as_str()) {
            ("accept", "OFFERED") => self.set(id, "EN_ROUTE", Some("accepted_at")),
            ("decline", "OFFERED") => {
                self.waiting.push_back(id);
                self.set(id, "REQUESTED", None)
            }
            ("arrive", "EN_ROUTE") => self.set(id, "ARRIVED", Some("arrived_at")),
            ("start", "ARRIVED") if code_matches => self.set(id, "IN_PROGRESS", None),
            ("complete", "IN_PROGRESS") => self.set(id, "COMPLETED", None),
            _ => Value::Null,
        };
        let answer = if view.is_null() {
            json!({ "type": "result", "request_id": key, "ok": false, "reason": format!("NOT_WHILE_{state}") })
        } else {
            json!({ "type": "result", "request_id": key, "ok": true, "trip": without_code(&view) })
        };
        self.answers.insert(key, answer.clone());
        answer
    }
}

pub fn refusal(status: StatusCode, reason: &str) -> Response {
    (status, Json(json!({ "reason": reason }))).into_response()
}

fn header(headers: &HeaderMap, name: &str) -> String {
    headers[name].to_str().unwrap().to_owned()
}

/// How long drivers may take to go offline. A passing test never waits that long.
const OFFLINE_TIMEOUT: Duration = Duration::from_secs(300);
/// Pause between two checks of a condition.
pub const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// Long, because at a thousand times real speed a busy machine needs much city time to answer an
/// offer.
const OFFER_TTL_S: i64 = 86_400;
const VERBS: [&str; 5] = ["accept", "decline", "arrive", "start", "complete"];

fn is_driven(trip: &Value) -> bool {
    matches!(
        trip["state"].as_str(),
        Some("OFFERED" | "EN_ROUTE" | "ARRIVED" | "IN_PROGRESS")
    )
}

fn without_code(view: &Value) -> Value {
    let mut view = view.clone();
    view["start_code"] = Value::Null;
    view
}

pub fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}
