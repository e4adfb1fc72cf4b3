//! What the stores of all capabilities share. Changes are SERIALIZABLE transactions, so they may run
//! several times. Requests for codes and sign-ins with them take locks instead ([`read_committed`]).
//!
//! There is no trait in front of the stores, because identity has no other implementation. Their
//! tests use a real Postgres.

pub(crate) mod requests;

use std::{sync::Arc, time::Duration};

use hexcab_bus::ServiceDatabase;
use hexcab_pg::{Pg, PgError, Tx};
use tokio::sync::Semaphore;

pub static DATABASE: ServiceDatabase = ServiceDatabase {
    service: "identity",
    migrations: sqlx::migrate!("./migrations"),
};

#[derive(Debug, Clone)]
pub struct Database {
    pub(crate) pg: Pg,
    /// After which time without use a rider's number counts as that of another person.
    pub(crate) numbers_unused_for: Option<Duration>,
    pub(crate) open_code_requests: Arc<Semaphore>,
}

impl Database {
    /// Creates the store of a database with the tables of [`DATABASE`].
    pub fn new(pg: Pg) -> Self {
        Self {
            pg,
            numbers_unused_for: None,
            open_code_requests: Arc::new(Semaphore::new(OPEN_REQUESTS_MAX)),
        }
    }

    /// Lets a new device begin an empty account if the rider with its number has not used theirs
    /// for this many days. 0 never does.
    #[must_use]
    pub fn with_unused_number_days(self, days: u32) -> Self {
        Self {
            numbers_unused_for: (days > 0).then(|| Duration::from_secs(24 * 3_600) * days),
            ..self
        }
    }
}

/// Lets each statement of a transaction see what others have committed before it. The transaction
/// must lock what it depends on, and this must be its first statement.
///
/// A SERIALIZABLE transaction takes its snapshot before it waits for a lock, and fails if the
/// holder has changed the row. Every request for a code changes the same count, so most would fail.
pub(crate) async fn read_committed(tx: &mut Tx) -> Result<(), PgError> {
    sqlx::query("SET TRANSACTION ISOLATION LEVEL READ COMMITTED")
        .execute(&mut **tx)
        .await?;
    Ok(())
}

/// How many requests of one replica have a connection: one holds the lock, and the next one waits
/// for it. More would only take connections away from other calls.
pub(crate) const OPEN_REQUESTS_MAX: usize = 2;
