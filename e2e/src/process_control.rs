//! Stops, kills, restarts and disconnects the processes of the city under test, through the
//! launcher `hexcab up` or through Docker.

use std::{
    process::{Output, Stdio},
    sync::LazyLock,
    time::Duration,
};

use futures::future::join_all;
use hexcab_stack::processes::Processes;
use serde_json::Value;
use tokio::process::Command;

use crate::{City, TEST_TIMEOUT, eventually, within};

/// Every service that a city runs, in the order in which they are started.
pub const SERVICES: [&str; 9] = [
    "sandbox",
    "location",
    "trip",
    "pricing",
    "payment",
    "dispatch",
    "identity",
    "notification",
    "gateway",
];
/// The services of which a cluster can have two replicas. The name of the second one ends with
/// `-2`.
pub const REPLICATED: [&str; 8] = [
    "location",
    "trip",
    "pricing",
    "payment",
    "dispatch",
    "identity",
    "notification",
    "gateway",
];

/// The launcher's name for the connection that carries traces, metrics and logs.
const COLLECTOR_LINK: &str = "services->collector";
const COLLECTOR: &str = "collector";
/// The time limit of a request to the launcher. A restart is answered when the service is healthy.
const LAUNCHER_TIMEOUT: Duration = TEST_TIMEOUT;
/// The client for the launcher. A new one for each request would read the system's certificates
/// each time.
static LAUNCHER_CLIENT: LazyLock<reqwest::Client> = LazyLock::new(|| {
    let client = reqwest::Client::builder().timeout(LAUNCHER_TIMEOUT);
    client.build().expect("an HTTP client")
});
/// The time limit until all processes are healthy. Cassandra starts slowly on a busy machine.
const HEALTHY_TIMEOUT: Duration = Duration::from_secs(900);

/// What a scenario has stopped and disconnected.
#[derive(Debug, Default)]
pub(crate) struct ActiveFaults {
    stopped: Vec<String>,
    paused: Vec<String>,
    disconnected: Vec<String>,
}

/// How the tests control the city's processes.
#[derive(Debug)]
pub(crate) enum ProcessControl {
    /// Through the control endpoint of `hexcab up`.
    Launcher { url: String },
    /// Through Docker, which runs the city as a Compose project.
    Compose { project: String },
    /// Not at all.
    None,
}

impl City {
    /// Sends a request to the launcher's control endpoint.
    pub async fn control(&self, method: &str, path: &str) -> Value {
        let ProcessControl::Launcher { url } = &self.process_control else {
            panic!("{method} {path}: this city was not started by the launcher");
        };
        let method = method.parse().expect("a method");
        let request = LAUNCHER_CLIENT.request(method, format!("{url}{path}"));
        let response = request.send().await.expect("the launcher responds");
        let status = response.status();
        let body = response.text().await.unwrap_or_default();
        assert!(status.is_success(), "{path}: {status} {body}");
        serde_json::from_str(&body).unwrap_or(Value::Null)
    }

    /// Waits until every service is healthy, as far as this can be observed. Services that the
    /// scenario has stopped are left out.
    pub async fn wait_until_healthy(&self) {
        let stopped = {
            let faults = self.active_faults.lock();
            [faults.stopped.as_slice(), &faults.paused].concat()
        };
        within(
            HEALTHY_TIMEOUT,
            || "every service is healthy",
            || async {
                match &self.process_control {
                    ProcessControl::Launcher { .. } => {
                        let status = self.control("GET", "/status").await;
                        status["services"]
                            .as_array()?
                            .iter()
                            .all(|service| {
                                service["complaint"].is_null()
                                    || stopped.iter().any(|name| service["name"] == *name)
                            })
                            .then_some(())
                    }
                    ProcessControl::Compose { .. } => {
                        let expected = SERVICES
                            .into_iter()
                            .map(str::to_owned)
                            .chain(self.stores())
                            .filter(|name| !stopped.contains(name));
                        for name in expected {
                            self.is_container_healthy(&name).await.then_some(())?;
                        }
                        Some(())
                    }
                    ProcessControl::None => Some(()),
                }
            },
        )
        .await;
    }

