//! The command lines of `hexcab ledger` and `hexcab reconcile`.

use clap::{Args, Subcommand};
use uuid::Uuid;

use super::RunningCity;

/// Arguments of `hexcab ledger`.
#[derive(Debug, Args)]
pub struct LedgerArguments {
    /// The running city.
    #[command(flatten)]
    pub city: RunningCity,
    /// Print JSON, with amounts in minor units such as cents
    #[arg(long, global = true)]
    pub json: bool,
    /// The subcommand.
    #[command(subcommand)]
    pub command: LedgerCommand,
}

/// The subcommands of `hexcab ledger`.
#[derive(Debug, Subcommand)]
pub enum LedgerCommand {
    /// Show the posted and pending balance of every account; exits with 1 if the totals of a
    /// currency are not zero
    Balance {
        /// List each rider, driver, customer and fleet separately
        #[arg(long)]
        all: bool,
    },
    /// Show the entries of a driver's account, or a customer's invoices, credit notes and payments,
    /// with the balance after each of them
    Statement {
        /// The account, as drivers/UUID or customers/UUID
        account: String,
        /// Show entries from this time on, such as 2008-05-30T17:00 in the city's time zone, or an
        /// RFC 3339 time [default: the first entry]
        #[arg(long, value_name = "TIME")]
        from: Option<String>,
        /// Show entries before this time [default: now]
        #[arg(long, value_name = "TIME")]
        to: Option<String>,
    },
    /// Post a transfer that hexcab cannot know, such as the payout of the terminals' provider
    Post(PostArguments),
}

/// Arguments of `hexcab ledger post`.
#[derive(Debug, Args)]
pub struct PostArguments {
    /// debt_payment, commission_payment, settlement, processor_fee, write_off, payout_return or
    /// adjustment
    pub code: String,
    /// The amount in the city's currency, such as 1250.00
    pub amount: String,
    /// The account that is debited, such as bank
    #[arg(long, value_name = "ACCOUNT")]
    pub debit: String,
    /// The account that is credited, such as terminal or riders/UUID
    #[arg(long, value_name = "ACCOUNT")]
    pub credit: String,
    /// The id of the transfer. A retry with the same id posts nothing [default: a new one]
    #[arg(long, value_name = "UUID")]
    pub id: Option<uuid::Uuid>,
}

/// Arguments of `hexcab reconcile`.
#[derive(Debug, Args)]
pub struct ReconcileArguments {
    /// The running city.
    #[command(flatten)]
    pub city: RunningCity,
    /// The subcommand; without one the records are compared.
    #[command(subcommand)]
    pub command: Option<ReconcileCommand>,
}

/// The subcommands of `hexcab reconcile`.
#[derive(Debug, Subcommand)]
pub enum ReconcileCommand {
    /// List the open mismatches
    List {
        /// Include resolved mismatches
        #[arg(long)]
        all: bool,
    },
    /// Record a refund that somebody has made at the processor, for example in its dashboard, or a
    /// payment that a restore has lost
    Adopt {
        /// Id of the mismatch
        mismatch: Uuid,
        /// Id of the operator who takes it over
        #[arg(long, value_name = "UUID")]
        operator: Uuid,
        /// Why the money has moved; the rider sees the reason of a refund
        #[arg(long, value_name = "TEXT")]
        reason: String,
        /// Deduct the driver's share of it
        #[arg(long)]
        clawback: bool,
    },
    /// Mark a mismatch as resolved, or accept it as it is
    Resolve {
        /// Id of the mismatch
        mismatch: Uuid,
        /// Id of the operator who resolves it
        #[arg(long, value_name = "UUID")]
        operator: Uuid,
        /// What was done, or why the difference is correct
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
}
