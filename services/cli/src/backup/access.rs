//! Keeps a restore from bringing back access that was withdrawn after the backup.
//!
//! A backup cannot say what that was. So every restore first assumes the worst: it ends all
//! sessions, and [`paused`] pauses everything else that can read data or move money. If the data
//! that it replaces is readable, [`former`] then repeats its withdrawals, and resumes the rest.
//! Otherwise the owner does, with `hexcab paused`. The services enforce the pause.
//!
//! The backup can be of any release, and is not migrated yet. So each statement names the table that
//! it needs, and reads later columns through `to_jsonb`.

pub(crate) mod former;
pub mod paused;

use std::path::Path;

use anyhow::Context as _;
use hexcab_verify::has_table;
use sqlx::Connection as _;

use super::{files, manifest::Manifest, open_trips, server::Server};

/// The checklist in the directory of a restored city.
pub(crate) const CHECKLIST_FILE: &str = "after-restore.txt";
/// `hexcab paused` lists all of them.
const LISTED_OF_A_KIND_MAX: usize = 20;

/// What people can get again by themselves, as database, table and statement.
const SIGN_OUT: [(&str, &str, &str); 4] = [
    ("identity", "sessions", "DELETE FROM sessions"),
    (
        "identity",
        "codes",
        "UPDATE codes SET expire_time = now() WHERE expire_time > now()",
    ),
    (
        "identity",
        "operator_links",
        "DELETE FROM operator_links WHERE set_up_id IS NULL",
    ),
    // A lost phone would get push notifications. An app adds its device again after a sign-in.
    ("notification", "devices", "DELETE FROM devices"),
];

const LOST: &str = "\
These are lost if they are newer than the backup:
  pre-bookings, and their edits and cancellations; those callers still expect a car
  rides in cash, at the terminal and on account, with their receipts and invoices
  card payments and refunds; `hexcab reconcile` lists and adopts them";

/// Ends the sessions and pauses the access in one database of this backup.
///
/// # Errors
/// Fails when the database refuses a change.
pub(crate) async fn lock(
    server: &Server,
    database: &str,
    manifest: &Manifest,
) -> anyhow::Result<()> {
    // A cell with a name has no sessions, and repeats identity's events about their devices.
    let has_sessions = manifest.databases.iter().any(|name| name == "identity");
    let mut connection = server.connect(database).await?;
    let mut transaction = connection.begin().await?;
    for (owner, table, statement) in SIGN_OUT {
        if has_sessions && owner == database && has_table(&mut transaction, table).await? {
            sqlx::query(statement)
                .execute(&mut *transaction)
                .await
                .with_context(|| format!("cannot end the restored {table}"))?;
        }
    }
    paused::pause_all(&mut transaction, database).await?;
    transaction.commit().await?;
    Ok(connection.close().await?)
}

/// What the owner has to confirm, and what may be lost.
///
/// # Errors
/// Fails when a database does not answer.
pub(crate) async fn checklist(server: &Server) -> anyhow::Result<String> {
    let paused = paused::list(server).await?;
    let trips = open_trips::list(server).await?;
    if paused.is_empty() {
        return Ok(trips + LOST);
    }
    Ok(format!(
        "These are paused, because they may have been withdrawn or changed after the backup. Rides from the apps go on.\n\
         {}{}\n{trips}{LOST}",
        paused::describe(&paused, LISTED_OF_A_KIND_MAX),
        paused::HOW_TO_RESUME
    ))
}

/// # Errors
/// Fails when the file cannot be written.
pub(crate) fn write_checklist(folder: &Path, checklist: &str) -> anyhow::Result<()> {
    let file = folder.join(CHECKLIST_FILE);
    std::fs::write(&file, format!("{checklist}\n"))
        .with_context(|| format!("cannot write {}", file.display()))?;
    files::make_private(&file)
}
