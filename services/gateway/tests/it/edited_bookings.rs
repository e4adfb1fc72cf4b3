//! Tests of bookings that an operator edits, which replaces their trip.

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
async fn the_old_trip_ends_with_a_note_that_names_the_new_one() {
    let harness = Harness::open().await;
    let old = booking(&harness, State::Scheduled);
    let new = edit(&harness, &old).await;
    assert_eq!(new.status, 201, "{new:?}");

    let ended = harness.peers.calls("force_end_trip");
    assert_eq!(ended.len(), 1);
    let note = format!("Replaced by trips/{}", new.body["id"].as_str().unwrap());
    for sent in [&old.name, &note] {
        assert!(ended[0].body.contains(sent), "{sent}: {ended:?}");
    }
}

#[tokio::test]
async fn a_refused_edit_leaves_the_booking_as_it_was() {
    let harness = Harness::open().await;
    for state in [State::InProgress, State::Completed, State::Cancelled] {
        let refused = edit(&harness, &booking(&harness, state)).await;
        refused.refused(409, "NOT_EDITABLE");
    }
    let of_another_caller = trip(State::Scheduled, 1);
    harness.peers.put(&of_another_caller);
    assert_eq!(edit(&harness, &of_another_caller).await.status, 400);
    assert!(harness.peers.calls("create_trip").is_empty());

    let expired = refuse(Code::FailedPrecondition, "QUOTE_EXPIRED");
    harness.peers.fail_next("create_trip", expired);
    let refused = edit(&harness, &booking(&harness, State::Scheduled)).await;
    refused.refused(409, "QUOTE_EXPIRED");
    assert!(harness.peers.calls("force_end_trip").is_empty());
}

#[tokio::test]
async fn the_new_trip_is_cancelled_if_the_old_one_has_ended_meanwhile() {
    let harness = Harness::open().await;
    let old = booking(&harness, State::Arrived);
    let ended = refuse(Code::FailedPrecondition, "TRIP_ENDED");
    harness.peers.fail_next("force_end_trip", ended);
    edit(&harness, &old).await.refused(409, "NOT_EDITABLE");

    let ended = harness.peers.calls("force_end_trip");
    let is_old = |n: usize| ended[n].body.contains(&old.name);
    assert_eq!((ended.len(), is_old(0), is_old(1)), (2, true, false));
}
