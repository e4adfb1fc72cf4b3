//! Starts a city for the tests with `hexcab up`, or uses the one that the environment names, and
//! stops it.
//!
//! The rules and settings of a city that the tests start give users at least a minute of real time
//! for everything with a deadline, so that no scenario depends on the machine's speed. Scenarios
//! that need a deadline to pass set the clock forward ([`City::advance_clock`]).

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
    old_release, read_city_file,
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
/// The stack of cities that a scenario starts for itself. Such a scenario tests rules, not stores.
const EMBEDDED: &str = "embedded";

/// A rule of San Francisco that the tests change.
struct ChangedRule {
    name: &'static str,
    /// The usual value in seconds of city time.
    usual_s: u32,
    /// The value in the tests.
    test_s: u32,
    /// The next line in the rules, if several products have this rule.
    next_line: &'static str,
}

const CHANGED_RULES: [ChangedRule; 6] = [
    changed("quote_ttl_s", 120, 1_200),
    changed("offer_ttl_s", 15, 240),
    changed("request_ttl_s", 480, 1_440),
    changed("stall_min_s", 900, 3_600),
    // A driver at the pickup loses the trip a quarter of an hour after this.
    changed("no_show_after_s", 300, 3_600),
    ChangedRule {
        next_line: "\nwaiting_per_minute_minor = 45",
        ..changed("waiting_free_s", 120, 1_200)
    },
];

const fn changed(name: &'static str, usual_s: u32, test_s: u32) -> ChangedRule {
    ChangedRule {
        name,
        usual_s,
        test_s,
        next_line: "",
    }
}

/// Time limits of calls, for the same reason.
const CALL_SETTINGS: [&str; 5] = [
    "gateway.http.deadline_ms=60000",
    "gateway.peers_timeout_ms=60000",
    "dispatch.trip_timeout_ms=60000",
    "dispatch.location_timeout_ms=60000",
    "notification.peers_timeout_ms=60000",
];
/// All users of the scenarios sign in from one address.
const SIGN_IN_SETTING: &str = "identity.codes.per_address_per_hour=10000";
/// After this time a stopping gateway closes idle connections, and loses a request that is sent at
/// that moment. Each stop takes as long, so only the shared city has this setting.
const LEAVE_SETTING: &str = "gateway.http.leave_ms=10000";
/// Time limits of each service with a database.
const DATABASE_SETTINGS: [&str; 4] = [
    "postgres.statement_timeout_ms=30000",
    "postgres.lock_timeout_ms=20000",
    "postgres.idle_in_transaction_timeout_ms=60000",
    "postgres.acquire_timeout_ms=5000",
];
const WITH_DATABASE: [&str; 6] = [
    "trip",
    "pricing",
    "payment",
    "identity",
    "notification",
    "sandbox",
];
/// Services look for new events ten times a second. An idle city does little else, and the
/// processors are busy with tests.
const RELAY_SETTING: &str = "kafka.relay_idle_ms=100";
const WITH_RELAY: [&str; 4] = ["trip", "pricing", "payment", "identity"];
/// The embedded broker answers after this time if there are no events. Kafka answers at the first
/// event.
const EMBEDDED_CONSUMER_SETTING: &str = "kafka.fetch_wait_ms=100";
/// A service ends if its consumer cannot join its group within this time. On a busy machine, a
/// restarted Kafka accepts connections long before it has loaded its groups, and the embedded
/// broker lets members join again and again.
const JOIN_SETTING: &str = "kafka.stands_still_ms=240000";
/// A consumer continues soon after an outage has ended.
const BACKOFF_SETTING: &str = "kafka.backoff_max_ms=2000";
const CONSUMERS: [&str; 7] = [
    "trip",
    "pricing",
    "payment",
    "dispatch",
    "identity",
    "notification",
    "gateway",
];

/// Nothing is refused or asked to slow down because the machine is busy with other tests.
const LOAD_SETTING: &str = "server.expected_ms=600000";
const REQUESTS_SETTING: &str = "http.expected_ms=600000";
const SERVERS: [&str; 8] = [
    "trip",
    "pricing",
    "payment",
    "dispatch",
    "identity",
    "notification",
    "location",
    "gateway",
];

