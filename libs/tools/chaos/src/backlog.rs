//! Finds the work that a city must still complete after the last fault. The city has recovered when
//! nothing is left.
//!
//! New rides start all the time, so only work that existed before the end of the faults counts. The
//! databases are only read.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use anyhow::Context as _;
use hexcab_chassis::Clock;
use hexcab_stack::{Stack, terminal};
use hexcab_types::Timestamp;
use hexcab_verify::{Databases, across, rows};
use sqlx::PgConnection;

const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// The interval between two progress messages.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);
/// How late a deadline may be processed, in real seconds.
const SLACK_S: f64 = 5.0;

#[derive(Debug, Clone, PartialEq)]
pub struct Recovery {
    /// How long the recovery took, or `None` if it did not end in time.
    pub took: Option<Duration>,
    /// The number of remaining items by kind. It is empty after a complete recovery.
    pub left: BTreeMap<String, usize>,
}

/// Waits until the work that exists now is completed, for at most `timeout`.
///
/// # Errors
/// Fails when a database still cannot be read at the end of the timeout.
pub async fn wait_for_recovery(
    stack: &Stack,
    city: &Clock,
    timeout: Duration,
) -> anyhow::Result<Recovery> {
    let started_at = Instant::now();
    let faults_ended = Clock::system().now();
    let mut last_progress = started_at;
    loop {
        let remaining = remaining_work(stack, city, faults_ended).await;
        let took = started_at.elapsed();
        let timed_out = took >= timeout;
        if last_progress.elapsed() >= PROGRESS_INTERVAL {
            last_progress = Instant::now();
            terminal::step(format_args!(
                "{:>6.1} s  {}",
                took.as_secs_f64(),
                describe(&remaining)
            ));
        }
        match remaining {
            Ok(left) if left.is_empty() => {
                return Ok(Recovery {
                    took: (!timed_out).then_some(took),
                    left,
                });
            }
            Ok(left) if timed_out => return Ok(Recovery { took: None, left }),
            Err(error) if timed_out => return Err(error),
            // Postgres may still be restarting.
            Ok(_) | Err(_) => tokio::time::sleep(CHECK_INTERVAL).await,
        }
    }
}

fn describe(remaining: &anyhow::Result<BTreeMap<String, usize>>) -> String {
    match remaining {
        Ok(left) => {
            let each: Vec<String> = left.iter().map(|(what, n)| format!("{n} {what}")).collect();
            format!("remaining: {}", each.join(", "))
        }
        Err(error) => format!("cannot read the remaining work: {error:#}"),
    }
}

/// Counts the remaining work from before the end of the faults (real time), by kind.
async fn remaining_work(
    stack: &Stack,
    city: &Clock,
    faults_ended: Timestamp,
) -> anyhow::Result<BTreeMap<String, usize>> {
    let mut left = BTreeMap::new();
    for node in stack.nodes() {
        if let Some(problem) = stack.problem(node).await {
            left.insert(format!("{node} {problem}"), 1);
        }
    }
    // The databases are read only when all processes are healthy; Postgres is one of them.
    if left.is_empty() {
        let mut databases = Databases::open(&stack.file().postgres).await?;
        left = remaining_in_databases(&mut databases, faults_ended).await?;
        let slack_s = SLACK_S * city.speed().max(1.0);
        let overdue = rows::deadlines_are_kept(&mut databases.trip, city.now(), slack_s).await?;
        left.insert("missed deadlines".to_owned(), overdue.violations);
        left.retain(|_, count| *count > 0);
    }
    Ok(left)
}

async fn remaining_in_databases(
    databases: &mut Databases,
    faults_ended: Timestamp,
) -> anyhow::Result<BTreeMap<String, usize>> {
    const OUTBOX: &str = "SELECT count(*) FROM outbox o, outbox_cursor c
        WHERE (o.tx_id, o.seq) > (c.tx_id, c.seq) AND o.write_time <= $1";
    const WORK: &str = "SELECT count(*) FROM work WHERE finished_at IS NULL AND created_at <= $1";
    const UNKNOWN: &str = "SELECT count(*) FROM intents i WHERE state = 'UNKNOWN' AND EXISTS
        (SELECT FROM work w WHERE w.intent = i.id AND w.finished_at IS NULL AND w.created_at <= $1)";
    let mut left = BTreeMap::new();
    let outboxes = [
        ("trip", &mut databases.trip),
        ("payment", &mut databases.payment),
        ("pricing", &mut databases.pricing),
    ];
    for (name, database) in outboxes {
        let count = count(database, OUTBOX, faults_ended).await?;
        left.insert(format!("events in the outbox of {name}"), count);
    }
    let payment = &mut databases.payment;
    left.insert(
        "work of payment".to_owned(),
        count(payment, WORK, faults_ended).await?,
    );
    left.insert(
        "unknown intents".to_owned(),
        count(payment, UNKNOWN, faults_ended).await?,
    );
    for (name, count) in across::undelivered(databases, faults_ended).await? {
        left.insert(format!("undelivered {name}"), count);
    }
    Ok(left)
}

async fn count(
    database: &mut PgConnection,
    sql: &'static str,
    faults_ended: Timestamp,
) -> anyhow::Result<usize> {
    let count: i64 = sqlx::query_scalar(sql)
        .bind(faults_ended)
        .fetch_one(database)
        .await
        .context("cannot count the remaining work")?;
    Ok(usize::try_from(count)?)
}

#[cfg(test)]
mod tests;