    /// For each of these services, a value that changes whenever the service is restarted.
    async fn run_ids(&self, names: &[&str]) -> Vec<String> {
        match &self.process_control {
            ProcessControl::Launcher { .. } => {
                let status = self.control("GET", "/status").await;
                let services = status["services"].as_array().expect("services");
                let restarts = |name: &&str| {
                    let found = services.iter().find(|service| service["name"] == **name);
                    found.expect("the service")["restarts"].to_string()
                };
                names.iter().map(restarts).collect()
            }
            ProcessControl::Compose { .. } => {
                let inspected = names
                    .iter()
                    .map(|name| self.inspect(name, "{{.State.StartedAt}}"));
                join_all(inspected).await
            }
            ProcessControl::None => panic!("the state of {names:?} cannot be read"),
        }
    }

    /// The process id of a running service of the launcher.
    pub async fn pid(&self, name: &str) -> u64 {
        let status = self.control("GET", "/status").await;
        let services = status["services"].as_array().expect("services");
        let found = services.iter().find(|service| service["name"] == name);
        found
            .and_then(|service| service["pid"].as_u64())
            .unwrap_or_else(|| panic!("{name} does not run"))
    }

    /// The run IDs of all services, without the stores. They stay the same as long as no service is
    /// restarted.
    pub async fn service_run_ids(&self) -> Vec<String> {
        self.run_ids(&SERVICES).await
    }

    /// Whether parts go silent instead of closing their connections. `./dev hangs-test` selects that.
    pub fn outages_hang() -> bool {
        std::env::var_os("HEXCAB_TEST_HANGS").is_some()
    }

    /// Stops a service or a store, as if its machine had failed, until [`City::start_process`].
    /// It hangs instead if [`City::outages_hang`].
    pub async fn stop_process(&self, name: &str) {
        if Self::outages_hang() {
            return self.pause_process(name).await;
        }
        self.active_faults.lock().stopped.push(name.to_owned());
        self.controlled()
            .take_down(name)
            .await
            .expect("stop a process");
    }

    /// Makes a process of the launcher hang, until [`City::remove_faults`].
    pub async fn pause_process(&self, name: &str) {
        self.active_faults.lock().paused.push(name.to_owned());
        self.control("POST", &format!("/services/{name}/stop"))
            .await;
    }

    /// Starts it again, and waits until all services are healthy that are not stopped.
    pub async fn start_process(&self, name: &str) {
        if Self::outages_hang() {
            self.active_faults
                .lock()
                .paused
                .retain(|paused| paused != name);
            self.control("POST", &format!("/services/{name}/continue"))
                .await;
        } else {
            self.start_without_waiting(name).await;
        }
        self.wait_until_healthy().await;
    }

    async fn start_without_waiting(&self, name: &str) {
        self.active_faults
            .lock()
            .stopped
            .retain(|stopped| stopped != name);
        self.controlled()
            .bring_back(name)
            .await
            .expect("start a process");
    }

    fn controlled(&self) -> Processes {
        match &self.process_control {
            ProcessControl::Launcher { url } => Processes::Launcher(url.clone()),
            ProcessControl::Compose { project } => Processes::Compose(project.clone()),
            ProcessControl::None => panic!("the processes of this city cannot be controlled"),
        }
    }

    /// Closes a connection, such as `trip->postgres`, and refuses new ones until
    /// [`City::reconnect`].
    pub async fn disconnect(&self, link: &str) {
        self.active_faults.lock().disconnected.push(link.to_owned());
        let fault = if Self::outages_hang() {
            "hold"
        } else {
            "refuse"
        };
        self.control("POST", &format!("/links/{link}/{fault}"))
            .await;
    }

    /// Allows the connection again, and waits until all services are healthy.
    pub async fn reconnect(&self, link: &str) {
        self.reconnect_without_waiting(link).await;
        self.wait_until_healthy().await;
    }

    async fn reconnect_without_waiting(&self, link: &str) {
        self.active_faults
            .lock()
            .disconnected
            .retain(|disconnected| disconnected != link);
        self.control("POST", &format!("/links/{link}/pass")).await;
    }

    /// Restores everything that a failed scenario left stopped or disconnected.
    pub async fn remove_faults(&self) {
        // A service is healthy only when everything is restored that it needs, so this waits once,
        // at the end.
        let faults = std::mem::take(&mut *self.active_faults.lock());
        for name in faults.paused {
            self.control("POST", &format!("/services/{name}/continue"))
                .await;
        }
        for link in faults.disconnected {
            self.reconnect_without_waiting(&link).await;
        }
        for name in faults.stopped {
            self.start_without_waiting(&name).await;
        }
        self.wait_until_healthy().await;
    }

