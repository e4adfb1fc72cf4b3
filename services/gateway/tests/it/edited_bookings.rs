//! Refusals of `replaces`. The scenarios `edits` change bookings with the real services.

use hexcab_proto::trip::v1::{State, Trip};
use serde_json::json;
use tonic::Code;
use uuid::Uuid;

use crate::{
    bookings::with_key,
    harness::{Harness, HttpResponse, id, trip},
    peers::{ACCOUNT, refuse, signed_quote},
};

fn booking(harness: &Harness, state: State) -> Trip {
    let booking = Trip {
        rider: ACCOUNT.to_owned(),
        ..trip(state, 1)
    };
    harness.peers.put(&booking);
    booking
}

async fn edit(harness: &Harness, old: &Trip) -> HttpResponse {
    let operator = harness.user(&format!("operators/{}", Uuid::new_v4()));
    let quote = signed_quote(&json!({"rider": id(ACCOUNT), "quote": Uuid::new_v4()}));
    let order = json!({
        "phone": "+14155550100", "quote_token": quote, "payment_method": "cash",
        "replaces": id(&old.name),
    });
    with_key(&operator, "/v1/operator/trips", order).await
}

#[tokio::test]
async fn a_ride_that_has_begun_or_ended_is_not_replaced() {
    let harness = Harness::open().await;
    for state in [State::InProgress, State::Completed, State::Cancelled] {
        let refused = edit(&harness, &booking(&harness, state)).await;
        refused.refused(409, "NOT_EDITABLE");
    }
    let of_another_caller = trip(State::Scheduled, 1);
    harness.peers.put(&of_another_caller);
    assert_eq!(edit(&harness, &of_another_caller).await.status, 400);
    assert!(harness.peers.calls("replace_trip").is_empty());

    let started = refuse(Code::FailedPrecondition, "TRIP_STARTED");
    harness.peers.fail_next("replace_trip", started);
    let refused = edit(&harness, &booking(&harness, State::Arrived)).await;
    refused.refused(409, "NOT_EDITABLE");
}
