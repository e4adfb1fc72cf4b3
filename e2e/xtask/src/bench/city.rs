//! `./dev bench city`: measures the machine that a city needs, for each number of cars.
//!
//! The simulated phones run on this machine, too, but are not counted.

use std::{
    fs::{self, File},
    path::Path,
    thread::sleep,
    time::{Duration, Instant},
};

use anyhow::{Context as _, bail, ensure};

use crate::{
    cleanup::{Background, Folders},
    environment, process, terminal,
    workspace::{self, Workspace, unique_folder},
};

const LOG: &str = "log";
const DEFAULT_CARS: &[&str] = &["50", "500", "5000"];
/// The fleet that fits a `--demand-scale` of 1.
const CARS_FOR_FULL_DEMAND: f64 = 500.0;
/// How long all drivers may take to sign in.
const ONLINE_TIMEOUT: Duration = Duration::from_secs(900);
/// What the progress line says while the city's clock is slowed down.
const SLOWED_DOWN: &str = "instead of";
const START_POLL: Duration = Duration::from_secs(1);
/// From the moment at which all drivers are online, until there are rides in all states.
const WARM_UP: Duration = Duration::from_secs(600);
const LENGTH: &str = "120s";

/// A whole fleet in real time. Fewer cars on a faster clock would miss the cost of being online.
struct Measurement {
    cars: u32,
}

impl Measurement {
    fn run(&self, workspace: &Workspace, hexcab: &Path) -> anyhow::Result<()> {
        let folder = unique_folder(&workspace::temporary(), "hexcab-bench")?;
        let _city = self.start_city(workspace, hexcab, &folder)?;
        let log = folder.join(LOG);
        self.wait_until_online(&log)?;
        sleep(WARM_UP);
        let lines_before = fs::read_to_string(&log)?.lines().count();
        let mut usage = environment::command(hexcab);
        usage.args(["usage", "--for", LENGTH, "--dir"]).arg(&folder);
        process::run(workspace, &mut usage)?;
        let progress = fs::read_to_string(&log)?;
        let mut measured = progress.lines().skip(lines_before);
        if measured.any(|line| line.contains(SLOWED_DOWN)) {
            terminal::line("this machine has slowed the city down, so these figures are too low");
        }
        Ok(())
    }

    fn wait_until_online(&self, log: &Path) -> anyhow::Result<()> {
        let all_online = format!("online {} ", self.cars);
        let began = Instant::now();
        loop {
            let progress = fs::read_to_string(log)?;
            if progress.contains(&all_online) {
                return Ok(());
            }
            ensure!(
                began.elapsed() < ONLINE_TIMEOUT,
                "not all {} drivers are online after {ONLINE_TIMEOUT:?}: {}",
                self.cars,
                progress.lines().next_back().unwrap_or_default()
            );
            sleep(START_POLL);
        }
    }

    fn start_city(
        &self,
        workspace: &Workspace,
        hexcab: &Path,
        folder: &Path,
    ) -> anyhow::Result<Background> {
        let mut folders = Folders::default();
        folders.add(folder);
        let log = folder.join(LOG);
        let output = File::create(&log)?;
        let demand_scale = f64::from(self.cars) / CARS_FOR_FULL_DEMAND;
        let mut command = environment::command(hexcab);
        command
            .args(["city", "--for", "120m", "--dir"])
            .arg(folder)
            .args(["--speed", "1"])
            .args(["--drivers", &self.cars.to_string()])
            .args(["--demand-scale", &demand_scale.to_string()])
            .stdout(output.try_clone()?)
            .stderr(output);
        let mut city = Background::start(workspace, command, folders)?;
        while !folder.join("city.json").exists() {
            if city.leader.try_wait()?.is_some() {
                terminal::line(fs::read_to_string(&log)?.trim_end());
                bail!("the city does not start");
            }
            sleep(START_POLL);
        }
        Ok(city)
    }
}

pub fn run(workspace: &Workspace, sizes: &[&str]) -> anyhow::Result<()> {
    let fleets = if sizes.is_empty() {
        DEFAULT_CARS
    } else {
        sizes
    }
    .iter()
    .map(|cars| {
        cars.parse()
            .with_context(|| format!("{cars} is not a number of cars"))
    })
    .collect::<anyhow::Result<Vec<u32>>>()?;
    let hexcab = super::hexcab(workspace)?;
    for cars in fleets {
        terminal::step(format_args!(
            "{cars} cars: measuring for {LENGTH} after a warm-up of {WARM_UP:?}"
        ));
        Measurement { cars }.run(workspace, &hexcab)?;
    }
    Ok(())
}
