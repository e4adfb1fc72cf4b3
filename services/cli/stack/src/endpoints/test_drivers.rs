//! The simulated drivers of a test city, who take the rides that people order.
//!
//! ```text
//! POST /v1/drivers/start   →   {"state": "running", "count": 20}
//! POST /v1/drivers/stop    →   {"state": "stopped", "count": 20}
//! GET /v1/drivers
//! ```
//!
//! Invariant: at most one simulator runs for them, and it ends with this process.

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

/// Enough for a car within minutes of the centre, and few enough for a laptop.
const COUNT: usize = 20;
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
    drivers: TestDrivers,
    /// The process that was started last, or why it could not be started.
    process: Mutex<Option<io::Result<Child>>>,
}

impl TestDrivers {
    pub fn routes(self) -> Router {
        let simulator = Simulator {
            drivers: self,
            process: Mutex::default(),
        };
        Router::new()
            .route("/v1/drivers", get(show))
            .route("/v1/drivers/start", post(start))
            .route("/v1/drivers/stop", post(stop))
            .with_state(Arc::new(simulator))
    }

    fn spawn(&self) -> io::Result<Child> {
        let mut command = Command::new(&self.program);
        command
            .args(["simulate", "--on-call", "--for", "168h"])
            .args(["--drivers", &COUNT.to_string()])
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
            .stderr(File::create(&self.log)?)
            .process_group(0)
            .kill_on_drop(true)
            .spawn()
    }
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

fn view(process: &mut Option<io::Result<Child>>) -> Json<DriversView> {
    Json(DriversView {
        state: state(process),
        count: COUNT,
    })
}

async fn show(State(simulator): State<Arc<Simulator>>) -> Json<DriversView> {
    let mut process = simulator.process.lock().await;
    view(&mut process)
}

async fn start(State(simulator): State<Arc<Simulator>>) -> Json<DriversView> {
    let mut process = simulator.process.lock().await;
    if state(&mut process) != DriversState::Running {
        let started = simulator.drivers.spawn().inspect_err(|error| {
            terminal::warn(format_args!("cannot start the simulated drivers: {error}"));
        });
        *process = Some(started);
    }
    view(&mut process)
}

async fn stop(State(simulator): State<Arc<Simulator>>) -> Json<DriversView> {
    let mut process = simulator.process.lock().await;
    if let Some(Ok(mut running)) = process.take() {
        child::terminate(&mut running, STOP_TIMEOUT).await;
    }
    view(&mut process)
}
