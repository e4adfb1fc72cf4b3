//! A city stays cheap: it sends PostgreSQL few statements for a ride, and few while drivers only
//! wait.

use std::{collections::HashSet, path::Path, time::Duration};

use hexcab_e2e::{
    City, Driver, Rider, binary, embedded_settings, eventually, new_key, san_francisco,
};
use hexcab_proto::identity::v1::{
    SuspendDriverRequest, driver_service_client::DriverServiceClient,
};
use sqlx::{Connection as _, FromRow, PgConnection};
use tokio::time::Instant;

use crate::{
    DROPOFF, PICKUP, service_channel,
    sign_in::{Phone, become_driver, is_refused_online},
    start_code,
};

/// The statements of a minute in which [`DRIVERS`] wait.
const IDLE_MINUTE: u32 = 1_400;
/// The statements of a ride up to its receipt, without the kinds that an idle city sends, too.
/// They are about 87 if its events share batches, and 101 on a machine that is too busy for that.
const RIDE: u32 = 95;
/// Only what all of them send counts. The rest depends on timing: a webhook overtakes the
/// processor's response, a batch is split, or a timer of an earlier ride fires.
const RIDES: u32 = 10;
const GROWTH_MAX: f64 = 1.2;
const DRIVERS: usize = 100;
/// A little more than a minute, so that everything that runs once a minute is seen.
const IDLE_TIME: Duration = Duration::from_secs(65);

#[derive(Debug, FromRow)]
struct Statement {
    database: String,
    queryid: i64,
    query: String,
    calls: i64,
}

impl Statement {
    fn kind(&self) -> (&str, i64) {
        (&self.database, self.queryid)
    }
}

pub async fn of_an_idle_minute_and_a_ride_does_not_grow() {
    let dir = tempfile::tempdir().unwrap();
    let city = start_with_statistics(dir.path()).await;
    let suspended = become_driver(&city, &Phone::new("driver").sign_in(&city).await).await;
    let mut waiting = Vec::new();
    for _ in 0..DRIVERS {
        waiting.push(Driver::new(&city, PICKUP.north(5_000.0)).await);
    }
    let rider = Rider::new(&city.api).await;
    let has_vehicle = "SELECT count(*) > 0 /* test */ FROM vehicle_uses";
    // The gateway has learned of the approval when it reports the vehicle.
    wait_for(&city, "identity", has_vehicle).await;

    take_statements(&city).await;
    let began = Instant::now();
    suspend_behind_the_gateway(&city, &suspended).await;
    tokio::time::sleep(IDLE_TIME).await;
    let idle = take_statements(&city).await;
    let minutes = began.elapsed().as_secs_f64() / 60.0;
    is_refused_online(&suspended, "DRIVER_SUSPENDED").await;
    let recorded =
        format!("SELECT count(DISTINCT account_id) >= {DRIVERS} /* test */ FROM driver_work");
    wait_for(&city, "identity", &recorded).await;

    let periodic: HashSet<_> = idle.iter().map(Statement::kind).collect();
    // One of them would get an offer, and ignore it, whenever the driver's position is late.
    Driver::all_go_offline(waiting, &city).await;
    let driver = Driver::new(&city, PICKUP).await;
    let mut rides = Vec::new();
    for number in 1..=RIDES {
        ride_until_receipt(&city, &rider, &driver, number).await;
        let mut ride = take_statements(&city).await;
        ride.retain(|it| !periodic.contains(&it.kind()));
        rides.push(ride);
    }
    let ride = rides.into_iter().reduce(in_both).unwrap();
    city.stop().await;

    let violations = [
        excess("an idle minute", &idle, minutes, IDLE_MINUTE),
        excess("a ride", &ride, 1.0, RIDE),
    ];
    let violations: Vec<String> = violations.into_iter().flatten().collect();
    assert!(violations.is_empty(), "{}", violations.join("\n"));
}

async fn ride_until_receipt(city: &City, rider: &Rider, driver: &Driver, number: u32) {
    let trip = rider.request(PICKUP, DROPOFF).await;
    driver.take(&trip).await;
    let code = start_code(&rider.trip(&trip).await.ok());
    driver.drive(&trip, &code, PICKUP, DROPOFF).await;
    let has_receipt = format!(
        "SELECT count(*) = {number} /* test */ FROM inbox WHERE kind = 'hexcab.payment.v1.ReceiptIssued'"
    );
    wait_for(city, "notification", &has_receipt).await;
}

