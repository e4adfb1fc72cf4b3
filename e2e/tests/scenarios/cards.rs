//! Riders pay with their own cards. They enter them on the processor's page, as in a browser.

use std::sync::Arc;

use hexcab_e2e::{City, Driver, Rider, binary, embedded_settings, eventually};
use hexcab_proto::payment::v1::IntentState;
use reqwest::{Client, Url, redirect::Policy};
use serde_json::{Value, json};

use crate::{
    DROPOFF, OfferedTrip, PICKUP,
    customers::{Office, id},
    sign_in::{Phone, rider},
    start_code, wait_for_payment,
};

/// The test card whose payments the cardholder has to confirm.
const MUST_CONFIRM: &str = "4000002760003184";
/// Where the rider continues after each page.
const RETURN_URL: &str = "https://rides.example/";

/// Presses a button on a page of the sandbox, and expects to continue at [`RETURN_URL`].
async fn press(city: &City, page: &Value, name: &str, value: &str) {
    let page = page.as_str().expect("an address");
    submit(city, page, (name, value), RETURN_URL).await;
}

/// Sends a field of the form on a page of the sandbox, and expects to continue at `return_url`.
pub async fn submit(city: &City, page: &str, field: (&str, &str), return_url: &str) {
    let page = Url::parse(page).unwrap();
    // The address is for the browsers of riders, and may not be reachable from here.
    let url = format!("{}{}", city.service("sandbox"), page.path());
    let browser = Client::builder().redirect(Policy::none()).build().unwrap();
    eventually("the page accepts the answer", || async {
        let request = browser.post(&url).form(&[field]);
        let response = request.send().await.ok()?;
        let next = response.headers().get("location")?;
        (next == return_url).then_some(())
    })
    .await;
}

pub async fn add_card(city: &City, rider: &Rider, number: &str) -> Value {
    let body = json!({"return_url": RETURN_URL});
    let page = city.api.post(&rider.token, "/v1/cards", &body).await.ok();
    press(city, &page["url"], "card", number).await;
    eventually("the card is in the list", || async {
        let list = city.api.get(&rider.token, "/v1/cards").await.ok();
        let newest = list["cards"].as_array()?.last()?.clone();
        number
            .ends_with(newest["last4"].as_str()?)
            .then_some(newest)
    })
    .await
}

pub async fn of_riders_pay_for_their_rides(city: Arc<City>) {
    let rider = Rider::new(&city.api).await;
    let default = add_card(&city, &rider, "4242424242424242").await;
    assert_eq!(default["is_default"], true, "{default}");
    let card = add_card(&city, &rider, MUST_CONFIRM).await;

    let driver = Driver::new(&city, PICKUP).await;
    let quote = rider.quote_token(PICKUP, DROPOFF).await;
    let body = json!({"quote_token": quote, "card": card["id"]});
    let ordered = city.api.post(&rider.token, "/v1/trips", &body).await.ok();
    let ride = OfferedTrip::accept(rider, driver, id(&ordered).to_owned()).await;
    let path = format!("/v1/trips/{}/payment", ride.trip);
    let page = eventually("the rider has to confirm the payment", || async {
        let payment = city.api.get(&ride.rider.token, &path).await.body;
        Some(payment["confirm"]["url"].clone()).filter(Value::is_string)
    })
    .await;
    press(&city, &page, "answer", "yes").await;
    ride.finish(&city).await;

    let token = &ride.rider.token;
    let debts = city.api.get(token, "/v1/debts").await.ok();
    assert_eq!(debts, json!({"debts": []}));
    let path = format!("/v1/cards/{}", card["id"].as_str().unwrap());
    city.api.delete(token, &path).await.ok();
    let cards = city.api.get(token, "/v1/cards").await.ok();
    assert_eq!(cards, json!({"cards": [default]}));
    ride.driver.go_offline(&city).await;
}

pub async fn that_need_a_confirmation_do_not_lose_a_booked_ride() {
    let folder = tempfile::tempdir().unwrap();
    let settings = embedded_settings();
    let rules = tempfile::tempdir().unwrap();
    hexcab_e2e::san_francisco_without_streets(rules.path(), &[]);
    let mut arguments = vec!["--no-fsync", "--city", rules.path().to_str().unwrap()];
    arguments.extend(settings.iter().flat_map(|it| ["--set", it]));
    arguments.extend(["--set", "payment.processor.confirm_within_s=10"]);
    let city = City::start_in(folder.path(), &binary("hexcab"), &arguments).await;
    let phone = Phone::new("rider");
    let caller = rider(&city, &phone.sign_in(&city).await);
    add_card(&city, &caller, MUST_CONFIRM).await;

    let (token, _) = city.api.sign_in("operator").await;
    let office = Office { city: &city, token };
    let ride = json!({"phone": phone.number, "city": "sf", "pickup": PICKUP.json(), "dropoff": DROPOFF.json()});
    let quote = office.post("quotes", ride).await;
    let order =
        json!({"phone": phone.number, "quote_token": quote["token"], "payment_method": "card"});
    let booked = office.post("trips", order).await;
    let trip = booked["id"].as_str().unwrap();
    let texts = format!(
        "{}/v1/texts/{}",
        city.file["sign_in"].as_str().unwrap(),
        phone.number
    );
    eventually("an SMS has the bank's link", || async {
        let sent = reqwest::get(&texts).await.ok()?.text().await.ok()?;
        (sent.contains("onfirm") && sent.contains("http")).then_some(())
    })
    .await;
    eventually("operators are told", || async {
        let first = office.get("alerts").await["alerts"][0].clone();
        (first["kind"] == "PAYMENT_UNCONFIRMED" && first["trip"] == trip).then_some(())
    })
    .await;

    let path = format!("trips/{trip}/payment-method");
    let changed = office.post(&path, json!({"payment_method": "cash"})).await;
    assert_eq!(changed["payment_method"], "CASH");
    let driver = Driver::new(&city, PICKUP).await;
    driver.take(trip).await;
    driver
        .drive(trip, &start_code(&booked), PICKUP, DROPOFF)
        .await;
    wait_for_payment(&city, trip, IntentState::CashCollected).await;
    let debts = city.api.get(&caller.token, "/v1/debts").await.ok();
    assert_eq!(debts, json!({"debts": []}));
    city.verify().await;
    city.stop().await;
}
