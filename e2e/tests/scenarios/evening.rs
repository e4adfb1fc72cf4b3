//! One evening of a small fleet: a patient's rides are booked for weeks, a driver drives a ride
//! that they have promised, a rider in the car calls for help, and a driver without the app serves
//! a caller while the family follows the car.

use std::sync::Arc;

use chrono::TimeDelta;
use hexcab_e2e::{City, Driver, Rider, eventually, new_key};
use hexcab_proto::trip::v1::{CreateOfferLinkRequest, link_service_client::LinkServiceClient};
use serde_json::{Value, json};

use crate::{
    DROPOFF, PICKUP,
    bookings::{SEARCH_TIME, book},
    customers::Office,
    service_channel,
    sign_in::Phone,
    start_code,
};

/// The driver who has promised a ride gets it this long before others would be asked.
const OFFERED_BEFORE: TimeDelta = TimeDelta::minutes(5);

pub async fn has_series_promises_links_and_an_sos(city: Arc<City>) {
    let operator = Office::new(&city).await;
    book_series_during_a_crash(&operator).await;
    let driver = Driver::new(&city, PICKUP).await;
    let (rider, trip) = start_promised_ride(&city, &driver).await;
    let alert = call_for_help(&operator, &rider, &trip).await;
    drive_by_link(&operator).await;
    driver.complete(&trip, DROPOFF).await.ok();
    rider.wait_for_state(&trip, "COMPLETED").await;
    close_alert(&operator, &alert).await;
    driver.go_offline(&city).await;
}

/// Books the way to the dialysis and back for four weeks. The trip service is killed meanwhile, and
/// the console repeats its request.
async fn book_series_during_a_crash(operator: &Office<'_>) {
    let phone = Phone::new("rider").number;
    let day = |days| (operator.city.clock().now() + TimeDelta::days(days)).date_naive();
    let plan = json!({
        "city": "sf", "pickup": PICKUP.json(), "dropoff": DROPOFF.json(), "from": day(2), "until": day(29), "time": "07:30",
        "back": "12:15",
    });
    let wanted = json!({"phone": phone, "series": plan});
    let priced = operator.post("series/quotes", wanted).await;
    let rides = priced["rides"].as_array().expect("rides").iter();
    let ride = |ride: &Value| json!({"quote_token": ride["quote"]["token"], "pickup_at": ride["pickup_at"]});
    let rides: Vec<Value> = rides.map(ride).collect();
    let count = rides.len();
    let order = json!({"phone": phone, "name": "Ana", "series": {"rides": rides, "payment_method": "cash"}});
    let (booked, ()) = tokio::join!(operator.post("series", order), operator.city.kill("trip"));
    assert_eq!(booked["trips"].as_array().map(Vec::len), Some(count));
    let path = format!(
        "bookings?series={}",
        booked["series"].as_str().expect("an id")
    );
    // A list has no names if identity needs more than a second for them.
    let listed = eventually("the bookings are listed with names", || async {
        let listed = operator.get(&path).await;
        let has_names = listed["trips"][0]["rider_name"].is_string();
        has_names.then_some(listed)
    })
    .await;
    let listed = listed["trips"].as_array().expect("trips");
    assert_eq!((count, listed.len()), (56, 56));
    assert!(listed.iter().all(|trip| trip["rider_name"] == "Ana"));
    let ids: Vec<&Value> = listed.iter().map(|trip| &trip["id"]).collect();
    let cancel = json!({"trips": ids, "note": "the patient has moved"});
    let cancelled = operator.post("bookings/cancel", cancel).await;
    assert_eq!(cancelled["failed"], json!([]));
}

/// A driver promises a ride, confirms it, and gets it before others are asked. Returns when the
/// rider is in the car.
async fn start_promised_ride(city: &City, driver: &Driver) -> (Rider, String) {
    let rider = Rider::new(&city.api).await;
    let pickup_at = city.clock().now() + TimeDelta::hours(6);
    let booked = book(&rider, pickup_at).await;
    let trip = booked["id"].as_str().expect("an id").to_owned();
    driver.command(&trip, "promise", json!({})).await.ok();
    let confirmed = driver.command(&trip, "promise/confirm", json!({})).await;
    assert_eq!(confirmed.ok()["promise"]["confirmed"], true);
    let offered_at = pickup_at - SEARCH_TIME - OFFERED_BEFORE;
    city.advance_clock_to(offered_at + TimeDelta::seconds(1))
        .await;
    // On a busy machine an offer can expire, and the driver gets another one.
    eventually("the driver accepts the promised ride", || async {
        let offer = driver.wait_for_offer(&trip).await;
        let accepted = driver.accept(&trip, &offer).await;
        (accepted.status == 200).then_some(())
    })
    .await;
    let code = start_code(&rider.wait_for_state(&trip, "EN_ROUTE").await);
    driver.arrive(&trip, PICKUP).await.ok();
    driver.start(&trip, &code).await.ok();
    (rider, trip)
}

