//! A driver's session, over a WebSocket or gRPC.
//!
//! Pings are forwarded to location, if the driver may go online ([`super::profiles`],
//! [`super::shifts`]). Steps and pings take effect in their order (`sequence`), and each step
//! gets a result with its request id. An invalid message gets an error, and the session continues.
//!
//! - [`command`]: the steps of a trip, also used by REST; [`driven`]: the price of the driven way
//! - `tapped`: steps that state when the driver took them; `swap`: offers to take over a trip
//! - [`suggestion`]: where an idle driver could wait; [`message`]: the messages that driver apps
//!   send; [`traccar`]: the positions of another app
//!
//! Invariant: the driver comes from the token, never from a message.

pub mod command;
pub mod driven;
pub mod message;
pub(crate) mod pause;
pub(crate) mod plausible;
mod sequence;
pub mod suggestion;
pub(crate) mod swap;
pub(crate) mod tapped;
pub mod traccar;
mod turns;

use std::sync::{
    Arc,
    atomic::{AtomicU32, Ordering},
};

use futures::{FutureExt, Stream, StreamExt as _, future::BoxFuture, stream::FuturesUnordered};
use hexcab_chassis::{Clock, Priority, load::LoadLimit};
use hexcab_types::DriverId;
use http::StatusCode;
use tokio::{sync::mpsc, time::Instant};
use tracing::Instrument as _;

use super::{
    message_feed::{self, Listening, MessageFeed},
    pings::{PingQueue, PingQueues},
    positions::Positions,
    profiles::Profiles,
    registry::{CloseSignal, DriverSessions, SessionGuard},
    snapshot::Snapshots,
    trip_cache::TripCache,
};
use crate::{
    api::{
        problem::{Problem, overloaded},
        spans,
    },
    callers::{
        auth::{self, User},
        limits::RateLimits,
        request_ids,
        user_keys::UserKeys,
        withdrawals::Withdrawals,
    },
    cities::ShownCities,
    peers::Peers,
    sessions::tracks::faked::FakedPositions,
    views::message::{DriverMessage, PingIntervalView, ResultView},
};
use command::Command;
use message::{DriverInput, Received};
use sequence::Sequence;
use suggestion::SuggestionReply;

/// How often apps send positions, and how often while the platform has too much work. Positions
/// must not become older than `dispatch.max_position_age_s`.
pub(crate) const PING_INTERVAL_S: u32 = 4;
const BUSY_PING_INTERVAL_S: u32 = 8;

/// What the sessions of all drivers share.
pub struct DriverContext {
    pub user_keys: Arc<UserKeys>,
    pub withdrawals: Arc<Withdrawals>,
    pub drivers: Arc<DriverSessions>,
    pub snapshots: Arc<Snapshots>,
    pub messages: Arc<MessageFeed>,
    pub pings: Arc<PingQueues>,
    pub profiles: Arc<Profiles>,
    pub positions: Arc<Positions>,
    pub trip_cache: Arc<TripCache>,
    pub peers: Arc<Peers>,
    pub limits: Arc<RateLimits>,
    pub load: Arc<LoadLimit>,
    pub cities: ShownCities,
    pub clock: Clock,
    pub(crate) faked: FakedPositions,
    pub(crate) stops: super::tracks::stops::StopWatch,
    pub(crate) swaps: swap::SwapOffers,
    /// Maximum number of commands in progress per session.
    pub commands_max: usize,
}

impl DriverContext {
    /// What other services must learn from an admitted position. Most positions need nothing.
    pub(crate) fn report(
        &self,
        driver: DriverId,
        city: &str,
        ping: &hexcab_proto::location::v1::Ping,
    ) -> Option<BoxFuture<'_, ()>> {
        let faked = self.faked.report(&self.peers, driver, city, ping);
        faked
            .map(|report| report.boxed())
            .or_else(|| Some(self.stops.report(&self.peers, driver, ping)?.boxed()))
    }
}

pub struct DriverSession {
    context: Arc<DriverContext>,
    guard: SessionGuard<DriverId, DriverMessage>,
    ping_queue: Arc<PingQueue>,
    /// How often the app sends positions, as far as it knows.
    ping_interval_s: AtomicU32,
}

