//! Orders that a customer pays by invoice: of members, with vouchers, and by phone.

mod changes;
mod desks;
mod people;
mod series;

use hexcab_proto::{
    common::v1::Billing,
    convert::to_timestamp,
    trip::v1::{PaymentMethod, State, Trip},
};
use serde_json::{Value, json};
use tonic::Code;

use crate::{
    access::open,
    bookings::with_key,
    fleets::of_acme,
    harness::{Harness, HttpResponse, User, id, operator, rider, trip},
    peers::{ACCOUNT, CUSTOMER, MEMBER_EMAIL, VOUCHER_CODE, refuse, signed_quote},
};

const PHONE: &str = "+14155550100";

fn of_clinic() -> Value {
    json!({"customer": id(CUSTOMER), "cost_centre": "A", "fields": [{"label": "Patient", "value": "P-17"}]})
}

fn ride(billing: &Value) -> Value {
    let at = json!({"lat": 37.77, "lon": -122.41});
    json!({"city": "sf", "pickup": at, "dropoff": at, "billing": billing})
}

async fn quote(user: &User<'_>, billing: &Value) -> Value {
    let quote = user.post("/v1/quotes", ride(billing)).await;
    assert_eq!(quote.status, 201, "{quote:?}");
    quote.body
}

async fn order(user: &User<'_>, quote: &Value, billing: &Value) -> HttpResponse {
    let body = json!({"quote_token": quote["token"], "billing": billing});
    with_key(user, "/v1/trips", body).await
}

#[track_caller]
fn assert_last_call(harness: &Harness, method: &str, parts: &[&str]) {
    let call = harness.peers.calls(method).pop().unwrap();
    for part in parts {
        assert!(call.body.contains(part), "{part}: {call:?}");
    }
}

#[tokio::test]
async fn a_member_orders_at_the_customers_prices_after_both_checks() {
    let harness = open().await;
    let me = harness.user(ACCOUNT);
    let listed = me.get("/v1/customers").await.body;
    assert_eq!(listed["customers"][0]["cost_centres"][0]["code"], "A");
    let quote = quote(&me, &of_clinic()).await;
    assert_last_call(&harness, "create_quote", &[CUSTOMER, "discount_bp: 1250"]);

    harness.peers.forget_calls();
    let made = order(&me, &quote, &of_clinic()).await;
    assert_eq!(made.body["payment_method"], "ACCOUNT", "{made:?}");
    assert_eq!(made.body["billing"]["fields"], of_clinic()["fields"]);
    let calls = harness.peers.all_calls();
    let methods: Vec<&str> = calls.iter().map(|call| call.method).collect();
    assert!(
        methods.ends_with(&["authorize_order", "reserve_credit", "create_trip"]),
        "{methods:?}"
    );
    // It is 17:00 UTC.
    assert_last_call(
        &harness,
        "authorize_order",
        &["2008-05-30T10:00", "amount_minor: 500"],
    );
    assert_last_call(
        &harness,
        "reserve_credit",
        &[
            "amount_minor: 500",
            "amount_minor: 90000",
            "voucher_budget: None",
        ],
    );
}

#[tokio::test]
async fn an_order_with_only_points_gets_addresses_for_its_invoice() {
    let harness = open().await;
    let me = harness.user(ACCOUNT);
    let nearest = me
        .get("/v1/places/nearest?city=sf&lat=37.77&lon=-122.41")
        .await;
    order(&me, &quote(&me, &of_clinic()).await, &of_clinic()).await;
    let call = harness.peers.calls("create_trip").pop().unwrap();
    let address = format!("address: {}", nearest.body["place"]["name"]);
    assert_eq!(
        call.body.matches(&address).count(),
        2,
        "{address}: {call:?}"
    );
}

