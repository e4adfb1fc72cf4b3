//! Access to Postgres for all services: a connection pool, migrations and SERIALIZABLE
//! transactions.
//!
//! - [`Pg::serializable`] and [`Pg::idempotent`] run a transaction; [`Pg::single_statement`] runs a
//!   change that is one statement. All other access is read-only.
//! - [`Pg::migrate`] creates a service's tables; [`Pg::connect_service`] can wait until they exist.
//! - [`requests`] stores requests with their answers, so that a repeated request gets the same one.
//! - [`leased`] runs work that waits in a table, and says when to repeat what failed.
//! - [`Pg::synchronize`] sets a clock to the database's time, by which such work is due.
//! - [`months`] partitions a table by month while it is in use.
//! - [`named!`] gives names to the parameters of a statement.
//! - [`push_page`] completes the query of a list.
//! - [`PgError`] groups errors by what the caller should do.
//! - [`embedded`] runs a private Postgres server, for the local city and for tests.

mod breaker;
mod clock;
pub mod embedded;
mod error;
mod heartbeat;
pub mod leased;
pub mod months;
mod page;
pub mod requests;
mod schema;
mod single_statement;
pub mod statement;
mod tries;
mod tx;
mod url;

use std::{convert::Infallible, sync::Arc, time::Duration};

use futures::future::BoxFuture;
use hexcab_chassis::Secret;
use hexcab_telemetry::metrics::{Gauge, KeyValue};
use serde::{Deserialize, Serialize};
use sqlx::{PgConnection, PgPool, postgres::PgPoolOptions};

use tokio::{sync::watch, time::Instant};
use tracing::{Span, field::Empty};

use breaker::Breaker;
use single_statement::StatementPool;

pub use error::{PgError, PgFailure, invalid_row};
pub use page::push_page;
pub use schema::MIGRATION_SESSION;
pub use statement::column;
pub use tx::Tx;
pub use url::{connect_options, verified_url};

static CONNECTIONS: Gauge = Gauge::new(
    "db.client.connection.count",
    "{connection}",
    "connections to Postgres, by database and whether they are in use",
);

/// Interval at which [`Pg::watch`] checks the server.
const WATCH_INTERVAL: Duration = Duration::from_secs(1);

/// Connection settings of a database.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PgConfig {
    /// `postgres://user@host:port/database`. The password is in the variable `PGPASSWORD`, or
    /// percent-encoded after `user:`. `?sslmode=` is `verify-full`, which is the default for a
    /// server on another machine, `verify-ca`, `require`, `prefer` or `disable`; `sslrootcert=` is
    /// the certificate file of the authority that signed the server's certificate.
    pub url: Secret,
    /// Maximum number of connections for transactions and reads.
    pub max_connections: u32,
    /// Maximum number of additional connections for single-statement changes. They are opened on
    /// demand. Use a few per CPU of the server: callers wait here in order, but not in the server.
    pub one_trip_connections: u32,
    /// Milliseconds that a caller waits for a connection.
    pub acquire_timeout_ms: u64,
    /// `statement_timeout`, milliseconds.
    pub statement_timeout_ms: u64,
    /// `lock_timeout`, milliseconds.
    pub lock_timeout_ms: u64,
    /// `idle_in_transaction_session_timeout`, milliseconds.
    pub idle_in_transaction_timeout_ms: u64,
    /// Whether a service migrates its database when it starts. If false, its command `migrate` does
    /// it once for all replicas, and the service waits for that.
    pub migrate_at_start: bool,
}

impl Default for PgConfig {
    fn default() -> Self {
        Self {
            url: Secret::new("postgres://127.0.0.1:5432/hexcab"),
            max_connections: 8,
            one_trip_connections: 8,
            acquire_timeout_ms: 1_000,
            statement_timeout_ms: 2_000,
            lock_timeout_ms: 500,
            idle_in_transaction_timeout_ms: 5_000,
            migrate_at_start: true,
        }
    }
}

/// A connection pool for one database.
#[derive(Debug, Clone)]
pub struct Pg {
    pool: PgPool,
    statement_pool: Arc<StatementPool>,
    breaker: Arc<Breaker>,
    committed: watch::Sender<Instant>,
    database: String,
    name: String,
}

impl Pg {
    /// Creates a pool and its first connection.
    ///
    /// # Errors
    /// If the URL is invalid or the server does not answer.
    pub async fn connect(config: &PgConfig, application: &str) -> Result<Self, PgError> {
        Self::open(config, application, &[]).await
    }

    /// Connects with the rights of this role only, for a service that must not have the rights of
    /// the tables' owner. The role must exist (a migration creates it), and the URL's user must be
    /// a member of it.
    ///
    /// # Errors
    /// If the URL is invalid, the server does not answer, or the role cannot be used.
    pub async fn connect_as(
        config: &PgConfig,
        application: &str,
        role: &str,
    ) -> Result<Self, PgError> {
        Self::open(config, application, &[("role", role)]).await
    }

