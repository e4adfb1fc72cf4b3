//! The machine of a city is lost in the middle of an evening, and the city is restored from its
//! last backup. The scenario starts its own city.

use std::path::Path;

use hexcab_e2e::{City, Driver, Rider, binary, eventually, san_francisco_without_streets};
use hexcab_proto::payment::v1::IntentState;
use serde_json::Value;

use crate::{DROPOFF, OfferedTrip, PICKUP, accepted_trip, start_code, wait_for_payment};

/// The number of trips of simulated riders before the backup.
const SIMULATED_TRIPS: usize = 10;

/// Lets simulated riders and drivers use the city, until the returned future is dropped.
async fn run_evening(city: &City) {
    let text = |key: &str| city.file[key].as_str().expect("an address").to_owned();
    let gateway = text("gateway");
    let sign_in = text("sign_in");
    let clock = city.clock_spec();
    let arguments = [
        ["--gateway", &gateway],
        ["--sign-in", &sign_in],
        ["--clock", &clock],
        ["--city", "sf"],
        ["--for", "600m"],
        ["--drivers", "30"],
        ["--demand-scale", "2"],
        ["--seed", "11"],
    ];
    let ended = city
        .run(
            "hexcab",
            &[&["simulate"], arguments.as_flattened()].concat(),
        )
        .await;
    panic!("the evening must last until the machine is lost: {ended:?}");
}

/// Makes a backup while simulated riders use the city.
async fn back_up(city: &City, folder: &str) {
    let operator = city.api.sign_in("operator").await.0;
    eventually("simulated riders have requested trips", || async {
        let page = city.api.get(&operator, "/v1/operator/trips").await.body;
        let trips = page["trips"].as_array()?.len();
        (trips > SIMULATED_TRIPS).then_some(())
    })
    .await;
    let (exit, output) = city.hexcab(&["backup", "--to", folder]).await;
    assert_eq!(exit, 0, "{output}");
    assert!(output.contains("6 databases"), "{output}");
}

/// A healthy evening logs no warning, but a busy machine causes warnings about time limits and
/// retries. The warnings of Postgres do not depend on its speed, nor do errors, except that
/// OpenTelemetry logs a late export as one.
fn assert_healthy_logs(city: &City) {
    for service in city.file["services"].as_object().expect("services").keys() {
        let log = std::fs::read_to_string(city.dir.join(format!("logs/{service}.log"))).unwrap();
        let lines: Vec<Value> = log.lines().flat_map(serde_json::from_str).collect();
        assert!(!lines.is_empty(), "{service} has logged no JSON: {log}");
        for line in lines {
            let is_from_postgres = line["target"] == "sqlx::postgres::notice";
            let is_fault = line["level"] == "ERROR" || line["level"] == "WARN" && is_from_postgres;
            let is_late_export = line["target"] == "opentelemetry_sdk"
                && line["error"].to_string().contains("Timeout expired");
            assert!(!is_fault || is_late_export, "{service}: {line}");
        }
    }
}

/// Restores the backup into a new folder, and starts the city with the command that this prints.
async fn restore(backups: &str, folder: &Path) -> City {
    let (exit, output) = hexcab_e2e::run("hexcab", &["restore", backups, "--check"]).await;
    assert_eq!(exit, 0, "{output}");
    let dir = folder.display().to_string();
    let (exit, output) = hexcab_e2e::run("hexcab", &["restore", backups, "--dir", &dir]).await;
    assert_eq!(exit, 0, "{output}");
    let command = output
        .lines()
        .find_map(|line| line.strip_prefix("hexcab up --dir "));
    let unquoted = shlex::split(command.expect("a command")).expect("a shell's words");
    let words: Vec<&str> = unquoted.iter().map(String::as_str).collect();
    let (printed, options) = words.split_first().expect("the folder");
    City::start_in(printed.as_ref(), &binary("hexcab"), options).await
}

/// A new token for a user that the city knows.
pub async fn sign_in_again(city: &City, role: &str, id: &str) -> String {
    let (exit, output) = city.hexcab(&["token", "--role", role, "--id", id]).await;
    assert_eq!(exit, 0, "{output}");
    output.lines().next().expect("a token").trim().to_owned()
}

/// The numbers and kinds of a user's messages after `since`.
async fn messages(rider: &Rider, since: i64) -> Vec<(i64, String)> {
    let path = format!("/v1/messages?since={since}");
    let page = rider.api.get(&rider.token, &path).await.ok();
    let messages = page["messages"].as_array().expect("messages").iter();
    let parts = |message: &Value| {
        let kind = message["kind"].as_str().expect("a kind");
        (message["seq"].as_i64().expect("a number"), kind.to_owned())
    };
    messages.map(parts).collect()
}

