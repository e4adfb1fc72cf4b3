//! This release opens the data of every release, shows what that one showed, and finishes its open
//! rides. `e2e/samples/README.md` describes the samples.

mod sample;

use std::{fs, path::PathBuf};

use futures::{StreamExt as _, stream};
use hexcab_e2e::{City, Driver, LatLon, Rider};
use hexcab_proto::payment::v1::IntentState;
use serde::Deserialize as _;
use serde_json::Value;

use self::sample::{OpenRide, Sample};
use crate::{bookings::SEARCH_TIME, payments::minor, start_code, wait_for_payment};

/// While one city starts or stops, the other one uses the processors.
const CITIES_AT_ONCE: usize = 2;
/// The order in which the rides are finished. The request comes first, so that it has only one
/// driver to go to, and the booking last, because it sets the clock forward.
const OPEN_STATES: [&str; 6] = [
    "REQUESTED",
    "OFFERED",
    "EN_ROUTE",
    "ARRIVED",
    "IN_PROGRESS",
    "SCHEDULED",
];
/// A stopped city does not keep the live positions.
const TRANSIENT_FIELDS: [&str; 1] = ["driver_position"];
/// How far a ride without a destination has come in a sample, at least.
const TRACKED_M: i64 = 150;

pub async fn of_every_release_open_and_finish_their_rides() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/samples");
    let archives: Vec<PathBuf> = fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|file| file.extension().is_some_and(|extension| extension == "gz"))
        .collect();
    assert!(!archives.is_empty(), "{folder} has no sample");
    stream::iter(archives)
        .for_each_concurrent(CITIES_AT_ONCE, open)
        .await;
}

async fn open(archive: PathBuf) {
    let sample = Sample::unpack(&archive).await;
    let city = sample.start_city().await;
    for response in &sample.contents.responses {
        let token = city.api.sign_in_as(&response.role, response.user).await;
        let present = city.api.get(&token, &response.path).await.ok();
        let place = format!("{}: {} ", sample.name, response.path);
        assert_contains(&present, &response.body, &place);
    }
    for state in OPEN_STATES {
        let open = &sample.contents.open_rides;
        let rides: Vec<_> = open.iter().filter(|ride| ride.state == state).collect();
        assert!(!rides.is_empty(), "{} has no ride {state}", sample.name);
        for ride in rides {
            finish(&city, &sample, ride).await;
        }
    }
    city.verify().await;
    city.stop().await;
}

/// A response can have more fields than the recorded one, and a value where that has none.
fn assert_contains(present: &Value, recorded: &Value, place: &str) {
    match (present, recorded) {
        (_, Value::Null) => {}
        (Value::Object(_), Value::Object(fields)) => {
            for (name, field) in fields {
                if !TRANSIENT_FIELDS.contains(&name.as_str()) {
                    assert_contains(&present[name], field, &format!("{place}.{name}"));
                }
            }
        }
        (Value::Array(items), Value::Array(expected)) if items.len() == expected.len() => {
            for (index, (item, expected)) in items.iter().zip(expected).enumerate() {
                assert_contains(item, expected, &format!("{place}[{index}]"));
            }
        }
        _ => assert_eq!(present, recorded, "{place}"),
    }
}

async fn finish(city: &City, sample: &Sample, ride: &OpenRide) {
    let id = &ride.trip;
    let place = format!("{}: the ride that was {}", sample.name, ride.state);
    if let Some(pickup_at) = ride.pickup_at {
        city.advance_clock_to(pickup_at - SEARCH_TIME).await;
    }
    let rider = Rider {
        api: city.api.clone(),
        token: city.api.sign_in_as("rider", ride.rider).await,
        id: ride.rider.to_string(),
    };
    let trip = rider.trip(id).await.ok();
    let pickup = LatLon::deserialize(&trip["pickup"]).unwrap();
    let dropoff = Option::<LatLon>::deserialize(&trip["dropoff"]).unwrap();

    let driver = if let Some(driver) = ride.driver {
        let token = city.api.sign_in_as("driver", driver).await;
        Driver::with_token(city, pickup, token, driver.to_string())
    } else {
        let driver = Driver::new(city, pickup).await;
        driver.take(id).await;
        driver
    };
    // The driver must not get the offer of the booking.
    driver.set_status("on_trip");
    if ride.state == "OFFERED" {
        driver.accept(id, &trip).await.ok();
    }
    if !["ARRIVED", "IN_PROGRESS"].contains(&ride.state.as_str()) {
        driver.arrive(id, pickup).await.ok();
    }
    if ride.state != "IN_PROGRESS" {
        let code = start_code(&rider.trip(id).await.ok());
        driver.start(id, &code).await.ok();
    }
    let completed = driver.complete(id, dropoff.unwrap_or(pickup)).await.ok();

    let intent = wait_for_payment(city, id, IntentState::Captured).await;
    let captured_minor = intent.captured.map(|money| money.amount_minor);
    assert_eq!(captured_minor, Some(minor(&completed["charge"])), "{place}");
    if dropoff.is_some() {
        assert_eq!(completed["charge"], trip["fare"], "{place}");
    } else if sample.has_tracks {
        // The ride has ended at its pickup, so only the stored track shows a distance.
        let operator = city.api.sign_in("operator").await.0;
        let path = format!("/v1/operator/trips/{id}");
        let evidence = &city.api.get(&operator, &path).await.ok()["trip"]["evidence"];
        let driven_m = evidence["driven_m"].as_i64();
        assert!(driven_m >= Some(TRACKED_M), "{place}: {evidence}");
    }
}
