//! Who learns to whom a trip is billed, and the export and erasure of members.

use hexcab_proto::{
    common::v1::{Billing, BillingField},
    trip::v1::{PaymentMethod, State, Trip},
};
use serde_json::json;
use tonic::Code;

use super::operator;
use crate::{
    access::open,
    fleets::{ACME, of_acme},
    harness::{driver, id, offered, read, rider, then},
    peers::{CUSTOMER, MEMBER_EMAIL, refuse},
};

#[tokio::test]
async fn drivers_links_and_partner_fleets_do_not_learn_who_pays() {
    let harness = open().await;
    let car = driver();
    let ride = Trip {
        fleet: ACME.to_owned(),
        payment_method: PaymentMethod::Account.into(),
        billing: Some(Billing {
            customer: CUSTOMER.to_owned(),
            fields: vec![BillingField {
                label: "Patient".to_owned(),
                value: "P-17".to_owned(),
            }],
            ..Billing::default()
        }),
        ..then(&offered(&car, 2), State::EnRoute, &car)
    };
    harness.peers.put(&ride);
    for (token, path, is_shown) in [
        (harness.token(&ride.rider), "/v1/trips/", true),
        (harness.token(&operator()), "/v1/operator/trips/", true),
        (
            "hexcab_key_trips:read".to_owned(),
            "/v1/operator/trips/",
            true,
        ),
        (harness.token(&of_acme()), "/v1/operator/trips/", false),
        (harness.token(&car), "/v1/trips/", false),
        (harness.token(&car), "/v1/offer-links/offer-", false),
        (harness.token(&rider()), "/v1/links/", false),
    ] {
        let url = harness.url(&format!("{path}{}", id(&ride.name)));
        let answer = read(harness.client.get(url).bearer_auth(token)).await;
        assert_eq!(answer.status, 200, "{answer:?}");
        let json = answer.body.to_string();
        let seen = ["P-17", id(CUSTOMER)].map(|secret| json.contains(secret));
        assert_eq!(seen, [is_shown; 2], "{path}: {json}");
    }
}

#[tokio::test]
async fn the_membership_of_an_address_is_exported_and_ends_with_the_account() {
    let harness = open().await;
    let name = rider();
    let me = harness.user(&name);
    *harness.peers.email.lock() = Some((MEMBER_EMAIL.to_owned(), true));
    let export = me.get("/v1/account/export").await.body;
    let parts = export["parts"].as_array().unwrap();
    let part = parts
        .iter()
        .find(|part| part["name"] == "memberships")
        .unwrap();
    assert_eq!(part["data"][0]["contact"], MEMBER_EMAIL);

    harness.peers.debtless.lock().insert(name);
    harness
        .peers
        .fail_next("erase_account", refuse(Code::Unauthenticated, "CODE_WRONG"));
    for (status, removed) in [(401, 0), (200, 1)] {
        let answer = me
            .post("/v1/account/erase", json!({"code": "123456"}))
            .await;
        assert_eq!(answer.status, status, "{answer:?}");
        assert_eq!(harness.peers.calls("remove_member").len(), removed);
    }
}