pub async fn bring_back_a_city_whose_machine_was_lost() {
    let rules = tempfile::tempdir().unwrap();
    san_francisco_without_streets(rules.path(), &[]);
    let city = City::start_with_rules(rules.path()).await;
    let paid = accepted_trip(&city).await;
    paid.finish(&city).await;
    let paid_rider = paid.rider.clone();
    let paid_trip = paid.trip.clone();
    paid.driver.go_offline(&city).await;
    // This ride is in progress when the backup is made and when the machine is lost.
    let OfferedTrip {
        rider,
        driver,
        trip,
        ..
    } = accepted_trip(&city).await;
    let accepted = rider.wait_for_state(&trip, "EN_ROUTE").await;
    driver.arrive(&trip, PICKUP).await.ok();
    driver.start(&trip, &start_code(&accepted)).await.ok();

    let scratch = tempfile::tempdir().unwrap();
    let backups = scratch.path().join("backups").display().to_string();
    let waiting_rider = Rider::new(&city.api).await;
    let waiting_trip = waiting_rider.request_unserved().await;
    let lost_rider = Rider::new(&city.api).await;
    let evening = async {
        back_up(&city, &backups).await;
        lost_rider.request_unserved().await
    };
    let lost_trip = tokio::select! {
        () = run_evening(&city) => unreachable!("it lasts longer"),
        lost_trip = evening => lost_trip,
    };
    let last_seen = eventually("the rider is told that the ride has begun", || async {
        let last = messages(&rider, 0).await.pop()?;
        (last.1 == "RIDE_STARTED").then_some(last.0)
    })
    .await;
    assert_healthy_logs(&city);
    let driver_id = driver.id.clone();
    drop(driver);
    // The rules are on the lost machine, too.
    drop(rules);
    city.lose().await;

    let city = restore(&backups, &scratch.path().join("restored")).await;

    let api = &city.api;
    let again = async |rider: &Rider| Rider {
        api: api.clone(),
        token: sign_in_again(&city, "rider", &rider.id).await,
        id: rider.id.clone(),
    };
    let paid_rider = again(&paid_rider).await;
    assert_eq!(paid_rider.trip(&paid_trip).await.ok()["state"], "COMPLETED");
    again(&lost_rider)
        .await
        .trip(&lost_trip)
        .await
        .expect_error(404, "TRIP_NOT_FOUND");

    // The open trips are listed, and one without a driver gets no car until somebody confirms it.
    let listed = std::fs::read_to_string(city.dir.join("after-restore.txt")).unwrap();
    assert!(
        listed.contains(&trip) && !listed.contains(&paid_trip),
        "{listed}"
    );
    let (exit, output) = city.hexcab(&["paused", "resume", "all"]).await;
    assert!(exit == 0 && output.contains("payouts:"), "{output}");
    let waiting_rider = again(&waiting_rider).await;
    let waiting = waiting_rider.trip(&waiting_trip).await.ok();
    // On a slow machine, its search has ended before the backup.
    if listed.contains(&waiting_trip) {
        assert_eq!(
            [&waiting["is_in_doubt"], &waiting["waits_for_call"]],
            [true, true],
            "{waiting}"
        );
    }
    let operator = api.sign_in("operator").await.0;
    eventually("the office is asked about the ride", || async {
        let open = api.get(&operator, "/v1/operator/alerts").await.body;
        let is_it =
            |alert: &Value| alert["trip"] == trip.as_str() && alert["kind"] == "TRIP_IN_DOUBT";
        open["alerts"].as_array()?.iter().any(is_it).then_some(())
    })
    .await;

    // The ride goes on, and its rider gets the news after those that the phone has already shown.
    let rider = again(&rider).await;
    let token = sign_in_again(&city, "driver", &driver_id).await;
    let driver = Driver::with_token(&city, DROPOFF, token, driver_id);
    driver.complete(&trip, DROPOFF).await.ok();
    wait_for_payment(&city, &trip, IntentState::Captured).await;
    eventually("the rider is told that the ride is completed", || async {
        let new = messages(&rider, last_seen).await;
        new.iter()
            .any(|(_, kind)| kind == "RIDE_COMPLETED")
            .then_some(())
    })
    .await;
    // No receipt has a number that was already used after the backup.
    eventually("the receipt has a number of a new series", || async {
        let path = format!("/v1/trips/{trip}/receipt");
        let receipt = rider.api.get(&rider.token, &path).await.body;
        let number = receipt["number"].as_str()?.to_owned();
        number.starts_with("SF-R").then_some(())
    })
    .await;
    let next = Rider::new(api).await;
    let requested = next.request_unserved().await;
    next.cancel(&requested).await.ok();
    driver.go_offline(&city).await;
    city.verify().await;
    // Payment also compares by itself, and refuses a second comparison meanwhile.
    let (exit, output) = eventually("no other comparison is running", || async {
        let (exit, output) = city.hexcab(&["reconcile"]).await;
        let is_busy = output.contains("another comparison is already running");
        (!is_busy).then_some((exit, output))
    })
    .await;
    assert_eq!(exit, 0, "{output}");
    city.stop().await;
}
