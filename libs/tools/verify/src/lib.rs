//! Checks the invariants of a city (see `docs/internals/guards.md`), its ledger and its events against the
//! rows of the live databases, and its traces against the rides.
//!
//! - [`rows`]: checks that need one SQL statement on one database.
//! - [`history`]: checks that read the events of each trip in order.
//! - [`money`]: compares the money in trips, payment intents, the ledger and the payment processor.
//! - [`receipts`]: checks the numbers of receipts.
//! - [`invoices`]: compares the rides on account with their invoices and the ledger.
//! - [`credit`]: compares the rides on account with credit limits and vouchers.
//! - [`across`]: compares outboxes with inboxes.
//! - [`messages`]: compares the messages to riders and drivers with the events of their trips.
//! - [`trace_index`] stores the received spans; [`rides`] checks that each ride is one connected
//!   trace.
//! - [`promises`]: reads where riders and drivers were let down, although the books agree.
//! - [`round`] runs the checks in order, and repeats them.
//! - [`funnel`] counts what happened to the requests; [`summary`] prints the results.
//!
//! Invariants: every database session is read-only. A check reports how many rows it read, so that
//! a check without data is visible. Events between services get a limited time to arrive before
//! they count as missing. Nothing is repaired.

// Replaces the standard macro, so that no command prints users' text unfiltered.
#[macro_use(println)]
extern crate hexcab_text;

pub mod across;
mod credit;
pub mod funnel;
mod history;
mod invoices;
mod messages;
mod money;
pub mod promises;
mod receipts;
pub mod rides;
mod round;
pub mod rows;
pub mod summary;
pub mod trace_index;

use anyhow::Context as _;
use serde::Serialize;
use sqlx::{AssertSqlSafe, Connection as _, PgConnection, Row as _};

pub use self::round::{run_checks, run_checks_at_rest};

/// The largest number of violations that a check lists.
pub(crate) const MAX_FINDINGS: usize = 20;
/// How many differences between two databases a check remembers for its next round.
const MAX_TRACKED: usize = 10_000;

/// Read-only sessions to the databases of a city.
#[derive(Debug)]
pub struct Databases {
    pub trip: PgConnection,
    /// The database of payment, with the intents and the ledger.
    pub payment: PgConnection,
    pub pricing: PgConnection,
    /// The database of the sandbox payment processor, if the city uses it.
    pub sandbox: Option<PgConnection>,
    /// The database of notification, if the city has this service.
    pub notification: Option<PgConnection>,
}

impl Databases {
    /// Opens the databases on the server with this URL.
    ///
    /// # Errors
    /// Fails when one of them cannot be opened.
    pub async fn open(server: &str) -> anyhow::Result<Self> {
        let url = |database: &str| database_url(server, database);
        // Without payments, the city uses another processor.
        let sandbox = open_if_used(&url("sandbox"), "payment_intents").await?;
        let sandbox = match sandbox {
            Some(mut sandbox) => has_payments(&mut sandbox).await?.then_some(sandbox),
            None => None,
        };
        Ok(Self {
            trip: open(&url("trip")).await?,
            payment: open(&url("payment")).await?,
            pricing: open(&url("pricing")).await?,
            sandbox,
            notification: open_if_used(&url("notification"), "inbox").await?,
        })
    }

    /// Gives statements the time and the memory for years of rides.
    pub async fn allow_long_statements(&mut self) -> anyhow::Result<()> {
        const SETTINGS: &str = "SET statement_timeout = '2h'; SET work_mem = '64MB'";
        let all = [&mut self.trip, &mut self.payment, &mut self.pricing];
        for database in all.into_iter().chain(&mut self.notification) {
            let set = sqlx::raw_sql(SETTINGS).execute(database).await;
            set.context("cannot prepare a database session")?;
        }
        Ok(())
    }
}

/// Returns the URL of a database on this server. The URL of the server can have the name of another
/// database, and parameters such as `?sslmode=require`, which apply to all databases.
pub fn database_url(server: &str, database: &str) -> String {
    let (address, parameters) = server.split_at(server.find('?').unwrap_or(server.len()));
    let host = address.find("://").map_or(0, |at| at + "://".len());
    let end = address[host..]
        .find('/')
        .map_or(address.len(), |at| host + at);
    format!("{}/{database}{parameters}", &address[..end])
}

async fn has_payments(sandbox: &mut PgConnection) -> anyhow::Result<bool> {
    sqlx::query_scalar("SELECT EXISTS (SELECT FROM payment_intents)")
        .fetch_one(sandbox)
        .await
        .context("cannot read the payments of the sandbox")
}

/// Opens the database of a service that not every city has. Returns `None` if the service has not
/// created this table.
async fn open_if_used(url: &str, table: &str) -> anyhow::Result<Option<PgConnection>> {
    /// Postgres' code for a database that does not exist.
    const NO_DATABASE: &str = "3D000";
    let mut database = match open(url).await {
        Ok(database) => database,
        Err(error) => {
            let cause = error.downcast_ref::<sqlx::Error>();
            let code = cause.and_then(|cause| cause.as_database_error()?.code());
            return match code.as_deref() {
                Some(NO_DATABASE) => Ok(None),
                Some(_) | None => Err(error),
            };
        }
    };
    Ok(has_table(&mut database, table).await?.then_some(database))
}

