//! The simulations of a test city: drivers who take the rides that people order, and a rush hour.
//!
//! ```text
//! POST /v1/drivers/start   →   {"state": "running", "count": 20}
//! POST /v1/drivers/stop    →   {"state": "stopped", "count": 20}
//! GET /v1/drivers
//! ```
//!
//! `/v1/rush-hour` has the same routes.
//!
//! Invariant: at most one simulator runs for each, and it ends with this process.

use std::{fs::File, io, path::PathBuf, process::Stdio, sync::Arc, time::Duration};

use axum::{
    Json, Router,
    extract::State,
    routing::{get, post},
};
use hexcab_chassis::ClockConfig;
use serde::Serialize;
use tokio::{
    process::{Child, Command},
    sync::Mutex,
};

use crate::{child, terminal};

struct Simulation {
    path: &'static str,
    /// The name of a log beside [`TestDrivers::log`], if it does not write to that one.
    log: Option<&'static str>,
    drivers: usize,
    /// Further arguments of `hexcab simulate`.
    arguments: &'static [&'static str],
}

/// Enough drivers for a car within minutes of the centre, and few enough for a laptop.
const ON_CALL: Simulation = Simulation {
    path: "/v1/drivers",
    log: None,
    drivers: 20,
    arguments: &["--on-call", "--for", "168h"],
};
/// In San Francisco, this demand causes surge within three minutes.
const RUSH_HOUR: Simulation = Simulation {
    path: "/v1/rush-hour",
    log: Some("rush-hour.log"),
    drivers: 150,
    arguments: &["--random-demand", "--demand-scale", "8", "--for", "5m"],
};
/// The simulator gives its drivers 5 s to go offline.
const STOP_TIMEOUT: Duration = Duration::from_secs(8);

/// How the simulator is started.
pub struct TestDrivers {
    /// The binary `hexcab`.
    pub program: PathBuf,
    pub gateway: String,
    pub sign_in: String,
    /// The id of a built-in city, or a folder.
    pub city: String,
    pub clock: ClockConfig,
    /// The folder with the street graph, if there is one.
    pub data: Option<PathBuf>,
    pub log: PathBuf,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum DriversState {
    Stopped,
    Running,
    /// The simulator could not start, or has ended with an error.
    Failed,
}

#[derive(Serialize)]
struct DriversView {
    state: DriversState,
    count: usize,
}

struct Simulator {
    drivers: Arc<TestDrivers>,
    simulation: Simulation,
    /// The process that was started last, or why it could not be started.
    process: Mutex<Option<io::Result<Child>>>,
}

impl TestDrivers {
    pub fn routes(self) -> Router {
        let drivers = Arc::new(self);
        simulation_routes(Arc::clone(&drivers), ON_CALL)
            .merge(simulation_routes(drivers, RUSH_HOUR))
    }

    fn spawn(&self, simulation: &Simulation) -> io::Result<Child> {
        let log = simulation
            .log
            .map_or_else(|| self.log.clone(), |name| self.log.with_file_name(name));
        let mut command = Command::new(&self.program);
        command
            .arg("simulate")
            .args(simulation.arguments)
            .args(["--drivers", &simulation.drivers.to_string()])
            .args(["--gateway", &self.gateway, "--sign-in", &self.sign_in])
            .args(["--city", &self.city])
            // These drivers must not change the speed of the clock.
            .args(["--clock", &self.clock.fixed().to_string()]);
        if let Some(data) = &self.data {
            command.arg("--data").arg(data);
        }
        command
            .env("HEXCAB_EXIT_WITH_PARENT", std::process::id().to_string())
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(File::create(log)?)
            .process_group(0)
            .kill_on_drop(true)
            .spawn()
    }
}

fn simulation_routes(drivers: Arc<TestDrivers>, simulation: Simulation) -> Router {
    let path = simulation.path;
    let simulator = Simulator {
        drivers,
        simulation,
        process: Mutex::default(),
    };
    Router::new()
        .route(path, get(show))
        .route(&format!("{path}/start"), post(start))
        .route(&format!("{path}/stop"), post(stop))
        .with_state(Arc::new(simulator))
}

fn state(process: &mut Option<io::Result<Child>>) -> DriversState {
    match process {
        None => DriversState::Stopped,
        Some(Err(_)) => DriversState::Failed,
        Some(Ok(child)) => match child.try_wait() {
            Ok(None) => DriversState::Running,
            Ok(Some(status)) if status.success() => DriversState::Stopped,
            Ok(Some(_)) | Err(_) => DriversState::Failed,
        },
    }
}

fn view(simulator: &Simulator, process: &mut Option<io::Result<Child>>) -> Json<DriversView> {
    Json(DriversView {
        state: state(process),
        count: simulator.simulation.drivers,
    })
}

async fn show(State(simulator): State<Arc<Simulator>>) -> Json<DriversView> {
    let mut process = simulator.process.lock().await;
    view(&simulator, &mut process)
}

async fn start(State(simulator): State<Arc<Simulator>>) -> Json<DriversView> {
    let mut process = simulator.process.lock().await;
    if state(&mut process) != DriversState::Running {
        let started = simulator.drivers.spawn(&simulator.simulation);
        if let Err(error) = &started {
            terminal::warn(format_args!("cannot start the simulator: {error}"));
        }
        *process = Some(started);
    }
    view(&simulator, &mut process)
}

async fn stop(State(simulator): State<Arc<Simulator>>) -> Json<DriversView> {
    let mut process = simulator.process.lock().await;
    if let Some(Ok(mut running)) = process.take() {
        child::terminate(&mut running, STOP_TIMEOUT).await;
    }
    view(&simulator, &mut process)
}
