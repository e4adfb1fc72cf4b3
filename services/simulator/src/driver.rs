//! Simulates a driver with a phone: a task that keeps a WebSocket open, sends pings, and sends the
//! commands of its [`state_machine`]. After any failure it reconnects, asks the platform for the
//! current offer and trip, and continues.

pub mod drive;
pub mod ping;
pub(crate) mod processes;
pub mod state_machine;

use std::{pin::pin, sync::Arc, time::Duration};

use chrono::TimeDelta;
use futures::future::{BoxFuture, FutureExt as _, OptionFuture};
use hexcab_road::Origin;
use hexcab_types::{Point, Timestamp};
use reqwest::Method;
use serde_json::json;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::{
    api::{
        Role, UserClient,
        error::CallError,
        socket::Socket,
        wire::{CommandMessage, CurrentWork, Offer, ServerMessage},
    },
    driver::drive::Drive,
    market::Market,
    on_call,
    pickup::PickupDetails,
    random::{OfferReaction, Stream, SuggestionAnswer},
    simulation::Simulation,
    statistics::DriverEvent,
    supply::DriverPlan,
};
use ping::Pinger;
use state_machine::{CommandResult, Environment, Phase, StateMachine, Status, Timeouts};

/// How long the platform may take to answer a command before it is sent again, in real time.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(4);
/// The first delay before a retry, in real time.
const RETRY_DELAY: Duration = Duration::from_millis(150);

/// The shortest time between two renewals of the token, in real time.
const RENEWAL_RETRY_DELAY: Duration = Duration::from_secs(10);

/// Connects a driver's state machine to the simulation.
struct DriverEnvironment {
    simulation: Arc<Simulation>,
    number: u64,
}

impl Environment for DriverEnvironment {
    fn drive(&self, from: Origin, to: Point, now: Timestamp, seconds: Option<f64>) -> Drive {
        let hour = self.simulation.city.hour_of_week(now);
        Drive::begin(self.simulation.roads.as_ref(), from, to, hour, now, seconds)
    }

    fn offer_reaction(&self, nth: u64) -> OfferReaction {
        self.simulation
            .random
            .offer_reaction(self.number, nth, self.simulation.answers)
    }

    fn suggestion_answer(&self, nth: u64) -> SuggestionAnswer {
        self.simulation
            .random
            .suggestion_answer(self.number, nth, self.simulation.follow)
    }

    fn key(&self, nth: u64) -> Uuid {
        self.simulation.key(Stream::DriverId, self.number, nth)
    }

    fn pickup_details(&self, trip: Uuid) -> Option<PickupDetails> {
        self.simulation.waiting_riders.get(trip)
    }

    fn boarding(&self) -> TimeDelta {
        if self.simulation.on_call {
            return on_call::BOARDING;
        }
        TimeDelta::seconds(i64::from(self.simulation.city.trip.boarding_s))
    }

