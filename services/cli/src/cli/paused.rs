//! The command line of `hexcab paused`.

use clap::{Args, Subcommand};

use super::RunningCity;

/// Arguments of `hexcab paused`.
#[derive(Debug, Args)]
pub struct PausedArguments {
    /// The city. With `--dir`, it can be stopped.
    #[command(flatten)]
    pub city: RunningCity,
    /// Use the databases of this server instead, such as postgres://user:password@host:port. The
    /// password can also be in PGPASSWORD
    #[arg(long, value_name = "URL", global = true, conflicts_with = "dir")]
    pub postgres: Option<String>,
    /// The subcommand; without one, what is paused is listed.
    #[command(subcommand)]
    pub command: Option<PausedCommand>,
}

/// The subcommands of `hexcab paused`.
#[derive(Debug, Subcommand)]
pub enum PausedCommand {
    /// Confirm access, so that it works again
    Resume {
        /// An id from the list, a kind such as api-keys or payouts, or all
        #[arg(value_name = "WHAT", required = true)]
        words: Vec<String>,
    },
    /// Repeat the withdrawals in the data that a restore has superseded, and resume the rest. Run it
    /// before the restored city starts; `hexcab restore --replace` does it by itself
    CarryOver {
        /// The directory of the former city, which must be stopped, or the URL of its server
        #[arg(value_name = "FORMER")]
        former: String,
    },
}
