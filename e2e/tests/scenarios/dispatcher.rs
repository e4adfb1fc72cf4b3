//! The work of a dispatcher: a ride for somebody who calls.

use std::sync::Arc;

use hexcab_e2e::{City, Driver, Response};
use serde_json::{Value, json};

use crate::{
    DROPOFF, PICKUP,
    sign_in::{Phone, rider},
};

pub async fn books_a_ride_for_a_caller_and_chooses_its_driver(city: Arc<City>) {
    let (operator, _) = city.api.sign_in("operator").await;
    let post =
        async |path: &str, body: Value| -> Response { city.api.post(&operator, path, &body).await };
    let mut phone = Phone::new("rider");
    let caller = json!({"phone": phone.number});
    let unknown = post("/v1/operator/callers/find", caller.clone()).await.ok();
    assert_eq!(unknown["rider"], Value::Null, "{unknown}");

    let near = Driver::new(&city, PICKUP).await;
    let ride = json!({
        "phone": phone.number, "city": "sf", "pickup": PICKUP.json(), "dropoff": DROPOFF.json(),
    });
    let quote = post("/v1/operator/quotes", ride).await.ok();
    let order = json!({
        "phone": phone.number, "name": "Ana", "quote_token": quote["token"], "payment_method": "cash",
        "note": "rings at the back door",
    });
    let booked = post("/v1/operator/trips", order).await.ok();
    let trip = booked["id"].as_str().expect("an id");
    // Dispatch offers the trip to one driver, but the operator prefers another one. They go online
    // later, because dispatch would choose them while it has no recent position of the first one.
    near.wait_for_offer(trip).await;
    let chosen = Driver::new(&city, PICKUP.north(800.0)).await;
    let choice = json!({"driver": chosen.id, "note": "knows the caller"});
    let path = format!("/v1/operator/trips/{trip}/assign");
    let assigned = post(&path, choice).await.ok();
    assert_eq!(
        assigned["offer"]["driver"],
        chosen.id.as_str(),
        "{assigned}"
    );
    let accepted = chosen.take(trip).await;
    assert_eq!(accepted["note_to_driver"], "rings at the back door");

    // The operator told the caller the code, and the caller tells it to the driver.
    let code = booked["start_code"].as_str().expect("a code");
    chosen.drive(trip, code, PICKUP, DROPOFF).await;
    // The caller has a new number. They sign in with it for the first time, and have this trip.
    let caller_id = booked["rider"].as_str().expect("an id");
    phone.number = Phone::new("rider").number;
    let caller = json!({"phone": phone.number});
    let path = format!("/v1/operator/riders/{caller_id}/phone");
    let change = json!({"phone": phone.number, "reason": "a new phone"});
    city.api.put(&operator, &path, &change).await.ok();
    let rider = rider(&city, &phone.sign_in(&city).await);
    assert_eq!(booked["rider"], rider.id.as_str());
    rider.wait_for_state(trip, "COMPLETED").await;
    let known = post("/v1/operator/callers/find", caller).await.ok();
    assert_eq!(
        (&known["name"], &known["open_trips"]),
        (&json!("Ana"), &json!([]))
    );
    assert_eq!(
        known["addresses"].as_array().map(Vec::len),
        Some(2),
        "{known}"
    );
    Driver::all_go_offline(vec![near, chosen], &city).await;
}
