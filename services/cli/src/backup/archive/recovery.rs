//! Makes an ordinary backup from an archive: a temporary Postgres replays the log, and is dumped.

use std::{
    fs,
    os::unix::fs::PermissionsExt as _,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context as _, anyhow, ensure};
use hexcab_pg::embedded::{self, Durability, Options, Postgres};
use hexcab_stack::stop::Stop;
use hexcab_types::Timestamp;
use sqlx::Connection as _;

use super::{Archive, PASSWORD, REPOSITORY, pgbackrest::PgBackRest};
use crate::{
    backup::{files, manifest::Manifest, server::Server, take},
    server::Account,
};

const REPLAY_POLL: Duration = Duration::from_millis(200);

/// Writes the backup of this time, or of the archive's end, into the empty folder `work`. Returns
/// its path and description.
///
/// # Errors
/// Fails when the archive is damaged, or its version of PostgreSQL is not installed.
pub async fn to_backup(
    archive: &Archive,
    time: Option<Timestamp>,
    work: &Path,
    stop: &Stop,
) -> anyhow::Result<(PathBuf, Manifest)> {
    let city_files = archive.files_at(time)?;
    let city = Manifest::open(&city_files)?.city;
    let backup = work.join("backup");
    files::copy(&city_files, &backup)?;
    let cluster = work.canonicalize()?.join("postgres");
    let mut postgres = stop
        .or(
            "the base backup was restored",
            start(archive, time, &cluster),
        )
        .await?;
    let url = postgres.url("postgres");
    let replay_and_dump = async {
        let reached = tokio::select! {
            reached = replayed(&url) => reached,
            () = postgres.ended() => return Err(replay_failure(&cluster)),
        };
        // Postgres takes a missing segment for the end of the log.
        let reached = time.or(reached).unwrap_or(archive.range.from);
        ensure!(
            time.is_some() || reached >= archive.range.until,
            "the archive should reach {}, but its log ends at {reached}; copy it again, or restore \
             an earlier --time or a nightly backup",
            archive.range.until
        );
        let server = Server::open(&url).await?;
        let dumped = take::dump(&server, &server.databases().await?, &backup).await?;
        Ok(Manifest {
            time: reached,
            city,
            ..dumped
        })
    };
    let dumped = stop.or("the log was replayed", replay_and_dump).await;
    postgres.stop().await;
    fs::remove_dir_all(&cluster)?;
    let mut manifest = dumped?;
    take::seal(&mut manifest, &backup)?;
    Ok((backup, manifest))
}

async fn start(
    archive: &Archive,
    time: Option<Timestamp>,
    cluster: &Path,
) -> anyhow::Result<Postgres> {
    files::create_private(cluster)?;
    files::copy_file(&archive.folder.join(PASSWORD), &cluster.join(PASSWORD))?;
    let mut repository = archive.folder.canonicalize()?.join(REPOSITORY);
    // Postgres does not run as root, and its user cannot read the archive where it is.
    if let Some(user) = embedded::Account::unprivileged(cluster)? {
        files::copy(&repository, &cluster.join(REPOSITORY))?;
        repository = cluster.join(REPOSITORY);
        Account {
            uid: user.uid,
            gid: user.gid,
        }
        .give(cluster)?;
        fs::set_permissions(cluster.join(".."), fs::Permissions::from_mode(0o711))?;
        user.check_access(cluster)?;
    }
    PgBackRest::configure(cluster, &repository)?
        .restore(time)
        .await?;
    // Without this file, the start would take the cluster for incomplete, and create a new one.
    fs::copy(cluster.join("data/PG_VERSION"), cluster.join("made"))?;
    let options = Options {
        durability: Durability::Test,
        ..Options::new(cluster)
    };
    Postgres::start(options)
        .await
        .context("cannot replay the archive's log")
}

/// Waits for the end of the recovery, and returns the time of the last transaction. Recovery can
/// end a session, so errors are retried.
async fn replayed(url: &str) -> Option<Timestamp> {
    loop {
        let ask = async {
            let mut connection = sqlx::PgConnection::connect(url).await?;
            sqlx::query_as("SELECT pg_is_in_recovery(), pg_last_xact_replay_timestamp()")
                .fetch_one(&mut connection)
                .await
        };
        if let Ok((false, time)) = ask.await {
            return time;
        }
        tokio::time::sleep(REPLAY_POLL).await;
    }
}

fn replay_failure(cluster: &Path) -> anyhow::Error {
    let log = fs::read_to_string(cluster.join("postgres.log")).unwrap_or_default();
    let cause = log
        .lines()
        .rfind(|line| line.contains("FATAL") && !line.contains("the database system"))
        .unwrap_or("Postgres has ended");
    anyhow!("cannot replay the archive's log: {cause}; restore another --time, or a nightly backup")
}
