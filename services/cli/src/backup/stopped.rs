//! Starts only the Postgres of a stopped city, for a command that needs its databases.

use std::{os::unix::fs::MetadataExt as _, path::Path};

use anyhow::{Context as _, ensure};
use hexcab_pg::embedded::{Options, Postgres};
use hexcab_stack::folder;

/// Whether this is the directory of a city that does not run.
pub(crate) fn is_stopped(dir: &Path) -> bool {
    dir.join("postgres").is_dir() && !folder::is_in_use(dir)
}

/// # Errors
/// Fails when the city runs, belongs to another user, or has no data that Postgres can open.
pub(crate) async fn start_postgres(dir: &Path) -> anyhow::Result<Postgres> {
    let shown = dir.display();
    ensure!(
        !folder::is_in_use(dir),
        "the city in {shown} runs; stop it first"
    );
    // Without this file, the start would replace what is there by a new cluster.
    let made = dir.join("postgres/made").metadata();
    ensure!(
        made.is_ok_and(|file| file.len() > 0),
        "{shown} has no complete databases that this user can read"
    );
    // A Postgres that another user starts would change the owner of its files.
    ensure!(
        dir.metadata()?.uid() == nix::unistd::geteuid().as_raw(),
        "the city in {shown} is stopped, and another user owns it; run the command as that user"
    );
    Postgres::start(Options::new(dir.join("postgres")))
        .await
        .with_context(|| format!("cannot start the Postgres of the stopped city in {shown}"))
}
