//! What an order for a caller gets if it does not say, and what an API key may say in it.

use std::sync::Arc;

use chrono::TimeDelta;
use hexcab_e2e::{City, grpc::over_grpc};
use serde_json::{Value, json};

use crate::{
    DROPOFF, PICKUP,
    customers::{Office, id},
    edits::{add_hotel, book},
    sign_in::Phone,
};

/// A client with a new key, and the key's id.
async fn with_key<'a>(city: &'a City, office: &Office<'_>, scope: &str) -> (Office<'a>, String) {
    let created = office
        .post("keys", json!({"title": "hotel", "scopes": [scope]}))
        .await;
    let mut client = Office::new(city).await;
    created["secret"]
        .as_str()
        .unwrap()
        .clone_into(&mut client.token);
    (client, id(&created).to_owned())
}

/// The start of an order for a new caller, in two days.
fn later_order(city: &City) -> Value {
    json!({"phone": Phone::new("rider").number, "pickup_at": city.clock().now() + TimeDelta::days(2)})
}

fn merged(first: &Value, second: &Value) -> Value {
    let mut fields = first.as_object().unwrap().clone();
    fields.extend(second.as_object().unwrap().clone());
    fields.into()
}

/// The request for a quote.
fn ride(order: &Value) -> Value {
    merged(
        order,
        &json!({"city": "sf", "pickup": PICKUP.json(), "dropoff": DROPOFF.json()}),
    )
}

async fn cancel(office: &Office<'_>, trip: &Value) {
    let path = format!("trips/{}/end", id(trip));
    office.post(&path, json!({"note": "not needed"})).await;
}

pub async fn of_a_key_bill_only_its_customers_and_rename_nobody(city: Arc<City>) {
    let office = Office::new(&city).await;
    let customer = add_hotel(&office).await;
    let (hotel, key) = with_key(&city, &office, "orders:write").await;
    let order = later_order(&city);
    let own = book(
        &office,
        merged(
            &order,
            &json!({"name": "Ana Silva", "payment_method": "cash"}),
        ),
    )
    .await;

    // The quote of somebody else is no way around the check.
    let billed = merged(&order, &json!({"billing": {"customer": customer}}));
    let quote = office.post("quotes", ride(&billed)).await;
    let with_quote = merged(&billed, &json!({"quote_token": quote["token"]}));
    for (path, body) in [
        ("/v1/operator/quotes", ride(&billed)),
        ("/v1/operator/trips", with_quote),
    ] {
        let send = || city.api.post(&hotel.token, path, &body);
        send().await.expect_error(404, "CUSTOMER_NOT_FOUND");
        over_grpc(&city, send())
            .await
            .expect_error(404, "CUSTOMER_NOT_FOUND");
    }

    let path = format!("/v1/operator/keys/{key}/customers");
    let naming = json!({"customers": [customer]});
    let named = city.api.put(&office.token, &path, &naming).await.ok();
    assert_eq!(named["customers"], json!([customer]));
    let booked = book(&hotel, merged(&billed, &json!({"name": "Room 12"}))).await;
    assert_eq!(booked["billing"]["customer"], customer);
    assert_eq!(booked["passenger_name"], "Room 12");
    let shown = office.get(&format!("trips/{}", id(&own))).await;
    assert_eq!(shown["trip"]["rider_name"], "Ana Silva");
    cancel(&office, &own).await;
    cancel(&office, &booked).await;
}

pub async fn of_a_key_never_fall_back_to_a_card(city: Arc<City>) {
    let office = Office::new(&city).await;
    let (system, _) = with_key(&city, &office, "trips:write").await;
    let order = later_order(&city);
    let token = system.post("quotes", ride(&order)).await["token"].take();
    let rides = json!([{"quote_token": token, "pickup_at": order["pickup_at"]}]);
    for (path, body, field) in [
        (
            "/v1/operator/trips",
            merged(&order, &json!({"quote_token": token})),
            "payment_method",
        ),
        (
            "/v1/operator/series",
            json!({"phone": order["phone"], "series": {"rides": rides}}),
            "series.payment_method",
        ),
    ] {
        let refused = city.api.post(&system.token, path, &body).await;
        assert_eq!(refused.body["field"], field, "{}", refused.body);
    }
}

pub async fn that_replace_a_trip_inherit_what_they_do_not_name(city: Arc<City>) {
    let office = Office::new(&city).await;
    let billing = json!({"billing": {"customer": add_hotel(&office).await}});
    let order = merged(&later_order(&city), &billing);
    let wish = merged(&ride(&order), &json!({"needs": ["wheelchair"]}));
    let details = json!({
        "quote_token": office.post("quotes", wish.clone()).await["token"],
        "note": "ring twice", "passenger": {"name": "Maria Gruber"}, "waits_for_call": true,
        "pickup_place": {"name": "Home", "entrance": "back door"}, "dropoff_place": {"name": "Clinic"},
    });
    let first = office.post("trips", merged(&order, &details)).await;
    let replacing = |old: &Value, quote: &Value| json!({"phone": order["phone"], "replaces": old["id"], "quote_token": quote["token"]});

    let without_need = office.post("quotes", ride(&order)).await;
    let body = replacing(&first, &without_need);
    let refused = city
        .api
        .post(&office.token, "/v1/operator/trips", &body)
        .await;
    assert_eq!(refused.body["reason"], "QUOTE_FOR_ANOTHER_RIDE");
    assert!(
        refused.body["detail"]
            .as_str()
            .unwrap()
            .contains("wheelchair")
    );

    let elsewhere = json!({"dropoff": {"lat": 37.78, "lon": -122.41}});
    let moved = office.post("quotes", merged(&wish, &elsewhere)).await;
    let second = over_grpc(&city, office.post("trips", replacing(&first, &moved))).await;
    for field in [
        "needs",
        "note_to_driver",
        "passenger_name",
        "pickup_place",
        "pickup_at",
        "waits_for_call",
        "payment_method",
    ] {
        assert_eq!(second[field], first[field], "{field}");
    }
    assert_eq!(second["billing"]["customer"], first["billing"]["customer"]);
    assert_ne!(second["dropoff_place"]["name"], "Clinic");

    let path = format!("trips/{}/edit/quote", id(&second));
    let derived = office
        .post(&path, json!({"needs": [], "billing": null}))
        .await;
    let removed =
        json!({"note": "", "passenger": null, "waits_for_call": false, "payment_method": "cash"});
    let third = office
        .post("trips", merged(&replacing(&second, &derived), &removed))
        .await;
    assert_eq!(
        json!([
            third["needs"],
            third["note_to_driver"],
            third["passenger"],
            third["waits_for_call"],
            third["billing"]
        ]),
        json!([[], null, null, false, null])
    );
    assert_eq!(third["pickup_place"], first["pickup_place"]);
    cancel(&office, &third).await;
}
