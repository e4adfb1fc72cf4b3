//! Tests of the live map for operators, and of the web apps.

use std::path::Path;

use hexcab_proto::{
    location::v1::{DriverStatus, WatchAreaResponse, WatchedDriver},
    trip::v1::{OfferAccepted, State, TripCompleted, trip_event::Event},
};
use hexcab_testkit::Broker;
use hexcab_types::Timestamp;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::harness::{Harness, PICKUP, Ws, driver, id, offered, operator, then, trip};

/// Waits for a message with this field, and returns the field.
async fn receive(app: &mut Ws, field: &str) -> Value {
    loop {
        let mut message = app.receive().await;
        if message[field].as_array().is_some_and(|all| !all.is_empty()) {
            return message[field].take();
        }
    }
}

#[tokio::test]
async fn operators_see_drivers_trips_and_surge_and_then_each_change() {
    // The map shows every trip of the city, also those of other tests on a shared broker.
    let broker = Broker::start();
    let harness = Harness::with(|config| config.kafka.brokers = broker.brokers()).await;
    let car = driver();
    let waiting = trip(State::Requested, 1);
    harness.peers.put(&waiting);
    *harness.peers.watched.lock() = WatchAreaResponse {
        drivers: vec![WatchedDriver {
            driver: car.clone(),
            position: Some(PICKUP),
            status: DriverStatus::Available.into(),
            heading_deg: 90,
            ..WatchedDriver::default()
        }],
        left_drivers: Vec::new(),
    };
    let me = harness.user(&operator());
    let mut map = me.ws("/v1/operator/live?city=sf").await;
    let first = map.receive().await;
    assert_eq!(first["full"], true);
    assert_eq!(first["unavailable"], json!(["location", "trip", "pricing"]));
    let mut drivers = Value::Null;
    let mut trips = Value::Null;
    let mut surge = Value::Null;
    let mut last = first;
    while drivers.is_null()
        || trips.is_null()
        || surge.is_null()
        || last["unavailable"] != json!([])
    {
        last = map.receive().await;
        for (field, seen) in [
            ("drivers", &mut drivers),
            ("trips", &mut trips),
            ("surge", &mut surge),
        ] {
            if last.get(field).is_some() {
                *seen = last[field].clone();
            }
        }
        if last.get("new_drivers").is_some() {
            assert_eq!(last["new_drivers"], json!([{"number": 0, "id": id(&car)}]));
        }
    }
    assert_eq!(drivers, json!([0, 37_770_000, -122_410_000, 90, 1]));
    assert_eq!(
        (&trips[0]["id"], &trips[0]["state"]),
        (&json!(id(&waiting.name)), &json!("REQUESTED"))
    );
    assert_eq!(trips[0]["rider"], id(&waiting.rider));
    assert_eq!(
        (
            &surge[0]["surge_bp"],
            surge[0]["ring"].as_array().unwrap().len()
        ),
        (&json!(15_000), 7)
    );

    let taken = then(&offered(&car, 2), State::EnRoute, &car);
    let accepted = OfferAccepted {
        driver: car.clone(),
        epoch: 1,
    };
    harness
        .publish_as(&taken, Event::OfferAccepted(accepted))
        .await;
    let events = receive(&mut map, "events").await;
    assert_eq!(
        (&events[0]["kind"], &events[0]["driver"]),
        (&json!("OfferAccepted"), &json!(id(&car)))
    );
    // Another operator gets everything at once.
    let mut other = harness
        .user(&operator())
        .ws("/v1/operator/live?city=sf")
        .await;
    let seen = other.receive().await;
    assert_eq!(seen["trips"].as_array().unwrap().len(), 2);
    assert_eq!(seen["drivers"], drivers);

    let done = then(&taken, State::Completed, &car);
    harness
        .publish_as(&done, Event::Completed(TripCompleted::default()))
        .await;
    for map in [&mut map, &mut other] {
        assert_eq!(receive(map, "ended_trips").await, json!([id(&taken.name)]));
    }
    map.send(json!({"type": "hello"})).await;
    while map.receive().await["type"] != "error" {}
    me.get("/v1/operator/live?city=atlantis")
        .await
        .refused(400, "WEBSOCKET_WANTED");
    assert!(me.try_ws("/v1/operator/live?city=atlantis").await.is_err());
}

#[tokio::test]
async fn a_trip_with_a_driver_on_the_way_gets_an_arrival_time() {
    // The map shows every trip of the city, also those of other tests on a shared broker.
    let broker = Broker::start();
    let harness = Harness::with(|config| config.kafka.brokers = broker.brokers()).await;
    let car = driver();
    let coming = then(&offered(&car, 2), State::EnRoute, &car);
    harness.peers.put(&coming);
    let mut two_kilometres_north = PICKUP;
    two_kilometres_north.lat_e7 += 180_000;
    harness.peers.watched.lock().drivers = vec![WatchedDriver {
        driver: car,
        position: Some(two_kilometres_north),
        ..WatchedDriver::default()
    }];
    let me = harness.user(&operator());
    let mut map = me.ws("/v1/operator/live?city=sf").await;
    let time = |value: &Value| value.as_str()?.parse::<Timestamp>().ok();
    let began = time(&map.receive().await["now"]).unwrap();
    let expected_at = loop {
        let message = map.receive().await;
        let with_trip = time(&message["trips"][0]["expected_at"]);
        if let Some(at) = with_trip.or(time(&message["arrivals"][0]["expected_at"])) {
            break at;
        }
    };
    assert!((expected_at - began).num_seconds() > 60, "{expected_at}");
}

