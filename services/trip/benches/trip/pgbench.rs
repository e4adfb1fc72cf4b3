//! Runs pgbench with the captured statement of the service, in one round trip or split into six.
//!
//! The ids of each trip come from a table, with one SELECT per trip whose time is subtracted from
//! the result. All other values are those of the captured trip. pgbench sends all values as text.

use std::{collections::BTreeMap, fmt::Write as _, process::Stdio};

use anyhow::{Context as _, bail, ensure};
use hexcab_bench::pgbench::number;
use sqlx::{PgConnection, Row as _};
use tokio::process::Command;
use uuid::Uuid;

use super::{CLIENTS, STEPS, capture::Captured, stack::Stack, trips::PreparedTrip};

pub struct PgbenchResult {
    /// Transitions per second.
    pub per_second: f64,
    /// The mean latency of a transition, in milliseconds.
    pub mean_ms: f64,
    /// The number of trips that were not completed because a transaction was rolled back.
    pub failed: u64,
}

/// The variables that differ between trips.
const TRIP_VARIABLES: [&str; 3] = ["trip", "driver", "row_location"];

pub async fn one_round_trip(
    stack: &Stack,
    captured: &Captured,
    trips: &[PreparedTrip],
) -> anyhow::Result<PgbenchResult> {
    let mut script = Script::new(captured, trips.len() / CLIENTS);
    for step in 0..STEPS {
        script.statement(step, &captured.sql.clone(), " \\gset");
    }
    run(stack, &script, trips).await
}

/// Runs the same work in six round trips: BEGIN, claim, read, update, insert the event, COMMIT.
pub async fn six_round_trips(
    stack: &Stack,
    captured: &Captured,
    trips: &[PreparedTrip],
) -> anyhow::Result<PgbenchResult> {
    let sql = &captured.sql;
    let part = |from: &str, to: &str| {
        let begin = sql.find(from).with_context(|| format!("no {from:?}"))?;
        let end = sql[begin..]
            .find(to)
            .with_context(|| format!("no {to:?}"))?;
        anyhow::Ok(sql[begin..begin + end].trim_end().to_owned())
    };
    let change = format!(
        "{} RETURNING ctid::text AS row_location",
        part("UPDATE ONLY trips", "RETURNING")?
    );
    let mut script = Script::new(captured, trips.len() / CLIENTS);
    for step in 0..STEPS {
        script.line("BEGIN ISOLATION LEVEL SERIALIZABLE;");
        script.named(step, "INSERT INTO requests (request_id, body_hash, asked_at, trip, version) VALUES (:request::uuid, :hash::bytea, now(), :trip::uuid, :version::bigint);");
        script.named(step, "SELECT * FROM ONLY trips WHERE id = :trip::uuid;");
        script.statement(step, &change, " \\gset");
        script.named(step, "WITH new_event AS (INSERT INTO trip_events (trip, version, kind, occurred_at, event, payload) VALUES (:trip::uuid, :version::bigint, :kind, now(), :event::uuid, :payload::bytea) RETURNING trip, occurred_at, event, payload) INSERT INTO outbox (event_id, topic, key, kind, source, subject, occur_time, payload) SELECT event, 'hexcab.trip.v1', 'sf', 'hexcab.trip.v1', 'trip', 'trips/' || trip, occurred_at, payload FROM new_event;");
        script.line("COMMIT;");
    }
    run(stack, &script, trips).await
}

struct Script<'a> {
    captured: &'a Captured,
    text: String,
    /// Values that are the same for all trips, by variable name.
    constants: BTreeMap<String, String>,
    trips_each: usize,
    /// The indexes of the captured parameters, from 0.
    request: usize,
    event: usize,
    hash: usize,
    payload: usize,
    kind: usize,
    version: usize,
    row_location: usize,
    /// Deadlines in the captured values. They have passed, so the sweeper would change the trips.
    deadlines: [usize; 2],
}

/// A deadline that does not pass during the benchmark.
const LATER: &str = "2100-01-01 00:00:00+00";

