//! A fleet that needs more connections than one process may have.

use hexcab_e2e::{binary, embedded_settings};
use serde_json::Value;
use tokio::process::Command;

const OPEN_FILES: u64 = 440;
const DRIVERS: u64 = 300;

pub async fn is_shared_among_gateways_and_simulators() {
    let scratch = tempfile::tempdir().unwrap();
    let folder = scratch.path().join("city");
    let report = scratch.path().join("report.json");
    let evening = Command::new("sh")
        .args([
            "-c",
            &format!("ulimit -n {OPEN_FILES} && exec \"$@\""),
            "sh",
        ])
        .arg(binary("hexcab"))
        .args(["city", "--stack=embedded", "--no-fsync", "--as-evaluated"])
        // On a faster clock, the positions alone overload a busy machine before anyone can order.
        .args(["--for=2m", "--speed=15", &format!("--drivers={DRIVERS}")])
        .args(embedded_settings().iter().map(|it| format!("--set={it}")))
        .arg("--dir")
        .arg(&folder)
        .arg("--report")
        .arg(&report)
        .env_remove("HEXCAB_DATA")
        .kill_on_drop(true)
        .output()
        .await
        .unwrap();
    let progress = String::from_utf8_lossy(&evening.stderr);
    assert!(evening.status.success(), "{progress}");
    assert!(folder.join("logs/gateway-2.log").exists(), "{progress}");
    // The simulator warns if one of its processes has too few files.
    assert!(!progress.contains("limit of open files"), "{progress}");

    let report: Value = serde_json::from_slice(&std::fs::read(report).unwrap()).unwrap();
    let simulated = &report["simulator"];
    assert_eq!(simulated["drivers_peak"], DRIVERS, "{simulated}");
    assert!(simulated["completed"].as_u64() > Some(10), "{simulated}");
    // A driver who does not get the start code from the riders' process gives up.
    assert_eq!(simulated["no_shows"], 0, "{simulated}");
    assert_eq!(simulated["trips_released"], 0, "{simulated}");
}
