//! Runs all measurements once per round and fleet size, each on a newly started server that knows
//! the whole fleet.
//!
//! The number of requests is divided by the CPU time of the server. So the speed of the client
//! hardly matters, except that a server that often waits for requests uses some time to sleep and
//! wake up.

use std::time::{Duration, Instant};

use anyhow::Context as _;
use hexcab_testkit::Broker;

use super::{
    Options, QUERIES,
    fleet::Fleet,
    floor,
    latency::{self, Latency},
    process::{Server, free_port},
    report::{Figures, Report},
    resp::Peer,
    rpc::{self, Client, SERVICE_TOKEN},
};

/// The fleet size at which latencies are measured.
const LATENCY_SIZE: usize = 100_000;

/// Runs all rounds and prints the tables.
pub async fn run(options: &Options) -> anyhow::Result<()> {
    let mut report = Report::new(options);
    for round in 1..=options.rounds {
        for &size in &options.sizes {
            eprintln!("round {round} of {}: {size} drivers", options.rounds);
            let mut figures = Figures::default();
            hexcab(options, size, &mut figures).await?;
            floors(options, size, &mut figures).await?;
            for peer in [Peer::Redis, Peer::Tile38] {
                peer_turns(options, size, peer, &mut figures).await?;
            }
            eprintln!("  {figures:?}");
            report.add(size, figures);
        }
    }
    let table = report.table();
    println!("{table}");
    if options.write {
        report.write(&table)?;
    }
    Ok(())
}

/// The optimized binary of the location service, with a broker for its supply counts.
pub struct Hexcab {
    pub server: Server,
    pub client: Client,
    _broker: Broker,
    _folder: tempfile::TempDir,
}

#[derive(Default)]
pub struct ServiceSettings {
    /// The nodes of the store; empty for none.
    pub nodes: String,
    /// The layout of the store; `None` for the default.
    pub layout: Option<String>,
    /// The city's clock; `None` for the machine's clock.
    pub clock: Option<String>,
    /// The folders of the cities; empty for the built-in one.
    pub cities: Vec<String>,
}

impl ServiceSettings {
    pub fn at(node: std::net::SocketAddr) -> Self {
        Self {
            nodes: node.to_string(),
            ..Self::default()
        }
    }
}

impl Hexcab {
    pub async fn start() -> anyhow::Result<Self> {
        Self::start_with(&ServiceSettings::default()).await
    }

    pub async fn start_with(settings: &ServiceSettings) -> anyhow::Result<Self> {
        let broker = Broker::start();
        broker.create_topic(hexcab_bus::topic::SUPPLY, 1);
        let folder = tempfile::tempdir()?;
        let port = free_port()?;
        let config = folder.path().join("location.toml");
        let clock = settings
            .clock
            .as_ref()
            .map(|clock| format!("clock = {clock:?}\n"));
        let cities =
            (!settings.cities.is_empty()).then(|| format!("cities = {:?}\n", settings.cities));
        let layout = settings
            .layout
            .as_ref()
            .map(|layout| format!("layout = {layout:?}\n"));
        std::fs::write(
            &config,
            format!(
                "{}{}[server]\nlisten = \"127.0.0.1:{port}\"\nservice_token = {SERVICE_TOKEN:?}\n[kafka]\nbrokers = {:?}\n[store]\nnodes = {:?}\n{}",
                clock.unwrap_or_default(),
                cities.unwrap_or_default(),
                broker.brokers(),
                settings.nodes,
                layout.unwrap_or_default(),
            ),
        )?;
        let args = ["--config".to_owned(), config.display().to_string()];
        let server = Server::start(env!("CARGO_BIN_EXE_hexcab-location"), port, args).await?;
        let client = Client::connect(&server.url()).await?;
        Ok(Self {
            server,
            client,
            _broker: broker,
            _folder: folder,
        })
    }

    /// Sends one ping of every driver.
    pub async fn fill(&self, fleet: &mut Fleet) -> anyhow::Result<()> {
        let size = fleet.drivers.len();
        let accepted = self
            .client
            .pings(fleet, |sent| sent >= size, async |_| {})
            .await?;
        anyhow::ensure!(accepted >= size, "{accepted} of {size} were accepted");
        Ok(())
    }
}

