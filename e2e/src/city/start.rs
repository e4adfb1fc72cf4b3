//! Starts a city for the tests with `hexcab up`, or uses the one that the environment names, and
//! stops it.

use std::{
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};

use parking_lot::Mutex;
use serde_json::json;
use tokio::process::{Child, Command};

use super::{
    City, CityClock, binary,
    environment::{
        CITY_DIR, CLOCK, COMPOSE_PROJECT, GATEWAY, JAEGER, PROMETHEUS, SIGN_IN, STACK, variable,
    },
    logs::Logs,
    read_city_file, san_francisco,
    settings::{EMBEDDED, LEAVE_SETTING, settings},
};
use crate::{
    Api, TEST_TIMEOUT,
    collector::{Collector, Spans},
    eventually,
    process_control::ProcessControl,
    within,
};

/// City seconds per real second. Much of what services do at intervals follows the city's clock,
/// and needs as much more of the processors as the clock is fast.
const SPEED: &str = "4";
/// How long a city may take to start. Each has its own stores, and several start at once.
const START_TIMEOUT: Duration = Duration::from_secs(900);
/// The dispatch policy of the scenarios. It has all features: exchanges and suggestions.
const POLICY: &str = "swaps+flow";
/// The id of San Francisco. A scenario with other rules sets its own.
const CITY_ID: &str = "sf";

/// Linux's autogroups share the CPU among sessions, and each process of PostgreSQL has its own. In
/// the session of the tests, all cities together would get as much as one database connection. The
/// launcher keeps its process id, and ends with its parent.
fn in_own_session(launcher: &Path) -> Command {
    let mut command = Command::new("setsid");
    command.arg(launcher);
    command
}

impl City {
    /// Starts a city, or uses the one that the environment names.
    pub async fn start() -> Self {
        match variable(GATEWAY) {
            Some(gateway) => Self::existing(&gateway).await,
            None => Self::start_default().await,
        }
    }

    async fn existing(gateway: &str) -> Self {
        let dir = variable(CITY_DIR).map(PathBuf::from);
        let file = match &dir {
            Some(dir) => read_city_file(dir).expect("HEXCAB_CITY_DIR has a city.json"),
            None => json!({
                "sign_in": variable(SIGN_IN).expect("HEXCAB_SIGN_IN is set"),
                "clock": variable(CLOCK).unwrap_or_else(|| "system".to_owned()),
            }),
        };
        let sign_in = file["sign_in"].as_str().expect("an address");
        let project = variable(COMPOSE_PROJECT);
        let city = Self {
            id: CITY_ID.to_owned(),
            api: Api::new(gateway, sign_in),
            spans: variable(JAEGER).map_or(Spans::None, Spans::Jaeger),
            process_control: project.map_or(ProcessControl::None, |project| {
                ProcessControl::Compose { project }
            }),
            active_faults: Mutex::default(),
            prometheus: variable(PROMETHEUS),
            clock: CityClock::new(&file),
            file,
            logs: Logs::new(dir.as_deref().unwrap_or(Path::new(""))),
            dir: dir.unwrap_or_default(),
            scratch: tempfile::tempdir().expect("create a folder"),
            _rules: None,
            launcher: Mutex::new(None),
        };
        city.wait_until_healthy().await;
        city
    }

    /// Starts San Francisco with the stack in `HEXCAB_STACK`.
    async fn start_default() -> Self {
        let rules = tempfile::tempdir().expect("create a folder");
        san_francisco(rules.path(), &[]);
        let city = Self::launch(rules.path(), Some(POLICY), None).await;
        Self {
            _rules: Some(rules),
            ..city
        }
    }

    /// Starts a city with this data folder for one scenario, which must stop it.
    pub async fn start_with_rules(folder: &Path) -> Self {
        Self::launch(folder, Some(POLICY), Some(EMBEDDED)).await
    }

    /// Starts a city whose rules have an experiment, which selects the dispatch policies. The
    /// scenario must stop it.
    pub async fn start_with_experiment(folder: &Path) -> Self {
        Self::launch(folder, None, Some(EMBEDDED)).await
    }

    async fn launch(rules: &Path, policy: Option<&str>, stack: Option<&str>) -> Self {
        let spans = Collector::start().await;
        let of_run = variable(STACK).unwrap_or_else(|| EMBEDDED.to_owned());
        let is_shared = stack.is_none();
        let stack = stack.unwrap_or(&of_run);
        let dir = tempfile::Builder::new()
            .prefix("hexcab-e2e-")
            .tempdir()
            .expect("create a folder");
        let mut launcher = in_own_session(&binary("hexcab"));
        launcher
            .args(["up", "--speed", SPEED, "--from", "2008-05-30T17:00"])
            .args(["--no-fsync", "--faults", "--otlp", &spans.url(), "--city"])
            .arg(rules)
            .args(["--stack", stack])
            .args(settings(stack).iter().flat_map(|it| ["--set", it]))
            .args(is_shared.then(|| format!("--set={LEAVE_SETTING}")))
            .args(policy.into_iter().flat_map(|policy| ["--policy", policy]))
            .arg("--dir")
            .arg(dir.path());
        let path = dir.path().to_owned();
        Self::run_launcher(launcher, path, dir, Spans::Own(spans)).await
    }

