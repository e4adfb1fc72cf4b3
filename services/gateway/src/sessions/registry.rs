//! The connected apps, with a bounded message queue for each.
//!
//! Invariants:
//! - A slow app never delays another one. An app whose queue is full is disconnected.
//! - Per trip, a session gets only newer versions than the last one it got, whether they come from
//!   events or from snapshots.
//! - A session ends when its token expires.
//!
//! [`crate::sessions::ws`] and [`crate::grpc`] send the messages.

use std::{
    collections::HashMap,
    fmt,
    hash::Hash,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicU64, Ordering},
    },
};

use hexcab_types::{DriverId, RiderId, TripId};
use parking_lot::{Mutex, RwLock};
use tokio::{
    sync::mpsc,
    time::{Instant, sleep_until},
};
use tokio_util::{
    sync::CancellationToken,
    task::{TaskTracker, task_tracker::TaskTrackerToken},
};

use crate::{
    config::SessionConfig,
    views::message::{DriverMessage, RiderMessage},
};

/// Maximum number of trips for which a session remembers the last version that it sent. A rider can
/// have 100 running trips when they book a series of 200.
const SENT_VERSIONS_MAX: usize = 320;

hexcab_types::text_enum! {
    pub enum CloseReason {
        /// The app closed the session.
        Left = "LEFT",
        /// The app did not read its messages fast enough.
        SlowClient = "SLOW_CLIENT",
        /// The app sent nothing for too long.
        Idle = "IDLE",
        /// The same user opened too many sessions. The oldest one is closed.
        Replaced = "REPLACED",
        /// The app sent a message that is too long.
        MessageTooLong = "MESSAGE_TOO_LONG",
        /// The app sent data that breaks the WebSocket or gRPC protocol.
        MessageBroken = "MESSAGE_BROKEN",
        /// The token of the session expired, or its access was withdrawn. The app can connect again
        /// with a new one.
        TokenExpired = "TOKEN_EXPIRED",
        /// The gateway is shutting down. The app can connect again.
        ShuttingDown = "SHUTTING_DOWN",
    }
}

/// Closes a session, and notifies all tasks that work for it.
#[derive(Debug, Clone)]
pub struct CloseSignal(Arc<CloseState>);

#[derive(Debug)]
struct CloseState {
    closed: CancellationToken,
    reason: OnceLock<CloseReason>,
    /// When the token expires.
    until: Mutex<Instant>,
}

impl CloseSignal {
    fn at(until: Instant) -> Self {
        Self(Arc::new(CloseState {
            closed: CancellationToken::new(),
            reason: OnceLock::new(),
            until: Mutex::new(until),
        }))
    }

    fn until(&self) -> Instant {
        *self.0.until.lock()
    }

    /// Keeps the session open until a newer token expires.
    pub(crate) fn extend(&self, until: Instant) {
        let mut current = self.0.until.lock();
        *current = until.max(*current);
    }

    /// Closes the session. Only the first reason is kept.
    pub fn close(&self, reason: CloseReason) {
        let _ = self.0.reason.set(reason);
        self.0.closed.cancel();
    }

    /// Waits until the session is closed, and returns the reason.
    pub async fn closed(&self) -> CloseReason {
        let expired = async {
            while Instant::now() < self.until() {
                sleep_until(self.until()).await;
            }
        };
        tokio::select! {
        biased;
        () = self.0.closed.cancelled() => {}
        () = expired => self.close(CloseReason::TokenExpired),
        }
        self.0.reason.get().copied().unwrap_or(CloseReason::Left)
    }

    /// Whether the session is closed or its token has expired.
    pub fn is_closed(&self) -> bool {
        self.0.reason.get().is_some() || Instant::now() >= self.until()
    }
}

/// One connected app of one user.
#[derive(Debug)]
pub struct Session<M> {
    id: u64,
    /// Boxed, because a queue has space for 32 messages from the beginning, and most sessions are
    /// quiet.
    queue: mpsc::Sender<Box<M>>,
    sent: Mutex<SentVersions>,
    close_signal: CloseSignal,
}

