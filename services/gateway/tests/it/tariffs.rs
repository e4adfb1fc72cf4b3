//! Prices for a pickup time, amounts of taximeters, and the tariffs of a city.

mod changes;

use hexcab_proto::trip::v1::State;
use hexcab_testkit::eventually;
use serde_json::json;
use uuid::Uuid;

use crate::harness::{Harness, driver, id, offered, rider, then};

#[tokio::test]
async fn a_quote_is_for_the_pickup_time_and_the_needs_of_the_rider() {
    let harness = Harness::open().await;
    let place = json!({"lat": 37.77, "lon": -122.41});
    let ride = json!({"city": "sf", "pickup": place, "dropoff": place, "pickup_at": "2008-05-31T12:00:00Z", "needs": ["pets"]});
    let quote = harness.user(&rider()).post("/v1/quotes", ride).await;
    assert_eq!(quote.status, 201);
    assert_eq!(quote.body["is_estimate"], false);
    harness.assert_sent("create_quote", &["1212235200", "pets"]);
}

#[tokio::test]
async fn what_a_taximeter_shows_reaches_the_trip() {
    let harness = Harness::open().await;
    let name = driver();
    let ride = then(&offered(&name, 2), State::InProgress, &name);
    let metered = json!({"amount_minor": 2_380, "currency": "USD"});
    harness.peers.put(&ride);
    let path = format!("/v1/trips/{}/complete", id(&ride.name));
    let done = harness
        .user(&name)
        .post(&path, json!({"metered": metered}))
        .await;
    assert_eq!(done.status, 200, "{done:?}");
    harness.assert_sent("complete_trip", &["2380"]);

    harness.peers.put(&ride);
    let operator = format!("operators/{}", Uuid::new_v4());
    let path = format!("/v1/operator/trips/{}/complete", id(&ride.name));
    let body = json!({"note": "a detour", "metered": metered});
    let done = harness.user(&operator).post(&path, body).await;
    assert_eq!(done.status, 200, "{done:?}");
    harness.assert_sent("force_complete_trip", &["2380"]);
}

#[tokio::test]
async fn operators_see_which_tariffs_apply_on_each_day() {
    let folder = tempfile::tempdir().unwrap();
    let sf = include_str!("../../../../infra/cities/sf/city.toml");
    let rules = "[holidays]\nChristmas = \"12-25\"\n[[tariffs]]\nname = \"Night\"\nhours = \"22:00-06:00\"\nper_km_minor = 125\n";
    std::fs::write(folder.path().join("city.toml"), format!("{sf}\n{rules}")).unwrap();
    let city = folder.path().display().to_string();
    let harness = Harness::with(|config| config.web.cities = vec![city]).await;
    let operator = format!("operators/{}", Uuid::new_v4());
    let path = "/v1/operator/tariffs?city=sf&from=2026-12-24";
    let answer = harness.user(&operator).get(path).await.body;
    assert_eq!(answer["tariffs"][0]["name"], "Night", "{answer}");
    let days = answer["days"].as_array().unwrap();
    assert_eq!((days.len(), &days[1]["holiday"]), (7, &json!("Christmas")));
    let periods = days[0]["products"][0]["periods"].as_array().unwrap();
    let found = periods
        .iter()
        .map(|one| (one["from_min"].as_i64().unwrap(), one["rates"].as_str()));
    let night = Some("Night");
    assert_eq!(
        found.collect::<Vec<_>>(),
        [(0, night), (360, None), (1_320, night)]
    );
    let unknown = harness
        .user(&operator)
        .get("/v1/operator/tariffs?city=oz")
        .await;
    unknown.refused(400, "CITY_UNKNOWN");

    // A saved file with a mistake changes nothing, and the console shows why.
    let mistake = sf.replacen("cap = 25000", "cap = 2.5", 1);
    std::fs::write(folder.path().join("city.toml"), mistake).unwrap();
    let user = harness.user(&operator);
    let reason = eventually(async || {
        let rules = user.get("/v1/operator/rules?city=sf").await.body;
        rules["refused"].as_str().map(str::to_owned)
    })
    .await;
    assert!(reason.ends_with("write cap = 25000"), "{reason}");
    assert_eq!(user.get(path).await.body["tariffs"][0]["name"], "Night");
}