#[tokio::test]
async fn only_a_confirmed_address_makes_a_rider_a_member() {
    let harness = open().await;
    let me = harness.user(&rider());
    for (is_confirmed, status) in [(false, 404), (true, 201)] {
        *harness.peers.email.lock() = Some((MEMBER_EMAIL.to_owned(), is_confirmed));
        assert_eq!(
            me.post("/v1/quotes", ride(&of_clinic())).await.status,
            status
        );
        let listed = me.get("/v1/customers").await.body;
        assert_eq!(listed["customers"][0].is_object(), is_confirmed);
    }

    // A member by phone number does not need the notification service.
    harness.peers.forget_calls();
    quote(&harness.user(ACCOUNT), &of_clinic()).await;
    assert!(harness.peers.calls("get_preferences").is_empty());
}

#[tokio::test]
async fn a_refused_order_has_no_trip_and_keeps_no_credit() {
    let harness = open().await;
    let me = harness.user(ACCOUNT);
    let priced = quote(&me, &of_clinic()).await;
    for (method, code, reason, status, trip_calls, releases) in [
        (
            "authorize_order",
            Code::FailedPrecondition,
            "ORDER_OVER_LIMIT",
            409,
            0,
            0,
        ),
        (
            "authorize_order",
            Code::DeadlineExceeded,
            "DEADLINE_EXCEEDED",
            504,
            0,
            0,
        ),
        (
            "reserve_credit",
            Code::FailedPrecondition,
            "CREDIT_LIMIT_REACHED",
            409,
            0,
            0,
        ),
        (
            "reserve_credit",
            Code::DeadlineExceeded,
            "DEADLINE_EXCEEDED",
            504,
            0,
            0,
        ),
        (
            "create_trip",
            Code::FailedPrecondition,
            "RIDER_BUSY",
            409,
            1,
            1,
        ),
        // A trip may exist after these two.
        (
            "create_trip",
            Code::DeadlineExceeded,
            "DEADLINE_EXCEEDED",
            504,
            1,
            0,
        ),
        (
            "create_trip",
            Code::InvalidArgument,
            "REQUEST_ID_REUSED",
            400,
            1,
            0,
        ),
    ] {
        harness.peers.forget_calls();
        harness.peers.fail_next(method, refuse(code, reason));
        order(&me, &priced, &of_clinic())
            .await
            .refused(status, reason);
        let count = |method| harness.peers.calls(method).len();
        assert_eq!(
            [count("create_trip"), count("release_credit")],
            [trip_calls, releases],
            "{method} {reason}"
        );
    }

    harness.peers.forget_calls();
    let voucher = json!({"voucher": VOUCHER_CODE});
    order(&harness.user(&rider()), &priced, &voucher)
        .await
        .refused(403, "NOT_YOUR_QUOTE");
    let private = json!({"token": signed_quote(&json!({"rider": id(ACCOUNT)}))});
    order(&me, &private, &of_clinic())
        .await
        .refused(400, "QUOTE_FOR_ANOTHER_PAYER");
    assert!(harness.peers.calls("reserve_credit").is_empty());
    let mut elsewhere = ride(&of_clinic());
    elsewhere["city"] = json!("berlin");
    me.post("/v1/quotes", elsewhere)
        .await
        .refused(409, "CUSTOMER_IN_OTHER_CITY");
}

#[tokio::test]
async fn a_voucher_pays_within_its_limits_and_a_repeated_order_survives_its_end() {
    let harness = open().await;
    let name = rider();
    let me = harness.user(&name);
    let found = me
        .post("/v1/vouchers/find", json!({"code": VOUCHER_CODE}))
        .await;
    assert_eq!(found.body["customer"]["name"], "Bay Clinic", "{found:?}");
    let wrong = me.post("/v1/vouchers/find", json!({"code": "OTHER"})).await;
    wrong.refused(404, "VOUCHER_NOT_FOUND");

    let voucher = json!({"voucher": VOUCHER_CODE});
    let mut open_order = ride(&voucher);
    open_order["dropoff"] = Value::Null;
    let unknown_price = me.post("/v1/quotes", open_order).await.body;
    order(&me, &unknown_price, &voucher)
        .await
        .refused(409, "DESTINATION_REQUIRED");

    let priced = quote(&me, &voucher).await;
    let made = order(&me, &priced, &voucher).await.body;
    assert!(made["billing"]["voucher"].is_string(), "{made}");
    assert_last_call(
        &harness,
        "reserve_credit",
        &["vouchers/", "voucher_max_uses: 40", "amount_minor: 70000"],
    );

    harness.peers.fail_next(
        "authorize_order",
        refuse(Code::NotFound, "VOUCHER_NOT_FOUND"),
    );
    assert_eq!(
        order(&me, &priced, &voucher).await.body["billing"],
        made["billing"]
    );
}

