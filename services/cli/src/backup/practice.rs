//! Shows that a backup can be restored: a temporary Postgres gets its databases, this version
//! migrates them, and their invariants are checked.
//!
//! Invariant: no service starts. The copy has the real providers, and would write to real riders.

use std::{
    fs::{self, Permissions},
    os::unix::fs::PermissionsExt as _,
    path::Path,
};

use anyhow::Context as _;
use hexcab_pg::embedded::{Durability, Options, Postgres};
use hexcab_stack::{services::Service, stop::Stop};
use hexcab_verify::{CheckResult, Databases, run_checks_at_rest};
use tokio::process::Command;

use super::{manifest::Manifest, restore, server::Server};
use crate::supervision;

/// `work` is a temporary folder.
///
/// # Errors
/// Fails when the backup cannot be restored or read.
pub(crate) async fn run(
    backup: &Path,
    manifest: &Manifest,
    work: &Path,
    stop: &Stop,
) -> anyhow::Result<Vec<CheckResult>> {
    // Postgres may run as another user.
    fs::set_permissions(work, Permissions::from_mode(0o711))?;
    let options = Options {
        durability: Durability::Test,
        ..Options::new(work.join("practice"))
    };
    let postgres = Postgres::start(options)
        .await
        .context("cannot start Postgres")?;
    let checks = async {
        let server = Server::open(&postgres.url("postgres")).await?;
        restore::load(backup, manifest, &server, false).await?;
        migrate(&server).await?;
        let mut databases = Databases::open(server.url()).await?;
        databases.allow_long_statements().await?;
        run_checks_at_rest(&mut databases).await
    };
    let results = stop.or("the backup was checked", checks).await;
    postgres.stop().await;
    results
}

async fn migrate(server: &Server) -> anyhow::Result<()> {
    let restored = server.databases().await?;
    for service in Service::ALL {
        let Some(database) = service.database().filter(|name| restored.contains(name)) else {
            continue;
        };
        let mut command = Command::new(supervision::THIS_PROGRAM);
        command
            .arg0("hexcab")
            .args(["service", service.program(), "migrate"])
            .env_clear()
            .env("HEXCAB_POSTGRES__URL", server.database(database).as_str())
            .kill_on_drop(true);
        supervision::output(command)
            .await
            .with_context(|| format!("this version cannot open the database {database}"))?;
    }
    Ok(())
}
