//! Opens the apps for riders and drivers in browsers: a new driver applies, and drives their first
//! rider; a rider orders a ride.
//!
//! The scenarios are skipped with a message if Chromium or the packages of the web apps are not
//! installed.

use std::{path::Path, sync::Arc, time::Duration};

use hexcab_e2e::{City, wait_until_no_drivers_near};
use tokio::process::Command;

use crate::{PICKUP, sign_in::Phone};

/// The time limit for the browser.
const TIMEOUT: Duration = Duration::from_secs(1_800);

pub async fn takes_a_new_driver_through_a_ride(city: Arc<City>) {
    run(&city, "driver.mjs", &[Phone::new("driver")]).await;
}

pub async fn shows_a_rider_their_ride(city: Arc<City>) {
    let phones = [Phone::new("rider"), Phone::new("driver")];
    run(&city, "rider.mjs", &phones).await;
}

/// Runs a script of `services/web/tests` with the owners of these phones.
async fn run(city: &City, script: &str, phones: &[Phone]) {
    let web = Path::new(env!("CARGO_MANIFEST_DIR")).join("../services/web");
    let is_installed = which::which("chromium").is_ok() && web.join("node_modules").exists();
    if !is_installed || !web.join("dist/drive").exists() || !web.join("dist/ride").exists() {
        eprintln!("skipped: the apps: ./dev setup installs a browser, and ./dev web builds them");
        return;
    }
    let sign_in = city.file["sign_in"].as_str().expect("an address");
    let browser = Command::new("node")
        .arg(web.join("tests").join(script))
        .args([city.api.gateway(), sign_in])
        .args(phones.iter().map(|phone| &phone.number))
        .kill_on_drop(true)
        .output();
    let output = tokio::time::timeout(TIMEOUT, browser)
        .await
        .expect("the browser took too long")
        .expect("run node");
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(output.status.success(), "{script}: {printed}");
    wait_until_no_drivers_near(city, PICKUP).await;
}