impl<'a> Script<'a> {
    fn new(captured: &'a Captured, trips_each: usize) -> Self {
        let cast = |of: &str| {
            let at = captured
                .sql
                .find(of)
                .unwrap_or_else(|| panic!("no {of} in {}", captured.sql));
            let digits = &captured.sql[..at];
            let from = digits.rfind('$').unwrap() + 1;
            digits[from..].parse::<usize>().unwrap() - 1
        };
        let after = |of: &str| {
            let at = captured.sql.find(of).unwrap() + of.len();
            let digits: String = captured.sql[at..]
                .chars()
                .take_while(char::is_ascii_digit)
                .collect();
            digits.parse::<usize>().unwrap() - 1
        };
        let mut own = captured.sql.match_indices("::uuid");
        let uuid = |at: Option<(usize, &str)>| {
            let digits = &captured.sql[..at.unwrap().0];
            digits[digits.rfind('$').unwrap() + 1..]
                .parse::<usize>()
                .unwrap()
                - 1
        };
        // The statement has the event's id first, and then the request's.
        let event = uuid(own.next());
        let request = uuid(own.next());
        let mut bytes = captured.sql.match_indices("::bytea");
        let payload = uuid(bytes.next());
        let hash = uuid(bytes.next());
        let mut script = Self {
            captured,
            text: String::new(),
            constants: BTreeMap::new(),
            trips_each,
            request,
            event,
            hash,
            payload,
            kind: after("last_event = $"),
            version: after("AND version = $"),
            row_location: cast("::text::tid"),
            deadlines: [after("offer_expires_at = $"), after("stalls_at = $")],
        };
        script.line("\\set n :client_id * :trips_each + :k");
        script.line("\\set k :k + 1");
        let mut names: Vec<String> = TRIP_VARIABLES.map(str::to_owned).to_vec();
        for step in 0..STEPS {
            names.push(format!("request{step}"));
            names.push(format!("event{step}"));
        }
        let columns: Vec<String> = names
            .iter()
            .enumerate()
            .map(|(n, name)| format!("v[{}] AS {name}", n + 1))
            .collect();
        script.line(&format!(
            "SELECT {} FROM bench_trips WHERE n = :n \\gset",
            columns.join(", ")
        ));
        script
    }

    fn line(&mut self, line: &str) {
        self.text.push_str(line);
        self.text.push('\n');
    }

    /// Adds a statement, and replaces its parameters by the variables of this step.
    fn statement(&mut self, step: usize, sql: &str, end: &str) {
        let mut line = String::new();
        let mut rest = sql;
        while let Some((before, after)) = rest.split_once('$') {
            let digits = after.chars().take_while(char::is_ascii_digit).count();
            let n: usize = after[..digits].parse().unwrap();
            let name = self.variable(step, n - 1);
            let _ = write!(line, "{before}:{name}");
            rest = &after[digits..];
        }
        line.push_str(rest);
        let line = line.split_whitespace().collect::<Vec<_>>().join(" ");
        self.line(&format!("{line}{end}"));
    }

    /// Adds a statement with named placeholders, and replaces them by the variables of this step.
    fn named(&mut self, step: usize, sql: &str) {
        let mut line = sql.to_owned();
        for (name, n) in [
            (":request", self.request),
            (":hash", self.hash),
            (":version", self.version),
            (":kind", self.kind),
            (":event", self.event),
            (":payload", self.payload),
        ] {
            if line.contains(name) {
                let variable = self.variable(step, n);
                line = line.replace(name, &format!(":{variable}"));
            }
        }
        self.line(&line);
    }

    /// The variable for a captured parameter. pgbench sends NULL for a variable that is not
    /// defined.
    fn variable(&mut self, step: usize, n: usize) -> String {
        let trip_ids = &self.captured.trip_ids;
        let Some(value) = &self.captured.values[step][n] else {
            return "null".to_owned();
        };
        if n == self.request {
            format!("request{step}")
        } else if n == self.event {
            format!("event{step}")
        } else if n == self.row_location {
            "row_location".to_owned()
        } else if *value == trip_ids.trip.trim_start_matches("trips/") {
            "trip".to_owned()
        } else if *value == trip_ids.driver.uuid().to_string() {
            "driver".to_owned()
        } else {
            let name = format!("p{step}_{n}");
            let is_deadline = self.deadlines.contains(&n);
            let value = if is_deadline { LATER } else { value };
            self.constants.insert(name.clone(), value.to_owned());
            name
        }
    }
}

