//! A new time, a new destination and "ready" pass the checks of a new order.

use std::{collections::BTreeSet, fs, path::Path, time::Duration};

use chrono::TimeDelta;
use hexcab_proto::{
    common::v1::Billing,
    convert::to_timestamp,
    trip::v1::{Meter, PaymentMethod, State, Trip},
};
use hexcab_types::Point;
use serde_json::json;
use tonic::Code;
use uuid::Uuid;

use super::{assert_last_call, operator};
use crate::{
    access::open,
    bookings::with_key,
    fleets::{ACME, of_acme},
    harness::{Harness, HttpResponse, PICKUP, driver, evening, id, rider, trip, usd},
    peers::{ACCOUNT, CUSTOMER, DESK, refuse, signed_quote},
};

/// The voucher of the fake.
const VOUCHER: &str = "vouchers/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e03";

/// A member's trip for 15.00 USD, ordered at 10:00 local time.
fn on_account(state: State) -> Trip {
    Trip {
        rider: ACCOUNT.to_owned(),
        driver: driver(),
        fleet: ACME.to_owned(),
        quote: format!("quotes/{}", Uuid::new_v4()),
        create_time: Some(to_timestamp(evening())),
        payment_method: PaymentMethod::Account.into(),
        billing: Some(billing("", "")),
        ..trip(state, 4)
    }
}

fn billing(voucher: &str, desk: &str) -> Billing {
    Billing {
        customer: CUSTOMER.to_owned(),
        voucher: voucher.to_owned(),
        desk: desk.to_owned(),
        ..Billing::default()
    }
}

fn path(user: &str, trip: &Trip, action: &str) -> String {
    let role = if user.contains("operators/") {
        "/operator"
    } else {
        ""
    };
    format!("/v1{role}/trips/{}/{action}", id(&trip.name))
}

async fn redirect(harness: &Harness, user: &str, trip: &Trip, price_minor: i64) -> HttpResponse {
    harness.peers.put(trip);
    harness.peers.forget_calls();
    let token = signed_quote(&json!({
        "rider": id(&trip.rider), "customer": id(CUSTOMER), "replaces": id(&trip.quote),
        "price": {"minor": price_minor, "currency": "USD"},
    }));
    let body = json!({"quote_token": token});
    with_key(&harness.user(user), &path(user, trip, "destination"), body).await
}

async fn ready(harness: &Harness, user: &str, trip: &Trip) -> HttpResponse {
    harness.peers.put(trip);
    harness.peers.forget_calls();
    with_key(&harness.user(user), &path(user, trip, "ready"), json!({})).await
}

fn count(harness: &Harness, method: &str) -> usize {
    harness.peers.calls(method).len()
}

#[tokio::test]
async fn a_new_destination_is_checked_with_its_whole_price_and_reserves_only_the_increase() {
    let harness = open().await;
    let guest = Trip {
        rider: rider(),
        billing: Some(billing(VOUCHER, "")),
        ..on_account(State::InProgress)
    };
    // The hours apply to the pickup, not to the time of the change.
    harness.clock.advance(Duration::from_secs(12 * 3_600 + 900));
    for user in [&guest.rider, &guest.driver, &of_acme()] {
        let changed = redirect(&harness, user, &guest, 6_569).await;
        assert_eq!(changed.status, 200, "{changed:?}");
        let rules = [
            VOUCHER,
            "amount_minor: 6569",
            "2008-05-30T10:00",
            "is_change: true",
        ];
        assert_last_call(&harness, "authorize_order", &rules);
        let credit = [
            VOUCHER,
            "amount_minor: 5069",
            "amount_minor: 70000",
            "amount_minor: 90000",
            "is_change: true",
        ];
        assert_last_call(&harness, "reserve_credit", &credit);
    }
    for price_minor in [1_500, 900] {
        let changed = redirect(&harness, &guest.rider, &guest, price_minor).await;
        assert_eq!(changed.status, 200, "{changed:?}");
        assert_eq!(count(&harness, "authorize_order"), 1);
        assert_eq!(count(&harness, "reserve_credit"), 0);
    }
}

#[tokio::test]
async fn only_the_office_changes_a_destination_past_a_rule_or_a_limit() {
    let harness = open().await;
    let ride = on_account(State::InProgress);
    for (method, reason) in [
        ("authorize_order", "ORDER_OUTSIDE_AREAS"),
        ("reserve_credit", "CREDIT_LIMIT_REACHED"),
    ] {
        for user in [&ride.rider, &ride.driver, &of_acme()] {
            harness
                .peers
                .fail_next(method, refuse(Code::FailedPrecondition, reason));
            let refused = redirect(&harness, user, &ride, 6_569)
                .await
                .refused(409, reason);
            assert_eq!(count(&harness, "change_destination"), 0);
            // The message of the service can tell who pays.
            let has_message = refused.body["detail"] == format!("because {reason}");
            assert_eq!(has_message, *user == ride.rider, "{refused:?}");
        }
    }
    assert_eq!(
        redirect(&harness, &operator(), &ride, 6_569).await.status,
        200
    );
    assert_eq!(count(&harness, "authorize_order"), 0);
    assert_eq!(count(&harness, "reserve_credit"), 0);
}

