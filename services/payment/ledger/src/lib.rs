//! The double-entry ledger of the payment service. It records how much money each party owes
//! another and why.
//!
//! The model follows TigerBeetle. There are accounts and immutable transfers between two accounts.
//! A transfer either posts money at once, reserves money (a pending transfer), or resolves a
//! pending transfer. To resolve is to post all or part of the reserved amount, or to void it.
//! Transfers that must succeed or fail together are submitted as one group.
//!
//! - [`Account`], [`TransferPurpose`], [`Transfer`] and [`TransferId`] describe what a caller
//!   submits.
//! - [`submit`] applies a group in the caller's open SERIALIZABLE transaction, either completely or
//!   not at all. Submitting the same group again changes nothing. [`submit_all`] applies many groups
//!   with as few statements as one.
//! - [`balances`], [`trial_balance`] and [`statement`] read the ledger.
//! - [`LedgerState`] holds the rules as pure code. [`submit`] uses it to decide on the rows that it
//!   has read from Postgres.
//! - [`migrate`] creates the schema `ledger`, its triggers and the permissions of the service's
//!   role. [`prepare_months`] creates the monthly partitions of the entries.
//!
//! # Invariants
//! - Transfers are append-only. No function changes a transfer, triggers refuse it, and the
//!   service's role has no permission for it.
//! - Every transfer changes both of its accounts by the same amount, so each currency sums to zero.
//!   A deferred constraint trigger and the view `ledger.violations` check this.
//! - A pending transfer is resolved at most once, for at most its amount.
//!
//! Both [`LedgerState`] and the database schema enforce each of these rules. The schema can also
//! limit the balance of an account (`ledger.set_limits`) and the time in which a pending transfer
//! is posted (`expires_at`). The payment service uses neither.
//!
//! # Signs
//! A balance is credits minus debits. It is positive when we owe the account's owner money, and
//! negative when the owner owes us. The processor's balance is usually negative, because the
//! processor owes us the captured money. A rider with a negative balance has a debt. A driver with
//! a negative balance owes commission for cash rides.
//!
//! tests/it/rides.rs shows the transfers of a ride. `docs/concepts/ledger.md` lists the transfers of each
//! event.
//!
//! # In SQL
//! The service's role (`hexcab_payment`) may INSERT into `ledger.transfers` and may SELECT from
//! everything in the schema `ledger`, except single partitions:
//!
//! - the tables `transfers`, `entries` (two rows per transfer), `pendings` (unresolved pending
//!   transfers) and `balances` (one row per account, currency and shard);
//! - the view `trial_balance(account, currency, debits_posted, credits_posted, debits_pending,
//!   credits_pending)`;
//! - the view `violations(rule, subject)`, which is empty when the ledger is correct.
//!
//! A deferred trigger on another table may look up `ledger.transfers` by `id` or `reference`. Do
//! not add a foreign key to it: under SERIALIZABLE its checks cause false conflicts, see
//! `migrations/0001_transfers.sql`.
//!
//! # Out of scope
//! This crate does not know payment intents or the processor. It does not read the clock, begin
//! transactions or convert currencies.

mod account;
mod balance;
mod error;
mod fleet_name;
mod purpose;
mod reads;
mod refusal;
mod rows;
mod state;
mod statement;
mod store;
mod transfer;

use hexcab_pg::{Pg, PgError, months};
use hexcab_types::Timestamp;

pub use account::{Account, AccountError};
pub use balance::Totals;
pub use error::LedgerError;
pub use fleet_name::FleetName;
pub use purpose::TransferPurpose;
pub use reads::{Balance, balances, trial_balance, unsettled_balances};
pub use refusal::Refusal;
pub use state::{AccountKey, LedgerState};
pub use statement::{Period, Statement, StatementLine, statement};
pub use store::{submit, submit_all};
pub use transfer::{AMOUNT_MAX_MINOR, Action, GROUP_MAX, Movement, Transfer, TransferId};

/// The Postgres role of the payment service, for `Pg::connect_as`. It may add transfers but cannot
/// change or delete them.
pub const ROLE: &str = "hexcab_payment";

/// The result of submitting a group that was not refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SubmitStatus {
    Applied,
    /// The group had been applied before, so nothing changed.
    AlreadyApplied,
}

/// Creates or updates the schema `ledger`, and creates the service's role with its permissions.
/// Call it as the owner of the database. These migrations have their own table, separate from the
/// migrations of the service.
///
/// # Errors
/// Returns an error when a migration cannot be applied.
pub async fn migrate(pg: &Pg) -> Result<(), PgError> {
    sqlx::raw_sql(include_str!("role.sql"))
        .execute(pg.pool())
        .await?;
    months::migrate(pg).await?;
    pg.migrate(&migrator()).await?;
    sqlx::raw_sql(include_str!("rights.sql"))
        .execute(pg.pool())
        .await?;
    Ok(())
}

/// Creates the partitions of the entries for this month of the city's time and for the next two.
/// Call it as the owner of the database, before the first transfer and then from time to time.
///
/// # Errors
/// Returns an error when Postgres refuses, for example during a backup. Transfers still succeed.
pub async fn prepare_months(pg: &Pg, now: Timestamp) -> Result<(), PgError> {
    months::prepare(pg, "ledger.entries", now).await?;
    Ok(())
}

pub fn migrator() -> sqlx::migrate::Migrator {
    let mut migrator = sqlx::migrate!("./migrations");
    migrator.dangerous_set_table_name("_hexcab_ledger_migrations");
    migrator
}
