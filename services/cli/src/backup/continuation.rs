//! Prepares restored databases for going on. What happened between the backup and the loss is gone
//! here, but other systems and people still know it: phones have its messages, riders its receipts,
//! and Kafka its events.

use anyhow::Context as _;
use hexcab_chassis::Clock;
use hexcab_stack::{outboxes, terminal};
use hexcab_types::Timestamp;
use hexcab_verify::has_table;
use sqlx::Connection as _;

use super::{access, manifest::Manifest, open_trips, server::Server};

/// Continues the numbers of messages after `$1`, which is higher than any number that a phone has.
/// Accounts without messages get a log, too: theirs can have begun after the backup.
const CONTINUE_LOGS: &str = "UPDATE logs SET last_seq = $1 WHERE last_seq < $1";
const ADD_LOGS: &str =
    "INSERT INTO logs (user_name, last_seq) SELECT name, $1 FROM unnest($2::text[]) AS name
    ON CONFLICT (user_name) DO NOTHING";
const ACCOUNTS: &str = "SELECT lower(role) || 's/' || account_id FROM accounts";

/// Changes what must not continue where the backup ends, and prints what the owner has to check.
/// [`access::lock`] must have run.
///
/// # Errors
/// Fails when a database refuses a change.
pub(crate) async fn prepare(server: &Server, manifest: &Manifest) -> anyhow::Result<()> {
    let now = Clock::system().now();
    let has = |name: &str| manifest.databases.iter().any(|database| database == name);
    for database in &manifest.databases {
        let mut connection = server.connect(database).await?;
        if has_table(&mut connection, "outbox_cursor").await? {
            // The relay does this, too, but only after the services have begun to write events.
            sqlx::query("SELECT bus_rebase()")
                .execute(&mut connection)
                .await
                .with_context(|| format!("cannot renumber the events of {database}"))?;
        }
        connection.close().await?;
    }
    if has("trip") {
        open_trips::mark(server).await?;
    }
    if has("payment") {
        begin_number_series(server, manifest, now).await?;
    }
    if has("notification") {
        let accounts: Vec<String> = if has("identity") {
            let mut identity = server.connect("identity").await?;
            if has_table(&mut identity, "accounts").await? {
                sqlx::query_scalar(ACCOUNTS)
                    .fetch_all(&mut identity)
                    .await?
            } else {
                Vec::new()
            }
        } else {
            Vec::new()
        };
        continue_messages(server, &accounts, now).await?;
    }
    outboxes::republish_after_loss(server.url(), manifest.time).await?;
    terminal::warn(access::checklist(server).await?);
    Ok(())
}

/// Reads the accounts for a cell with a name, whose backup has none, from the server of identity.
/// Returns none without its URL.
///
/// # Errors
/// Fails when that server does not answer or has no table of accounts.
pub async fn common_accounts(url: Option<&str>) -> anyhow::Result<Vec<String>> {
    let Some(url) = url else {
        return Ok(Vec::new());
    };
    let read = async {
        let mut identity = Server::open(url).await?.connect("identity").await?;
        let accounts = sqlx::query_scalar(ACCOUNTS).fetch_all(&mut identity).await;
        anyhow::Ok(accounts?)
    };
    read.await.context(
        "cannot read the accounts; --identity must be the server of the cell without a name",
    )
}

/// Continues the numbers of messages of these accounts, too, after [`prepare`]. A rider can have
/// come to a cell after its backup.
///
/// # Errors
/// Fails when the database refuses the change.
pub async fn add_accounts(server: &Server, accounts: &[String]) -> anyhow::Result<()> {
    if accounts.is_empty() || !server.databases().await?.contains(&"notification") {
        return Ok(());
    }
    let mut notification = server.connect("notification").await?;
    if has_table(&mut notification, "restores").await? {
        let last_seq: i64 = sqlx::query_scalar("SELECT max(last_seq) FROM restores")
            .fetch_one(&mut notification)
            .await?;
        sqlx::query(ADD_LOGS)
            .bind(last_seq)
            .bind(accounts)
            .execute(&mut notification)
            .await
            .context("cannot continue the numbers of messages")?;
    }
    Ok(notification.close().await?)
}

/// Receipts and invoices get new series, because the numbers after the backup may be on documents
/// that riders and customers have.
async fn begin_number_series(
    server: &Server,
    manifest: &Manifest,
    now: Timestamp,
) -> anyhow::Result<()> {
    let mut payment = server.connect("payment").await?;
    if has_table(&mut payment, "restores").await? {
        sqlx::query("INSERT INTO restores (restore_time, backup_time) VALUES ($1, $2)")
            .bind(now)
            .bind(manifest.time)
            .execute(&mut payment)
            .await
            .context("cannot begin a new series of receipts and invoices")?;
    }
    Ok(payment.close().await?)
}

async fn continue_messages(
    server: &Server,
    accounts: &[String],
    now: Timestamp,
) -> anyhow::Result<()> {
    let mut notification = server.connect("notification").await?;
    if has_table(&mut notification, "restores").await? {
        // Grows from one restore to the next, and faster than anybody gets messages.
        let last_seq = now.timestamp_millis();
        let mut transaction = notification.begin().await?;
        sqlx::query("INSERT INTO restores (last_seq, restore_time) VALUES ($1, $2)")
            .bind(last_seq)
            .bind(now)
            .execute(&mut *transaction)
            .await?;
        sqlx::query(CONTINUE_LOGS)
            .bind(last_seq)
            .execute(&mut *transaction)
            .await?;
        sqlx::query(ADD_LOGS)
            .bind(last_seq)
            .bind(accounts)
            .execute(&mut *transaction)
            .await?;
        transaction
            .commit()
            .await
            .context("cannot continue the numbers of messages")?;
    }
    Ok(notification.close().await?)
}
