//! Simulates a driver with a phone: a task that keeps a session open, sends pings, and sends the
//! commands of its [`state_machine`]. After any failure it reconnects, asks the platform for the
//! current offer and trip, and continues.

pub mod conduct;
pub(crate) mod dead_spot;
mod drive;
mod ping;
pub(crate) mod processes;
mod state_machine;

use std::{pin::pin, sync::Arc, time::Duration};

use chrono::TimeDelta;
use futures::future::{BoxFuture, FutureExt as _, OptionFuture};
use hexcab_client::{
    CallError, DriverSession, Role, new_key,
    wire::{AppMessage, CurrentWork, Offer, Ping, ServerMessage, Status},
};
use hexcab_road::Origin;
use hexcab_types::{Point, Timestamp};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::{
    driver::drive::Drive,
    market::Market,
    on_call,
    pickup::PickupDetails,
    random::OfferAnswer,
    random::{OfferReaction, Stream, SuggestionAnswer},
    simulation::Simulation,
    statistics::DriverEvent,
    supply::DriverPlan,
    user::User,
};
use conduct::Controls;
use dead_spot::{Backlog, DeadSpots};
use ping::Pinger;
use state_machine::{CommandResult, Environment, Phase, StateMachine, Timeouts};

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
    controls: Controls,
}

impl Environment for DriverEnvironment {
    fn drive(&self, from: Origin, to: Point, now: Timestamp, seconds: Option<f64>) -> Drive {
        let hour = self.simulation.city.hour_of_week(now);
        Drive::begin(self.simulation.roads.as_ref(), from, to, hour, now, seconds)
    }

    fn offer_reaction(&self, nth: u64) -> OfferReaction {
        let usual =
            self.simulation
                .random
                .offer_reaction(self.number, nth, self.simulation.answers);
        OfferReaction {
            answer: self.controls.conduct().answer.unwrap_or(usual.answer),
            ..usual
        }
    }

    fn suggestion_answer(&self, nth: u64) -> SuggestionAnswer {
        if self.controls.conduct().stands_still {
            return SuggestionAnswer::Ignore;
        }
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
    user: User,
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
    is_paused: bool,
    controls: Controls,
    stepped_at: Timestamp,
    dead_spots: DeadSpots,
    backlog: Backlog,
}

/// What makes a driver's day differ from the plain one.
#[derive(Default)]
pub(crate) struct Circumstances {
    pub market: Option<Arc<Market>>,
    pub controls: Controls,
    pub dead_spots: DeadSpots,
}

/// Simulates a driver whose conduct the caller changes meanwhile. The future is boxed, so that the
/// calling crate does not compile it again.
pub fn run_controlled(
    simulation: Arc<Simulation>,
    controls: Controls,
    plan: DriverPlan,
    shutdown: CancellationToken,
) -> BoxFuture<'static, ()> {
    let circumstances = Circumstances {
        controls,
        ..Circumstances::default()
    };
    run(simulation, circumstances, plan, TimeDelta::zero(), shutdown).boxed()
}

