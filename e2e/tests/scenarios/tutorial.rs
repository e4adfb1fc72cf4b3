//! Runs the commands of `docs/start/tutorial.md` in bash, as a reader would. The first two blocks
//! are left out, because the city of the scenarios is already running.

use std::{path::Path, process::Stdio, sync::Arc};

use hexcab_e2e::{City, TEST_TIMEOUT, wait_until_no_drivers_near};
use tokio::process::Command;

use crate::{PICKUP, readme::SELECT_CITY};

/// What the page says that its commands print, in this order.
const EXPECTED: [&str; 13] = [
    "\"surgeBp\"",
    "STATE_REQUESTED",
    "QUOTE_USED",
    "STATE_EN_ROUTE",
    "was offered to driver",
    "STATE_IN_PROGRESS",
    "INTENT_STATE_HELD",
    "recordTimeMs",
    "INTENT_STATE_CAPTURED",
    "STATE_COMPLETED",
    "hexcab.trip.v1.TripCompleted",
    "\"pricing\",\"trip\"]",
    " 0 violations",
];

pub async fn takes_a_ride_through_a_retry_and_three_crashes(city: Arc<City>) {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let page = std::fs::read_to_string(root.join("docs/start/tutorial.md")).unwrap();
    let blocks = page.split("```sh\n").skip(3);
    let commands: String = blocks
        .map(|block| block.split_once("```").expect("the end of the block").0)
        .collect();
    let bash = Command::new("bash")
        .args(["-c", &format!("set -e\n{SELECT_CITY}\n{commands}")])
        .current_dir(&root)
        .env("CITY", &city.dir)
        .stdin(Stdio::null())
        .kill_on_drop(true)
        .output();
    let output = tokio::time::timeout(3 * TEST_TIMEOUT, bash)
        .await
        .expect("the tutorial ends")
        .expect("run bash");
    let stdout = String::from_utf8_lossy(&output.stdout);
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{stdout}{stderr}");
    let mut rest = stdout.as_ref();
    for text in EXPECTED {
        let found = rest.split_once(text);
        (_, rest) = found.unwrap_or_else(|| panic!("{text} is missing: {stdout}{stderr}"));
    }
    let trips: Vec<&str> = stdout
        .lines()
        .filter(|line| line.starts_with("{\"name\":\"trips/"))
        .collect();
    assert!(
        matches!(trips[..], [first, retry] if first == retry),
        "{trips:?}"
    );
    wait_until_no_drivers_near(&city, PICKUP).await;
}
