//! An experiment in a running city: the explanation of a request, the log, and its analysis. The
//! scenario starts its own city, with small cell groups, and sets the clock forward to the next
//! period.

use std::{collections::BTreeSet, path::Path};

use hexcab_e2e::{City, Driver, FAR_SOUTH, Rider, eventually, san_francisco_without_streets};
use hexcab_types::Timestamp;
use serde_json::Value;

use crate::{DROPOFF, PICKUP, start_code};

/// The length of a period, in seconds of city time. It is nearly four minutes of real time, so that
/// all requests are made in their period.
const PERIOD_S: i64 = 900;
/// The number of riders who request at the same time, each in a separate cell group.
const GROUPS: usize = 11;
/// The maximum number of pairs of periods with requests. Two are enough if no request is made in a
/// later period.
const PAIRS_MAX: usize = 4;

/// Creates a data folder for San Francisco with an experiment.
fn create_rules(folder: &Path) {
    san_francisco_without_streets(folder, &[]);
    let experiment = format!(
        "\n[dispatch.experiment]\nid = \"night\"\narms = [\"batched\", \"swaps\"]\nperiod_s = {PERIOD_S}\n\
         cell_resolution = 9\nseed = 7\n"
    );
    let path = folder.join("city.toml");
    let rules = std::fs::read_to_string(&path).unwrap();
    std::fs::write(path, rules + &experiment).unwrap();
}

/// Sets the clock forward to the start of the next period that is the first (0) or the second (1)
/// of a pair.
async fn advance_to_period(city: &City, of_pair: i64) {
    let current = city.clock().now().timestamp().div_euclid(PERIOD_S);
    let next = (current + 1..)
        .find(|period| period.rem_euclid(2) == of_pair)
        .expect("every second period");
    let start = Timestamp::from_timestamp(next * PERIOD_S, 0).expect("a valid time");
    city.advance_clock_to(start).await;
}

/// Requests rides where there is no driver, each in a separate cell group, and cancels them when
/// dispatch has made its decisions.
async fn request_and_cancel(city: &City, riders: &[Rider]) -> Vec<String> {
    let requests = riders.iter().zip(0_u32..).map(|(rider, group)| {
        let from = FAR_SOUTH.north(f64::from(group) * 700.0);
        rider.request(from, from.north(1_500.0))
    });
    let trips = futures::future::join_all(requests).await;
    let operator = city.api.sign_in("operator").await.0;
    for (rider, trip) in riders.iter().zip(&trips) {
        let decision = format!("/v1/operator/trips/{trip}/decision");
        eventually("dispatch has made a decision", || async {
            let answer = city.api.get(&operator, &decision).await;
            (answer.status == 200).then_some(())
        })
        .await;
        rider.cancel(trip).await.ok();
    }
    trips
}

/// Writes the log of the experiment until it contains exactly these trips, once each. Dispatch
/// publishes its decisions a little later than it explains them.
async fn write_log(city: &City, log: &Path, trips: &BTreeSet<String>) -> Vec<Value> {
    let path = log.display().to_string();
    eventually("the log contains every request once", || async {
        let (exit, output) = city.hexcab(&["log", "--out", &path]).await;
        if exit != 0 {
            eprintln!("hexcab log: {output}");
            return None;
        }
        let lines: Vec<Value> = std::fs::read_to_string(log)
            .unwrap()
            .lines()
            .map(|line| serde_json::from_str(line).unwrap())
            .collect();
        let logged: BTreeSet<String> = lines
            .iter()
            .map(|line| line["trip"].as_str().unwrap().to_owned())
            .collect();
        (logged == *trips && lines.len() == trips.len()).then_some(lines)
    })
    .await
}

/// Analyses the log. Returns the exit code and the output.
async fn evaluate(city: &City, log: &Path) -> (i32, String) {
    let log = log.display().to_string();
    let arguments = ["evaluate", "--from-log", log.as_str(), "--burn-in", "0s"];
    city.run("hexcab", &arguments).await
}

/// The log contains every request with the same arm as its explanation. A log that is too short is
/// refused, a longer one is analysed.
pub async fn are_explained_logged_and_analysed() {
    let folder = tempfile::tempdir().unwrap();
    create_rules(folder.path());
    let city = City::start_with_experiment(folder.path()).await;
    let log = city.scratch("night.jsonl");

    let driver = Driver::new(&city, PICKUP).await;
    let rider = Rider::new(&city.api).await;
    let trip = rider.request(PICKUP, DROPOFF).await;
    driver.take(&trip).await;
    let accepted = rider.wait_for_state(&trip, "EN_ROUTE").await;
    let code = start_code(&accepted);
    driver.drive(&trip, &code, PICKUP, DROPOFF).await;
    rider.wait_for_state(&trip, "COMPLETED").await;
    driver.go_offline(&city).await;

    let mut requested = BTreeSet::from([trip.clone()]);
    let line = write_log(&city, &log, &requested).await.remove(0);
    assert_eq!(line["end"], "picked_up");
    let arm = line["arm"].as_str().unwrap();
    let group = line["group"].as_str().unwrap();
    let period = &line["period"];
    let expected =
        format!("in arm {arm} of experiment night: cell group {group}, period {period} ");
    let (_, explanation) = city.hexcab(&["explain", &trip]).await;
    assert!(explanation.contains(&expected), "{explanation} {line}");
    let policy = if arm == "A" { "batched" } else { "swaps" };
    assert_eq!(line["policy"], policy);
    let (exit, output) = evaluate(&city, &log).await;
    assert_eq!(exit, 1, "{output}");
    assert!(output.contains("20 are needed"), "{output}");

    let mut riders = Vec::new();
    for _ in 0..GROUPS {
        riders.push(Rider::new(&city.api).await);
    }
    let mut exit = 1;
    let mut pairs = 0;
    while exit != 0 && pairs < PAIRS_MAX {
        for period in [0, 1] {
            advance_to_period(&city, period).await;
            requested.extend(request_and_cancel(&city, &riders).await);
        }
        write_log(&city, &log, &requested).await;
        exit = evaluate(&city, &log).await.0;
        pairs += 1;
    }

    // An invalid line is reported, and the others are analysed.
    let text = std::fs::read_to_string(&log).unwrap();
    std::fs::write(&log, format!("{text}{{\"trip\":\"torn\"}}\n")).unwrap();
    let (exit, output) = evaluate(&city, &log).await;
    assert_eq!(exit, 0, "{output}");
    let invalid = format!("line {}: experiment: ", requested.len() + 1);
    for part in [
        invalid.as_str(),
        "experiment night: ",
        "A batched",
        "B swaps",
        "B minus A",
    ] {
        assert!(output.contains(part), "{part} in {output}");
    }
    city.verify().await;
    city.stop().await;
}
