//! Trips that are exchanged between drivers on their way to the pickup.
//!
//! The city that the scenarios start uses the policy `swaps`. An existing city may use another one.

use std::sync::Arc;

use hexcab_e2e::{City, Driver, Rider, eventually};
use hexcab_proto::payment::v1::IntentState;
use serde_json::{Value, json};

use crate::{DROPOFF, PICKUP, start_code, wait_for_payment};

/// Waits for a message that says whether this trip belongs to the driver.
async fn wait_for_trip_message(driver: &Driver, trip: &str, yours: bool) -> Value {
    let fields = json!({"type": "trip", "trip": {"id": trip}, "yours": yours});
    driver.wait_for_message(fields).await
}

pub async fn give_a_trip_to_a_nearer_driver(city: Arc<City>) {
    let far = Driver::new(&city, PICKUP.north(2_500.0)).await;
    let rider = Rider::new(&city.api).await;
    let trip = rider.request(PICKUP, DROPOFF).await;
    let offer = far.wait_for_offer(&trip).await;
    far.accept(&trip, &offer).await.ok();
    far.set_status("en_route");
    // A closer driver becomes available. A request that no driver can serve keeps the dispatch
    // windows running.
    let near = Driver::new(&city, PICKUP.north(300.0)).await;
    let waiting_rider = Rider::new(&city.api).await;
    let other_trip = waiting_rider.request_unserved().await;
    let swap = near.wait_for_offer(&trip).await;
    assert_eq!(swap["is_swap"], true, "{swap}");
    assert_eq!(rider.trip(&trip).await.body["driver"], far.id.as_str());
    assert_eq!(
        near.accept(&trip, &swap).await.ok()["driver"],
        near.id.as_str()
    );
    let assigned = wait_for_trip_message(&near, &trip, true).await;
    assert_eq!(assigned["trip"]["state"], "EN_ROUTE");
    wait_for_trip_message(&far, &trip, false).await;
    waiting_rider.cancel(&other_trip).await.ok();
    let exchanged = eventually("the rider sees the other driver", || async {
        let trip = rider.trip(&trip).await.body;
        (trip["driver"] == near.id.as_str()).then_some(trip)
    })
    .await;
    assert_eq!(
        (&exchanged["epoch"], &exchanged["state"]),
        (&2.into(), &"EN_ROUTE".into())
    );
    let from = format!("went from driver {}", far.id);
    eventually("the explanation names the exchange", || async {
        let (exit, text) = city.hexcab(&["explain", &trip]).await;
        (exit == 0 && text.contains(&from) && text.contains("the swap saved")).then_some(())
    })
    .await;
    // The driver who lost the trip can no longer act on it, and is compensated for the detour.
    far.accept(&trip, &offer)
        .await
        .expect_error(409, "OFFER_SUPERSEDED");
    let account = format!("drivers/{}", far.id);
    eventually("the driver who lost the trip is compensated", || async {
        let (_, statement) = city.hexcab(&["ledger", "statement", &account]).await;
        statement.contains("compensation").then_some(())
    })
    .await;
    let code = start_code(&exchanged);
    near.drive(&trip, &code, PICKUP, DROPOFF).await;
    let completed = rider.wait_for_state(&trip, "COMPLETED").await;
    assert_eq!(
        completed["charge"], completed["fare"],
        "the exchange costs the rider nothing"
    );
    wait_for_payment(&city, &trip, IntentState::Captured).await;
    Driver::all_go_offline(vec![far, near], &city).await;
}
