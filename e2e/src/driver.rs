//! A driver who is online in a session, sends their position, receives offers, and acts through
//! the API.

use std::{convert::Infallible, sync::Arc, time::Duration};

use futures::{SinkExt as _, StreamExt as _, channel::mpsc, stream::BoxStream};
use hexcab_client::{
    Client, Socket, new_key, ride,
    wire::{AppMessage, Command, Ping, Status},
};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::{
    sync::{Notify, watch},
    time::MissedTickBehavior,
};

use crate::{
    Api, City, LatLon, Response, TEST_TIMEOUT, city::CityClock, eventually, grpc::Transport,
};

/// The time between two pings, in city time.
const PING_INTERVAL: Duration = Duration::from_secs(4);
/// The pause before a lost connection is opened again.
const RECONNECT_DELAY: Duration = Duration::from_millis(100);
/// The time in which a position reaches the other replicas of location, with a reserve.
const SHARING_DELAY: Duration = Duration::from_secs(3);

/// A signed-in driver who stays online until this value is dropped.
pub struct Driver {
    pub api: Api,
    pub token: String,
    pub id: String,
    app: Arc<DriverApp>,
    task: tokio::task::JoinHandle<()>,
}

/// The state that the driver's app shares with its connection.
struct DriverApp {
    position: Mutex<LatLon>,
    status: Mutex<Status>,
    received: watch::Sender<Vec<Value>>,
    /// Messages that are not sent yet.
    unsent: Mutex<Vec<AppMessage>>,
    has_unsent: Notify,
    /// Signals that the position or the status is another one. The app does not wait for the next
    /// ping.
    has_changed: Notify,
}

impl Driver {
    /// Signs in a new driver, who is online and available at this position.
    pub async fn new(city: &City, position: LatLon) -> Self {
        let (token, id) = city.api.sign_in("driver").await;
        Self::with_token(city, position, token, id)
    }

    /// A driver with this token and ID, who is online and available at this position.
    pub fn with_token(city: &City, position: LatLon, token: String, id: String) -> Self {
        Self::connect(city, &city.id, position, token, id)
    }

    /// Signs in a new driver in another city of the same services.
    pub async fn in_city(city: &City, city_id: &str, position: LatLon) -> Self {
        let (token, id) = city.api.sign_in("driver").await;
        Self::connect(city, city_id, position, token, id)
    }

    fn connect(city: &City, city_id: &str, position: LatLon, token: String, id: String) -> Self {
        let app = Arc::new(DriverApp {
            position: Mutex::new(position),
            status: Mutex::new(Status::Available),
            received: watch::channel(Vec::new()).0,
            unsent: Mutex::default(),
            has_unsent: Notify::new(),
            has_changed: Notify::new(),
        });
        let session = stay_connected(
            Arc::clone(&city.api.client),
            Transport::current(),
            token.clone(),
            city_id.to_owned(),
            app.clone(),
            city.clock.clone(),
        );
        #[expect(clippy::disallowed_methods, reason = "a test's own task")]
        let task = tokio::spawn(session);
        Self {
            api: city.api.clone(),
            token,
            id,
            app,
            task,
        }
    }

    pub fn move_to(&self, position: LatLon) {
        *self.app.position.lock() = position;
        self.app.has_changed.notify_one();
    }

    /// Sets the status: available, en_route, on_trip or offline.
    pub fn set_status(&self, status: &str) {
        *self.app.status.lock() = Status::parse(status).expect("a status");
        self.app.has_changed.notify_one();
    }

    /// The messages received so far.
    pub fn received_messages(&self) -> Vec<Value> {
        self.app.received.borrow().clone()
    }

    /// Waits for a message that has all these fields. Returns the latest one.
    pub async fn wait_for_message(&self, fields: Value) -> Value {
        eventually(&format!("the driver receives {fields}"), || async {
            let messages = self.app.received.borrow();
            messages.iter().rfind(|it| contains(it, &fields)).cloned()
        })
        .await
    }

    /// Waits for an offer of this trip. Returns the latest one.
    pub async fn wait_for_offer(&self, trip: &str) -> Value {
        let mut received = self.app.received.subscribe();
        let is_offered = |messages: &Vec<Value>| find_offer(messages, trip, 0).is_some();
        let offered = received.wait_for(is_offered);
        let messages = tokio::time::timeout(TEST_TIMEOUT, offered)
            .await
            .unwrap_or_else(|_| panic!("trip {trip} was not offered"))
            .expect("the driver keeps the sender");
        find_offer(&messages, trip, 0).expect("an offer").clone()
    }

    /// Whether this trip was offered to the driver with an offer number greater than `after`.
    pub fn was_offered(&self, trip: &str, after: i64) -> bool {
        find_offer(&self.app.received.borrow(), trip, after).is_some()
    }

    /// Sends a command for a trip, such as `arrive`.
    pub async fn command(&self, trip: &str, command: &str, body: Value) -> Response {
        self.api
            .submit(&self.token, ride::command(trip, command, body))
            .await
    }

    pub async fn accept(&self, trip: &str, offer: &Value) -> Response {
        let body = json!({"epoch": offer["epoch"]});
        self.command(trip, "accept", body).await
    }

    /// Waits for an offer of this trip, and accepts it. Panics if that fails.
    pub async fn take(&self, trip: &str) -> Value {
        let offer = self.wait_for_offer(trip).await;
        self.accept(trip, &offer).await.ok()
    }

    /// Reports the arrival at this position.
    pub async fn arrive(&self, trip: &str, pickup: LatLon) -> Response {
        self.move_to(pickup);
        self.api
            .submit(&self.token, ride::arrive(trip, pickup))
            .await
    }

    pub async fn start(&self, trip: &str, code: &str) -> Response {
        self.api.submit(&self.token, ride::start(trip, code)).await
    }

