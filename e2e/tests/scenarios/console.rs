//! Opens the console for operators in a browser: first with a trip that has a driver on the way,
//! and then with the same trip in the past. Another scenario opens its page for engineers.
//!
//! The scenario is skipped with a message if Chromium or the packages of the web apps are not
//! installed.

use std::sync::Arc;

use hexcab_e2e::{City, Requirement, binary, embedded_settings, san_francisco};

use crate::{accepted_trip, browser::Browser};

pub async fn shows_drivers_and_explains_a_trip(city: Arc<City>) {
    let Some(browser) = Browser::for_console() else {
        return;
    };
    let ride = accepted_trip(&city).await;
    ride.driver.set_status("en_route");
    let (token, _) = city.api.sign_in("operator").await;
    let arguments = [city.api.gateway(), &token, &ride.trip];
    browser.run("live.mjs", &arguments).await;
    ride.finish(&city).await;
    ride.driver.go_offline(&city).await;
    let mut arguments = arguments.to_vec();
    if Requirement::Spans.missing().is_some() {
        arguments.push("--without-traces");
    }
    browser.run("console.mjs", &arguments).await;
    browser.run("replay.mjs", &[]).await;
}

/// It needs a test city of its own, because the rush hour fills it with riders and drivers.
pub async fn shows_engineers_a_rush_hour_and_the_manual() {
    let Some(browser) = Browser::for_console() else {
        return;
    };
    let folder = tempfile::tempdir().unwrap();
    let settings = embedded_settings();
    // With the built-in rules, a busy machine lets each offer expire before its driver accepts it.
    let rules = tempfile::tempdir().unwrap();
    san_francisco(rules.path(), &[]);
    let mut arguments = vec!["--no-fsync", "--stack", "embedded"];
    arguments.extend(["--city", rules.path().to_str().unwrap()]);
    arguments.extend(settings.iter().flat_map(|it| ["--set", it]));
    let city = City::start_in(folder.path(), &binary("hexcab"), &arguments).await;
    browser.run("engineering.mjs", &[city.api.gateway()]).await;
    city.stop().await;
}