    fn open<'a>(
        config: &'a PgConfig,
        application: &'a str,
        more: &'a [(&'a str, &'a str)],
    ) -> BoxFuture<'a, Result<Self, PgError>> {
        // A boxed future is compiled once, in this crate, and not again in each service.
        Box::pin(Self::open_pool(config, application, more))
    }

    async fn open_pool(
        config: &PgConfig,
        application: &str,
        more: &[(&str, &str)],
    ) -> Result<Self, PgError> {
        let options = connect_options(config.url.expose())?
            .application_name(application)
            .options([
                (
                    "statement_timeout",
                    format!("{}ms", config.statement_timeout_ms),
                ),
                ("lock_timeout", format!("{}ms", config.lock_timeout_ms)),
                (
                    "idle_in_transaction_session_timeout",
                    format!("{}ms", config.idle_in_transaction_timeout_ms),
                ),
            ])
            .options(heartbeat::SERVER_KEEPALIVE)
            .options(more.iter().copied());
        // A process may have several pools of one database, each with another role.
        let role = more.iter().find(|(key, _)| *key == "role");
        let name = role.map_or(application, |(_, role)| role).to_owned();
        let database = options.get_database().unwrap_or_default().to_owned();
        let breaker = Breaker::new(options.clone()).map_err(sqlx::Error::Io)?;
        let breaker = Arc::new(breaker);
        let statement_pool = Arc::new(StatementPool::new(options.clone(), breaker.clone(), config));
        let allowed = breaker.clone();
        let pool = PgPoolOptions::new()
            .max_connections(config.max_connections)
            .acquire_timeout(Duration::from_millis(config.acquire_timeout_ms))
            .idle_timeout(Duration::from_secs(60))
            // The test would cost a round trip for each use.
            .test_before_acquire(false)
            .before_acquire(move |_, connection| {
                let is_allowed = allowed.allows(connection.age);
                Box::pin(async move { Ok(is_allowed) })
            })
            .connect_with(options)
            .await?;
        Ok(Self {
            pool,
            statement_pool,
            breaker,
            committed: watch::Sender::new(Instant::now()),
            database,
            name,
        })
    }

    /// The pool, for reads without a transaction.
    pub fn pool(&self) -> &PgPool {
        &self.pool
    }

    /// When [`Pg::serializable`], [`Pg::idempotent`] or [`Pg::single_statement`] last
    /// committed a transaction of this pool.
    pub fn commits(&self) -> watch::Receiver<Instant> {
        self.committed.subscribe()
    }

    pub(crate) fn statement_pool(&self) -> &StatementPool {
        &self.statement_pool
    }

    /// Creates the span of a transaction, if the current operation is traced.
    pub(crate) fn span(&self, name: &'static str) -> Span {
        if Span::current().is_none() {
            return Span::none();
        }
        tracing::info_span!(
            "db.transaction",
            otel.name = name,
            otel.kind = "client",
            db.system.name = "postgresql",
            db.namespace = self.database(),
            db.operation.name = name,
            db.response.status_code = Empty,
            hexcab.db.tries = Empty,
        )
    }

    pub fn database(&self) -> &str {
        &self.database
    }

    /// Whether Postgres answers and accepts changes.
    pub async fn is_available(&self) -> bool {
        let answer = breaker::accepts_changes(&self.pool);
        let answer = tokio::time::timeout(heartbeat::SILENCE_MAX, answer).await;
        if let Ok(Ok(false)) = answer {
            tracing::warn!(
                database = self.database,
                "Postgres accepts no changes: the server is a standby, or its disk is full"
            );
        }
        matches!(answer, Ok(Ok(true)))
    }

    /// Opens a connection that does not belong to the pool, for what belongs to a session, such as
    /// an advisory lock.
    ///
    /// # Errors
    /// If there is no connection in time, or the server accepts no changes. A lock of a standby
    /// would protect nothing.
    pub async fn session(&self) -> Result<PgConnection, PgError> {
        let mut connection = self.pool.acquire().await?.detach();
        if breaker::accepts_changes(&mut connection).await? {
            return Ok(connection);
        }
        let standby = std::io::Error::other("the server accepts no changes");
        Err(PgError::Sql(standby.into()))
    }

    /// Reports in a readiness component whether Postgres is available, until shutdown. While it is
    /// not, this task alone tries to connect (see `breaker`).
    ///
    /// # Errors
    /// If the server disappeared without closing its connections, and accepts new ones (see
    /// `heartbeat`). As a failed task, this ends the process.
    pub async fn watch(
        self,
        component: hexcab_chassis::Component,
        shutdown: tokio_util::sync::CancellationToken,
    ) -> anyhow::Result<()> {
        tokio::select! {
            never = self.check(&component) => match never {},
            () = heartbeat::until_lost(&self.pool, &self.breaker, heartbeat::SILENCE_MAX) => {
                anyhow::bail!("Postgres accepts new connections, but does not answer on the open ones; restarting to replace them")
            }
            () = shutdown.cancelled() => Ok(()),
        }
    }

    async fn check(&self, component: &hexcab_chassis::Component) -> Infallible {
        let mut commits = self.commits();
        loop {
            // A commit since the last check has shown that the server accepts changes.
            let has_committed = commits.borrow_and_update().has_changed();
            let is_available = has_committed || self.is_available().await;
            component.set(is_available);
            self.measure();
            if is_available {
                tokio::time::sleep(WATCH_INTERVAL).await;
            } else {
                self.breaker.open(&self.pool);
                self.breaker.probe().await;
                self.breaker.close(&self.pool);
            }
        }
    }

    fn measure(&self) {
        let open = self.pool.size();
        let idle = self.pool.num_idle();
        let used = (open as usize).saturating_sub(idle);
        for (state, many) in [("used", used), ("idle", idle)] {
            let state = KeyValue::new("db.client.connection.state", state);
            let name = KeyValue::new("db.client.connection.pool.name", self.name.clone());
            CONNECTIONS.set(many as f64, &[name, state]);
        }
    }
}
