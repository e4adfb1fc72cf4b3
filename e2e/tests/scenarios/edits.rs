//! The office corrects bookings, and payment follows.

use std::sync::Arc;

use hexcab_e2e::{City, Driver, Rider, eventually, new_key};
use hexcab_proto::payment::v1::IntentState;
use serde_json::{Value, json};

use crate::{
    DROPOFF, PICKUP, accepted_trip,
    customers::{Office, id},
    sign_in::Phone,
    start_code, wait_for_payment,
};

pub async fn add_hotel(office: &Office<'_>) -> String {
    let hotel = json!({
        "city": "sf", "title": format!("Hotel {}", hexcab_e2e::new_key()),
        "address": {"street": "1 Main St", "post_code": "94105", "town": "San Francisco", "country": "US"},
    });
    id(&office.post("customers", hotel).await).to_owned()
}

pub async fn book(office: &Office<'_>, mut order: Value) -> Value {
    let ride = json!({
        "city": "sf", "pickup": PICKUP.json(), "dropoff": DROPOFF.json(),
        "phone": order["phone"], "billing": order["billing"], "pickup_at": order["pickup_at"],
    });
    order["quote_token"] = office.post("quotes", ride).await["token"].take();
    office.post("trips", order).await
}

/// Saves the changes, with a quote for `ride` if there is one.
pub async fn edit(
    office: &Office<'_>,
    trip: &str,
    ride: Option<Value>,
    mut changes: Value,
) -> Value {
    if let Some(ride) = ride {
        let mut quote = office.post(&format!("trips/{trip}/edit/quote"), ride).await;
        changes["quote_token"] = quote["token"].take();
    }
    changes["version"] = office.get(&format!("trips/{trip}")).await["trip"]["version"].take();
    office.post(&format!("trips/{trip}/edit"), changes).await
}

pub async fn keep_the_trip_and_its_driver_and_change_who_pays(city: Arc<City>) {
    let office = Office::new(&city).await;
    let billing = json!({"billing": {"customer": add_hotel(&office).await}});
    let driver = Driver::new(&city, PICKUP).await;
    let booked = book(
        &office,
        json!({"phone": Phone::new("rider").number, "payment_method": "cash"}),
    )
    .await;
    let trip = id(&booked);
    driver.take(trip).await;

    let noted = edit(&office, trip, None, json!({"note": "ring twice"})).await;
    assert_eq!(noted["fare"], booked["fare"]);
    let billed = edit(&office, trip, Some(billing.clone()), billing).await;
    assert_eq!(billed["state"], "EN_ROUTE");
    assert_eq!(billed["note_to_driver"], "ring twice");

    let path = format!("/v1/operator/trips/{trip}/edit");
    let outdated = json!({"version": noted["version"], "note": "back door"});
    let refused = city.api.post(&office.token, &path, &outdated).await;
    assert_eq!(refused.body["reason"], "TRIP_CHANGED");

    driver
        .drive(trip, &start_code(&booked), PICKUP, DROPOFF)
        .await;
    wait_for_payment(&city, trip, IntentState::Billed).await;
    driver.go_offline(&city).await;
}

pub async fn leave_a_retried_move_its_first_result(city: Arc<City>) {
    let office = Office::new(&city).await;
    let rider = Rider::new(&city.api).await;
    let pickup_at = city.clock().now() + chrono::TimeDelta::days(2);
    let ride = json!({"city": "sf", "pickup": PICKUP.json(), "dropoff": DROPOFF.json(), "pickup_at": pickup_at});
    let quote = city.api.post(&rider.token, "/v1/quotes", &ride).await.ok();
    let order = json!({"quote_token": quote["token"], "payment_method": "CASH"});
    let booked = city.api.post(&rider.token, "/v1/trips", &order).await.ok();
    let trip = id(&booked);
    let mut to = json!({"trips": [trip], "time": "09:30"});
    let prices = city
        .api
        .post(&rider.token, "/v1/bookings/move/prices", &to)
        .await
        .ok();
    to["quote_tokens"] = json!([prices["trips"][0]["quote_token"]]);
    let send = async |key: &str| {
        city.api
            .post_with_key(&rider.token, "/v1/bookings/move", key, &to)
            .await
            .ok()
    };
    let key = new_key();
    assert_eq!(send(&key).await["trips"][0]["id"], trip);

    // Only the office can move a ride that this customer pays for.
    let billing = json!({"billing": {"customer": add_hotel(&office).await}});
    let billed = edit(&office, trip, Some(billing.clone()), billing).await;
    assert_eq!(send(&key).await["trips"][0]["id"], trip);
    assert_eq!(send(&new_key()).await["trips"], json!([]));
    assert_eq!(rider.trip(trip).await.ok()["version"], billed["version"]);
    rider.cancel(trip).await.ok();
}