/// Whether a migration has created this table. Backups and new cities lack some.
pub async fn has_table(database: &mut PgConnection, table: &str) -> anyhow::Result<bool> {
    sqlx::query_scalar("SELECT to_regclass($1) IS NOT NULL")
        .bind(table)
        .fetch_one(database)
        .await
        .with_context(|| format!("cannot look for the table {table}"))
}

/// Opens a read-only session.
///
/// # Errors
/// Fails when the database cannot be reached.
pub async fn open(url: &str) -> anyhow::Result<PgConnection> {
    let options = hexcab_pg::connect_options(url)?;
    let name = options.get_database().unwrap_or_default().to_owned();
    let options = options.options([
        ("default_transaction_read_only", "on"),
        ("statement_timeout", "120s"),
        // Compiling the larger queries takes longer than running them.
        ("jit", "off"),
    ]);
    PgConnection::connect_with(&options)
        .await
        .with_context(|| format!("cannot open database {name}"))
}

/// One row that violates a rule.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Finding {
    /// The id of the trip, intent, event or account.
    pub id: String,
    pub detail: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct CheckResult {
    /// The name of the check, such as `I2 history`.
    pub name: &'static str,
    #[serde(rename = "says")]
    pub rule: &'static str,
    #[serde(rename = "looked_at")]
    pub rows_checked: usize,
    pub violations: usize,
    /// The first [`MAX_FINDINGS`] violations.
    pub findings: Vec<Finding>,
}

impl CheckResult {
    pub fn new(
        name: &'static str,
        rule: &'static str,
        rows_checked: usize,
        mut findings: Vec<Finding>,
    ) -> Self {
        let violations = findings.len();
        findings.truncate(MAX_FINDINGS);
        Self {
            name,
            rule,
            rows_checked,
            violations,
            findings,
        }
    }

    /// Adds the result of more rows.
    fn add(&mut self, rows_checked: usize, findings: Vec<Finding>) {
        self.rows_checked += rows_checked;
        self.violations += findings.len();
        self.findings.extend(findings);
        self.findings.truncate(MAX_TRACKED);
    }

    /// The result of a comparison in which each ride in progress can be a finding. It must be
    /// [`Self::shortened`] before it leaves this crate.
    fn tracked(
        name: &'static str,
        rule: &'static str,
        rows_checked: usize,
        findings: Vec<Finding>,
    ) -> Self {
        let mut result = Self::new(name, rule, 0, Vec::new());
        result.add(rows_checked, findings);
        result
    }

    fn shortened(mut self) -> Self {
        self.findings.truncate(MAX_FINDINGS);
        self
    }
}

#[derive(Debug)]
pub(crate) struct SqlCheck {
    /// See [`CheckResult::name`].
    pub name: &'static str,
    /// See [`CheckResult::rule`].
    pub rule: &'static str,
    /// Counts the checked rows: `SELECT count(*) FROM …`.
    pub count_sql: &'static str,
    /// Selects the violations: `SELECT …::text AS id, … AS detail FROM …`.
    pub violations_sql: &'static str,
}

impl SqlCheck {
    pub async fn run(&self, database: &mut PgConnection) -> anyhow::Result<CheckResult> {
        let query = async {
            let rows_checked: i64 = sqlx::query_scalar(self.count_sql)
                .fetch_one(&mut *database)
                .await?;
            // The window function counts all violations, because it runs before the LIMIT.
            let sql = format!(
                "SELECT id, detail, count(*) OVER () AS n FROM ({}) AS violations ORDER BY id LIMIT {MAX_FINDINGS}",
                self.violations_sql
            );
            // The SQL consists only of constants in this module.
            let rows = sqlx::query(AssertSqlSafe(sql))
                .fetch_all(&mut *database)
                .await?;
            let violations: i64 = rows.first().map_or(Ok(0), |row| row.try_get("n"))?;
            let finding = |row: &sqlx::postgres::PgRow| -> Result<Finding, sqlx::Error> {
                Ok(Finding {
                    id: row.try_get("id")?,
                    detail: row.try_get("detail")?,
                })
            };
            let findings = rows
                .iter()
                .map(finding)
                .collect::<Result<_, sqlx::Error>>()?;
            Ok::<_, sqlx::Error>((rows_checked, violations, findings))
        };
        let (rows_checked, violations, findings) = query
            .await
            .with_context(|| format!("cannot run the check {}", self.name))?;
        Ok(CheckResult {
            name: self.name,
            rule: self.rule,
            rows_checked: usize::try_from(rows_checked)?,
            violations: usize::try_from(violations)?,
            findings,
        })
    }
}

pub fn violations(results: &[CheckResult]) -> usize {
    results.iter().map(|result| result.violations).sum()
}

#[cfg(test)]
mod tests;
