//! Whether added replicas divide the work or repeat it: the same simulated evening of metered rides,
//! with one and with three replicas of gateway and location.

use std::{fs, path::Path, process::Stdio, time::Duration};

use anyhow::{Context as _, ensure};
use hexcab_bench::used;
use scylla::client::{session::Session, session_builder::SessionBuilder};
use tokio::{
    process::Command,
    time::{Instant, sleep},
};

use crate::{
    Figure,
    city::{City, Process, WARM_UP, free_address},
};

const BUILT_IN_CITY: &str = "infra/cities/sf/.";
/// The smallest fleet for which the manual recommends the layout `log`. Each replica appends to its
/// log once a second, so a smaller fleet has a higher ratio of writes.
const SIMULATION: [&str; 8] = [
    "--drivers",
    "5000",
    "--demand-scale",
    "10",
    "--for",
    "5m",
    "--drain",
    "1s",
];
const OTHER_SERVICES: [&str; 6] = [
    "identity",
    "trip",
    "pricing",
    "payment",
    "notification",
    "dispatch",
];
const AT_REST: Duration = Duration::from_secs(40);
const POSTGRES_WRITES: &str =
    "SELECT sum(tup_inserted + tup_updated + tup_deleted)::float8 FROM pg_stat_database";
const CASSANDRA_WRITES: &str = "SELECT keyspace_name, count FROM system_views.local_write_latency";

#[derive(Clone, Copy)]
struct Work {
    trips: f64,
    postgres_rows: f64,
    cassandra_writes: f64,
    /// Of services and stores, without the simulated phones.
    cpu_s: f64,
}

pub(crate) async fn measure(hexcab: &Path) -> anyhow::Result<Figure> {
    let rules = metered_city().await?;
    let rules = rules
        .path()
        .to_str()
        .context("the temporary directory has no UTF-8 path")?;
    let one = work(hexcab, rules, 1).await?;
    let three = work(hexcab, rules, 3).await?;
    let ratio = |of: fn(Work) -> f64| {
        format!(
            "{:.2} × ({:.0} to {:.0})",
            of(three) / of(one),
            of(three),
            of(one)
        )
    };
    Ok(Figure {
        load: format!(
            "{} and {} metered trips, with three replicas of gateway and location instead of one",
            three.trips, one.trips
        ),
        result: format!(
            "{} the rows in PostgreSQL, {} the writes to Cassandra, {} the CPU seconds above rest",
            ratio(|work| work.postgres_rows),
            ratio(|work| work.cassandra_writes),
            ratio(|work| work.cpu_s)
        ),
    })
}

async fn metered_city() -> anyhow::Result<tempfile::TempDir> {
    let folder = tempfile::tempdir()?;
    let copied = Command::new("cp")
        .args(["-R", BUILT_IN_CITY])
        .arg(folder.path())
        .status()
        .await?;
    ensure!(copied.success(), "cannot copy {BUILT_IN_CITY}");
    let rules = folder.path().join("city.toml");
    fs::write(
        &rules,
        fs::read_to_string(&rules)?
            .replace("[products.fare]", "[products.meter]\n\n[products.fare]"),
    )?;
    Ok(folder)
}

async fn work(hexcab: &Path, rules: &str, replicas: usize) -> anyhow::Result<Work> {
    let city = City::start(hexcab, &["--city", rules]).await?;
    let processes = start_services(&city, replicas).await?;
    let cassandra = SessionBuilder::new()
        .known_node(city.setting("location", "STORE__NODES")?)
        .build()
        .await?;
    let so_far = || work_so_far(&city, &processes, &cassandra);
    sleep(3 * WARM_UP).await;
    let started = so_far().await?;
    sleep(AT_REST).await;
    let before = so_far().await?;
    let began = Instant::now();
    let simulated = Command::new(hexcab)
        .args([
            "simulate",
            "--gateway",
            &city.file.gateway,
            "--sign-in",
            &city.file.sign_in,
        ])
        .args(["--city", rules, "--clock", &city.file.clock])
        .args(SIMULATION)
        .stdin(Stdio::null())
        .output()
        .await?;
    ensure!(
        simulated.status.success(),
        "the simulation has failed:\n{}",
        String::from_utf8_lossy(&simulated.stderr)
    );
    // PostgreSQL publishes the statistics of an idle connection after this time.
    sleep(WARM_UP).await;
    let after = so_far().await?;
    let rests = began.elapsed().div_duration_f64(AT_REST);
    Ok(Work {
        trips: after.trips,
        postgres_rows: after.postgres_rows - before.postgres_rows,
        cassandra_writes: after.cassandra_writes - before.cassandra_writes,
        cpu_s: after.cpu_s - before.cpu_s - rests * (before.cpu_s - started.cpu_s),
    })
}

/// The gateways share their port, and each has its own replica of location.
async fn start_services(city: &City, replicas: usize) -> anyhow::Result<Vec<Process>> {
    let mut processes = Vec::new();
    for service in OTHER_SERVICES {
        processes.push(city.run(service, &[]).await?);
    }
    for replica in 0..replicas {
        let address = if replica == 0 {
            city.setting("location", "SERVER__LISTEN")?.to_owned()
        } else {
            free_address()?
        };
        let location = [
            ("SERVER__LISTEN", &*address),
            ("STORE__LAYOUT", "log"),
            ("STORE__READ_THROUGH", "true"),
        ];
        processes.push(city.run("location", &location).await?);
        let url = format!("http://{address}");
        let gateway = [
            ("PEERS__LOCATION", &*url),
            ("HTTP__CONNECTIONS_PER_ADDRESS", "20000"),
        ];
        processes.push(city.run("gateway", &gateway).await?);
    }
    Ok(processes)
}

async fn work_so_far(
    city: &City,
    processes: &[Process],
    cassandra: &Session,
) -> anyhow::Result<Work> {
    let mut database = city.database("trip").await?;
    let tables = cassandra
        .query_unpaged(CASSANDRA_WRITES, ())
        .await?
        .into_rows_result()?;
    let mut cassandra_writes = 0.0;
    for table in tables.rows::<(&str, i64)>()? {
        let (keyspace, writes) = table?;
        if !keyspace.starts_with("system") {
            cassandra_writes += writes as f64;
        }
    }
    let services_us: f64 = processes.iter().map(|process| used(process.pid())).sum();
    Ok(Work {
        trips: sqlx::query_scalar("SELECT count(*)::float8 FROM trips")
            .fetch_one(&mut database)
            .await?,
        postgres_rows: sqlx::query_scalar(POSTGRES_WRITES)
            .fetch_one(&mut database)
            .await?,
        cassandra_writes,
        cpu_s: (services_us + city.stores_cpu_us()) / 1e6,
    })
}