#[tokio::test]
async fn the_house_books_for_a_caller_on_any_account_and_a_partner_fleet_on_none() {
    let harness = open().await;
    let mut key = harness.user(&operator());
    "hexcab_key_trips:write".clone_into(&mut key.token);
    let mut wanted = ride(&of_clinic());
    wanted["phone"] = json!("+14155550101");
    let fleet = harness.user(&of_acme());
    for user in [harness.user(&operator()), key] {
        let priced = user.post("/v1/operator/quotes", wanted.clone()).await.body;
        let order = json!({"phone": wanted["phone"], "quote_token": priced["token"], "billing": of_clinic()});
        with_key(&fleet, "/v1/operator/trips", order.clone())
            .await
            .refused(403, "WRONG_ROLE");
        let made = with_key(&user, "/v1/operator/trips", order).await;
        assert_eq!(made.body["billing"]["customer"], id(CUSTOMER), "{made:?}");
    }
    fleet
        .post("/v1/operator/quotes", wanted)
        .await
        .refused(403, "WRONG_ROLE");

    let house = harness.user(&operator());
    let caller = house
        .post("/v1/operator/callers/find", json!({"phone": PHONE}))
        .await;
    assert_eq!(caller.body["customers"][0]["name"], "Bay Clinic");
}

#[tokio::test]
async fn a_moved_trip_keeps_the_customers_prices_and_a_rider_keeps_to_its_rules() {
    let harness = open().await;
    let stranger = rider();
    let dispatcher = operator();
    for (owner, voucher, mover, time, refusal) in [
        (ACCOUNT, "", ACCOUNT, "08:15", None),
        (ACCOUNT, "", ACCOUNT, "22:15", Some("ORDER_OUTSIDE_HOURS")),
        (
            ACCOUNT,
            "vouchers/a",
            ACCOUNT,
            "08:15",
            Some("MOVE_NEEDS_OPERATOR"),
        ),
        (
            &stranger,
            "",
            &stranger,
            "08:15",
            Some("MOVE_NEEDS_OPERATOR"),
        ),
        (&stranger, "", &dispatcher, "22:15", None),
    ] {
        let booked = Trip {
            rider: owner.to_owned(),
            pickup_time: Some(to_timestamp("2030-07-02T14:30:00Z".parse().unwrap())),
            payment_method: PaymentMethod::Account.into(),
            billing: Some(Billing {
                customer: CUSTOMER.to_owned(),
                voucher: voucher.to_owned(),
                ..Billing::default()
            }),
            ..trip(State::Scheduled, 1)
        };
        harness.peers.put(&booked);
        harness.peers.forget_calls();
        let path = if mover == owner {
            "/v1/bookings/move"
        } else {
            "/v1/operator/bookings/move"
        };
        let wanted = json!({"trips": [id(&booked.name)], "time": time});
        let moved = with_key(&harness.user(mover), path, wanted).await.body;
        assert_eq!(moved["failed"][0]["reason"].as_str(), refusal, "{moved}");
        assert_eq!(
            harness.peers.calls("move_trip").is_empty(),
            refusal.is_some()
        );
        assert_last_call(&harness, "create_quote", &[CUSTOMER, "discount_bp: 1250"]);
    }
}