/// The rider calls for help, and an operator takes care of it. Returns the alert.
async fn call_for_help(operator: &Office<'_>, rider: &Rider, trip: &str) -> String {
    let here = json!({"position": PICKUP.json()});
    // An SOS waits only a second for its trip, and two for being stored. Another SOS of the same
    // rider adds what is missing.
    let alert = eventually("the SOS is stored with its trip", || async {
        let sos = rider.api.post(&rider.token, "/v1/sos", &here).await.ok();
        if sos["stored"] != true {
            return None;
        }
        let alert = wait_for_first_alert(operator, &sos["id"]).await;
        Some(alert).filter(|alert| alert["trip"].is_string())
    })
    .await;
    assert_eq!(
        (&alert["kind"], &alert["trip"]),
        (&json!("SOS"), &json!(trip))
    );
    let id = alert["id"].as_str().expect("an id").to_owned();
    let path = format!("alerts/{id}/take");
    let taken = operator.post(&path, json!({})).await;
    assert!(taken["taken_by"].is_string());
    id
}

async fn wait_for_first_alert(operator: &Office<'_>, id: &Value) -> Value {
    eventually("the console shows the SOS first", || async {
        let open = operator.get("alerts").await;
        let first = open["alerts"][0].clone();
        (first["id"] == *id).then_some(first)
    })
    .await
}

async fn close_alert(operator: &Office<'_>, id: &str) {
    let note = json!({"note": "She is well."});
    let path = format!("alerts/{id}/close");
    let closed = operator.post(&path, note.clone()).await;
    assert_eq!(closed["note"], note["note"]);
    eventually("the alert is not open any more", || async {
        let open = operator.get("alerts").await;
        open["alerts"]
            .as_array()?
            .iter()
            .all(|alert| alert["id"] != id)
            .then_some(())
    })
    .await;
}

/// An operator gives a caller's ride to a driver with an old phone. The driver does every step on
/// the page behind their link, and the caller's family follows the car with another link.
async fn drive_by_link(operator: &Office<'_>) {
    let phone = Phone::new("rider").number;
    let ride =
        json!({"phone": phone, "city": "sf", "pickup": PICKUP.json(), "dropoff": DROPOFF.json()});
    let quote = operator.post("quotes", ride).await;
    let order = json!({"phone": phone, "quote_token": quote["token"], "payment_method": "cash"});
    let booked = operator.post("trips", order).await;
    let trip = booked["id"].as_str().expect("an id");
    let path = |action: &str| format!("trips/{trip}/{action}");
    let (_, driver) = operator.city.api.sign_in("driver").await;
    let choice = json!({"driver": driver, "note": "has no app"});
    let assigned = operator.post(&path("assign"), choice).await;

    let follow = operator.post(&path("link"), json!({})).await;
    let follow = follow["path"].as_str().expect("a path");
    let offer = offer_link(operator.city, trip, &assigned["offer"]).await;
    for page in [follow, &format!("/o/{offer}")] {
        let page = operator.city.api.get_without_token(page).await;
        assert_eq!((page.status, &page.content_type[..9]), (200, "text/html"));
    }
    let followed = follow.replace("/f/", "/v1/links/");
    let step = async |body: Value, state: &str| {
        let path = format!("/v1/offer-links/{offer}");
        let after = operator.city.api.post_without_token(&path, &body).await;
        assert_eq!(after.ok()["state"], state);
        let seen = operator.city.api.get_without_token(&followed).await;
        assert_eq!(seen.ok()["state"], state);
    };
    step(json!({"step": "ACCEPT"}), "EN_ROUTE").await;
    let here = json!({"step": "ARRIVE", "position": PICKUP.json()});
    step(here, "ARRIVED").await;
    let code = json!({"step": "START", "code": booked["start_code"]});
    step(code, "IN_PROGRESS").await;
    step(json!({"step": "COMPLETE"}), "COMPLETED").await;
}

/// The key of the link in the text message to a driver. The tests' city sends no text messages.
async fn offer_link(city: &City, trip: &str, offer: &Value) -> String {
    let request = CreateOfferLinkRequest {
        request_id: new_key(),
        trip: format!("trips/{trip}"),
        driver: format!("drivers/{}", offer["driver"].as_str().expect("a driver")),
        epoch: offer["epoch"]
            .as_i64()
            .and_then(|it| it.try_into().ok())
            .expect("a number"),
    };
    let mut links = LinkServiceClient::new(service_channel(city, "trip"));
    let created = links.create_offer_link(request).await;
    let link = created.expect("the driver has an offer").into_inner().link;
    link.expect("a link").key
}