async fn run(
    stack: &Stack,
    script: &Script<'_>,
    trips: &[PreparedTrip],
) -> anyhow::Result<PgbenchResult> {
    let mut connection = stack.connect().await?;
    tables(&mut connection, trips).await?;
    let file = stack.server.folder().join("bench.sql");
    std::fs::write(&file, &script.text)?;
    let url = stack.url();
    let (credentials, server) = url
        .trim_start_matches("postgres://")
        .split_once('@')
        .context("a URL with a user")?;
    let (user, password) = credentials.split_once(':').context("a password")?;
    let (address, database) = server.split_once('/').context("a database")?;
    let (host, port) = address.split_once(':').context("a port")?;
    let mut pgbench = Command::new("pgbench");
    pgbench
        .env("PGPASSWORD", password)
        .env(
            "PGOPTIONS",
            "-c default_transaction_isolation=serializable -c plan_cache_mode=force_generic_plan",
        )
        .args(["-h", host, "-p", port, "-U", user])
        .args([
            "--no-vacuum",
            "--protocol",
            "prepared",
            "--report-per-command",
        ])
        .args(["--client", &CLIENTS.to_string(), "--jobs", "2"])
        .args(["--transactions", &script.trips_each.to_string()])
        .args([
            "-D",
            "k=0",
            "-D",
            &format!("trips_each={}", script.trips_each),
        ])
        .arg("--file")
        .arg(&file)
        .stdin(Stdio::null());
    for (name, value) in &script.constants {
        pgbench.arg("-D").arg(format!("{name}={value}"));
    }
    let output = pgbench
        .arg(database)
        .output()
        .await
        .context("cannot run pgbench (it comes with Postgres)")?;
    let output_text = String::from_utf8_lossy(&output.stdout);
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "pgbench: {errors}\n{output_text}");
    read(&output_text).with_context(|| format!("{errors}\n{output_text}"))
}

/// Parses the output of pgbench, and subtracts the time of the SELECT for each trip.
fn read(output_text: &str) -> anyhow::Result<PgbenchResult> {
    let lives_per_second = number(output_text, "tps = ")?;
    let failed = number(output_text, "number of failed transactions:").unwrap_or(0.0);
    let mut commands = output_text
        .lines()
        .skip_while(|line| !line.starts_with("statement latencies"))
        .skip(1)
        .filter_map(|line| {
            let mut words = line.split_whitespace();
            let latency: f64 = words.next()?.parse().ok()?;
            Some((latency, line.contains("FROM bench_trips")))
        })
        .peekable();
    if commands.peek().is_none() {
        bail!("no latencies by statement");
    }
    let (all, finding) = commands.fold((0.0, 0.0), |(all, finding), (latency, is_finding)| {
        (
            all + latency,
            if is_finding {
                finding + latency
            } else {
                finding
            },
        )
    });
    let carrying = all - finding;
    Ok(PgbenchResult {
        per_second: lives_per_second * STEPS as f64 * all / carrying,
        mean_ms: carrying / STEPS as f64,
        failed: failed as u64,
    })
}

/// Creates the table with the ids and row locations of the trips.
async fn tables(connection: &mut PgConnection, trips: &[PreparedTrip]) -> anyhow::Result<()> {
    sqlx::raw_sql(
        "DROP TABLE IF EXISTS bench_trips;
         CREATE UNLOGGED TABLE bench_trips (n int PRIMARY KEY, v text[] NOT NULL)",
    )
    .execute(&mut *connection)
    .await?;
    for (chunk, trips) in trips.chunks(500).enumerate() {
        let ids: Vec<Uuid> = trips
            .iter()
            .map(|trip_ids| trip_ids.trip.trim_start_matches("trips/").parse())
            .collect::<Result<_, _>>()?;
        let locations: BTreeMap<Uuid, String> =
            sqlx::query("SELECT id, ctid::text AS row_location FROM trips WHERE id = ANY ($1)")
                .bind(&ids)
                .fetch_all(&mut *connection)
                .await?
                .iter()
                .map(|row| (row.get("id"), row.get("row_location")))
                .collect();
        let mut insert = sqlx::QueryBuilder::new("INSERT INTO bench_trips (n, v) ");
        insert.push_values(
            trips.iter().zip(&ids).enumerate(),
            |mut row, (n, (trip_ids, id))| {
                let mut values = vec![
                    id.to_string(),
                    trip_ids.driver.uuid().to_string(),
                    locations.get(id).cloned().unwrap_or_default(),
                ];
                for _ in 0..STEPS {
                    values.push(Uuid::new_v4().to_string());
                    values.push(hexcab_bus::outbox::new_id().uuid().to_string());
                }
                row.push_bind(i32::try_from(chunk * 500 + n).unwrap());
                row.push_bind(values);
            },
        );
        insert.build().execute(&mut *connection).await?;
    }
    sqlx::raw_sql("ANALYZE bench_trips")
        .execute(connection)
        .await?;
    Ok(())
}
