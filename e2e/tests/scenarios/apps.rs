//! Opens the apps for riders and drivers in browsers: a new driver applies, and drives their first
//! rider; a rider orders a ride.
//!
//! The scenarios are skipped with a message if Chromium or the packages of the web apps are not
//! installed.

use std::sync::Arc;

use hexcab_e2e::{City, wait_until_no_drivers_near};

use crate::{PICKUP, browser::Browser, sign_in::Phone};

pub async fn takes_a_new_driver_through_a_ride(city: Arc<City>) {
    run(&city, "driver.mjs", &[Phone::new("driver")]).await;
}

pub async fn shows_a_rider_their_ride(city: Arc<City>) {
    let phones = [Phone::new("rider"), Phone::new("driver")];
    run(&city, "rider.mjs", &phones).await;
}

pub async fn works_through_a_dead_spot(city: Arc<City>) {
    run(&city, "dead-spot.mjs", &[]).await;
}

pub async fn guides_a_driver_past_a_wrong_turn(city: Arc<City>) {
    run(&city, "guidance.mjs", &[]).await;
}

/// Runs a script of `services/web/tests` with the owners of these phones.
async fn run(city: &City, script: &str, phones: &[Phone]) {
    let Some(browser) = Browser::for_apps() else {
        return;
    };
    let sign_in = city.file["sign_in"].as_str().expect("an address");
    let mut arguments = vec![city.api.gateway(), sign_in];
    arguments.extend(phones.iter().map(|phone| phone.number.as_str()));
    browser.run(script, &arguments).await;
    wait_until_no_drivers_near(city, PICKUP).await;
}
