//! A rider travels to a city of another cell, and an operator gets an SOS from there. The scenario
//! starts two cities, and makes the second one the cell `west`: it uses the broker, the identity
//! service and the keys of the first.

use std::path::Path;

use hexcab_e2e::{
    Api, City, Driver, Rider, binary, embedded_settings, eventually, san_francisco_without_streets,
};
use serde_json::{Value, json};

use crate::{
    DROPOFF, OfferedTrip, PICKUP,
    browser::Browser,
    sign_in::{self, Phone},
};

/// The services of a cell. Identity belongs to none.
pub const SERVICES: [&str; 7] = [
    "trip",
    "pricing",
    "location",
    "dispatch",
    "payment",
    "notification",
    "gateway",
];
const DIRECTORY: &str = "cells.json";

/// Writes the rules of San Francisco under this id, and returns their folder.
pub fn write_city(scratch: &Path, id: &str) -> String {
    let folder = scratch.join(format!("rules-{id}"));
    san_francisco_without_streets(&folder, &[("id = \"sf\"", &format!("id = \"{id}\""))]);
    // Dispatch refuses the forecast of a city with another id.
    std::fs::remove_file(folder.join("forecast.json")).unwrap();
    folder.display().to_string()
}

/// Starts such a city in the folder that is named by its id.
pub async fn start_city(scratch: &Path, id: &str, mut settings: Vec<String>) -> City {
    let rules = write_city(scratch, id);
    settings.extend(embedded_settings());
    let mut arguments = vec!["--stack", "embedded", "--no-fsync", "--city", &rules];
    arguments.extend(["--speed", "4", "--from", "2008-05-30T17:00"]);
    arguments.extend(settings.iter().flat_map(|setting| ["--set", setting]));
    City::start_in(&scratch.join(id), &binary("hexcab"), &arguments).await
}

/// Starts a city whose gateway follows the directory of cells.
async fn start(scratch: &Path, id: &str, mut settings: Vec<String>) -> City {
    let directory = scratch.join(DIRECTORY);
    settings.push(format!("gateway.cell.directory={}", directory.display()));
    settings.push("gateway.cell.interval_ms=500".to_owned());
    start_city(scratch, id, settings).await
}

async fn start_west(scratch: &Path, home: &City) -> City {
    let keys = scratch.join("sf/keys");
    std::fs::create_dir_all(&keys).unwrap();
    for key in std::fs::read_dir(home.dir.join("keys")).unwrap() {
        let key = key.unwrap();
        std::fs::copy(key.path(), keys.join(key.file_name())).unwrap();
    }
    let brokers = home.file["brokers"].as_str().expect("an address");
    let identity = home.service("identity");
    let mut settings = vec!["gateway.cell.name=west".to_owned()];
    for service in SERVICES {
        settings.push(format!("{service}.kafka.brokers={brokers}"));
        settings.push(format!("{service}.kafka.prefix=west"));
    }
    for service in ["gateway", "payment", "notification"] {
        settings.push(format!("{service}.peers.identity={identity}"));
    }
    start(scratch, "sf", settings).await
}

fn write_directory(scratch: &Path, cells: &[(&str, &City)]) {
    let entry = |(name, city): &(&str, &City)| {
        let mut entry = json!({"name": name});
        for service in SERVICES {
            entry[service] = json!(city.service(service));
        }
        entry["gateway"] = json!(city.api.gateway());
        entry
    };
    let cells: Vec<Value> = cells.iter().map(entry).collect();
    let text = json!({"cells": cells}).to_string();
    std::fs::write(scratch.join(DIRECTORY), text).unwrap();
}

pub async fn serve_a_travelling_rider_with_one_account() {
    let folder = tempfile::tempdir().unwrap();
    let scratch = folder.path();
    write_directory(scratch, &[]);
    let home = start(scratch, "home", Vec::new()).await;
    let phone = Phone::new("rider");
    let at_home = sign_in::rider(&home, &phone.sign_in(&home).await);

    let west = start_west(scratch, &home).await;
    write_directory(scratch, &[("default", &home), ("west", &west)]);
    eventually("the running gateway lists the new city", || async {
        let page = home.api.get(&at_home.token, "/v1/cities").await.body;
        let is_new = |city: &Value| city["id"] == "sf" && city["cell"] == "west";
        page["cities"].as_array()?.iter().any(is_new).then_some(())
    })
    .await;

    let origin = home.api.gateway();
    let sign_in = home.file["sign_in"].as_str().expect("an address");
    let rider = Rider {
        api: Api::new(&format!("{origin}/cells/west"), sign_in),
        ..at_home.clone()
    };
    let driver = Driver::new(&west, PICKUP).await;
    let trip = rider.request(PICKUP, DROPOFF).await;
    let ride = OfferedTrip::accept(rider, driver, trip).await;
    let operator = home.api.sign_in("operator").await.0;
    let erase = format!("/v1/operator/riders/{}/erase", at_home.id);
    let refused = home.api.post(&operator, &erase, &json!({})).await;
    refused.expect_error(409, "TRIP_OPEN");
    ride.finish(&west).await;
    assert_eq!(ride.receipt_number().await, "SF-WEST-2008-000001");
    let trip = &ride.trip;

    let response = home.api.get(&at_home.token, "/v1/account/export").await;
    let export = response.ok().to_string();
    assert!(export.contains(trip.as_str()), "{export}");
    home.api.post(&operator, &erase, &json!({})).await.ok();
    eventually("the trip in the other cell loses its places", || async {
        let path = format!("/cells/west/v1/operator/trips/{trip}");
        let trip = home.api.get(&operator, &path).await.body;
        (trip["trip"]["pickup"] == json!({"lat": 37.8, "lon": -122.4})).then_some(())
    })
    .await;

    if let Some(browser) = Browser::for_console() {
        browser
            .run("cells.mjs", &[origin, sign_in, &operator])
            .await;
    }

    drop(ride);
    west.verify().await;
    // A service of the first cell that had read the events of `west` would have rows without trips.
    home.verify().await;
    west.stop().await;
    home.stop().await;
}