impl<M> Session<M> {
    /// Queues a message and returns whether it was queued. If the queue is full, the session is
    /// closed.
    pub fn send(&self, message: M) -> bool {
        // `try_send`, because the caller also serves other sessions and must not wait for this one.
        let queued =
            !self.close_signal.is_closed() && self.queue.try_send(Box::new(message)).is_ok();
        if !queued && !self.close_signal.is_closed() {
            tracing::warn!(
                session = self.id,
                "the message queue of a slow client is full, closing its session"
            );
            self.close_signal.close(CloseReason::SlowClient);
        }
        queued
    }

    pub fn is_closed(&self) -> bool {
        self.close_signal.is_closed()
    }

    /// Queues a message that can also be sent later, unless half of the queue is full.
    pub fn send_if_room(&self, message: impl FnOnce() -> M) -> bool {
        // The other half is for trips and offers, for which a full queue closes the session.
        let has_room = self.queue.capacity() * 2 > self.queue.max_capacity();
        has_room && self.send(message())
    }

    /// Queues a message about a trip unless the session already got this or a newer version.
    pub fn send_trip(&self, trip: TripId, version: Version, message: impl FnOnce() -> M) -> bool {
        // The lock is held while the message is queued. Otherwise an event and a snapshot could
        // pass the check in one order and reach the queue in the other.
        let mut sent = self.sent.lock();
        sent.advance(trip, version) && self.send(message())
    }

    /// Trips that the session was notified about and that were open then.
    pub fn open_trips(&self) -> Vec<TripId> {
        self.sent
            .lock()
            .0
            .iter()
            .filter(|sent| sent.1.open)
            .map(|sent| sent.0)
            .collect()
    }
}

/// A version of a trip, as one user sees it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Version {
    /// The number of the trip's last event.
    pub number: i64,
    /// Whether this user can get further updates of the trip.
    pub open: bool,
}

/// The last version of each trip that was sent, with the latest trip last.
#[derive(Debug, Default)]
struct SentVersions(Vec<(TripId, Version)>);

impl SentVersions {
    fn advance(&mut self, trip: TripId, version: Version) -> bool {
        match self.0.iter().position(|sent| sent.0 == trip) {
            Some(at) if self.0[at].1.number >= version.number => return false,
            Some(at) => {
                self.0.remove(at);
            }
            None if self.0.len() == SENT_VERSIONS_MAX => {
                self.0.remove(0);
            }
            None => {}
        }
        self.0.push((trip, version));
        true
    }
}

pub type RiderSessions = Sessions<RiderId, RiderMessage>;
pub type DriverSessions = Sessions<DriverId, DriverMessage>;

type UserSessions<M> = Vec<Arc<Session<M>>>;

/// The sessions of all riders or of all drivers.
#[derive(Debug)]
pub struct Sessions<U, M> {
    by_user: RwLock<HashMap<U, UserSessions<M>>>,
    next_id: AtomicU64,
    queue_max: usize,
    per_user_max: usize,
    open: TaskTracker,
    closing: CancellationToken,
}

impl<U: Copy + Eq + Hash + fmt::Display, M> Sessions<U, M> {
    pub fn new(config: &SessionConfig) -> Self {
        Self {
            by_user: RwLock::default(),
            next_id: AtomicU64::new(1),
            queue_max: config.queue_max.max(1),
            per_user_max: config.per_user_max.max(1),
            open: TaskTracker::new(),
            closing: CancellationToken::new(),
        }
    }

