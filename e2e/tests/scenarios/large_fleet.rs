//! A fleet that needs more connections than one process may have.

use std::{fs, path::Path};

use hexcab_e2e::{binary, embedded_settings, san_francisco_without_streets};
use serde_json::Value;
use tokio::process::Command;

const OPEN_FILES: u64 = 440;
const DRIVERS: u64 = 300;

/// All drivers report their positions until the last ride has ended, so rides lead only to
/// neighbouring cells. Both matrices have a row for each origin and a column for each destination.
fn write_city_with_short_rides(folder: &Path) {
    san_francisco_without_streets(folder, &[]);
    let distances = fs::read_to_string(folder.join("profile/travel-metres.csv")).unwrap();
    let rows: Vec<String> = distances.lines().map(keep_short_rides).collect();
    fs::write(folder.join("profile/flows.csv"), rows.join("\n")).unwrap();
}

fn keep_short_rides(distances: &str) -> String {
    let weights: Vec<&str> = distances
        .split(',')
        .map(|field| match field.parse::<f64>() {
            Ok(500.0..1_500.0) => "1",
            Ok(_) => "",
            Err(_) => field,
        })
        .collect();
    weights.join(",")
}

pub async fn is_shared_among_gateways_and_simulators() {
    let scratch = tempfile::tempdir().unwrap();
    let folder = scratch.path().join("city");
    let report = scratch.path().join("report.json");
    let rules = scratch.path().join("rules");
    write_city_with_short_rides(&rules);
    // Like every city of the tests, it needs a session of its own for its share of the CPU.
    let evening = Command::new("setsid")
        .args([
            "sh",
            "-c",
            &format!("ulimit -n {OPEN_FILES} && exec \"$@\""),
            "sh",
        ])
        .arg(binary("hexcab"))
        .args(["city", "--stack=embedded", "--no-fsync", "--as-evaluated"])
        // On a busy machine, riders would give up in the queue behind the drivers' sign-ins.
        .arg("--no-accounts")
        // On a faster clock, the positions alone overload a busy machine before anyone can order.
        .args(["--for=2m", "--speed=15", &format!("--drivers={DRIVERS}")])
        .args(embedded_settings().iter().map(|it| format!("--set={it}")))
        .arg("--city")
        .arg(&rules)
        .arg("--dir")
        .arg(&folder)
        .arg("--report")
        .arg(&report)
        .env("HEXCAB_EXIT_WITH_PARENT", std::process::id().to_string())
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

    let report: Value = serde_json::from_slice(&fs::read(report).unwrap()).unwrap();
    let simulated = &report["simulator"];
    assert_eq!(simulated["drivers_peak"], DRIVERS, "{simulated}");
    assert!(simulated["completed"].as_u64() > Some(10), "{simulated}");
    // A driver who does not get the start code from the riders' process gives up.
    assert_eq!(simulated["no_shows"], 0, "{simulated}");
    assert_eq!(simulated["trips_released"], 0, "{simulated}");
}