    fn record(&self, event: DriverEvent) {
        self.simulation.statistics.driver(event);
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum SessionEnd {
    /// The driver's shift or the simulation is over.
    ShiftOver,
    /// The connection failed, or its token has expired.
    ConnectionLost,
}

pub struct Driver {
    simulation: Arc<Simulation>,
    client: UserClient,
    state_machine: StateMachine<DriverEnvironment>,
    pinger: Pinger,
    number: u64,
    shutdown: CancellationToken,
    /// The running request for the driver's current offer and trip.
    refreshing: OptionFuture<BoxFuture<'static, Result<CurrentWork, CallError>>>,
    /// The last command, and when it was sent first.
    sent: Option<(Uuid, Instant)>,
    /// The last trip whose rider a driver on call has asked for the code.
    asked: Option<Uuid>,
    market: Option<Arc<Market>>,
    idle_since: Option<Timestamp>,
    idle_spells: u64,
}

/// Simulates all periods of a driver until the last one ends or `shutdown` is cancelled. `offset`
/// is added to the times of the plan.
pub async fn run(
    simulation: Arc<Simulation>,
    plan: DriverPlan,
    offset: TimeDelta,
    shutdown: CancellationToken,
) {
    run_in_market(simulation, None, plan, offset, shutdown).await;
}

pub(crate) async fn run_in_market(
    simulation: Arc<Simulation>,
    market: Option<Arc<Market>>,
    plan: DriverPlan,
    offset: TimeDelta,
    shutdown: CancellationToken,
) {
    let Some(first) = plan.periods.first().copied() else {
        return;
    };
    let number = plan.number;
    let client = simulation.client(Role::Driver, number);
    let city = |real| TimeDelta::from_std(simulation.clock.to_city(real)).unwrap_or(TimeDelta::MAX);
    let timeouts = Timeouts {
        answer: city(COMMAND_TIMEOUT),
        retry_delay: city(RETRY_DELAY),
    };
    let environment = DriverEnvironment {
        simulation: Arc::clone(&simulation),
        number,
    };
    let state_machine =
        StateMachine::new(environment, timeouts, first.start, simulation.clock.now());
    let mut driver = Driver {
        simulation,
        client,
        state_machine,
        pinger: Pinger::new(number),
        number,
        shutdown,
        refreshing: None.into(),
        sent: None,
        asked: None,
        market,
        idle_since: None,
        idle_spells: 0,
    };
    for period in plan.periods {
        let from = period.from + offset;
        tokio::select! {
            () = driver.shutdown.cancelled() => return,
            () = driver.simulation.clock.sleep_until_unchecked(from) => {}
        }
        driver.state_machine.go_online_at(period.start);
        driver.idle_since = None;
        driver
            .stay_online(period.until.map(|until| until + offset))
            .await;
    }
}

impl Driver {
    /// Keeps the driver online until the period is over and no trip is active.
    async fn stay_online(&mut self, until: Option<Timestamp>) {
        let shutdown = self.shutdown.clone();
        let mut tries = 0;
        while !self.goes_offline(until) {
            let connected = tokio::select! {
                () = shutdown.cancelled() => return,
                connected = self.connect() => connected,
            };
            match connected {
                Ok(socket) => {
                    tries = 0;
                    self.simulation.statistics.online(true);
                    let ended = self.session(socket, until).await;
                    self.simulation.statistics.online(false);
                    if ended == SessionEnd::ShiftOver {
                        return;
                    }
                    self.simulation.statistics.reconnected();
                }
                Err(error) => {
                    if error == CallError::Unauthorized {
                        self.client.forget_token();
                    }
                    self.simulation
                        .statistics
                        .error("driver.connect", error.reason());
                }
            }
            tokio::select! {
                () = shutdown.cancelled() => return,
                () = tokio::time::sleep(self.simulation.random.backoff(self.number, tries)) => tries += 1,
            }
        }
    }

    async fn connect(&mut self) -> Result<Socket, CallError> {
        let token = self.client.token().await?;
        let path = format!("/v1/driver/ws?city={}", self.simulation.city.id);
        self.client.api().connect(&token, &path).await
    }

    async fn session(&mut self, mut socket: Socket, until: Option<Timestamp>) -> SessionEnd {
        let shutdown = self.shutdown.clone();
        self.state_machine.connected(self.simulation.clock.now());
        // The gateway closes the connection when its token expires.
        let renew_at = self.client.renew_at().unwrap_or_else(Instant::now);
        let mut renewal = pin!(tokio::time::sleep_until(renew_at));
        let mut stopped = pin!(shutdown.cancelled());
        let mut next_ping = self.simulation.clock.now();
        loop {
            if self.simulation.on_call {
                self.ask_rider().await;
            }
            let now = self.simulation.clock.now();
            if self.goes_offline(until) {
                // If this last ping is lost, the position expires after a few seconds.
                let _ = socket
                    .send(
                        self.pinger
                            .ping(self.state_machine.motion(now), Status::Offline, now),
                    )
                    .await;
                socket.close().await;
                return SessionEnd::ShiftOver;
            }
            if self.send_commands(&mut socket, now).await.is_err()
                || self.state_machine.needs_reconnect()
            {
                return SessionEnd::ConnectionLost;
            }
            if now >= next_ping {
                let ping = self.pinger.ping(
                    self.state_machine.motion(now),
                    self.state_machine.status(),
                    now,
                );
                if socket.send(ping).await.is_err() {
                    return SessionEnd::ConnectionLost;
                }
                next_ping = self.pinger.next(now);
            }
            if self.state_machine.take_refresh(now) {
                self.refresh().await;
            }
            let wake = self
                .state_machine
                .due()
                .map_or(next_ping, |due| due.min(next_ping));
            tokio::select! {
                () = &mut stopped => {}
                message = socket.next() => match message {
                    Some(message) => self.on_message(message),
                    None => return SessionEnd::ConnectionLost,
                },
                Some(current) = &mut self.refreshing => self.on_current_work(current),
                () = self.simulation.clock.sleep_until_unchecked(wake) => {}
                () = &mut renewal => match self.renew_token(&mut socket).await {
                    Ok(next) => renewal.as_mut().reset(next),
                    Err(error) => {
                        self.simulation.statistics.error("driver.renew", error.reason());
                        renewal.as_mut().reset(Instant::now() + RENEWAL_RETRY_DELAY);
                    }
                },
            }
        }
    }

    /// Sends the gateway a new token, and returns when the next one is due. If the gateway refuses
    /// it, the connection ends with the old token, and the driver connects again.
    async fn renew_token(&mut self, socket: &mut Socket) -> Result<Instant, CallError> {
        let token = self.client.token().await?;
        let message = json!({"type": "renew", "request_id": Uuid::new_v4(), "token": token});
        socket.send(message.to_string().into()).await?;
        let soonest = Instant::now() + RENEWAL_RETRY_DELAY;
        Ok(self.client.renew_at().map_or(soonest, |at| at.max(soonest)))
    }

    /// Learns the start code at the pickup. A failed attempt is repeated with the next ping.
    async fn ask_rider(&mut self) {
        let Phase::Waiting { active, .. } = self.state_machine.phase() else {
            return;
        };
        let trip = active.trip;
        let riders = &self.simulation.waiting_riders;
        if riders.get(trip).is_some() {
            return;
        }
        if let Some(before) = self.asked.replace(trip) {
            riders.remove(before);
        }
        match on_call::ask_rider(&self.simulation, trip).await {
            Ok(details) => riders.add(trip, details),
            Err(error) => tracing::warn!(%error, %trip, "cannot read the start code"),
        }
    }

    fn goes_offline(&self, until: Option<Timestamp>) -> bool {
        let over = until.is_some_and(|until| self.simulation.clock.now() >= until);
        self.shutdown.is_cancelled() || over && self.state_machine.may_go_offline()
    }

    /// It needs no timer, because the driver wakes for each ping.
    fn return_if_idle(&mut self, now: Timestamp) {
        let (Some(market), Some(place)) = (&self.market, self.state_machine.idle_place()) else {
            self.idle_since = None;
            return;
        };
        if now < *self.idle_since.get_or_insert(now) + market.assumptions.idle_limit() {
            return;
        }
        self.idle_since = None;
        self.idle_spells += 1;
        if let Some(busy) = market.busy_place(self.number, self.idle_spells, place) {
            self.state_machine.return_to(busy, now);
        }
    }

    async fn send_commands(
        &mut self,
        socket: &mut Socket,
        now: Timestamp,
    ) -> Result<(), CallError> {
        self.return_if_idle(now);
        while let Some((request_id, command)) = self.state_machine.step(now) {
            let json = serde_json::to_vec(&CommandMessage {
                request_id,
                command,
            })
            .map_err(|_| CallError::Refused("NOT_JSON".to_owned()))?;
            // A repeated command keeps its first time, so that the whole wait is measured.
            if self.sent.is_none_or(|(last, _)| last != request_id) {
                self.sent = Some((request_id, Instant::now()));
            }
            socket.send(json.into()).await?;
        }
        Ok(())
    }

    fn on_message(&mut self, message: ServerMessage) {
        let now = self.simulation.clock.now();
        match message {
            ServerMessage::Offer(offer) => {
                self.measure_offer(&offer, now);
                self.state_machine.on_offer(*offer, now);
            }
            ServerMessage::Trip { trip, yours } => self.state_machine.on_trip(&trip, yours, now),
            ServerMessage::Suggestion(suggestion) => {
                self.state_machine.on_suggestion(&suggestion, now)
            }
            ServerMessage::Result {
                request_id,
                ok,
                reason,
                trip,
            } => {
                let sent = self.sent.take_if(|(last, _)| *last == request_id);
                if let Some((_, at)) = sent {
                    self.client.api().response_times().add(at.elapsed());
                }
                let outcome = CommandResult {
                    ok,
                    reason: reason.unwrap_or_default(),
                    trip,
                };
                self.state_machine.on_result(request_id, &outcome, now);
            }
            ServerMessage::PingInterval { interval_s } => self.pinger.set_interval(interval_s),
            ServerMessage::Error { reason } => {
                self.simulation.statistics.error("driver.socket", &reason)
            }
            ServerMessage::Other => {}
        }
    }

    /// Measures how long the offer was on its way.
    fn measure_offer(&self, offer: &Offer, now: Timestamp) {
        let open = TimeDelta::seconds(self.simulation.city.dispatch.offer_ttl_s.into());
        // An offer can be open for longer, and then its beginning is unknown.
        if let Ok(late) = (now + open - offer.expires_at).to_std() {
            let late = self.simulation.clock.to_real(late);
            self.client.api().response_times().add(late);
        }
    }

    /// Starts a request for the current offer and trip. Other messages are handled meanwhile.
    async fn refresh(&mut self) {
        let token = match self.client.token().await {
            Ok(token) => token,
            Err(error) => return self.on_current_work(Err(error)),
        };
        let api = Arc::clone(self.client.api());
        let refreshing = async move {
            api.call(&token, Method::GET, "/v1/driver/current", None, None)
                .await
        };
        self.refreshing = Some(refreshing.boxed()).into();
    }

    fn on_current_work(&mut self, answer: Result<CurrentWork, CallError>) {
        let now = self.simulation.clock.now();
        // The future has finished, and `session` must not poll it again.
        self.refreshing = None.into();
        match answer {
            Ok(current) => self.state_machine.on_current(current, now),
            Err(error) => {
                if error == CallError::Unauthorized {
                    self.client.forget_token();
                }
                self.simulation
                    .statistics
                    .error("driver.current", error.reason());
                self.state_machine.refresh_later(now);
            }
        }
    }
}
