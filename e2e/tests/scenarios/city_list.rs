//! A city is added to running services through their setting `city_list`.

use hexcab_cities::RULES_HEALTH;
use hexcab_e2e::{City, Driver, Rider, eventually, new_key};
use serde_json::json;
use tonic_health::pb::{
    HealthCheckRequest, health_check_response::ServingStatus, health_client::HealthClient,
};

use crate::{
    DROPOFF, OfferedTrip, PICKUP, accepted_trip,
    cells::{SERVICES, start_city, write_city},
    service_channel,
};

const NEW_CITY: &str = "harbour";

pub async fn adds_a_city_without_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let scratch = folder.path();
    let list = scratch.join("cities.json");
    let write_list = |folders: &[&str]| std::fs::write(&list, json!(folders).to_string()).unwrap();
    write_list(&[]);
    let settings = SERVICES.map(|service| format!("{service}.city_list={}", list.display()));
    let city = start_city(scratch, "sf", settings.into()).await;
    let run_ids = city.service_run_ids().await;
    let ride_before = accepted_trip(&city).await;

    let new = write_city(scratch, NEW_CITY);
    write_list(&["no-such-city", &new]);
    // A service reports the refused city after it has added the other one.
    wait_for_rules_health(&city, ServingStatus::NotServing).await;
    let ride = accepted_trip_in_new_city(&city).await;
    ride.finish(&city).await;
    ride_before.finish(&city).await;
    assert_eq!(ride.receipt_number().await, "HARBOUR-2008-000001");
    assert_eq!(ride_before.receipt_number().await, "SF-2008-000001");

    write_list(&[&new]);
    wait_for_rules_health(&city, ServingStatus::Serving).await;
    assert_eq!(city.service_run_ids().await, run_ids);
    drop((ride, ride_before));
    city.verify().await;
    city.stop().await;
}

async fn accepted_trip_in_new_city(city: &City) -> OfferedTrip {
    let rider = Rider::new(&city.api).await;
    let cities = city.api.get(&rider.token, "/v1/cities").await.ok();
    assert_eq!(cities["cities"][1]["id"], NEW_CITY);
    let driver = Driver::in_city(city, NEW_CITY, PICKUP).await;
    let request = json!({"city": NEW_CITY, "pickup": PICKUP.json(), "dropoff": DROPOFF.json()});
    // Pricing needs its database to add a city, and retries after a timeout.
    let quote = eventually("the new city has prices", || async {
        let response = city.api.post(&rider.token, "/v1/quotes", &request).await;
        (response.status == 201).then_some(response.body)
    })
    .await;
    let token = quote["token"].as_str().expect("a token");
    let requested = rider.request_with_quote(token, &new_key()).await.ok();
    let trip = requested["id"].as_str().expect("an id").to_owned();
    OfferedTrip::accept(rider, driver, trip).await
}

async fn wait_for_rules_health(city: &City, expected: ServingStatus) {
    for service in SERVICES {
        let client = HealthClient::new(service_channel(city, service));
        eventually(
            &format!("the rules of {service} are {expected:?}"),
            || async {
                let request = HealthCheckRequest {
                    service: RULES_HEALTH.to_owned(),
                };
                let health = client.clone().check(request).await.ok()?;
                (health.get_ref().status() == expected).then_some(())
            },
        )
        .await;
    }
}
