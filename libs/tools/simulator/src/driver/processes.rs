//! Shares the drivers of a simulation among several processes, because each connection needs one
//! of a process's limited open files.
//!
//! The first process has all riders, the clock's pace and the report. It starts the others with its
//! own arguments, so they make the same plan. They exchange lines of JSON: the parent sends a
//! [`Share`] and then what riders tell at the pickup, and a child sends its counts. A child stops
//! when its standard input ends, so none outlives its parent.

use std::{os::unix::process::CommandExt as _, process::Stdio, sync::Arc};

use anyhow::Context as _;
use chrono::TimeDelta;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tokio::{
    io::{
        AsyncBufReadExt as _, AsyncRead, AsyncWrite, AsyncWriteExt as _, BufReader, Lines, Stdin,
    },
    process::{Child, Command},
};
use tokio_util::sync::CancellationToken;

use crate::{simulation::Simulation, statistics::Count, supply::DriverPlan};

/// The drivers of one process, and when they begin.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Share {
    /// From 0 for the first process.
    pub number: usize,
    pub processes: usize,
    /// The time in which all drivers connect.
    pub warm_up: TimeDelta,
    /// The difference between the city's clock and the times of the plan.
    pub offset: TimeDelta,
}

impl Share {
    /// Every n-th driver, so that all processes are equally busy during the warm-up.
    pub fn select(&self, drivers: Vec<DriverPlan>) -> impl Iterator<Item = DriverPlan> + use<> {
        drivers
            .into_iter()
            .skip(self.number)
            .step_by(self.processes)
    }
}

/// Starts a copy of this process, which waits for its [`Share`].
pub fn spawn_child() -> anyhow::Result<Child> {
    let mut arguments = std::env::args_os();
    let mut command = std::process::Command::new(std::env::current_exe()?);
    // The name of the program decides which command the binary of an image runs.
    command
        .arg0(arguments.next().unwrap_or_default())
        .args(arguments)
        .arg("--drivers-for-parent")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        // Ctrl-C reaches only the parent, which lets the drivers go offline.
        .process_group(0);
    Command::from(command)
        .kill_on_drop(true)
        .spawn()
        .context("cannot start a further process for drivers")
}

/// Runs a child until its drivers have gone offline after `shutdown`.
pub async fn run_child(
    mut child: Child,
    share: Share,
    simulation: Arc<Simulation>,
    shutdown: CancellationToken,
) {
    let (Some(mut input), Some(output)) = (child.stdin.take(), child.stdout.take()) else {
        return;
    };
    let mut pickups = simulation.waiting_riders.subscribe();
    let send = shutdown.run_until_cancelled(async move {
        write_line(&mut input, &share).await?;
        while let Some(change) = pickups.recv().await {
            write_line(&mut input, &change).await?;
        }
        anyhow::Ok(())
    });
    let receive = async {
        let mut lines = BufReader::new(output).lines();
        let mut online = 0;
        while let Some(count) = read_line::<Count>(&mut lines).await {
            if let Count::Online(is_online) = count {
                online += if is_online { 1 } else { -1 };
            }
            simulation.statistics.add(count);
        }
        // A killed child reports none of its drivers as offline.
        for _ in 0..online {
            simulation.statistics.online(false);
        }
        if !shutdown.is_cancelled() {
            tracing::error!(share.number, "a process for drivers has ended too early");
            simulation.statistics.error("simulator", "PROCESS_ENDED");
        }
    };
    // A write fails only if the child has ended, which `receive` reports.
    let (_sent, ()) = tokio::join!(send, receive);
}

/// The connection of a child to the process that has started it.
pub struct Parent(Lines<BufReader<Stdin>>);

impl Parent {
    /// Waits until the simulation begins. `None` if the parent has ended before.
    pub async fn connect() -> Option<(Self, Share)> {
        let mut lines = BufReader::new(tokio::io::stdin()).lines();
        let share = read_line(&mut lines).await?;
        Some((Self(lines), share))
    }

    /// Receives what riders tell at the pickup, until the simulation ends.
    pub async fn follow_pickups(mut self, simulation: &Simulation) {
        while let Some(change) = read_line(&mut self.0).await {
            simulation.waiting_riders.apply(change);
        }
    }

    /// Sends the counts of this process while `drivers` runs.
    pub async fn send_counts(
        simulation: &Simulation,
        drivers: impl Future<Output = ()>,
    ) -> anyhow::Result<()> {
        let mut counts = simulation.statistics.subscribe();
        let mut output = tokio::io::stdout();
        let mut drivers = std::pin::pin!(drivers);
        let mut is_running = true;
        loop {
            tokio::select! {
                () = &mut drivers, if is_running => {
                    is_running = false;
                    counts.close();
                }
                count = counts.recv() => match count {
                    Some(count) => write_line(&mut output, &count).await?,
                    None => return Ok(output.flush().await?),
                },
            }
        }
    }
}

async fn write_line(
    output: &mut (impl AsyncWrite + Unpin),
    value: &impl Serialize,
) -> anyhow::Result<()> {
    let line = serde_json::to_string(value)? + "\n";
    Ok(output.write_all(line.as_bytes()).await?)
}

/// `None` when the other process has closed the pipe. A killed one can leave half a line.
async fn read_line<T: DeserializeOwned>(
    lines: &mut Lines<BufReader<impl AsyncRead + Unpin>>,
) -> Option<T> {
    let line = lines.next_line().await.ok()??;
    serde_json::from_str(&line).ok()
}
