//! Opens the console for operators in a browser: first with a trip that has a driver on the way,
//! and then with the same trip in the past.
//!
//! The scenario is skipped with a message if Chromium or the packages of the web apps are not
//! installed.

use std::sync::Arc;

use hexcab_e2e::{City, Requirement};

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