/// Each statement with the lower of its two counts.
fn in_both(mut first: Vec<Statement>, second: Vec<Statement>) -> Vec<Statement> {
    first.retain_mut(|statement| {
        let same = second.iter().find(|it| it.kind() == statement.kind());
        statement.calls = statement.calls.min(same.map_or(0, |it| it.calls));
        statement.calls > 0
    });
    first
}

fn total(statements: &[Statement]) -> i64 {
    statements.iter().map(|it| it.calls).sum()
}

/// Lists the statements if there are too many for each of `units`.
fn excess(unit: &str, statements: &[Statement], units: f64, usual: u32) -> Option<String> {
    let count = total(statements) as f64 / units;
    eprintln!("{unit} has {count:.0} statements; usual are {usual}");
    let lines: Vec<String> = statements
        .iter()
        .map(|it| format!("{:5} {:13} {:.110}", it.calls, it.database, it.query))
        .collect();
    (count > f64::from(usual) * GROWTH_MAX).then(|| {
        format!(
            "{unit} has {count:.0} statements instead of {usual}:\n{}",
            lines.join("\n")
        )
    })
}

/// Starts a city in real time, whose PostgreSQL counts statements.
async fn start_with_statistics(scratch: &Path) -> City {
    let settings = embedded_settings();
    let rules = scratch.join("rules");
    san_francisco(&rules, &[]);
    let mut arguments = vec!["--no-fsync", "--city", rules.to_str().unwrap()];
    arguments.extend(settings.iter().flat_map(|it| ["--set", it]));
    let city = City::start_in(&scratch.join("city"), &binary("hexcab"), &arguments).await;
    let mut postgres = connect(&city, "postgres").await;
    for sql in [
        "ALTER SYSTEM SET shared_preload_libraries = 'pg_stat_statements'",
        "CREATE EXTENSION pg_stat_statements",
    ] {
        sqlx::query(sql).execute(&mut postgres).await.unwrap();
    }
    postgres.close().await.unwrap();
    city.restart("postgres").await;
    city
}

async fn connect(city: &City, database: &str) -> PgConnection {
    let server = city.file["postgres"].as_str().unwrap();
    PgConnection::connect(&format!("{server}{database}"))
        .await
        .unwrap()
}

/// The statements of the services since the last call.
async fn take_statements(city: &City) -> Vec<Statement> {
    let mut postgres = connect(city, "postgres").await;
    let statements = sqlx::query_as(
        r"SELECT datname::text AS database, regexp_replace(query, '\s+', ' ', 'g') AS query, queryid, calls
          FROM pg_stat_statements JOIN pg_database d ON d.oid = dbid
          WHERE datname NOT IN ('postgres', 'sandbox') AND query NOT LIKE '%/* test */%'
          ORDER BY calls DESC",
    );
    let statements = statements.fetch_all(&mut postgres).await.unwrap();
    let reset = sqlx::query("SELECT pg_stat_statements_reset()");
    reset.execute(&mut postgres).await.unwrap();
    statements
}

/// Waits without the API, whose reads would count.
async fn wait_for(city: &City, database: &str, condition: &str) {
    eventually(condition, || async {
        let mut connection = connect(city, database).await;
        let holds = sqlx::query_scalar(sqlx::AssertSqlSafe(condition));
        let holds: bool = holds.fetch_one(&mut connection).await.unwrap();
        holds.then_some(())
    })
    .await;
}

/// As through another replica: the gateway learns of it only from identity.
async fn suspend_behind_the_gateway(city: &City, driver: &Driver) {
    let request = SuspendDriverRequest {
        request_id: new_key(),
        name: format!("drivers/{}", driver.id),
        reason: "the licence was withdrawn".to_owned(),
        operator: format!("operators/{}", city.api.sign_in("operator").await.1),
    };
    let mut drivers = DriverServiceClient::new(service_channel(city, "identity"));
    drivers.suspend_driver(request).await.unwrap();
}
