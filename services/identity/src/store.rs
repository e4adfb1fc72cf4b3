//! The Postgres database of identity. Changes are SERIALIZABLE transactions, so they may run
//! several times. Requests for codes and sign-ins with them take locks instead (`read_committed`).
//!
//! - [`code_requests`]: the codes that were sent, and their limits; [`codes`]: the sign-in that
//!   uses them
//! - [`sessions`]: sessions, refreshed by one compare-and-set; [`signing_keys`]: the keys of access
//!   tokens
//! - `accounts`: the accounts of riders and drivers; `installations`: the apps with which they sign
//!   in; [`privacy`]: exports and erasures
//! - [`phones`]: changes of phone numbers; [`riders`]: riders whom operators find and create by
//!   their number
//! - [`drivers`]: drivers with their vehicles and documents; [`fleets`]: the partner fleets to
//!   which some belong
//! - [`customers`]: who pays by invoice; `members`, `desks` and `vouchers`: who orders for them
//! - [`photos`]: their photos, with the images
//! - [`directory`]: the search for riders and drivers, and their names
//! - [`driver_counts`]: how many drivers need a decision
//! - [`work`]: when drivers were online; `vehicle_uses`: who is online with which vehicle
//! - [`operators`]: how operators sign in; [`operator_links`]: the links with which they set this
//!   up; [`tries`]: the limits
//! - [`passkeys`]: passkeys of operators; [`challenges`]: what browsers sign with them;
//!   [`recovery_codes`]: for a lost phone
//! - [`single_sign_on`]: operators who sign in at a provider
//! - [`api_keys`]: API keys; [`position_keys`]: keys that write a driver's position; [`actions`]:
//!   the audit log
//!
//! There is no trait in front of this store, because identity has no other implementation. Its
//! tests use a real Postgres.

mod accounts;
pub mod actions;
pub mod api_keys;
pub mod challenges;
pub mod code_requests;
pub mod codes;
pub mod customers;
mod desks;
pub mod directory;
pub mod driver_counts;
pub mod drivers;
pub mod fleets;
mod installations;
mod members;
pub mod operator_links;
pub mod operators;
pub mod passkeys;
pub mod phones;
pub mod photos;
pub mod position_keys;
pub mod privacy;
pub mod recovery_codes;
pub mod riders;
pub mod sessions;
pub mod signing_keys;
pub mod single_sign_on;
pub mod tries;
mod unused_numbers;
mod vehicle_uses;
mod vouchers;
pub mod work;

use std::{sync::Arc, time::Duration};

use hexcab_bus::ServiceDatabase;
use hexcab_pg::{Pg, PgError, Tx, invalid_row};
use hexcab_types::Timestamp;
use tokio::sync::Semaphore;

use crate::domain::limits::{Interval, WINDOW_MAX};

pub static DATABASE: ServiceDatabase = ServiceDatabase {
    service: "identity",
    migrations: sqlx::migrate!("./migrations"),
};
/// How long a repeated request about a driver is recognised.
const REQUESTS_KEPT: Duration = Duration::from_secs(24 * 3_600);

/// How long an expired link is kept, so that a repeated request gets the same answer.
const LINKS_KEPT: Duration = Duration::from_secs(24 * 3_600);

#[derive(Debug, Clone)]
pub struct Store {
    pg: Pg,
    /// After which time without use a rider's number counts as that of another person.
    numbers_unused_for: Option<Duration>,
    open_code_requests: Arc<Semaphore>,
}

impl Store {
    /// Creates the store of a database with the tables of [`DATABASE`].
    pub fn new(pg: Pg) -> Self {
        Self {
            pg,
            numbers_unused_for: None,
            open_code_requests: Arc::new(Semaphore::new(code_requests::OPEN_REQUESTS_MAX)),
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

    /// Deletes codes that no limit counts any more, sessions that have expired, position keys that
    /// have ended, old work and photos of drivers, and the ids of old requests.
    pub async fn delete_expired(&self, now: Timestamp) -> Result<(), PgError> {
        let counted_from = now - WINDOW_MAX;
        self.pg
            .single_statement("identity.delete_codes", || {
                sqlx::query("DELETE FROM codes WHERE create_time < $1").bind(counted_from)
            })
            .await?;
        // After the codes, because the trigger of their deletion writes these rows.
        self.pg
            .single_statement("identity.delete_code_counts", || {
                sqlx::query("DELETE FROM code_counts WHERE begin_time < $1")
                    .bind(counted_from - Interval::LENGTH)
            })
            .await?;
        self.pg
            .single_statement("identity.delete_sessions", || {
                sqlx::query("DELETE FROM sessions WHERE expire_time < $1").bind(now)
            })
            .await?;
        self.pg
            .single_statement("identity.delete_links", || {
                sqlx::query("DELETE FROM operator_links WHERE expire_time < $1")
                    .bind(now - LINKS_KEPT)
            })
            .await?;
        self.delete_old_tries(now).await?;
        self.delete_old_challenges(now).await?;
        self.delete_old_single_sign_ons(now).await?;
        self.delete_old_exports(now).await?;
        self.delete_ended_position_keys(now).await?;
        self.delete_old_work(now).await?;
        self.delete_old_vehicle_uses(now).await?;
        self.delete_old_installations(now).await?;
        self.pg
            .single_statement("identity.delete_requests", || {
                sqlx::query("DELETE FROM requests WHERE asked_at < $1").bind(now - REQUESTS_KEPT)
            })
            .await?;
        self.delete_old_photos(now).await
    }
}

/// Lets each statement of a transaction see what others have committed before it. The transaction
/// must lock what it depends on, and this must be its first statement.
///
/// A SERIALIZABLE transaction takes its snapshot before it waits for a lock, and fails if the
/// holder has changed the row. Every request for a code changes the same count, so most would fail.
async fn read_committed(tx: &mut Tx) -> Result<(), PgError> {
    sqlx::query("SET TRANSACTION ISOLATION LEVEL READ COMMITTED")
        .execute(&mut **tx)
        .await?;
    Ok(())
}