/// Simulates all periods of a driver until the last one ends or `shutdown` is cancelled. `offset`
/// is added to the times of the plan.
pub(crate) async fn run(
    simulation: Arc<Simulation>,
    circumstances: Circumstances,
    plan: DriverPlan,
    offset: TimeDelta,
    shutdown: CancellationToken,
) {
    let Some(first) = plan.periods.first().copied() else {
        return;
    };
    let Circumstances {
        market,
        controls,
        dead_spots,
    } = circumstances;
    let number = plan.number;
    let user = simulation.user(Role::Driver, number);
    let city = |real| TimeDelta::from_std(simulation.clock.to_city(real)).unwrap_or(TimeDelta::MAX);
    let timeouts = Timeouts {
        answer: city(COMMAND_TIMEOUT),
        retry_delay: city(RETRY_DELAY),
    };
    let environment = DriverEnvironment {
        simulation: Arc::clone(&simulation),
        number,
        controls: controls.clone(),
    };
    let state_machine =
        StateMachine::new(environment, timeouts, first.start, simulation.clock.now());
    let mut driver = Driver {
        simulation,
        user,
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
        is_paused: false,
        controls,
        stepped_at: first.from + offset,
        dead_spots,
        backlog: Backlog::default(),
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
            let now = self.simulation.clock.now();
            if self.takes_break() || !self.has_network(now) {
                if !self.takes_break() {
                    self.step_without_network(now);
                }
                let next_ping = self
                    .simulation
                    .clock
                    .sleep_until_unchecked(self.pinger.next(now));
                shutdown.run_until_cancelled(next_ping).await;
                continue;
            }
            let connected = tokio::select! {
                () = shutdown.cancelled() => return,
                connected = Box::pin(self.connect()) => connected,
            };
            match connected {
                Ok(socket) => {
                    tries = 0;
                    self.simulation.statistics.online(true);
                    self.controls.set_connected(true);
                    let ended = self.session(socket, until).await;
                    self.controls.set_connected(false);
                    self.simulation.statistics.online(false);
                    if ended == SessionEnd::ShiftOver
                        || !self.has_network(self.simulation.clock.now())
                    {
                        continue;
                    }
                    self.simulation.statistics.reconnected();
                }
                Err(error) => self.user.record_error("driver.connect", &error),
            }
            tokio::select! {
                () = shutdown.cancelled() => return,
                () = tokio::time::sleep(self.simulation.random.backoff(self.number, tries)) => tries += 1,
            }
        }
    }

    async fn connect(&mut self) -> Result<DriverSession, CallError> {
        let token = self.user.token().await?;
        let api = &self.simulation.api;
        let mut link = api
            .open_driver_session(&token, self.simulation.city.id.as_str())
            .await?;
        if api.uses_grpc() {
            // The next step of a story relies on this position.
            let now = self.simulation.clock.now();
            self.hold_back(now);
            self.backlog.store(self.position(now));
        }
        self.send_backlog(&mut link).await?;
        Ok(link)
    }

    fn position(&self, now: Timestamp) -> Ping {
        let mut motion = self.state_machine.motion(now);
        if self.controls.conduct().stands_still {
            motion.speed_cm_s = 0;
        }
        Ping {
            heading_deg: Some(motion.heading_deg),
            speed_cm_s: Some(motion.speed_cm_s),
            ..Ping::new(motion.at.into(), now, self.state_machine.status())
        }
    }

    /// Keeps a driver who stands still where they were at the last call.
    fn hold_back(&mut self, now: Timestamp) {
        let since = std::mem::replace(&mut self.stepped_at, now);
        if self.controls.conduct().stands_still
            && let Some(drive) = self.state_machine.drive_mut()
        {
            drive.pause(since..now);
        }
    }

    fn takes_break(&self) -> bool {
        self.controls.conduct().is_offline && self.may_go_offline()
    }

    fn may_go_offline(&self) -> bool {
        self.state_machine.may_go_offline() && !self.backlog.has_steps()
    }

    async fn session(&mut self, mut socket: DriverSession, until: Option<Timestamp>) -> SessionEnd {
        let shutdown = self.shutdown.clone();
        self.state_machine.connected(self.simulation.clock.now());
        // The gateway closes the connection when its token expires.
        let renew_at = self.user.renew_at().unwrap_or_else(Instant::now);
        let mut renewal = pin!(tokio::time::sleep_until(renew_at));
        let mut stopped = pin!(shutdown.cancelled());
        let mut next_ping = self.simulation.clock.now();
        loop {
            if self.simulation.on_call {
                self.ask_rider().await;
            }
            let now = self.simulation.clock.now();
            self.hold_back(now);
            self.draw_dead_spot(now);
            if self.goes_offline(until) || self.takes_break() {
                let last = Ping {
                    status: Status::Offline,
                    ..self.position(now)
                };
                // If this ping is lost, the position expires after a few seconds.
                let _ = socket.send(AppMessage::Ping(last)).await;
                socket.close().await;
                return SessionEnd::ShiftOver;
            }
            if !self.has_network(now)
                || self.send_commands(&mut socket, now).await.is_err()
                || self.state_machine.needs_reconnect()
            {
                return SessionEnd::ConnectionLost;
            }
            if now >= next_ping {
                let mut position = self.position(now);
                if std::mem::take(&mut self.is_paused) {
                    position.status = Status::Offline;
                }
                if socket.send(AppMessage::Ping(position)).await.is_err() {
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
                    Some(message) if self.has_network(now) => self.on_message(message),
                    Some(_) | None => return SessionEnd::ConnectionLost,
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
    async fn renew_token(&mut self, socket: &mut DriverSession) -> Result<Instant, CallError> {
        let token = self.user.token().await?;
        let request_id = new_key();
        socket.send(AppMessage::Renew { request_id, token }).await?;
        let soonest = Instant::now() + RENEWAL_RETRY_DELAY;
        Ok(self.user.renew_at().map_or(soonest, |at| at.max(soonest)))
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
        self.shutdown.is_cancelled() || over && self.may_go_offline()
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
        socket: &mut DriverSession,
        now: Timestamp,
    ) -> Result<(), CallError> {
        self.return_if_idle(now);
        while let Some((request_id, command)) = self.state_machine.step(now) {
            // A repeated command keeps its first time, so that the whole wait is measured.
            if self.sent.is_none_or(|(last, _)| last != request_id) {
                self.sent = Some((request_id, Instant::now()));
            }
            let message = AppMessage::command(request_id, command.clone(), None);
            socket.send(message).await?;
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
                    self.simulation.response_times.add(at.elapsed());
                }
                let outcome = CommandResult {
                    ok,
                    reason: reason.unwrap_or_default(),
                    trip,
                };
                self.state_machine.on_result(request_id, &outcome, now);
            }
            ServerMessage::PingInterval { interval_s } => self.pinger.set_interval(interval_s),
            ServerMessage::Error { reason } if reason == "DRIVER_PAUSED" => {
                // The app goes offline, and a driver who is there goes online again.
                self.is_paused = true;
                self.controls.change(|conduct| {
                    conduct.is_offline |=
                        conduct.stands_still || conduct.answer == Some(OfferAnswer::Ignore);
                });
            }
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
            self.simulation.response_times.add(late);
        }
    }

    /// Starts a request for the current offer and trip. Other messages are handled meanwhile.
    async fn refresh(&mut self) {
        let token = match self.user.token().await {
            Ok(token) => token,
            Err(error) => return self.on_current_work(Err(error)),
        };
        let simulation = Arc::clone(&self.simulation);
        let refreshing = async move {
            let call = simulation.api.current_work(&token);
            simulation.response_times.measure(call).await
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
                self.user.record_error("driver.current", &error);
                self.state_machine.refresh_later(now);
            }
        }
    }
}