async fn hexcab(options: &Options, size: usize, figures: &mut Figures) -> anyhow::Result<()> {
    let mut fleet = Fleet::new(size);
    let hexcab = Hexcab::start().await?;
    let base = hexcab.server.memory();
    hexcab.fill(&mut fleet).await?;
    figures.bytes_each = (hexcab.server.memory() - base) / size as f64;
    let length = Duration::from_secs_f64(options.seconds);
    figures.pings = pings(&hexcab.server, &hexcab.client, &mut fleet, length).await?;
    let single = rpc::queries(&mut fleet);
    let batch = rpc::query_batches(&mut fleet);
    // Check once that the search finds drivers at all.
    let answer = hexcab
        .client
        .call(0, "FindNearby", single[0].clone())
        .await?;
    anyhow::ensure!(
        answer.len() > 500,
        "the search found too few drivers: {} bytes",
        answer.len()
    );
    figures.nearby = calls(&hexcab, "FindNearby", &single, 1, length).await?;
    figures.nearby_batch = calls(&hexcab, "FindNearbyBatch", &batch, QUERIES, length).await?;
    if size == LATENCY_SIZE {
        figures.latency = Some(latency_of(
            &hexcab.server,
            &mut fleet,
            "FindNearby",
            &single,
            length,
        )?);
    }
    Ok(())
}

/// Queries per second of CPU time. Each call contains `each` queries.
async fn calls(
    Hexcab { server, client, .. }: &Hexcab,
    method: &str,
    messages: &[bytes::Bytes],
    each: usize,
    length: Duration,
) -> anyhow::Result<f64> {
    let before = server.cpu();
    let calls = client.calls(method, messages, length).await?;
    Ok((calls * each) as f64 / (server.cpu() - before))
}

async fn floors(options: &Options, size: usize, figures: &mut Figures) -> anyhow::Result<()> {
    let server = floor::start().await?;
    let mut fleet = Fleet::new(size);
    let client = Client::connect(&server.url()).await?;
    let length = Duration::from_secs_f64(options.seconds);
    figures.decode_only = pings(&server, &client, &mut fleet, length).await?;
    let before = server.cpu();
    let empty = "CountCells";
    let message = [bytes::Bytes::new()];
    let calls = client.calls(empty, &message, length).await?;
    figures.empty_call = calls as f64 / (server.cpu() - before);
    if size == LATENCY_SIZE {
        figures.empty_latency = Some(latency_of(&server, &mut fleet, empty, &message, length)?);
    }
    Ok(())
}

fn latency_of(
    server: &Server,
    fleet: &mut Fleet,
    method: &str,
    queries: &[bytes::Bytes],
    length: Duration,
) -> anyhow::Result<Latency> {
    tokio::task::block_in_place(|| latency::measure(&server.url(), fleet, method, queries, length))
}

/// Pings per second of CPU time.
async fn pings(
    server: &Server,
    client: &Client,
    fleet: &mut Fleet,
    length: Duration,
) -> anyhow::Result<f64> {
    let begun = Instant::now();
    let before = server.cpu();
    let mut sent = 0;
    let enough = |so_far| {
        sent = so_far;
        begun.elapsed() >= length
    };
    let accepted = client.pings(fleet, enough, async |_| {}).await?;
    anyhow::ensure!(accepted == sent, "{accepted} of {sent} were accepted");
    Ok(sent as f64 / (server.cpu() - before))
}

async fn peer_turns(
    options: &Options,
    size: usize,
    peer: Peer,
    figures: &mut Figures,
) -> anyhow::Result<()> {
    let Some(mut running) = peer.start().await? else {
        return Ok(());
    };
    let mut fleet = Fleet::new(size);
    let length = Duration::from_secs_f64(options.seconds);
    running.pings(&mut fleet, Duration::ZERO, true).await?;
    let before = running.server.cpu();
    let pings = running.pings(&mut fleet, length, false).await?;
    let pings = pings as f64 / (running.server.cpu() - before);
    let points: Vec<_> = (0..10_000).map(|_| fleet.rider()).collect();
    let before = running.server.cpu();
    let searches = running
        .searches(&points, length)
        .await
        .with_context(|| format!("{peer:?}"))?;
    let searches = searches as f64 / (running.server.cpu() - before);
    match peer {
        Peer::Redis => figures.redis = Some((pings, searches)),
        Peer::Tile38 => figures.tile38 = Some((pings, searches)),
    }
    Ok(())
}
