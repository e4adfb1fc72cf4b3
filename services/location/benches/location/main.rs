//! Measures how many pings and queries location handles per second of CPU time, compared with Redis
//! GEO and Tile38.
//!
//! `./dev bench location` runs every server as a process on one core and the client on another,
//! over TCP. The servers take turns and get the same drivers, at 10,000, 100,000 and 1,000,000
//! drivers; the results are medians of three rounds. Two lower limits show the cost of gRPC itself:
//! a stream whose batches are only decoded, and an empty unary call.
//!
//! - `fleet`: the drivers; `rpc`: the client; `turns`: the measurements of hexcab and of the lower
//!   limits
//! - `floor`: the bare gRPC server; `resp`: Redis and Tile38; `process`: starts servers and reads
//!   their CPU time and memory
//! - `latency`: queries during many pings; `soak`: half of the maximum load for a long time;
//!   `inprocess`: the index alone
//! - `outage`: an outage of the store; `churn`: whether reads of the store skip tombstones
//! - `replicas`: two replicas that share ten cities through the store
//! - `report`: the tables for docs/reference/benchmarks.md

mod churn;
mod fleet;
mod floor;
mod inprocess;
mod latency;
mod outage;
mod process;
mod replicas;
mod report;
mod resp;
mod rpc;
mod soak;
mod turns;

use std::time::Duration;

use anyhow::{Context as _, ensure};
use clap::Parser as _;
use tokio::runtime::{Builder, Runtime};

pub const BATCH: usize = 1_000;
pub const QUERIES: usize = 100;
/// Maximum number and distance of the drivers in a search result.
pub const LIMIT: i32 = 10;
pub const RADIUS_M: i32 = 2_000;

/// Measures how many pings and queries location handles per second of CPU time, compared with Redis
/// GEO and Tile38.
#[derive(clap::Parser)]
#[command(name = "./dev bench location")]
pub struct Options {
    /// Length of each measurement in seconds
    #[arg(long, value_name = "N", default_value_t = 4.0)]
    pub seconds: f64,
    /// Number of rounds
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u16).range(1..))]
    pub rounds: u16,
    /// Numbers of drivers to measure, separated by commas
    #[arg(long, value_name = "N,N", value_delimiter = ',', default_values_t = [10_000, 100_000, 1_000_000])]
    pub sizes: Vec<usize>,
    /// Write the tables to docs/reference/benchmarks.md
    #[arg(long)]
    pub write: bool,
    /// The layout of the store for --replicas
    #[arg(long, default_value = "log", value_parser = ["cells", "log"], requires = "replicas")]
    pub layout: String,
    #[command(flatten)]
    what: OtherMeasurement,
    /// Cargo adds this flag.
    #[arg(long, hide = true)]
    bench: bool,
}

/// A measurement to run instead of the comparison.
#[derive(clap::Args)]
#[group(multiple = false)]
struct OtherMeasurement {
    /// Measure the index alone, in this process
    #[arg(long)]
    in_process: bool,
    /// Run at half of the maximum load for this time, such as 30m, and check that memory does not
    /// grow
    #[arg(long, value_name = "TIME", value_parser = duration)]
    soak: Option<Duration>,
    /// Measure pings and queries while the store is slow, stopped for this time, such as 2m, and
    /// available again
    #[arg(long, value_name = "TIME", value_parser = duration)]
    outage: Option<Duration>,
    /// Check that reads of the store skip no tombstones, while drivers come and go for this time,
    /// with the city's clock at this speed, such as 4m 20
    #[arg(long, num_args = 2, value_names = ["TIME", "SPEED"])]
    churn: Option<Vec<String>>,
    /// Measure two replicas that share the drivers of ten cities through Cassandra for this time,
    /// such as 2m
    #[arg(long, value_name = "TIME", value_parser = duration)]
    replicas: Option<Duration>,
    /// Run as the bare server.
    #[arg(long = floor::FLAG, hide = true)]
    floor: bool,
}

/// Parses `30s`, `30m` or `2h`.
fn duration(text: &str) -> anyhow::Result<Duration> {
    let (number, unit) = text.split_at(text.len().saturating_sub(1));
    let seconds = match unit {
        "s" => 1,
        "m" => 60,
        "h" => 3_600,
        _ => anyhow::bail!("{text}: expected a duration such as 30s, 30m or 2h"),
    };
    let number: u64 = number
        .parse()
        .with_context(|| format!("{text}: expected a duration such as 30m"))?;
    Ok(Duration::from_secs(number * seconds))
}

fn main() -> anyhow::Result<()> {
    let options = Options::parse();
    ensure!(
        options.sizes.iter().all(|size| *size >= BATCH),
        "--sizes: each size must be at least {BATCH}"
    );
    let what = &options.what;
    if what.in_process {
        return inprocess::run(&options.sizes, options.seconds);
    }
    if what.floor {
        return build_runtime(Builder::new_multi_thread())?.block_on(floor::serve());
    }
    process::pin_client();
    build_runtime(Builder::new_multi_thread())?.block_on(async {
        if let Some(length) = what.soak {
            soak::run(&options, length).await
        } else if let Some(length) = what.outage {
            outage::run(&options, length).await
        } else if let Some(length) = what.replicas {
            replicas::run(&options, length).await
        } else if let Some([length, speed]) = what.churn.as_deref() {
            let speed = speed
                .parse()
                .context("--churn: the speed must be a number, as in `--churn 4m 20`")?;
            churn::run(duration(length)?, speed).await
        } else {
            turns::run(&options).await
        }
    })
}

fn build_runtime(mut builder: Builder) -> anyhow::Result<Runtime> {
    Ok(builder.enable_all().build()?)
}
