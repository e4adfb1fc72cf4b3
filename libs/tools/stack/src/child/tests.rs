//! Tests the supervision of real processes.

use std::sync::Arc;

use hexcab_chassis::Tasks;

use super::*;

/// Longer than any test waits, so that only a test with paused time reaches SIGKILL by this
/// timeout.
const NEVER: Duration = Duration::from_secs(24 * 3_600);

fn shell(script: &str, dir: &std::path::Path) -> Arc<Child> {
    let child = Child::new(Spec {
        name: "fake".into(),
        program: "/bin/sh".into(),
        arguments: vec!["-c".into(), script.into()],
        environment: vec![("PATH".into(), "/usr/bin:/bin".into())],
        log: dir.join("fake.log"),
        ready: None,
    });
    Arc::new(Child {
        stop_timeout: NEVER,
        ..child
    })
}

/// Waits until the program has written this text to its log.
async fn until_logged(dir: &std::path::Path, text: &str) {
    hexcab_testkit::eventually(|| async {
        let log = std::fs::read_to_string(dir.join("fake.log")).ok()?;
        log.contains(text).then_some(())
    })
    .await;
}

fn start(child: &Arc<Child>) -> Tasks {
    let tasks = Tasks::new();
    child.run_in_task("child", &tasks);
    tasks
}

const IGNORES_SIGTERM: &str = "trap '' TERM; echo deaf; while :; do sleep 1; done";

async fn running_pid(child: &Child) -> u32 {
    let mut status = child.status.subscribe();
    status
        .wait_for(|status| status.pid.is_some())
        .await
        .unwrap()
        .pid
        .unwrap()
}

fn exists(pid: u32) -> bool {
    std::path::Path::new(&format!("/proc/{pid}")).exists()
}

#[test]
fn the_restart_delay_doubles_to_its_limit_and_resets_after_a_stable_run() {
    let mut delays = restart_delays();
    let mut wait_ms = |lived| next_delay(&mut delays, lived).as_millis();
    let waits = [Duration::ZERO; 8].map(&mut wait_ms);
    assert_eq!(waits, [100, 200, 400, 800, 1600, 3200, 5000, 5000]);
    assert_eq!([STABLE_AFTER, Duration::ZERO].map(wait_ms), [100, 200]);
}

#[tokio::test]
async fn a_killed_process_is_restarted() {
    let dir = tempfile::tempdir().unwrap();
    let child = shell("exec sleep 600", dir.path());
    let tasks = start(&child);
    let first = running_pid(&child).await;
    assert!(child.inject_fault(Fault::Kill));
    child
        .status
        .subscribe()
        .wait_for(|status| status.restarts == 1 && status.pid.is_some())
        .await
        .unwrap();
    let second = child.status().pid.unwrap();
    assert!(first != second && !exists(first));
    child.stop().await;
    assert!(!exists(second));
    tasks.stop(Duration::from_secs(5)).await;
}

#[tokio::test]
async fn a_process_that_ends_at_once_is_restarted_and_can_be_stopped() {
    let dir = tempfile::tempdir().unwrap();
    let child = shell("echo tried; exit 3", dir.path());
    let tasks = start(&child);
    child
        .status
        .subscribe()
        .wait_for(|status| status.restarts >= 2)
        .await
        .unwrap();
    child.stop().await;
    assert!(child.status().stopped);
    assert!(
        std::fs::read_to_string(dir.path().join("fake.log"))
            .unwrap()
            .matches("tried")
            .count()
            >= 2
    );
    tasks.stop(Duration::from_secs(5)).await;
}

#[tokio::test]
async fn a_restart_uses_the_new_environment() {
    let dir = tempfile::tempdir().unwrap();
    let child = shell("echo broker=$BROKER; exec sleep 600", dir.path());
    child.set("BROKER", "one");
    let tasks = start(&child);
    let first = running_pid(&child).await;
    child.set("BROKER", "two");
    child.restart().await;
    assert!(child.status().pid.is_some_and(|pid| pid != first));
    until_logged(dir.path(), "broker=two").await;
    assert_eq!(
        child.status().restarts,
        0,
        "a requested restart does not count as a crash"
    );
    child.stop().await;
    tasks.stop(Duration::from_secs(5)).await;
}