impl DriverSession {
    /// Opens a session for a driver in a city until the token expires, and sends the driver's open
    /// offer and trip.
    ///
    /// # Errors
    /// 400 CITY_UNKNOWN, or 503 while the trip service is unavailable: without a snapshot the
    /// driver could miss an offer.
    pub async fn open(
        context: Arc<DriverContext>,
        driver: DriverId,
        until: Instant,
        city: &str,
    ) -> Result<(Self, mpsc::Receiver<Box<DriverMessage>>), Problem> {
        let ping_queue = context.pings.queue(&context.cities, city)?;
        // Registered before the snapshot is read, so that no event falls between the two.
        let connected = context.drivers.connect(driver, until);
        let snapshot = context
            .snapshots
            .send_to_driver(driver, connected.guard.session());
        // The profile is read here, so that the first ping is checked against it.
        let (snapshot, _) = tokio::join!(snapshot, context.profiles.get(driver));
        snapshot?;
        Ok((
            Self {
                context,
                guard: connected.guard,
                ping_queue,
                ping_interval_s: AtomicU32::new(PING_INTERVAL_S),
            },
            connected.messages,
        ))
    }

    pub fn close_signal(&self) -> CloseSignal {
        self.guard.close_signal()
    }

    /// Handles messages until the app sends no more and all its commands have a result.
    pub(crate) async fn handle_messages(self, messages: impl Stream<Item = Received> + Unpin) {
        let mut messages = turns::one_per_turn(messages);
        let mut commands: FuturesUnordered<BoxFuture<'_, ()>> = FuturesUnordered::new();
        let shown =
            suggestion::send_current(&self.context.peers, self.guard.user(), self.guard.session());
        commands.push(shown.boxed());
        let mut is_open = true;
        let mut sequence = Sequence::default();
        // Only kept alive: dropping it ends the messages of the log.
        let mut _listening = None;
        // Commands that have arrived are completed, also after the app has left.
        while is_open || !commands.is_empty() || !sequence.is_empty() {
            let message = tokio::select! {
                message = messages.next(), if is_open && !sequence.is_full() => message,
                ping = sequence.advance(), if !sequence.is_empty() => {
                    commands.extend(ping.into_iter().flat_map(|ping| self.handle_ping(ping)));
                    continue;
                }
                Some(()) = commands.next(), if !commands.is_empty() => continue,
            };
            let Some(Received { input, request_id }) = message else {
                is_open = false;
                continue;
            };
            let in_work = commands.len() + sequence.steps();
            match input {
                DriverInput::Ping(ping) => {
                    if let Some(ping) = sequence.push_ping(ping) {
                        commands.extend(self.handle_ping(ping));
                    }
                }
                DriverInput::Invalid(problem) => {
                    self.send(DriverMessage::Error(problem.clone().into()));
                    // An app repeats a command until it has a result.
                    if !request_id.is_empty() {
                        self.send_result(request_id, Err(problem));
                    }
                }
                DriverInput::Command(command) => match self.admit(in_work) {
                    Ok(()) => sequence.push_step(self.execute(request_id, command).boxed()),
                    Err(problem) => self.send_result(request_id, Err(problem)),
                },
                DriverInput::SuggestionReply(answer) => match self.admit(in_work) {
                    Ok(()) => commands.push(self.reply_to_suggestion(request_id, answer).boxed()),
                    Err(problem) => self.send_result(request_id, Err(problem)),
                },
                DriverInput::Listen(since) => match self.listen(since) {
                    Ok(listening) => _listening = Some(listening),
                    Err(problem) => self.send(DriverMessage::Error(problem.into())),
                },
                DriverInput::Acknowledge(seq) => match self.admit(in_work) {
                    Ok(()) => commands.push(self.acknowledge(seq).boxed()),
                    Err(problem) => self.send(DriverMessage::Error(problem.into())),
                },
                DriverInput::Renew { token, .. } => {
                    self.send_result(request_id, self.renew(token.expose()))
                }
            }
        }
    }

