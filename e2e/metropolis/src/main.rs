//! `./dev bench metropolis`: measures each service alone under the load of one city of 80,000 cars.
//!
//! Each part gets a new city with Kafka and Cassandra, ends the services, and starts those that it
//! needs behind a [`link`] that adds a millisecond to each round trip to PostgreSQL. A part fails if
//! work is lost or rejected. A poor figure is a valid result.

mod city;
mod dispatch;
mod fleet;
mod gateway;
mod link;
mod location;
mod payment;
mod pricing;
mod replicas;
mod rides;

use std::{path::PathBuf, time::Duration};

use anyhow::Context as _;
use clap::{Parser, ValueEnum};
use hexcab_stack::settings::duration;

/// Measures each service alone under the load of one city of 80,000 cars
#[derive(Parser)]
#[command(name = "./dev bench metropolis", bin_name = "./dev bench metropolis")]
struct Options {
    #[arg(long, hide = true)]
    hexcab: PathBuf,
    /// The program with which payment is compared [default: a release build of the last release]
    #[arg(long, value_name = "HEXCAB")]
    against: Option<PathBuf>,
    /// How long location gets positions
    #[arg(long, value_name = "TIME", default_value = "30m", value_parser = duration)]
    positions_for: Duration,
    /// The parts to measure [default: all]
    parts: Vec<Part>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Part {
    Location,
    Payment,
    Pricing,
    Dispatch,
    Gateway,
    /// The same rides with one and with three replicas of gateway and location
    Replicas,
}

/// A row of the result.
struct Figure {
    load: String,
    result: String,
}

impl Part {
    async fn measure(self, options: &Options) -> anyhow::Result<Figure> {
        let hexcab = &options.hexcab;
        match self {
            Self::Location => location::measure(hexcab, options.positions_for).await,
            Self::Payment => payment::measure(hexcab, options.against.as_deref()).await,
            Self::Pricing => pricing::measure(hexcab).await,
            Self::Dispatch => dispatch::measure(hexcab).await,
            Self::Gateway => gateway::measure(hexcab).await,
            Self::Replicas => replicas::measure(hexcab).await,
        }
    }
}

/// The value that this share of the values does not exceed.
fn percentile(values: &mut [f64], share: f64) -> f64 {
    values.sort_unstable_by(f64::total_cmp);
    let rank = (values.len() as f64 * share).ceil() as usize;
    values
        .get(rank.saturating_sub(1))
        .copied()
        .unwrap_or(f64::NAN)
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let options = Options::parse();
    let parts = if options.parts.is_empty() {
        Part::value_variants()
    } else {
        &options.parts
    };
    println!("| part | load | result |\n|---|---|---|");
    for part in parts {
        let name = format!("{part:?}").to_lowercase();
        eprintln!("measuring {name}");
        let Figure { load, result } = part
            .measure(&options)
            .await
            .with_context(|| format!("cannot measure {name}"))?;
        println!("| {name} | {load} | {result} |");
    }
    Ok(())
}