pub async fn use_a_voucher_once_and_give_it_back(city: Arc<City>) {
    let office = Office::new(&city).await;
    let vouchers = format!("customers/{}/vouchers", add_hotel(&office).await);
    let voucher = office
        .post(&vouchers, json!({"title": "Gala", "max_uses": 1}))
        .await;
    let mut order = json!({
        "phone": Phone::new("rider").number, "billing": {"voucher": voucher["code"]},
        "pickup_at": city.clock().now() + chrono::TimeDelta::days(2),
    });
    order["replaces"] = book(&office, order.clone()).await["id"].take();
    let replacement = book(&office, order).await;
    let trip = id(&replacement);

    let reversed = json!({"pickup": DROPOFF.json(), "dropoff": PICKUP.json()});
    let edited = edit(&office, trip, Some(reversed), json!({})).await;
    assert_eq!(edited["billing"], replacement["billing"]);
    assert_eq!(edited["pickup_at"], replacement["pickup_at"]);
    let has_uses = async |uses: i32| {
        (office.get(&vouchers).await["vouchers"][0]["uses"] == uses).then_some(())
    };
    eventually("the voucher has one use", || has_uses(1)).await;

    edit(
        &office,
        trip,
        Some(json!({"billing": null})),
        json!({"payment_method": "cash"}),
    )
    .await;
    eventually("the voucher is unused", || has_uses(0)).await;
    office
        .post(&format!("trips/{trip}/end"), json!({"note": "not needed"}))
        .await;
}

pub async fn of_several_bookings_are_made_once_and_a_refusal_stops_no_other(city: Arc<City>) {
    let office = Office::new(&city).await;
    let mut trips = Vec::new();
    for days in 2..5 {
        let order = json!({
            "phone": Phone::new("rider").number, "payment_method": "cash",
            "pickup_at": city.clock().now() + chrono::TimeDelta::days(days),
        });
        trips.push(id(&book(&office, order).await).to_owned());
    }
    office
        .post(
            &format!("trips/{}/end", trips[1]),
            json!({"note": "not needed"}),
        )
        .await;

    for (action, body, version) in [
        ("move", json!({"trips": trips, "time": "08:15"}), 2),
        ("cancel", json!({"trips": trips, "note": "in hospital"}), 3),
    ] {
        let path = format!("/v1/operator/bookings/{action}");
        let key = hexcab_e2e::new_key();
        for _attempt in 0..2 {
            let changed = city
                .api
                .post_with_key(&office.token, &path, &key, &body)
                .await
                .ok();
            assert_eq!(changed["failed"][0]["trip"], trips[1], "{changed}");
            assert_eq!(changed["failed"][0]["reason"], "TRIP_CANCELLED");
            assert_eq!(
                [0, 1].map(|at| &changed["trips"][at]["version"]),
                [version; 2]
            );
        }
    }
}

