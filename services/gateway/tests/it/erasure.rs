//! An account is erased only when nothing is being charged for its trips.

use hexcab_proto::{
    payment::v1::{AnswerState, Charge, ChargeKind, Intent, IntentState},
    trip::v1::{State, Trip},
};
use serde_json::json;

use crate::harness::{Harness, driver, rider, trip};

const PATH: &str = "/v1/account/erase";

async fn with_payments() -> Harness {
    // The fakes of all services have one address.
    Harness::with(|config| config.peers.payment = config.peers.trip.clone()).await
}

/// The payment of a trip, with the answer to a charge in addition to the hold.
fn payment(trip: &Trip, state: IntentState, kind: ChargeKind, answer: AnswerState) -> Intent {
    let charge = Charge {
        kind: kind.into(),
        state: answer.into(),
        ..Charge::default()
    };
    Intent {
        trip: trip.name.clone(),
        rider: trip.rider.clone(),
        state: state.into(),
        charges: vec![charge],
        ..Intent::default()
    }
}

/// Payments that are in progress, and those that are not.
const PAYMENTS: [(IntentState, ChargeKind, AnswerState, bool); 7] = {
    use {AnswerState as A, ChargeKind as C, IntentState as I};
    [
        (I::Held, C::Rest, A::Done, true),
        (I::Captured, C::Rest, A::Awaited, true),
        (I::Captured, C::Rest, A::Unknown, true),
        (I::PartlyRefunded, C::Rest, A::Unknown, true),
        (I::CashCollected, C::Tip, A::Awaited, true),
        (I::Captured, C::Rest, A::Done, false),
        (I::Captured, C::Tip, A::Refused, false),
    ]
};

#[tokio::test]
async fn a_rider_is_not_erased_while_something_is_being_charged() {
    let harness = with_payments().await;
    let name = rider();
    let me = harness.user(&name);
    let own = || Trip {
        rider: name.clone(),
        ..trip(State::Completed, 5)
    };
    for (state, kind, answer, is_open) in PAYMENTS {
        let paid = || payment(&own(), IntentState::Captured, kind, AnswerState::Done);
        // Later trips can be paid before.
        let payments = vec![paid(), paid(), payment(&own(), state, kind, answer)];
        *harness.peers.payments.lock() = payments;
        // The rider of the fakes has a debt, which is checked afterwards.
        let reason = if is_open {
            "PAYMENT_OPEN"
        } else {
            "DEBT_UNPAID"
        };
        let refused = me.post(PATH, json!({"code": "123456"})).await;
        refused.refused(409, reason);
    }
    assert!(harness.peers.calls("erase_account").is_empty());
}

#[tokio::test]
async fn a_driver_is_not_erased_while_their_last_rider_is_being_charged() {
    let harness = with_payments().await;
    for (state, kind, answer, is_open) in PAYMENTS {
        let name = driver();
        let driven = Trip {
            driver: name.clone(),
            ..trip(State::Completed, 5)
        };
        harness.peers.put(&driven);
        *harness.peers.payments.lock() = vec![payment(&driven, state, kind, answer)];
        let me = harness.user(&name);
        let answered = me.post(PATH, json!({"code": "123456"})).await;
        if is_open {
            answered.refused(409, "PAYMENT_OPEN");
        } else {
            assert_eq!(answered.status, 200, "{answered:?}");
            let erased = harness.peers.calls("erase_tracks").pop().unwrap();
            assert!(erased.body.contains(&name), "{erased:?}");
        }
    }
}
