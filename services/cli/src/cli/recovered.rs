//! The command line of `hexcab recovered`.

use clap::Args;
use hexcab_types::Timestamp;

/// Arguments of `hexcab recovered`.
#[derive(Debug, Args)]
pub struct RecoveredArguments {
    /// The restored server, such as postgres://user:password@host:port. The password can also be in
    /// PGPASSWORD. No service may run
    #[arg(long, value_name = "URL")]
    pub postgres: String,
    /// The point in time to which the server was restored, such as "2026-12-22 04:15:00+00:00"
    #[arg(long, value_name = "TIME")]
    pub time: Timestamp,
    /// For a cell with a name: the server that has the common database identity. It is only read
    #[arg(long, value_name = "URL")]
    pub identity: Option<String>,
}
