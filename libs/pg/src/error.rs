//! Errors of Postgres, grouped by what the caller should do.

use std::time::{Duration, Instant};

use hexcab_chassis::status;
use hexcab_telemetry::with_causes;
use parking_lot::Mutex;
use tonic::{Code, Status};

const SERIALIZATION_FAILURE: &str = "40001";
const DEADLOCK_DETECTED: &str = "40P01";
pub(crate) const LOCK_NOT_AVAILABLE: &str = "55P03";

/// SQLSTATE of a change on a server that accepts none.
const READ_ONLY_TRANSACTION: &str = "25006";
/// SQLSTATE of a serializable transaction on a standby. Another one is a prepared statement whose
/// table has changed.
const FEATURE_NOT_SUPPORTED: &str = "0A000";

#[derive(Debug, thiserror::Error)]
pub enum PgError {
    /// The transaction lost against concurrent ones until the attempts or the time ran out. The
    /// caller may retry.
    #[error("gave up after {tries} attempts because of concurrent transactions")]
    Contended { tries: u32 },
    /// The connection was lost during COMMIT, so the transaction may have been committed. Look it
    /// up by its `request_id`.
    #[error("the connection to Postgres was lost during the commit, so the outcome is unknown")]
    OutcomeUnknown(#[source] sqlx::Error),
    /// Any other error of the driver.
    #[error("access to Postgres failed")]
    Sql(#[from] sqlx::Error),
    /// The migrations cannot be applied.
    #[error("cannot migrate the database")]
    Migrate(#[from] sqlx::migrate::MigrateError),
    /// The `request_id` was used before, for another request.
    #[error("this request_id was used for a different request; use a new one")]
    RequestIdReused,
    /// The first request with this `request_id` has not ended yet.
    #[error("a request with this request_id is still in progress; retry later")]
    RequestInFlight,
}

impl PgError {
    /// Marks the span of a transaction as failed.
    pub(crate) fn record(&self, span: &tracing::Span) {
        let sqlstate = self.sqlstate();
        span.record("db.response.status_code", sqlstate.as_deref());
        let other = if matches!(self, Self::Contended { .. }) {
            "CONTENDED"
        } else if self.is_unavailable() {
            "UNAVAILABLE"
        } else {
            "_OTHER"
        };
        hexcab_telemetry::record_failure(span, sqlstate.as_deref().unwrap_or(other));
    }

    /// The name of the violated constraint, if any.
    pub fn constraint(&self) -> Option<&str> {
        self.database()?.constraint()
    }

    /// The SQLSTATE, if the server sent one.
    pub fn sqlstate(&self) -> Option<String> {
        self.database()?.code().map(|code| code.into_owned())
    }

    /// The server's message, if it sent one.
    pub fn message(&self) -> Option<&str> {
        self.database().map(|error| error.message())
    }

    /// Whether the transaction may succeed when it is retried.
    pub fn is_serialization(&self) -> bool {
        matches!(
            self.sqlstate().as_deref(),
            Some(SERIALIZATION_FAILURE | DEADLOCK_DETECTED)
        )
    }

    /// Whether a lock was not available within `lock_timeout`.
    pub fn is_lock_timeout(&self) -> bool {
        self.sqlstate().as_deref() == Some(LOCK_NOT_AVAILABLE)
    }

    /// Whether Postgres is unavailable: connection lost, shutting down, out of connections, timed
    /// out, or a standby.
    pub fn is_unavailable(&self) -> bool {
        match self {
            Self::Contended { .. }
            | Self::Migrate(_)
            | Self::RequestIdReused
            | Self::RequestInFlight => false,
            Self::OutcomeUnknown(_) => true,
            Self::Sql(error) => is_connection_error(error) || needs_other_connection(error),
        }
    }

    /// The gRPC status for the client. `domain` names the service, such as `trip.hexcab`.
    pub fn status(&self, domain: &str) -> Status {
        match self {
            Self::Contended { .. } => {
                let busy = status::error(
                    Code::Aborted,
                    "CONTENDED",
                    domain,
                    "too many concurrent changes of the same object; retry",
                );
                status::with_retry(&busy, Duration::from_millis(200))
            }
            Self::OutcomeUnknown(_) => status::unavailable(
                domain,
                "the outcome is unknown; retry with the same request_id",
            ),
            Self::Sql(_) | Self::Migrate(_) if self.is_unavailable() => {
                log_unavailable(self);
                status::unavailable(domain, "the database is unavailable; retry")
            }
            Self::Sql(_) | Self::Migrate(_) => {
                tracing::error!(error = %with_causes(self), "Postgres rejected a statement");
                status::internal(domain)
            }
            Self::RequestIdReused => status::error(
                Code::InvalidArgument,
                "REQUEST_ID_REUSED",
                domain,
                self.to_string(),
            ),
            Self::RequestInFlight => {
                status::error(Code::Aborted, "REQUEST_IN_FLIGHT", domain, self.to_string())
            }
        }
    }

    fn database(&self) -> Option<&dyn sqlx::error::DatabaseError> {
        match self {
            Self::Sql(error) | Self::OutcomeUnknown(error) => error.as_database_error(),
            Self::Contended { .. }
            | Self::Migrate(_)
            | Self::RequestIdReused
            | Self::RequestInFlight => None,
        }
    }
}

/// Logs at most one line per second, because every request fails while Postgres is unavailable.
fn log_unavailable(error: &PgError) {
    static SAID: Mutex<Option<Instant>> = Mutex::new(None);
    let mut said = SAID.lock();
    if said.is_none_or(|said| said.elapsed() >= Duration::from_secs(1)) {
        *said = Some(Instant::now());
        tracing::warn!(error = %with_causes(error), "Postgres is unavailable; requests fail");
    }
}

/// The error for a row that this version cannot have written.
pub fn invalid_row(problem: impl std::fmt::Display) -> PgError {
    PgError::Sql(sqlx::Error::Decode(problem.to_string().into()))
}

/// An error type that can contain a Postgres error, so that a transaction's failure can be
/// recognised and retried.
pub trait PgFailure: From<PgError> {
    /// The Postgres error, if it is one.
    fn pg(&self) -> Option<&PgError>;
}

impl PgFailure for PgError {
    fn pg(&self) -> Option<&PgError> {
        Some(self)
    }
}

/// Whether the statement had no effect and can succeed on another connection.
pub(crate) fn needs_other_connection(error: &sqlx::Error) -> bool {
    let code = error.as_database_error().and_then(|error| error.code());
    code.is_some_and(|code| [READ_ONLY_TRANSACTION, FEATURE_NOT_SUPPORTED].contains(&&*code))
}

pub(crate) fn is_connection_error(error: &sqlx::Error) -> bool {
    if let Some(database) = error.as_database_error() {
        // Classes 08 (connection), 57P (shutdown) and 53 (resources); 57014 (statement timeout),
        // 55P03 (lock timeout) and 25P03 (the session was ended because its transaction was idle).
        return database.code().is_some_and(|code| {
            code.starts_with("08")
                || code.starts_with("57P")
                || code.starts_with("53")
                || code == "57014"
                || code == "55P03"
                || code == "25P03"
        });
    }
    matches!(
        error,
        sqlx::Error::Io(_)
            | sqlx::Error::PoolTimedOut
            | sqlx::Error::PoolClosed
            | sqlx::Error::WorkerCrashed
            | sqlx::Error::Protocol(_)
            | sqlx::Error::Tls(_)
    )
}
