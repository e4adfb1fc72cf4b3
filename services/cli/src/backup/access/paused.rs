//! Pauses, lists and resumes the access in a restored backup. Identity, payment and notification
//! each have a table `paused_access`, and refuse what has its id there.

use anyhow::Context as _;
use hexcab_verify::has_table;
use sqlx::{AssertSqlSafe, Connection as _, PgConnection};
use uuid::Uuid;

use crate::backup::server::Server;

pub(super) const DATABASES: [&str; 3] = ["identity", "payment", "notification"];
/// Payouts are paused as a whole.
pub(super) const PAYOUTS: Uuid = Uuid::nil();

pub(crate) const HOW_TO_RESUME: &str = "\
To confirm them, with --dir or --postgres as for `hexcab verify`:
  1. hexcab paused resume ID   with the id of your own operator account
  2. In the console, revoke again the API keys and whatever else you withdrew since, and repeat changes of roles and bank
     accounts, suspensions of drivers, changes of phone numbers, and erasures. Check your bank for later payouts.
  3. hexcab paused resume all";

/// The backup can be older than the migration with this table.
const CREATE: &str = "CREATE TABLE IF NOT EXISTS paused_access (id uuid PRIMARY KEY)";

#[derive(Debug)]
pub struct Kind {
    /// As `hexcab paused resume` takes it.
    pub name: &'static str,
    database: &'static str,
    table: &'static str,
    /// The id and the title of each one that would work.
    rows: &'static str,
}

pub static KINDS: [Kind; 8] = [
    Kind {
        name: "operators",
        database: "identity",
        table: "operators",
        rows: "SELECT account_id, concat_ws(', ', email, lower(coalesce(to_jsonb(a) ->> 'operator_role', 'ADMINISTRATOR')),
                   'fleet ' || (to_jsonb(a) ->> 'fleet'))
               FROM operators JOIN accounts a USING (account_id)",
    },
    Kind {
        name: "api-keys",
        database: "identity",
        table: "api_keys",
        rows: "SELECT key_id, title || ', ' || array_to_string(scopes, ' ') FROM api_keys WHERE end_time IS NULL",
    },
    Kind {
        name: "position-keys",
        database: "identity",
        table: "position_keys",
        rows: "SELECT key_id, title || ', driver ' || account_id FROM position_keys WHERE end_time IS NULL",
    },
    Kind {
        name: "desks",
        database: "identity",
        table: "customer_desks",
        rows: "SELECT desk_id, d.title || ', ' || c.title FROM customer_desks d JOIN customers c USING (customer_id)",
    },
    Kind {
        name: "vouchers",
        database: "identity",
        table: "vouchers",
        rows: "SELECT voucher_id, v.title || ', ' || c.title FROM vouchers v JOIN customers c USING (customer_id)
               WHERE end_time IS NULL",
    },
    Kind {
        name: "members",
        database: "identity",
        table: "customer_members",
        rows: "SELECT customer_id, count(*) || ' of ' || title FROM customer_members JOIN customers USING (customer_id)
               GROUP BY customer_id, title",
    },
    Kind {
        name: "webhooks",
        database: "notification",
        table: "webhooks",
        rows: "SELECT webhook_id, title FROM webhooks WHERE end_time IS NULL",
    },
    Kind {
        name: "payouts",
        database: "payment",
        table: "payouts",
        rows: "SELECT '00000000-0000-0000-0000-000000000000'::uuid, 'new batches, and the files of all batches'",
    },
];

#[derive(Debug)]
pub struct Paused {
    pub kind: &'static Kind,
    pub id: Uuid,
    pub title: String,
}

async fn kinds_in(
    connection: &mut PgConnection,
    database: &str,
) -> anyhow::Result<Vec<&'static Kind>> {
    let mut kinds = Vec::new();
    for kind in &KINDS {
        if kind.database == database && has_table(connection, kind.table).await? {
            kinds.push(kind);
        }
    }
    Ok(kinds)
}

pub(super) async fn pause_all(connection: &mut PgConnection, database: &str) -> anyhow::Result<()> {
    for Kind { name, rows, .. } in kinds_in(connection, database).await? {
        let pause = format!(
            "{CREATE}; INSERT INTO paused_access SELECT id FROM ({rows}) AS working (id, title) ON CONFLICT DO NOTHING"
        );
        sqlx::raw_sql(AssertSqlSafe(pause))
            .execute(&mut *connection)
            .await
            .with_context(|| format!("cannot pause the {name}"))?;
    }
    Ok(())
}

