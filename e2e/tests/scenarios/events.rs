//! The events are an API: docs/integrate/events.md describes the real records, and its consumer works.

use std::{path::Path, sync::Arc};

use hexcab_e2e::{City, TEST_TIMEOUT, eventually, reference::events::PAGE};
use serde_json::Value;
use tokio::{process::Command, time::timeout};

use crate::accepted_trip;

pub async fn of_a_ride_reach_an_ordinary_consumer_as_documented(city: Arc<City>) {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let ride = accepted_trip(&city).await;
    ride.finish(&city).await;
    ride.driver.go_offline(&city).await;

    let printed = eventually("the consumer prints the capture", || async {
        let consumer = Command::new(root.join("dev"))
            .args([
                "example",
                "events",
                city.file["brokers"].as_str().unwrap(),
                &ride.trip,
            ])
            .kill_on_drop(true)
            .output();
        let output = timeout(TEST_TIMEOUT, consumer).await.unwrap().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout)
            .ok()
            .filter(|text| text.contains("Captured"))
    })
    .await;
    for kind in [
        "TripRequested",
        "OfferAccepted",
        "HoldPlaced",
        "STATE_COMPLETED",
    ] {
        assert_eq!(printed.matches(kind).count(), 1, "{printed}");
    }

    let page = std::fs::read_to_string(root.join(PAGE)).unwrap();
    let (_, records) = city.hexcab(&["events", "tail", "--all", "--json"]).await;
    let records: Vec<Value> = records
        .lines()
        .filter_map(|line| serde_json::from_str(line).ok())
        .collect();
    assert!(records.len() > 8, "{records:?}");
    for record in records {
        let topic = format!("| `{}` |", record["topic"].as_str().unwrap());
        let rows: String = page.lines().filter(|row| row.starts_with(&topic)).collect();
        let (package, kind) = record["headers"]["ce_type"]
            .as_str()
            .unwrap()
            .rsplit_once('.')
            .unwrap();
        assert!(
            rows.contains(&format!("`{package}.")) && rows.contains(&format!("`{kind}`")),
            "{record}"
        );
        assert_eq!(
            record["key"] == city.id,
            rows.contains("the city's id"),
            "{record}"
        );
        for header in record["headers"].as_object().unwrap().keys() {
            assert!(page.contains(&format!("| `{header}` |")), "{record}");
        }
    }
}
