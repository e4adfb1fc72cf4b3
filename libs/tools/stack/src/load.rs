//! Runs the simulator, a separate process whose riders and drivers use only the public API.
//!
//! Invariants: the simulator ends with this process. Its output is printed as progress, and its
//! report is written to a file.

use std::{
    future::Future,
    path::{Path, PathBuf},
    process::Stdio,
};

use anyhow::{Context as _, bail};
use tokio::{
    io::{AsyncBufReadExt as _, BufReader},
    process::{Child, Command},
};

use crate::{child, folder::CityFile, stop::Stop, terminal};

/// What the simulator does, and for how long.
#[derive(Debug, Clone)]
pub struct Load<'a> {
    /// The start time in the city's time zone. It decides the usual demand.
    pub from: &'a str,
    /// How long riders send requests, in city time, such as `90s`, `60m` or `2h`.
    pub window: &'a str,
    /// How long open rides may continue after that, in city time, or `None` for the simulator's
    /// default.
    pub drain: Option<&'a str>,
    pub seed: u64,
    /// Demand as a multiple of the usual or recorded demand.
    pub demand_scale: f64,
    /// The number of drivers at the start, or `None` for the usual number.
    pub drivers: Option<usize>,
    /// The folder with recorded rides and shifts.
    pub data: Option<PathBuf>,
    /// Whether riders and drivers have accounts. The city then needs
    /// [`crate::settings::settings_for_accounts`].
    pub accounts: bool,
    pub extra_arguments: &'a [&'a str],
}

impl Load<'_> {
    /// Runs the simulator in this city, and waits until its last ride has ended. The simulator
    /// writes its results to `report`.
    ///
    /// # Errors
    /// Fails when the simulator cannot be started, fails, or is stopped.
    pub async fn run(&self, city: &CityFile, report: &Path, stop: &Stop) -> anyhow::Result<()> {
        let mut simulator = self
            .simulator(city, report)?
            .spawn()
            .context("cannot start the simulator")?;
        let output = print_output(&mut simulator);
        let exit_status = tokio::select! {
            status = async {
                output.await;
                simulator.wait().await
            } => status.context("cannot wait for the simulator")?,
            () = stop.cancelled() => {
                child::terminate(&mut simulator, child::STOP_TIMEOUT).await;
                bail!("stopped before the last ride was completed");
            }
        };
        if !exit_status.success() {
            bail!("the simulator failed ({exit_status}); its output above says why");
        }
        Ok(())
    }

    fn simulator(&self, city: &CityFile, report: &Path) -> anyhow::Result<Command> {
        let mut command = Command::new(&city.program);
        command.arg("simulate");
        command.args(["--gateway", &city.gateway, "--sign-in", &city.sign_in]);
        command.args(["--city", &city.city, "--clock", &city.clock]);
        command.args(["--from", self.from, "--for", self.window]);
        command.args(["--seed", &self.seed.to_string()]);
        command.args(["--demand-scale", &self.demand_scale.to_string()]);
        command
            .arg("--report")
            .arg(report)
            .args(self.extra_arguments);
        if let Some(drain) = self.drain {
            command.args(["--drain", drain]);
        }
        if let Some(drivers) = self.drivers {
            command.args(["--drivers", &drivers.to_string()]);
        }
        if let Some(data) = &self.data {
            command.arg("--data").arg(data);
        }
        if self.accounts {
            command.arg("--accounts");
        }
        // The simulator gets its own process group, so Ctrl-C in the terminal reaches only this
        // process, which then stops it.
        command
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .process_group(0)
            .kill_on_drop(true);
        command.env("HEXCAB_EXIT_WITH_PARENT", std::process::id().to_string());
        Ok(command)
    }
}

fn print_output(simulator: &mut Child) -> impl Future<Output = ()> + use<> {
    let lines = simulator
        .stdout
        .take()
        .map(|stdout| BufReader::new(stdout).lines());
    async move {
        let Some(mut lines) = lines else { return };
        while let Ok(Some(line)) = lines.next_line().await {
            // A line of JSON is for programs; the caller reads the report from its file.
            if !line.starts_with('{') {
                terminal::step(line);
            }
        }
    }
}