#[tokio::test]
async fn an_edit_of_the_office_is_checked_unless_it_changes_only_the_time_or_the_route() {
    let harness = open().await;
    let office = harness.user(&operator());
    let booked = Trip {
        pickup: Some(PICKUP),
        product: "standard".to_owned(),
        ..on_account(State::Scheduled)
    };
    let elsewhere = Point::from_degrees(37.8, -122.41).unwrap();
    for (field, value, is_checked) in [
        ("dropoff", json!(elsewhere), false),
        ("pickup_at", json!(evening() + TimeDelta::hours(13)), false),
        ("pickup", json!(elsewhere), true),
        ("product", json!("van"), true),
        ("needs", json!(["wheelchair"]), true),
        ("passenger_count", json!(3), true),
        ("luggage_count", json!(2), true),
        ("is_price_agreed", json!(true), true),
    ] {
        harness.peers.put(&booked);
        harness.peers.forget_calls();
        let token = signed_quote(&json!({
            "rider": id(&booked.rider), "customer": id(CUSTOMER), "former": id(&booked.quote),
            "price": {"minor": 6_569, "currency": "USD"}, field: value,
        }));
        let body = json!({"version": booked.version, "quote_token": token});
        let edited = with_key(&office, &path(&operator(), &booked, "edit"), body).await;
        assert_eq!(edited.status, 200, "{field}: {edited:?}");
        for method in ["authorize_order", "reserve_credit"] {
            assert_eq!(count(&harness, method), usize::from(is_checked), "{field}");
        }
    }
}

#[tokio::test]
async fn the_increase_is_released_only_if_the_trip_service_has_refused_the_change() {
    let harness = open().await;
    let ride = on_account(State::InProgress);
    for (code, reason, status, releases) in [
        (Code::FailedPrecondition, "QUOTE_EXPIRED", 409, 1),
        (Code::DeadlineExceeded, "DEADLINE_EXCEEDED", 504, 0),
    ] {
        harness
            .peers
            .fail_next("change_destination", refuse(code, reason));
        redirect(&harness, ACCOUNT, &ride, 2_000)
            .await
            .refused(status, reason);
        assert_eq!(count(&harness, "release_credit"), releases);
    }
}

#[tokio::test]
async fn a_change_has_the_limits_of_whoever_ordered_and_costs_no_more_after_their_removal() {
    let harness = open().await;
    let dispatcher = operator();
    let stranger = rider();
    for (rider, booked_by, billing, orderer) in [
        (ACCOUNT, "", billing("", ""), Some(ACCOUNT)),
        (
            &stranger,
            &dispatcher,
            billing("", ""),
            Some("is_operator: true"),
        ),
        (&stranger, &dispatcher, billing(VOUCHER, ""), Some(VOUCHER)),
        (&stranger, "", billing("", DESK), Some(DESK)),
        (&stranger, "", billing("", ""), None),
        (&stranger, "", billing("vouchers/ended", ""), None),
        (&stranger, "", billing("", "desks/removed"), None),
    ] {
        let ride = Trip {
            rider: rider.to_owned(),
            booked_by: booked_by.to_owned(),
            billing: Some(billing),
            ..on_account(State::EnRoute)
        };
        let dearer = redirect(&harness, &ride.driver, &ride, 1_501).await;
        if let Some(orderer) = orderer {
            assert_eq!(dearer.status, 200, "{dearer:?}");
            assert_last_call(&harness, "authorize_order", &[orderer]);
        } else {
            dearer.refused(409, "CHANGE_NEEDS_OPERATOR");
            assert_eq!(
                redirect(&harness, &ride.driver, &ride, 1_500).await.status,
                200
            );
            assert_last_call(&harness, "authorize_order", &["is_operator: true"]);
        }
    }
}

#[tokio::test]
async fn a_dearer_time_counts_against_the_credit_limit_and_its_price_alone_does_not() {
    let harness = open().await;
    let me = harness.user(ACCOUNT);
    // Each new time costs 5.00 USD.
    let booked = Trip {
        fare: Some(usd(420)),
        pickup_time: Some(to_timestamp("2030-07-02T14:30:00Z".parse().unwrap())),
        ..on_account(State::Scheduled)
    };
    harness.peers.put(&booked);
    let mut wanted = json!({"trips": [id(&booked.name)], "time": "08:15"});
    let priced = me
        .post("/v1/bookings/move/prices", wanted.clone())
        .await
        .body;
    assert_eq!(count(&harness, "reserve_credit"), 0);
    wanted["quote_tokens"] = json!([priced["trips"][0]["quote_token"]]);

    let full = refuse(Code::FailedPrecondition, "CREDIT_LIMIT_REACHED");
    harness.peers.fail_next("reserve_credit", full);
    let refused = with_key(&me, "/v1/bookings/move", wanted.clone())
        .await
        .body;
    assert_eq!(
        refused["failed"][0]["reason"], "CREDIT_LIMIT_REACHED",
        "{refused}"
    );
    assert_eq!(count(&harness, "move_trip"), 0);

    with_key(&me, "/v1/bookings/move", wanted).await;
    assert_last_call(
        &harness,
        "reserve_credit",
        &["amount_minor: 80 ", "is_change: true"],
    );
    assert_last_call(&harness, "move_trip", &[&booked.quote]);
}

