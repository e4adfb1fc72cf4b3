//! The address search, the way between two points, and the map of the built-in city.

use serde_json::{Value, json};

use crate::harness::{Harness, rider};

#[tokio::test]
async fn places_are_found_by_name_and_by_position() {
    let harness = Harness::open().await;
    let rider = harness.user(&rider());
    let found = rider
        .get("/v1/places?city=sf&query=16th+and+valencai&near=37.76,-122.42")
        .await;
    let first = &found.body["places"][0];
    assert_eq!(first["kind"], "CROSSING", "{found:?}");
    assert!(first["name"].as_str().unwrap().contains("Valencia Street"));
    assert!(first["distance_m"].as_u64().unwrap() < 1_500);
    assert_eq!(found.body["attribution"], "© OpenStreetMap contributors");
    let lat = &first["lat"];
    let lon = &first["lon"];
    let nearest = rider
        .get(&format!("/v1/places/nearest?city=sf&lat={lat}&lon={lon}"))
        .await;
    assert_eq!(nearest.body["place"]["name"], first["name"]);
    let at_sea = rider
        .get("/v1/places/nearest?city=sf&lat=37.7&lon=-123.4")
        .await;
    assert_eq!(at_sea.body["place"], Value::Null);

    for (query, status, reason) in [
        ("city=berlin&query=a", 400, "CITY_UNKNOWN"),
        ("city=sf&query=a&near=37.76", 400, "FIELD_INVALID"),
        ("city=sf&query=a&limit=21", 400, "FIELD_INVALID"),
        ("city=sf", 400, "FIELD_INVALID"),
    ] {
        let refused = rider.get(&format!("/v1/places?{query}")).await;
        refused.refused(status, reason);
    }
}

#[tokio::test]
async fn one_request_has_the_addresses_of_many_points_in_their_order() {
    let harness = Harness::open().await;
    let rider = harness.user(&rider());
    let one = rider
        .get("/v1/places/nearest?city=sf&lat=37.7651&lon=-122.4215")
        .await;
    let both = rider
        .get("/v1/places/names?city=sf&points=37.7,-123.4;37.7651,-122.4215")
        .await;
    assert_eq!(both.body["names"], json!([null, one.body["place"]["name"]]));
    for points in ["37.7".to_owned(), ["37.7,-122.4"; 201].join(";")] {
        let path = format!("/v1/places/names?city=sf&points={points}");
        rider.get(&path).await.refused(400, "FIELD_INVALID");
    }
}

#[tokio::test]
async fn a_city_without_places_says_how_to_get_them() {
    let folder = tempfile::tempdir().unwrap();
    let rules = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../infra/cities/sf/city.toml"
    );
    std::fs::copy(rules, folder.path().join("city.toml")).unwrap();
    let harness = Harness::with(|config| {
        config.web.cities = vec![folder.path().display().to_string()];
    })
    .await;
    let missing = harness
        .user(&rider())
        .get("/v1/places?city=sf&query=a")
        .await
        .refused(404, "PLACES_MISSING");
    let detail = missing.body["detail"].as_str().unwrap();
    assert!(detail.contains("hexcab city places"), "{detail}");
}

#[tokio::test]
async fn a_place_says_what_is_not_known() {
    let harness = Harness::open().await;
    let rider = harness.user(&rider());
    for (query, expected) in [
        ("504+Valencia", json!(["ADDRESS", false, null, null])),
        ("895+Valencia", json!(["ADDRESS", true, null, null])),
        ("9895+Valencia", json!(["STREET", false, "9895", null])),
        ("Hotel+Zzyzx", json!(["PLACE", false, null, "Zzyzx"])),
    ] {
        let found = rider
            .get(&format!("/v1/places?city=sf&query={query}"))
            .await;
        let fields = ["kind", "is_estimated", "unknown_number", "unknown_words"];
        let first = fields.map(|field| &found.body["places"][0][field]);
        assert_eq!(json!(first), expected, "{query}");
    }
}

#[tokio::test]
async fn the_way_between_two_points_comes_from_pricing() {
    let harness = Harness::open().await;
    let rider = harness.user(&rider());
    let way = rider
        .get("/v1/route?city=sf&from=37.7,-122.4&to=37.8,-122.5")
        .await;
    let line = json!([{"lat": 37.7, "lon": -122.4}, {"lat": 37.8, "lon": -122.5}]);
    assert_eq!(way.body["line"], line, "{way:?}");
    assert_eq!(way.body.get("turns"), None);
    let refused = rider
        .get("/v1/route?city=sf&from=37.7,-122.4&to=37.8")
        .await;
    assert_eq!(refused.refused(400, "FIELD_INVALID").body["field"], "to");
}

#[tokio::test]
async fn a_route_has_turns_on_request() {
    let harness = Harness::open().await;
    let route = harness
        .user(&rider())
        .get("/v1/route?city=sf&from=37.7,-122.4&to=37.8,-122.5&turns=true&heading_deg=90")
        .await;
    let turns = json!([
        {"kind": "depart", "street": "Main", "distance_m": 40, "line_index": 0},
        {"kind": "roundabout", "modifier": "right", "street": "Main", "exit": 2, "distance_m": 40, "line_index": 0},
    ]);
    assert_eq!(route.body["turns"], turns, "{route:?}");
}

#[tokio::test]
async fn only_the_airport_has_scheduled_flights() {
    let harness = Harness::open().await;
    let rider = harness.user(&rider());
    for (query, expected) in [("airport", true), ("Ferry+Building", false)] {
        let found = rider
            .get(&format!("/v1/places?city=sf&query={query}"))
            .await;
        assert_eq!(
            found.body["places"][0]["has_scheduled_flights"], expected,
            "{query}"
        );
    }
}

#[tokio::test]
async fn the_built_in_city_has_a_map_without_any_setting() {
    let harness = Harness::open().await;
    let cities = harness.user(&rider()).get("/v1/cities").await;
    assert_eq!(cities.body["cities"][0]["has_map"], true);
    let get = async |path| {
        let request = reqwest::Client::new().get(harness.url(path));
        request.header("range", "bytes=0-6").send().await.unwrap()
    };
    assert_eq!(
        get("/map.pmtiles?city=sf").await.text().await.unwrap(),
        "PMTiles"
    );
    assert_eq!(get("/map.pmtiles?city=berlin").await.status(), 404);
    let tile = get("/map/14/2620/6333.svg").await.text().await.unwrap();
    assert!(tile.contains("Street</text>"), "{tile}");
}
