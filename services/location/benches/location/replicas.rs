//! Measures two replicas that share the drivers of ten cities through Cassandra: how soon one
//! replica finds a position that the other received, and the processor time and memory of each.
//!
//! Every driver sends a ping every four seconds, half of them to each replica, and three of five
//! have a rider. Clients search in all cities on both replicas, so both read everything.
//!
//! It fails when a request is refused, or when a replica does not count all available drivers.

use std::{
    path::Path,
    time::{Duration, Instant},
};

use anyhow::{Context as _, ensure};
use hdrhistogram::Histogram;
use hexcab_chassis::{
    Clock, Secret,
    client::{Channel, ClientConfig, channel},
};
use hexcab_location::store::{StoreConfig, migrate};
use hexcab_proto::location::v1::{
    CountCellsRequest, DriverStatus, FindNearbyRequest, Ping, ReportPingsRequest,
    location_service_client::LocationServiceClient,
};
use hexcab_testkit::Cassandra;
use hexcab_types::{DriverId, Point};
use tokio::{
    task::spawn_blocking,
    time::{MissedTickBehavior, interval, sleep},
};
use uuid::Uuid;

use super::{
    BATCH, LIMIT, Options, RADIUS_M,
    fleet::Fleet,
    process,
    turns::{Hexcab, ServiceSettings},
};

const CITIES: usize = 10;
const RULES: &str = include_str!(concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../infra/cities/sf/city.toml"
));
/// Time between two batches of a city. After [`TICKS_PER_ROUND`] every driver has sent a ping.
const TICK: Duration = Duration::from_millis(100);
const TICKS_PER_ROUND: usize = 40;
const SEARCH_EVERY: Duration = Duration::from_millis(10);
/// Cassandra is slow until Java has compiled it.
const WARM_UP: Duration = Duration::from_secs(60);
const PROBE_POLL: Duration = Duration::from_millis(20);
const PROBE_TIMEOUT: Duration = Duration::from_secs(60);
/// The age up to which the supply counts a driver.
const SUPPLY_AGE_MS: i32 = 15_000;

type Client = LocationServiceClient<Channel>;

/// Runs the benchmark for this time, with the smallest fleet size for all cities together.
pub async fn run(options: &Options, length: Duration) -> anyhow::Result<()> {
    let size = options.sizes.iter().copied().min().unwrap_or(BATCH);
    let per_tick = size / CITIES / TICKS_PER_ROUND;
    let drivers = per_tick * TICKS_PER_ROUND * CITIES;
    ensure!(
        per_tick <= BATCH,
        "--sizes: --replicas takes at most {} drivers",
        BATCH * TICKS_PER_ROUND * CITIES
    );
    let node = spawn_blocking(Cassandra::start)
        .await?
        .context("Cassandra is not installed; run `./dev setup local`")?;
    let folder = tempfile::tempdir()?;
    let settings = ServiceSettings {
        cities: write_cities(folder.path())?,
        layout: Some(options.layout.clone()),
        ..ServiceSettings::at(node.addr())
    };
    // Replicas that create the tables at the same time can disagree about the schema.
    let store = StoreConfig {
        nodes: settings.nodes.clone(),
        ..StoreConfig::default()
    };
    migrate(&store).await?;
    let replicas = [
        Hexcab::start_with(&settings).await?,
        Hexcab::start_with(&settings).await?,
    ];
    let config = ClientConfig {
        timeout_ms: 0,
        service_token: Some(Secret::new(super::rpc::SERVICE_TOKEN)),
    };
    let clients = [
        Client::new(channel(&replicas[0].server.url(), &config)?),
        Client::new(channel(&replicas[1].server.url(), &config)?),
    ];
    println!(
        "{drivers} drivers in {CITIES} cities, {} pings/s, 100 searches/s; {}",
        drivers / 4,
        process::machine()
    );
    let measuring = async {
        sleep(WARM_UP).await;
        measure(&replicas, &clients, length).await?;
        check_counts(&clients, per_tick * TICKS_PER_ROUND).await
    };
    tokio::select! {
        measured = measuring => measured,
        failed = send_pings(&clients, per_tick) => failed,
        failed = search(&clients) => failed,
    }
}

fn city(number: usize) -> String {
    format!("city{number}")
}

/// Writes copies of the built-in city, and returns their folders.
fn write_cities(parent: &Path) -> anyhow::Result<Vec<String>> {
    let write = |id: String| {
        let folder = parent.join(&id);
        std::fs::create_dir(&folder)?;
        let rules = RULES.replacen("id = \"sf\"", &format!("id = {id:?}"), 1);
        std::fs::write(folder.join("city.toml"), rules)?;
        Ok(folder.display().to_string())
    };
    (0..CITIES).map(city).map(write).collect()
}

const fn status(driver: usize) -> DriverStatus {
    if driver % 5 < 3 {
        DriverStatus::OnTrip
    } else {
        DriverStatus::Available
    }
}

fn ping(driver: DriverId, point: Point, status: DriverStatus) -> Ping {
    Ping {
        driver: driver.name(),
        lat_e7: point.lat_e7(),
        lon_e7: point.lon_e7(),
        record_time_ms: Clock::system().now().timestamp_millis(),
        status: status.into(),
        ..Ping::default()
    }
}

async fn report(client: &Client, city: String, pings: Vec<Ping>) -> anyhow::Result<()> {
    let request = ReportPingsRequest {
        city,
        pings,
        feature_sets: Vec::new(),
    };
    let answer = client.clone().report_pings(request).await?.into_inner();
    ensure!(answer.rejected.is_empty(), "{:?}", answer.rejected);
    Ok(())
}

