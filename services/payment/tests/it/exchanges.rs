//! A driver who loses a trip to another driver gets compensation. The platform pays it, once.

use hexcab_bus::{Failure, Incoming};
use hexcab_ledger::{Account, TransferPurpose};
use hexcab_payment::payouts::domain::compensation::GrantedCompensation;
use hexcab_proto::trip::v1 as trip;
use hexcab_types::{Currency, DriverId, EventId, Money, RequestId};
use uuid::Uuid;

use crate::rig::{Ride, Rig, incoming, usd};

/// The event that another driver took over the trip. The ride's driver gets this compensation.
fn exchanged(ride: &Ride, minor: i64, epoch: i32) -> Incoming {
    let event = trip::TripExchanged {
        driver: DriverId::from(Uuid::from_u128(99)).name(),
        epoch: epoch + 1,
        former_driver: ride.driver.name(),
        former_epoch: epoch,
        compensation: usd(minor),
        ..trip::TripExchanged::default()
    };
    incoming(ride.trip_state(), trip::trip_event::Event::Exchanged(event))
}

async fn transfers(rig: &Rig, ride: &Ride) -> Vec<i64> {
    sqlx::query_scalar(
        "SELECT amount_minor FROM ledger.transfers WHERE code = $1 AND credit = $2 AND debit = $3 ORDER BY amount_minor",
    )
    .bind(TransferPurpose::Compensation.as_str())
    .bind(Account::Driver(ride.driver).to_string())
    .bind(Account::Losses.to_string())
    .fetch_all(rig.pg.pool())
    .await
    .unwrap()
}

#[tokio::test]
async fn a_driver_who_lost_a_trip_is_compensated_once() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.deliver(&ride.requested()).await;
    let event = exchanged(&ride, 250, 1);
    rig.deliver(&event).await;
    rig.deliver(&event).await;
    // The same event with another id, as after a restore, must not pay again.
    let again = Incoming {
        id: EventId::from(Uuid::now_v7()),
        ..event
    };
    rig.deliver(&again).await;
    assert_eq!(transfers(&rig, &ride).await, [250]);
    // If the driver loses the same trip a second time, they get another compensation.
    rig.deliver(&exchanged(&ride, 100, 3)).await;
    assert_eq!(transfers(&rig, &ride).await, [100, 250]);
    rig.run_due_steps().await;
    let balances = rig.balances(&ride).await;
    assert_eq!((balances["rider"].0, balances["driver"].0), (0, 350));
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_compensation_of_zero_changes_nothing_and_a_negative_one_is_invalid() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.deliver(&exchanged(&ride, 0, 1)).await;
    assert_eq!(transfers(&rig, &ride).await, [0_i64; 0]);
    let refused = rig.deliver_invalid(&exchanged(&ride, -1, 2)).await;
    assert!(matches!(refused, Failure::Poison(_)));
}

#[tokio::test]
async fn a_compensation_that_an_operator_grants_is_paid_once() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.deliver(&ride.requested()).await;
    let granted = GrantedCompensation {
        request: RequestId::from(Uuid::new_v4()),
        trip: ride.trip,
        driver: ride.driver,
        amount: Money::new(400, Currency::Usd),
    };
    for _ in 0..2 {
        rig.payouts.grant_compensation(granted).await.unwrap();
    }
    assert_eq!(transfers(&rig, &ride).await, [400]);
    rig.run_due_steps().await;
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_compensation_is_part_of_the_drivers_balance() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.deliver(&exchanged(&ride, 250, 1)).await;
    assert_eq!(rig.balances(&ride).await["driver"], (250, 0));
}
