//! The command lines of `hexcab operator` and `hexcab codes`.

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueEnum};

use super::RunningCity;

/// Arguments of `hexcab operator`.
#[derive(Debug, Args)]
pub struct OperatorArguments {
    /// The running city.
    #[command(flatten)]
    pub city: RunningCity,
    /// The subcommand.
    #[command(subcommand)]
    pub command: OperatorCommand,
}

/// The subcommands of `hexcab operator`.
#[derive(Debug, Subcommand)]
pub enum OperatorCommand {
    /// Print a one-time link with which an operator sets up their password and authenticator app.
    /// It also helps an operator who has lost them
    Invite(InviteArguments),
}

/// Arguments of `hexcab operator invite`.
#[derive(Debug, Args)]
pub struct InviteArguments {
    /// The operator's e-mail address
    pub email: String,
    /// What a new operator may do. Somebody who is an operator already keeps their role, and needs
    /// none
    #[arg(long)]
    pub role: Option<InvitedRole>,
    /// Invite into a cluster and not a running city: the gateway's address, as operators know it
    #[arg(long, value_name = "URL", conflicts_with = "dir", requires_all = ["identity", "service_token_file"])]
    pub gateway: Option<String>,
    /// With --gateway: the address of the identity service
    #[arg(long, value_name = "URL", requires = "gateway")]
    pub identity: Option<String>,
    /// With --gateway: the file with the token for calls between services
    #[arg(long, value_name = "FILE", requires = "gateway")]
    pub service_token_file: Option<PathBuf>,
}

/// The role of an operator.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub enum InvitedRole {
    /// May do everything
    Administrator,
    /// Refunds riders and pays drivers
    Accountant,
    /// Takes orders, and helps riders and drivers
    Dispatcher,
    /// Changes nothing
    Viewer,
}

/// Arguments of `hexcab codes`.
#[derive(Debug, Args)]
pub struct CodesArguments {
    /// The running city.
    #[command(flatten)]
    pub city: RunningCity,
    /// Ask a cluster and not a running city: the address of the identity service
    #[arg(
        long,
        value_name = "URL",
        conflicts_with = "dir",
        requires = "service_token_file"
    )]
    pub identity: Option<String>,
    /// With --identity: the file with the service token
    #[arg(long, value_name = "FILE", requires = "identity")]
    pub service_token_file: Option<PathBuf>,
}
