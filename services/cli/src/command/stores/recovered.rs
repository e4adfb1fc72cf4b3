//! `hexcab recovered`: prepares databases that another program has restored to a point in time, as
//! `hexcab restore` does for its own backups.

use std::process::ExitCode;

use anyhow::ensure;
use chrono::SecondsFormat;
use hexcab_chassis::Clock;
use hexcab_stack::terminal;
use sqlx::Connection as _;

use crate::{
    backup::{access, continuation, manifest::Manifest, server::Server},
    cli::RecoveredArguments,
    supervision::documentation,
};

/// Pauses access, begins new series of numbers, and lets the relays publish the newest events again.
/// Repeating it before the services start does no harm.
///
/// # Errors
/// Fails when the server is still recovering, or has no database of hexcab.
pub async fn run(arguments: RecoveredArguments) -> anyhow::Result<ExitCode> {
    let time = arguments.time.to_rfc3339_opts(SecondsFormat::Secs, true);
    ensure!(
        arguments.time <= Clock::system().now(),
        "--time {time} is in the future; check its offset from UTC"
    );
    let server = Server::open(&arguments.postgres).await?;
    ensure!(
        !is_recovering(&server).await?,
        "the server is still recovering, or is a standby; repeat the command when its log says \
         \"archive recovery complete\""
    );
    let databases = server.databases().await?;
    ensure!(
        !databases.is_empty(),
        "this server has no database of hexcab; check the address in --postgres"
    );
    let manifest = Manifest {
        databases: databases.iter().map(ToString::to_string).collect(),
        ..Manifest::new(arguments.time)
    };
    let accounts = continuation::common_accounts(arguments.identity.as_deref()).await?;
    for database in &databases {
        access::lock(&server, database, &manifest).await?;
    }
    continuation::prepare(&server, &manifest).await?;
    continuation::add_accounts(&server, &accounts).await?;
    terminal::step(format_args!(
        "{} databases are ready for the services",
        databases.len()
    ));
    terminal::warn(format_args!(
        "what happened after {time} is lost. Before the next payout, read {}#after-a-restore",
        documentation("operate/backup.md")
    ));
    Ok(ExitCode::SUCCESS)
}

async fn is_recovering(server: &Server) -> anyhow::Result<bool> {
    let mut connection = server.connect("postgres").await?;
    let is_recovering = sqlx::query_scalar("SELECT pg_is_in_recovery()")
        .fetch_one(&mut connection)
        .await?;
    connection.close().await?;
    Ok(is_recovering)
}
