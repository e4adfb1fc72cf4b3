//! The rides of a small fleet's morning, most of which no rider orders for themselves in the app.

use std::sync::Arc;

use hexcab_e2e::{City, Driver, Rider, eventually, new_key};
use hexcab_proto::payment::v1::IntentState;
use serde_json::{Value, json};

use crate::{
    DROPOFF, PICKUP,
    customers::id,
    payments::{minor, wait_for_balance},
    settlements::usd,
    sign_in::Phone,
    start_code, wait_for_payment,
};

pub async fn a_hotel_gets_three_cabs_at_once(city: Arc<City>) {
    let (operator, _) = city.api.sign_in("operator").await;
    let post = async |path: &str, body: Value| city.api.post(&operator, path, &body).await.ok();
    let hotel = Phone::new("rider").number;
    let as_displayed = hotel.strip_prefix("+1").expect("a number of the city");
    let door = json!({"name": "Hotel Whitcomb", "address": null, "entrance": "8th Street", "note": "ask the porter"});

    let mut cabs = Vec::new();
    for guest in ["Room 12", "Room 14", "Room 31"] {
        let driver = Driver::new(&city, PICKUP).await;
        let ride = json!({"phone": as_displayed, "city": "sf", "pickup": PICKUP.json(), "dropoff": DROPOFF.json()});
        let quote = post("/v1/operator/quotes", ride).await;
        let order = json!({
            "phone": as_displayed, "name": "Hotel Whitcomb", "quote_token": quote["token"],
            "passenger": {"name": guest}, "pickup_place": door, "payment_method": "cash",
        });
        let booked = post("/v1/operator/trips", order).await;
        let accepted = driver.take(id(&booked)).await;
        assert_eq!(accepted["passenger_name"], guest);
        assert_eq!(accepted["pickup_place"], door);
        post(
            &format!("/v1/operator/trips/{}/keep", id(&booked)),
            json!({"driver": driver.id}),
        )
        .await;
        driver.set_status("en_route");
        cabs.push((driver, booked));
    }
    let caller = post("/v1/operator/callers/find", json!({"phone": hotel})).await;
    assert_eq!(caller["open_trips"].as_array().map(Vec::len), Some(3));

    // No guest knows the code.
    for (driver, booked) in &cabs {
        let trip = id(booked);
        driver.arrive(trip, PICKUP).await.ok();
        let path = format!("/v1/operator/trips/{trip}/start");
        post(&path, json!({"note": "the porter knows them"})).await;
        driver.complete(trip, DROPOFF).await.ok();
        wait_for_payment(&city, trip, IntentState::CashCollected).await;
    }
    let caller = post("/v1/operator/callers/find", json!({"phone": hotel})).await;
    let addresses = caller["addresses"].as_array().expect("addresses");
    assert!(
        addresses.iter().any(|known| known["place"] == door),
        "{caller}"
    );
    Driver::all_go_offline(cabs.into_iter().map(|(driver, _)| driver).collect(), &city).await;
}

pub async fn an_open_order_gets_a_destination_and_a_toll(city: Arc<City>) {
    let driver = Driver::new(&city, PICKUP).await;
    let rider = Rider::new(&city.api).await;
    let post = async |path: &str, body: Value| city.api.post(&rider.token, path, &body).await.ok();
    let quote = post("/v1/quotes", json!({"city": "sf", "pickup": PICKUP.json()})).await;
    let token = quote["token"].as_str().expect("a token");
    let ordered = rider.request_with_quote(token, &new_key()).await.ok();
    assert_eq!(ordered["dropoff"], Value::Null);
    let trip = id(&ordered);
    driver.take(trip).await;
    wait_for_payment(&city, trip, IntentState::Held).await;

    let conversation = format!("/v1/trips/{trip}/conversation");
    post(&conversation, json!({"text": "At the side door"})).await;
    let read = city.api.get(&driver.token, &conversation).await.ok();
    assert_eq!(read["lines"][0]["text"], "At the side door");

    driver.arrive(trip, PICKUP).await.ok();
    driver.start(trip, &start_code(&ordered)).await.ok();
    let asked = json!({"dropoff": DROPOFF.json()});
    let shown = driver.command(trip, "destination/quote", asked).await.ok();
    let agreed =
        json!({"quote_token": shown["token"], "dropoff_place": {"name": "Ferry Building"}});
    let changed = driver.command(trip, "destination", agreed).await.ok();
    assert_eq!(changed["fare"], shown["price"]);

    let end = json!({"position": DROPOFF.json(), "toll": usd(875)});
    let completed = driver.command(trip, "complete", end).await.ok();
    let charge = minor(&shown["price"]) + minor(&completed["waiting_fee"]) + 875;
    assert_eq!(completed["charge"], usd(charge));
    wait_for_payment(&city, trip, IntentState::Captured).await;
    let receipt = eventually("the receipt is issued", || async {
        let path = format!("/v1/trips/{trip}/receipt");
        let answer = city.api.get(&rider.token, &path).await;
        (answer.status == 200).then_some(answer.body)
    })
    .await;
    assert_eq!(receipt["total"], usd(charge));
    assert_eq!(receipt["route"]["dropoff_place"]["name"], "Ferry Building");
    let lines = receipt["lines"].as_array().expect("lines");
    let toll = lines.iter().find(|line| line["extra_kind"] == "toll");
    assert_eq!(toll.map(|line| minor(&line["amount"])), Some(875));
    driver.go_offline(&city).await;
}

pub async fn a_ride_from_the_street_is_paid_at_the_terminal(city: Arc<City>) {
    let driver = Driver::new(&city, PICKUP).await;
    let hailed = json!({"city": "sf", "position": PICKUP.json()});
    let begun = city
        .api
        .post(&driver.token, "/v1/driver/street-rides", &hailed)
        .await
        .ok();
    assert_eq!(begun["state"], "IN_PROGRESS");
    let trip = id(&begun);

    // A shorter way would cost the minimum fare.
    let far = PICKUP.north(-7_500.0);
    let end = json!({"position": far.json(), "paid_with": "terminal"});
    let completed = driver.command(trip, "complete", end).await.ok();
    assert_eq!(completed["payment_method"], "TERMINAL");
    assert!(
        minor(&completed["charge"]) > minor(&begun["fare"]),
        "the way counts: {completed}"
    );
    wait_for_payment(&city, trip, IntentState::TerminalCollected).await;

    // The house has the money, so it owes the driver their share.
    let (operator, _) = city.api.sign_in("operator").await;
    let seen = city
        .api
        .get(&operator, &format!("/v1/operator/trips/{trip}"))
        .await
        .ok();
    wait_for_balance(&driver, minor(&seen["trip"]["driver_due"])).await;
    eventually("the driver can show the receipt", || async {
        let path = format!("/v1/driver/trips/{trip}/receipt-link");
        (city.api.get(&driver.token, &path).await.status == 200).then_some(())
    })
    .await;
    driver.go_offline(&city).await;
}