/// What is paused, and has not been revoked since, sorted by kind.
///
/// # Errors
/// Fails when a database does not answer.
pub async fn list(server: &Server) -> anyhow::Result<Vec<Paused>> {
    let mut paused = Vec::new();
    for database in databases(server).await? {
        let mut connection = server.connect(database).await?;
        paused.extend(list_in(&mut connection, database).await?);
        connection.close().await?;
    }
    Ok(paused)
}

pub(super) async fn list_in(
    connection: &mut PgConnection,
    database: &str,
) -> anyhow::Result<Vec<Paused>> {
    let mut paused = Vec::new();
    if !has_table(connection, "paused_access").await? {
        return Ok(paused);
    }
    for kind in kinds_in(connection, database).await? {
        let query = format!(
            "SELECT id, title FROM ({}) AS working (id, title) JOIN paused_access USING (id) ORDER BY title, id",
            kind.rows
        );
        let rows: Vec<(Uuid, String)> = sqlx::query_as(AssertSqlSafe(query))
            .fetch_all(&mut *connection)
            .await
            .with_context(|| format!("cannot list the paused {}", kind.name))?;
        paused.extend(
            rows.into_iter()
                .map(|(id, title)| Paused { kind, id, title }),
        );
    }
    Ok(paused)
}

/// Resumes what one of these words means: `all`, a kind, or an id. Returns what was resumed.
///
/// # Errors
/// Fails without a change when a word means nothing, and when a database does not answer.
pub async fn resume(server: &Server, words: &[String]) -> anyhow::Result<Vec<Paused>> {
    let paused = list(server).await?;
    let means = |word: &str, one: &Paused| {
        word == "all" || word == one.kind.name || word.parse() == Ok(one.id)
    };
    for word in words {
        anyhow::ensure!(
            word == "all"
                || KINDS.iter().any(|kind| kind.name == word)
                || paused.iter().any(|one| means(word, one)),
            "{word:?} is not paused; name an id that `hexcab paused` lists, all, or one of {}",
            KINDS.each_ref().map(|kind| kind.name).join(", ")
        );
    }
    let (resumed, kept): (Vec<Paused>, Vec<Paused>) = paused
        .into_iter()
        .partition(|one| words.iter().any(|word| means(word, one)));
    let kept: Vec<Uuid> = kept.iter().map(|one| one.id).collect();
    for database in databases(server).await? {
        let mut connection = server.connect(database).await?;
        resume_all_but(&mut connection, &kept).await?;
        connection.close().await?;
    }
    Ok(resumed)
}

/// Also forgets what was revoked meanwhile, so that an operator who is invited again can sign in.
pub(super) async fn resume_all_but(
    connection: &mut PgConnection,
    kept: &[Uuid],
) -> anyhow::Result<()> {
    if has_table(connection, "paused_access").await? {
        sqlx::query("DELETE FROM paused_access WHERE id <> ALL ($1)")
            .bind(kept)
            .execute(connection)
            .await
            .context("cannot resume the access")?;
    }
    Ok(())
}

pub(super) async fn databases(server: &Server) -> anyhow::Result<Vec<&'static str>> {
    let existing = server.databases().await?;
    Ok(DATABASES
        .into_iter()
        .filter(|name| existing.contains(name))
        .collect())
}

/// A line for each kind, and below it one for each of its first `most`.
pub(crate) fn describe(paused: &[Paused], most: usize) -> String {
    let mut lines = Vec::new();
    for of_kind in paused.chunk_by(|a, b| a.kind.name == b.kind.name) {
        lines.push(format!("  {}:\n", of_kind[0].kind.name));
        let listed = of_kind.iter().take(most);
        lines.extend(listed.map(|one| format!("    {}  {:?}\n", one.id, one.title)));
        if of_kind.len() > most {
            let more = of_kind.len() - most;
            lines.push(format!(
                "    and {more} more, which `hexcab paused` lists\n"
            ));
        }
    }
    lines.concat()
}