    pub async fn complete(&self, trip: &str, dropoff: LatLon) -> Response {
        self.move_to(dropoff);
        self.api
            .submit(&self.token, ride::complete(trip, dropoff))
            .await
    }

    pub async fn drive(&self, trip: &str, code: &str, pickup: LatLon, dropoff: LatLon) {
        self.arrive(trip, pickup).await.ok();
        self.start(trip, code).await.ok();
        self.complete(trip, dropoff).await.ok();
    }

    /// Follows or dismisses a suggestion, and waits until the gateway confirms it.
    pub async fn answer_suggestion(&self, suggestion: &Value, follow: bool) {
        let request_id = new_key();
        let suggestion = serde_json::from_value(suggestion.clone()).expect("an id");
        let answer = if follow {
            Command::Follow { suggestion }
        } else {
            Command::Dismiss { suggestion }
        };
        let message = AppMessage::command(&request_id, answer, None);
        self.app.unsent.lock().push(message);
        self.app.has_unsent.notify_one();
        let result = self
            .wait_for_message(json!({"request_id": request_id}))
            .await;
        assert_eq!(result["ok"], true, "{result}");
    }

    /// Goes offline, and waits until there are no drivers on the map near this one.
    pub async fn go_offline(self, city: &City) {
        Self::all_go_offline(vec![self], city).await;
    }

    /// Takes these drivers offline, and waits until there are no drivers on the map near them.
    pub async fn all_go_offline(drivers: Vec<Self>, city: &City) {
        for driver in &drivers {
            driver.set_status("offline");
        }
        for driver in &drivers {
            let position = *driver.app.position.lock();
            wait_until_no_drivers_near(city, position).await;
        }
    }
}

impl Drop for Driver {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Waits until the map shows no drivers near this position, so that the next scenario has only its
/// own.
pub async fn wait_until_no_drivers_near(city: &City, position: LatLon) {
    let token = city.api.sign_in("rider").await.0;
    let request = ride::nearby(&city.id, position).token(token);
    eventually("there are no drivers on the map", || async {
        let nearby = city.api.send(request.clone()).await;
        let drivers = nearby.body["drivers"].as_array()?;
        drivers.is_empty().then_some(())
    })
    .await;
    // The map is that of one replica, and dispatch may ask another.
    if City::may_share_positions() {
        tokio::time::sleep(SHARING_DELAY).await;
    }
}

fn contains(value: &Value, part: &Value) -> bool {
    part.as_object().map_or_else(
        || value == part,
        |fields| fields.iter().all(|(name, it)| contains(&value[name], it)),
    )
}

fn find_offer<'a>(messages: &'a [Value], trip: &str, after: i64) -> Option<&'a Value> {
    messages.iter().rfind(|message| {
        message["type"] == "offer"
            && message["trip"] == trip
            && message["epoch"].as_i64().is_some_and(|n| n > after)
    })
}

/// A session whose messages have the JSON form of the WebSocket.
enum Session {
    WebSocket(Box<Socket>),
    Grpc(
        mpsc::Sender<Ping>,
        BoxStream<'static, Result<Value, tonic::Status>>,
    ),
}

impl Session {
    /// Returns `None` if the connection is lost.
    async fn send(&mut self, message: AppMessage) -> Option<()> {
        match (self, message) {
            (Self::WebSocket(socket), message) => socket.send(message.to_json()).await.ok(),
            (Self::Grpc(pings, _), AppMessage::Ping(ping)) => pings.send(ping).await.ok(),
            (Self::Grpc(..), other) => panic!("{other:?} is not translated for gRPC"),
        }
    }

    async fn next(&mut self) -> Option<Value> {
        match self {
            Self::WebSocket(socket) => socket.next_json().await,
            Self::Grpc(_, messages) => messages.next().await?.ok(),
        }
    }
}

/// Stays connected, and reconnects whenever the connection to the gateway is lost.
async fn stay_connected(
    client: Arc<Client>,
    transport: Option<Arc<Transport>>,
    token: String,
    city: String,
    app: Arc<DriverApp>,
    clock: CityClock,
) {
    loop {
        let session = if let Some(transport) = transport.clone() {
            let (pings, sent) = mpsc::channel(1);
            let messages = transport.open_session(&token, &city, sent).await;
            messages.ok().map(|messages| Session::Grpc(pings, messages))
        } else {
            let socket = client.open_driver_socket(&token, &city).await;
            socket.ok().map(|socket| Session::WebSocket(socket.into()))
        };
        if let Some(session) = session {
            run_session(session, &app, &clock).await;
        }
        tokio::time::sleep(RECONNECT_DELAY).await;
    }
}

/// Sends and receives messages until the connection is lost.
async fn run_session(
    mut session: Session,
    app: &DriverApp,
    clock: &CityClock,
) -> Option<Infallible> {
    let mut pings = tokio::time::interval(clock.current().to_real(PING_INTERVAL));
    pings.set_missed_tick_behavior(MissedTickBehavior::Delay);
    // The previous connection may have been lost before these were sent.
    app.has_unsent.notify_one();
    loop {
        tokio::select! {
            _ = pings.tick() => {
                let ping = Ping::new(*app.position.lock(), clock.current().now(), *app.status.lock());
                session.send(AppMessage::Ping(ping)).await?;
            }
            () = app.has_changed.notified() => pings.reset_immediately(),
            () = app.has_unsent.notified() => {
                let unsent = app.unsent.lock().clone();
                for message in unsent {
                    session.send(message).await?;
                    app.unsent.lock().remove(0);
                }
            }
            message = session.next() => {
                let message = message?;
                app.received.send_modify(|received| received.push(message));
            }
        }
    }
}