    /// Opens a session until the token expires. When the user has too many sessions, the oldest one
    /// is closed.
    pub fn connect(self: &Arc<Self>, user: U, until: Instant) -> Connected<U, M> {
        let (queue, messages) = mpsc::channel(self.queue_max);
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        let session = Arc::new(Session {
            id,
            queue,
            sent: Mutex::default(),
            close_signal: CloseSignal::at(until),
        });
        {
            let mut by_user = self.by_user.write();
            let user_sessions = by_user.entry(user).or_default();
            if user_sessions.len() >= self.per_user_max {
                user_sessions
                    .remove(0)
                    .close_signal
                    .close(CloseReason::Replaced);
            }
            user_sessions.push(session.clone());
        }
        // Checked after the session is registered: `close` either finds it, or has already
        // cancelled.
        if self.closing.is_cancelled() {
            session.close_signal.close(CloseReason::ShuttingDown);
        }
        let guard = SessionGuard {
            sessions: self.clone(),
            user,
            session,
            _open: self.open.token(),
        };
        Connected { guard, messages }
    }

    pub fn get(&self, user: U) -> UserSessions<M> {
        self.by_user.read().get(&user).cloned().unwrap_or_default()
    }

    pub fn has(&self, user: U) -> bool {
        self.by_user.read().contains_key(&user)
    }

    pub fn all(&self) -> Vec<(U, Arc<Session<M>>)> {
        let by_user = self.by_user.read();
        by_user
            .iter()
            .flat_map(|(user, sessions)| sessions.iter().map(|session| (*user, session.clone())))
            .collect()
    }

    pub fn count(&self) -> usize {
        self.by_user.read().values().map(Vec::len).sum()
    }

    /// Closes all sessions, refuses new ones, and waits until all have ended.
    pub async fn close(&self) {
        self.closing.cancel();
        for (_, session) in self.all() {
            session.close_signal.close(CloseReason::ShuttingDown);
        }
        self.open.close();
        self.open.wait().await;
    }

    fn leave(&self, user: U, id: u64) {
        let mut by_user = self.by_user.write();
        if let Some(sessions) = by_user.get_mut(&user) {
            sessions.retain(|session| session.id != id);
            if sessions.is_empty() {
                by_user.remove(&user);
            }
        }
    }
}

pub struct Connected<U: Copy + Eq + Hash + fmt::Display, M> {
    /// Keeps the session registered.
    pub guard: SessionGuard<U, M>,
    pub messages: mpsc::Receiver<Box<M>>,
}

/// Keeps a session registered. Dropping the guard closes the session and removes it.
pub struct SessionGuard<U: Copy + Eq + Hash + fmt::Display, M> {
    sessions: Arc<Sessions<U, M>>,
    user: U,
    session: Arc<Session<M>>,
    _open: TaskTrackerToken,
}

impl<U: Copy + Eq + Hash + fmt::Display, M> SessionGuard<U, M> {
    pub fn user(&self) -> U {
        self.user
    }

    pub fn session(&self) -> &Arc<Session<M>> {
        &self.session
    }

    pub fn close_signal(&self) -> CloseSignal {
        self.session.close_signal.clone()
    }
}

