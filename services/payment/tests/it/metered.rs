//! Trips whose price the taximeter decides: the hold has a reserve, and the rider pays what was
//! entered.

use hexcab_bus::Incoming;
use hexcab_payment::intents::domain::State;
use hexcab_proto::trip::v1 as trip;
use prost::Message as _;

use crate::rig::{Ride, Rig, usd};

/// The same event for a trip with a taximeter. The hold is the estimate of 20.00 and 30 % more.
fn metered(event: &Incoming) -> Incoming {
    let mut body = trip::TripEvent::decode(event.payload.clone()).unwrap();
    if let Some(after) = &mut body.after {
        after.meter = Some(trip::Meter {
            hold: usd(2_600),
            limit: usd(4_000),
            tax_bp: 1_900,
            shown: after.charge.clone(),
            is_by_way: false,
        });
    }
    Incoming {
        payload: body.encode_to_vec().into(),
        ..event.clone()
    }
}

#[tokio::test]
async fn what_the_taximeter_shows_is_taken_from_a_hold_with_a_reserve() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.deliver(&metered(&ride.requested())).await;
    rig.run_due_steps().await;
    let State::Held(hold) = rig.intent(&ride).await.state else {
        panic!("not held")
    };
    assert_eq!(hold.amount.minor, 2_600);
    let completed = ride.completed_with(2_450, 1_500);
    rig.deliver(&metered(&completed)).await;
    rig.run_due_steps().await;
    let paid = [("succeeded".to_owned(), 2_450)];
    assert_eq!(rig.sandbox.payments(&ride).await, paid);
    rig.assert_settled().await;
}

#[tokio::test]
async fn cash_has_no_reserve() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.deliver(&Ride::in_cash(&metered(&ride.requested())))
        .await;
    assert_eq!(rig.intent(&ride).await.amount.minor, 2_000);
    let completed = ride.completed_with(2_450, 1_500);
    rig.deliver(&Ride::in_cash(&metered(&completed))).await;
    let ending = rig.intent(&ride).await.ending.unwrap();
    assert_eq!(ending.charge.amount.minor, 2_450);
    rig.assert_settled().await;
}
