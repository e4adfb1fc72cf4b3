//! Runs one statement as a SERIALIZABLE transaction in a single round trip.
//!
//! This is for a change that needs no reads in its transaction, because the statement itself checks
//! what it depends on (for example a version to compare and set). Retries follow the same rules as
//! in [`Pg::serializable`].
//!
//! - These connections are SERIALIZABLE by default, so a statement cannot run with a weaker
//!   isolation level by mistake. Other connections are not, so plain reads cause no conflicts.
//! - A response is read completely before it counts, because COMMIT can fail after the rows were
//!   sent.
//! - A connection whose response was not read completely is closed.

use std::{fmt, sync::Arc, time::Duration};

use futures::future::BoxFuture;
use parking_lot::Mutex;
use sqlx::{
    Connection as _, PgConnection, Postgres,
    postgres::{PgArguments, PgConnectOptions, PgRow},
    query::Query,
};
use tokio::{sync::Semaphore, time::Instant};
use tracing::{Instrument as _, Span};

use crate::{
    Pg, PgConfig, PgError,
    breaker::Breaker,
    error::{is_connection_error, needs_other_connection},
    tries::{AttemptResult, Tries, outcome_unknown},
};

/// Idle time after which a connection is closed.
const IDLE_MAX: Duration = Duration::from_secs(60);

impl Pg {
    /// Runs one statement as a SERIALIZABLE transaction in one round trip and returns its first
    /// row. `statement` is called for each attempt, because the transaction is retried after a
    /// conflict (40001, 40P01).
    ///
    /// # Errors
    /// Errors of Postgres, including those of the commit; [`PgError::Contended`] when the attempts
    /// run out; [`PgError::OutcomeUnknown`] if the connection was lost before the response, so that
    /// the change may be committed.
    pub async fn single_statement<'q, F>(
        &self,
        name: &'static str,
        mut statement: F,
    ) -> Result<Option<PgRow>, PgError>
    where
        F: FnMut() -> Query<'q, Postgres, PgArguments>,
    {
        let span = self.span(name);
        let attempts = async {
            let mut tries = Tries::new(name);
            loop {
                match self.statement_pool().send(name, statement()).await {
                    AttemptResult::Done(row) => {
                        self.committed.send_replace(Instant::now());
                        Span::current().record("hexcab.db.tries", tries.count());
                        return Ok(row);
                    }
                    AttemptResult::Failed(error) => return Err(error),
                    AttemptResult::Retry(error) => tries.wait_to_retry(error).await?,
                }
            }
        };
        let result = attempts.instrument(span.clone()).await;
        result.inspect_err(|error| error.record(&span))
    }
}

/// Connections for single statements, opened on demand.
///
/// This is not a pool of sqlx, because sqlx sends a Sync and waits for it when a connection is
/// returned. That would be a second round trip (ADR 0008).
pub(crate) struct StatementPool {
    options: PgConnectOptions,
    breaker: Arc<Breaker>,
    idle: Mutex<Vec<Idle>>,
    permits: Semaphore,
    acquire_timeout: Duration,
}

struct Idle {
    connection: Opened,
    since: Instant,
}

struct Opened {
    connection: PgConnection,
    at: Instant,
}

impl fmt::Debug for StatementPool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("StatementPool")
            .field("idle", &self.idle.lock().len())
            .field("permits", &self.permits.available_permits())
            .finish_non_exhaustive()
    }
}

impl StatementPool {
    pub fn new(options: PgConnectOptions, breaker: Arc<Breaker>, config: &PgConfig) -> Self {
        Self {
            // The statements find rows by key or address, so a generic plan is right for all
            // parameters.
            options: options.options([
                ("default_transaction_isolation", "serializable"),
                ("plan_cache_mode", "force_generic_plan"),
                // The planner would scan a small table, such as a queue. A scan reads all rows, and
                // so conflicts with every other writer.
                ("enable_seqscan", "off"),
                // A scan that cannot be avoided then looks expensive enough to be compiled.
                ("jit", "off"),
            ]),
            breaker,
            idle: Mutex::default(),
            permits: Semaphore::new(config.one_trip_connections as usize),
            acquire_timeout: Duration::from_millis(config.acquire_timeout_ms),
        }
    }

    /// In a box, sqlx's connection is compiled and checked here, and not for each caller.
    fn send<'a>(
        &'a self,
        name: &'static str,
        statement: Query<'a, Postgres, PgArguments>,
    ) -> BoxFuture<'a, AttemptResult<Option<PgRow>, PgError>> {
        Box::pin(self.attempt(name, statement))
    }

    async fn attempt<'q>(
        &self,
        name: &'static str,
        statement: Query<'q, Postgres, PgArguments>,
    ) -> AttemptResult<Option<PgRow>, PgError> {
        let Ok(Ok(_permit)) =
            tokio::time::timeout(self.acquire_timeout, self.permits.acquire()).await
        else {
            return AttemptResult::Failed(PgError::Sql(sqlx::Error::PoolTimedOut));
        };
        let mut connection = match self.connect().await {
            Ok(connection) => connection,
            Err(error) => return AttemptResult::Failed(PgError::Sql(error)),
        };
        // Read all rows although one is needed: a failure of COMMIT arrives after the last row.
        match statement.fetch_all(&mut connection.connection).await {
            Ok(rows) => {
                self.release(connection);
                AttemptResult::Done(rows.into_iter().next())
            }
            Err(error) if was_rolled_back(&error) => {
                if !needs_other_connection(&error) {
                    self.release(connection);
                }
                let error = PgError::Sql(error);
                if error.is_serialization() {
                    AttemptResult::Retry(error)
                } else {
                    AttemptResult::Failed(error)
                }
            }
            Err(error) => {
                // If one connection is broken, the idle ones probably are, too.
                self.idle.lock().clear();
                AttemptResult::Failed(outcome_unknown(name, error))
            }
        }
    }

    async fn connect(&self) -> Result<Opened, sqlx::Error> {
        if let Some(connection) = self.take_idle() {
            return Ok(connection);
        }
        let connecting = async {
            self.breaker.until_closed().await;
            let connection = PgConnection::connect_with(&self.options).await?;
            let at = Instant::now();
            Ok(Opened { connection, at })
        };
        let connected = tokio::time::timeout(self.acquire_timeout, connecting).await;
        connected.map_err(|_| sqlx::Error::PoolTimedOut)?
    }

    fn take_idle(&self) -> Option<Opened> {
        let mut idle = self.idle.lock();
        idle.retain(|idle| self.breaker.allows(idle.connection.at.elapsed()));
        // The most recently used one, so that spare connections stay unused and are closed.
        idle.pop().map(|idle| idle.connection)
    }

    fn release(&self, connection: Opened) {
        let now = Instant::now();
        let mut idle = self.idle.lock();
        // The connection that was unused for the longest time is the first one.
        if idle
            .first()
            .is_some_and(|first| first.since + IDLE_MAX < now)
        {
            idle.remove(0);
        }
        idle.push(Idle {
            connection,
            since: now,
        });
    }
}

/// Whether the statement certainly had no effect, because Postgres reported its failure. An error
/// that ends the session, such as a shutdown, can arrive after the commit and is not certain.
fn was_rolled_back(error: &sqlx::Error) -> bool {
    match error.as_database_error() {
        Some(said) => !said
            .code()
            .is_some_and(|code| code.starts_with("57P") || code.starts_with("08")),
        // Without a connection error the statement was not sent.
        None => !is_connection_error(error),
    }
}
