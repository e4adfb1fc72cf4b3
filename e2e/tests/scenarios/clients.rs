//! Runs the example clients in docs/examples as described on their page.
//!
//! An example is skipped with a message if its language is not installed.

use std::{path::Path, sync::Arc, time::Duration};

use hexcab_e2e::{City, wait_until_no_drivers_near};
use tokio::process::Command;

use crate::PICKUP;

/// The time limit for an example. It includes the time to build it.
const TIMEOUT: Duration = Duration::from_secs(1_800);

/// Each example with the programs that it needs.
const EXAMPLES: [(&str, &[&str]); 2] = [
    ("python", &["python3"]),
    ("typescript", &["node", "npm", "buf"]),
];

pub async fn in_other_languages_complete_a_ride(city: Arc<City>) {
    for (example, needed) in EXAMPLES {
        match needed.iter().find(|tool| which::which(tool).is_err()) {
            Some(tool) => hexcab_fixtures::skip_named(
                &format!("the example ride in {example}"),
                format_args!("{tool} is not on the PATH (./dev setup)"),
            ),
            None => ride(&city, example).await,
        }
    }
}

async fn ride(city: &City, example: &str) {
    let dev = Path::new(env!("CARGO_MANIFEST_DIR")).join("../dev");
    let text = |key: &str| city.file[key].as_str().expect("an address").to_owned();
    let running = Command::new(dev)
        .args(["example", example, city.api.gateway()])
        .arg(text("gateway_grpc").trim_start_matches("http://"))
        .args([text("sign_in"), city.clock_spec()])
        .kill_on_drop(true)
        .output();
    let output = tokio::time::timeout(TIMEOUT, running)
        .await
        .unwrap_or_else(|_| panic!("the ride in {example} took too long"))
        .expect("run dev");
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(output.status.success(), "{example}: {printed}");
    // The expected output, in this order.
    let mut rest = &printed[..];
    for expected in [
        "rider   signed in as +1",
        "driver  signed in as +1",
        "driver  approved",
        "rider   quote: ",
        "rider   requested trips/",
        "driver  offered trips/",
        "driver  EN_ROUTE",
        "driver  ARRIVED",
        "driver  IN_PROGRESS",
        "driver  COMPLETED",
        "rider   paid ",
    ] {
        let found = rest.split_once(expected);
        rest = found
            .unwrap_or_else(|| panic!("{example}: no {expected:?}: {printed}"))
            .1;
    }
    wait_until_no_drivers_near(city, PICKUP).await;
}
