//! Runs SERIALIZABLE transactions and retries them as a whole after a conflict, including one that
//! is reported at COMMIT (see `tries`). If the connection is lost during COMMIT, the outcome is
//! unknown.
//!
//! The body of a transaction may run several times, so it must have no effects outside of the
//! transaction.

mod control;

use std::{
    future::Future,
    ops::{Deref, DerefMut},
    sync::Arc,
};

use parking_lot::Mutex;
use sqlx::{PgConnection, Postgres, Transaction};
use tokio::time::Instant;
use tracing::Instrument as _;

use crate::{
    Pg, PgError, PgFailure,
    error::is_connection_error,
    tries::{AttemptResult, Tries, outcome_unknown},
};

type TxSlot = Arc<Mutex<Option<Transaction<'static, Postgres>>>>;

/// An open transaction. The body gets it by value, and it ends when the body returns.
///
/// An async closure that borrows the connection would be simpler, but rustc cannot prove that the
/// future of a generic `AsyncFnMut` is `Send`, so no gRPC handler could await it.
pub struct Tx {
    inner: Option<Transaction<'static, Postgres>>,
    slot: TxSlot,
}

impl Deref for Tx {
    type Target = PgConnection;
    fn deref(&self) -> &PgConnection {
        self.inner
            .as_ref()
            .expect("a Tx holds its connection until it is dropped")
    }
}

impl DerefMut for Tx {
    fn deref_mut(&mut self) -> &mut PgConnection {
        self.inner
            .as_mut()
            .expect("a Tx holds its connection until it is dropped")
    }
}

impl Drop for Tx {
    fn drop(&mut self) {
        *self.slot.lock() = self.inner.take();
    }
}

impl Pg {
    /// Runs the body in a SERIALIZABLE transaction, and commits if it returns `Ok`. The body may
    /// run several times.
    ///
    /// The body must return every error of Postgres, or use a savepoint. After an ignored one,
    /// Postgres answers COMMIT by rolling back, which sqlx does not report.
    ///
    /// # Errors
    /// Errors of the body; [`PgError::Contended`] when the attempts run out;
    /// [`PgError::OutcomeUnknown`] if the connection was lost during COMMIT.
    pub async fn serializable<T, E, F, Fut>(&self, name: &'static str, body: F) -> Result<T, E>
    where
        F: FnMut(Tx) -> Fut,
        Fut: Future<Output = Result<T, E>>,
        E: PgFailure,
    {
        self.run(name, body, false).await
    }

    /// Runs a transaction whose body first looks up its own `request_id`. It is therefore also
    /// retried after an unknown outcome: the body then finds out whether the first attempt was
    /// committed.
    ///
    /// # Errors
    /// See [`Pg::serializable`].
    pub async fn idempotent<T, E, F, Fut>(&self, name: &'static str, body: F) -> Result<T, E>
    where
        F: FnMut(Tx) -> Fut,
        Fut: Future<Output = Result<T, E>>,
        E: PgFailure,
    {
        self.run(name, body, true).await
    }

    async fn run<T, E, F, Fut>(
        &self,
        name: &'static str,
        mut body: F,
        is_idempotent: bool,
    ) -> Result<T, E>
    where
        F: FnMut(Tx) -> Fut,
        Fut: Future<Output = Result<T, E>>,
        E: PgFailure,
    {
        let span = self.span(name);
        let attempts = async {
            let mut tries = Tries::new(name);
            loop {
                match self.attempt(name, &mut body, is_idempotent).await {
                    AttemptResult::Done(value) => {
                        self.committed.send_replace(Instant::now());
                        tracing::Span::current().record("hexcab.db.tries", tries.count());
                        return Ok(value);
                    }
                    AttemptResult::Failed(error) => return Err(error),
                    AttemptResult::Retry(error) => tries.wait_to_retry(error).await?,
                }
            }
        };
        let result = attempts.instrument(span.clone()).await;
        if let Some(error) = result.as_ref().err().and_then(E::pg) {
            error.record(&span);
        }
        result
    }

    async fn attempt<T, E, F, Fut>(
        &self,
        name: &'static str,
        body: &mut F,
        is_idempotent: bool,
    ) -> AttemptResult<T, E>
    where
        F: FnMut(Tx) -> Fut,
        Fut: Future<Output = Result<T, E>>,
        E: PgFailure,
    {
        // If this future is dropped, the transaction is rolled back before its connection is used
        // again.
        let transaction = match control::begin(self.pool()).await {
            Ok(transaction) => transaction,
            Err(error) => return AttemptResult::Failed(E::from(PgError::Sql(error))),
        };
        let slot = TxSlot::default();
        let result = body(Tx {
            inner: Some(transaction),
            slot: slot.clone(),
        })
        .await;
        let Some(transaction) = slot.lock().take() else {
            return AttemptResult::Failed(E::from(PgError::Sql(sqlx::Error::WorkerCrashed)));
        };
        match result {
            Ok(value) => match control::commit(transaction).await {
                Ok(()) => AttemptResult::Done(value),
                Err(error) => commit_failed(name, error, is_idempotent),
            },
            Err(error) => {
                // If the rollback fails, the connection is lost, and the server rolls back.
                let _ = control::rollback(transaction).await;
                if error.pg().is_some_and(PgError::is_serialization) {
                    AttemptResult::Retry(error)
                } else {
                    AttemptResult::Failed(error)
                }
            }
        }
    }
}

fn commit_failed<T, E: PgFailure>(
    name: &'static str,
    error: sqlx::Error,
    is_idempotent: bool,
) -> AttemptResult<T, E> {
    if error.as_database_error().is_some() && !is_connection_error(&error) {
        // The server answered and has rolled back, because of a deferred constraint or a
        // serialization failure.
        let error = PgError::Sql(error);
        return if error.is_serialization() {
            AttemptResult::Retry(E::from(error))
        } else {
            AttemptResult::Failed(E::from(error))
        };
    }
    let unknown = E::from(outcome_unknown(name, error));
    if is_idempotent {
        AttemptResult::Retry(unknown)
    } else {
        AttemptResult::Failed(unknown)
    }
}