/// Sends pings until a call fails.
async fn send_pings(clients: &[Client; 2], per_tick: usize) -> anyhow::Result<()> {
    let mut fleets: Vec<Fleet> = (0..CITIES as u64)
        .map(|number| Fleet::from_number(number << 32, per_tick * TICKS_PER_ROUND))
        .collect();
    let mut ticks = interval(TICK);
    for tick in (0..TICKS_PER_ROUND).cycle() {
        ticks.tick().await;
        let calls = fleets.iter_mut().enumerate().map(|(number, fleet)| {
            let pings = (tick * per_tick..(tick + 1) * per_tick).map(|driver| {
                let moved = fleet.ping();
                ping(moved.id, moved.point, status(driver))
            });
            report(&clients[(tick + number) % 2], city(number), pings.collect())
        });
        futures::future::try_join_all(calls).await?;
    }
    Ok(())
}

fn nearby(city: String, point: Point, status: DriverStatus) -> FindNearbyRequest {
    FindNearbyRequest {
        city,
        point: Some(point.into()),
        radius_m: RADIUS_M,
        limit: LIMIT,
        statuses: vec![status.into()],
        ..FindNearbyRequest::default()
    }
}

/// Searches until a call fails.
async fn search(clients: &[Client; 2]) -> anyhow::Result<()> {
    let mut riders = Fleet::new(1);
    let mut ticks = interval(SEARCH_EVERY);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    for number in (0..CITIES * 2).cycle() {
        ticks.tick().await;
        let request = nearby(city(number / 2), riders.rider(), DriverStatus::Available);
        clients[number % 2].clone().find_nearby(request).await?;
    }
    Ok(())
}

async fn measure(
    replicas: &[Hexcab; 2],
    clients: &[Client; 2],
    length: Duration,
) -> anyhow::Result<()> {
    let begun = Instant::now();
    let before = replicas.each_ref().map(|replica| replica.server.cpu());
    let store_before = process::cassandra_cpu();
    let mut delays_ms = Histogram::<u64>::new(3)?;
    let mut step: u16 = 0;
    while begun.elapsed() < length {
        step = step.wrapping_add(1);
        // Different pauses, so that the pings arrive at any time between two flushes.
        sleep(Duration::from_millis(u64::from(step) * 370 % 1_000)).await;
        delays_ms.record(u64::try_from(probe(clients, step).await?.as_millis())?)?;
    }
    let percent = |seconds: f64| 100.0 * seconds / begun.elapsed().as_secs_f64();
    println!(
        "the other replica finds a position after: median {} ms, longest {} ms, of {}",
        delays_ms.value_at_quantile(0.5),
        delays_ms.max(),
        delays_ms.len()
    );
    for (replica, before) in replicas.iter().zip(before) {
        println!(
            "a replica: {:.0} % of a processor, {:.0} MB",
            percent(replica.server.cpu() - before),
            replica.server.memory() / 1e6
        );
    }
    println!(
        "Cassandra: {:.0} % of a processor; load average {}",
        percent(process::cassandra_cpu() - store_before),
        process::load_average()
    );
    Ok(())
}

/// Moves a driver on the first replica. Returns the time until a search on the second one finds
/// them there. No other driver has their status.
async fn probe(clients: &[Client; 2], step: u16) -> anyhow::Result<Duration> {
    let number = usize::from(step) % CITIES;
    let driver = DriverId::from(Uuid::from_u128(number as u128 + 1));
    let city = city(number);
    let point = Point::from_e7(377_600_000 + i32::from(step), -1_224_400_000)?;
    let begun = Instant::now();
    let moved = ping(driver, point, DriverStatus::EnRoute);
    report(&clients[0], city.clone(), vec![moved]).await?;
    let request = FindNearbyRequest {
        // With the default, a position that is more than 15 s late would never be found.
        max_age_ms: i32::try_from(PROBE_TIMEOUT.as_millis())?,
        ..nearby(city, point, DriverStatus::EnRoute)
    };
    loop {
        let answer = clients[1].clone().find_nearby(request.clone()).await?;
        let found = answer.into_inner().drivers;
        if found.iter().any(|seen| seen.position == request.point) {
            return Ok(begun.elapsed());
        }
        ensure!(
            begun.elapsed() < PROBE_TIMEOUT,
            "the second replica did not find a position within {PROBE_TIMEOUT:?}"
        );
        sleep(PROBE_POLL).await;
    }
}

async fn check_counts(clients: &[Client; 2], per_city: usize) -> anyhow::Result<()> {
    let available = (0..per_city)
        .filter(|driver| status(*driver) == DriverStatus::Available)
        .count();
    for client in clients {
        for number in 0..CITIES {
            let request = CountCellsRequest {
                city: city(number),
                max_age_ms: SUPPLY_AGE_MS,
            };
            let answer = client.clone().count_cells(request).await?.into_inner();
            let counted: i64 = answer.cells.iter().map(|it| i64::from(it.available)).sum();
            // A driver who changes the cell during the count can be missed or counted twice.
            ensure!(
                usize::try_from(counted)?.abs_diff(available) <= available / 100,
                "a replica counts {counted} of {available} available drivers in {}",
                city(number)
            );
        }
    }
    println!("each replica counts the available drivers of all cities");
    Ok(())
}
