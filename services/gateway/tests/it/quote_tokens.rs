//! The gateway uses a quote token only after it has verified the signature.

use std::sync::Arc;

use hexcab_chassis::Tasks;
use hexcab_telemetry::trace_id;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::{
    bookings::with_key,
    harness::{Harness, RIDE, RIDE_TRACE, id, rider},
    peers::{self, ACCOUNT, DESK_KEY, Peers, QuoteKey, signed_quote, signed_quote_with},
};

fn order(token: &str) -> Value {
    json!({"quote_token": token, "payment_method": "cash"})
}

/// The claims of `token` under the signature of another quote.
fn with_other_signature(token: &str) -> String {
    let other = signed_quote(&json!({}));
    let (signed_part, _) = token.rsplit_once('.').unwrap();
    let (_, signature) = other.rsplit_once('.').unwrap();
    format!("{signed_part}.{signature}")
}

async fn open_with(key: QuoteKey) -> Harness {
    let tasks = Tasks::new();
    let fakes = Arc::new(Peers::default());
    *fakes.quote_key.lock() = key;
    let at = peers::serve(fakes.clone(), &tasks).await;
    Harness::before(fakes, at, tasks, |_| {}).await
}

#[tokio::test]
async fn a_forged_token_has_no_effect_on_any_order() {
    let harness = Harness::open().await;
    let me = harness.user(ACCOUNT);
    let operator = harness.user(&format!("operators/{}", Uuid::new_v4()));
    let claims = json!({"rider": id(ACCOUNT), "traceparent": RIDE});
    let phone = "+14155550100";
    let desk = format!("/v1/desks/{DESK_KEY}/trips");
    let ride = |token: &str| json!({"quote_token": token, "pickup_at": "2030-07-02T14:30:00Z"});
    for token in [
        with_other_signature(&signed_quote(&claims)),
        signed_quote_with(QuoteKey::Second, &claims),
        "x".to_owned(),
        String::new(),
    ] {
        let series = json!({"rides": [ride(&token)], "payment_method": "cash"});
        let by_phone = json!({"phone": phone, "quote_token": token});
        let series_by_phone = json!({"phone": phone, "series": series});
        let at_desk = json!({"quote_token": token, "passenger": {"name": "Maria"}});
        for (user, path, body) in [
            (&me, "/v1/trips", order(&token)),
            (&me, "/v1/series", series),
            (&me, desk.as_str(), at_desk),
            (&operator, "/v1/operator/trips", by_phone),
            (&operator, "/v1/operator/series", series_by_phone),
        ] {
            let answer = with_key(user, path, body).await;
            let refused = answer.refused(400, "QUOTE_FORGED");
            let trace = trace_id(refused.header("traceparent").unwrap());
            assert_ne!(trace, Some(RIDE_TRACE), "{path}");
        }
    }
    for method in ["add_rider", "create_trip", "book_trips"] {
        assert!(harness.peers.calls(method).is_empty(), "{method}");
    }
}

#[tokio::test]
async fn a_new_key_is_valid_immediately_and_replaces_the_old_one() {
    let harness = Harness::open().await;
    let me = harness.user(&rider());
    let old = order(&signed_quote(&json!({})));
    assert_eq!(with_key(&me, "/v1/trips", old.clone()).await.status, 201);

    *harness.peers.quote_key.lock() = QuoteKey::Second;
    let new = order(&signed_quote_with(QuoteKey::Second, &json!({})));
    assert_eq!(with_key(&me, "/v1/trips", new).await.status, 201);
    let refused = with_key(&me, "/v1/trips", old).await;
    refused.refused(400, "QUOTE_FORGED");
}

#[tokio::test]
async fn orders_need_pricing_only_until_the_key_is_known() {
    let harness = open_with(QuoteKey::Unavailable).await;
    let me = harness.user(&rider());
    let token = signed_quote(&json!({}));
    let early = with_key(&me, "/v1/trips", order(&token)).await;
    early.refused(503, "UNAVAILABLE");

    for key in [QuoteKey::First, QuoteKey::Unavailable] {
        *harness.peers.quote_key.lock() = key;
        let made = with_key(&me, "/v1/trips", order(&token)).await;
        assert_eq!(made.status, 201, "{key:?}: {made:?}");
    }
    let forged = with_key(&me, "/v1/trips", order(&with_other_signature(&token))).await;
    forged.refused(400, "QUOTE_FORGED");
}