#[tokio::test]
async fn a_city_without_drivers_is_up_to_date() {
    let harness = Harness::open().await;
    let me = harness.user(&operator());
    let mut map = me.ws("/v1/operator/live?city=sf").await;
    while map.receive().await["unavailable"] != json!([]) {}
}

#[tokio::test]
async fn the_map_shows_a_city_with_100_000_drivers() {
    const DRIVERS: usize = 100_000;
    let harness = Harness::open().await;
    let car = |number| WatchedDriver {
        driver: format!("drivers/{}", Uuid::from_u128(number)),
        position: Some(PICKUP),
        status: DriverStatus::Available.into(),
        ..WatchedDriver::default()
    };
    harness.peers.watched.lock().drivers = (1..).map(car).take(DRIVERS).collect();
    let me = harness.user(&operator());
    let mut map = me.ws("/v1/operator/live?city=sf").await;
    let shown = receive(&mut map, "new_drivers").await;
    assert_eq!(shown.as_array().unwrap().len(), DRIVERS);
}

/// Sends a request as a browser does, without the comparison with the API reference.
async fn browse(harness: &Harness, path: &str, header: (&str, &str)) -> reqwest::Response {
    let client = reqwest::Client::new().get(harness.url(path));
    client.header(header.0, header.1).send().await.unwrap()
}

fn write(folder: &Path, name: &str, content: &str) {
    let file = folder.join(name);
    std::fs::create_dir_all(file.parent().unwrap()).unwrap();
    std::fs::write(file, content).unwrap();
}

#[tokio::test]
async fn the_gateway_serves_the_console_and_parts_of_the_map() {
    let folder = tempfile::tempdir().unwrap();
    write(folder.path(), "console/index.html", "<title>hexcab</title>");
    write(folder.path(), "console/assets/app-1a2b.js", "start()");
    write(folder.path(), "console/assets/app-1a2b.js.gz", "compressed");
    write(folder.path(), "console/assets/app-1a2b.js.br", "smaller");
    write(folder.path(), "sf.pmtiles", "0123456789");
    let harness = Harness::with(|config| {
        config.web.dir = Some(folder.path().to_owned());
        config.web.map = Some(folder.path().join("sf.pmtiles"));
    })
    .await;
    let any = ("accept", "*/*");
    // Every page of the app has the same file.
    for page in [
        "/console",
        "/console/",
        "/console/trips/7",
        "/v1/operator/link",
    ] {
        let answer = browse(&harness, page, any).await;
        let policy = answer.headers()["content-security-policy"]
            .to_str()
            .unwrap()
            .to_owned();
        assert!(
            policy.starts_with("default-src 'none'") && !policy.contains("unsafe"),
            "{policy}"
        );
        assert_eq!(answer.headers()["cache-control"], "no-cache");
        let etag = answer.headers()["etag"].to_str().unwrap().to_owned();
        assert_eq!(answer.text().await.unwrap(), "<title>hexcab</title>");
        let again = browse(&harness, page, ("if-none-match", &etag)).await;
        assert_eq!(again.status(), 304, "{page}");
    }
    let script = "/console/assets/app-1a2b.js";
    let plain = browse(&harness, script, any).await;
    assert!(
        plain.headers()["cache-control"]
            .to_str()
            .unwrap()
            .contains("immutable")
    );
    assert_eq!(plain.text().await.unwrap(), "start()");
    for (accepted, encoding, content) in [
        ("gzip", "gzip", "compressed"),
        ("gzip, br", "br", "smaller"),
    ] {
        let small = browse(&harness, script, ("accept-encoding", accepted)).await;
        assert_eq!(small.headers()["content-encoding"], encoding);
        assert_eq!(small.text().await.unwrap(), content);
    }
    for missing in [
        "/console/assets/old.js",
        "/console/../sf.pmtiles",
        "/console/%2e%2e/sf.pmtiles",
    ] {
        assert_eq!(
            browse(&harness, missing, any).await.status(),
            404,
            "{missing}"
        );
    }
    let part = browse(&harness, "/map.pmtiles", ("range", "bytes=2-4")).await;
    assert_eq!(
        (part.status().as_u16(), &part.headers()["content-range"]),
        (206, &"bytes 2-4/10".parse().unwrap())
    );
    assert_eq!(part.text().await.unwrap(), "234");
    assert_eq!(browse(&harness, "/map.pmtiles", any).await.status(), 416);
}