impl<U: Copy + Eq + Hash + fmt::Display, M> Drop for SessionGuard<U, M> {
    fn drop(&mut self) {
        self.session.close_signal.close(CloseReason::Left);
        self.sessions.leave(self.user, self.session.id);
        tracing::debug!(session = self.session.id, user = %self.user, "session closed");
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use hexcab_types::RiderId;
    use uuid::Uuid;

    use super::*;

    fn sessions(queue_max: usize) -> Arc<Sessions<RiderId, i64>> {
        Arc::new(Sessions::new(&SessionConfig {
            queue_max,
            per_user_max: 2,
            ..SessionConfig::default()
        }))
    }

    fn rider(n: u128) -> RiderId {
        RiderId::from(Uuid::from_u128(n))
    }

    fn tomorrow() -> Instant {
        Instant::now() + Duration::from_secs(86_400)
    }

    fn trip(n: u128) -> TripId {
        TripId::from(Uuid::from_u128(n))
    }

    fn version(number: i64) -> Version {
        Version { number, open: true }
    }

    #[tokio::test]
    async fn a_session_gets_each_version_of_a_trip_once_and_in_order() {
        let mut app = sessions(100).connect(rider(1), tomorrow());
        for number in [1, 2, 2, 4, 3, 1, 5] {
            app.guard
                .session()
                .send_trip(trip(1), version(number), || number);
            app.guard
                .session()
                .send_trip(trip(2), version(number), || -number);
        }
        let mut sent = Vec::new();
        while let Ok(message) = app.messages.try_recv() {
            sent.push(*message);
        }
        assert_eq!(sent, [1, -1, 2, -2, 4, -4, 5, -5]);
    }

    #[tokio::test]
    async fn only_the_slow_client_is_disconnected() {
        let sessions = sessions(2);
        let slow = sessions.connect(rider(1), tomorrow());
        let mut quick = sessions.connect(rider(1), tomorrow());
        for number in 1..=3 {
            for session in sessions.get(rider(1)) {
                session.send_trip(trip(1), version(number), || number);
            }
            assert_eq!(quick.messages.recv().await, Some(Box::new(number)));
        }
        assert_eq!(
            slow.guard.close_signal().closed().await,
            CloseReason::SlowClient
        );
        assert!(!quick.guard.close_signal().is_closed());
    }

    #[tokio::test]
    async fn too_many_sessions_of_a_user_close_the_oldest() {
        let sessions = sessions(2);
        let first = sessions.connect(rider(1), tomorrow());
        let second = sessions.connect(rider(1), tomorrow());
        let third = sessions.connect(rider(1), tomorrow());
        assert_eq!(
            first.guard.close_signal().closed().await,
            CloseReason::Replaced
        );
        assert!(
            !second.guard.close_signal().is_closed() && !third.guard.close_signal().is_closed()
        );
        assert_eq!(sessions.count(), 2);
        drop((first, second, third));
        assert!(!sessions.has(rider(1)));
    }

    #[tokio::test(start_paused = true)]
    async fn a_session_is_closed_when_its_token_expires() {
        let sessions = sessions(2);
        let until = Instant::now() + Duration::from_secs(600);
        let app = sessions.connect(rider(1), until);
        assert!(app.guard.session().send(1));
        assert_eq!(
            app.guard.close_signal().closed().await,
            CloseReason::TokenExpired
        );
        assert_eq!(Instant::now(), until);
        assert!(
            !app.guard.session().send(2),
            "a closed session accepts no messages"
        );
        let expired = sessions.connect(rider(2), until);
        assert!(expired.guard.close_signal().is_closed());
    }

    #[tokio::test]
    async fn shutdown_closes_open_and_new_sessions() {
        let sessions = sessions(2);
        let open = sessions.connect(rider(1), tomorrow());
        let closing = sessions.clone();
        let closed = async move { closing.close().await };
        let leaves = async {
            assert_eq!(
                open.guard.close_signal().closed().await,
                CloseReason::ShuttingDown
            );
            let late = sessions.connect(rider(2), tomorrow());
            assert_eq!(
                late.guard.close_signal().closed().await,
                CloseReason::ShuttingDown
            );
            drop((open, late));
        };
        tokio::join!(closed, leaves);
    }

    #[test]
    fn the_number_of_remembered_trips_is_bounded() {
        let mut sent = SentVersions::default();
        for n in 0..2 * SENT_VERSIONS_MAX as u128 {
            assert!(sent.advance(trip(n), version(1)));
        }
        assert_eq!(sent.0.len(), SENT_VERSIONS_MAX);
        assert!(!sent.advance(trip(2 * SENT_VERSIONS_MAX as u128 - 1), version(1)));
    }

    #[tokio::test(start_paused = true)]
    async fn a_session_lasts_until_its_latest_token_expires() {
        let minutes = |count: u64| Duration::from_secs(60 * count);
        let begun = Instant::now();
        let signal = CloseSignal::at(begun + minutes(10));
        let renew = async {
            tokio::time::sleep(minutes(8)).await;
            signal.extend(begun + minutes(18));
            signal.extend(begun + minutes(9));
        };
        let (reason, ()) = tokio::join!(signal.closed(), renew);
        assert_eq!(
            (reason, begun.elapsed()),
            (CloseReason::TokenExpired, minutes(18))
        );
    }
}