#[tokio::test]
async fn ready_keeps_to_the_customers_hours_unless_the_office_calls() {
    let harness = open().await;
    let booked = on_account(State::Scheduled);
    assert_eq!(ready(&harness, ACCOUNT, &booked).await.status, 200);
    assert_last_call(&harness, "call_trip", &[&booked.quote]);
    assert_eq!(count(&harness, "reserve_credit"), 0);

    // It is 22:15 local time.
    harness.clock.advance(Duration::from_secs(12 * 3_600 + 900));
    for user in [ACCOUNT, &of_acme()] {
        ready(&harness, user, &booked)
            .await
            .refused(409, "ORDER_OUTSIDE_HOURS");
        assert_eq!(count(&harness, "call_trip"), 0);
    }
    assert_eq!(ready(&harness, &operator(), &booked).await.status, 200);

    // The retry of a call that succeeded in time gets its result.
    let called = on_account(State::Requested);
    assert_eq!(ready(&harness, ACCOUNT, &called).await.status, 200);
}

#[tokio::test]
async fn a_rider_who_is_ready_far_from_the_booked_time_does_not_evade_a_higher_tariff() {
    let harness = open().await;
    // The night tariff of 6.50 USD has begun.
    harness.clock.advance(Duration::from_secs(5 * 3_600));
    let now = evening() + TimeDelta::hours(5);
    let booked = |ahead_min, waits_for_call, fare_minor| Trip {
        pickup_time: Some(to_timestamp(now + TimeDelta::minutes(ahead_min))),
        waits_for_call,
        fare: Some(usd(fare_minor)),
        ..trip(State::Scheduled, 1)
    };
    let metered = |is_by_way| Trip {
        meter: Some(Meter {
            is_by_way,
            ..Meter::default()
        }),
        ..booked(600, false, 500)
    };
    for (ride, refusal) in [
        (booked(30, false, 500), None),
        (
            Trip {
                create_time: Some(to_timestamp(now)),
                ..booked(20, false, 500)
            },
            Some("CALL_TOO_EARLY"),
        ),
        (booked(31, false, 500), Some("CALL_TOO_EARLY")),
        (booked(180, true, 500), None),
        (booked(181, true, 500), Some("CALL_TOO_EARLY")),
        (booked(-180, true, 500), None),
        (booked(-181, true, 500), Some("CALL_TOO_LATE")),
        (booked(600, false, 650), None),
        (metered(false), None),
        (metered(true), Some("CALL_TOO_EARLY")),
    ] {
        let called = ready(&harness, &ride.rider, &ride).await;
        assert_eq!(called.body["reason"].as_str(), refusal, "{ride:?}");
        assert_eq!(count(&harness, "call_trip"), usize::from(refusal.is_none()));
        assert_eq!(ready(&harness, &operator(), &ride).await.status, 200);
    }
}

/// Adds the files below a folder that call one of these methods of a client.
fn find_callers(path: &Path, methods: &[&str], callers: &mut BTreeSet<String>) {
    if let Ok(folder) = fs::read_dir(path) {
        for entry in folder {
            find_callers(&entry.unwrap().path(), methods, callers);
        }
        return;
    }
    let text = fs::read_to_string(path).unwrap_or_default();
    let code: String = text.split_whitespace().collect();
    // `call!(peer, method(request))`, or `client.method(request)`.
    let is_called = |method: &&str| {
        code.contains(&format!(",{method}(")) || code.contains(&format!(".{method}("))
    };
    if methods.iter().any(is_called) {
        let (_, name) = path.to_str().unwrap().rsplit_once("/src/").unwrap();
        callers.insert(name.to_owned());
    }
}

#[test]
fn only_the_module_that_checks_orders_sends_them_to_the_trip_service() {
    let methods = [
        "create_trip",
        "book_trips",
        "move_trip",
        "change_destination",
        "call_trip",
        "edit_trips",
        "change_bookings",
        "replace_trip",
    ];
    let src = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let mut callers = BTreeSet::new();
    find_callers(&src, &methods, &mut callers);
    assert_eq!(
        Vec::from_iter(callers),
        [
            "workflows/order.rs",
            "workflows/order/bookings.rs",
            "workflows/order/change.rs",
            "workflows/order/replace.rs"
        ],
        "use `create_trip`, `book_trips` or `change_trip` of `workflows::order`, which check the customer's limits"
    );
}
