//! A ride that is booked ahead with a quote for now does not cost less than at its pickup time.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::{
    harness::{Harness, rider},
    peers::signed_quote,
};

#[tokio::test]
async fn a_night_ride_is_not_booked_for_the_price_of_the_day() {
    let harness = Harness::open().await;
    let noon = "2030-07-02T12:00:00Z";
    let night = "2030-07-02T23:00:00Z";
    let book = async |claims: Value, pickup_at: Option<&str>| {
        let me = harness.user(&rider());
        let key = Uuid::now_v7().to_string();
        let body = json!({"quote_token": signed_quote(&claims), "pickup_at": pickup_at});
        me.post_with("/v1/trips", &[("idempotency-key", &key)], body)
            .await
    };
    // The fake of pricing has a night tariff from 22:00.
    let refused = book(json!({}), Some(night))
        .await
        .refused(400, "PICKUP_TIME_NOT_QUOTED");
    assert_eq!(refused.body["field"], "pickup_at");
    let detail = refused.body["detail"].as_str().unwrap();
    assert!(detail.contains("6.50 USD"), "{detail}");

    let usd = json!({"minor": 900, "currency": "USD"});
    let meter = json!({"hold": usd, "limit": usd, "tax": 0});
    // The same price or a price of this time, a taximeter, and a ride for now.
    for (claims, pickup_at) in [
        (json!({}), Some(noon)),
        (json!({"pickup_at": night}), Some(night)),
        (json!({"meter": meter}), Some(night)),
        (json!({}), None),
    ] {
        let booked = book(claims, pickup_at).await;
        assert_eq!(booked.status, 201, "{pickup_at:?}: {booked:?}");
    }
    assert_eq!(harness.peers.calls("get_price_at").len(), 2);
}
