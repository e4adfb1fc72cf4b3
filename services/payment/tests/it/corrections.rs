//! A trip's way to pay changes in place, and the office corrects a trip that has ended.

use hexcab_payment::{app::grpc::Payments, payouts::domain::pain001::Debtor};
use hexcab_proto::{
    payment::v1::{CorrectTripRequest, payment_service_server::PaymentService as _},
    trip::v1::{self as trip, PaymentMethod},
};
use hexcab_types::{DriverId, OperatorId};
use tonic::{Request, Status};
use uuid::Uuid;

use crate::rig::{Ride, Rig, incoming, usd};

fn correction(ride: &Ride, method: PaymentMethod) -> CorrectTripRequest {
    CorrectTripRequest {
        request_id: Uuid::now_v7().to_string(),
        trip: Some(trip::Trip {
            payment_method: method.into(),
            ..ride.driven()
        }),
        operator: OperatorId::from(Uuid::now_v7()).name(),
        note: "a typing error".to_owned(),
        ..CorrectTripRequest::default()
    }
}

/// Sends the request twice.
async fn correct(rig: &Rig, request: CorrectTripRequest) -> Result<(), Status> {
    let payments = Payments::new(
        rig.db.clone(),
        Debtor::new("Fleet", "FR14 2004 1010 0505 0001 3M02 606", "").unwrap(),
    );
    let first = payments.correct_trip(Request::new(request.clone())).await?;
    let again = payments.correct_trip(Request::new(request)).await?;
    assert_eq!(first.into_inner(), again.into_inner());
    rig.run_due_steps().await;
    Ok(())
}

/// What the rider and the driver have with the fleet.
async fn balances(rig: &Rig, ride: &Ride) -> [i64; 2] {
    let all = rig.balances(ride).await;
    ["rider", "driver"].map(|name| all.get(name).map_or(0, |(posted, _)| *posted))
}

async fn ended(
    rig: &Rig,
    method: PaymentMethod,
    end: impl Fn(&Ride) -> hexcab_bus::Incoming,
) -> Ride {
    let ride = Ride::new();
    for event in [ride.requested(), end(&ride)] {
        rig.deliver(&Ride::paid_with(&event, method)).await;
        rig.run_due_steps().await;
    }
    ride
}

#[tokio::test]
async fn the_difference_becomes_a_refund_or_a_debt_and_the_driver_keeps_their_share() {
    let rig = Rig::start().await;
    // The ride cost 20.00, of which the driver earned 14.00.
    for (method, fare, collected, expected, refunded) in [
        (PaymentMethod::Card, Some(1_500), None, [0, 1_050], 500),
        (PaymentMethod::Card, Some(3_000), None, [-1_000, 2_100], 0),
        (PaymentMethod::Card, None, Some(2_000), [0, -600], 2_000),
        (PaymentMethod::Card, None, None, [0, 1_400], 0),
        (PaymentMethod::Cash, Some(1_000), None, [0, -300], 0),
        (PaymentMethod::Cash, None, Some(500), [-1_500, 900], 0),
    ] {
        let ride = ended(&rig, method, |ride| ride.completed(2_000)).await;
        // A second operator enters the same.
        for _operator in 0..2 {
            let request = CorrectTripRequest {
                fare: fare.and_then(usd),
                collected: collected.and_then(usd),
                ..correction(&ride, method)
            };
            correct(&rig, request).await.unwrap();
            let refunds = rig.intent_with_details(&ride).await.details.refunds;
            let sum: i64 = refunds.iter().map(|refund| refund.amount.minor).sum();
            assert_eq!(
                (balances(&rig, &ride).await, sum),
                (expected, refunded),
                "{method:?} {fare:?} {collected:?}"
            );
        }
    }
    rig.assert_settled().await;
}

#[tokio::test]
async fn the_share_moves_to_the_driver_who_really_drove() {
    let rig = Rig::start().await;
    let ride = ended(&rig, PaymentMethod::Card, |ride| ride.completed(2_000)).await;
    let other = Ride {
        driver: DriverId::from(Uuid::now_v7()),
        ..ride
    };
    correct(
        &rig,
        CorrectTripRequest {
            driver: other.driver.name(),
            ..correction(&ride, PaymentMethod::Card)
        },
    )
    .await
    .unwrap();
    assert_eq!(
        [balances(&rig, &ride).await, balances(&rig, &other).await],
        [[0, 0], [0, 1_400]]
    );
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_trip_that_expired_although_it_was_driven_is_paid() {
    let rig = Rig::start().await;
    for (method, expected) in [
        (PaymentMethod::Card, [0, 1_400]),
        (PaymentMethod::Cash, [0, -600]),
    ] {
        let ride = ended(&rig, method, Ride::expired).await;
        let request = CorrectTripRequest {
            fare: usd(2_000),
            ..correction(&ride, method)
        };
        assert!(
            correct(
                &rig,
                CorrectTripRequest {
                    collected: usd(2_001),
                    ..request.clone()
                }
            )
            .await
            .is_err()
        );
        correct(&rig, request).await.unwrap();
        assert_eq!(balances(&rig, &ride).await, expected, "{method:?}");
    }
    rig.assert_settled().await;
}

#[tokio::test]
async fn the_hold_follows_every_change_of_the_way_to_pay() {
    use PaymentMethod::{Card, Cash};
    let rig = Rig::start().await;
    for methods in [&[Cash][..], &[Cash, Card], &[Cash, Card, Cash]] {
        // The processor answers before the next change, or only after the last one.
        for is_prompt in [true, false] {
            let ride = Ride::new();
            rig.deliver(&ride.requested()).await;
            for (method, version) in methods.iter().zip(2..) {
                if is_prompt {
                    rig.run_due_steps().await;
                }
                let edited = trip::TripEdited {
                    parts: vec![trip::EditedPart::Payment.into()],
                    ..trip::TripEdited::default()
                };
                let after = trip::Trip {
                    payment_method: (*method).into(),
                    version,
                    ..ride.driven()
                };
                rig.deliver(&incoming(after, trip::trip_event::Event::Edited(edited)))
                    .await;
            }
            let last = *methods.last().unwrap();
            rig.deliver(&Ride::paid_with(&ride.completed(2_000), last))
                .await;
            rig.run_due_steps().await;
            let mut payments = rig.sandbox.payments(&ride).await;
            payments.retain(|(status, _)| status != "canceled");
            let expected = if last == Card {
                vec![("succeeded".to_owned(), 2_000)]
            } else {
                Vec::new()
            };
            assert_eq!(payments, expected, "{methods:?} {is_prompt}");
        }
    }
    rig.assert_settled().await;
}
