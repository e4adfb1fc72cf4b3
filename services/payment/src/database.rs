//! What the stores of all capabilities share: the connections, the clock and the limits. Every
//! change is one SERIALIZABLE transaction, which is repeated as a whole after a serialization
//! failure. The store of a capability has its statements.

pub(crate) mod backups;
pub(crate) mod errors;
pub(crate) mod months;
pub(crate) mod numbers;
pub(crate) mod requests;

use std::{sync::Arc, time::Duration};

use hexcab_chassis::Clock;
use hexcab_ledger::Transfer;
use hexcab_pg::{Pg, PgFailure, Tx};
use hexcab_types::Timestamp;
use sqlx::PgConnection;
use tokio::sync::Mutex;

pub use self::errors::{RequestError, StoreError};

/// For a transaction that reads a month of the books, or changes the receipts of a person's years.
pub(crate) const LONG_STATEMENTS: &str = "SET LOCAL statement_timeout = '60s'";
use crate::intents::domain::tip::TipRules;

#[derive(Debug, Clone, Copy)]
pub struct Rules {
    /// How long a worker may take for one step in real time. After that, another worker takes over
    /// the step.
    pub lease: Duration,
    /// How much more than the fare is put on hold, in minor units.
    pub waiting_reserve_minor: u32,
    /// Whether the account at the processor can increase a hold.
    pub incremental_authorization: bool,
    pub tip: TipRules,
    /// How long a rider can confirm a hold for their bank, in real time.
    pub confirm_within: Duration,
    /// How long after its change a driver's bank account is not paid yet, in city time.
    pub changed_account_wait: Duration,
    /// Whether the files for the bank have the payer's address.
    pub has_payer_address: bool,
}

/// The payment service's database.
#[derive(Debug, Clone)]
pub struct Database {
    pub(crate) pg: Pg,
    pub(crate) clock: Clock,
    pub(crate) rules: Rules,
    turn: Arc<Mutex<()>>,
}

impl Database {
    /// Creates a store that uses this database, clock and limits.
    pub fn new(pg: Pg, clock: Clock, rules: Rules) -> Self {
        Self {
            pg,
            clock,
            rules,
            turn: Arc::default(),
        }
    }

    /// Runs a SERIALIZABLE transaction that changes payments, after those of other tasks. New
    /// payments are next to each other in every index, so Postgres would find conflicts between
    /// concurrent ones, and more than half of them would have to be repeated.
    pub(crate) async fn in_turn<T, E, F, Fut>(&self, name: &'static str, body: F) -> Result<T, E>
    where
        F: FnMut(Tx) -> Fut,
        Fut: Future<Output = Result<T, E>>,
        E: PgFailure,
    {
        let _turn = self.turn.lock().await;
        self.pg.serializable(name, body).await
    }

    /// The city's time.
    pub fn now(&self) -> Timestamp {
        self.clock.now()
    }
}

/// Submits a group of ledger transfers, unless it is empty.
pub(crate) async fn submit(conn: &mut PgConnection, group: &[Transfer]) -> Result<(), StoreError> {
    if !group.is_empty() {
        hexcab_ledger::submit(conn, group).await?;
    }
    Ok(())
}