#[tokio::test]
async fn a_process_that_never_started_can_be_stopped() {
    let dir = tempfile::tempdir().unwrap();
    let child = shell("exec sleep 600", dir.path());
    child.stop().await;
    child.stop_immediately().await;
    child.run().await;
    let stopped = ProcessStatus {
        stopped: true,
        ..ProcessStatus::default()
    };
    assert_eq!(child.status(), stopped);
}

#[tokio::test]
async fn an_immediate_stop_kills_a_process_that_is_stopping() {
    let dir = tempfile::tempdir().unwrap();
    let child = shell(IGNORES_SIGTERM, dir.path());
    let tasks = start(&child);
    let pid = running_pid(&child).await;
    until_logged(dir.path(), "deaf").await;
    tokio::select! {
        biased;
        () = child.stop() => {}
        () = tokio::task::yield_now() => {}
    }
    hexcab_testkit::within_timeout(child.stop_immediately()).await;
    assert!(!exists(pid));
    assert_eq!(child.status().restarts, 0, "it must not be restarted");
    tasks.stop(Duration::from_secs(5)).await;
}

/// Returns the state letter of a process: R running, S sleeping, T stopped.
fn state(pid: u32) -> Option<char> {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    stat.rsplit_once(") ")?.1.chars().next()
}

#[tokio::test]
async fn a_paused_process_can_continue_and_can_be_stopped() {
    let dir = tempfile::tempdir().unwrap();
    let child = shell("exec sleep 600", dir.path());
    let tasks = start(&child);
    let pid = running_pid(&child).await;
    for (fault, wanted) in [
        (Fault::Stop, 'T'),
        (Fault::Continue, 'S'),
        (Fault::Stop, 'T'),
    ] {
        assert!(child.inject_fault(fault));
        hexcab_testkit::eventually(|| async { (state(pid) == Some(wanted)).then_some(()) }).await;
    }
    hexcab_testkit::within_timeout(child.stop()).await;
    assert!(!exists(pid));
    assert_eq!(child.status().restarts, 0);
    assert!(!child.inject_fault(Fault::Kill), "no process is left");
    tasks.stop(Duration::from_secs(5)).await;
}

/// Fails at the first start, and then returns the number of previous starts as an argument.
#[derive(Debug, Default)]
struct FailsOnce;

#[async_trait]
impl Prepare for FailsOnce {
    async fn prepare(&self, previous_starts: u32) -> anyhow::Result<Vec<String>> {
        anyhow::ensure!(previous_starts > 0, "not yet");
        Ok(vec![format!("start {previous_starts}")])
    }
}

#[tokio::test]
async fn a_process_starts_after_its_preparation_with_the_added_arguments() {
    let dir = tempfile::tempdir().unwrap();
    let spec = Spec {
        name: "fake".into(),
        program: "/bin/sh".into(),
        arguments: vec!["-c".into(), "echo $0; exec sleep 600".into()],
        environment: vec![("PATH".into(), "/usr/bin:/bin".into())],
        log: dir.path().join("fake.log"),
        ready: None,
    };
    let child = Arc::new(Child::new(spec).prepared_by(FailsOnce));
    let tasks = start(&child);
    running_pid(&child).await;
    assert_eq!(
        child.status().restarts,
        1,
        "a failed preparation counts as a crash"
    );
    hexcab_testkit::eventually(|| async {
        let said = std::fs::read_to_string(dir.path().join("fake.log")).ok()?;
        (said == "start 1\n").then_some(())
    })
    .await;
    child.stop().await;
    tasks.stop(Duration::from_secs(5)).await;
}

/// Lets the test control how long the preparation takes.
#[derive(Debug)]
struct Slow(Arc<tokio::sync::Barrier>);

#[async_trait]
impl Prepare for Slow {
    async fn prepare(&self, _: u32) -> anyhow::Result<Vec<String>> {
        self.0.wait().await;
        self.0.wait().await;
        Ok(Vec::new())
    }
}

#[tokio::test]
async fn a_process_that_is_taken_down_during_its_preparation_does_not_run() {
    let dir = tempfile::tempdir().unwrap();
    let spec = Spec {
        name: "fake".into(),
        program: "/bin/sh".into(),
        arguments: vec!["-c".into(), "exec sleep 600".into()],
        environment: vec![("PATH".into(), "/usr/bin:/bin".into())],
        log: dir.path().join("fake.log"),
        ready: None,
    };
    let steps = Arc::new(tokio::sync::Barrier::new(2));
    let child = Arc::new(Child::new(spec).prepared_by(Slow(steps.clone())));
    let tasks = start(&child);
    steps.wait().await;
    child.take_down().await;
    steps.wait().await;
    let is_killed = || async { (child.status().restarts == 1).then_some(()) };
    hexcab_testkit::eventually(is_killed).await;
    assert_eq!(child.status().pid, None);
    child.allow_restart();
    steps.wait().await;
    steps.wait().await;
    running_pid(&child).await;
    child.stop().await;
    tasks.stop(Duration::from_secs(5)).await;
}

