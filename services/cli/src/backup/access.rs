//! A restore brings back every access that was withdrawn after the backup, and nothing says which
//! that was. So operators are signed out, and the owner gets a list to confirm.

use anyhow::Context as _;
use sqlx::Connection as _;

use super::{
    open_trips,
    server::{Server, has_table},
};

/// The checklist in the directory of a restored city.
pub const CHECKLIST_FILE: &str = "after-restore.txt";

/// Each statement with the table that it needs, which the backup of an earlier release can lack.
const SIGN_OUT: [(&str, &str); 2] = [
    (
        "sessions",
        "DELETE FROM sessions s USING accounts a WHERE a.account_id = s.account_id AND a.role = 'OPERATOR'",
    ),
    // An invitation that was used or withdrawn since would work again.
    (
        "operator_links",
        "DELETE FROM operator_links WHERE set_up_id IS NULL",
    ),
];

const ACCESS: [(&str, &str); 4] = [
    (
        "operators",
        "SELECT 'operator', email FROM accounts WHERE role = 'OPERATOR' ORDER BY email",
    ),
    (
        "api_keys",
        "SELECT 'API key', title FROM api_keys WHERE end_time IS NULL ORDER BY title",
    ),
    (
        "customer_desks",
        "SELECT 'desk', title FROM customer_desks ORDER BY title",
    ),
    (
        "position_keys",
        "SELECT 'tracker key', title FROM position_keys WHERE end_time IS NULL ORDER BY title",
    ),
];

const LOST: &str = "\
These are lost if they are newer than the backup:
  pre-bookings, and their edits and cancellations; those callers still expect a car
  rides in cash, at the terminal and on account, with their receipts and invoices
  card payments and refunds; `hexcab reconcile` lists and adopts them
  suspensions of drivers, their new bank accounts, changed passwords and revoked vouchers";

/// # Errors
/// Fails when the database of identity refuses a change.
pub async fn sign_out_operators(server: &Server) -> anyhow::Result<()> {
    let mut identity = server.connect("identity").await?;
    for (table, statement) in SIGN_OUT {
        if has_table(&mut identity, table).await? {
            sqlx::query(statement)
                .execute(&mut identity)
                .await
                .context("cannot end the sessions of operators")?;
        }
    }
    Ok(identity.close().await?)
}

/// What the owner has to confirm, and what may be lost.
///
/// # Errors
/// Fails when the database of identity does not answer.
pub async fn checklist(server: &Server) -> anyhow::Result<String> {
    let mut lines = Vec::new();
    if server.databases().await?.contains(&"identity") {
        let mut identity = server.connect("identity").await?;
        for (table, query) in ACCESS {
            if has_table(&mut identity, table).await? {
                let rows: Vec<(String, String)> =
                    sqlx::query_as(query).fetch_all(&mut identity).await?;
                lines.extend(
                    rows.iter()
                        .map(|(kind, name)| format!("  {kind} {name:?}\n")),
                );
            }
        }
        identity.close().await?;
    }
    let trips = open_trips::list(server).await?;
    if lines.is_empty() {
        return Ok(trips + LOST);
    }
    Ok(format!(
        "Operators are signed out. These have access; remove again what you removed after the backup:\n{}{trips}{LOST}",
        lines.concat()
    ))
}