    /// Makes the collector accept connections without ever responding.
    pub async fn pause_collector(&self) {
        match &self.process_control {
            ProcessControl::Launcher { .. } => {
                let link = COLLECTOR_LINK.to_owned();
                self.active_faults.lock().disconnected.push(link);
                let path = format!("/links/{COLLECTOR_LINK}/hold");
                self.control("POST", &path).await;
            }
            ProcessControl::Compose { .. } => {
                self.docker(&["pause"], COLLECTOR).await;
            }
            ProcessControl::None => panic!("the collector cannot be paused"),
        }
    }

    pub async fn stop_collector(&self) {
        match &self.process_control {
            ProcessControl::Launcher { .. } => self.disconnect(COLLECTOR_LINK).await,
            ProcessControl::Compose { .. } => {
                self.docker(&["unpause"], COLLECTOR).await;
                self.stop_process(COLLECTOR).await;
            }
            ProcessControl::None => panic!("the collector cannot be stopped"),
        }
    }

    pub async fn start_collector(&self) {
        match &self.process_control {
            ProcessControl::Launcher { .. } => self.reconnect(COLLECTOR_LINK).await,
            ProcessControl::Compose { .. } => self.start_process(COLLECTOR).await,
            ProcessControl::None => panic!("the collector cannot be started"),
        }
    }

    /// Restarts a service gracefully, as for an upgrade, and waits until all services are healthy.
    /// The launcher starts the new process before it stops the old one; with Compose, the other
    /// replica continues to serve.
    pub async fn restart(&self, name: &str) {
        match &self.process_control {
            ProcessControl::Launcher { .. } => {
                self.control("POST", &format!("/services/{name}/restart"))
                    .await;
            }
            ProcessControl::Compose { .. } => {
                self.docker(&["restart"], name).await;
                // The second replicas are not in the list of `wait_until_healthy`.
                eventually(&format!("{name} is healthy"), || async {
                    self.is_container_healthy(name).await.then_some(())
                })
                .await;
            }
            ProcessControl::None => panic!("{name} cannot be restarted"),
        }
        self.wait_until_healthy().await;
    }

    /// Kills a service or a store, as in a crash, and waits until it has been restarted and all
    /// services are healthy.
    pub async fn kill(&self, name: &str) {
        let before = self.run_ids(&[name]).await;
        match &self.process_control {
            ProcessControl::Launcher { .. } => {
                self.control("POST", &format!("/services/{name}/kill"))
                    .await;
            }
            // Docker does not automatically restart a container that was killed through its API.
            ProcessControl::Compose { .. } => {
                self.docker(&["kill", "--signal=KILL"], name).await;
                self.docker(&["start"], name).await;
            }
            ProcessControl::None => panic!("{name} cannot be killed"),
        }
        eventually(&format!("{name} has been restarted"), || async {
            (self.run_ids(&[name]).await != before).then_some(())
        })
        .await;
        self.wait_until_healthy().await;
    }

    async fn is_container_healthy(&self, name: &str) -> bool {
        self.inspect(name, "{{.State.Health.Status}}").await == "healthy"
    }

    async fn inspect(&self, name: &str, format: &str) -> String {
        let format = format!("--format={format}");
        self.docker(&["inspect", &format], name).await
    }

    /// Runs a docker command for the container of this service. Returns what it wrote to stdout.
    async fn docker(&self, arguments: &[&str], name: &str) -> String {
        let output = self.docker_output(arguments, name).await;
        String::from_utf8_lossy(&output.stdout).trim().to_owned()
    }

    /// Runs a docker command for the container of this service, and returns its status and
    /// everything that it wrote.
    async fn docker_output(&self, arguments: &[&str], name: &str) -> Output {
        let ProcessControl::Compose { project } = &self.process_control else {
            panic!("{arguments:?} {name}: this city does not run in Docker");
        };
        let output = Command::new("docker")
            .args(arguments)
            .arg(format!("{project}-{name}-1"))
            .stdin(Stdio::null())
            .output()
            .await
            .expect("run docker");
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(
            output.status.success(),
            "docker {arguments:?} {name}: {errors}"
        );
        output
    }
}