    /// Returns the calls that the ping has made due.
    fn handle_ping(&self, ping: message::PingMessage) -> impl Iterator<Item = BoxFuture<'_, ()>> {
        let report = self.ping(ping);
        let update = self.context.profiles.update(self.guard.user());
        report.into_iter().chain(update.map(FutureExt::boxed))
    }

    /// Returns the report to operators if one is due.
    fn ping(&self, ping: message::PingMessage) -> Option<BoxFuture<'_, ()>> {
        let driver = self.guard.user();
        self.adjust_ping_interval();
        let counted = self.context.limits.count_pings(driver, 1);
        let checked = counted.and_then(|()| {
            let mut ping = ping.ping(driver)?;
            let city = self.ping_queue.city();
            let features = self.context.profiles.admit_ping(driver, city, &mut ping)?;
            Ok((ping, features))
        });
        match checked {
            Ok((ping, features)) => {
                let now = self.context.clock.now();
                self.context.positions.record_ping(driver, &ping, now);
                let city = self.ping_queue.city();
                let report = self.context.report(driver, city, &ping);
                self.ping_queue.push(driver, ping, features);
                report
            }
            Err(problem) => {
                self.send(DriverMessage::Error(problem.into()));
                None
            }
        }
    }

    /// Asks the app for fewer positions while there is too much work, and for the usual ones
    /// afterwards.
    fn adjust_ping_interval(&self) {
        let interval_s = if self.context.load.is_overloaded() {
            BUSY_PING_INTERVAL_S
        } else {
            PING_INTERVAL_S
        };
        if self.ping_interval_s.swap(interval_s, Ordering::Relaxed) != interval_s {
            self.send(DriverMessage::PingInterval(PingIntervalView { interval_s }));
        }
    }

    /// Checks whether the driver may start another command. Commands count towards the same rate
    /// limit as REST requests.
    fn admit(&self, in_work: usize) -> Result<(), Problem> {
        self.context.limits.count(self.user())?;
        if in_work < self.context.commands_max {
            Ok(())
        } else {
            Err(too_many_commands())
        }
    }

    /// A new connection would cost a snapshot, and on another replica all checks of the driver.
    fn renew(&self, token: &str) -> Result<(), Problem> {
        self.context.limits.count(self.user())?;
        let login = auth::login(&self.context.user_keys, Some(token))?;
        let login = self.context.withdrawals.apply(login)?;
        if login.user != self.user() {
            let detail = "the token is that of another user; connect again with it";
            return Err(Problem::unauthenticated("TOKEN_INVALID", detail));
        }
        self.context.profiles.note_token(&login);
        self.guard.close_signal().extend(login.until);
        Ok(())
    }

    fn user(&self) -> User {
        User::Driver(self.guard.user())
    }

    async fn execute(&self, request_id: String, mut command: Command) {
        let DriverContext {
            peers, trip_cache, ..
        } = &*self.context;
        if command.step.uses_track() {
            self.ping_queue.delivered().await;
        }
        let ride = trip_cache
            .ride_context(peers, self.user(), command.trip)
            .await;
        let span = spans::command(command.step.span_name(), command.trip, ride.as_deref());
        command.request = request_ids::scoped_request_id(self.user(), command.request);
        let outcome = match self.context.load.begin(Priority::Ride) {
            Ok(_permit) => {
                let executed = tapped::execute(&self.context, self.guard.user(), command);
                Priority::Ride
                    .scope(executed)
                    .instrument(span.clone())
                    .await
            }
            Err(busy) => Err(overloaded(busy)),
        };
        spans::record_error(&span, outcome.as_ref().err());
        let view = match outcome {
            Ok(trip) => Ok(self
                .context
                .snapshots
                .push
                .rider_names
                .view_for_driver(&trip)
                .await),
            Err(problem) => Err(problem),
        };
        let result = ResultView::done(request_id, view.map(|trip| Some(Box::new(trip))));
        self.send(DriverMessage::Result(result));
    }

    async fn reply_to_suggestion(&self, request_id: String, mut answer: SuggestionReply) {
        answer.request = request_ids::scoped_request_id(self.user(), answer.request);
        let driver = self.guard.user();
        let done = suggestion::reply(&self.context.peers, driver, answer).await;
        self.send_result(request_id, done);
    }

    /// Sends the messages of the driver's log to this session, until the result is dropped.
    fn listen(&self, since: i64) -> Result<Listening, Problem> {
        self.context.limits.count(self.user())?;
        let session = self.guard.session().clone();
        message_feed::listen(
            &self.context.messages,
            &self.context.peers,
            self.user(),
            since,
            move |message| session.send_if_room(|| DriverMessage::Notification(message.into())),
        )
    }

    async fn acknowledge(&self, seq: i64) {
        if let Err(problem) = message_feed::acknowledge(&self.context.peers, self.user(), seq).await
        {
            self.send(DriverMessage::Error(problem.into()));
        }
    }

    fn send_result(&self, request_id: String, outcome: Result<(), Problem>) {
        let result = ResultView::done(request_id, outcome.map(|()| None));
        self.send(DriverMessage::Result(result));
    }

    fn send(&self, message: DriverMessage) {
        self.guard.session().send(message);
    }
}

fn too_many_commands() -> Problem {
    Problem::new(
        StatusCode::TOO_MANY_REQUESTS,
        "TOO_MANY_COMMANDS",
        "too many commands are in progress; wait for their results",
    )
}
