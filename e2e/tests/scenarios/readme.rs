//! Runs the commands of the section "Use the command line and the API" of `docs/start/quickstart.md` in bash,
//! exactly as a reader would.

use std::{path::Path, process::Stdio, sync::Arc};

use hexcab_e2e::{City, wait_until_no_drivers_near};
use serde_json::{Value, json};
use tokio::process::Command;

use crate::PICKUP;

/// For a reader, `hexcab` is installed and finds the city that was started last. Here, it is the
/// program of this build, and several cities may run at the same time.
pub const SELECT_CITY: &str = r#"hexcab() { target/debug/hexcab "$@" --dir "$CITY"; }"#;

pub async fn commands_complete_a_ride_and_book_another(city: Arc<City>) {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let page = std::fs::read_to_string(root.join("docs/start/quickstart.md")).unwrap();
    let (_, section) = page
        .split_once("## Use the command line and the API")
        .expect("the section");
    let (section, _) = section.split_once("\n## ").expect("a next section");
    let commands: Vec<&str> = section
        .split("```sh\n")
        .skip(1)
        .map(|block| block.split_once("```").expect("the end of the block").0)
        .collect();
    assert!(commands.len() >= 2, "{commands:?}");
    let script = format!("set -e\n{SELECT_CITY}\n{}", commands.concat());
    let output = Command::new("bash")
        .args(["-c", &script])
        .current_dir(&root)
        .env("CITY", &city.dir)
        .stdin(Stdio::null())
        .kill_on_drop(true)
        .output()
        .await
        .expect("run bash");
    let [stdout, stderr] =
        [output.stdout, output.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
    assert!(output.status.success(), "{stdout}{stderr}");
    assert!(stdout.contains("COMPLETED"), "{stdout}{stderr}");
    // The last command lists the trips, and the one before it books one.
    let booked = stdout.lines().rev().nth(1).unwrap_or_default();
    let trip: Value = serde_json::from_str(booked).unwrap_or_else(|_| panic!("{stdout}{stderr}"));
    assert_eq!(trip["state"], "REQUESTED", "{booked}");
    let (operator, _) = city.api.sign_in("operator").await;
    let path = format!("/v1/operator/trips/{}/end", trip["id"].as_str().unwrap());
    let note = json!({"note": "the test has ended"});
    city.api.post(&operator, &path, &note).await.ok();
    wait_until_no_drivers_near(&city, PICKUP).await;
}
