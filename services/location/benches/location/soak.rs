//! Runs at half of the maximum load for a long time. Memory must not grow and no request may fail.

use std::time::{Duration, Instant};

use super::{BATCH, Options, fleet::Fleet, rpc, turns::Hexcab};

/// By how much memory may grow after the first fifth of the time, as a share.
const GROWTH_MAX: f64 = 0.02;
/// Time between two readings of the memory.
const LOOK: Duration = Duration::from_secs(10);

/// Runs for this time with the largest fleet size.
pub async fn run(options: &Options, length: Duration) -> anyhow::Result<()> {
    let size = options.sizes.iter().copied().max().unwrap_or(BATCH);
    let mut fleet = Fleet::new(size);
    let hexcab = Hexcab::start().await?;
    hexcab.fill(&mut fleet).await?;
    let begun = Instant::now();
    let before = hexcab.server.cpu();
    let mut sent = 0;
    let enough = |so_far| {
        sent = so_far;
        begun.elapsed().as_secs_f64() >= options.seconds
    };
    hexcab
        .client
        .pings(&mut fleet, enough, async |_| {})
        .await?;
    let peak = sent as f64 / (hexcab.server.cpu() - before).max(begun.elapsed().as_secs_f64());
    let rate = peak / 2.0;
    println!("{size} drivers, {rate:.0} pings/s (half the peak) and queries, for {length:?}");

    let queries = rpc::queries(&mut fleet);
    let begun = tokio::time::Instant::now();
    let pings = hexcab.client.pings(
        &mut fleet,
        |_| begun.elapsed() >= length,
        async |sent| {
            let due = Duration::from_secs_f64(sent as f64 / rate);
            tokio::time::sleep_until(begun + due).await;
        },
    );
    let asking = async {
        let mut asked = 0;
        for query in queries.iter().cycle() {
            if begun.elapsed() >= length {
                break;
            }
            hexcab
                .client
                .call(asked, "FindNearby", query.clone())
                .await?;
            asked += 1;
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
        anyhow::Ok(asked)
    };
    let looking = async {
        let mut seen = Vec::new();
        while begun.elapsed() + LOOK < length {
            tokio::time::sleep(LOOK).await;
            seen.push(hexcab.server.memory());
            println!(
                "{:5.0} s: {:.1} MB, {:.1} s of CPU",
                begun.elapsed().as_secs_f64(),
                seen[seen.len() - 1] / 1e6,
                hexcab.server.cpu()
            );
        }
        seen
    };
    let (accepted, asked, seen) = tokio::join!(pings, asking, looking);
    println!(
        "{} pings accepted, {} queries answered, no error",
        accepted?, asked?
    );
    let settled = &seen[seen.len() / 5..];
    if let Some(first) = settled.first() {
        let growth = largest_rise(settled) / first;
        println!(
            "memory after the first fifth: {:.1} MB, growing by at most {:.2} %",
            first / 1e6,
            growth * 100.0
        );
        anyhow::ensure!(growth <= GROWTH_MAX, "memory has grown too much");
    }
    Ok(())
}

/// The most that a reading exceeds an earlier one. Memory also falls, when the kernel evicts pages
/// of the binary, and that must neither fail the run nor hide a leak.
fn largest_rise(readings: &[f64]) -> f64 {
    let mut least = f64::INFINITY;
    let mut largest: f64 = 0.0;
    for &reading in readings {
        least = least.min(reading);
        largest = largest.max(reading - least);
    }
    largest
}