pub async fn keep_an_agreed_price_which_the_audit_log_records(city: Arc<City>) {
    let office = Office::new(&city).await;
    let phone = Phone::new("rider").number;
    let price = json!({"amount_minor": 18_000, "currency": "USD"});
    let ride = json!({
        "city": "sf", "phone": phone, "pickup": PICKUP.json(), "dropoff": PICKUP.north(150_000.0).json(),
        "pickup_at": city.clock().now() + chrono::TimeDelta::days(2), "agreed_price": price,
    });
    let quote = office.post("quotes", ride).await;
    let order = json!({"phone": phone, "quote_token": quote["token"], "payment_method": "cash"});
    let booked = office.post("trips", order).await;
    let trip = id(&booked);
    assert_eq!(booked["fare"], price);
    for object in [format!("quotes/{}", id(&quote)), format!("trips/{trip}")] {
        let log = office.get(&format!("audit?object={object}")).await;
        assert!(
            log.to_string().contains("agreed price: 180.00 USD"),
            "{log}"
        );
    }

    let edited = edit(&office, trip, Some(json!({"passengers": 3})), json!({})).await;
    assert_eq!(edited["fare"], price);
    office
        .post(&format!("trips/{trip}/end"), json!({"note": "not needed"}))
        .await;
}

pub async fn change_the_way_to_pay_and_the_pickup_with_the_car_at_the_door(city: Arc<City>) {
    let office = Office::new(&city).await;
    let ride = accepted_trip(&city).await;
    let trip = ride.trip.as_str();
    let rider = &ride.rider;
    wait_for_payment(&city, trip, IntentState::Held).await;
    ride.driver.arrive(trip, PICKUP).await.ok();
    let before = rider.trip(trip).await.ok();

    let in_cash = edit(&office, trip, None, json!({"payment_method": "cash"})).await;
    assert_eq!(
        (&in_cash["state"], &in_cash["driver"]),
        (&before["state"], &before["driver"])
    );
    let path = format!("/v1/trips/{trip}/pickup");
    let correct = async |metres| {
        city.api
            .post(
                &rider.token,
                &path,
                &json!({"pickup": PICKUP.north(metres).json()}),
            )
            .await
    };
    correct(2_000.0).await.expect_error(409, "PICKUP_FIXED");
    let moved = correct(60.0).await.ok();
    assert_eq!(
        (&moved["fare"], &moved["driver"]),
        (&before["fare"], &before["driver"])
    );

    ride.driver.start(trip, &start_code(&before)).await.ok();
    ride.driver.complete(trip, DROPOFF).await.ok();
    wait_for_payment(&city, trip, IntentState::CashCollected).await;
    ride.driver.go_offline(&city).await;
}

pub async fn are_closed_to_a_key_that_has_only_its_own_orders(city: Arc<City>) {
    let office = Office::new(&city).await;
    let created = office
        .post(
            "keys",
            json!({"title": "hotel", "scopes": ["orders:read", "orders:write"]}),
        )
        .await;
    let mut hotel = Office::new(&city).await;
    hotel.token = created["secret"].as_str().unwrap().to_owned();
    let order = || json!({"phone": Phone::new("rider").number, "pickup_at": city.clock().now() + chrono::TimeDelta::days(2)});
    let own = book(&hotel, order()).await;
    let other = book(&office, order()).await;
    assert_eq!(own["payment_method"], "CASH");

    let listed = hotel.get("trips").await;
    assert_eq!(
        listed["trips"]
            .as_array()
            .unwrap()
            .iter()
            .map(id)
            .collect::<Vec<_>>(),
        [id(&own)]
    );
    let post = async |trip: &Value, action, body: Value| {
        city.api
            .post(
                &hotel.token,
                &format!("/v1/operator/trips/{}/{action}", id(trip)),
                &body,
            )
            .await
    };
    let note = || json!({"note": "not needed"});
    city.api
        .get(&hotel.token, &format!("/v1/operator/trips/{}", id(&other)))
        .await
        .expect_error(404, "TRIP_NOT_FOUND");
    post(&other, "end", note())
        .await
        .expect_error(404, "TRIP_NOT_FOUND");
    post(&own, "edit/quote", json!({}))
        .await
        .expect_error(403, "SCOPE_MISSING");
    post(&own, "settle", note())
        .await
        .expect_error(403, "SCOPE_MISSING");
    post(&own, "end", note()).await.ok();
    office
        .post(&format!("trips/{}/end", id(&other)), note())
        .await;
}