    /// Starts a city in this folder with these arguments of `hexcab up`. `program` is the launcher,
    /// which can be that of another release. The folder stays when the city has stopped.
    pub async fn start_in(dir: &Path, program: &Path, arguments: &[&str]) -> Self {
        let mut launcher = in_own_session(program);
        launcher.arg("up").args(arguments).arg("--dir").arg(dir);
        let scratch = tempfile::tempdir().expect("create a folder");
        Self::run_launcher(launcher, dir.to_owned(), scratch, Spans::None).await
    }

    async fn run_launcher(
        mut launcher: Command,
        dir: PathBuf,
        scratch: tempfile::TempDir,
        spans: Spans,
    ) -> Self {
        launcher
            .env("HEXCAB_EXIT_WITH_PARENT", std::process::id().to_string())
            // Other street data would change the durations and prices.
            .env_remove("HEXCAB_DATA")
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::inherit())
            .kill_on_drop(true);
        let mut launcher = launcher.spawn().expect("start hexcab up");
        let file = within(
            START_TIMEOUT,
            || "the city has started",
            || {
                let ended = launcher.try_wait().expect("the launcher's status");
                assert!(ended.is_none(), "hexcab up ended: {ended:?}");
                std::future::ready(read_city_file(&dir))
            },
        )
        .await;
        let text = |key: &str| file[key].as_str().expect("an address").to_owned();
        let city = Self {
            id: CITY_ID.to_owned(),
            api: Api::new(&text("gateway"), &text("sign_in")),
            spans,
            process_control: ProcessControl::Launcher {
                url: text("control"),
            },
            active_faults: Mutex::default(),
            prometheus: None,
            clock: CityClock::new(&file),
            file,
            logs: Logs::new(&dir),
            dir,
            scratch,
            _rules: None,
            launcher: Mutex::new(Some(launcher)),
        };
        city.wait_until_healthy().await;
        city
    }

    /// Kills all processes of a city that the tests started, and deletes its folder, as if its
    /// machine was lost.
    pub async fn lose(self) {
        let mut launcher = self
            .launcher
            .lock()
            .take()
            .expect("a city that the tests started");
        let processes = self.processes(&launcher).await;
        launcher.kill().await.expect("kill the launcher");
        for process in &processes {
            // Some have ended with the launcher.
            let _status = Command::new("kill")
                .args(["-KILL", &process.pid.to_string()])
                .stderr(Stdio::null())
                .status()
                .await;
        }
        // The last processes of Postgres end by themselves, and may still write to the folder.
        eventually("the folder is deleted", || async {
            let _incomplete = std::fs::remove_dir_all(&self.dir);
            (!self.dir.exists()).then_some(())
        })
        .await;
    }

    async fn processes(&self, launcher: &Child) -> Vec<RunningProcess> {
        let status = self.control("GET", "/status").await;
        let services = status["services"].as_array().into_iter().flatten();
        let launcher_pid = u64::from(launcher.id().expect("a running launcher"));
        services
            .filter_map(|service| service["pid"].as_u64())
            .chain([launcher_pid])
            .filter_map(RunningProcess::find)
            .collect()
    }

    /// Stops a city that the tests started, as Ctrl-C does, and checks that no process is left.
    pub async fn stop(&self) {
        let Some(mut launcher) = self.launcher.lock().take() else {
            return;
        };
        let processes = self.processes(&launcher).await;
        let signalled = Command::new("kill")
            .args([
                "-TERM",
                &launcher.id().expect("a running launcher").to_string(),
            ])
            .status()
            .await
            .expect("run kill");
        assert!(signalled.success());
        let ended = tokio::time::timeout(TEST_TIMEOUT, launcher.wait())
            .await
            .expect("the launcher ends after SIGTERM");
        assert!(ended.expect("the launcher's status").success());
        let left: Vec<_> = processes
            .iter()
            .filter(|process| RunningProcess::find(process.pid).as_ref() == Some(*process))
            .collect();
        assert!(
            left.is_empty(),
            "these processes are still running: {left:?}"
        );
        self.logs.mark_stopped();
    }
}

/// A process. Its start time distinguishes it from a later process with the same ID.
#[derive(Debug, PartialEq, Eq)]
struct RunningProcess {
    pid: u64,
    start_time: String,
}

impl RunningProcess {
    /// Finds a process in `/proc`. Other systems than Linux have none.
    fn find(pid: u64) -> Option<Self> {
        let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
        // The second field is the name in parentheses, which can contain spaces.
        let (_, fields) = stat.rsplit_once(')')?;
        let start_time = fields.split_whitespace().nth(19)?.to_owned();
        Some(Self { pid, start_time })
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn only_a_running_process_is_found() {
        let own = RunningProcess::find(std::process::id().into());
        assert!(own.is_some_and(|own| own.start_time.parse::<u64>().is_ok()));
        assert_eq!(RunningProcess::find(u64::MAX), None);
    }
}
