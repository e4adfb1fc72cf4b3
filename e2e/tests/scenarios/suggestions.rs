//! Suggestions to idle drivers, which lead them to where requests are expected. The scenario
//! starts its own city, whose forecast has requests in only one place, and which updates its
//! suggestions every few seconds.

use std::{collections::BTreeSet, path::Path};

use hexcab_e2e::{City, Driver, LatLon, Rider, eventually, san_francisco};
use serde_json::{Value, json};

use crate::{DROPOFF, PICKUP, start_code};

/// Suggestions are updated often, and drivers have time to answer on a busy machine. A driver who
/// dismissed one gets no other during the test.
const RULES: [(&str, &str); 3] = [
    ("every_s = 60", "every_s = 10"),
    ("answer_s = 120", "answer_s = 6000"),
    ("dismissed_rest_s = 900", "dismissed_rest_s = 86400"),
];

/// Creates a data folder for San Francisco with these rules, and with a forecast that has requests
/// only near the pickup.
fn create_rules(folder: &Path) {
    san_francisco(folder, &RULES);
    let zone = |at: LatLon, cell: &str| json!({"cell": cell, "lat": at.lat, "lon": at.lon});
    // Five requests per quarter of an hour at the pickup, all day, and none elsewhere.
    let counts = [vec![5; 96], vec![0; 96]];
    let forecast = json!({
        "city": "sf", "source": "made up", "days": ["2008-05-29"],
        "zones": [zone(PICKUP, "89283082803ffff"), zone(far_away(), "89283082807ffff")],
        "counts": vec![counts; 7],
    });
    std::fs::write(folder.join("forecast.json"), forecast.to_string()).unwrap();
}

/// Four kilometres south of the pickup.
fn far_away() -> LatLon {
    PICKUP.north(-4_000.0)
}

/// Saves other rules while the city runs: a ride costs 100 dollars more.
fn raise_base_fare(folder: &Path) {
    let file = folder.join("city.toml");
    let rules = std::fs::read_to_string(&file).unwrap();
    assert!(rules.contains("base_minor = 220"));
    let dearer = rules.replacen("base_minor = 220", "base_minor = 10220", 1);
    std::fs::write(file, dearer).unwrap();
}

/// A new session can get a suggestion twice: as an event, and as the driver's current one.
fn count_suggestions(driver: &Driver) -> usize {
    let messages = driver.received_messages();
    let ids: BTreeSet<_> = messages
        .iter()
        .filter(|message| message["type"] == "suggestion")
        .map(|message| message["suggestion"].as_str())
        .collect();
    ids.len()
}

async fn wait_for_message(driver: &Driver, kind: &str) -> Value {
    driver.wait_for_message(json!({"type": kind})).await
}

/// One driver follows a suggestion and is offered a trip there. Another dismisses it and gets no
/// more.
pub async fn are_followed_or_dismissed() {
    let folder = tempfile::tempdir().unwrap();
    create_rules(folder.path());
    let city = City::start_with_rules(folder.path()).await;
    let driver = Driver::new(&city, far_away()).await;
    let suggestion = wait_for_message(&driver, "suggestion").await;
    assert_eq!(
        suggestion["reason"], "MORE_RIDERS_THAN_CABS",
        "{suggestion}"
    );
    let destination = LatLon {
        lat: suggestion["destination"]["lat"].as_f64().unwrap(),
        lon: suggestion["destination"]["lon"].as_f64().unwrap(),
    };
    driver
        .answer_suggestion(&suggestion["suggestion"], true)
        .await;
    driver.move_to(destination);
    let over = wait_for_message(&driver, "suggestion_over").await;
    assert_eq!(
        (&over["suggestion"], over["outcome"].as_str()),
        (&suggestion["suggestion"], Some("ARRIVED"))
    );
    let rider = Rider::new(&city.api).await;
    let trip = rider.request(PICKUP, DROPOFF).await;
    driver.take(&trip).await;
    let accepted = rider.wait_for_state(&trip, "EN_ROUTE").await;
    raise_base_fare(folder.path());

    let unwilling = Driver::new(&city, far_away()).await;
    let suggestion = wait_for_message(&unwilling, "suggestion").await;
    unwilling
        .answer_suggestion(&suggestion["suggestion"], false)
        .await;
    let over = wait_for_message(&unwilling, "suggestion_over").await;
    assert_eq!(over["outcome"], "DISMISSED");
    // A third driver gets a suggestion in the same place, which shows that the city has updated its
    // suggestions.
    let third = Driver::new(&city, far_away()).await;
    wait_for_message(&third, "suggestion").await;
    assert_eq!(
        count_suggestions(&unwilling),
        1,
        "the driver dismissed the first one"
    );
    assert_eq!(count_suggestions(&driver), 1, "the driver is busy");

    // The saved tariff counts for new rides, without a restart, but not for this one.
    let fare = accepted["fare"]["amount_minor"].as_i64().unwrap();
    let other = Rider::new(&city.api).await;
    eventually("new rides cost more", || async {
        let quote = other.quote(PICKUP, DROPOFF).await;
        let price = quote.body["price"]["amount_minor"].as_i64();
        (price >= Some(fare + 10_000)).then_some(())
    })
    .await;
    let code = start_code(&accepted);
    driver.drive(&trip, &code, PICKUP, DROPOFF).await;
    let completed = rider.wait_for_state(&trip, "COMPLETED").await;
    assert_eq!(completed["fare"], accepted["fare"]);
    city.verify().await;
    drop((driver, unwilling, third));
    city.stop().await;
}
