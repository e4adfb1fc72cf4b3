//! `hexcab usage`: measures how much processor time, memory, disk and network a running city needs.
//! docs/operate/sizing.md has results.

mod traffic;

use std::{
    collections::BTreeMap,
    path::Path,
    process::ExitCode,
    time::{Duration, Instant},
};

use anyhow::Context as _;
use comfy_table::Table;
use hexcab_stack::{control::StatusView, folder::CityFile, terminal};
use procfs::process::{self, Process, Stat};
use sqlx::{Connection as _, PgConnection};

use crate::{backup::size, cli::UsageArguments};
use traffic::Connections;

/// What the city has used until now.
struct Usage {
    at: Instant,
    /// Processor time in seconds and memory in bytes, by store and service.
    processes: BTreeMap<String, (f64, u64)>,
    /// The size of the databases in bytes.
    databases: i64,
    /// The size of the recordings for replays in bytes.
    recordings: u64,
    connections: Option<Connections>,
    trips: i64,
}

/// Measures for the given time, and prints the result.
///
/// # Errors
/// Fails when no city is running, or when it does not answer.
pub async fn run(arguments: UsageArguments) -> anyhow::Result<ExitCode> {
    let (dir, city) = CityFile::find(arguments.city.dir.as_deref())?;
    terminal::step(format_args!("measuring for {:?}", arguments.time));
    let before = read(&dir, &city).await?;
    tokio::time::sleep(arguments.time).await;
    let after = read(&dir, &city).await?;
    let time = after.at - before.at;
    println!("{}", table(&before, &after, time));
    let per_hour = |bytes: f64| size((bytes.max(0.0) * 3_600.0 / time.as_secs_f64()) as u64);
    let trips = after.trips - before.trips;
    println!(
        "trips that ended: {trips}\ndatabases: {} and {} more per hour; recordings: {} per hour",
        size(after.databases.unsigned_abs()),
        per_hour((after.databases - before.databases) as f64),
        per_hour(after.recordings as f64 - before.recordings as f64),
    );
    if let (Some(before), Some(after)) = (before.connections, after.connections) {
        let traffic = after.since(&before);
        println!(
            "apps received at least {} and sent at least {} per hour",
            per_hour(traffic.to_apps_bytes as f64),
            per_hour(traffic.from_apps_bytes as f64),
        );
    }
    Ok(ExitCode::SUCCESS)
}

fn table(before: &Usage, after: &Usage, time: Duration) -> Table {
    let mut table = crate::table::with_header(["process", "CPU", "memory"]);
    let mut all_share = 0.0;
    let mut all_bytes = 0;
    for (name, (seconds, bytes)) in &after.processes {
        let earlier = before
            .processes
            .get(name)
            .map_or(0.0, |(seconds, _)| *seconds);
        let share = (seconds - earlier).max(0.0) / time.as_secs_f64();
        all_share += share;
        all_bytes += bytes;
        table.add_row([name.clone(), percent(share), size(*bytes)]);
    }
    table.add_row(["total".to_owned(), percent(all_share), size(all_bytes)]);
    table
}

fn percent(share: f64) -> String {
    format!("{:.1} %", share * 100.0)
}

async fn read(dir: &Path, city: &CityFile) -> anyhow::Result<Usage> {
    let status: StatusView = reqwest::get(format!("{}/status", city.control))
        .await
        .context("cannot request the status from the `hexcab up` process")?
        .json()
        .await
        .context("cannot read the status")?;
    let mut trip = PgConnection::connect(&city.database("trip")).await?;
    let databases = "SELECT sum(pg_database_size(oid))::bigint FROM pg_database";
    let databases = sqlx::query_scalar(databases).fetch_one(&mut trip).await?;
    let ended = "SELECT count(*) FROM trips WHERE state IN ('COMPLETED', 'CANCELLED', 'EXPIRED')";
    let trips = sqlx::query_scalar(ended).fetch_one(&mut trip).await?;
    trip.close().await?;
    let running: Vec<Stat> = process::all_processes()?
        .filter_map(|process| process.ok()?.stat().ok())
        .collect();
    let processes = status.services.iter().filter_map(|member| {
        let pid = i32::try_from(member.pid?).ok()?;
        Some((member.name.clone(), used(&running, pid)?))
    });
    Ok(Usage {
        at: Instant::now(),
        processes: processes.collect(),
        databases,
        recordings: folder_bytes(&dir.join("recordings")),
        connections: Connections::read(&city.gateway),
        trips,
    })
}

/// The processor time and the memory of a process with its children. Postgres has one for each
/// connection.
fn used(running: &[Stat], pid: i32) -> Option<(f64, u64)> {
    let own = running.iter().find(|stat| stat.pid == pid)?;
    let children = running.iter().filter(|stat| stat.ppid == pid);
    let ticks = |stat: &Stat| stat.utime + stat.stime;
    // Children that have ended count for their parent.
    let ended = own.cutime.max(0).unsigned_abs() + own.cstime.max(0).unsigned_abs();
    let all = ticks(own) + ended + children.clone().map(ticks).sum::<u64>();
    let bytes = memory(pid) + children.map(|child| memory(child.pid)).sum::<u64>();
    let seconds = all as f64 / procfs::ticks_per_second() as f64;
    Some((seconds, bytes))
}

/// The memory of a process in bytes. Of memory that it shares with others, such as the program,
/// only its part counts. 0 if the process has ended.
fn memory(pid: i32) -> u64 {
    let Ok(maps) = Process::new(pid).and_then(|process| process.smaps_rollup()) else {
        return 0;
    };
    maps.memory_map_rollup
        .into_iter()
        .filter_map(|map| map.extension.map.get("Pss").copied())
        .sum()
}

fn folder_bytes(folder: &Path) -> u64 {
    std::fs::read_dir(folder)
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| match entry.metadata() {
            Ok(metadata) if metadata.is_dir() => folder_bytes(&entry.path()),
            Ok(metadata) => metadata.len(),
            Err(_) => 0,
        })
        .sum()
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    #[test]
    fn a_process_and_its_children_are_measured() {
        let mut child = Command::new("sleep").arg("60").spawn().unwrap();
        let running: Vec<Stat> = process::all_processes()
            .unwrap()
            .filter_map(|process| process.ok()?.stat().ok())
            .collect();
        let own = i32::try_from(std::process::id()).unwrap();
        let (seconds, bytes) = used(&running, own).unwrap();
        assert!(
            seconds >= 0.0 && bytes > 1_000_000,
            "{seconds} s, {bytes} bytes"
        );
        let child_pid = i32::try_from(child.id()).unwrap();
        assert!(used(&running, child_pid).unwrap().1 < bytes);
        assert_eq!(used(&running, -1), None);
        child.kill().unwrap();
        child.wait().unwrap();
    }
}
