//! The program from which a city of the last release runs, and its replacement.

use std::{
    fs::{self, Permissions},
    os::unix::fs::PermissionsExt as _,
    path::{Path, PathBuf},
};

use hexcab_e2e::{City, binary, eventually, old_release};

/// The launcher, which also runs the services.
pub const LAUNCHER: &str = "hexcab";

/// Time limits of calls, because a busy machine needs more than the usual seconds.
const TIME_LIMITS: [&str; 4] = [
    "--set=gateway.http.deadline_ms=60000",
    "--set=gateway.peers_timeout_ms=60000",
    "--set=dispatch.trip_timeout_ms=60000",
    "--set=dispatch.location_timeout_ms=60000",
];

/// Shell commands that set what this release's launcher sets for a trial, and the last one does not.
const TRIAL_SETTINGS: &str = r#"case $2 in pricing | payment | gateway) export HEXCAB_TRIAL=true ;; esac
[ "$2" != payment ] || export HEXCAB_PROCESSOR__PAYMENT_METHOD=pm_card_visa"#;

/// Starts the last release from a new folder, and then installs this one there for the services
/// that restart.
pub async fn start(folder: &Path, data: &Path, options: &[&str]) -> City {
    let launcher = folder.join(LAUNCHER);
    let old_program = old_release().join(LAUNCHER);
    fs::create_dir(folder).unwrap();
    fs::copy(&old_program, &launcher).unwrap_or_else(|error| panic!("{old_program:?}: {error}"));
    let city = City::start_in(data, &launcher, &[options, &TIME_LIMITS].concat()).await;

    let script = folder.join("script");
    let run = format!("exec '{}' \"$@\"", binary(LAUNCHER).display());
    fs::write(&script, format!("#!/bin/sh\n{TRIAL_SETTINGS}\n{run}\n")).unwrap();
    fs::set_permissions(&script, Permissions::from_mode(0o755)).unwrap();
    fs::rename(script, launcher).unwrap();
    city
}

/// Replaces a running service by that of this release.
pub async fn upgrade(city: &City, service: &str) {
    let older = PathBuf::from(format!("/proc/{}", city.pid(service).await));
    city.restart(service).await;
    // Until then, it still answers on its open connections.
    eventually(&format!("the older {service} has ended"), || async {
        (!older.exists()).then_some(())
    })
    .await;
    let running = fs::read_link(format!("/proc/{}/exe", city.pid(service).await)).unwrap();
    let expected = binary(LAUNCHER).canonicalize().unwrap();
    assert_eq!(running, expected, "{service}");
}
