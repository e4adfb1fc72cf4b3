//! Runs `xtask release-test` in a workspace whose `./dev` is a short script.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::{
    fs::{self, Permissions},
    os::unix::{fs::PermissionsExt as _, process::CommandExt as _},
    path::Path,
    process::{Command, Stdio},
    time::{Duration, Instant},
};

use nix::{
    sys::signal::{Signal, kill, killpg},
    unistd::Pid,
};

/// Its cleanup begins when its child has ended, and a further signal aborts it.
const WITH_CLEANUP: &str = "
trap 'trap - INT TERM; sleep 1; touch cleaned; exit 1' INT TERM
sh -c 'touch started; exec sleep 100'";

fn release_test(root: &Path, dev: &str, suites: &[&str]) -> Command {
    // A file that this process has written may still be open in the child of another test.
    fs::write(root.join("script"), format!("#!/bin/sh\n{dev}\n")).unwrap();
    let mut copy = Command::new("cp");
    assert!(
        copy.args(["script", "dev"])
            .current_dir(root)
            .status()
            .unwrap()
            .success()
    );
    fs::set_permissions(root.join("dev"), Permissions::from_mode(0o755)).unwrap();
    let mut xtask = Command::new("env");
    xtask
        // Tests that a script has started in the background inherit an ignored SIGINT.
        .arg("--default-signal=INT")
        .args([env!("CARGO_BIN_EXE_xtask"), "release-test"])
        .args(suites)
        .env("CARGO_MANIFEST_DIR", root.join("e2e/xtask"))
        .env_remove("CI")
        .process_group(0);
    xtask
}

fn wait_for(file: &Path) {
    let began = Instant::now();
    while !file.exists() {
        assert!(began.elapsed() < Duration::from_mins(1), "{file:?}");
        std::thread::sleep(Duration::from_millis(20));
    }
}

#[test]
fn the_run_continues_after_a_failure_and_its_log_says_why() {
    let root = tempfile::tempdir().unwrap();
    let dev = "[ $1 != month ] || kill -KILL $$; printenv CI";
    let mut xtask = release_test(root.path(), dev, &["month", "check"]);
    let output = xtask.output().unwrap();
    assert_eq!(output.status.code(), Some(1));
    let table = String::from_utf8(output.stdout).unwrap();
    let results: Vec<_> = table
        .lines()
        .filter(|line| line.ends_with(".log |"))
        .map(|row| row.split('|').nth(3).unwrap().trim())
        .collect();
    assert_eq!(results, ["FAILED", "passed"], "{table}");
    let log = fs::read_to_string(root.path().join("target/release-test/month.log")).unwrap();
    assert!(log.contains("SIGKILL"), "{log}");
}

#[test]
fn an_interrupted_suite_stops_its_children_and_completes_its_cleanup() {
    let ctrl_c: fn(Pid) -> nix::Result<()> = |xtask| killpg(xtask, Signal::SIGINT);
    for interrupt in [ctrl_c, |xtask| kill(xtask, Signal::SIGKILL)] {
        let root = tempfile::tempdir().unwrap();
        let mut command = release_test(root.path(), WITH_CLEANUP, &["month"]);
        let mut xtask = command.stderr(Stdio::null()).spawn().unwrap();
        wait_for(&root.path().join("started"));
        interrupt(Pid::from_raw(xtask.id().cast_signed())).unwrap();
        xtask.wait().unwrap();
        wait_for(&root.path().join("cleaned"));
    }
}