/// The settings of a city with this stack, in the format of `--set`.
fn settings(stack: &str) -> Vec<String> {
    let each = |services: &[&str], settings: &[&str]| -> Vec<String> {
        let for_service = |service| settings.iter().map(move |it| format!("{service}.{it}"));
        services.iter().flat_map(for_service).collect()
    };
    let fetch_setting = (stack == EMBEDDED).then_some(EMBEDDED_CONSUMER_SETTING);
    // Users notice a part that hangs by the usual limits.
    let limits = if City::outages_hang() {
        Vec::new()
    } else {
        [
            CALL_SETTINGS.map(str::to_owned).to_vec(),
            each(&WITH_DATABASE, &DATABASE_SETTINGS),
        ]
        .concat()
    };
    [
        limits,
        vec![SIGN_IN_SETTING.to_owned()],
        each(&WITH_RELAY, &[RELAY_SETTING]),
        each(&SERVERS, &[LOAD_SETTING]),
        each(&["gateway"], &[REQUESTS_SETTING]),
        each(&CONSUMERS, &[JOIN_SETTING, BACKOFF_SETTING]),
        each(&CONSUMERS, fetch_setting.as_slice()),
    ]
    .concat()
}

/// The settings of a city that a scenario starts with [`City::start_in`], in the format of `--set`.
pub fn embedded_settings() -> Vec<String> {
    settings(EMBEDDED)
}

/// The value of a changed rule, in a city of the tests or in another one.
pub(super) fn rule(name: &str, is_own_city: bool) -> Duration {
    let rule = CHANGED_RULES
        .iter()
        .find(|rule| rule.name == name)
        .expect("a changed rule");
    let seconds = if is_own_city {
        rule.test_s
    } else {
        rule.usual_s
    };
    Duration::from_secs(seconds.into())
}

/// Writes the data folder of San Francisco with the rules of the tests and with these changes. Each
/// change replaces a text that the rules must contain exactly once.
pub fn san_francisco(folder: &Path, changes: &[(&str, &str)]) {
    let sources = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    write_rules(&sources, folder, changes);
}

/// Writes the same folder without the street graph, which three services prepare at every start.
pub fn san_francisco_without_streets(folder: &Path, changes: &[(&str, &str)]) {
    san_francisco(folder, changes);
    std::fs::remove_file(folder.join("road-edges.csv.gz")).expect("remove the streets");
}

/// Writes the same folder for an older release, which does not know all of today's rules.
pub fn old_rules(folder: &Path) {
    let binaries = old_release();
    let sources = binaries.ancestors().nth(2);
    write_rules(sources.expect("target/debug of a checkout"), folder, &[]);
}

fn write_rules(sources: &Path, folder: &Path, changes: &[(&str, &str)]) {
    let source = sources.join("infra/cities/sf");
    let mut rules = std::fs::read_to_string(source.join("city.toml")).expect("read the rules");
    let mut replace = |text: &str, other: &str| {
        assert_eq!(rules.matches(text).count(), 1, "{text}");
        rules = rules.replace(text, other);
    };
    for rule in &CHANGED_RULES {
        let line = |seconds| format!("{} = {seconds}{}", rule.name, rule.next_line);
        replace(&line(rule.usual_s), &line(rule.test_s));
    }
    for (text, other) in changes {
        replace(text, other);
    }
    copy_folder(&source, folder);
    std::fs::write(folder.join("city.toml"), rules).expect("write the rules");
}

fn copy_folder(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).expect("create a folder");
    for entry in std::fs::read_dir(from).expect("read the city's folder") {
        let entry = entry.expect("an entry of the city's folder");
        let copy = to.join(entry.file_name());
        if entry.path().is_dir() {
            copy_folder(&entry.path(), &copy);
        } else {
            std::fs::copy(entry.path(), copy).expect("copy a file of the city");
        }
    }
}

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rules_of_san_francisco_are_changed() {
        let folder = tempfile::tempdir().unwrap();
        san_francisco(folder.path(), &[("every_s = 60", "every_s = 10")]);
        let rules = std::fs::read_to_string(folder.path().join("city.toml")).unwrap();
        for rule in &CHANGED_RULES {
            let line = format!("{} = {}", rule.name, rule.test_s);
            assert!(rules.contains(&line), "{line}");
        }
        assert!(rules.contains("every_s = 10"));
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn only_a_running_process_is_found() {
        let own = RunningProcess::find(std::process::id().into());
        assert!(own.is_some_and(|own| own.start_time.parse::<u64>().is_ok()));
        assert_eq!(RunningProcess::find(u64::MAX), None);
    }
}
