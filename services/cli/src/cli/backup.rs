//! The command lines of `hexcab backup` and `hexcab restore`.

use std::path::PathBuf;

use clap::{ArgGroup, Args};
use hexcab_types::Timestamp;

use super::RunningCity;
use crate::backup::retention::KEEP_DAYS;

/// Arguments of `hexcab backup`.
#[derive(Debug, Args)]
pub struct BackupArguments {
    /// The running city.
    #[command(flatten)]
    pub city: RunningCity,
    /// Directory for the backups. Each is a directory in it, named after its time [default on a
    /// fleet's server: /var/backups/hexcab]
    #[arg(long, value_name = "DIR")]
    pub to: Option<PathBuf>,
    /// Back up the databases of this server instead, such as postgres://user:password@host:port.
    /// The password can also be in PGPASSWORD
    #[arg(long, value_name = "URL", conflicts_with = "dir")]
    pub postgres: Option<String>,
    /// With --postgres: also back up this directory with the keys and secrets
    #[arg(long, value_name = "DIR", requires = "postgres")]
    pub keys: Option<PathBuf>,
    /// Also back up this directory with a city.toml [default: the directory of the running city,
    /// unless its rules are built in]
    #[arg(long, value_name = "DIR")]
    pub rules: Option<PathBuf>,
    /// Delete older backups of this city. All of the last 24 hours stay, of each earlier day the
    /// newest one, and always the newest of all. With the default, a server's continuous archive
    /// replaces those of earlier days
    #[arg(long, value_name = "DAYS", default_value_t = KEEP_DAYS)]
    pub keep_days: u32,
    /// Keep this backup for at least 30 days; `hexcab upgrade` uses this
    #[arg(long, hide = true)]
    pub before_upgrade: bool,
    /// Only list the backups, and which of them are damaged
    #[arg(long, conflicts_with_all = ["postgres", "dir"])]
    pub list: bool,
}

/// Arguments of `hexcab restore`.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("target"))]
pub struct RestoreArguments {
    /// A backup, or a directory with backups, of which the newest state is restored
    #[arg(value_name = "BACKUP")]
    pub from: PathBuf,
    /// Restore this moment from the continuous archive of a fleet's server, such as
    /// 2026-12-22T04:15:00Z; `hexcab backup --list` shows which times it has
    #[arg(long, value_name = "TIME")]
    pub time: Option<Timestamp>,
    /// Restore into this new directory, for `hexcab up --dir`
    #[arg(long, value_name = "DIR", group = "target")]
    pub dir: Option<PathBuf>,
    /// Restore into the databases of this server, such as postgres://user:password@host:port. No
    /// service may run
    #[arg(long, value_name = "URL", group = "target")]
    pub postgres: Option<String>,
    /// Restore as the city of this machine, a fleet's server [default after `hexcab setup`]
    #[arg(long, group = "target")]
    pub server: bool,
    /// With --postgres: write the keys and secrets into this empty directory
    #[arg(long, value_name = "DIR", requires = "postgres")]
    pub keys: Option<PathBuf>,
    /// With --postgres, for a cell with a name: the server that has the common database identity.
    /// It is only read
    #[arg(long, value_name = "URL", requires = "postgres")]
    pub identity: Option<String>,
    /// Replace the data that is there, when the new data is complete; the disk needs room for both.
    /// Access that was withdrawn in it stays withdrawn. A fleet's server keeps the former data in
    /// another directory; with --postgres it is deleted
    #[arg(long, conflicts_with = "dir")]
    pub replace: bool,
    /// Only practise: verify all backups, restore into a temporary directory in TMPDIR or /var/tmp,
    /// check the data, and delete it. No service starts, so nobody is called, charged or written to
    #[arg(long, group = "target", conflicts_with = "replace")]
    pub check: bool,
}