const LAUNCHER_DIR: &str = "HEXCAB_TEST_LEASH_OWNER";

fn watched(dir: &std::path::Path) -> Arc<Child> {
    Arc::new(Child::new(Spec {
        name: "watched".into(),
        program: "/bin/sh".into(),
        arguments: vec![
            "-c".into(),
            "trap '' TERM; echo up; while :; do sleep 1; done".into(),
        ],
        environment: vec![("PATH".into(), "/usr/bin:/bin".into())],
        log: dir.join("watched.log"),
        ready: None,
    }))
}

/// Not a test by itself: `a_process_ends_when_its_launcher_is_killed` starts this process and kills
/// it.
#[tokio::test]
async fn launcher_for_the_kill_test() {
    let Some(dir) = std::env::var_os(LAUNCHER_DIR) else {
        return;
    };
    let child = watched(std::path::Path::new(&dir));
    let _tasks = start(&child);
    println!("\nwatched {}", running_pid(&child).await);
    std::future::pending::<()>().await;
}

#[tokio::test]
async fn a_process_ends_when_its_launcher_is_killed() {
    use std::io::BufRead as _;
    let dir = tempfile::tempdir().unwrap();
    let name = "child::tests::launcher_for_the_kill_test";
    let mut launcher = std::process::Command::new(std::env::current_exe().unwrap())
        .args(["--exact", name, "--nocapture"])
        .env(LAUNCHER_DIR, dir.path())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let pid = std::io::BufReader::new(launcher.stdout.take().unwrap())
        .lines()
        .find_map(|line| line.unwrap().strip_prefix("watched ")?.parse().ok())
        .unwrap();
    let log = dir.path().join("watched.log");
    hexcab_testkit::eventually(|| async {
        std::fs::read_to_string(&log)
            .ok()?
            .contains("up")
            .then_some(())
    })
    .await;
    // The program must end even if it is stopped by SIGSTOP.
    assert!(signal(pid, Signal::SIGSTOP));
    launcher.kill().unwrap();
    launcher.wait().unwrap();
    hexcab_testkit::eventually(|| async {
        (!matches!(state(pid), Some('T' | 'S' | 'R'))).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_killed_process_leaves_no_watcher_and_is_restarted() {
    let dir = tempfile::tempdir().unwrap();
    let child = watched(dir.path());
    let tasks = start(&child);
    let first = running_pid(&child).await;
    assert!(child.inject_fault(Fault::Kill));
    let restarted = |status: &ProcessStatus| status.restarts == 1 && status.pid.is_some();
    let mut status = child.status.subscribe();
    let second = status.wait_for(restarted).await.unwrap().pid.unwrap();
    hexcab_testkit::eventually(|| async { group(first).is_empty().then_some(()) }).await;
    child.stop_immediately().await;
    hexcab_testkit::eventually(|| async { group(second).is_empty().then_some(()) }).await;
    tasks.stop(Duration::from_secs(5)).await;
}

/// Returns the running processes of a process group.
fn group(id: u32) -> Vec<u32> {
    std::fs::read_dir("/proc")
        .unwrap()
        .flatten()
        .filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok())
        .filter(|pid| {
            let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
            let mut fields = stat
                .rsplit_once(") ")
                .map_or("", |(_, rest)| rest)
                .split(' ');
            let state = fields.next();
            let group = fields.nth(1);
            state != Some("Z") && group == Some(id.to_string().as_str())
        })
        .collect()
}

#[tokio::test]
async fn a_process_that_does_not_stop_is_killed() {
    let dir = tempfile::tempdir().unwrap();
    let child = shell(IGNORES_SIGTERM, dir.path());
    let tasks = start(&child);
    let pid = running_pid(&child).await;
    until_logged(dir.path(), "deaf").await;
    tokio::time::pause();
    child.stop().await;
    assert!(!exists(pid));
    tokio::time::resume();
    tasks.stop(Duration::from_secs(5)).await;
}
