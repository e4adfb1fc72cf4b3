//! The rider's app and the driver's app. They keep all fields of a response, and never retry.
//!
//! The order of the steps is in [`super::steps`].

use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use hexcab_chassis::Clock;
use hexcab_client::{
    Client, Login, Request, Role, Socket, new_key,
    wire::{AppMessage, Command, LatLon, Ping, Status},
};
use serde_json::Value;
use tokio::time::Instant;
use uuid::Uuid;

use super::RideTarget;

/// How often the driver's app sends a position, in city time.
const PING_INTERVAL: Duration = Duration::from_secs(4);
/// The longest time to wait for a response.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);

/// A new user who has signed in.
pub struct User {
    pub id: Uuid,
    client: Client,
    token: String,
}

impl User {
    pub async fn sign_in(target: &RideTarget, role: Role) -> anyhow::Result<Self> {
        let client = Client::new(&target.gateway, &target.sign_in, RESPONSE_TIMEOUT)?;
        let id = Uuid::now_v7();
        let tokens = client
            .sign_in(role, &Login::Id(id))
            .await
            .context("cannot sign in")?;
        Ok(Self {
            id,
            client,
            token: tokens.access_token,
        })
    }

    pub async fn send(&self, request: Request) -> anyhow::Result<Value> {
        let request = request.token(&self.token);
        let path = &request.path;
        let response = self
            .client
            .send(&request)
            .await
            .with_context(|| format!("cannot call {path}"))?;
        let body = String::from_utf8_lossy(&response.body);
        ensure!(
            response.status.is_success(),
            "{path}: {}: {body}",
            response.status
        );
        serde_json::from_str(&body).with_context(|| format!("{path}: read {body:?}"))
    }
}

/// A driver's WebSocket session. It receives offers, and sends positions and commands.
pub struct DriverApp {
    socket: Socket,
    clock: Clock,
    at: LatLon,
    status: Status,
    next_ping: Instant,
}

impl DriverApp {
    /// Connects and sends the first position.
    pub async fn connect(target: &RideTarget, driver: &User, at: LatLon) -> anyhow::Result<Self> {
        let socket = driver
            .client
            .open_driver_socket(&driver.token, target.city.as_str())
            .await
            .context("cannot connect the driver's app")?;
        let mut app = Self {
            socket,
            clock: target.clock.clone(),
            at,
            status: Status::Available,
            next_ping: Instant::now(),
        };
        app.ping().await?;
        Ok(app)
    }

    /// Changes the driver's position and status, and sends them.
    pub async fn go(&mut self, at: LatLon, status: Status) -> anyhow::Result<()> {
        self.at = at;
        self.status = status;
        self.ping().await
    }

    /// Sends a command, waits for its result, and returns the trip's new state.
    pub async fn command(&mut self, command: Command) -> anyhow::Result<String> {
        let id = new_key();
        let verb = command.verb();
        self.send(AppMessage::command(&id, command, None)).await?;
        let result = self
            .wait_for(RESPONSE_TIMEOUT, |message| {
                message["type"] == "result" && message["request_id"] == id.as_str()
            })
            .await?;
        ensure!(
            result["ok"] == true,
            "{verb:?} was refused: {} {}",
            result["reason"],
            result["detail"]
        );
        Ok(result["trip"]["state"].as_str().unwrap_or("?").to_owned())
    }

    /// Waits for a matching message, and keeps sending positions meanwhile.
    pub async fn wait_for(
        &mut self,
        timeout: Duration,
        wanted: impl Fn(&Value) -> bool,
    ) -> anyhow::Result<Value> {
        let deadline = Instant::now() + timeout;
        loop {
            tokio::select! {
                () = tokio::time::sleep_until(deadline) => bail!("the driver's app received no expected message for {} s", timeout.as_secs()),
                () = tokio::time::sleep_until(self.next_ping) => self.ping().await?,
                message = self.socket.next_json() => {
                    let message = message.context("the driver's app was disconnected")?;
                    ensure!(message["type"] != "error", "the gateway reported an error: {message}");
                    if wanted(&message) {
                        return Ok(message);
                    }
                }
            }
        }
    }

    async fn ping(&mut self) -> anyhow::Result<()> {
        self.next_ping = Instant::now() + self.clock.to_real(PING_INTERVAL);
        let ping = Ping::new(self.at, self.clock.now(), self.status);
        self.send(AppMessage::Ping(ping)).await
    }

    async fn send(&mut self, message: AppMessage) -> anyhow::Result<()> {
        self.socket
            .send(message.to_json())
            .await
            .context("cannot send to the gateway")
    }
}
