//! Connects to the store and tracks whether it works.
//!
//! The `scylla` crate reconnects to known nodes by itself, but the first connection must succeed.
//! So this module retries it until the store is available; until then the service works from
//! memory.
//!
//! An outage is logged once when it begins and once when it ends. It begins when all requests fail
//! for a while; single timeouts happen on a busy machine and only increase a metric. The log of the
//! `scylla` crate is off by default ([`crate::Config::telemetry`]), because it repeats the same
//! error every second.

use std::{
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use hexcab_chassis::Component;
use hexcab_telemetry::with_causes;
use parking_lot::Mutex;
use tokio::{sync::watch, time::Instant};
use tokio_util::sync::CancellationToken;

use super::{StoreConfig, StoreError, cql::Cql};
use crate::metrics::{STORE_AWAY, STORE_FAILURES};

/// Time between two attempts to connect.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The store counts as unavailable when all requests have failed for this long.
const UNAVAILABLE_AFTER: Duration = Duration::from_secs(1);
/// The store counts as available again when no request has failed for this long.
const RECOVERED_AFTER: Duration = Duration::from_secs(2);

pub struct Connection {
    cql: OnceLock<Arc<Cql>>,
    connected: watch::Sender<bool>,
    /// Whether the last request succeeded.
    answers: AtomicBool,
    state: Mutex<Health>,
    health: Component,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Health {
    NeverConnected,
    /// The first attempt to connect has failed at this time.
    Retrying(Instant),
    Healthy,
    /// Requests have failed since this time, which may be a short delay.
    Failing {
        since: Instant,
        failures: u64,
    },
    Unavailable {
        since: Instant,
        failed: Instant,
        failures: u64,
    },
}

/// A change that is logged and reported to the health service.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Change {
    Connected,
    Lost,
    Recovered { outage: Duration, failures: u64 },
}

impl Health {
    fn answered(&mut self, now: Instant) -> Option<Change> {
        let change = match *self {
            Self::Healthy => return None,
            Self::Failing { .. } => None,
            Self::NeverConnected | Self::Retrying(_) => Some(Change::Connected),
            Self::Unavailable { failed, .. } if now - failed < RECOVERED_AFTER => return None,
            Self::Unavailable {
                since, failures, ..
            } => Some(Change::Recovered {
                outage: now - since,
                failures,
            }),
        };
        *self = Self::Healthy;
        change
    }

    fn failed(&mut self, now: Instant) -> Option<Change> {
        match *self {
            Self::NeverConnected => {
                *self = Self::Retrying(now);
                None
            }
            Self::Retrying(since) => {
                *self = Self::Unavailable {
                    since,
                    failed: now,
                    failures: 2,
                };
                Some(Change::Lost)
            }
            Self::Healthy => {
                *self = Self::Failing {
                    since: now,
                    failures: 1,
                };
                None
            }
            Self::Failing { since, failures } if now - since < UNAVAILABLE_AFTER => {
                let failures = failures + 1;
                *self = Self::Failing { since, failures };
                None
            }
            Self::Failing { since, failures } => {
                let failed = now;
                let failures = failures + 1;
                *self = Self::Unavailable {
                    since,
                    failed,
                    failures,
                };
                Some(Change::Lost)
            }
            Self::Unavailable {
                since, failures, ..
            } => {
                let failed = now;
                let failures = failures + 1;
                *self = Self::Unavailable {
                    since,
                    failed,
                    failures,
                };
                None
            }
        }
    }
}

impl Connection {
    /// A connection without a session. [`connect_until_shutdown`] adds one.
    pub fn new(health: Component) -> Self {
        Self {
            cql: OnceLock::new(),
            connected: watch::Sender::new(false),
            answers: AtomicBool::new(false),
            state: Mutex::new(Health::NeverConnected),
            health,
        }
    }

    /// The session, even when the store is unavailable at the moment.
    pub fn session(&self) -> Result<Arc<Cql>, StoreError> {
        self.cql.get().cloned().ok_or(StoreError::NotConnected)
    }

    /// The session if the last request succeeded. Use this when a client is waiting.
    pub fn session_if_healthy(&self) -> Option<Arc<Cql>> {
        let answers = self.answers.load(Ordering::Relaxed);
        self.cql.get().filter(|_| answers).cloned()
    }

    /// The session, except in an outage. Use this when a result is worth a wait, because on a busy
    /// machine single requests time out.
    pub(super) fn session_unless_down(&self) -> Result<Arc<Cql>, StoreError> {
        let is_outage = matches!(*self.state.lock(), Health::Unavailable { .. });
        if is_outage && !self.answers.load(Ordering::Relaxed) {
            return Err(StoreError::NotConnected);
        }
        self.session()
    }

    /// Waits until the first connection has succeeded.
    pub async fn connected(&self) -> Arc<Cql> {
        let mut connected = self.connected.subscribe();
        loop {
            if let Some(cql) = self.cql.get() {
                return cql.clone();
            }
            if connected.changed().await.is_err() {
                std::future::pending().await
            }
        }
    }

    pub fn is_healthy(&self) -> bool {
        *self.state.lock() == Health::Healthy
    }

    pub fn update_metrics(&self) {
        let outage = match *self.state.lock() {
            Health::NeverConnected
            | Health::Retrying(_)
            | Health::Healthy
            | Health::Failing { .. } => Duration::ZERO,
            Health::Unavailable { since, .. } => since.elapsed(),
        };
        STORE_AWAY.set(outage.as_secs_f64(), &[]);
    }

    /// Records whether a request succeeded. Logs a change and reports it to the health service.
    pub fn record_result<T>(&self, answer: &Result<T, StoreError>) {
        self.answers.store(answer.is_ok(), Ordering::Relaxed);
        let now = Instant::now();
        match answer {
            Ok(_) => {
                let change = self.state.lock().answered(now);
                self.report(change, None);
            }
            Err(error) => {
                STORE_FAILURES.add(1, &[]);
                let change = self.state.lock().failed(now);
                self.report(change, Some(error));
            }
        }
    }

    fn report(&self, change: Option<Change>, error: Option<&StoreError>) {
        match change {
            None => {}
            Some(Change::Connected) => {
                self.health.set(true);
                tracing::info!("connected to the store; positions are saved");
            }
            Some(Change::Recovered { outage, failures }) => {
                self.health.set(true);
                let away_ms = u64::try_from(outage.as_millis()).unwrap_or(u64::MAX);
                tracing::info!(
                    away_ms,
                    failures,
                    "the store is available again; unsaved positions are written now"
                );
            }
            Some(Change::Lost) => {
                self.health.set(false);
                tracing::warn!(
                    error = error.map(|error| with_causes(error)),
                    "the store is unavailable; pings and queries are served from memory"
                );
            }
        }
    }
}

/// Tries to connect until it succeeds or `shutdown` is cancelled.
pub async fn connect_until_shutdown(
    connection: Arc<Connection>,
    config: StoreConfig,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let connecting = async {
        loop {
            match Cql::connect(&config, config.make_tables).await {
                Ok(cql) => {
                    connection.record_result(&Ok(()));
                    let _ = connection.cql.set(Arc::new(cql));
                    connection.connected.send_replace(true);
                    return;
                }
                Err(error) => connection.record_result::<()>(&Err(error)),
            }
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    };
    shutdown.run_until_cancelled(connecting).await;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outage_is_reported_once_when_it_begins_and_once_when_it_ends() {
        let started = Instant::now();
        let at = |ms: u64| started + Duration::from_millis(ms);
        let mut state = Health::NeverConnected;
        assert_eq!(state.answered(at(0)), Some(Change::Connected));
        assert_eq!(state.answered(at(1)), None);
        assert_eq!(state.failed(at(1_000)), None);
        assert_eq!(state.failed(at(1_500)), None);
        assert_eq!(state.failed(at(2_000)), Some(Change::Lost));
        // Single successes during the outage do not end it.
        for ms in (2_100..9_000).step_by(700) {
            assert_eq!(state.answered(at(ms)), None);
            assert_eq!(state.failed(at(ms + 1)), None);
        }
        let last = 2_100 + 700 * 9 + 1;
        assert_eq!(state.answered(at(last + 1_999)), None);
        let back = Change::Recovered {
            outage: Duration::from_millis(last + 1_000),
            failures: 13,
        };
        assert_eq!(state.answered(at(last + 2_000)), Some(back));
        assert_eq!(state.answered(at(last + 2_001)), None);
    }

    #[test]
    fn a_connection_at_the_second_attempt_is_reported() {
        let started = Instant::now();
        let mut state = Health::NeverConnected;
        assert_eq!(state.failed(started), None);
        let change = state.answered(started + RETRY_INTERVAL);
        assert_eq!(change, Some(Change::Connected));
    }

    #[test]
    fn occasional_failures_are_not_an_outage() {
        let started = Instant::now();
        let at = |ms: u64| started + Duration::from_millis(ms);
        let mut state = Health::Healthy;
        for second in 0..100 {
            assert_eq!(state.failed(at(second * 1_000)), None);
            assert_eq!(state.failed(at(second * 1_000 + 900)), None);
            assert_eq!(state.answered(at(second * 1_000 + 950)), None);
        }
        assert_eq!(state, Health::Healthy);
    }
}
