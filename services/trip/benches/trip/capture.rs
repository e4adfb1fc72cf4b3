//! Reads the statement that the service sends from the log of Postgres, so that pgbench always
//! sends the same one.

use anyhow::{Context as _, ensure};
use hdrhistogram::Histogram;

use super::{
    STEPS, load,
    stack::Stack,
    trips::{self, PreparedTrip},
};

/// The statement of a transition, which is the same for all, and its values.
pub struct Captured {
    pub sql: String,
    /// The parameters of each transition as text, or `None` for NULL.
    pub values: Vec<Vec<Option<String>>>,
    pub trip_ids: PreparedTrip,
}

/// Logs all statements while the service executes the commands of one trip.
pub async fn one_trip_log(stack: &mut Stack) -> anyhow::Result<Captured> {
    log_statements(stack, "ALTER DATABASE trip SET log_statement = 'all'").await?;
    stack.serve().await?;
    let trip_ids = trips::prepare(stack, 1)
        .await?
        .into_iter()
        .next()
        .context("the service created no trip")?;
    let mut client = stack.clients()?.remove(0);
    load::run_trip(&mut client, &trip_ids, &mut Histogram::new(3)?).await?;
    log_statements(stack, "ALTER DATABASE trip RESET log_statement").await?;
    let log = std::fs::read_to_string(stack.postgres_log()).context("cannot read Postgres' log")?;
    let changes = executions(&log)
        .filter(|(sql, values)| {
            sql.contains("UPDATE ONLY trips") && mentions_trip(values, &trip_ids)
        })
        .collect::<Vec<_>>();
    ensure!(
        changes.len() == STEPS,
        "{STEPS} transitions of a trip sent {} statements that change it; the benchmark needs one for each",
        changes.len()
    );
    let sql = changes[0].0.clone();
    ensure!(
        changes.iter().all(|(other, _)| *other == sql),
        "the transitions sent different statements; the benchmark needs the same one"
    );
    Ok(Captured {
        sql,
        values: changes.into_iter().map(|(_, values)| values).collect(),
        trip_ids,
    })
}

async fn log_statements(stack: &Stack, sql: &'static str) -> anyhow::Result<()> {
    let mut connection = stack.connect().await?;
    sqlx::raw_sql(sql).execute(&mut connection).await?;
    Ok(())
}

fn mentions_trip(values: &[Option<String>], trip_ids: &PreparedTrip) -> bool {
    let trip = trip_ids.trip.trim_start_matches("trips/");
    values.iter().flatten().any(|value| value == trip)
}

/// Finds the executions of prepared statements in the log, with their text and parameters.
fn executions(log: &str) -> impl Iterator<Item = (String, Vec<Option<String>>)> {
    log.split("LOG:  execute ").skip(1).filter_map(|entry| {
        let (_, entry) = entry.split_once(": ")?;
        let (sql, detail) = entry.split_once("DETAIL:  parameters: ")?;
        // The prefix of the DETAIL line is at the end: date, time, time zone and process.
        let sql = sql.rsplit_once('\n')?.0;
        Some((sql.trim().to_owned(), parameters(detail)))
    })
}

/// Parses `$1 = 'x', $2 = NULL, …`.
fn parameters(detail: &str) -> Vec<Option<String>> {
    let mut values = Vec::new();
    let mut rest = detail;
    while let Some(after) = rest.strip_prefix(&format!("${} = ", values.len() + 1)) {
        let (value, left) = value(after);
        values.push(value);
        rest = left.strip_prefix(", ").unwrap_or(left);
    }
    values
}

/// Parses a value and returns the rest of the text. The value is NULL, or quoted with doubled
/// quotes inside.
fn value(text: &str) -> (Option<String>, &str) {
    let Some(mut rest) = text.strip_prefix('\'') else {
        return (None, text.strip_prefix("NULL").unwrap_or(text));
    };
    let mut value = String::new();
    loop {
        let Some((part, after)) = rest.split_once('\'') else {
            return (Some(value), "");
        };
        value.push_str(part);
        match after.strip_prefix('\'') {
            Some(more) => {
                value.push('\'');
                rest = more;
            }
            None => return (Some(value), after),
        }
    }
}
