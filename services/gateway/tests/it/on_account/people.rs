//! Who learns to whom a trip is billed, and the export and erasure of members.

use hexcab_proto::{
    common::v1::{Billing, BillingField},
    trip::v1::{Passenger, PaymentMethod, Place, State, Trip},
};
use serde_json::json;

use super::operator;
use crate::{
    access::open,
    fleets::{ACME, of_acme},
    harness::{driver, id, offered, read, rider, then},
    peers::{CUSTOMER, MEMBER_EMAIL},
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
async fn a_viewer_reads_neither_phone_numbers_nor_the_fields_of_a_customer() {
    let harness = open().await;
    let ride = Trip {
        passenger: Some(Passenger {
            name: "Maria Gruber".to_owned(),
            phone: "+436647654321".to_owned(),
        }),
        billing: Some(Billing {
            customer: CUSTOMER.to_owned(),
            fields: vec![BillingField {
                label: "Patient".to_owned(),
                value: "P-17".to_owned(),
            }],
            ..Billing::default()
        }),
        ..offered(&driver(), 2)
    };
    harness.peers.put(&ride);
    let in_role = |role: &str| harness.user(&format!("roles/{role}/{}", operator()));
    for (role, is_shown) in [
        ("dispatcher", true),
        ("accountant", false),
        ("viewer", false),
    ] {
        let json = in_role(role)
            .get("/v1/operator/trips")
            .await
            .body
            .to_string();
        let seen = ["7654321", "P-17", id(CUSTOMER)].map(|secret| json.contains(secret));
        assert_eq!(seen, [is_shown, is_shown, true], "{role}: {json}");
    }
    for path in [
        format!("/v1/operator/customers/{}/members", id(CUSTOMER)),
        format!("/v1/operator/invoices/{}/file", id(CUSTOMER)),
    ] {
        in_role("viewer")
            .get(&path)
            .await
            .refused(403, "WRONG_ROLE");
        assert_ne!(in_role("accountant").get(&path).await.status, 403, "{path}");
    }
}

#[tokio::test]
async fn the_link_of_an_offer_has_the_entrance_only_after_the_acceptance() {
    let harness = open().await;
    let car = driver();
    let offer = Trip {
        pickup_place: Some(Place {
            name: "Clinic".to_owned(),
            entrance: "Dialysis".to_owned(),
            ..Place::default()
        }),
        ..offered(&car, 2)
    };
    let accepted = then(&offer, State::EnRoute, &car);
    for (trip, is_shown) in [(offer, false), (accepted, true)] {
        harness.peers.put(&trip);
        let url = harness.url(&format!("/v1/offer-links/offer-{}", id(&trip.name)));
        let json = read(harness.client.get(url)).await.body.to_string();
        assert!(json.contains("Clinic"), "{json}");
        assert_eq!(json.contains("Dialysis"), is_shown, "{json}");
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
    let code = json!({"code": "123456"});
    let erased = me.post("/v1/account/erase", code).await;
    assert_eq!(erased.status, 200, "{erased:?}");
    let call = harness.peers.calls("erase_account").remove(0);
    assert!(call.body.contains(MEMBER_EMAIL), "{call:?}");
}
